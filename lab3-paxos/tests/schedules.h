// schedules.h - acceptors and proposers together, on a network that loses,
// delays and repeats messages.
//
// These sequences (sequence.h) check only that at most one value is decided,
// and that some peer has proposed it. Anything else is a wrong answer (rule.h).
// They do not use the rules of the cores, which would end a faulty run earlier.
#ifndef LAB3_TESTS_SCHEDULES_H
#define LAB3_TESTS_SCHEDULES_H

#include "grading/harness/check/sequence.h"

extern const struct sequence_core paxos_schedules;

#endif
