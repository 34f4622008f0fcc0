// group_log.h - a group's log, and the operations in it.
//
// In the log are GroupOperations of log.proto, packed; a reply is a
// GroupAnswer. All that a group learns from clients, masters or other groups
// gets into its state in this way and no other, so all its servers have the
// same state.
//
// A GroupOperation is a `oneof`: in C, a union of its members, and the field
// `what_case`, which says which member counts. Set both:
//
//     entry.what_case = SHARD__GROUP_OPERATION__WHAT_CONFIG;
//     entry.config = next;
//
// Read next: peer.proto, then transfer.h.
#ifndef LAB4_GROUP_LOG_H
#define LAB4_GROUP_LOG_H

#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab4-shardkv/frozen.h"
#include "lab4-shardkv/log.pb-c.h"

struct replica;

// The `apply` of a struct state_machine whose state is a struct shards.
// Malformed operations do nothing, at every server alike.
bool group_log_apply(void *shards, struct slice operation, struct buf *reply);

// Puts an operation into the log, and waits until this server has applied it.
// Returns the answer, owned (shard__group_answer__free_unpacked). NULL: it is
// an old duplicate of a client's operation, or it was not applied here by the
// deadline and may still get into the log. Any thread.
[[nodiscard]] Shard__GroupAnswer *
group_log_submit(struct replica *r, const Shard__GroupOperation *operation,
                 int64_t deadline_ms);

// The id of a frozen shard as a message, and back.
Shard__FrozenId group_log_pack_id(struct frozen_id id);
struct frozen_id group_log_id(const Shard__FrozenId *id); // NULL: number 0

#endif
