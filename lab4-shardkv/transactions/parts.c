#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "lab4-shardkv/transactions/locks.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns_private.h"

enum {
    // The limits of txns_describe.
    PARTS_SHOWN = 12,
    KEY_SHOWN = 32, // bytes
};

void *state_grow(void *array, size_t count)
{
    return xrealloc(array, (count + 1) * sizeof(void *));
}

void state_close_gap(void *array, size_t at, size_t count)
{
    void **elements = array;
    memmove(&elements[at], &elements[at + 1],
            (count - at - 1) * sizeof(void *));
}

Txn__Part *part_new(struct txns *t, const Txn__Number *number,
                    const Txn__Transaction *txn, uint64_t ticket)
{
    Txn__Part *part = xmalloc(sizeof *part);
    txn__part__init(part);
    Txn__Number next = TXN__NUMBER__INIT;
    if (number == NULL) {
        next.gid = t->gid;
        next.count = ++t->state->count;
        number = &next;
    }
    part->number = ops_copy(&number->base);
    part->txn = ops_copy(&txn->base);
    part->ticket = ticket;
    if (part->txn->age == NULL) { // X4
        Txn__Timestamp timestamp = TXN__TIMESTAMP__INIT;
        timestamp.clock = t->state->clock + 1;
        timestamp.gid = number->gid;
        timestamp.count = number->count;
        part->txn->age = ops_copy(&timestamp.base);
    }
    return part;
}

void part_free(Txn__Part *part)
{
    txn__part__free_unpacked(part, NULL);
}

void part_add(struct txns *t, Txn__Part *part)
{
    t->state->parts = state_grow(t->state->parts, t->state->n_parts);
    t->state->parts[t->state->n_parts++] = part;
}

void part_remove(struct txns *t, Txn__Part *part)
{
    size_t at = 0;
    while (t->state->parts[at] != part) // ends: `part` is in the array
        at++;
    state_close_gap(t->state->parts, at, t->state->n_parts--);
}

void part_answer(const struct txns *t, uint64_t ticket, Txn__Answer *answer)
{
    if (t->answer != NULL)
        t->answer(t->owner, ticket, answer);
    txn__answer__free_unpacked(answer, NULL);
}

Txn__Part *part_find(const struct txns *t, const Txn__Number *number)
{
    for (size_t i = 0; i < t->state->n_parts; i++) {
        Txn__Part *part = t->state->parts[i];
        if (part->number->gid == number->gid &&
            part->number->count == number->count)
            return part;
    }
    return NULL;
}

Txn__Part *part_of_session(const struct txns *t, const Txn__Transaction *txn)
{
    for (size_t i = 0; i < t->state->n_parts; i++) {
        Txn__Part *part = t->state->parts[i];
        if (txns_is_coordinator(t, part) && part->single == NULL &&
            part->txn->client == txn->client &&
            part->txn->sequence == txn->sequence)
            return part;
    }
    return NULL;
}

Txn__Answer *part_join(const struct txns *t, Txn__Part *part, uint64_t ticket)
{
    part->ticket = ticket;
    return part->held ? locks_vote(t, part) // X7
                      : ops_answer(TXN__STATUS__WAIT);
}

// --- Status text -----------------------------------------------------------

static void print_keys(const struct txns *t, const Txn__Part *part, FILE *out)
{
    for (size_t i = 0; i < part->txn->n_acts; i++) {
        const Txn__Operation *op = part->txn->acts[i];
        if (op->gid != t->gid)
            continue;
        fputc(' ', out);
        for (size_t k = 0; k < op->key.len && k < KEY_SHOWN; k++)
            fputc(isgraph(op->key.data[k]) ? op->key.data[k] : '?', out);
    }
}

char *txns_describe(const struct txns *t)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    for (size_t i = 0; i < t->state->n_parts && i < PARTS_SHOWN; i++) {
        const Txn__Part *part = t->state->parts[i];
        fprintf(out, "%s%" PRIu64 ".%" PRIu64 " %s", i == 0 ? "" : "; ",
                part->number->gid, part->number->count,
                part->held ? "holds" : "waits for");
        print_keys(t, part, out);
    }
    if (t->state->n_parts > PARTS_SHOWN)
        fprintf(out, "; and %zu more", t->state->n_parts - PARTS_SHOWN);
    fclose(out);
    return text;
}
