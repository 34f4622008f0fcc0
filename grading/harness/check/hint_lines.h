// hint_lines.h - turns recorded hints (common/runtime/hint.h) into text.
//
//     lab6-locks/clerk.c:31 (acquire): Locks.Acquire: the deadline 200 ...
#ifndef GRADING_CHECK_HINT_LINES_H
#define GRADING_CHECK_HINT_LINES_H

#include <stddef.h>

#include "common/runtime/hint.h"

// Returns a line for each kind of hint at each line of source; owned. The
// frames are offsets in `program`; if that is NULL, the lines name no place.
char *hint_lines(const char *program, const struct hint_table *const *tables,
                 size_t count);

#endif
