// votes.c - combines the groups' votes on a transaction into a decision.
//
// In phase one of two-phase commit, each group that has keys of the transaction
// answers with a *vote*: YES if it has locked them and their conditions hold,
// or else the reason why not. The coordinator (commit.c) passes the votes that
// it has so far to votes_decide, whose results votes.h lists. These functions
// have no state, so any thread may call them.
#include "lab4-shardkv/transactions/votes.h"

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

Txn__Answer *votes_decide(const Txn__Transaction *txn,
                          Txn__Answer *const *votes)
{
    // SOLUTION BEGIN T2 step 5; stub: not_implemented("T2 votes_decide");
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
    return all ? ops_merge(txn, votes) : NULL;
    // SOLUTION END
}
