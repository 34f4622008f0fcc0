// Two-phase commit when participants have different faults. The seed draws the
// number of groups, the order in which they coordinate, and for each round what
// happens to each group's Prepare and Finish.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/world.h"
#include "grading/harness/check/rule.h"
#include "grading/recorder.h"
#include "lab4-shardkv/tests/txn_clients.h"

enum {
    ROUNDS = 4,
    WAVE = 3, // clients that begin together
    CLIENTS = 2 * WAVE,
    TEXT_SIZE = 16,
    // In ticks.
    BRIEF = 15, // a call times out
    LONG = 130, // so do a coordinator and its log
};

#define SERVERS GROUP_A " " GROUP_B " " GROUP_C " d1 d2 d3"

static const char *const clients[CLIENTS] = {"k1", "k2", "k3",
                                             "k4", "k5", "k6"};
static const char *const groups[] = {GROUP_A, GROUP_B, GROUP_C, "d1 d2 d3"};
static const char *const firsts[] = {"a1", "b1", "c1", "d1"};

struct transaction {
    char keys[GROUPS_MAX][KEY_SIZE]; // sorted
    struct linear_act acts[GROUPS_MAX];
    size_t count;
    size_t failing; // the operation whose condition is false, if below `count`
};

struct world {
    struct cluster *c;
    unsigned groups; // each has one of the first shards
    struct recorder *recorder;
    struct transaction txns[CLIENTS];
    unsigned values; // written so far
};

static unsigned below(struct world *w, unsigned n)
{
    return (unsigned)cluster_random(w->c, n);
}

static void begin(struct world *w)
{
    const char *names = w->groups == 3 ? "abc" : "abcd";
    begin_groups(w->c, names, names);
    unsigned first = below(w, w->groups);
    unsigned step = below(w, 2) == 0 ? 1 : w->groups - 1;
    for (unsigned shard = 0; shard < w->groups; shard++)
        move(w->c, shard, names[(first + shard * step) % w->groups]);
    await_settled(w->c, names);
    start_txn_clients(w->c, "k1 k2 k3 k4 k5 k6");
}

// --- Transactions ----------------------------------------------------------

// Begins the client's transaction. `writes` has a bit for each operation.
static void call(struct world *w, int client, unsigned writes, int ticks)
{
    struct transaction *t = &w->txns[client];
    struct txn_op ops[GROUPS_MAX];
    char values[GROUPS_MAX][TEXT_SIZE];
    for (size_t i = 0; i < t->count; i++) {
        ops[i] = (struct txn_op){.key = t->keys[i],
                                 .expected = i == t->failing ? "never" : NULL};
        t->acts[i] =
            (struct linear_act){.key = recorder_key(w->recorder, t->keys[i])};
        if ((writes >> i & 1) == 0)
            continue;
        snprintf(values[i], TEXT_SIZE, "v%u", ++w->values);
        ops[i].value = values[i];
        t->acts[i].writes = true;
        t->acts[i].written = slice_text(values[i]);
    }
    txn_begin_for(w->c, clients[client], ops, t->count, ticks);
    recorder_call_txn(w->recorder, clients[client], t->acts, t->count);
}

static int by_text(const void *a, const void *b)
{
    return strcmp(a, b);
}

// Most keys belong to one client, so that decisions are under way together.
static void draw_transaction(struct world *w, int client)
{
    struct transaction *t = &w->txns[client];
    unsigned without = below(w, 2 * w->groups);
    t->count = 0;
    for (unsigned shard = 0; shard < w->groups; shard++)
        if (shard != without)
            nth_key_in(shard, below(w, 8) == 0 ? 0 : (unsigned)client,
                       t->keys[t->count++]);
    qsort(t->keys, t->count, KEY_SIZE, by_text);
    t->failing = below(w, 4 * w->groups);
    unsigned writes = below(w, 3) == 0 ? below(w, 1U << GROUPS_MAX) : ~0U;
    call(w, client, writes, below(w, 4) == 0 ? 4 << below(w, 5) : SOON);
}

static void note_answer(struct world *w, int client)
{
    struct transaction *t = &w->txns[client];
    const char *name = clients[client];
    bool fails = t->failing < t->count;
    const Txn__Answer *answer =
        txn_expect(w->c, name, fails ? TXN__STATUS__FAILED : TXN__STATUS__OK);
    unit_answers_begin();
    cluster_expect_eq(w->c, answer->n_found, fails ? 1 : t->count,
                      "values in the answer to %s", name);
    if (fails)
        cluster_expect_eq(w->c, answer->refused, t->failing,
                          "`refused` in the answer to %s", name);
    unit_answers_end();
    for (size_t i = 0; i < answer->n_found; i++) {
        const Txn__Found *found = answer->found[i];
        struct linear_act *act = &t->acts[fails ? t->failing : i];
        act->seen = found->found ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT;
        act->found = slice_of(found->value.data, found->value.len);
    }
    recorder_return_txn(w->recorder, name, fails ? LINEAR_NO : LINEAR_OK,
                        t->acts);
}

