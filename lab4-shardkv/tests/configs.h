// configs.h - builds, compares and shows configurations, for the unit tests.
#ifndef LAB4_TESTS_CONFIGS_H
#define LAB4_TESTS_CONFIGS_H

#include <stddef.h>
#include <stdint.h>

#include "lab4-shardkv/api.pb-c.h"

// Returns a group, owned, whose servers are named PREFIX1, PREFIX2 and so on.
Shard__Group *configs_make_group(uint64_t gid, const char *prefix,
                                 size_t servers);

// Returns a configuration, owned, with copies of `owners` and of those groups
// that own a shard. The groups are in the order of their gids.
Shard__Config *configs_make(uint64_t number, const uint64_t *owners,
                            size_t shards, Shard__Group *const *groups,
                            size_t group_count);

enum { CONFIGS_KEYS = 4 }; // of each shard; the last one has a zero byte inside

// Returns key number `index` of this shard, valid forever. It is not followed
// by a zero byte.
ProtobufCBinaryData configs_key(size_t shards, size_t shard, unsigned index);

bool configs_same_group(const Shard__Group *a, const Shard__Group *b);
bool configs_same_groups(const Shard__Config *a, const Shard__Config *b);
bool configs_same(const Shard__Config *a, const Shard__Config *b);

// Returns whether `a` uses memory of `b`, instead of being a copy.
bool configs_overlap(const Shard__Config *a, const Shard__Config *b);

// These return texts of expect.h. A long list ends with "...".
const char *configs_shown_gids(const uint64_t *gids, size_t count); // 7 0 12
const char *configs_shown_group(const Shard__Group *group);         // 7=a1,a2
const char *configs_shown_groups(const Shard__Config *config);      // 7 12
const char *configs_shown(const Shard__Config *config); // also for NULL

#endif
