#include "lab4-shardkv/transactions/departed_groups.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/clerks/calls.h"
#include "common/kv/store.h"
#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "common/runtime/log.h"
#include "lab3-paxos/replica.h"
#include "lab3-paxos/rsm.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master_clerk.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/coordinator.h"
#include "lab4-shardkv/transactions/txns.h"

enum {
    // In ticks.
    QUERY_TICKS = 50, // for the masters, two of which may hang
    GET_TICKS = 5 + STORE_VALUE_MAX / RPC_TICK_BYTES, // for one server
};

static struct slice key_of(const Txn__Operation *op)
{
    return slice_of(op->key.data, op->key.len);
}

static void submit_confirm(const struct coordinator *c, Txn__Confirm *confirm)
{
    Txn__Entry entry = TXN__ENTRY__INIT;
    entry.what_case = TXN__ENTRY__WHAT_CONFIRM;
    entry.confirm = confirm;
    txn__answer__free_unpacked(coordinator_submit(c, &entry), NULL);
}

// --- A participant has left ------------------------------------------------

// What is known of a silent participant's shards. Each is looked up once,
// however many decisions there are.
struct survey {
    const struct coordinator *coordinator;
    uint64_t gid;
    Shard__Config *config; // the newest
    bool is_known[CONFIG_SHARDS_MAX];
    bool has_moved[CONFIG_SHARDS_MAX];
};

// Tests ownership with a Get: it goes through the group's log, and is refused
// if the group does not serve the key at that point.
static bool serves(const struct coordinator *c, const Shard__Group *group,
                   ProtobufCBinaryData key)
{
    struct caller caller = {
        .node = c->node, .tick_ms = c->tick_ms, .try_ticks = GET_TICKS};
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

static bool has_moved(struct survey *s, const Txn__Operation *op)
{
    size_t shard = config_shard_of(key_of(op), s->config->n_owners);
    if (!s->is_known[shard]) {
        const Shard__Group *owner =
            config_group(s->config, s->config->owners[shard]);
        s->has_moved[shard] = owner != NULL && owner->gid != s->gid &&
                              serves(s->coordinator, owner, op->key);
        s->is_known[shard] = true;
    }
    return s->has_moved[shard];
}

static bool have_all_moved(struct survey *s, const Txn__Transaction *txn)
{
    for (size_t i = 0; i < txn->n_ops; i++)
        if (txn->ops[i]->gid == s->gid && !has_moved(s, txn->ops[i]))
            return false;
    return true;
}

// Returns the newest configuration (owned), or NULL.
static Shard__Config *ask_masters(const struct coordinator *c,
                                  const char *masters)
{
    const struct master_clerk_spec spec = {masters, c->tick_ms};
    struct master_clerk *clerk = master_clerk_start(c->node, &spec);
    int64_t deadline_ms = clock_now_ms() + QUERY_TICKS * coordinator_tick_ms(c);
    Shard__Config *config =
        master_clerk_query(clerk, CONFIG_NEWEST, deadline_ms);
    master_clerk_stop(clerk);
    return config;
}

void departed_confirm(const struct coordinator *c, const char *masters,
                      uint64_t gid, Txn__Decision *const *decisions,
                      size_t n_decisions)
{
    struct survey s = {
        .coordinator = c, .gid = gid, .config = ask_masters(c, masters)};
    if (s.config == NULL)
        return;
    Txn__Ending *endings = xcalloc(n_decisions, sizeof *endings);
    Txn__Confirm confirm = TXN__CONFIRM__INIT;
    confirm.endings = xcalloc(n_decisions, sizeof(Txn__Ending *));
    for (size_t i = 0; i < n_decisions; i++) {
        if (!have_all_moved(&s, decisions[i]->txn))
            continue;
        txn__ending__init(&endings[i]);
        endings[i].count = decisions[i]->number->count;
        endings[i].gid = gid;
        confirm.endings[confirm.n_endings++] = &endings[i];
    }
    if (confirm.n_endings > 0) {
        log_info("txn", "group %" PRIu64 " has left; confirming on its behalf",
                 gid);
        submit_confirm(c, &confirm);
    }
    free(confirm.endings);
    free(endings);
    config_free(s.config);
}

// --- A coordinator group leaves --------------------------------------------

struct deletion {
    uint64_t gid; // ours
    struct frozen_id id;
    bool is_behind; // this server has yet to freeze the shard
    bool is_needed; // by a stored decision
};

// A shard that is served here again will be frozen again, so its older frozen
// copy is not needed.
static bool needs_shard(const Txn__Decision *decision,
                        const struct shards *shards, const struct deletion *d)
{
    size_t count = shards_current(shards)->n_owners;
    for (size_t i = 0; i < decision->txn->n_ops; i++) {
        const Txn__Operation *op = decision->txn->ops[i];
        if (op->gid == d->gid &&
            config_shard_of(key_of(op), count) == d->id.shard)
            return shards_kv(shards, key_of(op)) == NULL;
    }
    return false;
}

static void examine_deletion(void *shards, void *deletion)
{
    struct deletion *d = deletion;
    const Shard__Config *config = shards_current(shards);
    d->is_behind = config == NULL || config->number < d->id.number;
    if (d->is_behind)
        return;
    const Txn__State *state = txns_state(shards_txns(shards));
    for (size_t i = 0; i < state->n_decisions && !d->is_needed; i++)
        d->is_needed = needs_shard(state->decisions[i], shards, d);
}

// A server that has frozen the shard has all decisions about it (X15), so its
// own state is recent enough.
bool departed_may_delete(const struct coordinator *c, struct frozen_id id)
{
    struct deletion d = {.gid = c->gid, .id = id};
    rsm_read_local(replica_rsm(c->replica), examine_deletion, &d);
    if (d.is_behind) {
        Txn__Confirm no_op = TXN__CONFIRM__INIT;
        submit_confirm(c, &no_op); // this server catches up
        rsm_read_local(replica_rsm(c->replica), examine_deletion, &d);
    }
    return !d.is_behind && !d.is_needed;
}
