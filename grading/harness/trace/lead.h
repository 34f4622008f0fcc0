// lead.h - the lines of the lab's code that a failure points to.
//
// In this order: a crash; a mutex that is not unlocked; a handler that outlives
// its caller's deadline; a released message that was sent; a call that is
// repeated without progress. The terminal and the page show the same text.
#ifndef GRADING_TRACE_LEAD_H
#define GRADING_TRACE_LEAD_H

#include <stdbool.h>

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

// Paragraphs, each of which begins with one sentence; owned. "": there is
// nothing to say. `quotes`: with lines of source (check/source.h).
char *lead_text(const struct scene *s, const struct printer *p, bool quotes);

#endif
