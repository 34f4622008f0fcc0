// snapshot.h - log compaction: snapshots replace old entries.
//
// Section 7 of the paper. Each server replaces the entries that its state
// machine has applied with a snapshot of the state. If a follower needs entries
// that the leader no longer has, it gets the snapshot instead, in pieces.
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
//  I4  The server answers, and waits for more, until the last piece arrives.
//
//  I5  The snapshot replaces an older one.
//
//  I6  If the log has the last entry that the snapshot covers, the entries that
//      follow it stay.
//
//  I7  Otherwise all entries are deleted.
//
//  I8  The state machine loads the snapshot.
//
// Beyond Figure 13: a server that has committed every entry covered does not
// need the snapshot, and says so in its reply to the first piece.
//
// Read next: compaction.h.
#ifndef LAB3_RAFT_SNAPSHOT_H
#define LAB3_RAFT_SNAPSHOT_H

#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab3-paxos/raft/peer.pb-c.h"

struct entry;
struct raft;

enum {
    SNAPSHOT_PIECE = 256 << 10, // bytes in one request
};
constexpr size_t SNAPSHOT_MAX = SIZE_MAX / 2; // bytes; in effect, no limit

// Replaces the entries up to `index` with `state` (copied), the result of
// applying them. Does nothing if the log has a snapshot that is as new.
void snapshot_take(struct raft *r, uint64_t index, struct slice state);

// Builds the next piece for server `to`; the piece borrows from *snapshot.
// False: the server needs no snapshot, or a piece is in flight.
bool snapshot_next(struct raft *r, unsigned to, Raft__SnapshotRequest *out,
                   struct entry **snapshot);

// Answers the leader (I1 to I7). The owner loads the snapshot into its state
// machine if log.snapshot_index is above the last applied entry (I8).
[[nodiscard]] Raft__SnapshotReply
snapshot_on_request(struct raft *r, const Raft__SnapshotRequest *request,
                    int64_t now_ms);

// Handles the reply of server `from` to `request`. NULL: the reply was lost.
void snapshot_on_reply(struct raft *r, unsigned from,
                       const Raft__SnapshotRequest *request,
                       const Raft__SnapshotReply *reply);

#endif
