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
// Also, a confirmed read sees every entry committed before the read began,
// and no majority of the disks lacks a committed entry. Each violation is a
// wrong answer, as two decided values are in Paxos.
#ifndef LAB3_RAFT_TESTS_FIGURE3_H
#define LAB3_RAFT_TESTS_FIGURE3_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Runs three or five servers for ten seconds. All must catch up in the end.
void figure3_run(uint64_t seed);

// Event counts over all runs. Tests check them, so as not to pass vacuously.
extern struct figure3_had {
    unsigned leaders, conflicts, installed, reads;
    unsigned rejoined; // after the loss of their disks
} had;

// --- For a run that the caller drives (schedule.h) ---------------------------

enum {
    FIGURE3_STATE_BYTES = 32, // of a snapshot, at least
};

// What a run uses. Each scope includes the earlier ones, and is one part.
enum scope {
    SCOPE_ELECTIONS, // only who becomes leader is checked
    SCOPE_LOGS,      // the disks are not checked
    SCOPE_CRASHES,
    SCOPE_SNAPSHOTS,
};

// Forgets the last run. `before_failure` is called at a violation; may be NULL.
void figure3_begin(enum scope of_run, void (*before_failure)(void));
void figure3_commit_log(
    unsigned i);                 // its entries were committed before the run
void figure3_check(unsigned i);  // after any change; also applies its entries
void figure3_forget(unsigned i); // it has restarted

void figure3_take_snapshot(unsigned i, size_t bytes);
// Checks the server's read; if it has none, it may begin one.
void figure3_read(unsigned i, bool may_begin);

#include "common/compat/raft_tests.h" // IWYU pragma: export

#endif
