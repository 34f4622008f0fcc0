// Part 4a: many clients at all masters at once, while masters crash, pause, are
// partitioned away and lose messages. The answers must fit into one history:
// each change made one configuration, and each answer includes all changes that
// were answered before it was asked for. The same source for processes and for
// the simulation.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/nemesis.h"
#include "lab4-shardkv/tests/masters.h"

enum {
    CLIENTS = 6,
    OPERATIONS = 1000, // at most
    CONFIGS = 1000,
    GIDS = 3,   // that a client has
    SOME = 40,  // operations that must be answered in a phase
    SHORT = 20, // ticks of a fault
    ROUNDS = 3,
};

static const char *const names[CLIENTS] = {"n1", "n2", "n3", "n4", "n5", "n6"};

enum kind { QUERY, OLD_QUERY, JOIN, LEAVE, MOVE };

// An operation, and its answer.
struct operation {
    int client;
    enum kind kind;
    uint64_t gid;
    uint32_t shard;
    uint64_t asked; // OLD_QUERY: the number
    int64_t begun;  // stamps
    int64_t ended;  // 0: not yet
    Shard__Config *config;
};

struct load {
    struct cluster *c;
    struct operation operations[OPERATIONS];
    size_t count;
    struct operation *running[CLIENTS]; // NULL: it is idle
    bool joined[CLIENTS][GIDS];
    size_t done;
    uint64_t known; // the highest number in any answer so far
    Shard__Config *configs[CONFIGS];
};

// --- Clients at work -------------------------------------------------------

// No other client makes these gids join or leave. Others may move shards to
// them.
static uint64_t gid_of(int client, uint64_t i)
{
    return 1000 * (uint64_t)(client + 1) + i;
}

