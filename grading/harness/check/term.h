// term.h - an instructor's changes to the tests for one academic term.
//
// An instructor may give tests other points, drop tests, and change the caps.
// The handout's generator writes these changes into term.def. The
// harness asks the functions below, so that a student's `make test` shows
// the same points as the grader. A test is identified by its suite and its
// name.
#ifndef GRADING_CHECK_TERM_H
#define GRADING_CHECK_TERM_H

#include "grading/harness/check/graded.h"

// Returns the points that the term gives the test, which are 0 if it is
// dropped. If the term does not mention the test, returns the test's own
// points.
double term_points(const char *suite, const struct graded_test *test);

// Returns whether the term sets the test's points, or drops the test.
bool term_states_points(const char *suite, const struct graded_test *test);

// The percentages of its points that a part of a lab can still earn. The lowest
// one that applies counts, and 100 takes nothing away.
struct caps {
    int wrong_answer; // after a finding with PRICE_CAP (finding.h)
    int finding;      // after one with PRICE_FINDING_CAP
    double safety;    // after one with PRICE_UNSAFE
};

struct caps term_caps(void);

// Returns whether the term drops the test, which then does not run.
bool term_drops(const char *suite, const struct graded_test *test);

// Returns whether any test is dropped. If so, a test program may have no tests
// left.
bool term_drops_any(void);

// Returns a note about points that `make test` cannot compute, such as "more
// points: 10 for style", or NULL if there is none.
const char *term_note(void);

#endif
