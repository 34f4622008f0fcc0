// snapshot.h - a state in the place of old entries.
//
// Section 7 of the paper. Each server replaces the entries that its state
// machine has applied by a snapshot of that state. A server that needs entries
// which the leader no longer has gets the snapshot instead, in pieces.
//
// Figure 13, "InstallSnapshot RPC", at the receiver:
//
//  I1  It refuses if the leader's term is lower than its own.
//
//  I2  The first piece begins a new snapshot. If it is a duplicate, the pieces
//      that have arrived since may stay.
//
//  I3  A piece is added at its offset.
//
//  I4  The server answers, and waits for more, until the last piece is there.
//
//  I5  The snapshot replaces an older one.
//
//  I6  If the log has the last entry that the snapshot covers, the entries that
//      follow it stay.
//
//  I7  Otherwise all entries are deleted.
//
//  I8  The state machine gets the state of the snapshot.
//
// Beyond Figure 13: a server that has committed all of these entries does not
// need the snapshot, and says so at the first piece.
//
// Read next: read.h.
#ifndef LAB3_RAFT_SNAPSHOT_H
#define LAB3_RAFT_SNAPSHOT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab3-paxos/raft/peer.pb-c.h"

struct entry;
struct raft;

enum {
    SNAPSHOT_PIECE = 256 << 10, // bytes in one request
};
#define SNAPSHOT_MAX (SIZE_MAX / 2) // bytes: as much as fits into memory

// The state machine has applied the entries up to `index`, and this is its
// state (copied). Does nothing if the log has a snapshot that is as new.
void snapshot_take(struct raft *r, uint64_t index, struct slice state);

// The leader's next piece for server `to`, which borrows from *snapshot. False:
// the server needs none, or a piece is under way.
bool snapshot_next(struct raft *r, unsigned to, Raft__SnapshotRequest *out,
                   struct entry **snapshot);

// Answers the leader: I1 to I7. I8 is the owner's task: it loads the snapshot
// if log.snapshot_index is above the last entry that its state machine has
// applied.
Raft__SnapshotReply snapshot_on_request(struct raft *r,
                                        const Raft__SnapshotRequest *request,
                                        int64_t now_ms);

// Server `from` has answered `request`. NULL: its answer was lost.
void snapshot_on_reply(struct raft *r, unsigned from,
                       const Raft__SnapshotRequest *request,
                       const Raft__SnapshotReply *reply);

#endif
