// members.h - connects a master to the guard of restarts
// (lab3-paxos/guard/guard.h).
//
// A group has no data until a master has handed out a configuration with its
// gid, and the masters have none until then. So each master tells the guard
// about these groups, and asks it whether a joining group can still serve.
// Given code; a student need not read it.
#ifndef LAB4_MEMBERS_H
#define LAB4_MEMBERS_H

#include <stdint.h>

#include "lab4-shardkv/api.pb-c.h"

struct node;

enum {
    MEMBERS_CACHED = 256,
};

// The guard's names for the masters, and for a group (owned).
#define MEMBERS_MASTERS "masterd"
char *members_group_name(uint64_t gid);

// A cache of the gids that the guard knows, so that a Query reads no file. A
// zeroed one is empty, and it needs no release.
struct members_cache {
    _Atomic uint64_t gids[MEMBERS_CACHED]; // each at its index modulo the size
};

// `n` is the master's node, and any thread may call these. They do nothing
// for a master that shares its process, as in a unit test.

// A gid of this Join whose servers have lost their log; 0 if there is none.
uint64_t members_find_stopped(struct node *n,
                              const Shard__MasterOperation *operation);

// A Join cannot be undone, since shards move at once. Returns why this one
// seems mistyped (owned), or NULL. Servers that have not started yet may join.
char *members_check_names(struct node *n,
                          const Shard__MasterOperation *operation);

// Records the groups of a configuration, which may be NULL. Returns false,
// after logging the error, if the configuration must not be handed out.
bool members_record(struct members_cache *m, struct node *n,
                    const Shard__Config *config);

#endif
