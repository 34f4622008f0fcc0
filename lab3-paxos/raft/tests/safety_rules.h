// safety_rules.h - checks the paper's Figure 3 at the servers of servers.h.
//
//   Election Safety       each term has one leader at most
//   Leader Append-Only    a leader only appends to its log
//   Log Matching          two logs with the same term at an index are the same
//                         up to there
//   Leader Completeness   a leader has all that was committed in earlier terms
//   State Machine Safety  no two servers apply different commands at an index
//
// Also, a confirmed read sees every entry committed before the read began,
// and no majority of the disks lacks a committed entry. Each violation is a
// wrong answer, as two decided values are in Paxos.
#ifndef LAB3_RAFT_TESTS_SAFETY_RULES_H
#define LAB3_RAFT_TESTS_SAFETY_RULES_H

#include <stddef.h>

#include "lab3-paxos/raft/snapshot.h"

// The last step of each part. A run uses the code up to one of these.
enum {
    STEP_ELECTIONS = 2, // only who becomes leader is checked
    STEP_LOGS = 5,      // the disks are not checked
    STEP_CRASHES = 7,
    STEP_SNAPSHOTS = 9,
    STEP_LOST_DISKS = 10, // no step of the assignment: rejoin.h is provided
};

// The sizes of a snapshot, in bytes.
enum {
    SAFETY_SMALL_STATE = 32,
    SAFETY_LARGE_STATE = SNAPSHOT_PIECE + 1000,
};

// Event counts over all runs. Tests check them, so as not to pass vacuously.
extern struct safety_totals {
    unsigned leaders, installed, reads;
    unsigned rejoined; // after the loss of their disks
} safety_totals;

void safety_begin(int step); // forgets the last run

// Checks server `i`, and applies its entries. Call it after any change.
void safety_check(unsigned i);
void safety_forget(unsigned i);     // it has restarted
void safety_commit_log(unsigned i); // its entries were committed before the run

// These return false, and do nothing, if the server is not ready for it.
bool safety_take_snapshot(unsigned i, size_t bytes);
bool safety_begin_read(unsigned i);

#endif
