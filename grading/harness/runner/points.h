// points.h - turns the results of tests into points, for `make test` and `make
// points`. All points are counted in hundredths.
//
// There are two kinds of tests. A *graded* test is worth points. A *check*
// earns none, but its failure can cost some. The checks are unit tests without
// points, simulated runs with the seeds 1 to N, searches over all combinations
// of a few faults, and runs with sanitizers. The graded tests and these four
// kinds of checks are the *steps* of grading.
//
// Each run of a test ends in a *finding*, such as "wrong answer". For each
// finding and step, check/findings.def gives a *price*: PRICE_* flags that say,
// for example, "the test loses its points" or "its part of the lab is capped at
// a percentage". A caller goes through three stages:
//
//     points_charge(test, FINDING_WRONG_ANSWER); // for each finding of a test
//     points_charge_twin(run, test);             // if the test is simulated
//     struct points a = points_of_part(run, "a");
//
// The grader computes the same in grading/results/, and test_make_points.py
// compares the two.
#ifndef GRADING_RUNNER_POINTS_H
#define GRADING_RUNNER_POINTS_H

#include "grading/harness/runner/run.h"

// The points of one part of a lab.
struct points {
    int got;
    int of;       // the maximum
    int uncapped; // the sum of the tests that have earned their points
    // The test whose finding has lowered `got` to a cap, or NULL.
    const struct test *capped_by;
    double cap_percent; // of that cap
    // A test that gave no usable result, so that `got` is not final; or NULL.
    const struct test *withheld_by;
};

// Returns whether the test is worth points.
bool test_is_graded(const struct test *test);
bool test_is_in_part(const struct test *test, const char *part);

// Returns the step of grading to which the test belongs, and whose prices apply
// to its findings.
enum step test_step(const struct test *test);

// Returns whether the test runs its nodes as processes.
bool test_starts_nodes(const struct test *test);

// A test with processes may also exist in a simulated form, with the same name.
// Given that form, returns the graded test with processes, or NULL.
struct test *test_find_graded(const struct run *run,
                              const struct test *simulated);

// Returns N, where grading runs this simulated test with the seeds 1 to N.
int test_published_seeds(const struct run *run, const struct test *simulated);

// Returns whether the test is a check that grading runs. An optional test is
// not, such as one with generated faults but no published seeds.
bool test_is_check(const struct run *run, const struct test *test);

// Adds the price of a finding to test->price. Returns true if the finding is
// the test's most expensive so far, in which case it becomes test->priced.
bool points_charge(struct test *test, enum finding finding);

// The build has findings too, such as code that could forge a test's results.
// Returns one that counts in place of this test's runs, or NULL.
const struct build_finding *points_find_build(const struct run *run,
                                              const struct test *test);

// Applies PRICE_TWIN, if the simulated test has that price: marks the graded
// test of the same name as lost, or adds a cap to the price.
void points_charge_twin(struct run *run, struct test *simulated);

// Returns what the test is worth. A test either states its points, or shares
// those of its section of the assignment with other tests. A share counts as 0
// unless the run has all graded tests (run->has_all).
int points_of_test(const struct run *run, const struct test *test);

// Returns whether a graded test has lost its points, to its own runs or to its
// simulated form.
bool points_are_lost(const struct test *test);

// Adds up the points of the part's tests that have run. A test that was left
// out (skips.h) counts toward the maximum. A cap applies only if the run covers
// all tests.
struct points points_of_part(const struct run *run, const char *part);

// Returns whether any finding of this step could still lower the part's points.
bool points_are_at_stake(const struct run *run, const char *part,
                         enum step step);

#endif
