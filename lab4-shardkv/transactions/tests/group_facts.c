#include "lab4-shardkv/transactions/tests/group_facts.h"

#include <stdio.h>
#include <string.h>

#include "common/kv/machine.h"
#include "common/kv/store.h"
#include "grading/harness/check/scenario.h"
#include "lab4-shardkv/transactions/ops.h"

enum { SUBTXNS_SHOWN = 6 };

// --- Values and answers ------------------------------------------------------

struct value value_of_bytes(ProtobufCBinaryData bytes)
{
    struct value value = {.is_present = true, .size = bytes.len};
    for (size_t i = 0; i < bytes.len && i + 1 < sizeof value.start; i++)
        value.start[i] = (char)bytes.data[i];
    return value;
}

struct value value_of_found(const Txn__Found *found)
{
    return found->found ? value_of_bytes(found->value) : (struct value){};
}

bool values_are_equal(struct value a, struct value b)
{
    return a.is_present == b.is_present && a.size == b.size &&
           strcmp(a.start, b.start) == 0;
}

const char *value_text(struct value value)
{
    if (!value.is_present)
        return "no value";
    if (value.size >= sizeof value.start)
        return unit_text("a value of %zu bytes", value.size);
    return unit_text("\"%s\"", value.start);
}

bool value_meets(struct value value, Txn__Operation__Condition condition,
                 struct value expected)
{
    if (condition == TXN__OPERATION__CONDITION__ABSENT)
        return !value.is_present;
    return condition == TXN__OPERATION__CONDITION__NONE ||
           values_are_equal(value, expected);
}

unsigned key_of(const Txn__Operation *op)
{
    return key_named(slice_of(op->key.data, op->key.len));
}

unsigned lowest_key(unsigned keys)
{
    return (unsigned)__builtin_ctz(keys);
}

bool answers_are_equal(const Txn__Answer *a, const Txn__Answer *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    if (a->status != b->status || a->n_found != b->n_found ||
        a->refused != b->refused)
        return false;
    for (size_t i = 0; i < a->n_found; i++)
        if (!values_are_equal(value_of_found(a->found[i]),
                              value_of_found(b->found[i])))
            return false;
    return true;
}

const char *answer_text(const Txn__Answer *answer)
{
    return answer != NULL ? shown_status((int)answer->status) : "NULL";
}

// --- Subtransactions ---------------------------------------------------------

static void add_ops(const struct txns *t, const Txn__Subtransaction *subtxn,
                    struct subtxn_facts *out)
{
    uint64_t gid = gid_of(t);
    for (size_t i = 0; i < subtxn->txn->n_ops; i++) {
        const Txn__Operation *op = subtxn->txn->ops[i];
        unsigned key = key_of(op);
        if (key < KEYS && key % SHARDS < out->lowest_shard)
            out->lowest_shard = key % SHARDS;
        if (op->gid != gid)
            continue;
        size_t place = out->n_ops++;
        if (key == KEYS)
            continue;
        out->keys |= 1U << key;
        if (op->writes)
            out->written_keys |= 1U << key;
        out->ops[key] = (struct op_facts){
            .condition = op->condition,
            .expected = value_of_bytes(op->expected),
            .written = value_of_bytes(
                subtxn->single != NULL ? subtxn->single->value : op->value),
            .index = i,
            .place = place,
        };
    }
}

void facts_of_subtxn(const struct txns *t, const Txn__Subtransaction *subtxn,
                     struct subtxn_facts *out)
{
    bool is_own = txns_is_coordinator(t, subtxn);
    *out = (struct subtxn_facts){
        .number = *subtxn->number,
        .timestamp = *subtxn->txn->timestamp,
        .ticket = subtxn->ticket,
        .held = subtxn->held,
        .wounded = subtxn->wounded,
        .is_own = is_own,
        .is_single = subtxn->single != NULL,
        .needs_votes = !is_own || subtxn->txn->n_groups > 1,
        .client = subtxn->txn->client,
        .sequence = subtxn->txn->sequence,
        .lowest_shard = SHARDS,
    };
    add_ops(t, subtxn, out);
}

bool facts_is_older(const struct subtxn_facts *a, const struct subtxn_facts *b)
{
    const Txn__Timestamp *x = &a->timestamp;
    const Txn__Timestamp *y = &b->timestamp;
    if (x->clock != y->clock)
        return x->clock < y->clock;
    if (x->gid != y->gid)
        return x->gid < y->gid;
    return x->count < y->count;
}

const char *facts_name(const struct subtxn_facts *subtxn)
{
    return unit_text("%s %d.%d", subtxn->is_single ? "Get or Put" : "attempt",
                     (int)subtxn->number.gid, (int)subtxn->number.count);
}

