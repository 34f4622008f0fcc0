// A cluster test to copy: see docs/learn/testing.md.
//
// Any server may be paused. Fewer than half may be killed, and none restarts.
// peers.h has more functions for peers, and kvs.h for key/value servers.
#include "grading/workload.h"
#include "lab3-paxos/tests/kvs.h"
#include "lab3-paxos/tests/peers.h"

static void a_late_peer_learns(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    int64_t instance = 0;
    cluster_partition(c, "s1 s2", "s3", CUT_SILENT);
    peers_start(p, "s1", instance, "first");
    peers_await(p, "s1 s2", instance, SOON);

    cluster_heal(c);
    peers_start(p, "s3", instance, "second");
    peers_await(p, "s3", instance, SOON); // fails if peers disagree
    peers_expect(p, instance, "first");
    peers_end(p);
}

static void a_majority_serves(struct cluster *c)
{
    start_servers(c, 3);
    start_clerks(c, "c1 c2", "s1,s2,s3");
    kv_put(c, "c1", "key", "a");
    cluster_kill(c, "s1");
    kv_append(c, "c1", "key", "b");
    kv_expect(c, "c2", "key", "ab");
}

static const struct cluster_test tests[] = {
    {.about.name = "a late peer learns",
     .nodes = "s1 s2 s3",
     .run = a_late_peer_learns},
    {.about.name = "a majority serves",
     .nodes = "s1 s2 s3 c1 c2",
     .run = a_majority_serves},
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, __FILE_NAME__, &lab3, tests,
                        sizeof tests / sizeof tests[0]);
}
