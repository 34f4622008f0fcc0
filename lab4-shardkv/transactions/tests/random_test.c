// Applies random log entries to three groups, with a plain map as the model: a
// transaction must read the values that the map has at its decision, and then
// updates the map. Messages come late and twice, coordinators give up, and
// shards move. An answer or a value that the map rules out is a wrong answer.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/kv/sessions.h"
#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/check/rule.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/tests/points.h"
#include "lab4-shardkv/transactions/tests/story.h"

enum {
    RUNS = 40,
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

// What a run uses. Each scope includes the earlier ones, and is one part.
static enum scope { ONE_GROUP, SEVERAL_GROUPS, LATE_MESSAGES_AND_MOVES } scope;

static struct random rng;

static unsigned below(unsigned n)
{
    return (unsigned)random_below(&rng, n);
}

#define fail_answer(...) (unit_answers_begin(), ck_abort_msg(__VA_ARGS__))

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
    for (size_t i = 0; i < txn->n_ops; i++)
        keys |= 1U << key_of(txn->ops[i]);
    return keys;
}

// Fails the test unless both are the same: "", or "=" and a value.
static void expect_value(unsigned key, const char *is, const char *should)
{
    if (strcmp(is, should) != 0)
        fail_answer("a read of key %u gets %s; expected %s%s", key,
                    is[0] == '\0' ? "no value" : is + 1,
                    should[0] == '\0' ? "none" : should + 1, story_of(key));
}

// As in the map; valid until the next call.
static const char *text_of(const Txn__Found *found)
{
    static char text[TEXT];
    text[0] = '\0';
    if (found->found)
        snprintf(text, sizeof text, "=%.*s", (int)found->value.len,
                 found->value.len > 0 ? (const char *)found->value.data : "");
    return text;
}

static void expect_in_map(const Txn__Operation *op, const Txn__Found *found)
{
    expect_value(key_of(op), text_of(found), map[key_of(op)]);
}

static bool holds(const Txn__Operation *op)
{
    const char *value = map[key_of(op)];
    if (op->condition == TXN__OPERATION__CONDITION__ABSENT)
        return value[0] == '\0';
    return op->condition == TXN__OPERATION__CONDITION__NONE ||
           (value[0] != '\0' &&
            slice_equal(slice_text(value + 1),
                        slice_of(op->expected.data, op->expected.len)));
}

static void write_to_map(const Txn__Transaction *txn)
{
    for (size_t i = 0; i < txn->n_ops; i++)
        if (txn->ops[i]->writes)
            snprintf(map[key_of(txn->ops[i])], TEXT, "=%.*s",
                     (int)txn->ops[i]->value.len,
                     txn->ops[i]->value.len > 0
                         ? (const char *)txn->ops[i]->value.data
                         : "");
}

// Whether the values in a final answer are those of the map.
static bool fits_map(const Txn__Transaction *txn, const Txn__Answer *answer)
{
    size_t first = answer->status == TXN__STATUS__FAILED ? answer->refused : 0;
    for (size_t i = 0; i < answer->n_found && first + i < txn->n_ops; i++)
        if (strcmp(text_of(answer->found[i]),
                   map[key_of(txn->ops[first + i])]) != 0)
            return false;
    return true;
}

// Adds each value of a wrong answer to the story.
static void tell_values(const Txn__Transaction *txn, const Txn__Answer *answer)
{
    for (size_t i = 0; i < txn->n_ops; i++) {
        unsigned key = key_of(txn->ops[i]);
        const char *found = text_of(answer->found[i]);
        story_step(ALL_KEYS, "found[%zu], for key %u of group %d, is %s%s", i,
                   key, (int)txn->ops[i]->gid,
                   found[0] == '\0'   ? "no value"
                   : found[1] == '\0' ? "empty"
                                      : found + 1,
                   strcmp(found, map[key]) == 0 ? " (right)" : " (wrong)");
    }
}

