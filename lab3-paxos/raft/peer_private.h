// peer_private.h - the server's struct, shared by its files: peer.c has the
// public functions and the clock and disk threads; senders.c sends requests;
// handlers.c answers them; leader.c forwards clients' requests to the leader.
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
    // Threads for each other server: one stays free for heartbeats while the
    // others wait for replies to entries.
    SENDERS = APPENDS_IN_FLIGHT + 1,
};

struct sender {
    struct raft_peer *peer;
    unsigned to;
    struct thread *thread;
};

struct raft_peer {
    Raft__Raft_Service service; // must be first: it is cast

    // Constant from raft_peer_new on.
    struct node *node;
    int64_t tick_ms;
    char *names;                         // the storage behind `peers`
    const char *peers[RAFT_SERVERS_MAX]; // the names of all servers

    // Used only by the disk thread.
    struct storage *storage;

    // `lock` guards the rest. It is never held across a call to another server,
    // nor while the disk writes.
    struct mutex lock;
    struct raft raft;
    bool stopping;
    uint64_t announced; // commit_index when `committed` was last signaled
    int64_t logged[4];  // the term, role, vote and leader last logged
    bool rejoins;       // the rejoin status last logged (rejoin.h)
    uint64_t disk_bytes;
    uint64_t replies; // how many replies this server has received
    bool missed; // a call has timed out, and no reply has come since it began
    struct cond work[RAFT_SERVERS_MAX]; // for the senders to each server
    struct cond unsaved;                // for the disk thread
    struct cond saved;                  // durable.saved has risen
    struct cond answered;  // a server has answered this leader, or the leader
                           // has stepped down
    struct cond committed; // commit_index has risen
    struct cond stopped;   // for the clock thread

    struct thread *clock, *disk;
    struct sender senders[RAFT_SERVERS_MAX * SENDERS];
};

// Wakes the threads that have new work. Call it after each call to the core
// that may have changed the state.
void peer_changed_locked(struct raft_peer *p);

// D1, D2: waits until the changes up to `change` are durable. Returns false at
// the deadline, or when the server stops.
bool peer_await_saved_locked(struct raft_peer *p, uint64_t change,
                             int64_t deadline_ms);

// senders.c: calls server `to`, with the lock released during the call. The
// timeout grows with the `bytes` of the commands, and on a slow network.
void senders_call_locked(struct raft_peer *p, unsigned to, const char *name,
                         const ProtobufCMessage *request, size_t bytes,
                         int64_t deadline_ms, struct rpc_answer *answer);
int senders_start(struct raft_peer *p);
// Wakes a thread that calls this server, if there may be something to send.
void senders_wake_locked(struct raft_peer *p, unsigned to);
void senders_stop(struct raft_peer *p); // joins them; set `stopping` first

// leader.c: confirms that this server is still the leader. *index covers all
// entries that were committed at the call. ERR_BUSY: it is not the leader, is
// not ready yet (Q1), or was not confirmed in time.
int leader_confirm_locked(struct raft_peer *p, int64_t deadline_ms,
                          uint64_t *index);

// leader.c: calls the leader, only to learn whether it can be called (reach.h).
void leader_probe_locked(struct raft_peer *p);

// handlers.c
void handlers_init(struct raft_peer *p);
// Whether a term or index is small enough to be valid.
bool peer_is_possible(uint64_t number);

#endif
