// schedule.h - short runs in which the test picks each event, however unlikely.
//
// The faults of faulty.h follow a clock, so most messages arrive in time. Here
// any message may wait while elections come and go, any timeout may end at
// once, and a disk writes only when it has to. Requests carry few entries, or a
// small piece of a snapshot. Only safety is checked (figure3.h), so no earlier
// symptom ends a run.
#ifndef LAB3_RAFT_TESTS_SCHEDULE_H
#define LAB3_RAFT_TESTS_SCHEDULE_H

#include "lab3-paxos/raft/tests/figure3.h"

// Runs three, four or five servers. A number always stands for the same run.
void schedule_run(enum scope of_run, unsigned number);

#endif
