#include "lab4-shardkv/transactions/votes.h"

#include <stdbool.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "lab4-shardkv/transactions/ops.h"

Txn__Answer *votes_again(const Txn__Transaction *txn)
{
    Txn__Answer *again = ops_answer(TXN__STATUS__AGAIN);
    if (txn->timestamp != NULL)
        again->timestamp = ops_copy(&txn->timestamp->base);
    return again;
}

// SOLUTION BEGIN T2
// Merges the values that the groups have read into the order of the operations.
// Each vote lists its own group's values in that order.
static Txn__Answer *merge(const Txn__Transaction *txn,
                          Txn__Answer *const *votes)
{
    Txn__Answer *all = ops_answer(TXN__STATUS__OK);
    size_t *next = xcalloc(txn->n_groups, sizeof *next);
    size_t bytes = 0;
    all->found = xcalloc(txn->n_ops + 1, sizeof(Txn__Found *));
    for (size_t i = 0; i < txn->n_ops; i++) {
        size_t g = 0;
        while (txn->groups[g]->gid != txn->ops[i]->gid) // ends: ops_check
            g++;
        if (next[g] == votes[g]->n_found)
            break; // malformed
        const Txn__Found *found = votes[g]->found[next[g]++];
        all->found[all->n_found++] = ops_copy(&found->base);
        bytes += found->value.len;
    }
    free(next);
    if (all->n_found == txn->n_ops && bytes <= OPS_FOUND_MAX)
        return all;
    bool whole = all->n_found == txn->n_ops;
    txn__answer__free_unpacked(all, NULL);
    return whole ? ops_answer(TXN__STATUS__TOO_LARGE) : votes_again(txn);
}
// SOLUTION END

Txn__Answer *votes_decide(const Txn__Transaction *txn,
                          Txn__Answer *const *votes)
{
    // SOLUTION BEGIN T2; stub: not_implemented("T2 votes_decide");
    bool all = true;
    for (size_t i = 0; i < txn->n_groups; i++) {
        if (votes[i] == NULL) {
            all = false;
            continue;
        }
        switch (votes[i]->status) {
        case TXN__STATUS__YES:
            break;
        case TXN__STATUS__FAILED:
        case TXN__STATUS__TOO_LARGE:
        case TXN__STATUS__OVER:
            return ops_copy(&votes[i]->base);
        case TXN__STATUS__OK:
        case TXN__STATUS__BAD_TXN:
        case TXN__STATUS__SESSION_EXPIRED:
        case TXN__STATUS__WRONG_GROUP:
        case TXN__STATUS__AGAIN:
        case TXN__STATUS__WAIT:
        default: // an invalid value from the network
            return votes_again(txn);
        }
    }
    return all ? merge(txn, votes) : NULL;
    // SOLUTION END
}
