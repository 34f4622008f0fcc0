// groups.h - the commands about groups: shardkvd, kv; and their part of status.
#ifndef LAB4_GROUPS_H
#define LAB4_GROUPS_H

#include <stdint.h>

#include "lab4-shardkv/api.pb-c.h"

struct arguments;
struct node;

// Each returns an exit status.
int command_shardkvd(const struct arguments *arguments);
int command_kv(const struct arguments *arguments);

// Asks a server for its state, and prints it. Returns the reply, owned; NULL:
// the server has not answered.
Shard__ShardsStatusReply *
groups_print_server(struct node *node, const char *name, int64_t timeout_ms);

// The shards that a server serves, as a text, " 0-2 5", owned.
char *groups_serving(const Shard__ShardsStatusReply *status);

// The incoming shards and their donors: " 3 of group 2, 6-9 of group 7". Owned.
char *groups_incoming(const Shard__ShardsStatusReply *status);

#endif
