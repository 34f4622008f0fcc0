// order.h - which test is more basic than another, and which one runs next.
//
// The more basic of two tests is in the earlier part. Within a part, it has the
// lower rank (check/rank.h).
//
// Tests start in that order, with these exceptions:
//   O1. Tests in real time wait for their timeouts, so they start after the
//       unit and simulated tests of all parts, and after the build.
//   O2. Tests that failed last time start first, until a test fails. From then
//       on they would only delay its explanation (early.h). Only one real-time
//       test at a time starts early for this reason.
//   O3. With KEEP=1 simulated tests come last: they leave no nodes to look at.
//   O4. Until a test fails, a long real-time test starts before the other
//       real-time tests if it would otherwise end last.
#ifndef GRADING_RUNNER_ORDER_H
#define GRADING_RUNNER_ORDER_H

#include "grading/harness/runner/run.h"

// Takes in the tests that have been listed since the last call: sets their
// `world` and `twin`, and sorts run->tests.
void order_update(struct run *run);

// Returns the test that is to start a repetition now, among those that run
// alone or among the others; NULL if none may.
struct test *order_next(const struct run *run, bool alone);

// Whether a unit or simulated test that is more basic than `test` has been
// listed, and has not ended. Tests that run alone do not count.
bool order_awaits_more_basic(const struct run *run, const struct test *test);

// Whether all programs of unit tests have been built and listed.
bool order_has_unit_tests(const struct run *run);

// Returns the most basic test that has failed, or NULL.
const struct test *order_first_failure(const struct run *run);

// The same among all tests that have not passed. One that reaches an unwritten
// function comes last in that function's part.
const struct test *order_next_step(const struct run *run);

// Compares two tests as strcmp does; the more basic one is the smaller.
int order_compare_basic(const struct test *a, const struct test *b);

// Compares as strcmp does. Only the first word of a part counts.
int order_by_part(const char *a, const char *b);

// Whether these are one test, in real time and in the simulation.
bool tests_are_twins(const struct test *real, const struct test *simulated);

#endif
