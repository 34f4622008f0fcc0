// Applies random log entries to three groups, with a plain map as the model: a
// transaction must read the values that the map has at its decision, and then
// updates the map. Messages come late and twice, coordinators give up, and
// shards move.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/tests/points.h"
#include "lab4-shardkv/transactions/tests/story.h"

enum {
    RUNS = 20,
    STEPS = 3000,
    CLIENTS = 6,
    CONFIGS = 40, // at most, in a run
    TEXT = 96,
    ENTRIES = 1 << 16,
    OLD = 64, // transactions whose messages may come late
    REST_STEPS = 20000,
    // Minimum event counts over all runs.
    COMMITS = 50 * RUNS,
    REFUSALS = 2 * RUNS,
    LOSSES = 2 * RUNS,
    WAITS = 10 * RUNS,
};

static struct random rng;

static unsigned below(unsigned n)
{
    return (unsigned)random_below(&rng, n);
}

// --- The map ---------------------------------------------------------------

static char map[KEYS][TEXT]; // "": no such key; else "=" and the value

static unsigned key_of(const Txn__Operation *op)
{
    unsigned key = 0;
    while (strlen(key_name(key)) != op->key.len ||
           memcmp(key_name(key), op->key.data, op->key.len) != 0)
        key++; // ends: the test chose the key
    return key;
}

static unsigned keys_of(const Txn__Transaction *txn)
{
    unsigned keys = 0;
    for (size_t i = 0; i < txn->n_acts; i++)
        keys |= 1U << key_of(txn->acts[i]);
    return keys;
}

// Fails the test unless both are the same: "", or "=" and a value.
static void expect_value(unsigned key, const char *is, const char *should)
{
    if (strcmp(is, should) != 0)
        ck_abort_msg("key %u (%s) has %s, and should have %s. Its last "
                     "steps:%s",
                     key, key_name(key), is[0] == '\0' ? "no value" : is + 1,
                     should[0] == '\0' ? "none" : should + 1, story_of(key));
}

static void expect_in_map(const Txn__Operation *op, const Txn__Found *found)
{
    char text[TEXT] = "";
    if (found->found)
        snprintf(text, sizeof text, "=%.*s", (int)found->value.len,
                 (const char *)found->value.data);
    expect_value(key_of(op), text, map[key_of(op)]);
}

static bool holds(const Txn__Operation *op)
{
    const char *value = map[key_of(op)];
    if (op->condition == TXN__OPERATION__CONDITION__ABSENT)
        return value[0] == '\0';
    return op->condition == TXN__OPERATION__CONDITION__NONE ||
           (value[0] != '\0' && strlen(value + 1) == op->expected.len &&
            memcmp(value + 1, op->expected.data, op->expected.len) == 0);
}

// Checks a new decision against the map, and applies its writes.
static void check_with_map(const Txn__Transaction *txn,
                           const Txn__Answer *answer)
{
    if (answer->status == TXN__STATUS__FAILED) {
        const Txn__Operation *op = txn->acts[answer->refused];
        expect_in_map(op, answer->found[0]);
        if (holds(op))
            ck_abort_msg("a true condition was refused. The last steps "
                         "of key %u:%s",
                         key_of(op), story_of(key_of(op)));
        return;
    }
    expect_enum(shown_status, answer->status, TXN__STATUS__OK,
                "a decision that is not FAILED");
    expect_eq(answer->n_found, txn->n_acts,
              "n_found in the answer to a committed transaction");
    for (size_t i = 0; i < txn->n_acts; i++) {
        expect_in_map(txn->acts[i], answer->found[i]);
        if (!holds(txn->acts[i]))
            ck_abort_msg("a false condition was accepted. The last "
                         "steps of key %u:%s",
                         key_of(txn->acts[i]), story_of(key_of(txn->acts[i])));
    }
    for (size_t i = 0; i < txn->n_acts; i++)
        if (txn->acts[i]->writes)
            snprintf(map[key_of(txn->acts[i])], TEXT, "=%.*s",
                     (int)txn->acts[i]->value.len,
                     (const char *)txn->acts[i]->value.data);
}

// --- Configurations --------------------------------------------------------

static char configs[CONFIGS + 1][SHARDS + 1];
static uint64_t newest;

static void make_config(void)
{
    if (newest == CONFIGS)
        return;
    memcpy(configs[newest + 1], configs[newest], sizeof configs[0]);
    char owner = (char)('1' + below(GROUPS));
    configs[++newest][below(SHARDS)] = owner;
}

