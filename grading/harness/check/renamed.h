// renamed.h - recognizes a test by its current name or by an earlier one.
//
// A test's title is "suite: name". Titles are stored in saved traces and in
// settings, so a test that is renamed must still answer to its old name.
// renamed.def lists all renames. Code that compares a title
// with stored or typed text must use these functions instead of strcmp.
//
// `title` may itself have an old name, since it may come from a saved failure.
#ifndef GRADING_CHECK_RENAMED_H
#define GRADING_CHECK_RENAMED_H

#include <stdio.h>

// Returns whether `text` occurs in the test's current title, or is exactly an
// earlier one. This is how `make test T=TEXT` selects tests.
bool test_title_has(const char *title, const char *text);

// Returns whether `text` is exactly a title that the test has or has had, with
// or without its suite.
bool test_title_is(const char *title, const char *text);

// Like test_title_is, for a title that is given in two parts.
bool test_is_named(const char *suite, const char *name, const char *text);

// Writes all titles of the test, one on each line, the current one first.
void test_titles_write(FILE *file, const char *title);

#endif
