// group_moves.h - the moves of generated sequences (sequence.h) for the three
// groups of scenes.h. The test plays their clients and coordinators.
//
// A move applies the log entry that a client's request or a group's message
// leads to. Requests and messages may be lost, late or repeated, and any
// coordinator may give up. Shards move, and clients may have old news of that.
#ifndef LAB4_TXN_TESTS_GROUP_MOVES_H
#define LAB4_TXN_TESTS_GROUP_MOVES_H

#include "grading/harness/check/sequence.h"

extern const struct sequence_move group_moves[];

// Begins a sequence in which entry_rules.h judges each entry.
void group_moves_begin_judged(int step);
// Begins one in which serial_rules.h judges only what the clients get.
void group_moves_begin_serial(int step);
void group_moves_end(void);

// Checks that the sequences have had commits, refusals, aborts and waits.
void group_moves_check_totals(void);

#endif
