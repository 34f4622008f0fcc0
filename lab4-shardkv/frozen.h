// frozen.h - shards that this group has given up and keeps for their receivers.
//
// A frozen shard is a snapshot: nothing in it changes, and it is the same at
// all replicas of the group. So it can be sent in pieces, by one replica or
// another. A piece is a run of items: keys with their values, in the order of
// the keys, then sessions, the least recently used first.
//
// One thread at a time: the caller holds a lock.
//
// Read next: log.proto, then group_log.h.
#ifndef LAB4_FROZEN_H
#define LAB4_FROZEN_H

#include <stddef.h>
#include <stdint.h>

#include "common/kv/api.pb-c.h"

struct kv;

enum {
    // Limits of a piece; a single item may be larger.
    FROZEN_PIECE_BYTES = 1 << 20, // of keys, values and answers
    FROZEN_PIECE_ITEMS = 4096,
};

// A group may give up the same shard more than once. The configuration that
// took it away tells the snapshots apart.
struct frozen_id {
    uint64_t number;
    uint32_t shard;
};

struct frozen {
    struct frozen_shard *all; // the newest first
    size_t count;
    size_t bytes; // of keys and values
};

void frozen_release(struct frozen *f);

// Takes ownership of `kv`. There must be no frozen shard with this id.
void frozen_add(struct frozen *f, struct frozen_id id, struct kv *kv);

bool frozen_has(const struct frozen *f, struct frozen_id id);

// The piece that begins with item `from`, and whether it is the last one.
// *piece is borrowed until the frozen shard is removed. There must be one with
// this id.
void frozen_piece(const struct frozen *f, struct frozen_id id, uint64_t from,
                  Kv__State *piece, bool *last);

// STAFF BEGIN
// All of them, the newest first: calls each(arg, id, all items).
void frozen_each(const struct frozen *f,
                 void (*each)(void *arg, struct frozen_id id,
                              const Kv__State *items),
                 void *arg);
// STAFF END

// Removes it and returns its data, owned; NULL: there is none with this id.
[[nodiscard]] struct kv *frozen_remove(struct frozen *f, struct frozen_id id);

#endif
