// Part 4b: the sharded store under generated faults (grading/swarm.h).
#include "grading/workload.h"
#include "lab4-shardkv/tests/groups_swarm_operated.h"

// The open variant does not count calls, and need not delete shards.
static struct swarm_bounds bounds(void)
{
    if (form_is_open())
        return (struct swarm_bounds){};
    return (struct swarm_bounds){.memory_bytes = 20 << 20,
                                 .copies = 8,
                                 .needs_all = true,
                                 .calls = CALLS_MAX};
}

static void survives_generated_faults(struct cluster *c)
{
    const char *groups = draw_groups(c);
    start_groups(c, groups);
    swarm_store(c, groups, bounds());
}

static void one_group_loses_messages(struct cluster *c)
{
    begin_groups(c, "a", "a");
    start_clerks(c, draw_clients(c));
    start_clerks(c, SWARM_READER);
    struct load *l = load_begin_drawn(c, SWARM_CLIENTS, SWARM_READER);
    load_lose_messages(l, GROUP_A);
    load_end(l);
}

static void recovers(struct cluster *c)
{
    start_groups(c, OPERATED_GROUPS);
    operate_store(c, bounds());
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST(
            "4b", 60, SWARM_NODES, "2.9", 0, GRADED_SAFETY,
            "the store survives generated faults", survives_generated_faults,
            "The store is linearizable under any faults and changes. "
            "It answers while a majority of each group is healthy, and "
            "a group that hangs stops only what depends on it.",
            .generated = true, .published_seeds = 120, .open.section = "2.10"),
        CLUSTER_TEST("4b", OPERATED_LIMIT_S, OPERATED_NODES, "2.9", 0,
                     GRADED_SAFETY,
                     "the store recovers under generated clients", recovers,
                     "After any faults the rate of answers comes back, "
                     "although clients are many, give up, or crash, and a "
                     "group that has left is stopped.",
                     .generated = true, .open.section = "2.10"),
        CLUSTER_TEST(
            "4b", 60, SWARM_NODES, "2.1", 0, GRADED_SAFETY,
            "one group survives generated losses", one_group_loses_messages,
            "A group is linearizable, whatever messages are lost or "
            "late, and however soon clients give up.",
            .generated = true, .published_seeds = 10, .form = FORM_OPEN),
    };
    return cluster_main(argc, argv, "lab4 swarm", &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
