// order.h - decides which test starts next, and which failure is shown.
//
// One bug often fails many tests, and the student should see the simplest of
// them, soon. So tests are ordered from the most *basic* to the most advanced:
// first by the part of the lab, and within a part by their kind (check/rank.h):
//
//     2a unit < 2a simulated < 2a real-time < 2b unit < ...
//
// A *real-time* test waits for real timeouts. Its *simulated form* is the same
// scenario with all nodes in one process, on a virtual clock.
//
// Tests start in that order, with these exceptions:
//   O1. Real-time tests are slow, so they start after the unit and simulated
//       tests of all parts, and after the build.
//   O2. Tests that failed last time start first, but only one real-time test at
//       a time. Once any test fails this ends, since they would only delay the
//       explanation of that failure (early.h).
//   O3. `make test KEEP=1` stops at the first failure, and leaves that test's
//       processes running. Simulated tests leave none, so they then come last.
//   O4. Until a test fails, a long real-time test starts before the other
//       real-time tests if it would otherwise end last.
#ifndef GRADING_RUNNER_ORDER_H
#define GRADING_RUNNER_ORDER_H

#include "grading/harness/runner/run.h"

// Sorts run->tests into the order in which they start. For each test that has
// been added since the last call, it also sets the kind (`world`) and looks for
// the `simulated_form`.
void order_update(struct run *run);

// Returns the test that should run next, or NULL if none may start now. With
// `alone`, it considers only the tests that need the machine to themselves, and
// otherwise only the rest.
struct test *order_next(const struct run *run, bool alone);

// Returns whether a unit or simulated test that is more basic than `test` has
// yet to end. Tests that run alone do not count, since they start last.
bool order_awaits_more_basic(const struct run *run, const struct test *test);

// Returns whether such a test follows a script, while `failure` did not.
bool order_awaits_scripted(const struct run *run, const struct test *failure);

// Returns whether all programs of unit tests have been built and listed.
bool order_has_unit_tests(const struct run *run);

// Returns the most basic test that has failed, or NULL.
const struct test *order_first_failure(const struct run *run);

// Returns the test that the student should work on next, or NULL. Unlike
// order_first_failure, it also considers tests that stopped at a function that
// the student has yet to write. Such a test counts in that function's part,
// after the part's real failures.
const struct test *order_next_step(const struct run *run);

// Compares two tests as strcmp does; the more basic one is the smaller.
int order_compare_basic(const struct test *a, const struct test *b);

// Compares two tests that have not passed; the one to start with is smaller.
int order_compare_failures(const struct test *a, const struct test *b);

// Compares the names of two parts as strcmp does, but only up to the first
// blank, so "3a unit" equals "3a".
int order_by_part(const char *a, const char *b);

// Returns whether `simulated` is the simulated form of the test `real`.
bool order_is_same_test(const struct test *real, const struct test *simulated);

#endif
