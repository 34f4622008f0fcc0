#define CLUSTER_NO_PLACES
#include "lab4-shardkv/tests/groups_swarm_operated.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/workload.h"
#include "lab4-shardkv/tests/changer.h"

// These two keep away from a group that hangs. The other clients do not.
#define BYSTANDERS "u1 u2"

enum {
    STORM_CHANGES = 12, // of the configuration, at most; Joins follow
    // In ticks:
    LOOK_TICKS = 8, // between two looks at a group that has left
    IDLE_MAX = 127,
    HANG_MIN = 64,
    HANG_MAX = 1023,
};

static const char stop_demand[] = "a group that has left is stopped";
static const char hang_demand[] = "clients keep calling a group that hangs";

struct operated {
    struct cluster *c;
    struct swarm_promise promise;
    struct swarm *swarm;
    struct shard_clients clients;
    struct changer changer;
    char running[sizeof OPERATED_GROUPS]; // the groups that are not stopped
    char to_stop; // the group that is stopped when it has left; 0: none
    unsigned shards, bystander_shards; // that clients use now, a bit for each
    int idle_ticks;                    // until the operator's next request
    uint64_t ticks;
};

// --- The clients -----------------------------------------------------------

static bool is_idle(void *operated, const char *client)
{
    const struct swarm_work *work =
        &((struct operated *)operated)->clients.work;
    return work->is_idle(work->arg, client);
}

static uint64_t answered(void *operated, const char *client)
{
    const struct swarm_work *work =
        &((struct operated *)operated)->clients.work;
    return work->answered(work->arg, client);
}

static bool begin(void *operated, const char *client, int ticks)
{
    struct operated *o = operated;
    const struct swarm_work *work = &o->clients.work;
    bool is_bystander = strstr(BYSTANDERS, client) != NULL;
    o->clients.limit(work->arg, is_bystander ? o->bystander_shards : o->shards);
    return work->begin(work->arg, client, ticks);
}

static unsigned shards_at(const struct operated *o, char group)
{
    const struct changer *a = &o->changer;
    unsigned shards = 0;
    for (unsigned s = 0; s < SHARDS; s++)
        if (owner_of(&a->configs[a->newest], s) == group)
            shards |= 1U << s;
    return shards;
}

// A group that has shards.
static char draw_owner(struct operated *o, const char *what)
{
    const struct changer *a = &o->changer;
    return owner_of(&a->configs[a->newest],
                    (unsigned)swarm_roll(o->c, what, 0, SHARDS));
}

// --- Stopping a group --------------------------------------------------------

typedef bool status_test(const struct operated *o, char group,
                         const Shard__ShardsStatusReply *r);

// Whether a majority of the group has the newest configuration, and passes the
// test. Faults may be under way, so a server need not answer.
static bool majority_reports(struct operated *o, char group, status_test *test)
{
    static const struct rpc_method method = {&shard__shards_inspect__descriptor,
                                             "Status"};
    int count = 0;
    for (int i = 1; i <= REPLICAS; i++) {
        const char name[] = {group, (char)('0' + i), '\0'};
        if (cluster_has_ended(o->c, name) || cluster_is_paused(o->c, name))
            continue;
        Shard__ShardsStatusRequest request = SHARD__SHARDS_STATUS_REQUEST__INIT;
        struct rpc_answer answer;
        cluster_peek(o->c, name, &method, &request.base, &answer);
        const Shard__ShardsStatusReply *r =
            (const Shard__ShardsStatusReply *)answer.reply;
        if (r != NULL && r->config != NULL &&
            r->config->number == o->changer.newest && test(o, group, r))
            count++;
        rpc_answer_release(&answer);
    }
    return 2 * count > REPLICAS;
}

static bool serves_its_shards(const struct operated *o, char group,
                              const Shard__ShardsStatusReply *r)
{
    unsigned served = 0;
    for (unsigned s = 0; s < r->n_shards && s < SHARDS; s++)
        if (r->shards[s]->state == SHARD__SHARD_STATUS__STATE__SERVING)
            served |= 1U << s;
    return served == shards_at(o, group);
}

static bool has_no_frozen_shard(const struct operated *,
                                [[maybe_unused]] char group,
                                const Shard__ShardsStatusReply *r)
{
    return r->frozen == 0;
}

static bool has_ever_joined(const struct changer *a, char group)
{
    for (uint64_t n = 1; n <= a->newest; n++)
        if (shards_of(&a->configs[n], group) > 0)
            return true;
    return false;
}

// The fault models: it has left, and the remaining groups serve all shards.
static bool may_stop(struct operated *o, char group)
{
    const struct changer *a = &o->changer;
    bool is_changing = a->runs != CHANGER_IDLE && a->runs != CHANGER_QUERY;
    if (is_changing || a->fleet.in[group - 'a'] || !has_ever_joined(a, group) ||
        shards_at(o, '-') != 0)
        return false;
    for (const char *g = o->running; *g != '\0'; g++)
        if (a->fleet.in[*g - 'a'] &&
            !majority_reports(o, *g, serves_its_shards))
            return false;
    return !o->clients.has_transactions ||
           majority_reports(o, group, has_no_frozen_shard);
}

static void stop_if_allowed(struct operated *o)
{
    char group = o->to_stop;
    if (group == 0 || !may_stop(o, group))
        return;
    o->to_stop = 0;
    if (!swarm_grants("operator", 1, "stop a group"))
        return;
    swarm_stop_group(o->swarm, servers_of(group));
    char *place = strchr(o->running, group);
    memmove(place, place + 1, strlen(place));
    swarm_has_checked(stop_demand);
}

