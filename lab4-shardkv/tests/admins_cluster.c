#include "lab4-shardkv/tests/admins.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/audit.h"

const char *const admin_names[CLIENTS] = {"n1", "n2", "n3", "n4", "n5", "n6"};

// --- Clients at work -------------------------------------------------------

// No other client makes these gids join or leave. Others may move shards to
// them.
uint64_t admins_gid(int client, uint64_t i)
{
    return 1000 * (uint64_t)(client + 1) + i;
}

static void draw(struct admins *l, struct operation *op)
{
    uint64_t i = cluster_random(l->c, GIDS);
    bool *joined = &l->joined[op->client][i];
    op->gid = admins_gid(op->client, i);
    op->shard = (uint32_t)cluster_random(l->c, CONFIG_SHARDS);
    switch (cluster_random(l->c, 5)) {
    case 0:
        op->kind = QUERY;
        break;
    case 1:
        op->kind = OLD_QUERY;
        op->asked = cluster_random(l->c, l->known + 1);
        break;
    case 2:
        op->kind = *joined ? MOVE : JOIN;
        *joined = true;
        break;
    default:
        op->kind = *joined ? LEAVE : JOIN;
        *joined = !*joined;
        break;
    }
}

static void ask_for_groups(struct admins *l, const struct operation *op)
{
    const uint64_t gids[] = {op->gid, op->second_gid};
    char text[128];
    int size = sprintf(text, op->kind == JOIN ? "join" : "leave");
    for (size_t i = 0; i < 2 && gids[i] != 0; i++) {
        size += sprintf(text + size, " %" PRIu64, gids[i]);
        if (op->kind == JOIN)
            size += sprintf(text + size, "=g%" PRIu64, gids[i]);
    }
    ask_begin(l->c, admin_names[op->client], "%s", text);
}

void admins_ask(struct admins *l, struct operation operation)
{
    int client = operation.client;
    ck_assert_msg(l->count < OPERATIONS, "the test begins too many operations");
    struct operation *op = &l->operations[l->count++];
    *op = operation;
    l->running[client] = op;
    switch (op->kind) {
    case QUERY:
        ask_begin(l->c, admin_names[client], "query");
        break;
    case OLD_QUERY:
        ask_begin(l->c, admin_names[client], "query %" PRIu64, op->asked);
        break;
    case JOIN:
    case LEAVE:
        ask_for_groups(l, op);
        break;
    case MOVE:
        ask_begin(l->c, admin_names[client], "move %u %" PRIu64, op->shard,
                  op->gid);
        break;
    }
}

static void end_one(struct admins *l, int client)
{
    struct operation *op = l->running[client];
    op->config = config_copy(ask_end(l->c, admin_names[client]));
    client_stamps(l->c, admin_names[client], &op->begun, &op->ended);
    if (op->config->number > l->known)
        l->known = op->config->number;
    l->running[client] = NULL;
    l->done++;
}

size_t admins_turn(struct admins *l, bool more)
{
    for (int k = 0; k < CLIENTS; k++) {
        if (l->running[k] != NULL && !ask_runs(l->c, admin_names[k]))
            end_one(l, k);
        if (l->running[k] == NULL && more) {
            struct operation op = {.client = k};
            draw(l, &op);
            admins_ask(l, op);
        }
    }
    return l->done;
}

void admins_run(struct admins *l, size_t count)
{
    size_t goal = l->done + count;
    eventually(l->c, admins_turn(l, true) >= goal, SOON,
               "%zu more operations are answered", count);
}

void admins_drift(struct admins *l, int ticks)
{
    never(l->c, admins_turn(l, true) == SIZE_MAX, ticks);
}

static bool rests(struct admins *l)
{
    admins_turn(l, false);
    return l->done == l->count;
}

// --- One history -----------------------------------------------------------

static const Shard__Config *config_at(const struct admins *l, uint64_t number)
{
    cluster_expect_le(l->c, number, l->known,
                      "the configuration number in a master's answer");
    return l->configs[number];
}

static bool is_there(const struct admins *l, uint64_t number, uint64_t gid)
{
    return config_group(config_at(l, number), gid) != NULL;
}

// Reads all configurations through clerk k1. No client may have got others.
static void read_all(struct admins *l)
{
    uint64_t newest = ask(l->c, "k1", "query")->number;
    if (newest != l->known)
        cluster_fail_answer(l->c,
                            "k1 got %" PRIu64
                            " as the number of the newest configuration, but "
                            "another client got %" PRIu64,
                            newest, l->known);
    cluster_expect_le(l->c, newest, CONFIGS - 1,
                      "the configuration number in the Query of k1");
    for (uint64_t n = 0; n <= newest; n++)
        l->configs[n] = config_copy(ask(l->c, "k1", "query %" PRIu64, n));
    for (size_t i = 0; i < l->count; i++) {
        const Shard__Config *told = l->operations[i].config;
        if (!configs_equal(told, config_at(l, told->number)))
            cluster_fail_answer(l->c,
                                "%s got a configuration %" PRIu64
                                " that differs from the one that k1 got",
                                admin_names[l->operations[i].client],
                                told->number);
    }
}

