#include "lab4-shardkv/commands/status.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/commands/groups.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master_clerk.h"

enum {
    QUERY_TICKS = 50, // for the masters, two of which may hang
};

// How far a group that has left has come, in this order.
enum departure {
    SILENT,
    UNAWARE,
    // STAFF BEGIN transactions
    DELIVERING,
    // STAFF END
    HANDING_OVER,
    SAFE,
};

static const char *const departure_texts[] = {
    [SILENT] = "no server answers",
    [UNAWARE] = "keep it running; it has an older configuration",
    // STAFF BEGIN transactions
    [DELIVERING] = "keep it running; other groups need its decisions",
    // STAFF END
    [HANDING_OVER] = "keep it running until other groups serve all shards",
    [SAFE] = "safe to stop",
};

struct survey {
    struct node *node;
    int64_t timeout_ms;
    const Shard__Config *newest;
    bool is_served[CONFIG_SHARDS_MAX]; // in the newest configuration
    uint64_t *gids;                    // of the groups printed so far
    size_t n_gids;
};

static bool has_adopted(const Shard__ShardsStatusReply *r, uint64_t number)
{
    return r->config != NULL && r->config->number >= number;
}

static void note_served(struct survey *s, const Shard__ShardsStatusReply *r)
{
    if (!has_adopted(r, s->newest->number))
        return;
    for (size_t i = 0; i < r->n_shards && i < s->newest->n_owners; i++)
        if (r->shards[i]->state == SHARD__SHARD_STATUS__STATE__SERVING)
            s->is_served[i] = true;
}

// By the reply of one server, whose group has left in configuration `left`.
static enum departure departure_of(const struct survey *s,
                                   const Shard__ShardsStatusReply *r,
                                   uint64_t left)
{
    if (!has_adopted(r, left))
        return UNAWARE;
    // STAFF BEGIN transactions
    if (r->transactions > 0)
        return DELIVERING;
    // STAFF END
    for (size_t i = 0; i < s->newest->n_owners; i++)
        if (!s->is_served[i])
            return HANDING_OVER;
    return SAFE;
}

static void print_member(struct survey *s, const Shard__Group *group)
{
    for (size_t i = 0; i < group->n_servers; i++) {
        Shard__ShardsStatusReply *r =
            groups_print_server(s->node, group->servers[i], s->timeout_ms);
        if (r != NULL)
            note_served(s, r);
        shard__shards_status_reply__free_unpacked(r, NULL);
    }
}

static bool has_server(const Shard__Config *config, const char *name)
{
    for (size_t g = 0; g < config->n_groups; g++)
        for (size_t i = 0; i < config->groups[g]->n_servers; i++)
            if (strcmp(config->groups[g]->servers[i], name) == 0)
                return true;
    return false;
}

// Servers apply the same log, so the one that is furthest speaks for the group.
static void print_departed(const struct survey *s, const Shard__Group *group,
                           uint64_t left)
{
    enum departure furthest = SILENT;
    for (size_t i = 0; i < group->n_servers; i++) {
        if (has_server(s->newest, group->servers[i])) // now in another group
            continue;
        Shard__ShardsStatusReply *r =
            groups_print_server(s->node, group->servers[i], s->timeout_ms);
        if (r != NULL && r->gid == group->gid &&
            departure_of(s, r, left) > furthest)
            furthest = departure_of(s, r, left);
        shard__shards_status_reply__free_unpacked(r, NULL);
    }
    printf("group %" PRIu64 " has left: %s\n", group->gid,
           departure_texts[furthest]);
}

static bool is_printed(const struct survey *s, uint64_t gid)
{
    for (size_t i = 0; i < s->n_gids; i++)
        if (s->gids[i] == gid)
            return true;
    return false;
}

// Prints the groups that are in no later configuration.
static void print_groups(struct survey *s, const Shard__Config *config)
{
    for (size_t i = 0; i < config->n_groups; i++) {
        const Shard__Group *group = config->groups[i];
        if (is_printed(s, group->gid))
            continue;
        s->gids = xrealloc(s->gids, (s->n_gids + 1) * sizeof *s->gids);
        s->gids[s->n_gids++] = group->gid;
        if (config == s->newest)
            print_member(s, group);
        else
            print_departed(s, group, config->number + 1);
    }
}

static void print_history(struct survey *s,
                          const struct master_clerk_spec *masters)
{
    struct master_clerk *clerk = master_clerk_start(s->node, masters);
    uint64_t number = s->newest->number - 1;
    for (int i = 0; number > 0 && i < STATUS_HISTORY_MAX; i++, number--) {
        Shard__Config *config = master_clerk_query(
            clerk, number, clock_now_ms() + QUERY_TICKS * masters->tick_ms);
        if (config == NULL)
            break;
        print_groups(s, config);
        config_free(config);
    }
    if (number > 0)
        printf("configurations up to %" PRIu64
               " were not read, so more groups may have left\n",
               number);
    master_clerk_stop(clerk);
}

void status_print_groups(struct node *node,
                         const struct master_clerk_spec *masters,
                         const Shard__Config *newest, int64_t timeout_ms)
{
    struct survey s = {
        .node = node, .timeout_ms = timeout_ms, .newest = newest};
    print_groups(&s, newest);
    if (newest->number > 1)
        print_history(&s, masters);
    free(s.gids);
}
