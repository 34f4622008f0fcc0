#define CLUSTER_NO_PLACES
#include "lab4-shardkv/tests/groups_swarm.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/workload.h"
#include "lab4-shardkv/tests/changer.h"

enum {
    STORM_CHANGES = 15, // of the configuration, at most
    LASTING_CHANGES = 3,
    FAR_TICKS = 4, // of a call between two groups
    OPEN_FAR_TICKS = 20,
};

struct groups_swarm {
    struct cluster *c;
    const char *groups;
    struct swarm_promise promise;
    struct swarm *swarm;
    struct shard_clients clients;
    struct changer changer;
};

struct swarm_promise groups_promise(const char *clients,
                                    struct swarm_bounds bounds)
{
    return (struct swarm_promise){
        .groups = {{MASTERS, SWARM_MAJORITY},
                   {GROUP_A, SWARM_MAJORITY},
                   {GROUP_B, SWARM_MAJORITY},
                   {GROUP_C, SWARM_MAJORITY}},
        .clients = clients,
        .answer_ticks = PROMISED_TICKS,
        .far_ticks = form_is_open() ? OPEN_FAR_TICKS : FAR_TICKS,
        .bounds = bounds,
    };
}

const char *servers_of(char group)
{
    static const char *const servers[] = {GROUP_A, GROUP_B, GROUP_C};
    return servers[group - 'a'];
}

const char *draw_groups(struct cluster *c)
{
    return swarm_draws(c, "three groups", 50) ? "abc" : "ab";
}

const char *draw_clients(struct cluster *c)
{
    static const char *const clients[] = {"k1 k2", "k1 k2 k3 k4",
                                          SWARM_CLIENTS};
    return clients[swarm_draw(c, "more pairs of clients", 0, 2)];
}

// --- A group that hangs as a whole -----------------------------------------

static const char hang_demand[] = "answers while a whole group hangs";

static unsigned bit_of(char group)
{
    return 1U << (group - 'a');
}

// The groups that may stop serving, a bit for each, if the configuration
// changes while `hung` hangs. In the open form a group may wait for all of its
// moves.
static unsigned stopped_groups(const struct owners *before,
                               const struct owners *after, char hung)
{
    unsigned stopped = bit_of(hung);
    for (int pass = 0; form_is_open() && pass < GROUPS_MAX; pass++)
        for (unsigned s = 0; s < SHARDS; s++) {
            unsigned ends =
                bit_of(owner_of(before, s)) | bit_of(owner_of(after, s));
            if ((ends & stopped) != 0)
                stopped |= ends;
        }
    return stopped;
}

static unsigned healthy_shards(const struct owners *before,
                               const struct owners *after, char hung)
{
    unsigned stopped = stopped_groups(before, after, hung);
    unsigned shards = 0;
    for (unsigned s = 0; s < SHARDS; s++)
        if (((bit_of(owner_of(before, s)) | bit_of(owner_of(after, s))) &
             stopped) == 0)
            shards |= 1U << s;
    return shards;
}

// The other groups must go on serving, and moving, the shards that do not
// depend on the one that hangs.
static void hang_a_group(struct groups_swarm *g, uint64_t round)
{
    struct changer *a = &g->changer;
    void *clients = g->clients.work.arg;
    uint64_t hung =
        swarm_roll(g->c, "hung group", round, 2 * strlen(g->groups));
    if (hung >= strlen(g->groups) ||
        !swarm_grants("hung", round, "a group hangs"))
        return;
    changer_finish(a);
    g->clients.rest(clients, g->c);
    await_mostly_settled(g->c, g->groups);
    struct owners before = a->configs[a->newest];
    swarm_silence(g->swarm, servers_of(g->groups[hung]));
    changer_begin_change(a);
    changer_finish(a);
    unsigned shards =
        healthy_shards(&before, &a->configs[a->newest], g->groups[hung]);
    if (g->clients.limit(clients, shards)) {
        cluster_log(g->c,
                    "clients use only shards that do not depend on group %c",
                    g->groups[hung]);
        cluster_mark(g->c, "a whole group hangs");
        swarm_expect_answers(g->swarm);
        swarm_expect_answers(g->swarm);
        swarm_has_checked(hang_demand);
    }
    g->clients.limit(clients, ALL_SHARDS);
    swarm_heal(g->swarm);
    swarm_expect_answers(g->swarm);
}

