// Given code: masters and a group's servers are killed and restarted
// (lab3-paxos/guard/guard.h).
#include "lab3-paxos/tests/guard_restarts.h"
#include "lab4-shardkv/tests/groups.h"

static const struct cluster_role roles[] = {
    {.name = "masterd", .allows = GUARDED, .serves = true},
    {.name = "shardkvd", .allows = GUARDED, .serves = true},
    {.name = "clerks", .clerks = true},
    {.name = NULL},
};
static const struct cluster_lab lab = {"lab4", "lab4", roles,
                                       "Any server may die."};

static void restarts_lose_no_write(struct cluster *c)
{
    static const char server[] = "shardkvd --gid 1 --peers a1,a2,a3";
    static const struct guarded all[] = {{"m1", "masterd"},
                                         {"m2", "masterd"},
                                         {"m3", "masterd"},
                                         {"a1", server},
                                         {"a2", server},
                                         {"a3", server},
                                         {}};
    start_guarded(c, all);
    cluster_start_clerks(c, "adm", "--role admin --tick %d",
                         (int)cluster_tick_ms());
    join(c, "a");
    start_clerks(c, "k1 k2 k3");
    restart_under_load(c, all);
    start_afresh(c, all);
    cluster_expect_eq(c, newest(c).number, 0, "the newest configuration");
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST("4b", 120, MASTERS " " GROUP_A " adm k1 k2 k3", "2.7", 0,
                     GRADED_SAFETY, "restarts lose no write",
                     restarts_lose_no_write,
                     "A restarted master or server exits, also if its whole "
                     "group has died, unless all servers have stopped.",
                     .load = true, .open.section = "2.5"),
    };
    return cluster_main(argc, argv, "lab4 guard", &lab, tests,
                        sizeof tests / sizeof tests[0]);
}
