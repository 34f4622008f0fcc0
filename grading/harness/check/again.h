// again.h - builds the `make` commands that repeat or debug a failed test.
//
// A failure report (block.h) ends with commands that the student can paste:
//
//     again  make test LAB=3 SEED=7 T='lab3 rsm: one log'
//
// Each command selects the same lab (LAB) and the same build variant as the
// failed run, and names its test (T) or its saved trace (FILE). LAB ends in
// "-open" for the form of a lab in which students design the protocol. The
// variant comes from the environment variable UNIT_COMMAND, such as
// "make test VARIANT=asan".
//
// A returned command is one line without a newline, which the caller frees. No
// function reads the run's result, `report->trial`.
// `report->folder` is the directory with the failed run's files.
#ifndef GRADING_CHECK_AGAIN_H
#define GRADING_CHECK_AGAIN_H

#include "grading/harness/check/block.h"

// Returns the command that runs the test with the same seed. It does not read
// `report->folder`.
char *again_test(const struct block *report);

// Returns the command that replays the file run.trace in `report->folder`. It
// does not read `report->test`.
char *again_replay(const struct block *report);

// Returns the command that repeats the test's search over all small sets of
// faults (grading/search.h).
char *again_search(const struct block *report);

// Returns the command that prints the messages of the saved failure.
char *again_trace(const struct block *report);

// Returns the command that runs the test under gdb. It selects the node that
// the failed check was about, if that is known.
char *again_gdb(const struct block *report);

// Returns the same command for `node`, or for no particular node if that is "".
// It does not read `report->folder`.
char *again_gdb_in(const struct block *report, const char *node);

// Ends the saved report (block_save) of a run that `make show` draws with
// commands that need none of the run's files, in place of any that it has.
// `faults` is the value of FAULTS for a search scenario, and otherwise NULL.
void again_save_shown(const struct block *report, const char *faults);

// Prints `command` and a newline, starting at column `indent`. A command that
// is wider than the terminal's `columns` is broken between words, with a
// backslash, so that a shell still reads it as one command. If `columns` is 0,
// it is never broken. `margin` is the number of blanks that the caller will put
// before each line; `indent` includes them.
void again_print(FILE *out, const char *command, int indent, int margin,
                 int columns);

#endif
