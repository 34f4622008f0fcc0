#include "lab4-shardkv/transactions/due.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/transactions/locks.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns.h"

struct sighting {
    uint64_t gid;
    uint64_t count;
    enum due_kind kind;
    int64_t first_ms;
};

static void clear(struct due *d)
{
    for (size_t i = 0; i < d->n_ends; i++)
        txn__end__free_unpacked(d->ends[i], NULL);
    for (size_t i = 0; i < d->n_orphans; i++)
        txn__answer__free_unpacked(d->orphans[i], NULL);
    for (size_t i = 0; i < d->n_strays; i++)
        txn__part__free_unpacked(d->strays[i], NULL);
    d->n_ends = d->n_orphans = d->n_strays = 0;
}

void due_release(struct due *d)
{
    clear(d);
    free(d->ends);
    free(d->orphans);
    free(d->strays);
    free(d->before);
    free(d->seen);
}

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

// X13: adds a subtransaction that is not wounded to d->orphans or d->strays, if
// it is due. Both lists have room. Its kind, for due_since, is DUE_HELD.
static void look_for_forgotten(struct due *d, const struct txns *t,
                               const Txn__Part *part)
{
    // SOLUTION BEGIN T3; stub: not_yet("T3 look_for_forgotten");
    if (!txns_is_coordinator(t, part)) {
        if (due_since(d, part->number, DUE_HELD, DUE_STRAY_TICKS))
            d->strays[d->n_strays++] = ops_copy(&part->base);
    } else if (part->held &&
               due_since(d, part->number, DUE_HELD, DUE_ORPHAN_TICKS)) {
        d->orphans[d->n_orphans++] = locks_vote(t, part);
    }
    // SOLUTION END
}

static void look_at_part(struct due *d, const struct txns *t,
                         const Txn__Part *part)
{
    if (!part->wounded)
        look_for_forgotten(d, t, part);
    else if (due_since(d, part->number, DUE_WOUNDED, 0))
        d->strays[d->n_strays++] = ops_copy(&part->base);
}

void due_look(struct due *d, const struct txns *t, bool hurry)
{
    const Txn__State *state = txns_state(t);
    clear(d);
    free(d->before);
    d->before = d->seen;
    d->n_before = d->n_seen;
    d->seen = NULL;
    d->n_seen = 0;
    d->now_ms = clock_now_ms();
    d->ends = xrealloc(d->ends, (state->n_ends + 1) * sizeof(Txn__End *));
    size_t parts = state->n_parts + 1;
    d->orphans = xrealloc(d->orphans, parts * sizeof(Txn__Answer *));
    d->strays = xrealloc(d->strays, parts * sizeof(Txn__Part *));
    for (size_t i = 0; i < state->n_ends; i++)
        if (due_since(d, state->ends[i]->number, DUE_ENDED, 0) || hurry)
            d->ends[d->n_ends++] = ops_copy(&state->ends[i]->base);
    for (size_t i = 0; i < state->n_parts; i++)
        look_at_part(d, t, state->parts[i]);
}