// May this operation have made the configuration in its answer? A Move to the
// group that has the shard already makes none, and gets the newest one.
static bool may_have_made(const struct admins *l, const struct operation *op)
{
    uint64_t n = op->config->number;
    if (n == 0 || op->kind == QUERY || op->kind == OLD_QUERY)
        return false;
    const Shard__Config *before = config_at(l, n - 1);
    size_t groups = op->config->n_groups;
    size_t named = op->second_gid != 0 ? 2 : 1;
    switch (op->kind) {
    case JOIN:
        return is_there(l, n, op->gid) && !is_there(l, n - 1, op->gid) &&
               groups == before->n_groups + named;
    case LEAVE:
        return !is_there(l, n, op->gid) && is_there(l, n - 1, op->gid) &&
               groups + named == before->n_groups;
    default:
        break;
    }
    size_t moved = 0;
    for (size_t s = 0; s < CONFIG_SHARDS; s++)
        moved += before->owners[s] != op->config->owners[s];
    return groups == before->n_groups && moved == 1 &&
           before->owners[op->shard] != op->gid &&
           op->config->owners[op->shard] == op->gid;
}

static bool is_new(const struct operation *op)
{
    return op->kind == JOIN || op->kind == LEAVE;
}

static void expect_few_moves(struct admins *l, const Shard__Config *after)
{
    const Shard__Config *before = config_at(l, after->number - 1);
    if (after->n_groups == 0)
        return;
    size_t moved = 0;
    for (size_t s = 0; s < CONFIG_SHARDS; s++)
        moved += before->owners[s] != after->owners[s];
    cluster_expect_le(l->c, moved, balance_fewest_moves(before, after),
                      "shards that configuration %" PRIu64 " moves",
                      after->number);
}

// Each change has made one configuration, and each configuration was made by
// one change.
static void judge_changes(struct admins *l)
{
    unsigned *makers = xcalloc(CONFIGS, sizeof *makers);
    for (size_t i = 0; i < l->count; i++) {
        const struct operation *op = &l->operations[i];
        uint64_t n = op->config->number;
        bool made = may_have_made(l, op);
        if (!made && is_new(op))
            cluster_fail_answer(l->c,
                                "configuration %" PRIu64
                                " is not the result of applying %s's request "
                                "to the previous configuration",
                                n, admin_names[op->client]);
        if (op->kind == MOVE && op->config->owners[op->shard] != op->gid)
            cluster_fail_answer(
                l->c,
                "%s moved shard %u to group %" PRIu64
                ", but the configuration in the reply has another owner",
                admin_names[op->client], op->shard, op->gid);
        if (op->kind == OLD_QUERY && n != op->asked)
            cluster_fail_answer(l->c,
                                "%s asked for configuration %" PRIu64
                                ", and got %" PRIu64,
                                admin_names[op->client], op->asked, n);
        if (made && op->kind != MOVE && l->expects_few_moves) {
            expect_balanced(l->c, op->config, n, op->config->n_groups);
            expect_few_moves(l, op->config);
        }
        // Of several Moves of a shard to one group, one has made it.
        makers[n] = op->kind == MOVE ? (makers[n] | made) : makers[n] + made;
    }
    for (uint64_t n = 1; n <= l->known; n++)
        if (makers[n] != 1)
            cluster_fail_answer(
                l->c,
                "%u requests claim to have created configuration %" PRIu64,
                makers[n], n);
    free(makers);
}

// An operation that began when another one had been answered gets at least its
// configuration, and a newer one if it is a Join or a Leave.
static void judge_times(void *admins)
{
    struct admins *l = admins;
    for (size_t i = 0; i < l->count; i++)
        for (size_t k = 0; k < l->count; k++) {
            const struct operation *a = &l->operations[i];
            const struct operation *b = &l->operations[k];
            if (a->config == NULL || b->config == NULL ||
                a->ended >= b->begun || b->kind == OLD_QUERY)
                continue;
            uint64_t least = a->config->number + is_new(b);
            if (b->config->number < least)
                cluster_fail_answer(
                    l->c,
                    "stale answer: %s got configuration %" PRIu64
                    ", after %s had got %" PRIu64,
                    admin_names[b->client], b->config->number,
                    admin_names[a->client], a->config->number);
        }
}

// --- Begin and end ---------------------------------------------------------

static void read_back(void *admins)
{
    struct admins *l = admins;
    eventually(l->c, rests(l), SOON,
               "all operations that have begun are answered");
    read_all(l);
    judge_changes(l);
}

struct admins *admins_begin(struct cluster *c, int count)
{
    masters_start(c, count, CONFIG_SHARDS);
    if (count == 3) {
        start_admins(c, "k1 n1 n2 n3", "m1,m2,m3");
        start_admins(c, "n4 n5", "m2,m3,m1");
        start_admins(c, "n6", "m3,m1,m2");
    } else {
        start_admins(c, "k1 n1 n2 n3", "m1,m2,m3,m4,m5");
        start_admins(c, "n4 n5", "m3,m4,m5,m1,m2");
        start_admins(c, "n6", "m5,m1,m2,m3,m4");
    }
    struct admins *l = xcalloc(1, sizeof *l);
    l->c = c;
    audit_with(c, &(struct auditor){read_back, judge_times, l});
    return l;
}

void admins_end(struct admins *l)
{
    read_back(l);
    judge_times(l);
    audit_with(l->c, NULL);
    for (size_t i = 0; i < l->count; i++)
        config_free(l->operations[i].config);
    for (size_t n = 0; n < CONFIGS; n++)
        config_free(l->configs[n]);
    free(l);
}

void admins_end_without_m1(struct admins *l)
{
    cluster_kill(l->c, "m1");
    admins_run(l, SOME / 2);
    admins_end(l);
}
