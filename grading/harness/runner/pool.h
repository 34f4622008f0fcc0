// pool.h - runs jobs, some at the same time.
#ifndef GRADING_RUNNER_POOL_H
#define GRADING_RUNNER_POOL_H

#include "grading/harness/runner/run.h"

enum { POOL_LIMITS = 0 };

// Call first, once: from here on Ctrl-C ends the pool, not the program.
void pool_prepare(void);

// Runs the jobs that next(run) makes, at most `parallel` at a time, and calls
// done(run, job) for each that has ended. After NULL, next is asked again while
// a job or the build runs. Returns when none does, or at once if we are
// interrupted or the build fails: then nothing runs any more. Meanwhile it
// calls tick(run), many times a second.
// Up to `extra` more run while processors are idle (idle.h). If `parallel` is
// POOL_LIMITS, one job runs, and the extra ones need a calm machine.
void pool_run(struct run *run, int parallel, int extra,
              struct job *(*next)(struct run *run),
              void (*done)(struct run *run, struct job *job),
              void (*tick)(struct run *run));

// Returns when the build has ended, or after Ctrl-C. run->programs keep their
// order, on which the seeds of their tests depend.
void pool_await_build(struct run *run);

// A job whose result goes to a file of its own in run->tmp. The pool frees it.
struct job *job_new(struct run *run, const char *program, struct test *test);
void job_set(struct job *job, char *setting); // "NAME=value", owned from now on
void job_free(struct job *job);

#endif
