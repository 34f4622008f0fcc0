// due.c - finds the transactions that the recovery thread has to act on.
//
// recovery.c calls due_look once per tick. That scan lists the stored decisions
// that need sending, and two kinds of subtransactions that seem abandoned:
// *orphans*, which this group coordinates, and *strays*, which another group
// coordinates (due.h).
//
// The group's state does not record how long a subtransaction has been there.
// So each server measures that itself, by remembering what its last scan saw.
#include "lab4-shardkv/transactions/due.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/transactions/locks.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns.h"

// A scan has seen an attempt in the state `kind`, first at `first_ms`.
struct sighting {
    uint64_t gid; // with `count`, the attempt's number
    uint64_t count;
    enum due_kind kind;
    int64_t first_ms;
};

// Frees the results of the last scan, but keeps the arrays.
static void clear(struct due *d)
{
    for (size_t i = 0; i < d->n_decisions; i++)
        txn__decision__free_unpacked(d->decisions[i], NULL);
    for (size_t i = 0; i < d->n_orphans; i++)
        txn__answer__free_unpacked(d->orphans[i], NULL);
    for (size_t i = 0; i < d->n_strays; i++)
        txn__subtransaction__free_unpacked(d->strays[i], NULL);
    d->n_decisions = d->n_orphans = d->n_strays = 0;
}

void due_release(struct due *d)
{
    clear(d);
    free(d->decisions);
    free(d->orphans);
    free(d->strays);
    free(d->before);
    free(d->seen);
}

// Records a sighting, and returns whether it has lasted long enough.
bool due_since(struct due *d, const Txn__Number *number, enum due_kind kind,
               int64_t ticks)
{
    struct sighting s = {number->gid, number->count, kind, d->now_ms};
    for (size_t i = 0; i < d->n_before; i++) {
        const struct sighting *old = &d->before[i];
        if (old->gid == s.gid && old->count == s.count && old->kind == kind)
            s.first_ms = old->first_ms;
    }
    d->seen = xrealloc(d->seen, (d->n_seen + 1) * sizeof *d->seen);
    d->seen[d->n_seen++] = s;
    return d->now_ms >= s.first_ms + ticks * d->tick_ms + d->delay_ms;
}

// Adds a subtransaction that is not wounded to d->orphans or d->strays, if it
// is due. Both lists have room. Its kind, for due_since, is DUE_HELD.
static void look_for_forgotten(struct due *d, const struct txns *t,
                               const Txn__Subtransaction *subtxn)
{
    // SOLUTION BEGIN T3 step 9; stub: not_yet("T3 look_for_forgotten");
    if (!txns_is_coordinator(t, subtxn)) {
        if (due_since(d, subtxn->number, DUE_HELD, DUE_STRAY_TICKS))
            d->strays[d->n_strays++] = ops_copy(&subtxn->base);
    } else if (subtxn->held &&
               due_since(d, subtxn->number, DUE_HELD, DUE_ORPHAN_TICKS)) {
        d->orphans[d->n_orphans++] = locks_vote(t, subtxn);
    }
    // SOLUTION END
}

// A wounded subtransaction blocks an older one. So it is a stray as soon as
// this server's `delay_ms` has passed, without waiting for DUE_STRAY_TICKS.
static void look_at_subtxn(struct due *d, const struct txns *t,
                           const Txn__Subtransaction *subtxn)
{
    if (!subtxn->wounded)
        look_for_forgotten(d, t, subtxn);
    else if (due_since(d, subtxn->number, DUE_WOUNDED, 0))
        d->strays[d->n_strays++] = ops_copy(&subtxn->base);
}

void due_look(struct due *d, const struct txns *t, bool hurry)
{
    const Txn__State *state = txns_state(t);
    clear(d);
    free(d->before);
    // A sighting that this scan does not repeat is forgotten by the next one.
    d->before = d->seen;
    d->n_before = d->n_seen;
    d->seen = NULL;
    d->n_seen = 0;
    d->now_ms = clock_now_ms();
    d->decisions = xrealloc(d->decisions,
                            (state->n_decisions + 1) * sizeof(Txn__Decision *));
    size_t subtxns = state->n_subtxns + 1;
    d->orphans = xrealloc(d->orphans, subtxns * sizeof(Txn__Answer *));
    d->strays = xrealloc(d->strays, subtxns * sizeof(Txn__Subtransaction *));
    for (size_t i = 0; i < state->n_decisions; i++)
        if (due_since(d, state->decisions[i]->number, DUE_ENDED, 0) || hurry)
            d->decisions[d->n_decisions++] =
                ops_copy(&state->decisions[i]->base);
    for (size_t i = 0; i < state->n_subtxns; i++)
        look_at_subtxn(d, t, state->subtxns[i]);
}
