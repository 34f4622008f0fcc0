// marks.h - sets of marks: the situations that runs have reached.
//
// A set is a string with a semicolon before and after each mark, as in ";four
// views;deed kill;". The empty set is "".
#ifndef GRADING_SEEDS_MARKS_H
#define GRADING_SEEDS_MARKS_H

#include <stdbool.h>

#include "common/runtime/sim/record.h"

enum {
    MARKS_BYTES = 8192, // marks that do not fit are dropped
};

// Adds the marks that the test set during a run, and one for each event that is
// more than a scheduling choice, as in "lose-reply KeyValue.Put".
void marks_of_run(char marks[MARKS_BYTES], const struct sim_record *r);

// Adds the marks of the set `more`.
void marks_add(char marks[MARKS_BYTES], const char *more);

bool marks_have(const char *marks, const char *mark);

#endif
