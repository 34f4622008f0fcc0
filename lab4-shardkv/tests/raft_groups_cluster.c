#define CLUSTER_NO_PLACES
#include "lab4-shardkv/tests/raft_groups.h"

#include <string.h>

#include "grading/store_audit.h"

enum {
    REPLICA = ALLOW_KILL | ALLOW_PAUSE | ALLOW_LOSS | ALLOW_CUT | ALLOW_SOCKET |
              ALLOW_RESTART | ALLOW_RESTART_EMPTY | ALLOW_DISK,
};

static const struct cluster_role roles[] = {
    {.name = "masterd",
     .allows = REPLICA,
     .serves = true,
     .bytes = LOG_BYTES("shard.MasterOperation"),
     .empty_argument = "--start=again"},
    {.name = "shardkvd",
     .allows = REPLICA,
     .serves = true,
     .bytes = LOG_BYTES("shard.GroupOperation kv.operations=txn.Entry"),
     .empty_argument = "--start=again"},
    {.name = "clerks",
     .allows = ALLOW_LOSS | ALLOW_CUT | ALLOW_KILL | ALLOW_PAUSE |
               ALLOW_RESTART_EMPTY,
     .clerks = true,
     .is_unsearched = true},
    {.name = NULL},
};

const struct cluster_lab lab4_on_raft = {
    .name = "lab4",
    .program = "lab4",
    .roles = roles,
    .fault_model = "Any number of servers crash, and restart with their disks.",
};

void start_raft_groups(struct cluster *c, const char *groups,
                       const char *options)
{
    static const char *const servers[] = {"m1", "m2", "m3", "a1", "a2", "a3",
                                          "b1", "b2", "b3", "c1", "c2", "c3"};
    int count = REPLICAS * (1 + (int)strlen(groups));
    int tick = (int)cluster_tick_ms();
    cluster_describe(c, describe_groups);
    store_audit_begin(c);
    for (int i = 0; i < REPLICAS; i++)
        cluster_launch(c, servers[i],
                       "masterd --log raft --disk disk/%s --tick %d%s",
                       servers[i], tick, options);
    for (int i = REPLICAS; i < count; i++) {
        char g = servers[i][0];
        cluster_launch(c, servers[i],
                       "shardkvd --log raft --disk disk/%s --gid %d --peers "
                       "%c1,%c2,%c3 --tick %d%s",
                       servers[i], g - 'a' + 1, g, g, g, tick, options);
    }
    for (int i = 0; i < count; i++)
        cluster_await_ready(c, servers[i]);
    cluster_start_clerks(c, "adm", "--role admin --tick %d", tick);
}

void begin_raft_groups(struct cluster *c, const char *joined)
{
    start_raft_groups(c, "ab", "");
    join(c, joined);
    await_settled(c, "ab");
}
