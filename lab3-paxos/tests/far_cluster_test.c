// Part 3b: Paxos is not fair to a server with slower links, but the service
// still is to that server's clients.
#include "grading/workload.h"
#include "lab3-paxos/tests/kvs.h"

static void delay_calls_of(struct cluster *c, const char *from, int ticks)
{
    cluster_inject(c, &(struct cluster_rule){.at = "s1 s2 s3",
                                             .from = from,
                                             .delay_percent = 100,
                                             .delay_min_ticks = ticks,
                                             .delay_max_ticks = ticks});
}

static void a_client_of_a_far_server_is_served(struct cluster *c)
{
    static const char *const writers[] = {"c1", "c2", "c3"};
    enum { WRITERS = sizeof writers / sizeof writers[0] };
    start_servers(c, 3);
    start_clerks(c, "c1 c2 c3", "s1");
    start_clerks(c, "c4", "s3,s1,s2");
    delay_calls_of(c, "s1 s2", 1);
    delay_calls_of(c, "s3", 2);
    for (int i = 0; i < WRITERS; i++)
        kv_begin_put(c, writers[i], "near", "1");
    cluster_wait_ticks(c, 2); // s1 gets ahead
    kv_begin_put(c, "c4", "far", "2");
    for (int t = 0; client_result(c, "c4", NULL) == CLIENT_RUNNING; t++) {
        if (t == KV_SOON)
            cluster_fail_waiting(c, "c4 gets no answer while s1 is busy");
        for (int i = 0; i < WRITERS; i++) {
            if (client_result(c, writers[i], NULL) == CLIENT_RUNNING)
                continue;
            kv_done(c, writers[i]);
            kv_begin_put(c, writers[i], "near", "1");
        }
        cluster_wait_ticks(c, 1);
    }
    kv_done(c, "c4");
    for (int i = 0; i < WRITERS; i++)
        kv_done(c, writers[i]);
    kv_expect(c, "c1", "far", "2");
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST("3b", 60, "s1 s2 s3 c1 c2 c3 c4", "2.4", 0,
                     GRADED_PROGRESS, "a client of a far server is served",
                     a_client_of_a_far_server_is_served,
                     "A clerk gets an answer, even if its first server loses "
                     "every instance to a busy server with faster links.",
                     .load = true),
    };
    return cluster_main(argc, argv, "lab3 far", &lab3, tests,
                        sizeof tests / sizeof tests[0]);
}
