// peer_private.h - a server, for the files that it is made of: peer.c has what
// its owner calls, and the threads for the clock and the disk; senders.c what
// it sends; handlers.c what it answers; leader.c what it asks of the leader.
#ifndef LAB3_RAFT_PEER_PRIVATE_H
#define LAB3_RAFT_PEER_PRIVATE_H

#include "common/runtime/cond.h"
#include "common/runtime/mutex.h"
#include "lab3-paxos/raft/peer.h"
#include "lab3-paxos/raft/peer.pb-c.h"
#include "lab3-paxos/raft/raft.h"

struct rpc_answer;
struct storage;
struct thread;

enum {
    // For each other server: one thread is left for heartbeats while the others
    // wait for answers to entries.
    SENDERS = APPENDS_IN_FLIGHT + 1,
};

struct sender {
    struct raft_peer *peer;
    unsigned to;
    struct thread *thread;
};

struct raft_peer {
    Raft__Raft_Service service; // first: handlers find the peer by it

    // Constant from raft_peer_new on.
    struct node *node;
    int64_t tick_ms;
    char *names;                         // the list, cut into:
    const char *peers[RAFT_SERVERS_MAX]; // all servers

    // The disk thread's alone.
    struct storage *storage;

    // `lock` guards the rest. It is never held across a call to another server,
    // nor while the disk writes.
    struct mutex lock;
    struct raft raft;
    bool stopping;
    uint64_t announced; // commit_index, when the owner was last woken
    int64_t logged[4];  // what the log has said last of this server's role
    bool rejoins;       // and of its disk: rejoin.h
    uint64_t disk_bytes;
    uint64_t replies; // to calls of this server, so far
    bool missed; // a call has timed out, and no reply has come since it began
    struct cond work[RAFT_SERVERS_MAX]; // for the senders to each server
    struct cond unsaved;                // for the disk thread
    struct cond saved;                  // more is durable
    struct cond answered;  // another server has answered this leader, or it
                           // leads no longer
    struct cond committed; // commit_index has risen
    struct cond stopped;   // for the clock thread

    struct thread *clock, *disk;
    struct sender senders[RAFT_SERVERS_MAX * SENDERS];
};

// After each call of the core that may have changed something: wakes the
// threads that have work now.
void peer_changed_locked(struct raft_peer *p);

// D1, D2: waits until the changes up to `change` are durable. False: at the
// deadline, or when the server stops.
bool peer_await_saved_locked(struct raft_peer *p, uint64_t change,
                             int64_t deadline_ms);

// senders.c. Calls server `to`, and unlocks meanwhile. The timeout grows with
// the `bytes` of the request's commands, and on a slow network.
void senders_call_locked(struct raft_peer *p, unsigned to, const char *name,
                         const ProtobufCMessage *request, size_t bytes,
                         int64_t deadline_ms, struct rpc_answer *answer);
int senders_start(struct raft_peer *p);
// Wakes a thread that calls this server, if there may be something to send.
void senders_wake_locked(struct raft_peer *p, unsigned to);
void senders_stop(struct raft_peer *p); // joins them; `stopping` is set

// leader.c: confirms that this server is still the leader. *index covers all
// entries that were committed at the call. ERR_BUSY: it is not the leader, is
// not ready yet (Q1), or was not confirmed in time.
int leader_confirm_locked(struct raft_peer *p, int64_t deadline_ms,
                          uint64_t *index);

// handlers.c
void handlers_init(struct raft_peer *p);
// Whether a server can have sent this term or index.
bool peer_is_possible(uint64_t number);

#endif
