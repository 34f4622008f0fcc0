// Part 3a: three to five peers under generated faults (grading/swarm.h).
//
// Only with five peers can a quorum leave out both a proposer and its
// rival. peers.h checks each answer for agreement.
#include <string.h>

#include "grading/swarm.h"
#include "lab3-paxos/tests/peers.h"

#define NODES "s1 s2 s3 s4 s5"

enum {
    PEERS_MAX = 5,
    INSTANCES = 100, // that are decided in a run, at most
    STORM_TICKS = 200,
};

struct agreement {
    struct cluster *c;
    struct peers *p;
    unsigned peers;
    int window;               // instances that are proposed at the same time
    int start_percent;        // of a peer's turns
    bool forgets;             // the peers call Done
    int64_t decided;          // some peer knows each instance below this one
    int64_t needs[PEERS_MAX]; // the first instance that each peer does not know
    uint64_t turns;
};

// Values may be empty, equal, or differ only behind a zero byte.
static void start(struct agreement *a, unsigned peer, int64_t instance)
{
    const char *name = peer_name(peer);
    const char binary[] = {'x', '\0', name[1]};
    const struct slice values[] = {
        slice_text(name), slice_text(name), slice_text(name),
        slice_text(""),   slice_text("x"),  slice_of(binary, sizeof binary),
    };
    uint64_t drawn = swarm_roll(a->c, name, (uint64_t)instance,
                                sizeof values / sizeof *values);
    peers_start_bytes(a->p, name, instance, values[drawn]);
}

static void learn(struct agreement *a, unsigned peer)
{
    int64_t before = a->needs[peer];
    // Ends: only the instances that were proposed can be decided.
    while (peers_fate(a->p, peer_name(peer), a->needs[peer]) != FATE_PENDING)
        a->needs[peer]++;
    if (a->needs[peer] > a->decided)
        a->decided = a->needs[peer];
    if (a->forgets && a->needs[peer] > before)
        peers_done(a->p, peer_name(peer), a->needs[peer] - 1);
}

static void take_turn(struct agreement *a, unsigned peer)
{
    learn(a, peer);
    int drawn = (int)swarm_roll(a->c, "turn", ++a->turns, 100);
    if (drawn == 0) // it waits for the result, which is checked as well
        peers_propose(a->p, peer_name(peer), a->needs[peer], peer_name(peer),
                      4);
    else if (drawn < a->start_percent)
        for (int i = 0; i < a->window; i++)
            start(a, peer, a->needs[peer] + i);
}

static void step(void *agreement)
{
    struct agreement *a = agreement;
    for (unsigned peer = 0; peer < a->peers; peer++)
        if (peers_awake(a->p, peer_name(peer)))
            take_turn(a, peer);
}

// Catching up counts too: the peer that was furthest may have failed.
static uint64_t count_learned(void *agreement,
                              [[maybe_unused]] const char *client)
{
    const struct agreement *a = agreement;
    int64_t learned = 0;
    for (unsigned peer = 0; peer < a->peers; peer++)
        learned += a->needs[peer];
    return (uint64_t)learned;
}

static bool is_done(void *agreement)
{
    return ((const struct agreement *)agreement)->decided >= INSTANCES;
}

// Each peer that was behind proposes again, and must learn the chosen values.
static void catch_up(struct agreement *a, const char *healthy)
{
    for (int64_t i = 0; i < a->decided; i++)
        for (unsigned peer = 0; peer < a->peers; peer++) {
            const char *name = peer_name(peer);
            if (strstr(healthy, name) == NULL ||
                peers_fate(a->p, name, i) != FATE_PENDING)
                continue;
            start(a, peer, i);
            peers_await(a->p, name, i, SOON);
        }
}

// If all calls took equally long, the highest ballot would win every race.
// Returns the number of the rule.
static unsigned reorder_messages(struct cluster *c)
{
    int loss = swarm_draw(c, "percent of lost requests", 8, 40);
    int ticks = swarm_draw(c, "longest delay in ticks", 1, 3);
    cluster_inject(c, &(struct cluster_rule){.lose_request_percent = loss,
                                             .delay_percent = 40,
                                             .delay_max_ticks = ticks});
    return cluster_last_fault(c);
}

static void peers_agree(struct cluster *c)
{
    const struct swarm_promise promise = {
        .groups = {{NODES, SWARM_MAJORITY}},
        .answer_ticks = SOON,
        .storm_ticks = STORM_TICKS,
        .holds_back = swarm_draws(c, "messages are held back", 15),
    };
    static const unsigned sizes[] = {3, 4, PEERS_MAX, PEERS_MAX};
    struct agreement a = {.c = c};
    a.peers = sizes[cluster_seed(c) % (sizeof sizes / sizeof *sizes)];
    a.window = swarm_draw(c, "instances at a time", 1, 3);
    a.start_percent =
        swarm_draw(c, "percent of ticks in which a peer proposes", 30, 100);
    a.forgets = swarm_draws(c, "peers call Done", 30);
    a.p = peers_begin(c, a.peers);
    struct swarm *s = swarm_begin(c, &promise,
                                  (struct swarm_work){.arg = &a,
                                                      .step = step,
                                                      .answered = count_learned,
                                                      .is_done = is_done,
                                                      .call_ticks = 1});
    if (swarm_next_round(s)) {
        unsigned rule = reorder_messages(c);
        swarm_storm(s);
        cluster_undo(c, rule);
        swarm_outlast(s);
    }
    swarm_heal(s);
    catch_up(&a, swarm_healthy(s));
    swarm_end(s);
    peers_end(a.p);
}

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        CLUSTER_TEST("3a", 60, NODES, "1.7", 0, GRADED_SAFETY,
                     "peers agree under generated faults", peers_agree,
                     "Under any faults, all peers learn the same value of an "
                     "instance, and some peer has proposed it.",
                     .generated = true, .published_seeds = 150),
    };
    return cluster_main(argc, argv, "lab3 paxos swarm", &lab3, tests, 1);
}
