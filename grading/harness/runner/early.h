// early.h - tells a terminal what is wrong while the tests still run.
//
// The first failure is explained once no more basic unit or simulated test can
// still fail (order.h), and the build has ended. Before that, the first
// function that is not written yet gets a line, for which the unit tests
// suffice. Each happens once in a run, and only if failures are held back
// (show_chooses_failure).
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
    int rows;                     // from its title down to the cursor
};

// Call when the tests begin.
void early_begin(struct run *run);

// Prints what has become known. Call it often.
void early_tell(struct run *run);

#endif