static void draw(struct load *l, struct operation *op)
{
    uint64_t i = cluster_random(l->c, GIDS);
    bool *joined = &l->joined[op->client][i];
    op->gid = gid_of(op->client, i);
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

static void begin_one(struct load *l, int client)
{
    ck_assert_msg(l->count < OPERATIONS, "the test begins too many operations");
    struct operation *op = &l->operations[l->count++];
    op->client = client;
    draw(l, op);
    l->running[client] = op;
    switch (op->kind) {
    case QUERY:
        ask_begin(l->c, names[client], "query");
        break;
    case OLD_QUERY:
        ask_begin(l->c, names[client], "query %" PRIu64, op->asked);
        break;
    case JOIN:
        ask_begin(l->c, names[client], "join %" PRIu64 "=g%" PRIu64, op->gid,
                  op->gid);
        break;
    case LEAVE:
        ask_begin(l->c, names[client], "leave %" PRIu64, op->gid);
        break;
    case MOVE:
        ask_begin(l->c, names[client], "move %u %" PRIu64, op->shard, op->gid);
        break;
    }
}

static void end_one(struct load *l, int client)
{
    struct operation *op = l->running[client];
    op->config = config_copy(ask_end(l->c, names[client]));
    client_stamps(l->c, names[client], &op->begun, &op->ended);
    if (op->config->number > l->known)
        l->known = op->config->number;
    l->running[client] = NULL;
    l->done++;
}

// Ends operations that were answered, and begins more. The number of answers.
static size_t turn(struct load *l, bool more)
{
    for (int k = 0; k < CLIENTS; k++) {
        if (l->running[k] != NULL && !ask_runs(l->c, names[k]))
            end_one(l, k);
        if (l->running[k] == NULL && more)
            begin_one(l, k);
    }
    return l->done;
}

static void run(struct load *l, size_t count)
{
    size_t goal = l->done + count;
    eventually(l->c, turn(l, true) >= goal, SOON,
               "%zu more operations are answered", count);
}

static void drift(struct load *l, int ticks)
{
    never(l->c, turn(l, true) == SIZE_MAX, ticks);
}

static bool rests(struct load *l)
{
    turn(l, false);
    return l->done == l->count;
}

// --- One history -----------------------------------------------------------

static const Shard__Config *config_at(const struct load *l, uint64_t number)
{
    cluster_expect_le(l->c, number, l->known,
                      "the configuration number in a master's answer");
    return l->configs[number];
}

static bool is_there(const struct load *l, uint64_t number, uint64_t gid)
{
    return config_group(config_at(l, number), gid) != NULL;
}

// Reads all configurations through clerk k1. No client may have got others.
static void read_all(struct load *l)
{
    uint64_t newest = ask(l->c, "k1", "query")->number;
    if (newest != l->known)
        cluster_fail(l->c,
                     "the newest is %" PRIu64 "; another client got %" PRIu64,
                     newest, l->known);
    cluster_expect_le(l->c, newest, CONFIGS - 1,
                      "the configuration number in the Query of k1");
    for (uint64_t n = 0; n <= newest; n++)
        l->configs[n] = config_copy(ask(l->c, "k1", "query %" PRIu64, n));
    for (size_t i = 0; i < l->count; i++) {
        const Shard__Config *told = l->operations[i].config;
        if (!configs_equal(told, config_at(l, told->number)))
            cluster_fail(l->c,
                         "%s got a configuration %" PRIu64
                         " that differs from the one that k1 got",
                         names[l->operations[i].client], told->number);
    }
}

// May this operation have made the configuration in its answer? A Move to the
// group that has the shard already makes none, and gets the newest one.
static bool may_have_made(const struct load *l, const struct operation *op)
{
    uint64_t n = op->config->number;
    if (n == 0 || op->kind == QUERY || op->kind == OLD_QUERY)
        return false;
    const Shard__Config *before = config_at(l, n - 1);
    size_t groups = op->config->n_groups;
    switch (op->kind) {
    case JOIN:
        return is_there(l, n, op->gid) && !is_there(l, n - 1, op->gid) &&
               groups == before->n_groups + 1;
    case LEAVE:
        return !is_there(l, n, op->gid) && is_there(l, n - 1, op->gid) &&
               groups + 1 == before->n_groups;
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

// Each change has made one configuration, and each configuration was made by
// one change.
static void judge_changes(struct load *l)
{
    unsigned *makers = xcalloc(CONFIGS, sizeof *makers);
    for (size_t i = 0; i < l->count; i++) {
        const struct operation *op = &l->operations[i];
        uint64_t n = op->config->number;
        bool made = may_have_made(l, op);
        if (!made && is_new(op))
            cluster_fail(l->c,
                         "configuration %" PRIu64
                         " is not the one before, changed as %s asked",
                         n, names[op->client]);
        if (op->kind == MOVE && op->config->owners[op->shard] != op->gid)
            cluster_fail(l->c,
                         "%s moved shard %u to group %" PRIu64
                         ", and got a configuration without that",
                         names[op->client], op->shard, op->gid);
        if (op->kind == OLD_QUERY && n != op->asked)
            cluster_fail(l->c,
                         "%s asked for configuration %" PRIu64
                         ", and got %" PRIu64,
                         names[op->client], op->asked, n);
        if (made && op->kind != MOVE)
            expect_balanced(l->c, op->config, n, op->config->n_groups);
        // Of several Moves of a shard to one group, one has made it.
        makers[n] = op->kind == MOVE ? (makers[n] | made) : makers[n] + made;
    }
    for (uint64_t n = 1; n <= l->known; n++)
        if (makers[n] != 1)
            cluster_fail(l->c, "%u changes have made configuration %" PRIu64,
                         makers[n], n);
    free(makers);
}

// An operation that began when another one had been answered gets at least its
// configuration, and a newer one if it is a Join or a Leave.
static void judge_times(struct load *l)
{
    for (size_t i = 0; i < l->count; i++)
        for (size_t k = 0; k < l->count; k++) {
            const struct operation *a = &l->operations[i];
            const struct operation *b = &l->operations[k];
            if (a->ended >= b->begun || b->kind == OLD_QUERY)
                continue;
            uint64_t least = a->config->number + is_new(b);
            if (b->config->number < least)
                cluster_fail(l->c,
                             "stale answer: %s got configuration %" PRIu64
                             ", after %s had got %" PRIu64,
                             names[b->client], b->config->number,
                             names[a->client], a->config->number);
        }
}

// --- Begin and end ---------------------------------------------------------

static struct load *begin(struct cluster *c, int count)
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
    struct load *l = xcalloc(1, sizeof *l);
    l->c = c;
    return l;
}

static void end(struct load *l)
{
    eventually(l->c, rests(l), SOON,
               "all operations that have begun are answered");
    read_all(l);
    judge_changes(l);
    judge_times(l);
    for (size_t i = 0; i < l->count; i++)
        config_free(l->operations[i].config);
    for (size_t n = 0; n < CONFIGS; n++)
        config_free(l->configs[n]);
    free(l);
}

// Nothing may be at m1 alone.
static void end_without_m1(struct load *l)
{
    cluster_kill(l->c, "m1");
    run(l, SOME / 2);
    end(l);
}

// --- Tests -----------------------------------------------------------------

static void clients_see_one_history(struct cluster *c)
{
    struct load *l = begin(c, 3);
    run(l, 4 * SOME);
    end_without_m1(l);
}

static void masters_pause_and_are_partitioned(struct cluster *c)
{
    struct load *l = begin(c, 3);
    const char *const masters[] = {"m1", "m2", "m3"};
    for (size_t i = 0; i < 3; i++) {
        cluster_pause(c, masters[i]);
        run(l, SOME / 2);
        cluster_resume(c, masters[i]);
        run(l, SOME / 2);
        cluster_partition(c, masters[i], i == 0 ? "m2 m3" : "m1", CUT_SILENT);
        run(l, SOME / 2);
        cluster_heal(c);
    }
    end_without_m1(l);
}

// --- Random faults ---------------------------------------------------------

static const char *const five[] = {"m1", "m2", "m3", "m4", "m5"};

static void spoil_at_random(struct cluster *c)
{
    cluster_inject(c,
                   &(struct cluster_rule){
                       .at = "m1 m2 m3 m4 m5",
                       .lose_request_percent = (double)cluster_random(c, 8),
                       .lose_reply_percent = 4 + (double)cluster_random(c, 8),
                       .late_percent = (double)cluster_random(c, 4),
                       .late_ticks = 1 + (int)cluster_random(c, SHORT),
                       .delay_percent = (double)cluster_random(c, 20),
                       .delay_max_ticks = 1 + (int)cluster_random(c, 3)});
}

static const char *const happenings[] = {"a crash", "a pause", "a cut",
                                         "no clients"};

// One random fault, for a while; the clients go on. Only m1 and m2 may crash,
// so three masters are left.
static void something_happens(struct load *l, bool dead[2], int round)
{
    struct cluster *c = l->c;
    const char *victim = five[2 + cluster_random(c, 3)];
    const char *other = five[2 + cluster_random(c, 3)];
    size_t mortal = cluster_random(c, 2);
    int ticks = 1 + (int)cluster_random(c, SHORT / 2);
    uint64_t what = nemesis_draw_kind(c, round, 4);
    cluster_mark(c, happenings[what]);
    switch (what) {
    case 0:
        if (!dead[mortal])
            cluster_kill(c, five[mortal]);
        dead[mortal] = true;
        drift(l, ticks);
        break;
    case 1:
        cluster_pause(c, victim);
        drift(l, ticks);
        cluster_resume(c, victim);
        break;
    case 2:
        if (strcmp(victim, other) == 0)
            other = strcmp(victim, "m3") == 0 ? "m4" : "m3";
        cluster_cut(c, victim, other, CUT_SILENT);
        drift(l, ticks);
        break;
    default:
        cluster_partition(c, victim, "n1 n2 n4 n6", CUT_REFUSE);
        drift(l, ticks);
        break;
    }
    cluster_heal(c);
}

static void random_faults(struct cluster *c)
{
    bool dead[2] = {false, false};
    struct load *l = begin(c, 5);
    for (int i = 0; i < ROUNDS; i++) {
        spoil_at_random(c);
        something_happens(l, dead, i);
        run(l, SOME / 2); // while messages are lost
        cluster_clear(c);
        run(l, SOME / 2);
    }
    if (!dead[0])
        cluster_kill(c, "m1");
    run(l, SOME / 2);
    end(l);
}

// --- The registry ----------------------------------------------------------

#define TEST(times, section, points, name, run, claim, ...)                    \
    CLUSTER_TEST("4a", 60, "m1 m2 m3 m4 m5 k1 n1 n2 n3 n4 n5 n6", section,     \
                 points, GRADED_SAFETY, name, run, claim,                      \
                 .repetitions = times, __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST(1, "1.6", 1, "clients see one history", clients_see_one_history,
         "What clients see at all masters is one history: each change makes "
         "one configuration, and no answer is stale."),
    TEST(1, "1.7", 1, "masters pause and are partitioned",
         masters_pause_and_are_partitioned,
         "Clients see one history, though masters pause and are partitioned."),
    TEST(5, "1.7", 3, "random faults", random_faults,
         "Clients see one history, whatever fails, and the masters go on as "
         "soon as a majority is connected.",
         .marks = "a crash;a pause;a cut;no clients;lose-request "
                  "Paxos.Accept;lose-reply Master.Query;lose-reply "
                  "Master.Join;late Paxos.Accept"),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab4 masters load", &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
