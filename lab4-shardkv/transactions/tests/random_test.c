// Tests the core of transactions against a model, in random orders of events.
//
// A *run* applies thousands of random *steps* to the three groups of scenes.h.
// In each step, a client or a group does one thing, such as sending a Prepare.
// Messages come late and twice, coordinators give up, and shards move.
//
// The *model* is a plain array of values. A transaction must read the values
// that the model has at its decision, and then updates the model. After its
// random steps, each run lets all transactions finish, and compares every key.
// A failure shows the last steps of the key in question (story.h).
//
// There are no servers. A function of scenes.h, such as prepare, applies one
// log entry and returns its number, and answer_of(number) is its answer. A
// transaction's operations are text: "1:x=a 3" writes "a" to key 1 if its value
// is "x", and reads key 3.
//
// A transaction begins at its *coordinator group*. If it needs no other group,
// the answer is final (OK or FAILED), at once or after a WAIT for locks.
// Otherwise it makes an *attempt*, and the test sends each of its messages:
//
//     send_begin   the coordinator group locks its keys, and answers YES
//     coordinate   another group, a *participant*, gets a Prepare and votes
//     decide       the coordinator group commits, or aborts for a new attempt
//     step_finish  a participant gets the decision in a Finish
//     step_wound   a group asks to abort an attempt that blocks an older one
//
// Read from the bottom: run_all calls run and drain, which both call step.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/kv/sessions.h"
#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/check/rule.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/tests/points.h"
#include "lab4-shardkv/transactions/tests/story.h"

enum {
    RUNS = 40,
    STEPS_PER_RUN = 3000,
    CLIENTS = 6,
    CONFIGS_MAX = 40, // in a run
    TEXT_MAX = 96,
    ENTRIES_MAX = 1 << 16,
    HISTORY_MAX = 64, // transactions whose messages may come late
    DRAIN_STEPS_MAX = 20000,
    // All runs together must exceed these counts, or they have tested little.
    COMMITS_MIN = 50 * RUNS,
    REFUSALS_MIN = 2 * RUNS,
    ABORTS_MIN = 2 * RUNS,
    WAITS_MIN = 10 * RUNS,
};

// A step draws a number, and does the first thing whose limit is above it. For
// example, 3 to 59 make a client act, and 60 to 79 send a Finish.
enum {
    LATE_REQUEST_LIMIT = 3,
    CLIENT_LIMIT = 60,
    FINISH_LIMIT = 80,
    WOUND_LIMIT = 88,
    ADOPT_LIMIT = 96,
    LATE_PREPARE_LIMIT = 99,
};

// The features that a run uses: those of part T1, T2 or T3 of the assignment.
// Steps draw their numbers below the scope's value. So ONE_GROUP draws 0 to 59,
// and never sends a Finish or anything after it in the list above.
static enum scope {
    ONE_GROUP = CLIENT_LIMIT,
    SEVERAL_GROUPS = WOUND_LIMIT,
    LATE_MESSAGES_AND_MOVES = 100, // the last number adds a configuration
} scope;

static struct random rng;

static unsigned below(unsigned n)
{
    return (unsigned)random_below(&rng, n);
}

// Fails the test for a wrong answer, which the grading treats as more serious
// than a missing one.
#define fail_answer(...) (unit_answers_begin(), ck_abort_msg(__VA_ARGS__))

// --- The model -------------------------------------------------------------

// Each key's value after a "=", or "" if the key is absent. So "=a" is the
// value "a", and "=" is an empty value, which differs from a missing one.
static char model[KEYS][TEXT_MAX];

// Returns the number, from 0 to KEYS - 1, of the operation's key.
static unsigned key_of(const Txn__Operation *op)
{
    unsigned key = 0;
    while (strlen(key_name(key)) != op->key.len ||
           memcmp(key_name(key), op->key.data, op->key.len) != 0)
        key++; // ends: the test chose the key
    return key;
}

// Returns the transaction's keys as a set, in which bit k stands for key k.
static unsigned keys_of(const Txn__Transaction *txn)
{
    unsigned keys = 0;
    for (size_t i = 0; i < txn->n_ops; i++)
        keys |= 1U << key_of(txn->ops[i]);
    return keys;
}

