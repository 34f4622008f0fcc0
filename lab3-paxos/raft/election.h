// election.h - how a leader is elected, and when it steps down.
//
// Figure 2, "Followers" and "Candidates":
//
//  F1  A follower answers requests of candidates and leaders.
//
//  F2  If the election timeout ends, and the follower has heard from no leader
//      of its term and has voted for no candidate since the timeout began, the
//      follower becomes a candidate.
//
//  C1  A candidate increments current_term, votes for itself, restarts its
//      election timer, and asks all other servers for their votes.
//
//  C2  With the votes of a majority it becomes the leader.
//
//  C3  If a leader of its term sends a request, it becomes a follower.
//
//  C4  If the election timeout ends, it stands for election again.
//
// Figure 2, "RequestVote RPC", at the receiver:
//
//  V1  It refuses if the candidate's term is lower than its own.
//
//  V2  It votes for one candidate in each term, and only if the candidate's log
//      is at least as up to date as its own: the last entry has a higher term,
//      or the same term and at least the same index.
//
// Ongaro's dissertation, sections 9.6 and 6.2:
//
//  E1  Before C1 a server asks whether a majority would vote for it (pre-vote),
//      and changes no state meanwhile. So a server that was cut off does not
//      come back with a higher term, which would depose a healthy leader.
//
//  E2  A server grants a pre-vote by V1 and V2, without the limit of one vote
//      in each term. It refuses while it is a leader or hears from one.
//
//  E3  A leader that no majority has answered for an election timeout becomes a
//      follower: the others may have a new leader, or need one.
//
// Read next: replication.h.
#ifndef LAB3_RAFT_ELECTION_H
#define LAB3_RAFT_ELECTION_H

#include <stdint.h>

#include "lab3-paxos/raft/peer.pb-c.h"

struct raft;

// Handles the election timeout (F2, C4, E3). A no-op before r->election_ms.
void election_tick(struct raft *r, int64_t now_ms);

// Builds the vote request for server `to`. Returns false if that server has
// been asked already.
bool election_next(struct raft *r, unsigned to, Raft__VoteRequest *out);

// Answers another server's request (F1).
[[nodiscard]] Raft__VoteReply
election_on_request(struct raft *r, const Raft__VoteRequest *request,
                    int64_t now_ms);

// Handles the reply of server `from` to `request`.
void election_on_reply(struct raft *r, unsigned from,
                       const Raft__VoteRequest *request,
                       const Raft__VoteReply *reply, int64_t now_ms);

#endif
