// The store on Raft under generated faults (grading/swarm.h).
#include <stdio.h>

#include "lab3-paxos/tests/raft_servers.h"

// "Faults that last" in the assignment.
static const struct swarm_promise promise = {
    .groups = {{SWARM_SERVERS, SWARM_MAJORITY}},
    .answer_ticks = KV_SOON,
    .slow_ticks = 2,
    .bounds = {.memory_bytes = 16 << 20, .copies = 24, .calls = 8},
};

struct watch {
    struct terms terms;
    unsigned ticks;
};

// A leader lasts for an election timeout, so a look every few ticks sees most.
static void watch_leaders(void *watch)
{
    struct watch *w = watch;
    if (++w->ticks % 8 == 0)
        watch_terms(&w->terms);
}

// Returns their number.
static int start_drawn_servers(struct cluster *c)
{
    int servers = swarm_draws(c, "five servers", 25) ? 5 : 3;
    char options[32] = "";
    if (swarm_draws(c, "frequent snapshots", 60))
        snprintf(options, sizeof options, " --log-bytes %d",
                 swarm_draw(c, "bytes of a log", 512, 64 << 10));
    start_on_raft_with(c, servers, options);
    return servers;
}

static void run_swarm(struct cluster *c, const char *clients, struct load *l)
{
    struct swarm_promise promised = promise;
    promised.clients = clients;
    static struct watch watch;
    watch = (struct watch){.terms.cluster = c};
    struct swarm_work work = load_as_work(l);
    work.on_tick = watch_leaders;
    work.test = &watch;
    swarm_run(c, &promised, work);
    load_end(l);
}

static void survives_generated_faults(struct cluster *c)
{
    run_swarm(c, SWARM_CLIENTS, begin_drawn_clients(c, start_drawn_servers(c)));
}

static void recovers(struct cluster *c)
{
    start_drawn_servers(c);
    run_swarm(c, SWARM_USERS, begin_played_clients(c));
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST("R4", 60, SWARM_NODES, "4.5", 0, GRADED_SAFETY,
                     "the store survives generated faults",
                     survives_generated_faults,
                     "The store is linearizable under any faults. While a "
                     "majority is healthy it answers, and stays within bounds.",
                     .generated = true, .published_seeds = 100),
        CLUSTER_TEST("R4", 60, PLAYED_NODES, "4.5", 0, GRADED_SAFETY,
                     "the store recovers under generated clients", recovers,
                     "After any faults the rate of answers comes back, "
                     "although clients are many, give up, or crash.",
                     .generated = true),
    };
    return cluster_main(argc, argv, "raft swarm", &lab3_on_raft, tests, 2);
}