static void await_outcome(struct world *w, int client)
{
    const char *name = clients[client];
    if (txn_end(w->c, name) != NULL)
        note_answer(w, client);
    else if (txn_did_not_run(w->c, name))
        recorder_return_txn(w->recorder, name, LINEAR_FAILED, NULL);
}

static void read_back(struct world *w)
{
    for (int client = 0; client < CLIENTS; client++) {
        w->txns[client].failing = GROUPS_MAX;
        call(w, client, 0, SOON);
    }
    for (int client = 0; client < CLIENTS; client++)
        note_answer(w, client);
}

// --- Faults ----------------------------------------------------------------

// Returns the number of a rule for one group, which may do no harm.
static unsigned draw_rule(struct world *w, unsigned group, const char *method)
{
    const struct cluster_rule rules[] = {
        {.lose_request_percent = 0},
        {.lose_request_percent = 100},
        {.lose_reply_percent = 100},
        {.late_percent = 100, .late_ticks = BRIEF},
        {.delay_percent = 100, .delay_min_ticks = 1, .delay_max_ticks = 4},
    };
    struct cluster_rule rule = rules[below(w, sizeof rules / sizeof rules[0])];
    rule.at = groups[group];
    rule.method = method;
    cluster_inject(w->c, &rule);
    return cluster_last_fault(w->c);
}

// Calls of other groups fail at once, or a coordinator loses its log.
static void draw_partition(struct world *w)
{
    unsigned group = below(w, w->groups);
    unsigned other = group + 1 + below(w, w->groups - 1);
    if (other >= w->groups)
        other -= w->groups;
    if (below(w, 2) == 0)
        cluster_partition(w->c, groups[other], groups[group], CUT_REFUSE);
    else
        cluster_partition(w->c, firsts[group], groups[group], CUT_SILENT);
}

// The second wave's Prepares carry low-water marks to participants that still
// lack decisions of the first.
static void run_round(struct world *w)
{
    unsigned of_prepare[GROUPS_MAX] = {};
    for (unsigned group = 0; group < w->groups; group++) {
        of_prepare[group] = draw_rule(w, group, "Groups.Prepare");
        draw_rule(w, group, "Groups.Finish");
    }
    for (int client = 0; client < WAVE; client++)
        draw_transaction(w, client);
    int ticks = below(w, 5) == 0 ? 4 * BRIEF : 2;
    cluster_wait_ticks(w->c, ticks);
    if (below(w, 2) == 0)
        draw_partition(w);
    for (unsigned group = 0; group < w->groups; group++)
        cluster_undo(w->c, of_prepare[group]);
    ticks = below(w, 8) == 0 ? LONG : 2 * BRIEF;
    cluster_wait_ticks(w->c, ticks);
    if (below(w, 2) == 0) // decisions are under way by now
        draw_partition(w);
    for (int client = WAVE; client < CLIENTS; client++)
        draw_transaction(w, client);
    cluster_wait_ticks(w->c, BRIEF);
    cluster_clear(w->c);
    cluster_heal(w->c);
    for (int client = 0; client < CLIENTS; client++)
        await_outcome(w, client);
    read_back(w);
}

static void participants_have_different_faults(struct cluster *c)
{
    struct world w = {.c = c};
    w.groups = below(&w, 3) == 0 ? 4 : 3;
    begin(&w);
    w.recorder =
        recorder_begin(c, "the transactions are not strictly serializable");
    cluster_judge_first(c, recorder_judge_so_far, w.recorder);
    for (int round = 0; round < (world_is_simulated() ? ROUNDS : 1); round++)
        run_round(&w);
    cluster_judge_first(c, NULL, NULL);
    recorder_end(w.recorder);
}

// --- The registry ----------------------------------------------------------

static const struct cluster_test tests[] = {
    CLUSTER_TEST("T3", 60, MASTERS " " SERVERS " adm k1 k2 k3 k4 k5 k6", "3.4",
                 0, GRADED_SAFETY, "participants have different faults",
                 participants_have_different_faults,
                 "Transactions are serializable, whichever group coordinates "
                 "and whatever happens to each Prepare and Finish.",
                 .load = true, .published_seeds = 14),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "txn mixed", &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
