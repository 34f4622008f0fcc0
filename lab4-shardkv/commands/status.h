// status.h - the groups' part of `lab4 status`.
//
// A group that has left is safe to stop once it has adopted a configuration
// without it, and the newest configuration's groups serve all shards. Then no
// group needs its data, however shards are transferred.
#ifndef LAB4_STATUS_H
#define LAB4_STATUS_H

#include <stdint.h>

#include "lab4-shardkv/api.pb-c.h"

struct master_clerk_spec;
struct node;

enum {
    STATUS_HISTORY_MAX = 1000, // configurations that are searched for groups
};

// Prints the state of each server in the newest configuration. Then prints, for
// each group that has left, whether it is safe to stop. `timeout_ms` is for one
// server.
void status_print_groups(struct node *node,
                         const struct master_clerk_spec *masters,
                         const Shard__Config *newest, int64_t timeout_ms);

#endif
