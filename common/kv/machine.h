// machine.h - the key/value service as a state machine: an operation goes in,
// an answer comes out.
//
// Labs 2, 3 and 4 replicate this state machine: by a backup, by a log, by many
// logs (Schneider, "Implementing Fault-Tolerant Services Using the State
// Machine Approach", 1990). It is deterministic: replicas that apply the same
// operations in the same order give the same answers and have the same state:
// what kv_fill exports is equal, byte for byte.
//
// One thread at a time: the owner locks.
#ifndef COMMON_KV_MACHINE_H
#define COMMON_KV_MACHINE_H

#include <stddef.h>

#include "common/kv/api.pb-c.h"
#include "common/runtime/buf.h"

struct kv;

struct kv *kv_new(void);
void kv_free(struct kv *kv); // NULL is fine

// From now on, a Put or Append is TOO_LARGE if it would make the state grow
// beyond `bytes`: keys, values, KV_PAIR_BYTES for each key, and the sessions'
// answers. Packed, that state has at most KV_SESSIONS_BYTES more. All replicas
// need the same limit; at first there is none. kv_swap leaves it in place.
enum {
    KV_PAIR_BYTES = 16,
    KV_SESSIONS_BYTES = 512 << 10,
};
void kv_limit(struct kv *kv, size_t bytes);

// Applies an operation and fills in *answer, which borrows from `kv` until the
// next call. A retry of an operation that has run changes nothing. False: a
// duplicate of an older operation, whose client waits no more.
bool kv_apply(struct kv *kv, const Kv__Operation *operation,
              Kv__Answer *answer);

// The same with packed messages, for a struct state_machine (group_commit.h):
// `operation` is a packed Operation, and the packed Answer is appended to
// *reply unless that is NULL. False also for malformed bytes.
bool kv_run(void *kv, struct slice operation, struct buf *reply);

// The whole state, for a state transfer: borrowed from `kv` until its next
// change. kv_unfill frees what kv_fill has allocated.
void kv_fill(const struct kv *kv, Kv__State *state);
void kv_unfill(Kv__State *state);

// A state machine in this state: ERR_OK and *out, or ERR_PROTO.
int kv_from(const Kv__State *state, struct kv **out);

// Adds a piece of another replica's state: pairs and sessions that are not here
// yet. All pieces of a state, in their order, give that state. ERR_OK, or
// ERR_PROTO: then only kv_free may be called.
int kv_add(struct kv *kv, const Kv__State *piece);

// Exchanges their states.
void kv_swap(struct kv *a, struct kv *b);

// STAFF BEGIN transactions
// For changes of the state that are no Operation: lab 4's transactions.
struct store *kv_store(const struct kv *kv);
struct sessions *kv_clients(const struct kv *kv);
// STAFF END

size_t kv_keys(const struct kv *kv);
size_t kv_bytes(const struct kv *kv); // of keys and values
uint32_t kv_sessions(const struct kv *kv);

#endif
