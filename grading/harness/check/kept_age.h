// kept_age.h - how old a kept failure (kept.h) is: when it happened, whether
// its test has passed since, and which source files have changed.
//
// A run begins when run-tests starts, not when one of its tests does: a file
// that is edited in between is not in the programs under test.
#ifndef GRADING_CHECK_KEPT_AGE_H
#define GRADING_CHECK_KEPT_AGE_H

#include <stdint.h>
#include <stdio.h>

// Sets UNIT_BEGUN for the test programs that this process starts.
void kept_age_begin_run(void);

// Notes in a failure's directory when this run began.
void kept_age_note_failure(const char *folder);

// Notes a pass, if `folder` has a failure of an earlier run.
void kept_age_note_pass(const char *folder, uint64_t seed);

// Prints a few lines about the failure in `folder`. Looks for sources in the
// labs and in common/, below the working directory.
void kept_age_print(FILE *out, const char *folder);

#endif