// Checks a new decision against the map, and applies its writes.
static void check_with_map(const Txn__Transaction *txn,
                           const Txn__Answer *answer)
{
    if (answer->status == TXN__STATUS__FAILED) {
        const Txn__Operation *op = txn->ops[answer->refused];
        expect_in_map(op, answer->found[0]);
        if (holds(op))
            fail_answer("a true condition was refused. The last steps "
                        "of key %u:%s",
                        key_of(op), story_of(key_of(op)));
        return;
    }
    expect_enum(shown_status, answer->status, TXN__STATUS__OK,
                "a decision that is not FAILED");
    unit_answers_begin();
    expect_eq(answer->n_found, txn->n_ops,
              "n_found in the answer to a committed transaction");
    unit_answers_end();
    if (!fits_map(txn, answer))
        tell_values(txn, answer);
    for (size_t i = 0; i < txn->n_ops; i++) {
        expect_in_map(txn->ops[i], answer->found[i]);
        if (!holds(txn->ops[i]))
            fail_answer("a false condition was accepted. The last "
                        "steps of key %u:%s",
                        key_of(txn->ops[i]), story_of(key_of(txn->ops[i])));
    }
    write_to_map(txn);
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
    char ops[TEXT]; // "": idle
    unsigned session;
    uint64_t sequence;
    unsigned keys;   // a bit for each
    unsigned lowest; // its lowest shard, which holds the session
    unsigned first;  // its first Begin entry
    unsigned entry;  // its latest Begin entry
    unsigned begun;  // its latest Begin answered YES, or 0
    unsigned votes[GROUPS + 1];
    unsigned decided; // the entry with its final answer, or 0
};

static struct actor actors[CLIENTS];
static unsigned who[ENTRIES]; // for a Begin entry: its client's index + 1
static uint64_t sequences[CLIENTS][SHARDS];
static unsigned old[OLD]; // entries that were answered YES
static unsigned n_old;
static struct actor past[OLD]; // transactions whose clients have their answers
static unsigned n_past;
static struct {
    unsigned commits;
    unsigned refusals;
    unsigned losses;
    unsigned waits;
} had;

static bool may_add(const struct actor *a, unsigned key)
{
    const char *owners = configs[newest];
    if ((a->keys >> key & 1) != 0)
        return false;
    return scope != ONE_GROUP || a->keys == 0 ||
           owners[key % SHARDS] == owners[a->lowest];
}

static void draw_ops(struct actor *a, unsigned name)
{
    static unsigned values;
    a->lowest = SHARDS;
    size_t size = 0;
    for (unsigned i = 1 + below(4); i > 0; i--) {
        unsigned key = below(KEYS);
        if (!may_add(a, key))
            continue;
        a->keys |= 1U << key;
        a->lowest = key % SHARDS < a->lowest ? key % SHARDS : a->lowest;
        size += (size_t)snprintf(a->ops + size, TEXT - size, "%s%u",
                                 size > 0 ? " " : "", key);
        if (below(6) == 0) { // a condition; most of them hold now
            bool is_there = map[key][0] != '\0' && below(8) > 0;
            size += (size_t)snprintf(a->ops + size, TEXT - size, "%s%s",
                                     is_there ? ":" : "!",
                                     is_there ? map[key] + 1 : "");
        }
        if (below(20) == 0) // an empty value
            size += (size_t)snprintf(a->ops + size, TEXT - size, "=");
        else if (below(5) < 3)
            size += (size_t)snprintf(a->ops + size, TEXT - size, "=%u.%u", name,
                                     ++values);
    }
}

static void submit(unsigned i)
{
    struct actor *a = &actors[i];
    story_step(a->keys, "client %u runs \"%s\"", i, a->ops);
    a->entry = begin_again(a->begun, a->session, a->sequence, a->ops);
    story_result(status_of(a->entry));
    a->first = a->first > 0 ? a->first : a->entry;
    who[a->entry] = i + 1;
}

static void check(const struct actor *a, const Txn__Answer *answer)
{
    Txn__Transaction *txn = parse_ops(a->ops);
    check_with_map(txn, answer);
    txn__transaction__free_unpacked(txn, NULL);
}

// `is_vote`: votes decided it, so a FAILED reflects an earlier map.
static void end_transaction(struct actor *a, unsigned entry, bool is_vote)
{
    const Txn__Answer *answer = answer_of(entry);
    if (!is_vote || answer->status == TXN__STATUS__OK)
        check(a, answer);
    had.commits += answer->status == TXN__STATUS__OK;
    had.refusals += answer->status == TXN__STATUS__FAILED;
    a->decided = entry;
}

