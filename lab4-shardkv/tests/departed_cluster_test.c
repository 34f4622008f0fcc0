// Part 4b: groups that have left are stopped, or join again.
#include "grading/workload.h"
#include "lab4-shardkv/tests/groups.h"

// Group a never learns from a reply that b has its shard. A design in which b
// cannot serve without such a reply gets the replies after a while.
static void hand_over_without_replies(struct cluster *c, unsigned shard)
{
    cluster_inject(c, &(struct cluster_rule){.at = GROUP_B,
                                             .from = GROUP_A,
                                             .lose_reply_percent = 100});
    leave(c, "a");
    for (int t = 0; t < SOON && !serves(c, "b1", shard); t++)
        cluster_wait_ticks(c, 1);
    if (!serves(c, "b1", shard))
        cluster_clear(c);
    await_settled(c, "b");
}

static void a_group_rejoins_after_its_receiver_is_gone(struct cluster *c)
{
    use_shards(1);
    begin_groups(c, "abc", "a");
    start_clerks(c, "k1");
    kv_put(c, "k1", "king", "lear");
    join(c, "b");
    hand_over_without_replies(c, 0);
    join(c, "c");
    leave(c, "b");
    await_settled(c, "c");
    pause_group(c, 'b');
    cluster_clear(c);

    join(c, "a");
    move(c, 0, 'a');
    await_settled(c, "ac");
    kv_append(c, "k1", "king", "!");
    kill_group(c, 'b');
    leave(c, "a");
    await_settled(c, "c");
    kv_expect(c, "k1", "king", "lear!");
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST("4b", 90,
                     MASTERS " " GROUP_A " " GROUP_B " " GROUP_C " adm k1",
                     "2.7", 0, GRADED_PROGRESS,
                     "a group rejoins after its receiver is gone",
                     a_group_rejoins_after_its_receiver_is_gone,
                     "A group does not wait for a group that has left and has "
                     "handed over its shards.",
                     .open.section = "2.5"),
    };
    return cluster_main(argc, argv, "lab4 departed", &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
