// answers.c - records each transaction's answer in its session, which is in the
// lowest shard of its keys.
#include <stdlib.h>

#include "common/kv/machine.h"
#include "common/kv/sessions.h"
#include "common/runtime/alloc.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns_private.h"

void txns_record(struct txns *t, const Txn__Transaction *txn,
                 const Txn__Answer *answer)
{
    struct sessions *sessions =
        kv_clients(ops_session_shard(txn, t->gid, t->shards));
    struct slice old;
    if (sessions_find(sessions, txn->client, txn->sequence, &old) !=
        SESSIONS_NEW)
        return;
    // Sessions move between groups as Kv.Answers, so wrap the answer in one.
    Kv__Answer outer = KV__ANSWER__INIT;
    outer.value.len = txn__answer__get_packed_size(answer);
    outer.value.data = xmalloc(outer.value.len + 1);
    txn__answer__pack(answer, outer.value.data);
    size_t size = kv__answer__get_packed_size(&outer);
    unsigned char *packed = xmalloc(size + 1);
    kv__answer__pack(&outer, packed);
    sessions_record(sessions, txn->client, txn->sequence,
                    slice_of(packed, size));
    free(packed);
    free(outer.value.data);
}

Txn__Answer *txns_recorded(struct slice packed)
{
    Kv__Answer *outer = kv__answer__unpack(NULL, packed.size, packed.data);
    Txn__Answer *answer = NULL;
    if (outer != NULL && outer->value.len > 0)
        answer = txn__answer__unpack(NULL, outer->value.len, outer->value.data);
    if (outer != NULL)
        kv__answer__free_unpacked(outer, NULL);
    return answer != NULL ? answer : ops_answer(TXN__STATUS__BAD_TXN);
}
