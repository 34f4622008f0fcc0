// chain.h - finds the calls that were outstanding, or kept failing, when a
// test's wait timed out: those of the client that it waited for, and below each
// one those of its server.
//
//     c1 asks s1: Append {key: "a", value: "2"}
//         since 1204 ms: it has arrived, and has no answer yet
//       meanwhile s1 asks s2: Update {view: 2, number: 7}
//           103 times since 1210 ms: {done: false, stale: true}
//
// Each link is the end of a stream (streams.h), and a fact of the record. A
// call that succeeds is never a link. If no such client has one, the chain
// begins at any node, and its heading does not claim that the test waited.
#ifndef GRADING_TRACE_CHAIN_H
#define GRADING_TRACE_CHAIN_H

#include <stdbool.h>
#include <stdio.h>

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

// Fills in the scene's links, after scene_join_calls.
void chain_find(struct scene *s);

// Returns the heading that is printed above the links, or in their place.
const char *chain_title(const struct scene *s);

// Return a link's two lines, without newlines; owned. A link with `beside`
// prints only the second.
char *chain_call_text(const struct scene *s, const struct printer *p,
                      const struct scene_link *link);
char *chain_outcome_text(const struct scene *s, const struct printer *p,
                         const struct scene_link *link);

// Prints nothing unless a wait has timed out.
void chain_print(const struct scene *s, const struct printer *p);

#endif
