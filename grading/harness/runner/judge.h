// judge.h - what a job's end means.
//
// A verdict comes from the file that the job has written, and from the way it
// ended; never from what it printed.
#ifndef GRADING_RUNNER_JUDGE_H
#define GRADING_RUNNER_JUDGE_H

#include "grading/harness/runner/run.h"

// A program has listed its tests: they are added to run->tests. Or it has run
// as a whole: counted. Or neither: that is a failure, and *complaint (owned, or
// NULL) says why. Returns whether the job has a result to show.
bool judge_listing(struct run *run, const struct job *job, char **complaint);

// A test has run once: noted, its row written. Returns true, and counts the
// test, if that was its last repetition.
bool judge_test(struct run *run, struct job *job);

// Reads how a run of a test has ended, and writes its row. *message is owned,
// and "" if there is none.
enum finding judge_run(struct run *run, const struct job *job, char **message);

// The same for a job that has run a test's published seeds: the most expensive
// finding, with the first seed that has it in *seed.
enum finding judge_seeds(const struct job *job, uint64_t *seed, char **message);

// Reads a run's finding, and what the race check has noted, without any effect.
enum finding judge_peek(const struct job *job, enum finding *noted);

// Records that a job of the checked build has ended in `finding`, and so has
// checked nothing. The job's output must still exist.
void judge_unchecked(struct run *run, const struct job *job,
                     enum finding finding);

// Has it reported a failure already?
bool judge_sees_failure(const struct job *job);

#endif
