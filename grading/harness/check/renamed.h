// renamed.h - matches a test by its title, "suite: name", or by a title that it
// had in an earlier release (renamed.def). Code that reads a stored name must
// compare it with these functions.
#ifndef HARNESS_CHECK_RENAMED_H
#define HARNESS_CHECK_RENAMED_H

#include <stdbool.h>
#include <stdio.h>

// Whether `text` occurs in the title, or in an earlier one.
bool test_title_has(const char *title, const char *text);

// Whether `text` is one of these titles, with or without its suite.
bool test_title_is(const char *title, const char *text);
bool test_is_named(const char *suite, const char *name, const char *text);

// Writes each of these titles on a line.
void test_titles_write(FILE *file, const char *title);

#endif