// Fails the test unless two values in the model's notation are equal.
static void expect_value(unsigned key, const char *got, const char *wanted)
{
    if (strcmp(got, wanted) != 0)
        fail_answer("a read of key %u gets %s; expected %s%s", key,
                    got[0] == '\0' ? "no value" : got + 1,
                    wanted[0] == '\0' ? "none" : wanted + 1, story_of(key));
}

// Returns a value in the model's notation. It is valid until the next call.
static const char *text_of(const Txn__Found *found)
{
    static char text[TEXT_MAX];
    text[0] = '\0';
    if (found->found)
        snprintf(text, sizeof text, "=%.*s", (int)found->value.len,
                 found->value.len > 0 ? (const char *)found->value.data : "");
    return text;
}

static void expect_in_model(const Txn__Operation *op, const Txn__Found *found)
{
    expect_value(key_of(op), text_of(found), model[key_of(op)]);
}

static bool condition_holds(const Txn__Operation *op)
{
    const char *value = model[key_of(op)];
    if (op->condition == TXN__OPERATION__CONDITION__ABSENT)
        return value[0] == '\0';
    return op->condition == TXN__OPERATION__CONDITION__NONE ||
           (value[0] != '\0' &&
            slice_equal(slice_text(value + 1),
                        slice_of(op->expected.data, op->expected.len)));
}

static void write_to_model(const Txn__Transaction *txn)
{
    for (size_t i = 0; i < txn->n_ops; i++) {
        const Txn__Found written = {.found = true, .value = txn->ops[i]->value};
        if (txn->ops[i]->writes)
            memcpy(model[key_of(txn->ops[i])], text_of(&written), TEXT_MAX);
    }
}

// Whether the values in a final answer are those of the model.
static bool fits_model(const Txn__Transaction *txn, const Txn__Answer *answer)
{
    // A FAILED has one value, for the operation at index `refused`. An OK has a
    // value for each operation.
    size_t first = answer->status == TXN__STATUS__FAILED ? answer->refused : 0;
    for (size_t i = 0; i < answer->n_found && first + i < txn->n_ops; i++)
        if (strcmp(text_of(answer->found[i]),
                   model[key_of(txn->ops[first + i])]) != 0)
            return false;
    return true;
}

// Logs each value of a wrong answer as a step, for the failure message.
static void log_values(const Txn__Transaction *txn, const Txn__Answer *answer)
{
    for (size_t i = 0; i < txn->n_ops; i++) {
        unsigned key = key_of(txn->ops[i]);
        const char *found = text_of(answer->found[i]);
        story_step(ALL_KEYS, "found[%zu], for key %u of group %d, is %s%s", i,
                   key, (int)txn->ops[i]->gid,
                   found[0] == '\0'   ? "no value"
                   : found[1] == '\0' ? "empty"
                                      : found + 1,
                   strcmp(found, model[key]) == 0 ? " (right)" : " (wrong)");
    }
}

