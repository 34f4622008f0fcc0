// reach.h - how a leader is replaced that can call, but cannot be called.
//
// A leader may lose its socket, or sit behind a one-way partition. Its
// heartbeats still arrive, so no election begins. But followers cannot pass
// their clients' requests on to it, and the service would stand still. So:
//
//  U1  A follower whose call to its leader has failed *probes* the leader,
//  until
//      a call succeeds. After ELECTION_TICKS without success, its answers say
//      that the leader is `unreachable`.
//
//  U2  Such an answer does not count for E3 (election.h), so a leader that no
//      majority can call steps down. For commits and reads it counts as usual.
//
//  U3  While some follower says so, the leader asks the others to probe it too:
//      they may have no clients.
//
//  U4  A leader that has stepped down for this reason lets ABSTAIN_TICKS pass
//      before it stands for election. Otherwise it would often win again.
//
// Read next: durable.h.
#ifndef LAB3_RAFT_REACH_H
#define LAB3_RAFT_REACH_H

#include <stdint.h>

#include "lab3-paxos/raft/state.h"

enum {
    ABSTAIN_TICKS = 6 * ELECTION_TICKS,
};

// --- At a follower ---

// A call to the leader of `term`, which began at `began_ms`, has ended.
void reach_on_call(struct raft *r, uint64_t term, bool is_answered,
                   int64_t began_ms);

// Handles the field `probe_me` of a request that this server has answered (U3),
// and sets the reply's `unreachable` (U1).
void reach_on_request(struct raft *r, const Raft__AppendRequest *request,
                      Raft__AppendReply *reply, int64_t now_ms);

// Whether to probe server `to` now. If so, the next probe is due a heartbeat
// later.
bool reach_begin_probe(struct raft *r, unsigned to, int64_t now_ms);
int64_t reach_probe_due_ms(const struct raft *r, unsigned to); // or INT64_MAX

// --- At a leader ---

// Whether any follower has said lately that it cannot call this server.
bool reach_is_doubted(const struct raft *r);

#endif
