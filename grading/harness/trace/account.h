// account.h - prints the list of events that a failure message shows: what the
// test did, and the calls that most likely explain the failure (rank.h).
//
// The program `trace` writes the list to the file `story` of a failed run. Each
// line has the form "RANK LIST TEXT", and the lines are in order of time:
//
//     1000 1    4 ms test: kill s2
//     1001 0    5 ms c1 to s1: Say(text "k", number 2) -> executed 2
//
// The user sees only TEXT. The two numbers are for check/screen.h, which cuts
// the list to fit a terminal. It keeps the lines with the lowest RANK. LIST is
// 1 for a fault, 2 for a direct call of the tested code by the test, 0 for any
// other event, and -1 for a remark. Where the screen leaves out an event, it
// shows "...".
#ifndef GRADING_TRACE_ACCOUNT_H
#define GRADING_TRACE_ACCOUNT_H

#include "grading/harness/trace/print.h"
#include "grading/harness/trace/timeline.h"

// Prints the list to p->out. Faults that the simulator has chosen (chosen.h)
// appear like those of the test. The initial starts of the nodes are omitted,
// because every test has them.
void account_print(const struct timeline *run, const struct printer *p);

#endif
