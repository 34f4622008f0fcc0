#include "lab4-shardkv/transfer.h"

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/group_log.h"
#include "lab4-shardkv/master_clerk.h"
#include "lab4-shardkv/peer.pb-c.h"

enum {
    // Timeouts, in ticks.
    QUERY_TICKS = 50,   // for the masters, two of which may hang
    SUBMIT_TICKS = 100, // for our own log, which large pieces may slow down
};

static int64_t after(const struct transfer *t, int64_t ticks)
{
    return clock_now_ms() + ticks * node_tick_ms(t->node, t->tick_ms);
}

bool transfer_submit(const struct transfer *t, const Shard__GroupOperation *op)
{
    Shard__GroupAnswer *answer =
        group_log_submit(t->replica, op, after(t, SUBMIT_TICKS));
    shard__group_answer__free_unpacked(answer, NULL);
    return answer != NULL;
}

bool transfer_adopt(const struct transfer *t, uint64_t number)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b transfer_adopt");
    Shard__Config *config =
        master_clerk_query(t->masters, number, after(t, QUERY_TICKS));
    bool is_adopted = false;
    if (config != NULL && config->number == number) {
        Shard__GroupOperation op = SHARD__GROUP_OPERATION__INIT;
        op.what_case = SHARD__GROUP_OPERATION__WHAT_CONFIG;
        op.config = config;
        is_adopted = transfer_submit(t, &op);
    }
    config_free(config);
    return is_adopted;
    // SOLUTION END
}

enum transfer_outcome transfer_fetch(const struct transfer *t,
                                     const char *server,
                                     const struct shards_task *task,
                                     int64_t deadline_ms)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b transfer_fetch");
    const struct rpc_method method = {&shard__shards__descriptor, "Fetch"};
    Shard__FrozenId id = group_log_pack_id(task->id);
    Shard__FetchRequest request = SHARD__FETCH_REQUEST__INIT;
    request.id = &id;
    request.from = task->from;
    struct rpc_answer answer;
    rpc_call(t->node, server, &method, &request.base, deadline_ms, &answer);
    const Shard__FetchReply *reply = (const Shard__FetchReply *)answer.reply;
    enum transfer_outcome outcome = TRANSFER_FAILED;
    if (reply != NULL && reply->verdict == SHARD__FETCH_REPLY__VERDICT__OK) {
        Shard__Install install = SHARD__INSTALL__INIT;
        install.id = &id;
        install.from = task->from;
        install.piece = reply->piece;
        install.last = reply->last;
        Shard__GroupOperation op = SHARD__GROUP_OPERATION__INIT;
        op.what_case = SHARD__GROUP_OPERATION__WHAT_INSTALL;
        op.install = &install;
        outcome = transfer_submit(t, &op) ? TRANSFER_DONE : TRANSFER_FAILED;
    } else if (reply != NULL) {
        outcome = reply->verdict == SHARD__FETCH_REPLY__VERDICT__NOT_YET
                      ? TRANSFER_NOT_YET
                      : TRANSFER_NO_SHARD;
    }
    rpc_answer_release(&answer);
    return outcome;
    // SOLUTION END
}

enum transfer_outcome transfer_delete(const struct transfer *t,
                                      const char *server,
                                      const struct shards_task *task,
                                      int64_t deadline_ms)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b transfer_delete");
    const struct rpc_method method = {&shard__shards__descriptor, "Delete"};
    Shard__FrozenId id = group_log_pack_id(task->id);
    Shard__DeleteRequest request = SHARD__DELETE_REQUEST__INIT;
    request.id = &id;
    struct rpc_answer answer;
    enum rpc_outcome deleted =
        rpc_call(t->node, server, &method, &request.base, deadline_ms, &answer);
    rpc_answer_release(&answer);
    Shard__GroupOperation op = SHARD__GROUP_OPERATION__INIT;
    op.what_case = SHARD__GROUP_OPERATION__WHAT_CONFIRM_DELETE;
    op.confirm_delete = &id;
    bool is_recorded = deleted == RPC_OK && transfer_submit(t, &op);
    return is_recorded ? TRANSFER_DONE : TRANSFER_FAILED;
    // SOLUTION END
}
