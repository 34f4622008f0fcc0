// ends.c - keeps each decision until all participants have confirmed it.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns_private.h"

// Removes a group from the participants that have yet to confirm a decision.
static void drop_group(Txn__Transaction *txn, uint64_t gid)
{
    for (size_t i = 0; i < txn->n_groups; i++)
        if (txn->groups[i]->gid == gid) {
            shard__group__free_unpacked(txn->groups[i], NULL);
            state_close_gap(txn->groups, i, txn->n_groups--);
            return;
        }
}

static void drop_values(Txn__Transaction *txn)
{
    for (size_t i = 0; i < txn->n_acts; i++) {
        Txn__Operation *op = txn->acts[i];
        free(op->value.data);
        free(op->expected.data);
        op->value = op->expected = (ProtobufCBinaryData){0, NULL};
    }
}

void ends_add(struct txns *t, Txn__Part *part, bool commit)
{
    part_remove(t, part);
    Txn__End *end = xmalloc(sizeof *end);
    txn__end__init(end);
    end->number = part->number;
    end->commit = commit;
    end->txn = part->txn;
    part->number = NULL;
    part->txn = NULL;
    part_free(part);
    drop_group(end->txn, t->gid);
    drop_values(end->txn);
    t->state->ends = state_grow(t->state->ends, t->state->n_ends);
    t->state->ends[t->state->n_ends++] = end;
}

// Returns the index of a transaction's decision in state->ends, or n_ends.
static size_t find_end(const struct txns *t, uint64_t count)
{
    size_t at = 0;
    while (at < t->state->n_ends && t->state->ends[at]->number->count != count)
        at++;
    return at;
}

bool ends_has(const struct txns *t, uint64_t count)
{
    return find_end(t, count) < t->state->n_ends;
}

void txns_confirm(struct txns *t, const Txn__Confirm *confirm)
{
    for (size_t i = 0; i < confirm->n_endings; i++) {
        size_t at = find_end(t, confirm->endings[i]->count);
        if (at == t->state->n_ends)
            continue; // another server has already confirmed it
        Txn__End *end = t->state->ends[at];
        drop_group(end->txn, confirm->endings[i]->gid);
        if (end->txn->n_groups > 0)
            continue;
        txn__end__free_unpacked(end, NULL);
        state_close_gap(t->state->ends, at, t->state->n_ends--);
    }
}

// Counts the decisions that group `gid` has yet to confirm.
static size_t count_ends(const struct txns *t, uint64_t gid)
{
    size_t count = 0;
    for (size_t i = 0; i < t->state->n_ends; i++)
        count += ops_group(t->state->ends[i]->txn, gid) != NULL;
    return count;
}

bool ends_allow(const struct txns *t, const Txn__Transaction *txn)
{
    for (size_t i = 0; i < txn->n_groups && t->state->n_ends > 0; i++)
        if (count_ends(t, txn->groups[i]->gid) >= TXNS_ENDS_MAX)
            return false;
    return t->state->n_parts < TXNS_PARTS_MAX;
}

uint64_t txns_low(const struct txns *t)
{
    // SOLUTION BEGIN T3; stub: return not_yet("T3 txns_low"), 0;
    uint64_t low = t->state->count + 1;
    for (size_t i = 0; i < t->state->n_parts; i++) {
        const Txn__Part *part = t->state->parts[i];
        if (txns_is_coordinator(t, part) && part->number->count < low)
            low = part->number->count;
    }
    for (size_t i = 0; i < t->state->n_ends; i++)
        if (t->state->ends[i]->number->count < low)
            low = t->state->ends[i]->number->count;
    return low;
    // SOLUTION END
}
