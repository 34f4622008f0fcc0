#include "lab4-shardkv/tests/shards_mock_facts.h"

#include <inttypes.h>
#include <string.h>

#include "grading/harness/check/scenario.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/tests/configs.h"

// The large gids are all 1 in their low 32 bits. The last set is the one before
// it, in another order.
static const uint64_t GIDS[][MOCK_GROUPS] = {
    {1, 2, 3},
    {1, (UINT64_C(1) << 32) + 1, (UINT64_C(1) << 63) + 1},
    {(UINT64_C(1) << 63) + 1, 1, (UINT64_C(1) << 32) + 1}};

struct shards_mock mock;

void mock_begin(size_t shards, unsigned gid_set, int step)
{
    static const char *const prefixes[MOCK_GROUPS] = {"a", "b", "c"};
    mock.shards = shards;
    mock.used_count = shards < MOCK_USED ? (unsigned)shards : MOCK_USED;
    for (unsigned i = 0; i < mock.used_count; i++)
        mock.used[i] = (struct used_shard){.number = i};
    if (shards > MOCK_USED) {
        mock.used[1].number = (uint32_t)shards / 4;
        mock.used[2].number = (uint32_t)shards - 1;
    }
    mock.gids = GIDS[gid_set];
    const uint64_t *sorted = GIDS[gid_set == 0 ? 0 : 1];
    for (size_t i = 0; i < MOCK_GROUPS; i++)
        mock.groups[i] = configs_make_group(sorted[i], prefixes[i], i + 1);
    mock.configs[0] = config_new(shards);
    mock.made = mock.adopted = 0;
    mock.arrival_count = mock.departure_count = 0;
    unit_scenario("at group %" PRIu64 "; owners: each shard's gid, or 0",
                  mock.gids[0]);
    mock.group = judged_shards_new(mock.gids[0], step);
}

void mock_end(void)
{
    judged_shards_free(mock.group);
    for (uint64_t n = 0; n <= mock.made; n++)
        config_free(mock.configs[n]);
    for (size_t i = 0; i < MOCK_GROUPS; i++)
        shard__group__free_unpacked(mock.groups[i], NULL);
}

Shard__ShardStatus__State mock_state(uint32_t shard)
{
    Shard__ShardStatus status = SHARD__SHARD_STATUS__INIT;
    shards_describe(judged_shards_core(mock.group), shard, &status);
    return status.state;
}

static void note_arrival(struct used_shard *u)
{
    struct arrival *arrival = &mock.arrivals[mock.arrival_count++];
    *arrival =
        (struct arrival){{u->frozen_as, mock.shards, u->shape, u->sequence + 1},
                         .is_own = u->departure != NULL};
    // The group may have reused its own snapshot.
    arrival->has_arrived =
        mock_state(u->number) == SHARD__SHARD_STATUS__STATE__SERVING;
    u->arrival = arrival->has_arrived ? NULL : arrival;
    if (u->departure != NULL)
        u->departure->is_taken = arrival->has_arrived;
}

static void note_owner(struct used_shard *u, uint64_t before, uint64_t after)
{
    if (before != 0) {
        u->frozen_as = (struct frozen_id){mock.adopted, u->number};
        u->departure = NULL;
    }
    if (before == mock.gids[0]) {
        u->departure = &mock.departures[mock.departure_count++];
        *u->departure = (struct departure){u->frozen_as, .is_taken = false};
    }
    if (after == mock.gids[0] && u->frozen_as.number != 0)
        note_arrival(u);
    else if (after != 0 && u->departure != NULL)
        u->departure->is_taken = true;
}

void mock_log_config(void)
{
    const Shard__Config *old = mock.configs[mock.adopted];
    const Shard__Config *next = mock.configs[mock.adopted + 1];
    if (!judged_shards_reconfigure(mock.group, next))
        return;
    mock.adopted++;
    for (struct used_shard *u = mock.used; u < mock.used + mock.used_count; u++)
        if (old->owners[u->number] != next->owners[u->number])
            note_owner(u, old->owners[u->number], next->owners[u->number]);
}

uint64_t *mock_copy_owners(void)
{
    static uint64_t owners[CONFIG_SHARDS_MAX + 1];
    memcpy(owners, mock.configs[mock.made]->owners,
           mock.shards * sizeof *owners);
    return owners;
}

void mock_add_config(const uint64_t *owners)
{
    mock.made++;
    mock.configs[mock.made] =
        configs_make(mock.made, owners, mock.shards, mock.groups, MOCK_GROUPS);
}
