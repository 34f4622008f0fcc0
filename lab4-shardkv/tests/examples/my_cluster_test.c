// A cluster test to copy: see docs/learn/testing.md.
//
// Any server may be paused. Fewer than half of a group may be killed, and none
// restarts. groups.h has more functions like join, leave and move.
#include "grading/workload.h"
#include "lab4-shardkv/tests/groups.h"

static void a_shard_moves_with_its_data(struct cluster *c)
{
    begin_groups(c, "ab", "a"); // starts groups a and b; only a has joined
    start_clerks(c, "k1 k2");
    // A key of shard 0. For more, nth_key_in(0, n, key) fills a char[KEY_SIZE].
    const char *key = key_in(0);
    kv_put(c, "k1", key, "a");

    join(c, "b");
    leave(c, "a");
    await_settled(c, "ab");
    kv_append(c, "k1", key, "b");
    kv_expect(c, "k2", key, "ab");
}

static const struct cluster_test tests[] = {
    {.about.name = "a shard moves with its data",
     .nodes = "m1 m2 m3 adm a1 a2 a3 b1 b2 b3 k1 k2",
     .run = a_shard_moves_with_its_data},
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, __FILE_NAME__, &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
