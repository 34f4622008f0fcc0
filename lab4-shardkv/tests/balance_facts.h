// balance_facts.h - how many shards a group has, and how many must move.
#ifndef LAB4_TESTS_BALANCE_FACTS_H
#define LAB4_TESTS_BALANCE_FACTS_H

#include "lab4-shardkv/config.h"

// How many shards a group has.
size_t config_count(const Shard__Config *config, uint64_t gid);

// Returns the least number of shards that must leave their owners in `before`,
// so that the groups of `after` are balanced. It must have a group.
size_t balance_fewest_moves(const Shard__Config *before,
                            const Shard__Config *after);

#endif
