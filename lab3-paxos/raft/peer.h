// peer.h - a Raft server with its threads, messages and disk.
//
// This is the shell around the core (raft.h). It lets a replicated state
// machine append commands to the log and read them in order.
//
//     raft_peer_propose     at any server; the leader appends the command
//     raft_peer_confirm     the index to apply before a read
//     raft_peer_read        the next committed entry, or a snapshot
//     raft_peer_compact     replaces the applied entries with a snapshot
//
// Fault model: any number of servers may crash, and fewer than half may lose
// their disks (rejoin.h). Commands are committed while a majority is up.
//
// Threads: any thread may call any function but raft_peer_free. The caller
// should hold no lock when it calls a function that waits.
//
// Read next: raft_engine.h.
#ifndef LAB3_RAFT_PEER_H
#define LAB3_RAFT_PEER_H

#include <protobuf-c/protobuf-c.h>
#include <stdint.h>

#include "common/runtime/buf.h"

struct node;
struct raft_peer;

enum {
    RAFT_COMMAND_MAX = 32 << 20, // bytes
};

struct raft_peer_spec {
    const char *peers; // comma-separated names; the same at each server
    int64_t tick_ms;   // the unit of timeouts; the same at each server
    const char *disk;  // this server's private directory; need not exist
    bool ran_before;   // if set, an empty `disk` means that it was lost
};

// Creates the server at node `n` (borrowed; the spec is copied), and loads its
// state from disk. The caller serves raft_peer_service to the other servers.
// Returns ERR_OK and *out; ERR_NOT_FOUND if `n` is not one of the peers;
// ERR_LIMIT if there are too many peers; or a disk error, which it logs.
int raft_peer_new(struct node *n, const struct raft_peer_spec *spec,
                  struct raft_peer **out);
ProtobufCService *raft_peer_service(struct raft_peer *p);

// To end a server, call in this order: node_cancel; raft_peer_stop, which ends
// all waiting calls (ERR_CLOSED) and joins all threads; rpc_server_stop;
// raft_peer_free. NULL is fine for both.
void raft_peer_stop(struct raft_peer *p);
void raft_peer_free(struct raft_peer *p);

// The position of a command in the leader's log. The command will be committed
// there, unless the leader's term ends first.
struct raft_position {
    uint64_t index;
    uint64_t term; // raft_peer_await also accepts RAFT_ANY_TERM
};
constexpr uint64_t RAFT_ANY_TERM = UINT64_MAX;

// Has the leader append a command: ERR_OK and *out. ERR_TIMEOUT: there was no
// leader until the deadline, or the command may be in the log, now or later.
// ERR_CLOSED: the server is stopping. ERR_LIMIT: the command is too large.
int raft_peer_propose(struct raft_peer *p, struct slice command,
                      int64_t deadline_ms, struct raft_position *out);

// Waits until an entry is committed here at position.index. ERR_OK,
// ERR_TIMEOUT, ERR_CLOSED. ERR_NOT_FOUND: position.term ended before that, so
// the entry may be lost.
int raft_peer_await(struct raft_peer *p, struct raft_position position,
                    int64_t deadline_ms);

// For a read that bypasses the log (read.h): *index covers all entries that
// were committed before this call. Returns ERR_OK, ERR_TIMEOUT or ERR_CLOSED.
int raft_peer_confirm(struct raft_peer *p, int64_t deadline_ms,
                      uint64_t *index);

// Reads the committed entry after `applied`: *index is its index, and *bytes is
// replaced by its command (empty: a no-op). If a snapshot has replaced that
// entry, *bytes is replaced by the state in the snapshot, and *index is the
// last entry that it covers. False: no such entry is committed, or the server
// stops.
bool raft_peer_read(struct raft_peer *p, uint64_t applied, struct buf *bytes,
                    uint64_t *index, bool *is_snapshot);

// Stops this server's work, as after a disk error, and cancels its node, so
// that the program exits (program_serve). The owner still has to call
// raft_peer_stop.
void raft_peer_fail(struct raft_peer *p);

// Replaces the entries up to `applied` with a snapshot, once no follower needs
// them (compaction.h). `state` (copied) is the state machine's state after
// those entries.
void raft_peer_compact(struct raft_peer *p, uint64_t applied,
                       struct slice state);

struct raft_peer_status {
    uint64_t term;
    const char *leader; // borrowed until raft_peer_free; NULL: unknown
    bool leads;         // this server is the leader
    bool rejoins;       // this server lost its disk and cannot vote yet
    bool compacts;      // a snapshot has yet to replace its entries
    uint64_t snapshot_index, commit_index, last_index;
    size_t log_bytes;    // of entries in memory, with the overhead of each
    size_t state_bytes;  // of the snapshot
    uint64_t disk_bytes; // as of the last flush
};
struct raft_peer_status raft_peer_status(struct raft_peer *p);

#endif
