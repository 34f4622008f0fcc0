// chain.h - explains a timeout by the calls that were outstanding, or kept
// failing, when the test stopped waiting.
//
// These calls form a chain. It begins with the calls of the client that the
// test waited for, and continues below each call with those of its server:
//
//     c1 asks s1: Append("a", "2", sequence 1)
//         since 1204 ms: arrived, no reply
//       meanwhile s1 asks s2: Update(view 2, number 7)
//           103 times since 1210 ms: done false, stale true
//
// Each pair of lines is a *link*. It holds the latest calls of one method from
// one caller to one server, as far as they all failed (streams.h), so a
// successful call is never part of a link. If no awaited client has such calls,
// the chain begins at any node, and its heading does not claim that the test
// waited for them.
#ifndef GRADING_TRACE_CHAIN_H
#define GRADING_TRACE_CHAIN_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/timeline.h"

// Fills in the timeline's links. calls_find must have run.
void chain_find(struct timeline *run);

// Returns the heading that is printed above the links, or in their place.
const char *chain_title(const struct timeline *run);

// These return a link's two lines, without newlines: the request, and its
// outcome. The caller frees them. For a link with `beside`, only the outcome is
// printed, because the previous link's request names its server too.
char *chain_call_text(const struct timeline *run, const struct printer *p,
                      const struct chain_link *link);
char *chain_outcome_text(const struct timeline *run, const struct printer *p,
                         const struct chain_link *link);

// Prints the heading and the links. Prints nothing unless a wait timed out.
void chain_print(const struct timeline *run, const struct printer *p);

#endif