// The client that waits for the entry's answer. NULL: there is no answer, it is
// a vote, or it belongs to an earlier transaction.
static struct actor *actor_of(unsigned entry)
{
    if (who[entry] == 0 || answer_of(entry) == NULL)
        return NULL;
    struct actor *a = &actors[who[entry] - 1];
    return a->ops[0] == '\0' || entry < a->first ? NULL : a;
}

// Handles an entry's answer, which came at once or after a later entry. Returns
// true for a new decision, which is left to the caller.
static bool note(unsigned entry)
{
    struct actor *a = actor_of(entry);
    if (a == NULL)
        return false;
    Txn__Status status = answer_of(entry)->status;
    had.waits += status == TXN__STATUS__WAIT;
    if (status == TXN__STATUS__YES) {
        a->begun = entry;
        memset(a->votes, 0, sizeof a->votes); // they were for another number
        old[n_old++ % OLD] = entry;
    }
    if (a->decided != 0 ||
        (status != TXN__STATUS__OK && status != TXN__STATUS__FAILED))
        return false;
    a->decided = entry;
    return true;
}

static void swap(unsigned *a, unsigned *b)
{
    unsigned first = *a;
    *a = *b;
    *b = first;
}

// The decisions of one entry need not be answered in the order in which they
// were made. Puts them into an order that fits the map, if there is one.
static bool find_order(unsigned *entries, size_t count)
{
    char before[KEYS][TEXT];
    memcpy(before, map, sizeof map);
    bool fits = count == 0;
    for (size_t i = 0; i < count && !fits; i++) {
        swap(&entries[0], &entries[i]);
        const Txn__Answer *answer = answer_of(entries[0]);
        Txn__Transaction *txn = parse_ops(actors[who[entries[0]] - 1].ops);
        fits = fits_map(txn, answer);
        if (answer->status == TXN__STATUS__OK)
            write_to_map(txn);
        fits = fits && find_order(entries + 1, count - 1);
        txn__transaction__free_unpacked(txn, NULL);
        memcpy(map, before, sizeof map);
        if (!fits)
            swap(&entries[0], &entries[i]);
    }
    return fits;
}

// Handles all answers that an entry caused. 0: not a client's entry.
static void note_all(unsigned entry)
{
    unsigned later[WOKEN_MAX];
    size_t count = woken(later);
    unsigned decisions[CLIENTS];
    size_t decided = 0;
    bool is_later = false;
    for (size_t i = 0; i < count; i++)
        is_later = is_later || later[i] == entry;
    if (entry > 0 && !is_later && note(entry))
        decisions[decided++] = entry;
    for (size_t i = 0; i < count; i++) {
        if (who[later[i]] > 0) {
            story_step(actors[who[later[i]] - 1].keys,
                       "client %u has waited, and gets %s", who[later[i]] - 1,
                       status_of(later[i]));
        }
        if (note(later[i]))
            decisions[decided++] = later[i];
    }
    if (decided > 1)
        find_order(decisions, decided);
    for (size_t i = 0; i < decided; i++)
        end_transaction(&actors[who[decisions[i]] - 1], decisions[i], false);
}

static void decide(struct actor *a)
{
    bool gives_up = below(20) == 0;
    story_step(a->keys, "the coordinator group of \"%s\" %s", a->ops,
               gives_up ? "gives up" : "decides");
    unsigned entry =
        gives_up ? give_up(a->begun) : decide_by(a->begun, a->votes);
    if (entry == 0) { // votes are missing
        story_drop();
        return;
    }
    story_result(status_of(entry));
    const Txn__Answer *answer = answer_of(entry);
    if (answer->status != TXN__STATUS__OVER)
        end_transaction(a, entry, true);
    note_all(0);
    if (answer->status == TXN__STATUS__OVER) {
        had.losses++;
        submit((unsigned)(a - actors));
        note_all(a->entry);
    }
}

// The same entry may have let other transactions run, before or after the vote.
static void check_refusal(const struct actor *a, const Txn__Answer *vote)
{
    Txn__Transaction *txn = parse_ops(a->ops);
    if (!fits_map(txn, vote))
        note_all(0);
    check_with_map(txn, vote);
    txn__transaction__free_unpacked(txn, NULL);
}

