// txns.c - applies the log entries of two-phase commit to a group's state.
//
// A group has two roles. For a transaction whose lowest shard it serves, it is
// the *coordinator group*, and applies Begin, Decide and Wound. For other
// transactions it is a *participant*, and applies Prepare and Finish. In both
// roles it keeps a *subtransaction* (`subtxn`) for each attempt in progress.
//
// apply.c calls these functions at each server of the group, one entry at a
// time. txns.h has their contracts and rules.
#include "lab4-shardkv/transactions/txns.h"

#include <stdlib.h>
#include <string.h>

#include "common/kv/machine.h"
#include "common/kv/sessions.h"
#include "common/runtime/alloc.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/locks.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/over.h"
#include "lab4-shardkv/transactions/txns_private.h"

struct txns *txns_new(struct shards *shards, uint64_t gid)
{
    struct txns *t = xcalloc(1, sizeof *t);
    t->shards = shards;
    t->gid = gid;
    t->state = xmalloc(sizeof *t->state);
    txn__state__init(t->state);
    return t;
}

void txns_free(struct txns *t)
{
    if (t == NULL)
        return;
    txn__state__free_unpacked(t->state, NULL);
    free(t);
}

void txns_on_answer(struct txns *t,
                    void (*answer)(void *owner, uint64_t ticket,
                                   const Txn__Answer *answer),
                    void *owner)
{
    t->answer = answer;
    t->owner = owner;
}

void *txns_owner(const struct txns *t)
{
    return t->owner;
}

bool txns_are_idle(const struct txns *t)
{
    return t->state->n_subtxns == 0;
}

bool txns_is_coordinator(const struct txns *t,
                         const Txn__Subtransaction *subtxn)
{
    return subtxn->number->gid == t->gid;
}

const Txn__State *txns_state(const struct txns *t)
{
    return t->state;
}

// --- At the coordinator group ----------------------------------------------

Txn__Answer *txns_begin(struct txns *t, const Txn__Begin *begin)
{
    // SOLUTION BEGIN T1 step 1; stub: not_implemented("T1 txns_begin");
    const Txn__Transaction *txn = begin->txn;
    const struct kv *shard = ops_session_shard(txn, t->gid, t->shards);
    if (shard == NULL || !ops_are_served(txn, t->gid, t->shards)) // X1
        return ops_answer(TXN__STATUS__WRONG_GROUP);
    // A retry must not run again, so consult the session first.
    struct slice answer;
    switch (
        sessions_find(kv_clients(shard), txn->client, txn->sequence, &answer)) {
    case SESSIONS_NEW:
        break;
    case SESSIONS_RETRY:
        return txns_recorded(answer);
    case SESSIONS_OLD:
        return NULL;
    case SESSIONS_EXPIRED:
        return ops_answer(TXN__STATUS__SESSION_EXPIRED);
    }
    Txn__Subtransaction *subtxn = subtxn_of_session(t, txn);
    if (subtxn != NULL) // another server of this group has begun it
        return subtxn_join(t, subtxn, begin->ticket);
    if (!decisions_allow(t, txn))
        return ops_answer(TXN__STATUS__AGAIN);
    return locks_arrive(t, subtxn_new(t, NULL, txn, begin->ticket));
    // SOLUTION END
}

void txns_abort(struct txns *t, Txn__Subtransaction *subtxn)
{
    decisions_add(t, subtxn, false);
}

Txn__Answer *txns_decide(struct txns *t, const Txn__Decide *decide)
{
    // SOLUTION BEGIN T2 step 5; stub: not_implemented("T2 txns_decide");
    Txn__Subtransaction *subtxn = subtxn_find(t, decide->number);
    if (subtxn == NULL || !subtxn->held || !txns_is_coordinator(t, subtxn))
        return ops_answer(TXN__STATUS__OVER); // X8
    const Txn__Answer *answer = decide->answer;
    bool commit = answer != NULL && answer->status == TXN__STATUS__OK;
    if (answer != NULL)
        txns_record(t, subtxn->txn, answer);
    if (commit)
        ops_write(subtxn->txn, t->gid, t->shards);
    decisions_add(t, subtxn, commit);
    locks_wake(t);
    return answer == NULL ? ops_answer(TXN__STATUS__OVER)
                          : ops_copy(&answer->base);
    // SOLUTION END
}

Txn__Answer *txns_wound(struct txns *t, const Txn__Number *number)
{
    // SOLUTION BEGIN T2 step 8; stub: not_implemented("T2 txns_wound");
    // A Decide without an answer aborts, unless the attempt is already decided.
    Txn__Decide abort_it = TXN__DECIDE__INIT;
    abort_it.number = (Txn__Number *)number;
    txn__answer__free_unpacked(txns_decide(t, &abort_it), NULL);
    bool is_over = number->gid == t->gid && !decisions_has(t, number->count);
    return ops_answer(is_over ? TXN__STATUS__OVER : TXN__STATUS__WAIT);
    // SOLUTION END
}

// --- At a participant ------------------------------------------------------

Txn__Answer *txns_prepare(struct txns *t, const Txn__PrepareRequest *prepare)
{
    const Txn__Number *number = prepare->number;
    // over.h remembers which attempts have ended.
    over_forget(t, number->gid, prepare->low_water_mark);
    if (over_has(t, number->gid, number->count)) // a late Prepare: step 10
        return ops_answer(TXN__STATUS__OVER);
    // SOLUTION BEGIN T2 step 4; stub: not_implemented("T2 txns_prepare");
    Txn__Subtransaction *subtxn = subtxn_find(t, number);
    if (subtxn != NULL)
        return subtxn_join(t, subtxn, prepare->ticket);
    if (!ops_are_served(prepare->txn, t->gid, t->shards))
        return ops_answer(TXN__STATUS__WRONG_GROUP);
    return locks_arrive(t,
                        subtxn_new(t, number, prepare->txn, prepare->ticket));
    // SOLUTION END
}

// Applies one decision of the coordinator group `coord`. The caller wakes the
// waiting subtransactions.
static void finish_one(struct txns *t, uint64_t coord,
                       const Txn__Ending *ending)
{
    if (ending->gid != t->gid || over_has(t, coord, ending->count))
        return;
    over_add(t, coord, ending->count); // even if no Prepare has arrived
    // SOLUTION BEGIN T2 step 4; stub: not_implemented("T2 finish_one");
    Txn__Number number = TXN__NUMBER__INIT;
    number.gid = coord;
    number.count = ending->count;
    Txn__Subtransaction *subtxn = subtxn_find(t, &number);
    if (subtxn == NULL)
        return;
    subtxn_remove(t, subtxn);
    if (!subtxn->held)
        subtxn_answer(t, subtxn->ticket, ops_answer(TXN__STATUS__OVER));
    else if (ending->commit)
        ops_write(subtxn->txn, t->gid, t->shards);
    subtxn_free(subtxn);
    // SOLUTION END
}

void txns_finish(struct txns *t, const Txn__FinishRequest *finish)
{
    for (size_t i = 0; i < finish->n_endings; i++)
        finish_one(t, finish->coordinator_gid, finish->endings[i]);
    over_forget(t, finish->coordinator_gid, finish->low_water_mark);
    locks_wake(t);
}
