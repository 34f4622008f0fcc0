// early.h - shows a student what is wrong while the other tests still run.
//
// On a terminal, the runner holds failures back (run->holds_failures) and shows
// only the most *basic* one: that of the simplest test in the earliest part of
// the lab (order.h). All tests together can take minutes, so this module prints
// two things ahead of the summary, each at most once:
//
//   - the first function that is not written yet, as soon as the unit tests
//     have found it, even during the build;
//   - the most basic failure so far, after the build, once a more basic one is
//     unlikely to follow.
#ifndef GRADING_RUNNER_EARLY_H
#define GRADING_RUNNER_EARLY_H

#include <stdint.h>

struct run;
struct test;

// What has been printed early, and the deadlines of the waits. A deadline is 0
// until its wait begins. With a zeroed struct, nothing is printed.
struct early {
    int64_t due_ms; // nothing is printed before this time
    bool has_shown_to_do;
    const struct test *explained; // the failure that was printed, or NULL
    // The *memory check* reruns a failed test with sanitizers (checks.h).
    int64_t checks_deadline_ms; // of the wait for the memory check
    int64_t tests_deadline_ms;  // of the wait for more basic tests
};

// Enables early output if the run holds failures back. Call it when the tests
// begin.
void early_begin(struct run *run);

// Prints whatever is due. test_jobs.c calls it many times a second.
void early_print(struct run *run);

#endif