// Asks a participant for its vote, and decides if that is possible.
static void coordinate(struct actor *a)
{
    const Txn__Answer *begun = answer_of(a->begun);
    uint64_t gid = 1 + below(GROUPS);
    if (ops_group(begun->txn, gid) != NULL && gid != begun->number->gid) {
        story_step(a->keys, "group %d gets Prepare of \"%s\"", (int)gid,
                   a->ops);
        a->votes[gid] = prepare(gid, a->begun);
        story_result(status_of(a->votes[gid]));
        const Txn__Answer *vote = answer_of(a->votes[gid]);
        if (vote->status == TXN__STATUS__FAILED)
            check_refusal(a, vote);
    }
    note_all(0);
    decide(a);
}

static bool have_same_values(const Txn__Answer *a, const Txn__Answer *b)
{
    bool same = a->n_found == b->n_found && a->refused == b->refused;
    for (size_t i = 0; same && i < a->n_found; i++) {
        const Txn__Found *x = a->found[i];
        const Txn__Found *y = b->found[i];
        same = x->found == y->found &&
               slice_equal(slice_of(x->value.data, x->value.len),
                           slice_of(y->value.data, y->value.len));
    }
    return same;
}

// The Begin of a transaction that has its final answer arrives again.
static void repeat(const struct actor *a)
{
    const Txn__Answer *first = answer_of(a->decided);
    story_step(a->keys, "a duplicate of \"%s\" arrives", a->ops);
    unsigned entry = begin(a->session, a->sequence, a->ops);
    story_result(status_of(entry));
    const Txn__Answer *again = answer_of(entry);
    bool is_evaluated = again != NULL && (ops_is_final(again) ||
                                          again->status == TXN__STATUS__YES);
    unsigned key = (unsigned)__builtin_ctz(a->keys);
    if (is_evaluated && ops_is_final(first) &&
        (again->status != first->status || !have_same_values(again, first)))
        fail_answer("\"%s\" was answered with %s, and its duplicate gets %s. "
                    "The last steps of key %u:%s",
                    a->ops, status_of(a->decided),
                    again->status != first->status ? status_of(entry)
                                                   : "other values",
                    key, story_of(key));
    note_all(0);
}

// So many other clients write that all sessions expire. A duplicate of a
// session's first transaction would look new (sessions.h); no other one does.
static void repeat_after_expiry(void)
{
    for (unsigned shard = 0; shard < SHARDS; shard++) {
        struct slice key = slice_text(key_name(shard));
        Kv__Operation op = KV__OPERATION__INIT;
        op.kind = KV__KIND__PUT;
        op.key = (ProtobufCBinaryData){key.size, (uint8_t *)key.data};
        op.sequence = 1;
        for (unsigned i = 1; i <= SESSIONS_MAX; i++) {
            Kv__Answer answer;
            op.client = CLIENTS * SHARDS + i;
            shards_client(groups[configs[newest][shard] - '0'], &op, &answer);
        }
    }
    story_step(ALL_KEYS, "all sessions expire");
    for (unsigned i = 0; i < n_past && i < OLD; i++)
        if (past[i].sequence > 1)
            repeat(&past[i]);
}

// An old Begin arrives, or the Decide of a second coordinator.
static void step_past(void)
{
    if (n_past == 0)
        return;
    const struct actor *a = &past[below(n_past < OLD ? n_past : OLD)];
    if (a->begun == 0 || below(2) == 0) {
        repeat(a);
        return;
    }
    story_step(a->keys, "a second Decide of \"%s\" arrives", a->ops);
    if (below(2) == 0)
        give_up(a->begun);
    else
        decide_by(a->begun, a->votes);
    note_all(0);
}

static void step_client(unsigned i, bool may_begin)
{
    struct actor *a = &actors[i];
    if (a->ops[0] == '\0') {
        if (!may_begin)
            return;
        *a = (struct actor){.ops = ""};
        draw_ops(a, i);
        a->session = i * SHARDS + a->lowest + 1; // one for each shard: K3
        a->sequence = ++sequences[i][a->lowest];
        submit(i);
        note_all(a->entry);
    } else if (a->decided != 0 && below(4) == 0) { // the answer was lost
        repeat(a);
    } else if (a->decided != 0) {
        past[n_past++ % OLD] = *a;
        a->ops[0] = '\0';
    } else if (a->begun == 0 || below(20) == 0) {
        submit(i); // it was refused, or asks another server
        note_all(a->entry);
    } else {
        coordinate(a);
    }
}

// --- Groups ----------------------------------------------------------------

