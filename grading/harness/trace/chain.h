// chain.h - finds the chain of calls that blocked an operation when its test
// failed: from the client, through servers, to the cause.
//
//     c1 asks s1: KeyValue.Append #3 {kind: APPEND, key: "a", value: "2"}
//         since 1204 ms: it has arrived, and has no answer yet
//       s1 asks s2: Example.Update #104 {view: 2, number: 7}
//           103 times since 1210 ms: {done: false, stale: true}
//
// Each link is a stream (streams.h) that was failing while another node waited
// for its caller. If none of a node's calls fail, the link is a call that it
// repeats with the same reply: the node may be polling for a change.
#ifndef GRADING_TRACE_CHAIN_H
#define GRADING_TRACE_CHAIN_H

#include <stdbool.h>
#include <stdio.h>

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

// Fills in the scene's links, after scene_join_calls. named[i] is true if the
// failed check names node i.
void chain_find(struct scene *s, const bool *named);

// Returns the heading that is printed above the links.
const char *chain_title(const struct scene *s);

// Return a link's two lines, without newlines; owned. A link with `beside`
// prints only the second.
char *chain_call_text(const struct scene *s, const struct printer *p,
                      const struct scene_link *link);
char *chain_outcome_text(const struct scene *s, const struct printer *p,
                         const struct scene_link *link);

void chain_print(const struct scene *s, const struct printer *p);

#endif
