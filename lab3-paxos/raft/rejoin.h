// rejoin.h - how a server rejoins after it has lost its disk.
//
// Such a server has forgotten its votes and the entries that it acknowledged,
// but the other servers still rely on both. With an empty log it might elect a
// leader that lacks committed entries, or vote twice in a term. So:
//
//  J1  Until it has rejoined, it neither votes nor stands for election.
//
//  J2  Until it has rejoined, its answers carry `new_disk`, a random number for
//      its new disk. They count neither for committing an entry (L4) nor for a
//      read (Q3): before the loss, the server may have voted in a later term
//      for a candidate that lacks the entry. So its match_index is 0 for the
//      leader, except in a turn (below).
//
//  J3  A leader that receives such a number appends a no-op. When the no-op is
//      committed, and the server has it too, the leader sets `rejoined` in its
//      next request.
//
//  J4  On this request the server rejoins. It records a vote for this leader in
//      the current term, regardless of any vote before the loss.
//
// Why this is safe. By J2 a majority without this server has the no-op. Suppose
// that the server voted in a term T, before the loss, for a candidate that can
// still be elected. This candidate also needs the vote of a server M of that
// majority. There are two cases:
//
//     M voted before it got the no-op. Then the no-op is of term T or later. In
//     that term the rejoined server's vote is that of J4, so it does not vote
//     in T again.
//
//     M votes after it got the no-op. Then M refuses the candidate, which lacks
//     the no-op (V2): the no-op is newer than the loss, the candidacy is older,
//     and a candidate's log does not grow.
//
// Suppose that the server acknowledged an entry before the loss, and that the
// entry was or will be committed because this answer counts. The leader of J3
// has this entry, and has it before the no-op: either it is the leader that
// counts the answer, or it was elected later, by servers that all have their
// disks (J1). By J3 the server has all entries before the no-op, and so has
// this one again.
//
// Fewer than half of the servers may be rejoining at a time. Meanwhile, the
// other servers that are up must be a majority of all servers.
//
//  J5  The operator may fail to report the loss (`ran_before` in peer.h). So a
//      leader sets `has_forgotten` if a server lacks entries that it has
//      acknowledged, and the server then rejoins.
//
//  J6  A report of a loss may arrive after the rejoin that it calls for.
//      Another rejoin would need a majority without this server, which may be
//      gone by then. So a reply with such a report counts as lost if a rejoin
//      has begun or ended since its request was built. If the report is true,
//      the next reply repeats it. A server ignores `has_forgotten` in a request
//      whose commit index is behind its own: J3 has committed a newer entry.
//
// Read next: reach.h.
#ifndef LAB3_RAFT_REJOIN_H
#define LAB3_RAFT_REJOIN_H

#include <stdint.h>

#include "lab3-paxos/raft/peer.pb-c.h"

struct progress;
struct raft;
struct raft_request;

// Records the loss of this server's disk, unless it is already rejoining.
void rejoin_begin(struct raft *r);

// Handles the rejoin fields of a request that this server accepts: J4, J5.
void rejoin_on_request(struct raft *r, const Raft__AppendRequest *request);

// Sets the rejoin fields in the leader's next request to a server: J3, J5.
void rejoin_next(const struct raft *r, const struct progress *p,
                 Raft__AppendRequest *out);

// Whether the reply reports a loss that the leader must not act on: J6.
bool rejoin_is_outdated(const struct progress *p,
                        const struct raft_request *request,
                        const Raft__AppendReply *reply);

// Handles the reply of server `from`: J3, J5. Call before replication_on_reply.
void rejoin_on_reply(struct raft *r, unsigned from,
                     const struct raft_request *request,
                     const Raft__AppendReply *reply);

// J2: a *turn* brackets the code that builds a request to a server or handles
// its reply. During a turn, a rejoining server's match_index has its real
// value; the end of the turn resets it to 0 and undoes any commit.
struct rejoin_turn {
    unsigned server;
    uint64_t commit_index;
};
struct rejoin_turn rejoin_turn_begin(struct raft *r, unsigned server);
void rejoin_turn_end(struct raft *r, const struct rejoin_turn *turn);

#endif
