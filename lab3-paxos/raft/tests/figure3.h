// figure3.h - checks the paper's Figure 3 under random faults (faulty.h).
//
// After each millisecond of a run:
//
//   Election Safety       each term has one leader at most
//   Leader Append-Only    a leader only appends to its log
//   Log Matching          two logs with the same term at an index are the same
//                         up to there
//   Leader Completeness   a leader has all that was committed in earlier terms
//   State Machine Safety  no two servers apply different commands at an index
//
// Also, a confirmed read sees every entry committed before the read began.
#ifndef LAB3_RAFT_TESTS_FIGURE3_H
#define LAB3_RAFT_TESTS_FIGURE3_H

#include <stdint.h>

// Runs three or five servers for ten seconds. All must catch up in the end.
void figure3_run(uint64_t seed);

// Event counts over all runs. Tests check them, so as not to pass vacuously.
extern struct figure3_had {
    unsigned leaders, conflicts, installed, reads;
    unsigned rejoined; // after the loss of their disks
} had;

#endif