// --- Clients ---------------------------------------------------------------

struct actor {
    char acts[TEXT]; // "": idle
    uint64_t sequence;
    unsigned keys;   // a bit for each
    unsigned lowest; // its lowest shard, which holds the session
    unsigned first;  // its first Begin entry
    unsigned entry;  // its latest Begin entry
    unsigned begun;  // its latest Begin answered YES, or 0
    unsigned votes[GROUPS + 1];
    bool is_decided;
};

static struct actor actors[CLIENTS];
static unsigned who[ENTRIES]; // for a Begin entry: its client's index + 1
static uint64_t sequences[CLIENTS][SHARDS];
static unsigned old[OLD]; // entries that were answered YES
static unsigned n_old;
static struct {
    unsigned commits;
    unsigned refusals;
    unsigned losses;
    unsigned waits;
} had;

static void draw_ops(struct actor *a, unsigned name)
{
    static unsigned values;
    bool used[KEYS] = {false};
    a->lowest = SHARDS;
    size_t size = 0;
    for (unsigned i = 1 + below(3); i > 0; i--) {
        unsigned key = below(KEYS);
        if (used[key])
            continue;
        used[key] = true;
        a->keys |= 1U << key;
        a->lowest = key % SHARDS < a->lowest ? key % SHARDS : a->lowest;
        size += (size_t)snprintf(a->acts + size, TEXT - size, "%s%u",
                                 size > 0 ? " " : "", key);
        if (below(6) == 0) { // a condition: it holds now
            bool is_there = map[key][0] != '\0';
            size += (size_t)snprintf(a->acts + size, TEXT - size, "%s%s",
                                     is_there ? ":" : "!",
                                     is_there ? map[key] + 1 : "");
        }
        if (below(5) < 3)
            size += (size_t)snprintf(a->acts + size, TEXT - size, "=%u.%u",
                                     name, ++values);
    }
}

static void submit(unsigned i)
{
    struct actor *a = &actors[i];
    unsigned session = i * SHARDS + a->lowest + 1; // one for each shard: K3
    story_step(a->keys, "client %u runs \"%s\"", i, a->acts);
    a->entry = begin_again(a->begun, session, a->sequence, a->acts);
    story_result(status_of(a->entry));
    a->first = a->first > 0 ? a->first : a->entry;
    who[a->entry] = i + 1;
}

static void check(const struct actor *a, const Txn__Answer *answer)
{
    Txn__Transaction *txn = parse_ops(a->acts);
    check_with_map(txn, answer);
    txn__transaction__free_unpacked(txn, NULL);
}

// `is_vote`: votes decided it, so a FAILED reflects an earlier map.
static void end_transaction(struct actor *a, const Txn__Answer *answer,
                            bool is_vote)
{
    if (!is_vote || answer->status == TXN__STATUS__OK)
        check(a, answer);
    had.commits += answer->status == TXN__STATUS__OK;
    had.refusals += answer->status == TXN__STATUS__FAILED;
    a->is_decided = true;
}

// Handles an entry's answer, which came at once or after a later entry.
static void note(unsigned entry)
{
    if (who[entry] == 0)
        return; // it is a vote
    struct actor *a = &actors[who[entry] - 1];
    const Txn__Answer *answer = answer_of(entry);
    if (a->acts[0] == '\0' || entry < a->first || answer == NULL)
        return; // it belongs to an earlier transaction
    had.waits += answer->status == TXN__STATUS__WAIT;
    if (answer->status == TXN__STATUS__YES) {
        a->begun = entry;
        memset(a->votes, 0, sizeof a->votes); // they were for another number
        old[n_old++ % OLD] = entry;
    } else if (!a->is_decided && (answer->status == TXN__STATUS__OK ||
                                  answer->status == TXN__STATUS__FAILED)) {
        end_transaction(a, answer, false);
    }
}

// Handles all answers that an entry caused, in order. 0: not a client's entry.
static void note_all(unsigned entry)
{
    unsigned later[WOKEN_MAX];
    size_t count = woken(later);
    bool is_later = false;
    for (size_t i = 0; i < count; i++)
        is_later = is_later || later[i] == entry;
    if (entry > 0 && !is_later)
        note(entry);
    for (size_t i = 0; i < count; i++) {
        if (who[later[i]] > 0) {
            story_step(actors[who[later[i]] - 1].keys,
                       "client %u has waited, and gets %s", who[later[i]] - 1,
                       status_of(later[i]));
        }
        note(later[i]);
    }
}

