#include "lab4-shardkv/shards.h"

#include <stdlib.h>

#include "common/kv/machine.h"
#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/err.h"
#include "lab4-shardkv/config.h"
// STAFF BEGIN transactions
#include "lab4-shardkv/transactions/txns.h"
// STAFF END

enum state { // as in api.proto
    ABSENT,
    SERVING,
    INCOMING,
};

struct shard {
    enum state state;
    struct kv *kv;  // its data, or the part that has arrived; NULL: ABSENT
    uint64_t items; // INCOMING: how many items have arrived

    // Where the latest frozen snapshot of this shard is. Kept for the shards of
    // all groups, not only for ours: shards_reconfigure sets `donor` and
    // `number` when a configuration takes the shard away from its owner.
    Shard__Group *donor; // that owner; NULL: the shard never had one
    uint64_t number;     // of that configuration
};

// G8: a shard has arrived, and its donor has not yet confirmed the deletion.
struct pending_delete {
    struct frozen_id id;
    Shard__Group *donor;
    struct pending_delete *next;
};

struct shards {
    uint64_t gid;          // ours
    Shard__Config *config; // the one adopted last; NULL: none yet
    struct shard *shards;
    size_t count;    // of `shards`; 0: no configuration yet
    size_t incoming; // how many of them are INCOMING
    struct frozen frozen;
    struct pending_delete *pending_deletes;
    uint64_t served; // operations that shards_client has run
    // STAFF BEGIN transactions
    struct txns *txns;
    // STAFF END
};

struct shards *shards_new(uint64_t gid)
{
    struct shards *s = xcalloc(1, sizeof *s);
    s->gid = gid;
    // STAFF BEGIN transactions
    s->txns = txns_new(s, gid);
    // STAFF END
    return s;
}

static void group_free(Shard__Group *group)
{
    if (group != NULL)
        shard__group__free_unpacked(group, NULL);
}

void shards_free(struct shards *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->count; i++) {
        kv_free(s->shards[i].kv);
        group_free(s->shards[i].donor);
    }
    free(s->shards);
    while (s->pending_deletes != NULL) {
        struct pending_delete *next = s->pending_deletes->next;
        group_free(s->pending_deletes->donor);
        free(s->pending_deletes);
        s->pending_deletes = next;
    }
    frozen_release(&s->frozen);
    config_free(s->config);
    // STAFF BEGIN transactions
    txns_free(s->txns);
    // STAFF END
    free(s);
}

// --- Clients ---------------------------------------------------------------

bool shards_client(struct shards *s, const Kv__Operation *op,
                   Kv__Answer *answer)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b shards_client");
    const struct shard *shard = NULL;
    struct slice key = slice_of(op->key.data, op->key.len);
    if (s->count > 0)
        shard = &s->shards[config_shard_of(key, s->count)];
    if (shard == NULL || shard->state != SERVING) { // G2, G3
        kv__answer__init(answer);
        answer->status = KV__STATUS__WRONG_GROUP;
        return true;
    }
    s->served++;
    return kv_apply(shard->kv, op, answer);
    // SOLUTION END
}

// --- Configurations --------------------------------------------------------

const Shard__Config *shards_current(const struct shards *s)
{
    return s->config;
}

bool shards_all_arrived(const struct shards *s)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b shards_all_arrived");
    return s->incoming == 0;
    // SOLUTION END
}

// SOLUTION BEGIN 4b
static uint64_t number_of(const struct shards *s)
{
    return s->config == NULL ? 0 : s->config->number;
}

// Configuration `number` takes shard `i` away from its owner.
static void release_shard(struct shards *s, size_t i, uint64_t number)
{
    struct shard *shard = &s->shards[i];
    uint64_t owner = s->config->owners[i];
    group_free(shard->donor);
    shard->donor = config_copy_group(config_group(s->config, owner));
    shard->number = number;
    if (owner != s->gid)
        return;
    struct frozen_id id = {number, (uint32_t)i};
    frozen_add(&s->frozen, id, shard->kv); // G4
    shard->kv = NULL;
    shard->state = ABSENT;
}

// Shard `i` becomes ours.
static void acquire_shard(struct shards *s, size_t i)
{
    struct shard *shard = &s->shards[i];
    shard->kv = kv_new();
    shard->items = 0;
    shard->state = shard->donor == NULL ? SERVING : INCOMING; // G9
    s->incoming += shard->state == INCOMING;
}

static bool is_next(const struct shards *s, const Shard__Config *next)
{
    return next->number == number_of(s) + 1 && shards_all_arrived(s) &&
           (s->count == 0 || next->n_owners == s->count);
}
// SOLUTION END

bool shards_reconfigure(struct shards *s, const Shard__Config *next)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b shards_reconfigure");
    if (!is_next(s, next)) // G1
        return false;
    if (s->config == NULL) {
        s->count = next->n_owners;
        s->config = config_new(s->count); // configuration 0
        s->shards = xcalloc(s->count, sizeof *s->shards);
    }
    for (size_t i = 0; i < s->count; i++) {
        uint64_t before = s->config->owners[i];
        if (before == next->owners[i])
            continue; // G7
        if (before != 0)
            release_shard(s, i, next->number);
        if (next->owners[i] == s->gid)
            acquire_shard(s, i);
    }
    config_free(s->config);
    s->config = config_copy(next);
    return true;
    // SOLUTION END
}

