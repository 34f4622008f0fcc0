// shards.h - the core of a group: which shards it serves, which are incoming,
// and which it keeps frozen for other groups.
//
//  G1  A group adopts configurations one by one, in the order of their numbers,
//      and the next one only when no shard is incoming.
//  G2  Whether an operation runs here is decided at its place in the log. This
//      holds for a Get as well.
//  G3  An operation for a shard that is not served here leaves no trace: its
//      number is not recorded in the session either.
//  G4  A shard that a configuration takes away is frozen at that place in the
//      log (frozen.h). It can be fetched from then on, and not before.
//  G5  A piece is installed only if it is the next one for an incoming shard.
//      Any other piece changes nothing.
//  G6  A shard moves with all its sessions.
//  G7  A shard is served as soon as its last piece is installed, even if others
//      are incoming. A shard that does not move is served all the time.
//  G8  The donor deletes a frozen shard only when the receiver's log has all of
//      it. The receiver requests that until the donor has confirmed it.
//  G9  An unassigned shard stays frozen at its last owner until a configuration
//      assigns it again. A shard that never had an owner is empty.
//
// Free of threads, clocks and messages: everything that happens here is in the
// group's log. One thread at a time: the caller holds a lock.
//
// Read next: frozen.h.
#ifndef LAB4_SHARDS_H
#define LAB4_SHARDS_H

#include <stddef.h>
#include <stdint.h>

#include "common/kv/api.pb-c.h"
// STAFF BEGIN transactions
#include "common/runtime/buf.h"
// STAFF END
#include "lab4-shardkv/api.pb-c.h"
#include "lab4-shardkv/frozen.h"

struct shards;

[[nodiscard]] struct shards *shards_new(uint64_t gid); // before configuration 1
void shards_free(struct shards *s);                    // NULL is fine

// --- Operations of the log -------------------------------------------------

// Runs a client's operation: as kv_apply, or with the status WRONG_GROUP. What
// is not refused counts as `served` (shards_count).
bool shards_client(struct shards *s, const Kv__Operation *operation,
                   Kv__Answer *answer);

// Adopts a configuration, which is valid and borrowed: it keeps a copy. False:
// the group rejects it (G1).
bool shards_reconfigure(struct shards *s, const Shard__Config *next);

// Installs a piece that begins with item `from`. False: it is not the next one
// (G5). Or it is, but is malformed: then its shard starts again with item 0.
bool shards_install(struct shards *s, struct frozen_id id, uint64_t from,
                    const Kv__State *piece, bool last);

// At the donor: deletes the frozen shard, if it is still there (G8).
void shards_delete(struct shards *s, struct frozen_id id);
// At the receiver: the donor has confirmed the deletion (G8).
void shards_confirm_delete(struct shards *s, struct frozen_id id);

// --- State -----------------------------------------------------------------

// The configuration adopted last, borrowed until the next one; NULL: none yet.
const Shard__Config *shards_current(const struct shards *s);

bool shards_all_arrived(const struct shards *s); // false: one is incoming

enum shards_verdict {
    SHARDS_OK,
    SHARDS_NOT_YET, // this group has not adopted that configuration
    SHARDS_DELETED, // there is no such frozen shard, or no longer
};
// A piece of a frozen shard: as frozen_piece.
[[nodiscard]] enum shards_verdict shards_fetch(const struct shards *s,
                                               struct frozen_id id,
                                               uint64_t from, Kv__State *piece,
                                               bool *last);

// What this group has to request from a donor.
struct shards_task {
    bool is_delete;      // else: fetch the next piece of an incoming shard
    struct frozen_id id; // of the frozen shard at the donor
    uint64_t from;       // to fetch: the number of items that are here
    const Shard__Group *donor; // borrowed until the next operation
};
// Calls each(arg, task) for all tasks, first the fetches.
void shards_each_task(const struct shards *s,
                      void (*each)(void *arg, const struct shards_task *task),
                      void *arg);

// For `lab4 status` and tests.
void shards_count(const struct shards *s, Shard__ShardsStatusReply *out);
void shards_describe(const struct shards *s, uint32_t shard,
                     Shard__ShardStatus *out);

// STAFF BEGIN transactions
// For transactions/: those of this group, and the data that has a key, if the
// group serves it (else NULL).
struct txns *shards_txns(const struct shards *s);
struct kv *shards_kv(const struct shards *s, struct slice key);
// STAFF END

#endif
