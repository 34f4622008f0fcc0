#include "lab4-shardkv/transactions/departed_groups.h"

#include "common/clerks/calls.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master_clerk.h"

enum {
    // In ticks.
    QUERY_TICKS = 50, // for the masters, two of which may hang
    GET_TICKS = 5,    // for one server of a group
};

// Tests ownership with a Get: it goes through the group's log, and is refused
// if the group does not serve the key at that point.
static bool serves(const struct departed *d, const Shard__Group *group,
                   ProtobufCBinaryData key)
{
    struct caller caller = {
        .node = d->node, .tick_ms = d->tick_ms, .try_ticks = GET_TICKS};
    Kv__Operation get = KV__OPERATION__INIT;
    get.kind = KV__KIND__GET;
    get.key = key;
    for (size_t i = 0; i < group->n_servers; i++) {
        Kv__Answer *answer =
            kv_call(&caller, group->servers[i], &get, CLOCK_NEVER, NULL);
        if (answer == NULL)
            continue;
        bool is_served = answer->status == KV__STATUS__OK ||
                         answer->status == KV__STATUS__NO_KEY;
        kv__answer__free_unpacked(answer, NULL);
        return is_served;
    }
    return false;
}

static bool has_moved(const struct departed *d, const Shard__Config *config,
                      const Txn__Operation *op)
{
    size_t shard =
        config_shard_of(slice_of(op->key.data, op->key.len), config->n_owners);
    const Shard__Group *owner = config_group(config, config->owners[shard]);
    return owner != NULL && owner->gid != op->gid && serves(d, owner, op->key);
}

bool departed_from(const struct departed *d, const Txn__End *end, uint64_t gid)
{
    Shard__Config *config = master_clerk_query(
        d->masters, CONFIG_NEWEST, clock_now_ms() + QUERY_TICKS * d->tick_ms);
    bool all = config != NULL;
    for (size_t i = 0; i < end->txn->n_acts && all; i++)
        if (end->txn->acts[i]->gid == gid)
            all = has_moved(d, config, end->txn->acts[i]);
    config_free(config);
    return all;
}
