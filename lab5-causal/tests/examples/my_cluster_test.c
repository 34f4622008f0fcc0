// A cluster test to copy: see docs/learn/testing.md.
//
// Any number of servers may be paused, killed, and restarted with DISK_KEPT.
// clients.h has more functions like PUT, and each of them checks its answer.
#include "lab5-causal/tests/clients.h"

static void a_write_arrives_after_a_partition(struct cluster *c)
{
    struct run *r = run_begin(c, 2, NO_SESSIONS); // starts s1, s2 and clients
    cluster_partition(c, "s1", "s2", CUT_SILENT);
    int put = PUT(r, 1, 1, 7); // client c1 writes at server s1 to key k7
    cluster_heal(c);
    AWAIT(r, 2, 2, put); // c2 reads at s2, until it gets that value
    END(r);
}

static const struct cluster_test tests[] = {
    {.about.name = "a write arrives after a partition",
     .nodes = NODES,
     .run = a_write_arrives_after_a_partition},
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, __FILE_NAME__, &lab5, tests,
                        sizeof tests / sizeof tests[0]);
}
