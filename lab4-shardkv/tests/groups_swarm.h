// groups_swarm.h - masters and groups under generated faults (grading/swarm.h),
// while the configuration changes: for any kind of clients, and either log.
#ifndef LAB4_TESTS_GROUPS_SWARM_H
#define LAB4_TESTS_GROUPS_SWARM_H

#include "grading/swarm.h"
#include "lab4-shardkv/tests/groups.h"

#define SWARM_CLIENTS "k1 k2 k3 k4 k5 k6"
#define SWARM_READER "k7"
#define SWARM_NODES                                                            \
    MASTERS " " GROUP_A " " GROUP_B " " GROUP_C " adm " SWARM_CLIENTS          \
            " " SWARM_READER

enum {
    PROMISED_TICKS =
        4 * SOON, // for an answer: "Lasting faults" in the assignments
    ALL_SHARDS = (1 << SHARDS) - 1,
    CALLS_MAX = 8, // see struct swarm_bounds
};

struct groups_swarm;

struct shard_clients {
    struct swarm_work work;
    // Begins no more operations, and waits until no operation affects any
    // shard.
    void (*rest)(void *arg, struct cluster *c);
    // From now on they use only these shards: a bit for each. False, and no
    // change, if these are too few.
    bool (*limit)(void *arg, unsigned shards);
    // They leave state at a group that does not move with its shards.
    bool has_transactions;
};

// Clients of the key/value service. Borrows `l`.
struct load;
struct shard_clients store_clients(struct load *l);

// "Lasting faults" in the assignments.
struct swarm_promise groups_promise(const char *clients,
                                    struct swarm_bounds bounds);
const char *servers_of(char group); // "a1 a2 a3"

// "ab" or "abc", as the seed draws it.
const char *draw_groups(struct cluster *c);
// The first of SWARM_CLIENTS, as many as the seed draws.
const char *draw_clients(struct cluster *c);

// The groups have been started, and none has joined. Lets some join.
struct groups_swarm *groups_swarm_begin(struct cluster *c, const char *groups,
                                        struct swarm_bounds bounds);
// Runs all rounds, waits until the groups have settled, and frees `g`.
void groups_swarm_run(struct groups_swarm *g, struct shard_clients clients);

// Both of these, with clients of the key/value service.
void swarm_store(struct cluster *c, const char *groups,
                 struct swarm_bounds bounds);

#ifndef CLUSTER_NO_PLACES
#define swarm_store(...) CLUSTER_AT(swarm_store(__VA_ARGS__))
#endif

#endif
