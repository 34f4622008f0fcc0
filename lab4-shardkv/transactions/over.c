#include "lab4-shardkv/transactions/over.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "lab4-shardkv/transactions/locks.h"
#include "lab4-shardkv/transactions/txns_private.h"

// SOLUTION BEGIN T3
// Returns the record of coordinator group `gid`, or NULL.
static Txn__Coordinator *find_coordinator(const struct txns *t, uint64_t gid)
{
    for (size_t i = 0; i < t->state->n_homes; i++)
        if (t->state->homes[i]->gid == gid)
            return t->state->homes[i];
    return NULL;
}

static Txn__Coordinator *add_coordinator(struct txns *t, uint64_t gid)
{
    Txn__Coordinator *coord = xmalloc(sizeof *coord);
    txn__coordinator__init(coord);
    coord->gid = gid;
    t->state->homes = xrealloc(t->state->homes, (t->state->n_homes + 1) *
                                                    sizeof(Txn__Coordinator *));
    t->state->homes[t->state->n_homes++] = coord;
    return coord;
}

static Txn__Coordinator *known_group(struct txns *t, uint64_t gid)
{
    Txn__Coordinator *coord = find_coordinator(t, gid);
    return coord != NULL ? coord : add_coordinator(t, gid);
}
// SOLUTION END

void over_add(struct txns *t, uint64_t gid, uint64_t count)
{
    // SOLUTION BEGIN T3; stub: not_yet("T3 over_add");
    Txn__Coordinator *coord = known_group(t, gid);
    coord->over =
        xrealloc(coord->over, (coord->n_over + 1) * sizeof *coord->over);
    coord->over[coord->n_over++] = count;
    // SOLUTION END
}

bool over_has(const struct txns *t, uint64_t gid, uint64_t count)
{
    // SOLUTION BEGIN T3; stub: return not_yet("T3 over_has"), false;
    const Txn__Coordinator *coord = find_coordinator(t, gid);
    if (coord == NULL)
        return false;
    for (size_t i = 0; i < coord->n_over; i++)
        if (coord->over[i] == count)
            return true;
    return count < coord->low;
    // SOLUTION END
}

// SOLUTION BEGIN T3
// Removes the subtransactions below the low-water mark. Their Prepare was late,
// and the coordinator group has forgotten them.
static void remove_strays(struct txns *t, const Txn__Coordinator *coord)
{
    bool freed = false;
    for (size_t i = t->state->n_parts; i > 0; i--) {
        Txn__Part *part = t->state->parts[i - 1];
        if (part->number->gid != coord->gid ||
            part->number->count >= coord->low)
            continue;
        part_remove(t, part);
        part_free(part);
        freed = true;
    }
    if (freed)
        locks_wake(t);
}
// SOLUTION END

void over_forget(struct txns *t, uint64_t gid, uint64_t low)
{
    // SOLUTION BEGIN T3; stub: not_yet("T3 over_forget");
    Txn__Coordinator *coord = known_group(t, gid);
    if (low <= coord->low || gid == t->gid)
        return;
    coord->low = low;
    remove_strays(t, coord);
    size_t kept = 0;
    for (size_t i = 0; i < coord->n_over; i++)
        if (coord->over[i] >= low)
            coord->over[kept++] = coord->over[i];
    coord->n_over = kept;
    // SOLUTION END
}
