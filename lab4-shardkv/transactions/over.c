// over.c - a participant's memory of the attempts that have ended.
//
// A Prepare may arrive after the Finish of its attempt, and must then lock
// nothing. So txns.c calls these functions for each Prepare and Finish. An
// attempt is named by the `gid` of its coordinator group, and by a `count` that
// the coordinator group assigns. That group's *low-water mark* is a count below
// which all its attempts have ended.
//
// The state has a record for each coordinator group (Coordinator in log.proto).
// over.h has the contracts.
#include "lab4-shardkv/transactions/over.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "lab4-shardkv/transactions/locks.h"
#include "lab4-shardkv/transactions/txns_private.h"

void over_add(struct txns *t, uint64_t gid, uint64_t count)
{
    // SOLUTION BEGIN T3 step 10; stub: not_yet("T3 over_add");
    Txn__Coordinator *coord = state_ensure_coordinator(t, gid);
    coord->over =
        xrealloc(coord->over, (coord->n_over + 1) * sizeof *coord->over);
    coord->over[coord->n_over++] = count;
    // SOLUTION END
}

bool over_has(const struct txns *t, uint64_t gid, uint64_t count)
{
    // SOLUTION BEGIN T3 step 10; stub: return not_yet("T3 over_has"), false;
    const Txn__Coordinator *coord = state_find_coordinator(t, gid);
    if (coord == NULL)
        return false;
    for (size_t i = 0; i < coord->n_over; i++)
        if (coord->over[i] == count)
            return true;
    return count < coord->low_water_mark;
    // SOLUTION END
}

// SOLUTION BEGIN T3 step 10
// Removes the subtransactions below the low-water mark. Their Prepare was late,
// and the coordinator group has forgotten them.
static void remove_strays(struct txns *t, const Txn__Coordinator *coord)
{
    bool freed = false;
    for (size_t i = t->state->n_subtxns; i > 0; i--) {
        Txn__Subtransaction *subtxn = t->state->subtxns[i - 1];
        if (subtxn->number->gid != coord->gid ||
            subtxn->number->count >= coord->low_water_mark)
            continue;
        subtxn_remove(t, subtxn);
        subtxn_free(subtxn);
        freed = true;
    }
    if (freed)
        locks_wake(t);
}
// SOLUTION END

void over_forget(struct txns *t, uint64_t gid, uint64_t low_water_mark)
{
    // SOLUTION BEGIN T3 step 10; stub: not_yet("T3 over_forget");
    Txn__Coordinator *coord = state_ensure_coordinator(t, gid);
    if (low_water_mark <= coord->low_water_mark || gid == t->gid)
        return;
    coord->low_water_mark = low_water_mark;
    remove_strays(t, coord);
    size_t kept = 0;
    for (size_t i = 0; i < coord->n_over; i++)
        if (coord->over[i] >= low_water_mark)
            coord->over[kept++] = coord->over[i];
    coord->n_over = kept;
    // SOLUTION END
}