// --- The receiver ----------------------------------------------------------

// SOLUTION BEGIN 4b
static void add_pending_delete(struct shards *s, struct frozen_id id,
                               const Shard__Group *donor)
{
    struct pending_delete *p = xcalloc(1, sizeof *p);
    p->id = id;
    p->donor = config_copy_group(donor);
    p->next = s->pending_deletes;
    s->pending_deletes = p;
}

// The shard whose next piece this is; NULL: none waits for it, G5.
static struct shard *find_incoming(struct shards *s, struct frozen_id id,
                                   uint64_t from)
{
    if (id.shard >= s->count)
        return NULL;
    struct shard *shard = &s->shards[id.shard];
    bool waits = shard->state == INCOMING && shard->number == id.number &&
                 shard->items == from;
    return waits ? shard : NULL;
}
// SOLUTION END

bool shards_install(struct shards *s, struct frozen_id id, uint64_t from,
                    const Kv__State *piece, bool last)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b shards_install");
    struct shard *shard = find_incoming(s, id, from);
    if (shard == NULL)
        return false;
    if (kv_add(shard->kv, piece) != ERR_OK) { // malformed: start again
        kv_free(shard->kv);
        shard->kv = kv_new();
        shard->items = 0;
        return false;
    }
    shard->items += piece->n_pairs + piece->n_sessions; // G6
    if (last) {
        shard->state = SERVING; // G7
        s->incoming--;
        add_pending_delete(s, id, shard->donor); // G8
    }
    return true;
    // SOLUTION END
}

void shards_confirm_delete(struct shards *s, struct frozen_id id)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b shards_confirm_delete");
    struct pending_delete **at = &s->pending_deletes;
    while (*at != NULL &&
           ((*at)->id.number != id.number || (*at)->id.shard != id.shard))
        at = &(*at)->next;
    struct pending_delete *p = *at;
    if (p == NULL)
        return; // another replica was first
    *at = p->next;
    group_free(p->donor);
    free(p);
    // SOLUTION END
}

// --- The donor -------------------------------------------------------------

void shards_delete(struct shards *s, struct frozen_id id)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b shards_delete");
    kv_free(frozen_remove(&s->frozen, id));
    // SOLUTION END
}

enum shards_verdict shards_fetch(const struct shards *s, struct frozen_id id,
                                 uint64_t from, Kv__State *piece, bool *last)
{
    // SOLUTION BEGIN 4b; stub: not_implemented("4b shards_fetch");
    if (id.number > number_of(s))
        return SHARDS_NOT_YET; // G4
    if (!frozen_has(&s->frozen, id))
        return SHARDS_DELETED;
    frozen_piece(&s->frozen, id, from, piece, last);
    return SHARDS_OK;
    // SOLUTION END
}

// --- State -----------------------------------------------------------------

void shards_each_task(const struct shards *s,
                      void (*each)(void *arg, const struct shards_task *task),
                      void *arg)
{
    for (size_t i = 0; i < s->count; i++) {
        const struct shard *shard = &s->shards[i];
        if (shard->state != INCOMING)
            continue;
        const struct shards_task task = {
            .id = {shard->number, (uint32_t)i},
            .from = shard->items,
            .donor = shard->donor,
        };
        each(arg, &task);
    }
    for (const struct pending_delete *p = s->pending_deletes; p != NULL;
         p = p->next) {
        const struct shards_task task = {
            .is_delete = true, .id = p->id, .donor = p->donor};
        each(arg, &task);
    }
}

void shards_count(const struct shards *s, Shard__ShardsStatusReply *out)
{
    out->gid = s->gid;
    out->frozen = (uint32_t)s->frozen.count;
    out->frozen_bytes = s->frozen.bytes;
    out->served = s->served;
    for (const struct pending_delete *p = s->pending_deletes; p != NULL;
         p = p->next)
        out->pending_deletes++;
    // STAFF BEGIN transactions
    const Txn__State *txns = txns_state(s->txns);
    out->transactions = (uint32_t)(txns->n_subtxns + txns->n_decisions);
    // STAFF END
}

void shards_describe(const struct shards *s, uint32_t shard,
                     Shard__ShardStatus *out)
{
    const struct shard *from = &s->shards[shard];
    out->state = (Shard__ShardStatus__State)from->state;
    if (from->kv != NULL) {
        out->keys = kv_keys(from->kv);
        out->bytes = kv_bytes(from->kv);
        out->sessions = kv_sessions(from->kv);
    }
    if (from->state == INCOMING) {
        out->donor = from->donor->gid;
        out->number = from->number;
    }
}

// STAFF BEGIN transactions
struct txns *shards_txns(const struct shards *s)
{
    return s->txns;
}

struct kv *shards_kv(const struct shards *s, struct slice key)
{
    if (s->count == 0)
        return NULL;
    const struct shard *shard = &s->shards[config_shard_of(key, s->count)];
    return shard->state == SERVING ? shard->kv : NULL;
}

// STAFF END
// STAFF BEGIN
#include "lab4-shardkv/snapshots/group_state.h"
// STAFF END
