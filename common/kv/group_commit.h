// group_commit.h - operations that wait at the same time share a commit.
//
// To commit an operation, a replica sends it to its backup in lab 2, or to a
// majority in lab 3. That costs the same for one operation as for sixty. So one
// thread packs all waiting operations into a *batch* and commits it, and later
// ones go into the next batch (DeWitt et al., "Implementation Techniques for
// Main Memory Database Systems", 1984, 5.2).
//
//     handler:  group_commit_submit_locked -> commit(batch)      yours
//     commit:   sends the batch; when it is committed,
//               group_commit_apply_locked(batch) -> apply(operation), each
//     others:   group_commit_apply_locked(batch) -> apply(operation), each
//
//  B1  One thread at a time is in `commit`.
//  B2  A batch stays the same, byte for byte, until it has been applied here or
//      aborted: an attempt that failed may have reached another replica.
//  B3  An operation is answered only after it has been applied here.
//  B4  A replica recognizes its own batch by tag and number: equal operations
//      may come from two clients. Only the state machine detects a retry.
//  B5  While operations wait, one of their threads commits, or is about to.
#ifndef COMMON_KV_GROUP_COMMIT_H
#define COMMON_KV_GROUP_COMMIT_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"

struct mutex;
struct group_commit;

enum {
    GROUP_COMMIT_OPERATIONS = 64,          // maximum per batch
    GROUP_COMMIT_BYTES = 4 << 20,          // maximum for several operations
    GROUP_COMMIT_OPERATION_MAX = 16 << 20, // bytes
    GROUP_COMMIT_REPLY_MAX = 32 << 20,     // bytes: a limit for reply buffers
};

// The replicated service. It is deterministic: replies and state follow from
// the operations alone, not from time, randomness, addresses or the replica.
struct state_machine {
    // Runs an operation and appends the reply to *reply, which is NULL if no
    // local thread waits for it. Returns false for a duplicate of an older
    // operation. Called with the lock held; it does not block.
    bool (*apply)(void *state, struct slice operation, struct buf *reply);
    void *state;
};

struct group_commit_spec {
    struct mutex *lock; // guards the owner, the state machine and the batches
    struct state_machine machine;
    // Tries to commit `batch` (borrowed). Called with the lock held, which it
    // unlocks while it waits for others. When the batch is committed it calls
    // group_commit_apply_locked. If it returns without that, it is called again
    // at once with the same batch (B2): so it must itself wait for replies, or
    // pause. `deadline_ms` is the deadline of the calling thread's client.
    void (*commit)(void *owner, struct slice batch, int64_t deadline_ms);
    void *owner;
};

struct group_commit *group_commit_new(const struct group_commit_spec *spec);
void group_commit_free(struct group_commit *g); // no waiters; NULL is fine

// Waits until the operation, which is borrowed, has been applied here.
//   ERR_OK         its reply has been appended to *reply
//   ERR_NOT_FOUND  it was a duplicate of an older operation
//   ERR_LIMIT      it is too large     } it did not run and will not run
//   ERR_DENIED     it was aborted      }
//   ERR_TIMEOUT    at the deadline     } it may have run, may still run, or
//   ERR_CLOSED     aborted or stopped  } may never run
int group_commit_submit_locked(struct group_commit *g, struct slice operation,
                               int64_t deadline_ms, struct buf *reply);

// An asynchronous operation: no thread waits for it. The caller keeps this
// struct and the data it points to alive until `ended` is called.
struct group_commit_post {
    struct slice operation;
    int64_t deadline_ms;
    struct buf *reply; // as for group_commit_submit_locked
    int outcome;       // its return value; set before `ended` is called
    // Called once, without the lock.
    void (*ended)(struct group_commit_post *post);
    // Private to group_commit.c:
    bool batched;
    struct group_commit_post *next;
};

// Submits an operation. Returns at once if another thread is already committing
// posted operations. Otherwise this thread commits them until none is left, and
// releases the lock at times while it does.
void group_commit_post_locked(struct group_commit *g,
                              struct group_commit_post *post);

// Applies a committed batch, this replica's or another's. Every replica applies
// the same batches in the same order. Malformed bytes are a no-op everywhere.
void group_commit_apply_locked(struct group_commit *g, struct slice batch);

// Calls `commit` once, with a no-op if no operation is waiting. Returns false,
// and does nothing, if another thread is in `commit`.
bool group_commit_run_locked(struct group_commit *g, int64_t deadline_ms);

// Call when this replica may no longer commit. Operations in the current batch,
// which may have been sent, end with ERR_CLOSED; the rest with ERR_DENIED.
void group_commit_abort_locked(struct group_commit *g);

// Ends all waits, now and later, with ERR_CLOSED. `commit` is not called again.
void group_commit_stop_locked(struct group_commit *g);

// Limits the number of operations per batch, starting with the next batch.
void group_commit_limit_locked(struct group_commit *g, size_t operations);

// STAFF BEGIN raft
// For an owner that may commit a batch twice. An operation gets the reply to
// one copy; if that is a refusal, the other copy may still run, or have run. So
// the operation ends with ERR_TIMEOUT instead, unless its reply is final.
struct group_commit_doubts {
    // Rises before a batch that may have been committed is committed again.
    uint64_t (*count)(void *arg);
    void *arg;
    // Whether each copy gets this reply. NULL: no reply is known to be final.
    bool (*is_final)(struct slice reply);
};
void group_commit_watch(struct group_commit *g,
                        struct group_commit_doubts doubts);
// STAFF END

struct group_commit_status {
    uint64_t applied; // operations applied since group_commit_new
    uint64_t ours;    // batches of this replica that were applied
    uint64_t empty;   // no-ops that were applied
    size_t waiting;   // operations that are waiting now
};
struct group_commit_status group_commit_status_locked(struct group_commit *g);

#endif
