// renamed.h - matches a test by its title, "suite: name", or by a title that it
// had in an earlier release (renamed.def).
#ifndef HARNESS_CHECK_RENAMED_H
#define HARNESS_CHECK_RENAMED_H

#include <stdbool.h>

// Whether `text` occurs in the title, or in an earlier one.
bool test_title_has(const char *title, const char *text);

// Whether `text` is one of these titles, with or without its suite.
bool test_title_is(const char *title, const char *text);

#endif
