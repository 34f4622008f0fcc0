// marks.h - which states runs have reached.
//
// A text with a semicolon before and behind each mark: ";four views;deed
// kill;".
// "": none.
#ifndef GRADING_SEEDS_MARKS_H
#define GRADING_SEEDS_MARKS_H

#include <stdbool.h>

#include "common/runtime/sim/record.h"

enum {
    MARKS_BYTES = 8192, // of the text; those beyond are not kept
};

// Adds what the test has noted in a run, and a mark for each event that says
// more than an order: "lose-reply KeyValue.Put".
void marks_of_run(char marks[MARKS_BYTES], const struct sim_record *r);

// Adds all of `more`.
void marks_add(char marks[MARKS_BYTES], const char *more);

bool marks_have(const char *marks, const char *mark);

#endif
