// test_jobs.h - lists the tests of the test programs, and runs them.
//
// A *job* is one process that the runner starts. A listing job asks a program
// for its tests, and a test job runs one repetition of one test. This module
// makes both kinds for the pool (pool.h), and handles their results. It is the
// core of `make test`; `make points` and `make trace` reuse parts of it.
#ifndef GRADING_RUNNER_TEST_JOBS_H
#define GRADING_RUNNER_TEST_JOBS_H

#include "grading/harness/runner/run.h"

// The tests need a limit of at least this many threads (ulimit -u).
enum { THREADS_LEAST = 1000 };

// Asks each program for its tests, and adds them to run->tests. They are in the
// order of the programs only if `parallel` is 1.
void test_jobs_list(struct run *run, int parallel);

// Runs all repetitions of all tests, the simplest first (order.h), and lists
// further programs as the build finishes them. Tests that measure a limit, such
// as a throughput, come last, and overlap only on an idle machine (idle.h). On
// a terminal (run->holds_failures), some tests are left out after a failure
// (skips.h). Returns early after Ctrl-C, or if the build fails.
void test_jobs_run(struct run *run);

// Returns a job that runs one repetition of a test with this seed. `time_scale`
// multiplies its time limits, and is normally run->time_scale. The pool frees
// the job, or else the caller does, with job_free.
struct job *test_job_new(struct run *run, struct test *test, int repetition,
                         uint64_t seed, double time_scale);

// Runs the jobs that `parallel` returns, several at a time, and then those that
// `alone` returns, which need the machine to themselves. Calls `done` for each
// finished job, and shows the progress line. Returns early after Ctrl-C.
void test_jobs_pool(struct run *run, struct job *(*parallel)(struct run *run),
                    struct job *(*alone)(struct run *run),
                    void (*done)(struct run *run, struct job *job));

#endif