enum sessions_verdict facts_session(const struct txns *t,
                                    const struct subtxn_facts *subtxn,
                                    Txn__Answer **recorded)
{
    *recorded = NULL;
    const struct kv *shard = shards_kv(
        groups[gid_of(t)], slice_text(key_name(subtxn->lowest_shard)));
    if (shard == NULL)
        return SESSIONS_EXPIRED;
    struct slice packed;
    enum sessions_verdict verdict = sessions_find(
        kv_clients(shard), subtxn->client, subtxn->sequence, &packed);
    if (verdict != SESSIONS_RETRY)
        return verdict;
    // answers.c stores a transaction's reply as the value of a Kv__Answer.
    Kv__Answer *wrapper = kv__answer__unpack(NULL, packed.size, packed.data);
    *recorded =
        txn__answer__unpack(NULL, wrapper->value.len, wrapper->value.data);
    kv__answer__free_unpacked(wrapper, NULL);
    return verdict;
}

// --- The group ---------------------------------------------------------------

uint64_t gid_of(const struct txns *t)
{
    uint64_t gid = 1;
    while (shards_txns(groups[gid]) != t) // ends: it is one of them
        gid++;
    return gid;
}

unsigned facts_values(const struct txns *t, struct value values[KEYS])
{
    const struct shards *shards = groups[gid_of(t)];
    unsigned served = 0;
    for (unsigned key = 0; key < KEYS; key++) {
        struct slice name = slice_text(key_name(key));
        const struct kv *shard = shards_kv(shards, name);
        struct slice stored;
        values[key] = (struct value){};
        if (shard == NULL)
            continue;
        served |= 1U << key;
        if (store_get(kv_store(shard), name, &stored))
            values[key] = value_of_bytes(
                (ProtobufCBinaryData){stored.size, (uint8_t *)stored.data});
    }
    return served;
}

unsigned facts_keys_in(const struct txns *t, const Shard__Config *config)
{
    unsigned keys = 0;
    for (unsigned key = 0; key < KEYS; key++)
        if (config->owners[key % SHARDS] == gid_of(t))
            keys |= 1U << key;
    return keys;
}

bool facts_has_room(const struct txns *t, const Txn__Transaction *txn)
{
    const Txn__State *state = txns_state(t);
    for (size_t g = 0; g < txn->n_groups; g++) {
        size_t unconfirmed = 0;
        for (size_t i = 0; i < state->n_decisions; i++)
            if (ops_group(state->decisions[i]->txn, txn->groups[g]->gid) !=
                NULL)
                unconfirmed++;
        if (unconfirmed >= TXNS_DECISIONS_MAX)
            return false;
    }
    return state->n_subtxns < TXNS_SUBTXNS_MAX;
}

const Txn__Subtransaction *facts_subtxn(const struct txns *t,
                                        const Txn__Number *number)
{
    const Txn__State *state = txns_state(t);
    for (size_t i = 0; i < state->n_subtxns; i++)
        if (state->subtxns[i]->number->gid == number->gid &&
            state->subtxns[i]->number->count == number->count)
            return state->subtxns[i];
    return NULL;
}

const Txn__Decision *facts_decision(const struct txns *t, uint64_t count)
{
    for (size_t i = txns_state(t)->n_decisions; i > 0; i--)
        if (txns_state(t)->decisions[i - 1]->number->count == count)
            return txns_state(t)->decisions[i - 1];
    return NULL;
}

// --- The report --------------------------------------------------------------

// Prints "1.2 holds 1 5", with the tests' numbers for the keys.
static void print_subtxn(const struct txns *t,
                         const Txn__Subtransaction *subtxn, FILE *out)
{
    struct subtxn_facts facts;
    facts_of_subtxn(t, subtxn, &facts);
    fprintf(out, "%d.%d%s %s", (int)facts.number.gid, (int)facts.number.count,
            facts.wounded ? " (wounded)" : "",
            facts.held ? "holds" : "waits for");
    for (unsigned key = 0; key < KEYS; key++)
        if ((facts.keys >> key & 1) != 0)
            fprintf(out, " %u", key);
}

void facts_record(const struct txns *t)
{
    if (!unit_is_recording())
        return;
    char text[SCENARIO_TEXT] = "";
    FILE *out = fmemopen(text, sizeof text - 1, "w");
    for (size_t i = 0; i < txns_state(t)->n_subtxns && i < SUBTXNS_SHOWN; i++) {
        fputs(i > 0 ? "; " : "", out);
        print_subtxn(t, txns_state(t)->subtxns[i], out);
    }
    if (txns_state(t)->n_subtxns > SUBTXNS_SHOWN)
        fputs("; and more", out);
    fclose(out);
    unit_state(unit_text("at %d:", (int)gid_of(t)), "no locks",
               text[0] != '\0' ? text : "no locks");
    unit_count(unit_text("decisions at %d:", (int)gid_of(t)),
               txns_state(t)->n_decisions);
}
