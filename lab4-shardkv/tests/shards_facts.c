// shards_facts.c - notes what each call of a group's core has established.
#include "lab4-shardkv/tests/shards_facts.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/kv/machine.h"
#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "lab4-shardkv/config.h"

size_t facts_find_id(const struct id_list *list, struct frozen_id id)
{
    size_t i = 0;
    while (i < list->count &&
           (list->ids[i].number != id.number || list->ids[i].shard != id.shard))
        i++;
    return i;
}

const Shard__Group *facts_donor(const struct judged_shards *g,
                                struct frozen_id id)
{
    const Shard__Config *earlier = g->configs[id.number - 2];
    return config_group(earlier, earlier->owners[id.shard]);
}

const char *facts_shown_id(struct frozen_id id)
{
    return unit_text("shard %u of configuration %" PRIu64, id.shard, id.number);
}

static void add_id(struct id_list *list, struct frozen_id id)
{
    list->ids = xrealloc(list->ids, (list->count + 1) * sizeof id);
    list->ids[list->count++] = id;
}

static void drop_id(struct id_list *list, struct frozen_id id)
{
    size_t i = facts_find_id(list, id);
    if (i == list->count)
        return;
    for (list->count--; i < list->count; i++)
        list->ids[i] = list->ids[i + 1];
}

static uint64_t owner_in(const struct judged_shards *g, uint64_t number,
                         size_t shard)
{
    return number == 0 ? 0 : g->configs[number - 1]->owners[shard];
}

static void forget_snapshot(struct judged_shards *g, struct frozen_id id)
{
    kv_free(frozen_remove(&g->frozen, id));
    drop_id(&g->kept, id);
}

Shard__ShardsStatusReply facts_counts(const struct judged_shards *g)
{
    Shard__ShardsStatusReply counts = SHARD__SHARDS_STATUS_REPLY__INIT;
    shards_count(g->core, &counts);
    return counts;
}

Shard__ShardStatus facts_status(const struct judged_shards *g, size_t shard)
{
    Shard__ShardStatus status = SHARD__SHARD_STATUS__INIT;
    shards_describe(g->core, (uint32_t)shard, &status);
    return status;
}

// A group that is its own donor knows that the shard has arrived, so it may
// remove the snapshot without a Delete.
void facts_note_arrival(struct judged_shards *g, struct held_shard *held)
{
    struct frozen_id id = held->source;
    held->is_awaited = false;
    Kv__State piece = KV__STATE__INIT;
    bool is_own = facts_donor(g, id)->gid == g->gid;
    if (is_own &&
        shards_fetch(g->core, id, 0, &piece, &(bool){false}) != SHARDS_OK) {
        forget_snapshot(g, id);
        add_id(&g->spare, id);
    } else {
        add_id(&g->due, id);
    }
}

// The group may serve its own latest snapshot at once, instead of fetching it.
// If it serves an empty store in the place of data, it has not tried that.
static bool is_reused(const struct judged_shards *g, struct frozen_id id)
{
    if (!frozen_has(&g->frozen, id))
        return false;
    Kv__State first;
    frozen_piece(&g->frozen, id, 0, &first, &(bool){false});
    Shard__ShardStatus status = facts_status(g, id.shard);
    return status.state == SHARD__SHARD_STATUS__STATE__SERVING &&
           (status.keys + status.sessions > 0 ||
            first.n_pairs + first.n_sessions == 0);
}

static void note_reuse(struct judged_shards *g, struct held_shard *held)
{
    bool is_complete = false;
    while (!is_complete) { // ends: each piece but the last one has items
        Kv__State piece;
        frozen_piece(&g->frozen, held->source, held->installed, &piece,
                     &is_complete);
        kv_add(held->data, &piece);
        held->installed += piece.n_pairs + piece.n_sessions;
    }
    facts_note_arrival(g, held);
}

static void note_gain(struct judged_shards *g, size_t shard)
{
    uint64_t last_owned = g->number - 1;
    while (last_owned > 0 && owner_in(g, last_owned, shard) == 0)
        last_owned--;
    struct held_shard *held = &g->held[shard];
    *held = (struct held_shard){.data = kv_new(),
                                .is_awaited = last_owned > 0,
                                .source = {last_owned + 1, (uint32_t)shard}};
    if (is_reused(g, held->source))
        note_reuse(g, held);
}

void facts_note_adoption(struct judged_shards *g, const Shard__Config *next)
{
    g->configs =
        xrealloc(g->configs, (g->number + 1) * sizeof(Shard__Config *));
    g->configs[g->number++] = config_copy(next);
    if (g->held == NULL) {
        g->count = next->n_owners;
        g->held = xcalloc(g->count, sizeof *g->held);
    }
    for (size_t shard = 0; shard < g->count; shard++) {
        struct held_shard *held = &g->held[shard];
        bool is_ours = next->owners[shard] == g->gid;
        if (is_ours && held->data == NULL) {
            note_gain(g, shard);
        } else if (!is_ours && held->data != NULL) {
            struct frozen_id snapshot = {g->number, (uint32_t)shard};
            frozen_add(&g->frozen, snapshot, held->data);
            add_id(&g->kept, snapshot);
            held->data = NULL;
        }
    }
}

void facts_note_deletion(struct judged_shards *g, struct frozen_id id)
{
    forget_snapshot(g, id);
    if (facts_find_id(&g->due, id) < g->due.count) { // it is its own donor
        drop_id(&g->due, id);
        add_id(&g->spare, id);
    }
}

void facts_note_confirmation(struct judged_shards *g, struct frozen_id id)
{
    drop_id(&g->due, id);
    drop_id(&g->spare, id);
}

void facts_release(struct judged_shards *g)
{
    for (size_t shard = 0; shard < g->count; shard++)
        kv_free(g->held[shard].data);
    while (g->number > 0)
        config_free(g->configs[--g->number]);
    frozen_release(&g->frozen);
    free(g->configs);
    free(g->held);
    free(g->kept.ids);
    free(g->due.ids);
    free(g->spare.ids);
}
