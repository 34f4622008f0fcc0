#include "lab4-shardkv/transactions/duplicates.h"

#include <stddef.h>

#include "lab3-paxos/replica.h"
#include "lab3-paxos/rsm.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/locks.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/over.h"
#include "lab4-shardkv/transactions/txns_private.h"

struct prepare {
    const Txn__Number *number;
    Txn__Answer *answer;
    uint64_t clock;
};

static void look_for_vote(void *shards, void *prepare)
{
    struct prepare *p = prepare;
    const struct txns *t = shards_txns(shards);
    const Txn__Subtransaction *subtxn = subtxn_find(t, p->number);
    p->clock = t->state->clock;
    if (over_has(t, p->number->gid, p->number->count))
        p->answer = ops_answer(TXN__STATUS__OVER);
    else if (subtxn != NULL && subtxn->held)
        p->answer = locks_vote(t, subtxn);
}

Txn__Answer *repeats_prepare(const struct replica *r,
                             const Txn__PrepareRequest *request,
                             uint64_t *clock)
{
    struct prepare p = {.number = request->number};
    if (p.number != NULL) // otherwise the request is malformed
        rsm_read_local(replica_rsm(r), look_for_vote, &p);
    *clock = p.clock;
    return p.answer;
}

struct finish {
    const Txn__FinishRequest *request;
    bool is_done;
};

static void look_for_endings(void *shards, void *finish)
{
    struct finish *f = finish;
    const struct txns *t = shards_txns(shards);
    f->is_done = true;
    for (size_t i = 0; i < f->request->n_endings && f->is_done; i++) {
        const Txn__Ending *ending = f->request->endings[i];
        f->is_done = ending->gid != t->gid || // it concerns another participant
                     over_has(t, f->request->coordinator_gid, ending->count);
    }
}

bool repeats_finish(const struct replica *r, const Txn__FinishRequest *request)
{
    struct finish f = {.request = request};
    rsm_read_local(replica_rsm(r), look_for_endings, &f);
    return f.is_done;
}
