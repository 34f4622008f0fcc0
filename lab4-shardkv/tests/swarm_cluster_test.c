// Part 4b: the sharded store under generated faults (grading/swarm.h).
#include "lab4-shardkv/tests/groups_swarm.h"

static void survives_generated_faults(struct cluster *c)
{
    const char *groups = draw_groups(c);
    start_groups(c, groups);
    struct swarm_bounds bounds = {.memory_bytes = 20 << 20,
                                  .copies = 8,
                                  .needs_all = true,
                                  .calls = CALLS_MAX};
    // The open form does not count calls, and need not delete shards.
    swarm_store(c, groups, form_is_open() ? (struct swarm_bounds){0} : bounds);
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
    };
    return cluster_main(argc, argv, "lab4 swarm", &lab4, tests, 1);
}
