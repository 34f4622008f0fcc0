// lead.h - the lines of the lab's code that a failure points to.
//
// In this order: a crash; a mutex that is not unlocked; a handler that outlives
// its caller's deadline; a thread that spins, or waits with a mutex; a released
// message that was sent. The terminal and the page show the same text.
#ifndef GRADING_TRACE_LEAD_H
#define GRADING_TRACE_LEAD_H

#include <stdbool.h>

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

// Returns paragraphs that each begin with a summary sentence, or ""; owned. If
// `quotes`, they include source lines (check/source.h).
char *lead_text(const struct scene *s, const struct printer *p, bool quotes);

// The nodes' hints (common/runtime/hint.h), a line for each; owned.
char *lead_hints(const struct scene *s);

#endif