// Checks a new decision against the model, and applies its writes.
static void check_with_model(const Txn__Transaction *txn,
                             const Txn__Answer *answer)
{
    if (answer->status == TXN__STATUS__FAILED) {
        const Txn__Operation *op = txn->ops[answer->refused];
        expect_in_model(op, answer->found[0]);
        if (condition_holds(op))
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
    if (!fits_model(txn, answer))
        log_values(txn, answer);
    for (size_t i = 0; i < txn->n_ops; i++) {
        expect_in_model(txn->ops[i], answer->found[i]);
        if (!condition_holds(txn->ops[i]))
            fail_answer("a false condition was accepted. The last "
                        "steps of key %u:%s",
                        key_of(txn->ops[i]), story_of(key_of(txn->ops[i])));
    }
    write_to_model(txn);
}

// --- Configurations --------------------------------------------------------

// By configuration number: each shard's gid as a digit, such as "2112".
static char configs[CONFIGS_MAX + 1][SHARDS + 1];
static uint64_t last_config;

// Adds a configuration that gives one random shard to a random group.
static void make_config(void)
{
    if (last_config == CONFIGS_MAX)
        return;
    memcpy(configs[last_config + 1], configs[last_config], sizeof configs[0]);
    char owner = (char)('1' + below(GROUPS));
    configs[++last_config][below(SHARDS)] = owner;
}

// --- Clients ---------------------------------------------------------------

// A client and its current transaction. The test also plays its coordinator.
struct client_state {
    char ops[TEXT_MAX];         // "" while the client has no transaction
    uint64_t sequence;          // the transaction's number in its session
    unsigned session;           // the client id that the transaction carries
    unsigned keys;              // bit k is set if it uses key k
    unsigned lowest;            // its lowest shard, which holds the session
    unsigned first;             // its first Begin entry
    unsigned begun;             // its latest Begin answered YES, or 0
    unsigned votes[GROUPS + 1]; // by gid: the latest Prepare entry, or 0
    unsigned decided;           // the entry with its final answer, or 0
};

static struct client_state clients[CLIENTS];
// For a Begin entry, its client; for other entries, NULL.
static struct client_state *client_of_entry[ENTRIES_MAX];
static uint64_t sequences[CLIENTS][SHARDS]; // the last one of each session
// Two ring buffers, from which late messages are drawn: Begin entries that were
// answered YES, and transactions whose clients have their answers.
static unsigned attempts[HISTORY_MAX];
static unsigned n_attempts;
static struct client_state finished[HISTORY_MAX];
static unsigned n_finished;
static struct {
    unsigned commits;
    unsigned refusals;
    unsigned aborts;
    unsigned waits;
} totals;

// Whether the client's transaction may use this key too. It names each key
// once, and in the scope ONE_GROUP all its keys have the same owner.
static bool may_add(const struct client_state *client, unsigned key)
{
    const char *owners = configs[last_config];
    if ((client->keys >> key & 1) != 0)
        return false;
    return scope != ONE_GROUP || client->keys == 0 ||
           owners[key % SHARDS] == owners[client->lowest];
}

// Draws up to four random operations. Each value that is not empty is unique,
// so a wrong read shows which write it saw: "2.17" is from the client with
// `index` 2, and is the 17th value drawn.
static void draw_ops(struct client_state *client, unsigned index)
{
    static unsigned values;
    client->lowest = SHARDS;
    FILE *ops = fmemopen(client->ops, TEXT_MAX, "w");
    for (unsigned i = 1 + below(4); i > 0; i--) {
        unsigned key = below(KEYS);
        if (!may_add(client, key))
            continue;
        fprintf(ops, "%s%u", client->keys != 0 ? " " : "", key);
        client->keys |= 1U << key;
        if (key % SHARDS < client->lowest)
            client->lowest = key % SHARDS;
        if (below(6) == 0) { // a condition; most of them hold now
            if (model[key][0] != '\0' && below(8) > 0)
                fprintf(ops, ":%s", model[key] + 1);
            else
                fprintf(ops, "!");
        }
        if (below(20) == 0) // an empty value
            fprintf(ops, "=");
        else if (below(5) < 3)
            fprintf(ops, "=%u.%u", index, ++values);
    }
    fclose(ops);
}

// Checks and counts a transaction's final answer. A FAILED from votes is not
// checked here, since the model may have changed after the vote.
static void end_transaction(struct client_state *client, unsigned entry,
                            bool is_by_votes)
{
    const Txn__Answer *answer = answer_of(entry);
    Txn__Transaction *txn = parse_ops(client->ops);
    if (!is_by_votes || answer->status == TXN__STATUS__OK)
        check_with_model(txn, answer);
    txn__transaction__free_unpacked(txn, NULL);
    totals.commits += answer->status == TXN__STATUS__OK;
    totals.refusals += answer->status == TXN__STATUS__FAILED;
    client->decided = entry;
}

// Returns the client that waits for the entry's answer. Returns NULL if the
// entry has no answer, is not a client's Begin, or belongs to an earlier
// transaction.
static struct client_state *waiting_client(unsigned entry)
{
    struct client_state *client = client_of_entry[entry];
    if (client == NULL || answer_of(entry) == NULL)
        return NULL;
    return client->ops[0] == '\0' || entry < client->first ? NULL : client;
}

// Handles an entry's answer, which came at once or after a later entry. Returns
// true if it is the first final answer of its transaction. The caller then
// checks it against the model.
static bool handle_answer(unsigned entry)
{
    struct client_state *client = waiting_client(entry);
    if (client == NULL)
        return false;
    Txn__Status status = answer_of(entry)->status;
    totals.waits += status == TXN__STATUS__WAIT;
    if (status == TXN__STATUS__YES) {
        client->begun = entry;
        // Any earlier votes were for another attempt.
        memset(client->votes, 0, sizeof client->votes);
        attempts[n_attempts++ % HISTORY_MAX] = entry;
    }
    if (client->decided != 0 ||
        (status != TXN__STATUS__OK && status != TXN__STATUS__FAILED))
        return false;
    client->decided = entry;
    return true;
}

static void swap(unsigned *a, unsigned *b)
{
    unsigned first = *a;
    *a = *b;
    *b = first;
}

// One entry may let several transactions run, and their answers need not come
// in that order. Searches by backtracking for an order of `entries` that fits
// the model, and returns whether there is one. Leaves the model unchanged.
static bool find_order(unsigned *entries, size_t count)
{
    char before[KEYS][TEXT_MAX];
    memcpy(before, model, sizeof model);
    bool fits = count == 0;
    for (size_t i = 0; i < count && !fits; i++) {
        swap(&entries[0], &entries[i]);
        const Txn__Answer *answer = answer_of(entries[0]);
        Txn__Transaction *txn = parse_ops(client_of_entry[entries[0]]->ops);
        fits = fits_model(txn, answer);
        if (answer->status == TXN__STATUS__OK)
            write_to_model(txn);
        fits = fits && find_order(entries + 1, count - 1);
        txn__transaction__free_unpacked(txn, NULL);
        memcpy(model, before, sizeof model);
        if (!fits)
            swap(&entries[0], &entries[i]);
    }
    return fits;
}

// Handles all answers that the last entry has caused: its own, and those of the
// entries that it woke. Pass 0 unless that entry is a client's Begin.
static void handle_answers(unsigned entry)
{
    unsigned woken_entries[WOKEN_MAX];
    size_t count = woken(woken_entries);
    unsigned decisions[CLIENTS];
    size_t decided = 0;
    // The entry may be among those that it woke; then handle it just once.
    bool was_woken = false;
    for (size_t i = 0; i < count; i++)
        was_woken = was_woken || woken_entries[i] == entry;
    if (entry > 0 && !was_woken && handle_answer(entry))
        decisions[decided++] = entry;
    for (size_t i = 0; i < count; i++) {
        const struct client_state *client = client_of_entry[woken_entries[i]];
        if (client != NULL)
            story_step(client->keys, "client %td has waited, and gets %s",
                       client - clients, status_of(woken_entries[i]));
        if (handle_answer(woken_entries[i]))
            decisions[decided++] = woken_entries[i];
    }
    // If no order fits, end_transaction reports the wrong value.
    if (decided > 1)
        find_order(decisions, decided);
    for (size_t i = 0; i < decided; i++)
        end_transaction(client_of_entry[decisions[i]], decisions[i], false);
}

// Begins the client's transaction, or retries it with its old timestamp.
static void send_begin(struct client_state *client)
{
    story_step(client->keys, "client %td runs \"%s\"", client - clients,
               client->ops);
    unsigned entry = begin_again(client->begun, client->session,
                                 client->sequence, client->ops);
    story_result(status_of(entry));
    client->first = client->first > 0 ? client->first : entry;
    client_of_entry[entry] = client;
    handle_answers(entry);
}

// Decides the client's attempt if the votes allow it, or aborts it now and
// then, as after a timeout. An aborted transaction begins again.
static void decide(struct client_state *client)
{
    bool gives_up = below(20) == 0;
    story_step(client->keys, "the coordinator group of \"%s\" %s", client->ops,
               gives_up ? "gives up" : "decides");
    unsigned entry = gives_up ? give_up(client->begun)
                              : decide_by(client->begun, client->votes);
    if (entry == 0) { // votes are missing
        story_drop();
        return;
    }
    story_result(status_of(entry));
    const Txn__Answer *answer = answer_of(entry);
    // OVER means that the attempt was aborted, by this entry or by a wound.
    if (answer->status != TXN__STATUS__OVER)
        end_transaction(client, entry, true);
    handle_answers(0);
    if (answer->status == TXN__STATUS__OVER) {
        totals.aborts++;
        send_begin(client);
    }
}

// Checks a vote FAILED. The same entry may have let other transactions run,
// before or after the vote, so the model may have to catch up first.
static void check_refusal(const struct client_state *client,
                          const Txn__Answer *vote)
{
    Txn__Transaction *txn = parse_ops(client->ops);
    if (!fits_model(txn, vote))
        handle_answers(0);
    check_with_model(txn, vote);
    txn__transaction__free_unpacked(txn, NULL);
}

// Asks a participant for its vote, and decides if that is possible.
static void coordinate(struct client_state *client)
{
    const Txn__Answer *begun = answer_of(client->begun);
    uint64_t gid = 1 + below(GROUPS);
    if (ops_group(begun->txn, gid) != NULL && gid != begun->number->gid) {
        story_step(client->keys, "group %d gets Prepare of \"%s\"", (int)gid,
                   client->ops);
        client->votes[gid] = prepare(gid, client->begun);
        story_result(status_of(client->votes[gid]));
        const Txn__Answer *vote = answer_of(client->votes[gid]);
        if (vote->status == TXN__STATUS__FAILED)
            check_refusal(client, vote);
    }
    handle_answers(0);
    decide(client);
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
static void send_duplicate(const struct client_state *client)
{
    const Txn__Answer *first = answer_of(client->decided);
    story_step(client->keys, "a duplicate of \"%s\" arrives", client->ops);
    unsigned entry = begin(client->session, client->sequence, client->ops);
    story_result(status_of(entry));
    const Txn__Answer *again = answer_of(entry);
    // A refusal such as SESSION_EXPIRED is fine. But a final answer has to
    // equal the first one, and a YES would run the transaction again.
    bool is_evaluated = again != NULL && (ops_is_final(again) ||
                                          again->status == TXN__STATUS__YES);
    unsigned key = (unsigned)__builtin_ctz(client->keys); // its lowest key
    if (is_evaluated && ops_is_final(first) &&
        (again->status != first->status || !have_same_values(again, first)))
        fail_answer("\"%s\" was answered with %s, and its duplicate gets %s. "
                    "The last steps of key %u:%s",
                    client->ops, status_of(client->decided),
                    again->status != first->status ? status_of(entry)
                                                   : "other values",
                    key, story_of(key));
    handle_answers(0);
}

// Lets so many other clients write that all sessions expire, and then sends
// duplicates of finished transactions, which may not run again. It leaves out
// each session's first transaction, whose duplicate would look like a new
// session (sessions.h).
static void send_duplicates_after_expiry(void)
{
    for (unsigned shard = 0; shard < SHARDS; shard++) {
        struct slice key = slice_text(key_name(shard));
        Kv__Operation op = KV__OPERATION__INIT;
        op.kind = KV__KIND__PUT;
        op.key = (ProtobufCBinaryData){key.size, (uint8_t *)key.data};
        op.sequence = 1;
        for (unsigned i = 1; i <= SESSIONS_MAX; i++) {
            Kv__Answer answer;
            op.client = CLIENTS * SHARDS + i; // beyond the ids of our clients
            shards_client(groups[configs[last_config][shard] - '0'], &op,
                          &answer);
        }
    }
    story_step(ALL_KEYS, "all sessions expire");
    for (unsigned i = 0; i < n_finished && i < HISTORY_MAX; i++)
        if (finished[i].sequence > 1)
            send_duplicate(&finished[i]);
}

// An old Begin arrives, or the Decide of a second coordinator.
static void step_late_request(void)
{
    if (n_finished == 0)
        return;
    const struct client_state *client =
        &finished[below(n_finished < HISTORY_MAX ? n_finished : HISTORY_MAX)];
    if (client->begun == 0 || below(2) == 0) {
        send_duplicate(client);
        return;
    }
    story_step(client->keys, "a second Decide of \"%s\" arrives", client->ops);
    if (below(2) == 0)
        give_up(client->begun);
    else
        decide_by(client->begun, client->votes);
    handle_answers(0);
}

// Takes the next step of client `i`: it begins a transaction if it has none,
// retires one that has its final answer, or else retries or coordinates it.
static void step_client(unsigned i, bool may_begin)
{
    struct client_state *client = &clients[i];
    if (client->ops[0] == '\0') {
        if (!may_begin)
            return;
        *client = (struct client_state){.ops = ""};
        draw_ops(client, i);
        // A client has one session for each shard; ids start at 1.
        client->session = i * SHARDS + client->lowest + 1;
        client->sequence = ++sequences[i][client->lowest];
        send_begin(client);
    } else if (client->decided != 0 && below(4) == 0) { // the answer was lost
        send_duplicate(client);
    } else if (client->decided != 0) {
        finished[n_finished++ % HISTORY_MAX] = *client;
        client->ops[0] = '\0';
    } else if (client->begun == 0 || below(20) == 0) {
        send_begin(client); // it was refused, or asks another server
    } else {
        coordinate(client);
    }
}

// --- Groups ----------------------------------------------------------------

// Applies a Finish from group `coord` at the participant that `ending` names.
// The participant may forget the attempts below `low_water_mark`; 0 means none.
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

// Group `coord` sends a random one of its decisions to one participant. Unless
// `is_confirmed`, the reply is lost.
static void step_finish(uint64_t coord, bool is_confirmed)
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
    story_step(keys_of(txn), "group %d gets Finish (%s) from group %d",
               (int)gid, decision->commit ? "commit" : "abort", (int)coord);
    apply_ending(coord, txns_low_water_mark(t), &ending);
    Txn__Confirm confirm = TXN__CONFIRM__INIT;
    confirm.endings = (Txn__Ending *[]){&ending};
    confirm.n_endings = 1;
    if (is_confirmed)
        txns_confirm(t, &confirm);
    handle_answers(0);
}

// Offers the group its next configuration, and fetches its incoming shards.
static void step_config(uint64_t gid)
{
    uint64_t next = shards_current(groups[gid])->number + 1;
    if (next <= last_config) {
        story_step(ALL_KEYS, "group %d is offered the owners %s", (int)gid,
                   configs[next]);
        story_result(adopt(gid, next, configs[next]) ? "taken" : "refused");
    }
    fetch(gid);
    know(configs[last_config]);
    handle_answers(0);
}

// Group `gid` asks the coordinator group to abort the subtransaction. OVER
// means that no Finish will come, so group `gid` then aborts it itself, as a
// real server does (recovery.c).
static void send_wound(uint64_t gid, const Txn__Subtransaction *subtxn)
{
    Txn__Number number = *subtxn->number;
    story_step(keys_of(subtxn->txn), "group %d is asked by group %d to abort",
               (int)number.gid, (int)gid);
    Txn__Answer *answer = txns_wound(shards_txns(groups[number.gid]), &number);
    story_result(answer != NULL ? shown_status((int)answer->status) : "NULL");
    handle_answers(0);
    if (answer != NULL && answer->status == TXN__STATUS__OVER) {
        Txn__Ending ending = TXN__ENDING__INIT;
        ending.count = number.count;
        ending.gid = gid;
        apply_ending(number.gid, 0, &ending);
        handle_answers(0);
    }
    txn__answer__free_unpacked(answer, NULL);
}

// Sends a Wound for the group's first wounded subtransaction. With
// `finds_strays`, any subtransaction of another coordinator group will do: it
// may be a *stray*, whose Prepare has arrived after its transaction's end.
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

// Delivers the Prepare of an earlier attempt to one of its participants.
static void step_late_prepare(void)
{
    if (n_attempts == 0)
        return;
    unsigned begun =
        attempts[below(n_attempts < HISTORY_MAX ? n_attempts : HISTORY_MAX)];
    const Txn__Answer *answer = answer_of(begun);
    const Txn__Transaction *txn = answer->txn;
    uint64_t gid = txn->groups[below((unsigned)txn->n_groups)]->gid;
    if (gid != answer->number->gid) {
        story_step(keys_of(txn), "group %d gets an old Prepare", (int)gid);
        story_result(status_of(prepare(gid, begun)));
    }
    handle_answers(0);
}

// Whether all transactions and all moves of shards have finished.
static bool is_drained(void)
{
    for (unsigned i = 0; i < CLIENTS; i++)
        if (clients[i].ops[0] != '\0')
            return false;
    for (uint64_t gid = 1; gid <= GROUPS; gid++) {
        const Txn__State *state = txns_state(shards_txns(groups[gid]));
        if (state->n_subtxns + state->n_decisions > 0 ||
            shards_current(groups[gid])->number < last_config ||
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
            (int)gid, (int)shards_current(groups[gid])->number,
            (int)last_config, txns_state(t)->n_decisions, subtxns);
        free(subtxns);
        free(left);
        left = more;
    }
    return left;
}

// Set when a waiting subtransaction has lost its shard. It cannot finish, so
// the run stops, and drain reports it.
static bool is_stranded;

// Returns whether the group still serves all keys of its subtransactions. Fails
// the test if a locked key has moved, since its new owner would serve it
// without the promised write.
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

// Takes one random step. While the run drains, no transactions, late messages
// or configurations are added.
static void step(bool is_draining)
{
    static uint64_t checked[GROUPS + 1]; // the last configuration checked
    unsigned draw = below(scope);
    // Without part T3, only a Wound frees what a Prepare locks after an abort.
    bool seeks_strays = !is_draining || scope == SEVERAL_GROUPS;
    uint64_t gid = 1 + below(GROUPS);
    if (draw < LATE_REQUEST_LIMIT && !is_draining)
        step_late_request();
    else if (draw < CLIENT_LIMIT)
        step_client(below(CLIENTS), !is_draining);
    else if (draw < FINISH_LIMIT)
        for (int i = 0; i < (is_draining ? 10 : 1); i++)
            step_finish(gid, is_draining || below(4) > 0);
    else if (draw < WOUND_LIMIT)
        step_wound(gid, seeks_strays && below(8) == 0);
    else if (draw < ADOPT_LIMIT || is_draining)
        step_config(gid);
    else if (draw < LATE_PREPARE_LIMIT)
        step_late_prepare();
    else
        make_config();
    // Any step may have made a group adopt a configuration, and lose a shard.
    for (gid = 1; gid <= GROUPS; gid++) {
        uint64_t number = shards_current(groups[gid])->number;
        if (number != checked[gid] && !check_served_keys(gid))
            is_stranded = true;
        checked[gid] = number;
    }
}

// Starts from empty groups, and takes the random steps of one run.
static void run(uint64_t seed)
{
    story_begin();
    random_init(&rng, seed);
    memset(model, 0, sizeof model);
    memset(clients, 0, sizeof clients);
    memset(sequences, 0, sizeof sequences);
    memset(client_of_entry, 0, sizeof client_of_entry);
    n_attempts = n_finished = 0;
    last_config = 1;
    memcpy(configs[1], "2112", SHARDS);
    scenes_begin();
    unit_scenario_mute(); // story.h picks the steps that matter
    is_stranded = false;
    for (int i = 0; i < STEPS_PER_RUN && !is_stranded; i++)
        step(false);
}

// Lets all transactions finish, and compares each key with the model. Returns
// NULL, or a list (owned) of the transactions that never finish.
static char *drain(void)
{
    for (int i = 0; !is_drained(); i++) {
        if (i == DRAIN_STEPS_MAX || is_stranded)
            return list_unfinished();
        step(true);
    }
    for (unsigned key = 0; key < KEYS; key++) {
        const char *value =
            value_at((uint64_t)(configs[last_config][key % SHARDS] - '0'), key);
        char text[TEXT_MAX] = "";
        if (value != NULL)
            snprintf(text, sizeof text, "=%s", value);
        expect_value(key, text, model[key]);
    }
    return NULL;
}

// Makes RUNS runs with consecutive seeds, beginning with `seed`.
static void run_all(enum scope of_runs, uint64_t seed)
{
    scope = of_runs;
    // Transactions that never finish are reported at the end, because a later
    // run may show a wrong answer, which is more serious.
    char *unfinished = NULL;
    for (unsigned i = 0; i < RUNS; i++) {
        run(seed + i);
        if (unfinished == NULL)
            unfinished = drain();
        if (unfinished == NULL && i == 0)
            send_duplicates_after_expiry();
        scenes_end();
    }
    if (unfinished != NULL)
        ck_abort_msg("transactions never finish:%s", unfinished);
    expect_gt(totals.commits, COMMITS_MIN,
              "the number of commits in %d random runs", RUNS);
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
    expect_gt(totals.refusals, REFUSALS_MIN,
              "the number of refusals in %d random runs", RUNS);
    expect_gt(totals.aborts, ABORTS_MIN,
              "the number of losses in %d random runs", RUNS);
    expect_gt(totals.waits, WAITS_MIN, "the number of waits in %d random runs",
              RUNS);
    expect_gt(last_config, 5, "the number of the last configuration");
}

// --- The registry ----------------------------------------------------------

// Each row has the part, the section of assignment.md, a weight for that
// section's points, the kind, the name, the function, and the claim. `.load`
// marks a test of many clients, whose failure is harder to read.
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
