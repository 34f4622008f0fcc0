// A cluster test to copy: see docs/learn/testing.md.
//
// Any number of servers may be paused, killed, and restarted with DISK_KEPT.
// raft_servers.h has more functions like await_leader.
#include "lab3-paxos/tests/raft_servers.h"

static void a_new_leader_has_the_data(struct cluster *c)
{
    begin_raft(c); // starts s1 to s3, c1 and c2
    kv_put(c, "c1", "key", "a");
    struct raft_view before = await_leader(c, NULL);
    cluster_kill(c, before.leader);
    kv_append(c, "c1", "key", "b");
    kv_expect(c, "c2", "key", "ab");
}

static const struct cluster_test tests[] = {
    {.about.name = "a new leader has the data",
     .nodes = "s1 s2 s3 s4 s5 c1 c2", // await_leader looks for five servers
     .run = a_new_leader_has_the_data},
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, __FILE_NAME__, &lab3_on_raft, tests,
                        sizeof tests / sizeof tests[0]);
}
