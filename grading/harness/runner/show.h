// show.h - what people see of it.
//
// A line for each test, in the order in which they end; below that of a failed
// one, what its program printed. Scripts read these lines.
//
// A terminal gets less, unless V=1: a line of progress, the most basic failure
// in 40 rows as soon as it is known (early.h), the names of the failed tests,
// and the next step. It gets colors, unless NO_COLOR is set.
#ifndef GRADING_RUNNER_SHOW_H
#define GRADING_RUNNER_SHOW_H

#include "grading/harness/runner/run.h"

void show_scale(const struct run *run); // nothing if time runs as usual

// Are failures held back, until the most basic one is known?
bool show_chooses_failure(const struct run *run);

// Returns UNIT_SCREEN (unit.h) for a job that prints to `output`; owned.
char *show_screen_setting(const struct run *run, const char *output);

void show_test(struct run *run, struct test *test);
// Once all tests are listed: if they are few, those that have passed meanwhile.
void show_listed(struct run *run);

// For early.h. The first returns how many rows it has printed.
int show_early_failure(const struct run *run, const struct test *test);
void show_early_to_do(const struct test *test);

// A program that ran as a whole, or did not do what it should (`complaint`).
void show_program_end(const struct job *job, const char *complaint);

// The line at the bottom: what runs, or how many seeds have. Only on a
// terminal.
void show_status(const struct run *run);
void show_no_status(void);

// Prints " with T='a name' and PART='2b'", as far as these are set.
void show_selection(void);

// The command that repeats a test's failure. `command` NULL: UNIT_COMMAND.
void show_again(const struct test *test, const char *command);

// After Ctrl-C: the failures so far, if they were held back.
void show_interrupted(const struct run *run);

// What is to do, the points, and the last line, "N passed, N failed".
void show_sum(const struct run *run);

// sum.c: what all tests say together, for those who write a lab. For each part
// of which something is not implemented, the functions, and how many of its
// tests came to each first. Then, for each part that has points, how many the
// tests that have passed are worth, of those that have run (points.h). Nothing
// if there is nothing to do, and there are no points. `brief`: one line for a
// part's functions. Returns whether it has printed points.
bool sum_parts(FILE *out, const struct run *run, bool brief);

// Below the failure of a test with nodes: one line with the suites whose unit
// tests of that part have all passed. Nothing if T has picked the tests.
// Returns whether it has printed the line.
bool sum_passed_units(FILE *out, const struct run *run,
                      const struct test *failed);

// Returns the tests that have not passed, the most basic first, and then NULL;
// the array is owned. The order is that of order.h, with two differences. Tests
// that reach an unwritten function come last in that function's part, and the
// cause (row.h) counts before a test's place. It is the same in each run.
const struct test **sum_order(const struct run *run);

#endif
