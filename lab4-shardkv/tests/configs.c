#include "lab4-shardkv/tests/configs.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "lab4-shardkv/config.h"

enum {
    LIST_BYTES = 110, // a list takes no further entry beyond this length
    ENTRY_BYTES = 64,
    RUN_MIN = 12, // so many equal gids in a row are shown with their count
    KEY_BYTES = 16,
    KEY_SETS = 16, // different shards whose keys a test program may ask for
};

// --- Building ----------------------------------------------------------------

Shard__Group *configs_make_group(uint64_t gid, const char *prefix,
                                 size_t servers)
{
    Shard__Group *group = xcalloc(1, sizeof *group);
    shard__group__init(group);
    group->gid = gid;
    group->servers = xcalloc(servers + 1, sizeof *group->servers);
    for (size_t i = 0; i < servers; i++)
        group->servers[group->n_servers++] = xasprintf("%s%zu", prefix, i + 1);
    return group;
}

Shard__Config *configs_make(uint64_t number, const uint64_t *owners,
                            size_t shards, Shard__Group *const *groups,
                            size_t group_count)
{
    Shard__Config *config = config_new(shards);
    config->number = number;
    memcpy(config->owners, owners, shards * sizeof *owners);
    config->groups = xcalloc(group_count + 1, sizeof(Shard__Group *));
    for (size_t i = 0; i < group_count; i++) {
        bool has_shard = false;
        for (size_t s = 0; s < shards && !has_shard; s++)
            has_shard = owners[s] == groups[i]->gid;
        if (has_shard)
            config->groups[config->n_groups++] = config_copy_group(groups[i]);
    }
    return config;
}

// --- Keys --------------------------------------------------------------------

struct key_set {
    size_t shards, shard;
    char keys[CONFIGS_KEYS][KEY_BYTES];
    size_t sizes[CONFIGS_KEYS];
};

static void find_keys(struct key_set *set)
{
    unsigned found = 0;
    for (unsigned n = 0; found < CONFIGS_KEYS; n++) { // ends: keys are hashed
        char *key = set->keys[found];
        bool is_binary = found == CONFIGS_KEYS - 1;
        snprintf(key, KEY_BYTES, is_binary ? "k_%u+" : "k%u+", n);
        size_t size = strlen(key) - 1; // without the +
        if (is_binary)
            key[1] = '\0';
        if (config_shard_of(slice_of(key, size), set->shards) == set->shard)
            set->sizes[found++] = size;
    }
}

ProtobufCBinaryData configs_key(size_t shards, size_t shard, unsigned index)
{
    static struct key_set sets[KEY_SETS];
    struct key_set *set = sets;
    while (set->shards != 0 && (set->shards != shards || set->shard != shard))
        set++; // ends: the last set stays unused
    if (set->shards == 0) {
        assert(set < sets + KEY_SETS - 1);
        *set = (struct key_set){.shards = shards, .shard = shard};
        find_keys(set);
    }
    return (ProtobufCBinaryData){set->sizes[index],
                                 (uint8_t *)set->keys[index]};
}

// --- Comparing ---------------------------------------------------------------

bool configs_same_group(const Shard__Group *a, const Shard__Group *b)
{
    if (a->gid != b->gid || a->n_servers != b->n_servers)
        return false;
    for (size_t i = 0; i < a->n_servers; i++)
        if (strcmp(a->servers[i], b->servers[i]) != 0)
            return false;
    return true;
}

bool configs_same_groups(const Shard__Config *a, const Shard__Config *b)
{
    if (a->n_groups != b->n_groups)
        return false;
    for (size_t i = 0; i < a->n_groups; i++)
        if (!configs_same_group(a->groups[i], b->groups[i]))
            return false;
    return true;
}

bool configs_same(const Shard__Config *a, const Shard__Config *b)
{
    return a->number == b->number && a->n_owners == b->n_owners &&
           memcmp(a->owners, b->owners, a->n_owners * sizeof *a->owners) == 0 &&
           configs_same_groups(a, b);
}

bool configs_overlap(const Shard__Config *a, const Shard__Config *b)
{
    if (a->owners == b->owners)
        return true;
    return a->n_groups > 0 && b->n_groups > 0 &&
           a->groups[0]->servers == b->groups[0]->servers;
}

// --- Showing -----------------------------------------------------------------

const char *configs_shown_gids(const uint64_t *gids, size_t count)
{
    char list[LIST_BYTES + ENTRY_BYTES] = " none";
    size_t used = 0;
    size_t i = 0;
    while (i < count && used < LIST_BYTES) {
        size_t run = 1;
        while (i + run < count && gids[i + run] == gids[i])
            run++;
        used += (size_t)sprintf(list + used, " %" PRIu64, gids[i]);
        if (run >= RUN_MIN)
            used += (size_t)sprintf(list + used, " (%zu times)", run);
        i += run >= RUN_MIN ? run : 1;
    }
    if (i < count)
        return unit_text("%s ... (%zu in all)", list + 1, count);
    return unit_text("%s", list + 1);
}

const char *configs_shown_group(const Shard__Group *group)
{
    if (group->n_servers == 0 || group->n_servers > 3)
        return unit_text("%" PRIu64 " with %zu servers", group->gid,
                         group->n_servers);
    char *servers = config_servers(group);
    const char *text = unit_text("%" PRIu64 "=%s", group->gid, servers);
    free(servers);
    return text;
}

const char *configs_shown_groups(const Shard__Config *config)
{
    uint64_t *gids = xcalloc(config->n_groups + 1, sizeof *gids);
    for (size_t g = 0; g < config->n_groups; g++)
        gids[g] = config->groups[g]->gid;
    const char *text = configs_shown_gids(gids, config->n_groups);
    free(gids);
    return text;
}

const char *configs_shown(const Shard__Config *config)
{
    if (config == NULL)
        return "no configuration";
    return unit_text("configuration %" PRIu64 " (groups %s; owners %s)",
                     config->number, configs_shown_groups(config),
                     configs_shown_gids(config->owners, config->n_owners));
}
