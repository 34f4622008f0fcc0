// Lab 5: six clients under random faults, partitions and wall clocks.
#include "grading/nemesis.h"
#include "lab5-causal/tests/clients.h"
#include "lab5-causal/tests/points.h"

enum {
    CHANGE_TICKS = 15, // mean time between changes of the partitions
};

struct storm {
    struct run *r;
    unsigned cuts[SERVERS_MAX * SERVERS_MAX]; // for cluster_undo
    int count;
};

static int draw_below(struct run *r, int n)
{
    return (int)cluster_random(r->c, (uint64_t)n);
}

// Writes overtake each other only if most links are cut at once, which the
// nemesis seldom does.
static void reshape(struct storm *s)
{
    struct run *r = s->r;
    while (s->count > 0)
        cluster_undo(r->c, s->cuts[--s->count]);
    for (int from = 1; from <= r->servers; from++)
        for (int to = 1; to <= r->servers; to++) {
            if (from == to || draw_below(r, 3) == 0)
                continue;
            cluster_cut(r->c, server_names[from], server_names[to], CUT_REFUSE);
            s->cuts[s->count++] = cluster_last_fault(r->c);
        }
    const char *name = server_names[1 + draw_below(r, r->servers)];
    cluster_step_clock(r->c, name, draw_below(r, 2 * HOUR_MS) - HOUR_MS);
    cluster_drift_clock(r->c, name, draw_below(r, 21) - 10);
}

// Called once per tick. c1 to c3 stay with their servers, and the others roam.
static void work(void *storm)
{
    struct run *r = ((struct storm *)storm)->r;
    if (draw_below(r, CHANGE_TICKS) == 0)
        reshape(storm);
    for (int client = 1; client <= CLIENTS; client++) {
        int server = client <= 3 ? client : 1 + draw_below(r, r->servers);
        int key = draw_below(r, 4);
        int choice = draw_below(r, 5);
        if (run_is_idle(r, client) && choice < 3)
            run_start(r, choice == 0, client, server, key);
    }
}

static void at_random(struct run *r)
{
    r->timeout_ticks = 5;
    struct storm storm = {.r = r};
    struct nemesis_spec spec = {.servers = r->names,
                                .allows = lab5.roles[0].allows,
                                .deeds = 8,
                                .gap = 14,
                                .lasts = 16,
                                .work = work,
                                .arg = &storm,
                                .every_kind = true};
    nemesis_run(r->c, NULL, &spec);
    nemesis_mend(r->c, &spec);
    SETTLE(r);
    for (int client = 1; client <= CLIENTS; client++)
        GET(r, client, 1 + client % r->servers, 1);
    END(r);
}

static void three_converge(struct cluster *c)
{
    at_random(run_begin(c, 3, NO_SESSIONS));
}

static void five_converge(struct cluster *c)
{
    at_random(run_begin(c, 5, NO_SESSIONS));
}

static void three_are_causal(struct cluster *c)
{
    at_random(run_begin(c, 3, WITH_SESSIONS));
}

static void five_are_causal(struct cluster *c)
{
    at_random(run_begin(c, 5, WITH_SESSIONS));
}

#define RANDOM(part, section, weight, ...)                                     \
    WEIGHTED_CLUSTER_TEST(part, 60, NODES, section, weight, GRADED_SAFETY,     \
                          __VA_ARGS__, .marks = "deed kill", .repetitions = 2, \
                          .load = true)
#define CONVERGE "No write is lost, and the servers converge."
#define CAUSAL "The store is causally consistent under all faults."

int main(int argc, char **argv)
{
    static const struct cluster_test tests[] = {
        RANDOM("5b", "2.4", 4, "three servers converge", three_converge,
               CONVERGE),
        RANDOM("5b", "2.4", 4, "five servers converge", five_converge,
               CONVERGE),
        RANDOM("5c", "3.1", 3, "three servers are causal", three_are_causal,
               CAUSAL),
        RANDOM("5c", "3.1", 3, "five servers are causal", five_are_causal,
               CAUSAL),
    };
    return cluster_main(argc, argv, "lab5 random", &lab5, tests,
                        sizeof tests / sizeof tests[0]);
}
