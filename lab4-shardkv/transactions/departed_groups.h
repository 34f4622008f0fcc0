// departed_groups.h - finds out whether a silent group has left: X17.
#ifndef LAB4_TXN_DEPARTED_GROUPS_H
#define LAB4_TXN_DEPARTED_GROUPS_H

#include <stdbool.h>
#include <stdint.h>

#include "lab4-shardkv/transactions/log.pb-c.h"

struct master_clerk;
struct node;

struct departed {
    struct node *node;
    int64_t tick_ms;
    struct master_clerk *masters; // used by one thread
};

// Whether other groups now serve all shards that the transaction used in group
// `gid`. Asks the masters for the owners of these shards, and then asks the
// owners, whose answers go through their logs and so are not stale.
bool departed_from(const struct departed *d, const Txn__End *end, uint64_t gid);

#endif