static void decide(struct actor *a)
{
    bool gives_up = below(20) == 0;
    story_step(a->keys, "the coordinator group of client %u %s",
               (unsigned)(a - actors), gives_up ? "gives up" : "decides");
    unsigned entry =
        gives_up ? give_up(a->begun) : decide_by(a->begun, a->votes);
    story_result(entry == 0 ? "too early" : status_of(entry));
    if (entry == 0)
        return;
    const Txn__Answer *answer = answer_of(entry);
    if (answer->status != TXN__STATUS__OVER)
        end_transaction(a, answer, true);
    note_all(0);
    if (answer->status == TXN__STATUS__OVER) {
        had.losses++;
        submit((unsigned)(a - actors));
        note_all(a->entry);
    }
}

// Asks a participant for its vote, and decides if that is possible.
static void coordinate(struct actor *a)
{
    const Txn__Answer *begun = answer_of(a->begun);
    uint64_t gid = 1 + below(GROUPS);
    if (ops_group(begun->txn, gid) != NULL && gid != begun->number->gid) {
        story_step(a->keys, "group %d gets Prepare for client %u", (int)gid,
                   (unsigned)(a - actors));
        a->votes[gid] = prepare(gid, a->begun);
        story_result(status_of(a->votes[gid]));
        const Txn__Answer *vote = answer_of(a->votes[gid]);
        if (vote->status == TXN__STATUS__FAILED)
            check(a, vote);
    }
    note_all(0);
    decide(a);
}

static void step_client(unsigned i, bool may_begin)
{
    struct actor *a = &actors[i];
    if (a->acts[0] == '\0') {
        if (!may_begin)
            return;
        *a = (struct actor){.acts = ""};
        draw_ops(a, i);
        a->sequence = ++sequences[i][a->lowest];
        submit(i);
        note_all(a->entry);
    } else if (a->is_decided) {
        if (below(4) == 0) // the answer was lost
            submit(i);
        else
            a->acts[0] = '\0';
        note_all(0);
    } else if (a->begun == 0 || below(20) == 0) {
        submit(i); // it was refused, or asks another server
        note_all(a->entry);
    } else {
        coordinate(a);
    }
}

// --- Groups ----------------------------------------------------------------

// A coordinator group sends a participant the end of a transaction, and may get
// its answer.
static void step_end(uint64_t coord, bool is_heard)
{
    struct txns *t = shards_txns(groups[coord]);
    const Txn__State *state = txns_state(t);
    if (state->n_ends == 0)
        return;
    const Txn__End *end = state->ends[below((unsigned)state->n_ends)];
    const Txn__Transaction *txn = end->txn;
    uint64_t gid = txn->groups[below((unsigned)txn->n_groups)]->gid;
    Txn__Ending ending = TXN__ENDING__INIT;
    ending.count = end->number->count;
    ending.gid = gid;
    ending.commit = end->commit;
    Txn__Ending *list[] = {&ending};
    Txn__FinishRequest finish = TXN__FINISH_REQUEST__INIT;
    finish.home = coord;
    finish.low = txns_low(t);
    finish.endings = list;
    finish.n_endings = 1;
    story_step(keys_of(txn), "group %d gets Finish (%s) from group %d",
               (int)gid, end->commit ? "commit" : "abort", (int)coord);
    txns_finish(shards_txns(groups[gid]), &finish);
    Txn__Confirm confirm = TXN__CONFIRM__INIT;
    confirm.endings = list;
    confirm.n_endings = 1;
    if (is_heard)
        txns_confirm(t, &confirm);
    note_all(0);
}

static void step_config(uint64_t gid)
{
    uint64_t next = shards_current(groups[gid])->number + 1;
    if (next <= newest) {
        story_step(ALL_KEYS, "group %d is offered the owners %s", (int)gid,
                   configs[next]);
        story_result(adopt(gid, next, configs[next]) ? "taken" : "refused");
    }
    fetch(gid);
    know(configs[newest]);
    note_all(0);
}

static void step_wound(uint64_t gid)
{
    const Txn__State *state = txns_state(shards_txns(groups[gid]));
    for (size_t i = 0; i < state->n_parts; i++)
        if (state->parts[i]->wounded) {
            Txn__Number number = *state->parts[i]->number;
            story_step(keys_of(state->parts[i]->txn),
                       "group %d is asked by group %d to abort",
                       (int)number.gid, (int)gid);
            txn__answer__free_unpacked(
                txns_wound(shards_txns(groups[number.gid]), &number), NULL);
            note_all(0);
            return;
        }
}

