// schedule.h - for tests that an instructor has copied from versions 7.0 to
// 10.0. New tests use safety_moves.h.
#ifndef LAB3_RAFT_TESTS_SCHEDULE_H
#define LAB3_RAFT_TESTS_SCHEDULE_H

#include "lab3-paxos/raft/tests/figure3.h"

// Runs the random sequence of safety_contested that has this number, and adds
// its events to `had`. A failure is not shrunk.
void schedule_run(enum scope of_run, unsigned number);

#endif