// --- Rounds ----------------------------------------------------------------

static void step_changer(void *changer)
{
    changer_step(changer);
}

struct groups_swarm *groups_swarm_begin(struct cluster *c, const char *groups,
                                        struct swarm_bounds bounds)
{
    struct groups_swarm *g = xcalloc(1, sizeof *g);
    g->c = c;
    g->groups = groups;
    g->promise = groups_promise(SWARM_CLIENTS, bounds);
    use_timeout(PROMISED_TICKS);
    swarm_demands(hang_demand);
    char last = groups[strlen(groups) - 1];
    bool is_late = swarm_draws(c, "the last group starts late", 30);
    if (is_late)
        pause_group(c, last);
    changer_init(&g->changer, c, groups);
    for (int i = is_late ? swarm_draw(c, "changes before", 1, 7) : 0; i > 0;
         i--) {
        changer_begin_change(&g->changer);
        changer_finish(&g->changer);
    }
    if (is_late)
        resume_group(c, last);
    return g;
}

void groups_swarm_run(struct groups_swarm *g, struct shard_clients clients)
{
    struct cluster *c = g->c;
    int changes = swarm_draw(c, "changes in a storm", 0, STORM_CHANGES);
    g->clients = clients;
    clients.work.on_tick = step_changer;
    clients.work.test = &g->changer;
    clients.work.ticks /= 2; // a tick of so many servers costs more
    g->swarm = swarm_begin(c, &g->promise, clients.work);
    for (uint64_t round = 1; swarm_next_round(g->swarm); round++) {
        g->changer.changes_left = (unsigned)changes;
        swarm_storm(g->swarm);
        g->changer.changes_left = LASTING_CHANGES;
        swarm_outlast(g->swarm);
        g->changer.changes_left = 0;
        swarm_recover(g->swarm);
        hang_a_group(g, round);
    }
    swarm_end(g->swarm);
    changer_finish(&g->changer);
    clients.rest(clients.work.arg, c);
    await_mostly_settled(c, g->groups);
    free(g);
}

// --- Clients of the key/value service --------------------------------------

static unsigned allowed_shards;

static bool is_allowed(void *shards, const char *key)
{
    unsigned shard = (unsigned)config_shard_of(slice_text(key), SHARDS);
    return (*(const unsigned *)shards >> shard & 1) != 0;
}

static bool limit_load(void *load, unsigned shards)
{
    if (shards == 0)
        return false;
    allowed_shards = shards;
    load_limit_keys(load, is_allowed, &allowed_shards);
    return true;
}

static void rest_load(void *load, struct cluster *c)
{
    if (!load_comes_to_rest(load, 2 * PROMISED_TICKS))
        cluster_fail_waiting(
            c, "operations still run %d ticks after the last fault",
            2 * PROMISED_TICKS);
}

struct shard_clients store_clients(struct load *l)
{
    load_set_patience(l, PROMISED_TICKS);
    return (struct shard_clients){
        .work = load_as_work(l), .rest = rest_load, .limit = limit_load};
}

void swarm_store(struct cluster *c, const char *groups,
                 struct swarm_bounds bounds)
{
    struct groups_swarm *g = groups_swarm_begin(c, groups, bounds);
    start_clerks(c, draw_clients(c));
    start_clerks(c, SWARM_READER);
    struct load *l = load_begin_drawn(c, SWARM_CLIENTS, SWARM_READER);
    groups_swarm_run(g, store_clients(l));
    load_end(l);
}
