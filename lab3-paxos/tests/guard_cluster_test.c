// Given code: lab 3's servers are killed and restarted (guard.h).
#include "lab3-paxos/tests/guard_restarts.h"
#include "lab3-paxos/tests/kvs.h"
#include "lab3-paxos/tests/peers.h"

static const struct cluster_role roles[] = {
    {.name = "paxos-peer", .allows = GUARDED, .serves = true},
    {.name = "kvd", .allows = GUARDED, .serves = true},
    {.name = "clerks", .clerks = true},
    {.name = NULL},
};
static const struct cluster_lab lab = {"lab3", "lab3", roles,
                                       "Any server may die."};

static void restarted_peers_do_not_vote(struct cluster *c)
{
    static const struct guarded all[] = {
        {"s1", "paxos-peer"}, {"s2", "paxos-peer"}, {"s3", "paxos-peer"}, {}};
    cluster_flags(c, FAULT_SHARED);
    struct peers *p = peers_begin(c, 3);
    for (int64_t instance = 0; instance < 3; instance++)
        peers_start(p, "s1 s2 s3", instance, "lear");
    restart_some(c, all, NULL);
    peers_end(p);
    start_afresh(c, all);
}

static void restarts_lose_no_write(struct cluster *c)
{
    static const struct guarded all[] = {
        {"s1", "kvd"}, {"s2", "kvd"}, {"s3", "kvd"}, {}};
    start_guarded(c, all);
    start_clerks(c, "k1 k3", "s1,s2,s3");
    start_clerks(c, "k2", "s3,s2,s1");
    restart_under_load(c, all);
    start_afresh(c, all);
    kv_put(c, "k3", "king", "lear");
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST("3a", 60, "s1 s2 s3", "1.5", 0, GRADED_SAFETY,
                     "restarted peers do not vote", restarted_peers_do_not_vote,
                     "A restarted peer exits, unless all have stopped."),
        CLUSTER_TEST("3b", 60, "s1 s2 s3 k1 k2 k3", "2.8", 0, GRADED_SAFETY,
                     "restarts lose no write", restarts_lose_no_write,
                     "A restarted server exits, unless all have stopped.",
                     .load = true),
    };
    return cluster_main(argc, argv, "lab3 guard", &lab, tests,
                        sizeof tests / sizeof tests[0]);
}
