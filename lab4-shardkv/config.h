// config.h - a configuration as a value: which group serves which shard.
//
// A configuration is a Shard__Config of api.proto. It never changes, so it can
// be copied, kept and compared. Its groups are in the order of their gids,
// which differ. The owner of a shard is one of them, or 0: the shard is
// unassigned.
//
// A group may leave and join again. A gid stands for one group and its log:
// other servers need another gid (gids.h). The shard of a key depends on
// nothing but the key.
//
// Read next: balance.h.
#ifndef LAB4_CONFIG_H
#define LAB4_CONFIG_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab4-shardkv/api.pb-c.h"

enum {
    CONFIG_SHARDS = 10, // the default
    CONFIG_SHARDS_MAX = 1024,
    CONFIG_GROUPS_MAX = 256,
    CONFIG_SERVERS_MAX = 15, // of a group
};

// For Query: the newest.
constexpr uint64_t CONFIG_NEWEST = UINT64_MAX;

// Number 0: no groups, and all shards unassigned. Owned.
[[nodiscard]] Shard__Config *config_new(size_t shards);
// The copies are owned.
[[nodiscard]] Shard__Config *config_copy(const Shard__Config *config);
[[nodiscard]] Shard__Group *config_copy_group(const Shard__Group *group);
void config_free(Shard__Config *config); // NULL is fine

// NULL: there is no such group.
const Shard__Group *config_group(const Shard__Config *config, uint64_t gid);

// Its servers as a string, "a1,a2,a3". Owned.
[[nodiscard]] char *config_servers(const Shard__Group *group);

// The shard of a key, 0 .. shards-1: by all bytes of the key.
size_t config_shard_of(struct slice key, size_t shards);

// Is a configuration from outside valid, as described above?
bool config_is_sound(const Shard__Config *config);

// The number of shards with this owner. *text: a list of them, " 0-4 7", owned.
size_t config_shards(const uint64_t *owners, size_t shards, uint64_t owner,
                     char **text);

// A description for people, of a few lines. Owned.
[[nodiscard]] char *config_text(const Shard__Config *config);

#endif
