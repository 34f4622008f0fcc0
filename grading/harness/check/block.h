// block.h - what a person is told of a test that has failed.
#ifndef COMMON_CHECK_BLOCK_H
#define COMMON_CHECK_BLOCK_H

#include <stdint.h>
#include <stdio.h>

#include "grading/harness/check/graded.h"
#include "grading/harness/check/trial.h"

// The line of a test that has ended: `head`, dots up to `columns`, `word`
// ("ok", "FAILED") and the seconds it took.
void line_print(FILE *out, const char *head, int columns, const char *word,
                double seconds);

// In a failure's message, this comes before the lines "NAMES: STATE".
#define BLOCK_STATES "\n\nthe nodes at the end:"

struct block {
    const char *suite; // NULL: its name is not needed to find the test
    const struct graded_test *test;
    const struct trial *trial;
    const char *program; // its path
    const char *folder;  // the test's files, as far as they are still there
    bool kept;           // they will be, when this is read
    uint64_t seed;
    // For run-tests, which is not linked with a lab and runs several variants:
    bool is_open;        // the test's program is built in the open form
    const char *command; // repeats it; NULL: UNIT_COMMAND
    // For a terminal: the rows of screen.h. 0: the block is printed whole.
    int rows;
    int columns;
    const char *output;  // a file with what the test has printed, or NULL
    bool follows_output; // all of that stands above the block
};

// What went wrong, the rule of the failed check or else the aim of the test,
// the story that led there, the cost, and what to type next (again.h).
void block_print(FILE *out, const struct block *b);

// The same for a report of the race check, which needs no story. Of `b`, the
// trial and the folder are not needed.
void block_print_noted(FILE *out, const struct block *b, enum finding finding,
                       const char *report);

// Writes the block to the folder's file `failure`, after the test's title. For
// the page, `verdict` there has its parts, each ended by a NUL: the title, the
// message, the rule and the test's aim.
void block_save(const struct block *b);

// Only the command that repeats the run: of `b`, the trial and the folder are
// not needed.
void block_print_again(FILE *out, const struct block *b);

// Is there FOLDER/KIND/NAME?
bool block_has_file(const struct block *b, const char *kind, const char *name);

// Such a test has nodes, and run-tests deals seeds to it. Other simulated tests
// run in one process, as those that are not simulated.
bool block_is_simulated_cluster(const struct block *b);

#endif
