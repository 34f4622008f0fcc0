// state_log.h - turns the recorded states of nodes (seeds/states.h) into JSON.
#ifndef GRADING_TRACE_STATE_LOG_H
#define GRADING_TRACE_STATE_LOG_H

#include "grading/harness/trace/scene.h"

// Prints an array of changes, [ITEM, NODE, SERVICE, FIELD, [VALUE, ...]], in
// the order of the items; a value has `text` and `fields` (print_message.h). A
// change belongs to the first item with shown[ITEM] that is not earlier. The
// field "" is a note, such as "dead". A missing or damaged file ends the array
// early.
void state_log_print(FILE *out, const struct scene *s, const bool *shown,
                     const char *folder);

#endif
