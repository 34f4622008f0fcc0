// repeats.h - which runs of a graded test count, and which are still needed.
//
// The first repetition runs alone, since its finding may stop the others. A
// finding with PRICE_REPEAT counts if a published seed of the test's simulated
// twin fails too, or else if RULE_REPEATS further runs all fail.
//
// The first of these runs has longer ticks, for a machine that is too busy. The
// others have the standard ticks, for code whose own sleeps do not grow with
// the ticks. The grader has the same steps in judging/repeats.py, and also
// tries the reference.
#ifndef GRADING_RUNNER_REPEATS_H
#define GRADING_RUNNER_REPEATS_H

#include "grading/harness/runner/run.h"

// Charges the test with the findings that count so far, and asks for the probes
// that are needed next. `twin` is the same test in the simulation, or NULL.
void repeats_decide(struct run *run, struct test *test, struct test *twin);

#endif
