#include "lab4-shardkv/transactions/withdrawal.h"

#include "lab4-shardkv/transactions/locks.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns_private.h"

// A Get or Put stays: it never holds a lock (X16), and its retry would have no
// timestamp.
static bool is_withdrawn(const struct txns *t, const Txn__Part *part,
                         const Txn__Withdraw *withdraw)
{
    if (part->held || part->single != NULL)
        return false;
    if (withdraw->all)
        return txns_is_coordinator(t, part);
    return part->ticket == withdraw->ticket;
}

void withdrawal_apply(struct txns *t, const Txn__Withdraw *withdraw)
{
    for (size_t i = t->state->n_parts; i > 0; i--) {
        Txn__Part *part = t->state->parts[i - 1];
        if (!is_withdrawn(t, part, withdraw))
            continue;
        Txn__Answer *retry =
            ops_answer(txns_is_coordinator(t, part) ? TXN__STATUS__WAIT
                                                    : TXN__STATUS__AGAIN);
        retry->age = ops_copy(&part->txn->age->base); // X4
        part_answer(t, part->ticket, retry);
        part_remove(t, part);
        part_free(part);
    }
    locks_wake(t);
}
