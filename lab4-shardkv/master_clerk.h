// master_clerk.h - a client of the shard masters.
//
// Administrators, groups and the clerks of the key/value service have one each.
// It stays with the master that answered last; if that fails it calls the next
// one. A retry keeps the session and number of its operation, so it runs at
// most once.
//
// One thread at a time. A node may have several clerks.
// STAFF BEGIN guided
//
// Read next: shards.h, where part 4b begins.
// STAFF END
#ifndef LAB4_MASTER_CLERK_H
#define LAB4_MASTER_CLERK_H

#include <stdint.h>

#include "common/rpc/rpc.h"
#include "lab4-shardkv/api.pb-c.h"

struct master_clerk;
struct node;

// The method for operations of this kind, which must be valid.
struct rpc_method master_method(Shard__MasterKind kind);

struct master_clerk_spec {
    const char *masters; // names between commas; the first one is called first
    int64_t tick_ms;
};

// Borrows the node, copies the spec. The stop tries to close the session; after
// node_cancel it makes no calls. NULL is fine.
struct master_clerk *master_clerk_start(struct node *n,
                                        const struct master_clerk_spec *spec);
void master_clerk_stop(struct master_clerk *c);

// Chooses a master that is up, and measures the round trip
// (common/clerks/probe.h). After a timeout the clerk does this by itself.
void master_clerk_probe(struct master_clerk *c, int64_t deadline_ms);

// Does one operation. It has a kind, groups, gids, shard and number; the clerk
// sets the session. The answer, owned (shard__master_answer__free_unpacked);
// NULL: the deadline passed, or the node was cancelled, and the outcome is
// unknown.
[[nodiscard]] Shard__MasterAnswer *
master_clerk_run(struct master_clerk *c,
                 const Shard__MasterOperation *operation, int64_t deadline_ms);

// Configuration `number`, or the newest one if that is lower (CONFIG_NEWEST).
// It includes every change that was answered before. Owned (config_free), and
// valid; NULL: no master gave a valid answer in time, and nothing is known.
[[nodiscard]] Shard__Config *master_clerk_query(struct master_clerk *c,
                                                uint64_t number,
                                                int64_t deadline_ms);

#endif
