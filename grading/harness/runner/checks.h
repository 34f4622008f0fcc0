// checks.h - the extra runs in which `make test` looks for memory errors and
// races.
//
// A test can pass although the student's code reads freed memory or has a data
// race. So with the option --check, a test that has ended may run again:
//
//   - The *memory check* runs it in the *checked build*, which has
//     AddressSanitizer and UBSan. That is slow, so it covers only unit tests,
//     simulated tests with a fixed script, the first few other tests that have
//     failed, and tests that the user selects with `make test T=NAME`.
//   - A simulated test with random faults runs with a few more seeds, because a
//     race may need a rare schedule. They are the first of the *published*
//     seeds, which grading uses. The *race check* watches simulated runs.
//
// These runs do not count as tests, and print nothing unless they find
// something. Such a *finding* is shown like a failed test (part_findings.h).
// Leaks and locks taken in opposite orders are only *warnings*: they are shown,
// but fail nothing. If the memory check cannot run, unchecked.h says why.
//
// test_jobs.c gets each extra run from checks_next as a *job*, a process to
// start, and passes every finished job to checks_take. `run` is the runner's
// whole state (run.h).
#ifndef GRADING_RUNNER_CHECKS_H
#define GRADING_RUNNER_CHECKS_H

struct job;
struct run;
struct test;

// Why a job runs its test.
enum purpose {
    PURPOSE_TEST,   // as one of the test's ordinary repetitions
    PURPOSE_MEMORY, // to look for memory errors in the checked build
    PURPOSE_REPORT, // to repeat such an error, with full stack traces
    PURPOSE_SEED,   // to try one of the published seeds
};

// How far the memory check of a test has come.
enum memory_state {
    MEMORY_UNCHECKED,
    MEMORY_RUNNING,
    MEMORY_NEEDS_REPORT, // an error was found, and a PURPOSE_REPORT job is due
    MEMORY_CLEAN,        // the sanitizers have found nothing
    MEMORY_SETTLED,      // the check has ended in any other way
};

// Gives a job in the checked build the sanitizer options of `make points`. They
// must equal the grader's, in grading/grader/judging/memory_check.py.
void checks_set_graded_options(struct job *job);

// Tells the job of a simulated test where to report a race. Only one race is
// kept for each part of the lab, so this turns the race check off if a race in
// this job would not be kept.
void checks_set_race_options(const struct run *run, struct job *job);

// Returns the job of an extra run that is due, or NULL. With `urgent`, it
// returns only a run that may explain a failure.
struct job *checks_next(struct run *run, bool urgent);

// Looks for findings in a finished job of any purpose. A new finding or warning
// is added to run->tests as if it were a test. Returns that entry, or NULL.
// Call it before judge_test, which deletes the job's result.
struct test *checks_take(struct run *run, const struct job *job);

// Returns whether a memory check that is due or running may still find an error
// that would be shown in place of `failure`.
bool checks_may_precede(const struct run *run, const struct test *failure);

// Returns the warning to show if no test has failed, or NULL if there is none.
const struct test *checks_first_warning(const struct run *run);

// Returns whether the test has crashed or printed a corrupt value, although the
// sanitizers have found nothing. The user is then advised to try valgrind.
bool checks_suspect_memory(const struct test *test);

#endif
