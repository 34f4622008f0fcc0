// mover.h - brings a group from one configuration to the next.
//
// Every server of a group has a mover. Once a tick it looks at the group's
// state and does what is due, for all donors at the same time (donor.h):
//
//   - It asks a donor for the next piece of an incoming shard (Fetch), and puts
//     the piece into the group's log.
//   - It asks a donor to delete a frozen shard that has arrived here (Delete),
//     and puts the donor's confirmation into the log.
//   - When no shard is incoming, it asks the masters for the next
//     configuration, and puts that into the log.
//
// What the mover learns counts only once it is in the log. So any server may do
// any of this, and two may do it at once; that only costs messages. To save
// them, the group's first server acts at once, and the others only when the
// group has made no progress for a while: the second waits
// MOVER_TAKEOVER_TICKS, the third twice as long.
//
// Read next: shardkvd.h.
#ifndef LAB4_MOVER_H
#define LAB4_MOVER_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/mutex.h"
#include "lab4-shardkv/shards.h"

// The mover and the server's handlers share the group's state. These check that
// the caller holds the log's lock, as it does inside of rsm_read_local.
#ifdef MUTEX_SHELL
#define shards_client(...) MUTEX_EXPECTED(shards_client, __VA_ARGS__)
#define shards_reconfigure(...) MUTEX_EXPECTED(shards_reconfigure, __VA_ARGS__)
#define shards_install(...) MUTEX_EXPECTED(shards_install, __VA_ARGS__)
#define shards_delete(...) MUTEX_EXPECTED(shards_delete, __VA_ARGS__)
#define shards_confirm_delete(...)                                             \
    MUTEX_EXPECTED(shards_confirm_delete, __VA_ARGS__)
#define shards_current(...) MUTEX_EXPECTED(shards_current, __VA_ARGS__)
#define shards_all_arrived(...) MUTEX_EXPECTED(shards_all_arrived, __VA_ARGS__)
#define shards_fetch(...) MUTEX_EXPECTED(shards_fetch, __VA_ARGS__)
#endif

struct mover;
struct node;
struct replica;

enum {
    MOVER_TAKEOVER_TICKS = 12,
};

struct mover_spec {
    const char *masters; // names between commas
    size_t rank;         // of this server in its group: 0, 1, ...
    int64_t tick_ms;
};

// Borrows the node and the replica, whose state machine is a struct shards,
// until mover_stop. ERR_OK and *out, or ERR_LIMIT.
int mover_start(struct node *n, struct replica *r,
                const struct mover_spec *spec, struct mover **out);

// Call node_cancel and replica_stop first. NULL is fine.
void mover_stop(struct mover *m);

#endif