static void operate(void *operated)
{
    struct operated *o = operated;
    if (o->idle_ticks > 0)
        o->idle_ticks--;
    else
        changer_step(&o->changer);
    if (++o->ticks % LOOK_TICKS == 0)
        stop_if_allowed(o);
}

// --- Phases ----------------------------------------------------------------

// Only one group works, so its counters and clocks get far ahead.
static void age_one_group(struct operated *o)
{
    o->shards = o->bystander_shards = shards_at(o, draw_owner(o, "aged group"));
    swarm_age(o->swarm);
    o->shards = o->bystander_shards = ALL_SHARDS;
}

static void rejoin_all(struct operated *o)
{
    for (const char *g = OPERATED_GROUPS; *g != '\0'; g++) {
        if (strchr(o->running, *g) == NULL) {
            if (!swarm_restart_group(o->swarm, servers_of(*g)))
                continue;
            o->running[strlen(o->running)] = *g;
        }
        changer_join(&o->changer, *g);
    }
}

static void settle(struct operated *o)
{
    changer_finish(&o->changer);
    o->clients.rest(o->clients.work.arg, o->c);
    char joined[sizeof o->running] = "";
    for (const char *g = o->running; *g != '\0'; g++)
        if (o->changer.fleet.in[*g - 'a'])
            joined[strlen(joined)] = *g;
    await_mostly_settled(o->c, joined);
}

// The work that piles up for a group that hangs must not delay other work.
static void hang_a_needed_group(struct operated *o)
{
    settle(o);
    char hung = draw_owner(o, "hung group");
    unsigned healthy = ALL_SHARDS & ~shards_at(o, hung);
    if (healthy == 0 || !swarm_grants("hung", 1, "a group hangs"))
        return;
    cluster_log(o->c, BYSTANDERS " use no shard of group %c", hung);
    o->bystander_shards = healthy;
    swarm_measure(o->swarm);
    swarm_silence(o->swarm, servers_of(hung));
    swarm_pass(o->swarm,
               swarm_draw(o->c, "ticks of that hang", HANG_MIN, HANG_MAX));
    if (swarm_expect_rate(o->swarm, BYSTANDERS))
        swarm_has_checked(hang_demand);
    swarm_expect_recovery(o->swarm);
    o->bystander_shards = ALL_SHARDS;
}

static void run_round(struct operated *o)
{
    struct cluster *c = o->c;
    swarm_measure(o->swarm);
    o->changer.shrinks = swarm_draws(c, "the service shrinks", 40);
    if (o->changer.shrinks)
        o->changer.changes_left =
            (unsigned)swarm_draw(c, "groups that leave", 1, 2);
    else if (swarm_draws(c, "the configuration changes", 50))
        o->changer.changes_left =
            (unsigned)swarm_draw(c, "changes in a storm", 3, STORM_CHANGES);
    o->idle_ticks =
        swarm_draw(c, "ticks before the first change", LOOK_TICKS, IDLE_MAX);
    o->to_stop = draw_owner(o, "stopped group");
    if (o->changer.shrinks && swarm_draws(c, "a hindered departure", 60)) {
        o->changer.first_leaver = draw_owner(o, "hindered group");
        swarm_hinder(o->swarm, servers_of(o->changer.first_leaver));
        if (o->changer.changes_left == 1)
            o->to_stop = o->changer.first_leaver;
    }
    swarm_storm(o->swarm);
    o->changer.changes_left = 0;
    swarm_expect_recovery(o->swarm);
    o->to_stop = 0;
    if (swarm_draws(c, "all groups join", 60))
        rejoin_all(o);
    swarm_outlast(o->swarm);
    swarm_recover(o->swarm);
    if (world_is_simulated() && swarm_draws(c, "a needed group hangs", 40))
        hang_a_needed_group(o);
}

struct operated *operated_begin(struct cluster *c, struct swarm_bounds bounds)
{
    struct operated *o = xmalloc(sizeof *o);
    *o = (struct operated){.c = c,
                           .promise = groups_promise(SWARM_USERS, bounds),
                           .running = OPERATED_GROUPS};
    use_timeout(PROMISED_TICKS);
    swarm_demands(stop_demand);
    swarm_demands(hang_demand);
    changer_init(&o->changer, c, o->running);
    if (swarm_draws(c, "all groups have joined", 60))
        rejoin_all(o);
    await_mostly_settled(c, o->running);
    return o;
}

void operated_run(struct operated *o, struct shard_clients clients)
{
    o->clients = clients;
    o->swarm =
        swarm_begin(o->c, &o->promise,
                    (struct swarm_work){.arg = o,
                                        .answered = answered,
                                        .on_tick = operate,
                                        .test = o,
                                        .data_bytes = clients.work.data_bytes,
                                        .is_idle = is_idle,
                                        .begin = begin,
                                        .operations = clients.work.operations});
    age_one_group(o);
    if (swarm_next_round(o->swarm))
        run_round(o);
    swarm_end(o->swarm);
    settle(o);
    free(o);
}

// --- Clients of the key/value service --------------------------------------

static void start_users(struct cluster *c, const char *names,
                        [[maybe_unused]] int process)
{
    start_clerks(c, names);
}

void operate_store(struct cluster *c, struct swarm_bounds bounds)
{
    struct operated *o = operated_begin(c, bounds);
    swarm_start_clients(c, SWARM_USERS, start_users);
    start_clerks(c, SWARM_READER);
    struct load *l = load_begin_played(c, SWARM_USERS, SWARM_READER);
    operated_run(o, store_clients(l));
    load_end(l);
}
