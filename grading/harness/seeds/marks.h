// marks.h - sets of marks, which name the situations that runs have reached.
//
// A test can pass without ever reaching the situation that it was written for.
// To detect that, each run collects *marks*: the test sets some by name with
// cluster_mark, and each injected fault sets others. `make sim` and the fault
// searches fail a test if no run reaches a mark that the test requires.
//
// A set is a string with a semicolon before and after each mark, as in
// ";four views;lose-reply KeyValue.Put;". The empty set is "".
#ifndef GRADING_SEEDS_MARKS_H
#define GRADING_SEEDS_MARKS_H

#include "common/runtime/sim/record.h"

enum {
    MARKS_BYTES = 8192, // of a set; marks that do not fit are dropped
};

// Adds the marks of a run to the set `marks`: those that the test set, and
// those of its faults.
void marks_of_run(char marks[MARKS_BYTES], const struct sim_record *record);

// Adds all marks of the set `more` to the set `marks`.
void marks_add(char marks[MARKS_BYTES], const char *more);

// Whether the set contains `mark`, which is given without semicolons.
bool marks_have(const char *marks, const char *mark);

#endif
