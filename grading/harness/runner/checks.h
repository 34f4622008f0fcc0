// checks.h - the runs with which `make test` looks for memory errors and races.
//
// With --check, a test that has ended gets further runs:
//
//   - A unit test or a scripted simulated test runs once in the checked build,
//     which has AddressSanitizer and UBSan. So do the first few tests that have
//     failed, and those that T selects.
//   - A test with generated faults runs its first published seeds, because a
//     race may need a rare schedule.
//
// These runs count as no tests, and print nothing unless they find something.
// Then the finding becomes a test of its own, which has failed, and is more
// basic than the part's other failures. So does a finding of the race check in
// any simulated run. Of each kind, a part keeps only the finding of its most
// basic test. A warning (finding.h) fails nothing.
#ifndef GRADING_RUNNER_CHECKS_H
#define GRADING_RUNNER_CHECKS_H

#include <stdbool.h>

struct job;
struct run;
struct test;

// What a job of a test is for.
enum purpose {
    PURPOSE_TEST,   // one of its repetitions
    PURPOSE_MEMORY, // its run in the checked build
    PURPOSE_REPORT, // the same again after a finding, with whole stacks
    PURPOSE_SEED,   // one of its published seeds
};

// Where a test's run in the checked build stands.
enum memory_state {
    MEMORY_UNCHECKED,
    MEMORY_RUNNING,
    MEMORY_NEEDS_REPORT,
    MEMORY_CLEAN,   // the sanitizers have found nothing
    MEMORY_SETTLED, // there is a finding, or the run has told nothing
};

// Adds the sanitizers' settings of `make points` to a job in the checked build.
// They are the grader's: grading/grader/judging/memory_check.py.
void checks_set_graded_options(struct job *job);

// Adds what the race check needs to a job of a simulated test.
void checks_set_race_options(const struct run *run, struct job *job);

// Returns a job that is due, or NULL. `urgent`: only one that may explain a
// failure.
struct job *checks_next(struct run *run, bool urgent);

// Takes in the result of any job of a test, before judge_test does. Returns a
// new finding or warning, which is in run->tests, or else NULL.
struct test *checks_take(struct run *run, const struct job *job);

// Whether a run is due or in progress that may find something more basic.
bool checks_may_precede(const struct run *run, const struct test *failure);

// Returns the most basic warning, or NULL.
const struct test *checks_first_warning(const struct run *run);

// Whether the test has crashed, or shown a damaged value, although the checked
// build has found nothing. Only valgrind can then tell more.
bool checks_suspect_memory(const struct test *test);

#endif
