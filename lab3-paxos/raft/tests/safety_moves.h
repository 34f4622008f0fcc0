// safety_moves.h - generated runs of three to five real servers (network.h).
//
// Only safety is checked, so no earlier symptom ends a run. A plan's step is
// one of the STEP_ constants in safety_rules.h.
#ifndef LAB3_RAFT_TESTS_SAFETY_MOVES_H
#define LAB3_RAFT_TESTS_SAFETY_MOVES_H

#include "grading/harness/check/sequence.h"
#include "lab3-paxos/raft/tests/safety_rules.h"

// Elections overlap, and any message may wait for several terms.
extern const struct sequence_core safety_contested;

// Most calls succeed, so logs grow, and snapshots of several pieces are sent.
extern const struct sequence_core safety_busy;

#endif
