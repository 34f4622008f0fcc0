// test_jobs.h - the jobs that list tests, and those that run each of them.
#ifndef GRADING_RUNNER_TEST_JOBS_H
#define GRADING_RUNNER_TEST_JOBS_H

#include "grading/harness/runner/run.h"

enum {
    THREADS_LEAST = 1000, // that a user must be able to have
};

// Asks each program for its tests, and adds them to run->tests. They are in the
// order of the programs only if `parallel` is 1.
void test_jobs_list(struct run *run, int parallel);

// Runs all repetitions of run->tests, in the order of order.h, and lists the
// programs of run->build as they become ready. Tests that measure a limit come
// last, and overlap only on a calm machine (idle.h). If failures are held back
// (run->holds_failures), a test whose simulated twin has hung is not run.
// Returns early after Ctrl-C, or if the build fails.
void test_jobs_run(struct run *run);

// A job that runs one repetition of a test, with this seed.
struct job *test_job_new(struct run *run, struct test *test, int repetition,
                         uint64_t seed);

// Runs the jobs that `beside` makes as tests are run, several at a time, and
// then those of `alone`. Returns early after Ctrl-C.
void test_jobs_pool(struct run *run, struct job *(*beside)(struct run *run),
                    struct job *(*alone)(struct run *run),
                    void (*done)(struct run *run, struct job *job));

#endif
