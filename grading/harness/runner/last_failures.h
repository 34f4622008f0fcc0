// last_failures.h - remembers which tests failed when they last ran.
//
// A file has a line for each, "suite: name". A run changes only the lines of
// the tests that it has finished, so `T=` and Ctrl-C forget nothing.
#ifndef GRADING_RUNNER_LAST_FAILURES_H
#define GRADING_RUNNER_LAST_FAILURES_H

#include "grading/harness/runner/run.h"

// Sets `failed_last_time` of the tests that the file names. It may be missing.
void last_failures_mark(struct run *run, const char *path);

// Records the finished tests. Ignores write errors.
void last_failures_keep(const struct run *run, const char *path);

#endif
