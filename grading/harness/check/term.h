// term.h - an instructor's changes for one term: points and dropped tests.
//
// The changes are in term.def, which is written when the handout is cut.
#ifndef HARNESS_CHECK_TERM_H
#define HARNESS_CHECK_TERM_H

#include <stdbool.h>

#include "grading/harness/check/graded.h"

// The points that the term states for the test, or else the test itself.
double term_points(const char *suite, const struct graded_test *test);
bool term_states_points(const char *suite, const struct graded_test *test);

// The percentage of its points that a part can get after a wrong answer.
int term_wrong_answer_cap(void);

// Whether the test is left out.
bool term_drops(const char *suite, const struct graded_test *test);

// Whether any test is dropped. If so, a test program may have no tests left.
bool term_drops_any(void);

// A note about points that `make test` cannot show, or NULL.
const char *term_note(void);

#endif
