// debug.h - make gdb, make trace, make replay and make search: one test program
// at a time, in the foreground.
#ifndef GRADING_RUNNER_DEBUG_H
#define GRADING_RUNNER_DEBUG_H

#include "grading/harness/runner/run.h"

// Runs the one test that T picks (run->tests are those it leaves) at our
// terminal, with the node `where` under gdb; "": the test program itself. Of
// simulated tests all is in that. If seeds are dealt, gdb runs the first test
// up to the call `where` of the runtime. Ends what is left of it. The exit
// status: 1 if the test has failed, 2 if there is no such one, 0 if it has
// passed or the person has left gdb.
int debug_gdb(struct run *run, const char *where);

// Draws a run of the one simulated test that T picks (SIM_SHOW in
// seeds/seeds.h), through the program `server` unless that is "". The exit
// status: 0 if there is a page, 2 if T or FAULTS is invalid.
int debug_show(struct run *run, const char *server);

// Runs `trace` on what was kept of the latest failed test with T in its name,
// with `options` (NULL at the end), and says how old that is. The exit status:
// that of `trace`, or 2 if there is no such failure.
int debug_trace(const char *trace, char **options);

// Becomes the test program of a trace that was kept of a simulated test, one of
// run->programs if it has the same name, to run it again: under gdb, up to that
// call of the runtime, unless `call` is NULL. Returns only if that is not
// possible: the exit status, 2.
int debug_replay(const struct run *run, const char *trace, const char *call);

// Runs each program with worlds among its tests, which tries all their runs
// with at most so many faults; `rows`: a file for the verdicts
// (seeds/search.h), or NULL. The exit status: 1 if a world does not hold, 2 if
// T picks none, 130 if interrupted.
int debug_search(struct run *run, const char *faults, const char *rows);

#endif
