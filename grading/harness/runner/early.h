// early.h - tells a terminal what is wrong while the tests still run.
//
// After the build, the most basic failure so far is explained once no more
// basic unit or simulated test can still fail (order.h), or after three seconds
// of waiting for these. It also waits a little for the memory check, whose
// finding would come first (checks.h). Before that, the first function that is
// not written yet gets a line, for which the unit tests suffice. Each happens
// once in a run, and only with run->holds_failures.
#ifndef GRADING_RUNNER_EARLY_H
#define GRADING_RUNNER_EARLY_H

#include <stdbool.h>
#include <stdint.h>

struct run;
struct test;

// Zeroed, nothing is told early.
struct early {
    int64_t due_ms; // nothing is told before this time
    bool has_told_to_do;
    const struct test *explained; // NULL: none yet
    int64_t checked_until_ms;     // 0: the wait for checks has not begun
    int64_t awaited_until_ms;     // 0: no test has failed yet
};

// Call when the tests begin.
void early_begin(struct run *run);

// Prints what has become known. Call it often.
void early_tell(struct run *run);

#endif
