#include "lab4-shardkv/group_log.h"

#include <inttypes.h>

#include "common/runtime/buf.h"
#include "common/runtime/hint.h"
#include "common/runtime/log.h"
#include "lab3-paxos/replica.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/shards.h"
// STAFF BEGIN transactions
#include "lab4-shardkv/transactions/apply.h"
// STAFF END

Shard__GroupAnswer *group_log_submit(struct replica *r,
                                     const Shard__GroupOperation *operation,
                                     int64_t deadline_ms)
{
    // The members share one pointer. That of a Delete comes from another group.
    if (operation->client == NULL &&
        operation->what_case != SHARD__GROUP_OPERATION__WHAT__NOT_SET &&
        operation->what_case != SHARD__GROUP_OPERATION__WHAT_DELETE_FROZEN)
        hint_note("group_log_submit: what_case is set, but the member "
                  "of the oneof that it names is NULL");
    Shard__GroupAnswer *answer = (Shard__GroupAnswer *)replica_submit(
        r, &operation->base, &shard__group_answer__descriptor, deadline_ms);
    // STAFF BEGIN transactions
    if (operation->what_case == SHARD__GROUP_OPERATION__WHAT_CLIENT &&
        answer != NULL && answer->client == NULL) { // a transaction is first
        shard__group_answer__free_unpacked(answer, NULL);
        answer = txn_log_queue(r, operation->client, deadline_ms);
    }
    // STAFF END
    return answer;
}

Shard__FrozenId group_log_pack_id(struct frozen_id id)
{
    Shard__FrozenId message = SHARD__FROZEN_ID__INIT;
    message.number = id.number;
    message.shard = id.shard;
    return message;
}

struct frozen_id group_log_id(const Shard__FrozenId *id)
{
    return id == NULL ? (struct frozen_id){}
                      : (struct frozen_id){id->number, id->shard};
}

// --- Applying --------------------------------------------------------------

static bool install(struct shards *s, const Shard__Install *piece)
{
    struct frozen_id id = group_log_id(piece->id);
    bool installed =
        piece->piece != NULL &&
        shards_install(s, id, piece->from, piece->piece, piece->last);
    if (installed && piece->last)
        log_info("shards", "shard %u has arrived, of configuration %" PRIu64,
                 id.shard, id.number);
    return installed;
}

static bool reconfigure(struct shards *s, const Shard__Config *config)
{
    bool adopted = config_is_sound(config) && shards_reconfigure(s, config);
    if (adopted)
        log_info("shards", "configuration %" PRIu64 " adopted", config->number);
    return adopted;
}

// Applies one operation, and fills in *answer and the client's answer in it.
// What the client's answer borrows is valid until the next operation. False:
// the operation gets no answer.
static bool run(struct shards *s, const Shard__GroupOperation *op,
                Shard__GroupAnswer *answer)
{
    switch (op->what_case) {
    case SHARD__GROUP_OPERATION__WHAT_CLIENT:
        return shards_client(s, op->client, answer->client);
    case SHARD__GROUP_OPERATION__WHAT_CONFIG:
        answer->accepted = reconfigure(s, op->config);
        return true;
    case SHARD__GROUP_OPERATION__WHAT_INSTALL:
        answer->accepted = install(s, op->install);
        return true;
    case SHARD__GROUP_OPERATION__WHAT_DELETE_FROZEN:
        shards_delete(s, group_log_id(op->delete_frozen));
        return true;
    case SHARD__GROUP_OPERATION__WHAT_CONFIRM_DELETE:
        shards_confirm_delete(s, group_log_id(op->confirm_delete));
        return true;
    case SHARD__GROUP_OPERATION__WHAT__NOT_SET:
    default: // malformed
        return false;
    }
}

bool group_log_apply(void *shards, struct slice operation, struct buf *reply)
{
    Shard__GroupOperation *op =
        shard__group_operation__unpack(NULL, operation.size, operation.data);
    if (op == NULL)
        return false;
    Kv__Answer client = KV__ANSWER__INIT;
    Shard__GroupAnswer answer = SHARD__GROUP_ANSWER__INIT;
    answer.client = &client;
    bool answered = run(shards, op, &answer);
    if (answered && reply != NULL)
        replica_append(&answer.base, reply);
    shard__group_operation__free_unpacked(op, NULL);
    return answered;
}