static void apply_ending(uint64_t coord, uint64_t low_water_mark,
                         Txn__Ending *ending)
{
    Txn__FinishRequest finish = TXN__FINISH_REQUEST__INIT;
    finish.coordinator_gid = coord;
    finish.low_water_mark = low_water_mark;
    finish.endings = &ending;
    finish.n_endings = 1;
    txns_finish(shards_txns(groups[ending->gid]), &finish);
}

// A coordinator group sends a participant the end of a transaction, and may get
// its answer.
static void step_end(uint64_t coord, bool is_heard)
{
    struct txns *t = shards_txns(groups[coord]);
    const Txn__State *state = txns_state(t);
    if (state->n_decisions == 0)
        return;
    const Txn__Decision *decision =
        state->decisions[below((unsigned)state->n_decisions)];
    const Txn__Transaction *txn = decision->txn;
    uint64_t gid = txn->groups[below((unsigned)txn->n_groups)]->gid;
    Txn__Ending ending = TXN__ENDING__INIT;
    ending.count = decision->number->count;
    ending.gid = gid;
    ending.commit = decision->commit;
    Txn__Ending *list[] = {&ending};
    story_step(keys_of(txn), "group %d gets Finish (%s) from group %d",
               (int)gid, decision->commit ? "commit" : "abort", (int)coord);
    apply_ending(coord, txns_low_water_mark(t), &ending);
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

// As in recovery.c: after OVER, the participant drops its subtransaction.
static void send_wound(uint64_t gid, const Txn__Subtransaction *subtxn)
{
    Txn__Number number = *subtxn->number;
    story_step(keys_of(subtxn->txn), "group %d is asked by group %d to abort",
               (int)number.gid, (int)gid);
    Txn__Answer *answer = txns_wound(shards_txns(groups[number.gid]), &number);
    story_result(answer != NULL ? shown_status((int)answer->status) : "NULL");
    note_all(0);
    if (answer != NULL && answer->status == TXN__STATUS__OVER) {
        Txn__Ending ending = TXN__ENDING__INIT;
        ending.count = number.count;
        ending.gid = gid;
        apply_ending(number.gid, 0, &ending);
        note_all(0);
    }
    txn__answer__free_unpacked(answer, NULL);
}

static void step_wound(uint64_t gid, bool finds_strays)
{
    const Txn__State *state = txns_state(shards_txns(groups[gid]));
    for (size_t i = 0; i < state->n_subtxns; i++) {
        const Txn__Subtransaction *subtxn = state->subtxns[i];
        if (subtxn->wounded || (finds_strays && subtxn->number->gid != gid)) {
            send_wound(gid, subtxn);
            return;
        }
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
        if (actors[i].ops[0] != '\0')
            return false;
    for (uint64_t gid = 1; gid <= GROUPS; gid++) {
        const Txn__State *state = txns_state(shards_txns(groups[gid]));
        if (state->n_subtxns + state->n_decisions > 0 ||
            shards_current(groups[gid])->number < newest ||
            !shards_all_arrived(groups[gid]))
            return false;
    }
    return true;
}

// Lists each group's unfinished transactions. Owned.
static char *list_unfinished(void)
{
    char *left = xstrdup("");
    for (uint64_t gid = 1; gid <= GROUPS; gid++) {
        const struct txns *t = shards_txns(groups[gid]);
        char *subtxns = txns_describe(t);
        char *more = xasprintf(
            "%s\n  group %d, configuration %d of %d, %zu unconfirmed: %s", left,
            (int)gid, (int)shards_current(groups[gid])->number, (int)newest,
            txns_state(t)->n_decisions, subtxns);
        free(subtxns);
        free(left);
        left = more;
    }
    return left;
}

static bool is_stranded; // see check_served_keys; the run ends there

// If a locked key has moved, its new owner serves it without the promised
// write. Returns false if a waiting subtransaction has lost a shard: it cannot
// run.
static bool check_served_keys(uint64_t gid)
{
    bool all = true;
    const Txn__State *state = txns_state(shards_txns(groups[gid]));
    for (size_t i = 0; i < state->n_subtxns; i++) {
        const Txn__Transaction *txn = state->subtxns[i]->txn;
        for (size_t k = 0; k < txn->n_ops; k++) {
            unsigned key = key_of(txn->ops[k]);
            if (txn->ops[k]->gid != gid || serves(gid, key % SHARDS))
                continue;
            all = false;
            if (state->subtxns[i]->held)
                fail_answer("group %d has voted YES on key %u, and has given "
                            "up its shard: the new owner will miss the commit. "
                            "Its last steps:%s",
                            (int)gid, key, story_of(key));
        }
    }
    return all;
}

static void step(bool is_ending)
{
    static uint64_t checked[GROUPS + 1]; // each group's configuration
    static const unsigned kinds[] = {[ONE_GROUP] = 60,
                                     [SEVERAL_GROUPS] = 88,
                                     [LATE_MESSAGES_AND_MOVES] = 100};
    unsigned what = below(kinds[scope]);
    // Without part T3, only a Wound frees what a Prepare locks after an abort.
    bool seeks_strays = !is_ending || scope == SEVERAL_GROUPS;
    uint64_t gid = 1 + below(GROUPS);
    if (what < 3 && !is_ending)
        step_past();
    else if (what < 60)
        step_client(below(CLIENTS), !is_ending);
    else if (what < 80)
        for (int i = 0; i < (is_ending ? 10 : 1); i++)
            step_end(gid, is_ending || below(4) > 0);
    else if (what < 88)
        step_wound(gid, seeks_strays && below(8) == 0);
    else if (what < 96 || is_ending)
        step_config(gid);
    else if (what < 99)
        step_late_prepare();
    else
        make_config();
    for (gid = 1; gid <= GROUPS; gid++) {
        uint64_t number = shards_current(groups[gid])->number;
        if (number != checked[gid] && !check_served_keys(gid))
            is_stranded = true;
        checked[gid] = number;
    }
}

static void run(uint64_t seed)
{
    story_begin();
    random_init(&rng, seed);
    memset(map, 0, sizeof map);
    memset(actors, 0, sizeof actors);
    memset(sequences, 0, sizeof sequences);
    memset(who, 0, sizeof who);
    n_old = n_past = 0;
    newest = 1;
    memcpy(configs[1], "2112", SHARDS);
    scenes_begin();
    unit_scenario_mute(); // story.h picks the steps that matter
    is_stranded = false;
    for (int i = 0; i < STEPS && !is_stranded; i++)
        step(false);
}

// Lets all transactions end, and checks each value. Returns NULL, or those that
// never finish (owned).
static char *come_to_rest(void)
{
    for (int i = 0; !are_at_rest(); i++) {
        if (i == REST_STEPS || is_stranded)
            return list_unfinished();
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
    return NULL;
}

static void run_all(enum scope of_runs, uint64_t seed)
{
    scope = of_runs;
    char *unfinished = NULL; // must not hide a wrong answer in a later run
    for (unsigned i = 0; i < RUNS; i++) {
        run(seed + i);
        if (unfinished == NULL)
            unfinished = come_to_rest();
        if (unfinished == NULL && i == 0)
            repeat_after_expiry();
        scenes_end();
    }
    if (unfinished != NULL)
        ck_abort_msg("transactions never finish:%s", unfinished);
    expect_gt(had.commits, COMMITS, "the number of commits in %d random runs",
              RUNS);
}

static void one_group_is_serializable(void *arg)
{
    run_all(ONE_GROUP, 1);
}

static void several_groups_are_serializable(void *arg)
{
    run_all(SEVERAL_GROUPS, 1);
}

static void transactions_are_serializable(void *arg)
{
    run_all(LATE_MESSAGES_AND_MOVES, random_seed() % 1000000);
    expect_gt(had.refusals, REFUSALS,
              "the number of refusals in %d random runs", RUNS);
    expect_gt(had.losses, LOSSES, "the number of losses in %d random runs",
              RUNS);
    expect_gt(had.waits, WAITS, "the number of waits in %d random runs", RUNS);
    expect_gt(newest, 5, "the number of the last configuration");
}

// --- The registry ----------------------------------------------------------

static const struct graded_test tests[] = {
    WEIGHTED_TEST(
        "T1", "1.2", 1, GRADED_SAFETY,
        "random transactions of one group run once", one_group_is_serializable,
        "Each answer has the right values, and a duplicate gets the same one.",
        .limit_s = 30, .load = true),
    WEIGHTED_TEST("T2", "2.3", 1, GRADED_SAFETY,
                  "random transactions of several groups are atomic",
                  several_groups_are_serializable,
                  "Transactions are serializable, in whatever order groups "
                  "vote, wound and decide.",
                  .limit_s = 30, .load = true),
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
