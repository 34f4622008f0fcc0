// kv_snapshots.h - adapts the key/value state machine (common/kv/machine.h) to
// a Raft log.
#ifndef LAB3_RAFT_KV_SNAPSHOTS_H
#define LAB3_RAFT_KV_SNAPSHOTS_H

#include "common/runtime/buf.h"

struct kv;
struct snapshots;

// Saves and loads all keys, values and sessions of `kv` (borrowed), as a packed
// Kv.State.
struct snapshots kv_snapshots(struct kv *kv);

// Whether a packed Kv.Operation is a Get, which changes nothing.
bool kv_is_get(struct slice operation);

// Whether a packed Kv.Answer is what each retry gets, and not a refusal.
bool kv_is_final(struct slice reply);

#endif
