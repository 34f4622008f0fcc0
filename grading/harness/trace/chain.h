// chain.h - what an operation waited for when its test failed, and what that
// waited for in turn: from the client through servers, back to the cause.
//
//     c1 asks s1: KeyValue.Append #3 {kind: APPEND, key: "a", value: "2"}
//         since 1204 ms: it has arrived, and has no answer yet
//       s1 asks s2: Example.Update #104 {view: 2, number: 7}
//           103 times since 1210 ms: {done: false, stale: true}
//
// What counts is how the last calls went of one method from one node to another
// (streams.h), while another node waited for the caller. Where all goes
// well for a node, it is the call that it repeats and that has the same answer
// each time: it may wait for another one.
#ifndef GRADING_TRACE_CHAIN_H
#define GRADING_TRACE_CHAIN_H

#include <stdbool.h>
#include <stdio.h>

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

// Where all goes well for a node, what counts is the call that it repeats and
// that has the same answer each time: it may wait for another one.

// Fills in the links of a scene whose calls are joined, unless there is no call
// at all. `named`: the nodes that the failure names, by number.
void chain_find(struct scene *s, const bool *named);

// What stands above the links.
const char *chain_title(const struct scene *s);

// The two lines of a link, without a newline at their end; owned. A link with
// `beside` has only the second one.
char *chain_call_text(const struct scene *s, const struct printer *p,
                      const struct scene_link *link);
char *chain_outcome_text(const struct scene *s, const struct printer *p,
                         const struct scene_link *link);

void chain_print(const struct scene *s, const struct printer *p);

#endif
