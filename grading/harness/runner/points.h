// points.h - what findings come to: the points of a test and of a part, in
// hundredths.
//
// The prices are in check/findings.def. The grader applies them in the same way
// (grading/results/), and test_make_points.py holds the two equal.
#ifndef GRADING_RUNNER_POINTS_H
#define GRADING_RUNNER_POINTS_H

#include "grading/harness/runner/run.h"

struct points {
    int got;
    int of;
    const struct test *capped_by;   // its finding has lowered `got`; or NULL
    const struct test *withheld_by; // its finding leaves `got` open; or NULL
};

bool test_is_graded(const struct test *test);
bool test_is_in_part(const struct test *test, const char *part);

// The step that prices this test's findings. A simulated test without points
// that is not a search stands for a published seed.
enum step test_step(const struct test *test);

// Whether the test runs its nodes as processes.
bool test_starts_nodes(const struct test *test);

// The same test with processes, if that has points; else NULL.
struct test *test_find_graded(const struct run *run,
                              const struct test *simulated);

// Grading runs a simulated test with the seeds from 1 to this number.
int test_published_seeds(const struct run *run, const struct test *simulated);

// Adds the price of a finding to the test's. Returns whether it is the most
// expensive so far, and so has become test->priced.
bool points_charge(struct test *test, enum finding finding);

// The finding of the build that stands for this test's runs; NULL: none does.
const struct build_finding *points_find_build(const struct run *run,
                                              const struct test *test);

// Has a graded test pay for the findings of a check, as the check's price says.
void points_deduct(struct run *run, struct test *check);

// The points that the test states, or its share of its section's. A share is
// known only if the run has all tests (run->has_all); otherwise it is 0.
int points_of_test(const struct run *run, const struct test *test);

// Whether a graded test has lost its points, to its own runs or to a check.
bool points_are_lost(const struct test *test);

// Of the part's tests that have run, or were left out after a hung simulation.
// A cap applies only if these are all tests.
struct points points_of_part(const struct run *run, const char *part);

// Whether any finding of this step could still lower the part's points.
bool points_are_at_stake(const struct run *run, const char *part,
                         enum step step);

#endif
