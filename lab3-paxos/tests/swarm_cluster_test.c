// Part 3b: the store under generated faults (grading/swarm.h).
#include "grading/workload.h"
#include "lab3-paxos/tests/kvs.h"

// "Lasting faults" in the assignment. The open form does not count messages.
static struct swarm_promise promise(const char *clients)
{
    return (struct swarm_promise){
        .groups = {{SWARM_SERVERS, SWARM_MAJORITY}},
        .clients = clients,
        .answer_ticks = KV_SOON,
        .bounds = {.memory_bytes = 20 << 20,
                   .copies = 4,
                   .needs_all = true,
                   .calls = form_is_open() ? 0 : 8},
    };
}

static void survives_generated_faults(struct cluster *c)
{
    const struct swarm_promise promised = promise(SWARM_CLIENTS);
    int servers = swarm_draws(c, "five servers", 35) ? 5 : 3;
    start_servers(c, servers);
    struct load *l = begin_drawn_clients(c, servers);
    swarm_run(c, &promised, load_as_work(l));
    load_end(l);
}

static void survives_generated_losses(struct cluster *c)
{
    start_servers(c, 3);
    struct load *l = begin_drawn_clients(c, 3);
    load_lose_messages(l, "s1 s2 s3");
    load_end(l);
}

static void recovers(struct cluster *c)
{
    const struct swarm_promise promised = promise(SWARM_USERS);
    start_servers(c, swarm_draws(c, "five servers", 35) ? 5 : 3);
    struct load *l = begin_played_clients(c);
    swarm_run(c, &promised, load_as_work(l));
    load_end(l);
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST("3b", 60, SWARM_NODES, "2.8", 0, GRADED_SAFETY,
                     "the store survives generated faults",
                     survives_generated_faults,
                     "The store is linearizable under any faults. While a "
                     "quorum is healthy it answers, and stays within bounds.",
                     .generated = true, .published_seeds = 150),
        CLUSTER_TEST("3b", 60, PLAYED_NODES, "2.8", 0, GRADED_SAFETY,
                     "the store recovers under generated clients", recovers,
                     "After any faults the rate of answers comes back, "
                     "although clients are many, give up, or crash.",
                     .generated = true),
        CLUSTER_TEST(
            "3b", 60, SWARM_NODES, "2.2", 0, GRADED_SAFETY,
            "the store survives generated losses", survives_generated_losses,
            "The store is linearizable, whatever messages are lost or "
            "late, and however soon clients give up.",
            .generated = true, .published_seeds = 10, .form = FORM_OPEN),
    };
    return cluster_main(argc, argv, "lab3 swarm", &lab3, tests,
                        sizeof tests / sizeof tests[0]);
}
