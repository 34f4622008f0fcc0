// engine.h - a replicated log: what a server needs of the protocol below it.
//
// The log has slots 0, 1, 2, ... A slot holds a batch, which is bytes, and the
// replicas agree on it: once a replica can read a slot, it never changes, and
// it is the same at all of them.
//
// With Paxos, slot n holds what is decided for instance n.
// STAFF BEGIN guided
//
// Read next: rsm.h.
// STAFF END
#ifndef LAB3_ENGINE_H
#define LAB3_ENGINE_H

#include <protobuf-c/protobuf-c.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"

struct node;

#define ENGINE_BATCH_MAX (SIZE_MAX / 2) // bytes: no other limit than memory

// STAFF BEGIN raft
// How a state machine gets into a snapshot, and out of it. `save` appends the
// whole state to *out, which has no limit. `load` replaces the state by such
// bytes: ERR_OK, or ERR_PROTO if they are malformed.
struct snapshots {
    void (*save)(void *state, struct buf *out);
    int (*load)(void *state, struct slice bytes);
    void *state;
};
// STAFF END

struct engine_spec {
    const char *peers; // names between commas; the same text at each replica
    int64_t tick_ms;   // the unit of timeouts; the same at each replica
    // STAFF BEGIN raft
    const char *disk; // NULL: Paxos. Else the engine is Raft, and this is a
                      // directory for this replica alone
    bool ran_before;  // so if that directory is empty, the disk was lost
    struct snapshots snapshots; // for Raft
    // STAFF END
};

// Each function gets `self` first. `propose` and `wait` are called without a
// lock.
struct engine {
    void *self;

    // Proposes `batch` for `slot`, and returns when that slot can be read. It
    // may hold another replica's batch then. ERR_OK. ERR_NOT_FOUND: this
    // replica has applied the slot meanwhile. ERR_TIMEOUT, ERR_CLOSED: the
    // batch may be in the slot, now or later. One thread at a time.
    int (*propose)(void *self, int64_t slot, struct slice batch,
                   int64_t deadline_ms);
    // Waits until `slot` can be read; proposes nothing. The results are those
    // of `propose`.
    int (*wait)(void *self, int64_t slot, int64_t deadline_ms);
    // Replaces *batch, whose limit is ENGINE_BATCH_MAX, by the batch in slot
    // *slot. False: this replica does not know it. With Paxos, `read` does not
    // change *slot.
    // STAFF BEGIN raft
    // If a snapshot has replaced the slot, its state is loaded, *slot becomes
    // the last slot that it has, and *batch is empty.
    // STAFF END
    bool (*read)(void *self, int64_t *slot, struct buf *batch);
    // This replica has applied all slots up to `slot`, and needs them no more.
    void (*done)(void *self, int64_t slot);
    int64_t (*highest)(void *self); // slot known here to be started; -1: none
    int64_t (*lowest)(void *self);  // slot that is not deleted here
    // STAFF BEGIN raft
    // Without a lock, too. For reads that need no slot: *slot is the last one
    // that may have been answered before. The results are those of `wait`.
    // NULL: not supported.
    int (*confirm)(void *self, int64_t deadline_ms, int64_t *slot);
    // STAFF END

    // For the owner, which serves both services. To end the engine
    // it calls node_cancel; `stop`, which ends all waits (ERR_CLOSED);
    // rpc_server_stop; `free`.
    ProtobufCService *service; // for the other replicas
    ProtobufCService *inspect; // for people and tests
    void (*stop)(void *self);
    void (*free)(void *self);

    struct node *node; // for node_tick_ms; NULL: round trips are not measured
    // STAFF BEGIN raft
    uint64_t (*doubts)(void *self);    // see replica_doubts; NULL: always 0
    const char *(*leader)(void *self); // see replica_leader; may be NULL
    // STAFF END
};

// The engine of the replica at node `n` (borrowed; the spec is copied). ERR_OK
// and *out, or the error of paxos_new.
int engine_new(struct node *n, const struct engine_spec *spec,
               struct engine *out);

#endif
