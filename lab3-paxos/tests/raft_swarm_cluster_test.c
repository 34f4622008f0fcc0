// The store on Raft under generated faults (grading/swarm.h).
#include <stdio.h>

#include "lab3-paxos/tests/raft_servers.h"

struct watch {
    struct terms terms;
    unsigned ticks;
};

static bool has_rejoined(void *watch, const char *server)
{
    const struct watch *w = watch;
    return !raft_view(w->terms.cluster, server).rejoins;
}

// "Lasting faults" in the assignment.
static const struct swarm_promise promise = {
    .groups = {{SWARM_SERVERS, SWARM_MAJORITY}},
    .answer_ticks = KV_SOON,
    .slow_ticks = 2,
    .bounds = {.memory_bytes = 16 << 20, .copies = 24, .calls = 8},
    .has_rejoined = has_rejoined,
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

static void run_swarm(struct cluster *c, struct swarm_promise promised,
                      const char *clients, struct load *l)
{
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
    run_swarm(c, promise, SWARM_CLIENTS,
              begin_drawn_clients(c, start_drawn_servers(c)));
}

// Before part R4 the log only grows, so there are no bounds.
static void run_without_snapshots(struct cluster *c, unsigned spared)
{
    struct swarm_promise promised = promise;
    promised.bounds = (struct swarm_bounds){};
    promised.spared = spared;
    promised.holds_back = swarm_draws(c, "messages are held back", 25);
    start_on_raft_with(c, swarm_draws(c, "five servers", 35) ? 5 : 3,
                       " --log-bytes 67108864");
    const char *servers =
        cluster_starts(c, "s5") > 0 ? "s5,s4,s3,s2,s1" : "s3,s2,s1";
    start_clerks(c, "c1 c2 c9", servers);
    run_swarm(c, promised, "c1 c2",
              load_begin(c, &(struct load_spec){.clients = "c1 c2",
                                                .reader = "c9",
                                                .rest = 8}));
}

static void logs_survive(struct cluster *c)
{
    run_without_snapshots(c, ALLOW_RESTART | ALLOW_RESTART_EMPTY);
}

static void disks_survive(struct cluster *c)
{
    run_without_snapshots(c, 0);
}

static void recovers(struct cluster *c)
{
    start_drawn_servers(c);
    run_swarm(c, promise, SWARM_USERS, begin_played_clients(c));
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
        CLUSTER_TEST("R2", 60, SWARM_NODES, "2.4", 0, GRADED_SAFETY,
                     "logs survive generated faults", logs_survive,
                     "The store is linearizable under any faults but restarts.",
                     .generated = true, .published_seeds = 20),
        CLUSTER_TEST(
            "R3", 60, SWARM_NODES, "3.1", 0, GRADED_SAFETY,
            "disks survive generated faults", disks_survive,
            "The store is linearizable however its servers crash and restart.",
            .generated = true, .published_seeds = 20),
    };
    return cluster_main(argc, argv, "raft swarm", &lab3_on_raft, tests,
                        sizeof tests / sizeof *tests);
}
