// raft.h - the core of Raft, as seen by its owner, the shell (peer.h).
//
// Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm
// (Extended Version)", 2014. Its Figure 2 is the whole protocol on one page:
// keep it beside you. README.md lists which file has which of its rules.
//
// The core is plain functions, without threads, clocks, messages or disks.
// `now_ms` is any monotonic clock. The core is not thread-safe: the owner holds
// a lock. The owner does five things, in any order:
//
//     raft_tick          now and then, and soon after r->election_ms
//     raft_next          for each other server: what to send to it
//     ..._on_request     when a request of another server arrives (election.h,
//                        replication.h, snapshot.h); then sends the answer
//     durable_next       writes what has changed to the disk (durable.h)
//     apply              the entries up to r->commit_index, in order: S1
//
// Read next: log.h.
#ifndef LAB3_RAFT_RAFT_H
#define LAB3_RAFT_RAFT_H

#include <stdint.h>

#include "lab3-paxos/raft/peer.pb-c.h"
#include "lab3-paxos/raft/replication.h"
#include "lab3-paxos/raft/state.h"

struct raft_spec {
    unsigned servers; // how many: 1 to RAFT_SERVERS_MAX
    unsigned me;      // this server's index among them
    int64_t tick_ms;  // the unit of timeouts; the same at each server
    uint64_t seed;
};

// Starts with an empty log. The owner then loads the saved state (durable.h).
void raft_init(struct raft *r, const struct raft_spec *spec, int64_t now_ms);
void raft_release(struct raft *r);

void raft_tick(struct raft *r, int64_t now_ms);

enum raft_call {
    RAFT_REQUEST_VOTE,
    RAFT_APPEND_ENTRIES,
    RAFT_INSTALL_SNAPSHOT,
};

// A request to another server. It shares the log's entries until
// raft_request_release. This struct must not be moved: it has pointers into
// itself.
struct raft_request {
    enum raft_call call;
    uint64_t after;   // D2: send it when durable.saved has reached this
    uint64_t round;   // read.h
    uint64_t epoch;   // of its receiver, when it was built: J6
    bool tests_match; // a refusal would show that entries were lost: J5
    union {
        ProtobufCMessage base;
        Raft__VoteRequest vote;
        Raft__AppendRequest append;
        Raft__SnapshotRequest snapshot;
    };
    Raft__Entry *entries[APPEND_ENTRIES];
    struct entry *state;
};

// Builds the next request to server `to`. True: the owner sends it, and passes
// the outcome to raft_on_reply. False: no request is due before raft_due_ms,
// unless the state changes.
bool raft_next(struct raft *r, unsigned to, int64_t now_ms,
               struct raft_request *out);
int64_t raft_due_ms(const struct raft *r, unsigned to);

// Whether to call raft_next. It may be true although no request is due.
bool raft_may_have_next(const struct raft *r, unsigned to, int64_t now_ms);

// Handles the reply of server `from` to `request`; peer.proto gives its type.
// `reply` is NULL if the call failed or timed out.
void raft_on_reply(struct raft *r, unsigned from,
                   const struct raft_request *request,
                   const ProtobufCMessage *reply, int64_t now_ms);

void raft_request_release(struct raft_request *request);

#endif
