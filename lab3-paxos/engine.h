// engine.h - a replicated log: the interface to the consensus protocol.
//
// The log has slots 0, 1, 2, ... The replicas agree on one batch of bytes for
// each slot: once a replica can read a slot, its batch never changes and is the
// same at every replica.
//
// With Paxos, slot n holds the value decided for instance n.
// STAFF BEGIN guided
//
// Read next: rsm.h.
// STAFF END
#ifndef LAB3_ENGINE_H
#define LAB3_ENGINE_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"

struct node;

constexpr size_t ENGINE_BATCH_MAX = SIZE_MAX / 2; // bytes; in effect, no limit

// STAFF BEGIN raft
// Saves and restores a state machine. `save` appends the whole state to *out,
// which has no limit. `load` replaces the state with saved bytes, and returns
// ERR_OK, or ERR_PROTO if they are malformed.
struct snapshots {
    void (*save)(void *state, struct buf *out);
    int (*load)(void *state, struct slice bytes);
    void *state;
    // A quick measure of the state's data, which may shrink. May be NULL.
    size_t (*data_bytes)(const void *state);
};
// STAFF END

struct engine_spec {
    const char *peers; // comma-separated names; the same at each replica
    int64_t tick_ms;   // the unit of timeouts; the same at each replica
    // STAFF BEGIN raft
    const char *disk; // NULL selects Paxos. Otherwise the engine is Raft, and
                      // this is the replica's private directory
    bool ran_before;  // if set, an empty `disk` means that it was lost
    size_t log_bytes; // a shorter log gets no snapshot; 0: LOG_BYTES_MIN
    struct snapshots snapshots;           // for Raft
    bool (*is_final)(struct slice reply); // see struct group_commit_doubts
    // STAFF END
};

// Each function takes `self` as its first argument. The caller holds no lock
// when it calls `propose` or `wait`.
struct engine {
    void *self;

    // Proposes `batch` for `slot`. ERR_OK: the slot can be read, but may hold
    // another replica's batch. ERR_NOT_FOUND: this replica has applied the slot
    // meanwhile. ERR_TIMEOUT, ERR_CLOSED: the batch may be in the slot, now or
    // later. One thread at a time.
    int (*propose)(void *self, int64_t slot, struct slice batch,
                   int64_t deadline_ms);
    // Waits until `slot` can be read; proposes nothing. The results are those
    // of `propose`.
    int (*wait)(void *self, int64_t slot, int64_t deadline_ms);
    // Replaces *batch, whose limit is ENGINE_BATCH_MAX, with the batch in slot
    // *slot. Returns false if this replica does not know that batch. With
    // Paxos, `read` does not change *slot.
    // STAFF BEGIN raft
    // If a snapshot has replaced the slot, loads the snapshot, sets *slot to
    // the last slot that it covers, and empties *batch.
    // STAFF END
    bool (*read)(void *self, int64_t *slot, struct buf *batch);
    // Reports that this replica has applied all slots up to `slot`.
    void (*done)(void *self, int64_t slot);
    int64_t (*highest)(void *self); // the last slot known here; -1: none
    int64_t (*lowest)(void *self);  // the first slot not yet deleted here
    // STAFF BEGIN raft
    // For reads that bypass the log: sets *slot to the last slot whose clients
    // may already have an answer. Called without a lock; returns as `wait`
    // does. NULL if the engine has no such reads.
    int (*confirm)(void *self, int64_t deadline_ms, int64_t *slot);
    // STAFF END

    // The engine's owner serves both services. To shut down, it calls in this
    // order: node_cancel; `stop`, which ends all waits (ERR_CLOSED);
    // rpc_server_stop; `free`.
    ProtobufCService *service; // for the other replicas
    ProtobufCService *inspect; // for status commands and tests
    void (*stop)(void *self);
    void (*free)(void *self);

    struct node *node; // for node_tick_ms; NULL: round trips are not measured
    // STAFF BEGIN raft
    // See struct group_commit_doubts. NULL: no batch is in the log twice.
    uint64_t (*doubts)(void *self);
    bool (*is_final)(struct slice reply); // that of the spec
    const char *(*leader)(void *self);    // see replica_leader; may be NULL
    // STAFF END
};

// Creates the engine of the replica at node `n` (borrowed; the spec is copied).
// Returns ERR_OK and *out, or the error of paxos_new.
int engine_new(struct node *n, const struct engine_spec *spec,
               struct engine *out);

// The unit for waits on other replicas: `tick_ms`, or more on a slow network.
int64_t engine_tick_ms(const struct engine *e, int64_t tick_ms);

#endif
