// kept_age.h - tells whether a saved failure is still up to date.
//
// The files of a failed test are kept in a directory (kept.h), and commands
// such as `make trace` show them later. By then the student may have edited the
// code, or the test may have passed, and the old failure would mislead. This
// module records when a failure happened, and compares that with what happened
// since.
//
// run-tests is the program that starts the test programs, once the build is
// done. A failure dates from the start of run-tests, not from the start of its
// test: a file that is edited in between is not in the programs under test.
#ifndef GRADING_CHECK_KEPT_AGE_H
#define GRADING_CHECK_KEPT_AGE_H

#include <limits.h>
#include <stdint.h>
#include <stdio.h>

// Identifies the run whose files are in a directory.
struct kept_origin {
    uint64_t seed;
    bool passes; // the run passed, and was saved at the user's request
    char program[PATH_MAX]; // the path of the test program
};

// run-tests calls this when it starts. It passes the current time to the test
// programs, in the environment variable UNIT_BEGUN.
void kept_age_begin_run(void);

// Records the origin of the run in `directory`, and when run-tests started.
void kept_age_note_run(const char *directory, const char *program,
                       uint64_t seed, bool passes);

// Records that the test has passed with `seed`, if `directory` holds a failure
// from an earlier start of run-tests.
void kept_age_note_pass(const char *directory, uint64_t seed);

// Reads the origin. Returns false if none is recorded, as in the directories
// that earlier releases saved.
bool kept_origin_read(const char *directory, struct kept_origin *origin);

// Returns false if a source file or the test program has changed since the run.
// Sources are looked for in the labs and in common/, below the working
// directory.
bool kept_age_is_current(const char *directory, const char *program);

// Prints which run is saved in `directory`, which sources have changed since,
// and whether the test has passed since.
void kept_age_print(FILE *out, const char *directory);

#endif
