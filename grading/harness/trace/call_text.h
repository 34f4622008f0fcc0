// call_text.h - the words for a call in the text of a failure. All texts are
// owned, and have no newline.
#ifndef GRADING_TRACE_CALL_TEXT_H
#define GRADING_TRACE_CALL_TEXT_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

double call_text_ms(const struct printer *p, int64_t time_ns); // of the test

// The message of an item; a long one is cut.
char *call_text_message(const struct scene *s, const struct printer *p,
                        size_t item);

// A request by how it differs from the request `before`: "the same, but
// sequence: 2". If that does not say it all, the whole message.
char *call_text_changes(const struct scene *s, const struct printer *p,
                        size_t before, size_t item);

// The reply that the caller got. Otherwise, how far the call came.
char *call_text_outcome(const struct scene *s, const struct printer *p,
                        const struct scene_call *c);

#endif