static void step_late_prepare(void)
{
    if (n_old == 0)
        return;
    unsigned begun = old[below(n_old < OLD ? n_old : OLD)];
    const Txn__Answer *answer = answer_of(begun);
    const Txn__Transaction *txn = answer->txn;
    uint64_t gid = txn->groups[below((unsigned)txn->n_groups)]->gid;
    if (gid != answer->number->gid) {
        story_step(keys_of(txn), "group %d gets an old Prepare", (int)gid);
        story_result(status_of(prepare(gid, begun)));
    }
    note_all(0);
}

static bool are_at_rest(void)
{
    for (unsigned i = 0; i < CLIENTS; i++)
        if (actors[i].acts[0] != '\0')
            return false;
    for (uint64_t gid = 1; gid <= GROUPS; gid++) {
        const Txn__State *state = txns_state(shards_txns(groups[gid]));
        if (state->n_parts + state->n_ends > 0 ||
            shards_current(groups[gid])->number < newest ||
            !shards_all_arrived(groups[gid]))
            return false;
    }
    return true;
}

// Fails the test, and lists each group's unfinished transactions.
_Noreturn static void fail_to_rest(void)
{
    char *left = xstrdup("");
    for (uint64_t gid = 1; gid <= GROUPS; gid++) {
        const struct txns *t = shards_txns(groups[gid]);
        char *parts = txns_describe(t);
        char *more = xasprintf(
            "%s\n  group %d, configuration %d of %d, %zu unconfirmed: %s", left,
            (int)gid, (int)shards_current(groups[gid])->number, (int)newest,
            txns_state(t)->n_ends, parts);
        free(parts);
        free(left);
        left = more;
    }
    ck_abort_msg("transactions never finish:%s", left);
}

static void step(bool is_ending)
{
    unsigned what = below(100);
    uint64_t gid = 1 + below(GROUPS);
    if (what < 60)
        step_client(below(CLIENTS), !is_ending);
    else if (what < 80)
        for (int i = 0; i < (is_ending ? 10 : 1); i++)
            step_end(gid, is_ending || below(4) > 0);
    else if (what < 88)
        step_wound(gid);
    else if (what < 96 || is_ending)
        step_config(gid);
    else if (what < 99)
        step_late_prepare();
    else
        make_config();
}

static void run(uint64_t seed)
{
    story_begin();
    random_init(&rng, seed);
    memset(map, 0, sizeof map);
    memset(actors, 0, sizeof actors);
    memset(sequences, 0, sizeof sequences);
    memset(who, 0, sizeof who);
    n_old = 0;
    newest = 1;
    memcpy(configs[1], "2112", SHARDS);
    scenes_begin();
    unit_scenario_mute(); // story.h picks the steps that matter
    for (int i = 0; i < STEPS; i++)
        step(false);
    for (int i = 0; !are_at_rest(); i++) {
        if (i == REST_STEPS)
            fail_to_rest();
        step(true);
    }
    for (unsigned key = 0; key < KEYS; key++) {
        const char *value =
            value_at((uint64_t)(configs[newest][key % SHARDS] - '0'), key);
        char text[TEXT] = "";
        if (value != NULL)
            snprintf(text, sizeof text, "=%s", value);
        expect_value(key, text, map[key]);
    }
    scenes_end();
}

static void transactions_are_serializable(void *arg)
{
    uint64_t seed = random_seed() % 1000000;
    for (unsigned i = 0; i < RUNS; i++)
        run(seed + i);
    expect_gt(had.commits, COMMITS, "the number of commits in %d random runs",
              RUNS);
    expect_gt(had.refusals, REFUSALS,
              "the number of refusals in %d random runs", RUNS);
    expect_gt(had.losses, LOSSES, "the number of losses in %d random runs",
              RUNS);
    expect_gt(had.waits, WAITS, "the number of waits in %d random runs", RUNS);
    expect_gt(newest, 5, "the number of the last configuration");
}

// --- The registry ----------------------------------------------------------

static const struct graded_test tests[] = {
    WEIGHTED_TEST("T3", "3.4", 1, GRADED_SAFETY,
                  "transactions are serializable",
                  transactions_are_serializable,
                  "Transactions are serializable in any order of messages.",
                  .limit_s = 30),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "txn random", tests,
                       sizeof tests / sizeof tests[0]);
}
