#include "grading/staff/bench/swaps.h"

#include <stdatomic.h>
#include <string.h>

#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"
#include "grading/staff/bench/echo.h"
#include "lab4-shardkv/transactions/api.pb-c.h"

enum {
    FIRST_CLIENT = 1 << 20, // sessions of groups.h have lower numbers
};

struct swapper swapper_of(struct groups *g)
{
    static atomic_uint_least64_t clients = FIRST_CLIENT;
    return (struct swapper){.node = g->node,
                            .server = groups_leader(g),
                            .client = atomic_fetch_add(&clients, 1)};
}

static ProtobufCBinaryData blob(const unsigned char *value)
{
    return (ProtobufCBinaryData){BENCH_BLOB, (uint8_t *)value};
}

void swapper_swap(struct swapper *s, const struct swap *swap)
{
    static const struct rpc_method method = {&txn__transactions__descriptor,
                                             "Run"};
    Txn__Operation ops[2];
    Txn__Operation *list[2];
    for (int i = 0; i < 2; i++) {
        txn__operation__init(&ops[i]);
        ops[i].key.len = strlen(swap->keys[i]);
        ops[i].key.data = (uint8_t *)swap->keys[i];
        ops[i].gid = 1;
        ops[i].writes = true;
        ops[i].value = blob(swap->value);
        if (swap->expected != NULL) {
            ops[i].condition = TXN__OPERATION__CONDITION__EQUALS;
            ops[i].expected = blob(swap->expected);
        }
        list[i] = &ops[i];
    }
    Shard__Group group = SHARD__GROUP__INIT;
    Shard__Group *groups[] = {&group};
    char *servers[] = {(char *)s->server};
    group.gid = 1;
    group.servers = servers;
    group.n_servers = 1;
    Txn__Transaction txn = TXN__TRANSACTION__INIT;
    txn.ops = list;
    txn.n_ops = 2;
    txn.groups = groups;
    txn.n_groups = 1;
    txn.client = s->client;
    txn.sequence = ++s->sequence;
    struct rpc_answer answer;
    rpc_call(s->node, s->server, &method, &txn.base,
             clock_now_ms() + BENCH_TIMEOUT_MS, &answer);
    const Txn__Answer *reply = (const Txn__Answer *)answer.reply;
    bench_check(reply != NULL && reply->status == TXN__STATUS__OK,
                "a transaction");
    rpc_answer_release(&answer);
}
