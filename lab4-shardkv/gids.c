#include "lab4-shardkv/gids.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "lab4-shardkv/config.h"

// The group as it first joined. NULL: it never did, or it has not left.
static const Shard__Group *find_departed(const struct master *m, uint64_t gid)
{
    const Shard__Config *newest = master_config(m, CONFIG_NEWEST);
    if (config_group(newest, gid) != NULL)
        return NULL;
    const Shard__Group *first = NULL;
    for (uint64_t n = 1; n < newest->number && first == NULL; n++)
        first = config_group(master_config(m, n), gid);
    return first;
}

static bool has_server(const Shard__Group *group, const char *name)
{
    for (size_t i = 0; i < group->n_servers; i++)
        if (strcmp(group->servers[i], name) == 0)
            return true;
    return false;
}

// The departed group whose gid `group` would take over, or NULL.
static const Shard__Group *find_replaced(const struct master *m,
                                         const Shard__Group *group)
{
    const Shard__Group *first = find_departed(m, group->gid);
    if (first == NULL || group->n_servers > CONFIG_SERVERS_MAX)
        return NULL; // master_apply decides
    size_t known = 0;
    for (size_t i = 0; i < group->n_servers; i++)
        known += has_server(first, group->servers[i]);
    return 2 * known > group->n_servers ? NULL : first;
}

void gids_explain(Shard__MasterAnswer *answer, char *reason)
{
    if (reason != NULL && answer != NULL &&
        answer->status == SHARD__MASTER_STATUS__BAD_GROUP &&
        answer->reason[0] == '\0')
        answer->reason = reason;
    else
        free(reason);
}

// Takes `reason`.
static Shard__MasterAnswer *
refuse(struct master *m, const Shard__MasterOperation *join, char *reason)
{
    Shard__MasterOperation empty = *join;
    empty.n_groups = 0;
    Shard__MasterAnswer *answer = master_apply(m, &empty);
    gids_explain(answer, reason);
    return answer;
}

static char *explain_replaced(const Shard__Group *replaced)
{
    char *servers = config_servers(replaced);
    char *reason = xasprintf("gid %" PRIu64 " belongs to the servers %s, "
                             "which have left; new servers need a new gid",
                             replaced->gid, servers);
    free(servers);
    return reason;
}

Shard__MasterAnswer *gids_apply(struct master *m,
                                const Shard__MasterOperation *op)
{
    if (!op->checks_gids || op->n_groups > CONFIG_GROUPS_MAX)
        return master_apply(m, op);
    for (size_t i = 0; i < op->n_groups; i++) {
        const Shard__Group *replaced = find_replaced(m, op->groups[i]);
        if (replaced != NULL)
            return refuse(m, op, explain_replaced(replaced));
    }
    if (op->stopped_gid != 0)
        return refuse(m, op,
                      xasprintf("the servers of gid %" PRIu64 " have stopped, "
                                "and lost their log; they need a new gid",
                                op->stopped_gid));
    return master_apply(m, op);
}
