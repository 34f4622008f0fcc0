// points.h - the points of a test and of a part, in hundredths.
//
// The grader has the same rules (grading/support/shares.py, and
// grading/grader/scoring/points.py); test_make_points.py holds the two equal.
#ifndef GRADING_RUNNER_POINTS_H
#define GRADING_RUNNER_POINTS_H

#include "grading/harness/runner/run.h"

struct points {
    int got;
    int of;
    const struct test *capped_by; // its wrong answer has lowered `got`; or NULL
};

// The points that the test states, or its share of its section's. A share is
// known only if the run has all tests (run->has_all); otherwise it is 0.
int points_of_test(const struct run *run, const struct test *test);

// Of the part's tests that have run. Any test of the part, graded or not, caps
// it with a wrong answer, if all tests have run.
struct points points_of_part(const struct run *run, const char *part);

#endif
