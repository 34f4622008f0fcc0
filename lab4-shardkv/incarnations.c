#include "lab4-shardkv/incarnations.h"

#include <string.h>

#include "common/clerks/servers.h"
#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"
#include "common/runtime/process.h"
#include "common/runtime/random.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master_clerk.h"
#include "lab4-shardkv/shardkvd.h"

enum {
    // Not in ticks: these also bound the time to notice a signal.
    CALL_MS = 1000,
    PAUSE_MS = 50,
    QUERY_PAUSES = 8, // between two looks for the group's first Join
};

// --- A master --------------------------------------------------------------

static uint64_t hash_of(uint64_t gid, const char *name)
{
    return random_mix(gid, random_hash(name, strlen(name))) | 1; // not 0
}

// Sets a field that is still 0. True: it has this value now.
static bool set_once(_Atomic uint64_t *field, uint64_t value)
{
    uint64_t old = 0;
    return atomic_compare_exchange_strong(field, &old, value) || old == value;
}

bool incarnations_record(struct incarnations *t, const char *server,
                         const Shard__Announcement *a)
{
    uint64_t hash = hash_of(a->gid, server);
    for (size_t i = 0; i < INCARNATIONS_MAX; i++) {
        if (a->only_asks && t->all[i].server != hash)
            continue;
        if (!set_once(&t->all[i].server, hash))
            continue;
        bool restarted = !set_once(&t->all[i].first, a->incarnation);
        if (restarted || a->stops)
            t->all[i].is_gone = true;
        return restarted;
    }
    return false;
}

static bool is_gone(const struct incarnations *t, uint64_t hash)
{
    for (size_t i = 0; i < INCARNATIONS_MAX && t->all[i].server != 0; i++)
        if (t->all[i].server == hash)
            return t->all[i].is_gone;
    return false;
}

bool incarnations_lack_quorum(const struct incarnations *t,
                              const Shard__Group *group)
{
    size_t gone = 0;
    for (size_t i = 0; i < group->n_servers; i++)
        gone += is_gone(t, hash_of(group->gid, group->servers[i]));
    return gone > 0 && 2 * gone >= group->n_servers;
}

// --- A server --------------------------------------------------------------

struct tally {
    size_t missing; // answers, for a majority
    bool restarted;
};

static bool count_answer(void *tally, size_t i, struct rpc_answer *answer)
{
    struct tally *t = tally;
    if (answer->outcome != RPC_OK)
        return true;
    t->restarted = ((const Shard__AnnounceReply *)answer->reply)->restarted;
    t->missing--;
    return !t->restarted && t->missing > 0;
}

static struct tally announce(struct node *n, const struct shardkvd_spec *spec,
                             const Shard__Announcement *a)
{
    const struct rpc_method method = {&shard__master__descriptor, "Announce"};
    struct servers masters;
    servers_init(&masters, spec->masters);
    struct tally t = {.missing = masters.count / 2 + 1};
    rpc_gather(n, masters.names, masters.count, &method, &a->base,
               clock_now_ms() + CALL_MS, count_answer, &t);
    servers_release(&masters);
    return t;
}

// Whether a configuration from *next on has the group. Advances *next.
static bool has_joined(struct master_clerk *masters, uint64_t gid,
                       uint64_t *next)
{
    int64_t deadline_ms = clock_now_ms() + CALL_MS;
    for (;; ++*next) { // ends: at the newest configuration, or at the deadline
        Shard__Config *config = master_clerk_query(masters, *next, deadline_ms);
        bool exists = config != NULL && config->number == *next;
        bool has_group = exists && config_group(config, gid) != NULL;
        config_free(config);
        if (!exists || has_group)
            return has_group;
    }
}

bool incarnations_watch(struct node *n, const struct shardkvd_spec *spec)
{
    Shard__Announcement a = SHARD__ANNOUNCEMENT__INIT;
    a.gid = spec->gid;
    // With LAB_SEED, each start draws the same seed.
    a.incarnation = random_mix(random_seed(), (uint64_t)clock_now_ms()) | 1;
    a.only_asks = true;
    struct master_clerk *masters = master_clerk_start(
        n, &(struct master_clerk_spec){spec->masters, spec->tick_ms});
    uint64_t next = 1;
    struct tally t = announce(n, spec, &a);
    for (unsigned pauses = 0;
         !t.restarted && process_interrupted() == 0 && !node_is_cancelled(n);
         pauses++) {
        clock_sleep_ms(PAUSE_MS);
        bool joins = a.only_asks && t.missing == 0 &&
                     pauses % QUERY_PAUSES == 0 &&
                     has_joined(masters, a.gid, &next);
        a.only_asks = a.only_asks && !joins;
        if (joins || t.missing > 0)
            t = announce(n, spec, &a);
    }
    if (!t.restarted && t.missing == 0 &&
        (!a.only_asks || has_joined(masters, a.gid, &next))) {
        a.only_asks = false;
        a.stops = true;
        announce(n, spec, &a);
    }
    master_clerk_stop(masters);
    return t.restarted;
}
