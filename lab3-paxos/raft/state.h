// state.h - the state of a server, and the rules for all servers.
//
// Figure 2 of the paper, "State" and "Rules for Servers":
//
//  S1  If commit_index rises, the entries up to it are applied in order, by the
//      state machine that owns this server.
//
//  S2  A server that sees a higher term than its own, in a request or in a
//      reply, adopts that term and becomes a follower.
//
// Read next: election.h.
#ifndef LAB3_RAFT_STATE_H
#define LAB3_RAFT_STATE_H

#include <stdint.h>

#include "common/runtime/random.h"
#include "lab3-paxos/raft/log.h"
#include "lab3-paxos/raft/progress.h"

enum {
    NO_SERVER = -1,

    // In ticks. An election timeout is random, between ELECTION_TICKS and twice
    // that, so two servers seldom stand for election together.
    HEARTBEAT_TICKS = 2,
    ELECTION_TICKS = 10,
};

enum raft_role {
    RAFT_FOLLOWER,
    RAFT_PRE_CANDIDATE, // asks whether it would be elected (E1)
    RAFT_CANDIDATE,
    RAFT_LEADER,
};

struct raft {
    // Constant from raft_init on.
    unsigned servers; // how many
    unsigned me;      // this server's index among them
    int64_t tick_ms;

    int64_t lag_ms; // by how much a round trip exceeds a tick: set by senders.c

    // Persistent state on all servers. durable.h tracks how much is on disk.
    uint64_t current_term;
    int voted_for;     // in current_term; or NO_SERVER
    uint64_t new_disk; // not 0: the server has lost its disk, and rejoins
                       // before it votes (rejoin.h)
    struct raft_log log;
    struct durable durable;

    // Volatile state on all servers.
    uint64_t commit_index;
    enum raft_role role;
    int leader;               // of current_term, if known; or NO_SERVER
    int64_t election_ms;      // when the election timeout ends
    int64_t leader_ms;        // until then the leader counts as alive (E2)
    struct incoming incoming; // a snapshot that the leader is sending
    struct reach reach;
    struct random random;

    // Volatile state on candidates and leaders. Sets of servers: bit i is
    // server i.
    uint32_t votes;                             // who voted for this candidate
    uint32_t heard;                             // who answered this leader (E3)
    struct progress progress[RAFT_SERVERS_MAX]; // of the others
    uint64_t first_of_term; // the index of this leader's initial no-op
    uint64_t round;         // of heartbeats, for reads: read.h
    // A snapshot that has yet to replace its entries, or NULL: compaction.h.
    struct entry *waiting_snapshot;
    uint64_t waiting_index;
};

uint32_t server_bit(unsigned server);
// Whether these servers are a majority of all.
bool is_quorum(const struct raft *r, uint32_t servers);

// Adopts `term` as a follower (S2). Does nothing unless `term` is higher.
void adopt_term(struct raft *r, uint64_t term, int64_t now_ms);

void become_follower(struct raft *r, int64_t now_ms);

// Begins a new election timeout.
void reset_election_timer(struct raft *r, int64_t now_ms);

// The leader of the current term has sent a request: this server follows it
// (C3), and does not stand for election for a while (F2).
void follow_leader(struct raft *r, unsigned leader, int64_t now_ms);

#endif
