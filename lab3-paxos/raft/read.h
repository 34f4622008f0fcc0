// read.h - reads without an entry in the log.
//
// Ongaro's dissertation, section 6.4. A leader may be deposed without knowing
// it, and then its state may be stale. So before it answers a read it makes
// sure that it is still the leader, by heartbeats:
//
//  Q1  The leader has committed an entry of its own term. Only then does it
//      know which entries of earlier terms are committed. (Each leader begins
//      with a no-op for this.)
//
//  Q2  When the read arrives, the leader notes its commit_index. The state
//      machine applies all entries up to there before it answers the read.
//
//  Q3  A majority, counting the leader itself, has answered a request that the
//      leader sent after the read arrived.
//
// The leader counts *rounds* of heartbeats: a read begins a new round, and all
// reads that arrive before this round is sent share it.
//
// Read next: rejoin.h.
#ifndef LAB3_RAFT_READ_H
#define LAB3_RAFT_READ_H

#include <stdint.h>

struct raft;

struct raft_read {
    uint64_t term;  // the leader's term
    uint64_t round; // Q3
    uint64_t index; // Q2
};

// Begins a read. False: this server is not a leader, or not yet ready (Q1).
bool read_begin(struct raft *r, struct raft_read *out);

enum read_state {
    READ_WAITS,
    READ_CONFIRMED, // answer when the entries up to `index` are applied
    READ_FAILED,    // no longer the leader: ask the next one
};
[[nodiscard]] enum read_state read_check(const struct raft *r,
                                         const struct raft_read *read);

#endif
