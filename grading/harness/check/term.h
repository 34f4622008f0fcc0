// term.h - what an instructor has changed for a term: points, dropped tests.
//
// The changes are in term.def, which is written when the handout is cut.
#ifndef HARNESS_CHECK_TERM_H
#define HARNESS_CHECK_TERM_H

#include <stdbool.h>

#include "grading/harness/check/graded.h"

// The test's points in this term.
int term_points(const char *suite, const struct graded_test *test);

// Whether the test is left out.
bool term_drops(const char *suite, const struct graded_test *test);

// Whether any test is left out: then a test program may have none.
bool term_drops_any(void);

// A line about the points that `make test` cannot show; NULL: there are none.
const char *term_note(void);

#endif
