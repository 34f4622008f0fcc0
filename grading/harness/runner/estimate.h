// estimate.h - estimates how long tests will take, from earlier runs.
//
// A file has a line for each test that has ever run here: time scale, seconds
// per repetition, title.
//
//     1 2.345 lab2: a hung backup is replaced
#ifndef GRADING_RUNNER_ESTIMATE_H
#define GRADING_RUNNER_ESTIMATE_H

#include "grading/harness/runner/run.h"

// Sets each test's `expected_s`, and run->estimate_min. Prints the estimate,
// unless the line of progress will show it. A duration that was measured at
// another time scale is scaled accordingly.
void estimate_make(struct run *run, const char *path);

// Records the durations of the finished tests. Ignores write errors.
void estimate_keep(const struct run *run, const char *path);

#endif
