// repeats.h - which runs of a graded test count, and which are still needed.
//
// The first repetition runs alone, since its finding may stop the others. A
// finding that is to be repeated (PRICE_REPEAT) counts if the simulated twin
// ends in it too, or if enough further runs with the same seed fail. The grader
// has the same steps in judging/repeats.py, and also tries the reference.
#ifndef GRADING_RUNNER_REPEATS_H
#define GRADING_RUNNER_REPEATS_H

#include "grading/harness/runner/run.h"

// Charges the test with the findings that count so far, and asks for the probes
// that are needed next. `twin` is the same test in the simulation, or NULL.
void repeats_decide(struct run *run, struct test *test, struct test *twin);

#endif
