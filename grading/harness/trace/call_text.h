// call_text.h - the words for a call in the text of a failure. All texts are
// owned, and have no newline.
#ifndef GRADING_TRACE_CALL_TEXT_H
#define GRADING_TRACE_CALL_TEXT_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/scene.h"

double call_text_ms(const struct printer *p, int64_t time_ns); // of the test

// In the place of a server's name, if a call's path leads to no node.
#define CALL_TEXT_NO_NODE "a name that no node has"

// The message of an item, without the fields that only fill a screen. Clients
// go by their names. A long message first loses the items of its lists that the
// failed check is not about, and is then cut.
char *call_text_message(const struct scene *s, const struct printer *p,
                        size_t item);

// The reply that the caller got. Otherwise, how far the call came.
char *call_text_outcome(const struct scene *s, const struct printer *p,
                        const struct scene_call *c);

// "c1 to s1: Put("a", "x", sequence 1) -> OK; 3 times until 90 ms"
char *call_text_series(const struct scene *s, const struct printer *p,
                       const struct scene_series *series);

// "sent by F; answered by G" for a server's calls that are stuck, or else "".
char *call_text_functions(const struct scene *s,
                          const struct scene_series *series);

#endif
