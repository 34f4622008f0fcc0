// A cluster test to copy: see docs/learn/testing.md.
//
// Any server may be paused. Fewer than half of a group may be killed, and none
// restarts. txn_clients.h and groups.h have more functions like txn_run.
#include "grading/workload.h"
#include "lab4-shardkv/tests/txn_clients.h"

static void two_groups_commit(struct cluster *c)
{
    begin_groups(c, "ab", "ab"); // starts groups a and b, and both join
    start_txn_clients(c, "k1");
    start_clerks(c, "k2");
    struct owners owners = newest(c);
    const struct txn_op writes[] = {
        {.key = key_in(first_of(&owners, 'a')), .value = "x"},
        {.key = key_in(first_of(&owners, 'b')), .value = "y"},
    };

    cluster_kill(c, "b1");
    txn_run(c, "k1", writes, 2, TXN__STATUS__OK);
    kv_expect(c, "k2", writes[0].key, "x");
    kv_expect(c, "k2", writes[1].key, "y");
}

static const struct cluster_test tests[] = {
    {.about.name = "two groups commit",
     .nodes = "m1 m2 m3 adm a1 a2 a3 b1 b2 b3 k1 k2",
     .run = two_groups_commit},
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, __FILE_NAME__, &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
