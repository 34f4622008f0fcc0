// snapshot_check.c - validates and loads the transactions in a snapshot.
#include "common/runtime/err.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns_private.h"

// A Get or Put has one operation and no groups.
static bool is_single(const Txn__Subtransaction *subtxn)
{
    return subtxn->txn->n_ops == 1 && subtxn->txn->n_groups == 0 &&
           !subtxn->held;
}

static bool is_subtxn(const Txn__Subtransaction *subtxn, uint64_t gid,
                      const struct shards *shards)
{
    if (subtxn->number == NULL || subtxn->txn == NULL ||
        subtxn->txn->timestamp == NULL)
        return false;
    bool coord = subtxn->number->gid == gid;
    if (subtxn->single != NULL ? !is_single(subtxn)
                               : ops_check(subtxn->txn) != TXN__STATUS__OK)
        return false;
    if (coord && subtxn->single == NULL &&
        (ops_session_shard(subtxn->txn, gid, shards) == NULL ||
         (subtxn->held && subtxn->txn->n_groups < 2)))
        return false;
    return ops_are_served(subtxn->txn, gid, shards);
}

static bool is_decision(const Txn__Decision *decision, uint64_t gid)
{
    return decision->number != NULL && decision->number->gid == gid &&
           decision->txn != NULL && decision->txn->n_groups > 0 &&
           ops_have_groups(decision->txn, false);
}

static bool is_next(const Txn__State *state, const struct shards *shards)
{
    const Shard__Config *current = shards_current(shards);
    return state->n_subtxns > 0 && current != NULL &&
           config_is_sound(state->next) &&
           state->next->number == current->number + 1 &&
           state->next->n_owners == current->n_owners &&
           shards_all_arrived(shards);
}

static bool is_sound(const Txn__State *state, uint64_t gid,
                     const struct shards *shards)
{
    for (size_t i = 0; i < state->n_subtxns; i++)
        if (!is_subtxn(state->subtxns[i], gid, shards))
            return false;
    for (size_t i = 0; i < state->n_decisions; i++)
        if (!is_decision(state->decisions[i], gid))
            return false;
    return state->next == NULL || is_next(state, shards);
}

int txns_load(struct txns *t, const Txn__State *state,
              const struct shards *loaded)
{
    const Txn__State none = TXN__STATE__INIT;
    if (state == NULL)
        state = &none;
    if (!is_sound(state, t->gid, loaded))
        return ERR_PROTO;
    txn__state__free_unpacked(t->state, NULL);
    t->state = ops_copy(&state->base);
    return ERR_OK;
}
