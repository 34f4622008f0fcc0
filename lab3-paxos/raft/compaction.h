// compaction.h - when a leader's snapshot may replace its entries.
//
// A follower that needs replaced entries gets the whole snapshot. If clients
// write more during that transfer than the state holds, the leader has a newer
// snapshot by then. Were its entries gone again, the follower would get one
// snapshot after the other, and never catch up. So:
//
//  K1  A leader keeps the entries of a new snapshot until each follower that
//      answers has them.
//
//  K2  It keeps a limited number of bytes so: KEPT_STATES times the snapshot,
//      plus what may be in flight to a follower.
//
// Read next: read.h.
#ifndef LAB3_RAFT_COMPACTION_H
#define LAB3_RAFT_COMPACTION_H

#include <stddef.h>
#include <stdint.h>

#include "lab3-paxos/raft/replication.h"
#include "lab3-paxos/raft/snapshot.h"

enum {
    // In each round trip a follower gets one piece of a snapshot, and clients
    // may write as much as one request with entries holds.
    KEPT_STATES = APPEND_BYTES / SNAPSHOT_PIECE,
};

// As snapshot_take, now or in a later compaction_poll. A snapshot that waits
// meanwhile is in r->waiting_snapshot; a newer one replaces it.
void compaction_offer(struct raft *r, uint64_t index, struct slice state,
                      int64_t now_ms);

// Call when the state may have changed.
void compaction_poll(struct raft *r, int64_t now_ms);

// The bytes of the log's entries in memory, with the overhead of each.
size_t compaction_log_bytes(const struct raft *r);

#endif
