// diagnosis.h - finds the lines of a lab's code that a failure points to, from
// the nodes' recorded stacks and messages.
//
// It reports at most two problems, and looks for them in this order:
//
// 1. A thread has crashed.
// 2. A mutex was left locked, or keeps other threads waiting.
// 3. A handler is still running after its caller's deadline.
// 4. A thread keeps computing, or holds a mutex while it waits.
// 5. A node has sent bytes of a request or reply that was already released.
//
// The terminal and the page show the same text.
#ifndef GRADING_TRACE_DIAGNOSIS_H
#define GRADING_TRACE_DIAGNOSIS_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/timeline.h"

// Returns a paragraph for each problem, or "" if there is none. Each paragraph
// begins with a summary sentence. If `quotes` is true, it also quotes source
// lines (check/source.h). The caller frees the text.
char *diagnosis_text(const struct timeline *run, const struct printer *p,
                     bool quotes);

// Returns the nodes' hints (common/runtime/hint.h), one per line. The caller
// frees the text.
char *diagnosis_hints(const struct timeline *run);

#endif
