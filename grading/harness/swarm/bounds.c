// bounds.c - the memory, disks and traffic of healthy servers stay bounded.
//
// Only a simulation checks this: a process's memory depends on its allocator,
// and its retries on the machine's load.
#include <inttypes.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    RATE_TICKS_MIN = 50, // over which a rate is averaged
};

void bounds_declare(const struct swarm *s)
{
    if (s->promise->bounds.calls > 0)
        demand_declare(DEMAND_CALLS);
    if (s->promise->bounds.memory_bytes > 0)
        demand_declare(DEMAND_SPACE);
}

// --- Traffic ---------------------------------------------------------------

struct window {
    int ticks;
    uint64_t operations;
    uint64_t before[NAMES_MAX][NAMES_MAX]; // calls
};

static void expect_link(struct swarm *s, const struct window *w, int from,
                        int to)
{
    uint64_t calls = nodes_calls(s, from, set_of(to)) - w->before[from][to];
    uint64_t factor = (uint64_t)s->promise->bounds.calls;
    // The bound is a rate. A shorter window may hold nothing but a burst, such
    // as that of a replica which catches up.
    int ticks = w->ticks > RATE_TICKS_MIN ? w->ticks : RATE_TICKS_MIN;
    uint64_t most = factor * ((uint64_t)ticks + w->operations);
    if (calls > most)
        cluster_fail(s->c,
                     "calls from %s to %s in %d ticks with %" PRIu64
                     " operations: expected at most %" PRIu64 "; got %" PRIu64,
                     name_of(s, from), name_of(s, to), w->ticks, w->operations,
                     most, calls);
}

void bounds_expect_traffic(struct swarm *s, int ticks)
{
    if (s->promise->bounds.calls == 0 || !world_is_simulated()) {
        swarm_pass(s, ticks);
        return;
    }
    struct window *w = xcalloc(1, sizeof *w);
    for (EACH_NODE(from, s->healthy))
        for (EACH_NODE(to, s->servers))
            w->before[from][to] = nodes_calls(s, from, set_of(to));
    uint64_t answered = swarm_answered(s);
    swarm_pass(s, ticks);
    w->ticks = ticks;
    w->operations = swarm_answered(s) - answered;
    for (EACH_NODE(from, s->healthy))
        for (EACH_NODE(to, s->servers))
            expect_link(s, w, from, to);
    free(w);
    demand_note_check(DEMAND_CALLS);
}

// --- Memory and disks ------------------------------------------------------

struct usage {
    int node;
    const char *place;
    int64_t bytes;
};

// The fullest memory or disk of all healthy servers.
static struct usage largest_usage(struct swarm *s)
{
    struct usage largest = {.bytes = -1};
    for (EACH_NODE(i, s->healthy)) {
        int64_t memory = process_memory(s->c->members[i].process);
        char *path = cluster_path(s->c, "disk/%s", name_of(s, i));
        int64_t disk = world_disk_bytes(path);
        free(path);
        if (memory > largest.bytes)
            largest = (struct usage){i, "in memory", memory};
        if (disk > largest.bytes)
            largest = (struct usage){i, "on its disk", disk};
    }
    return largest;
}

// Buffers and logs swell and shrink, so one moment within the bound is enough.
void bounds_expect_space(struct swarm *s)
{
    const struct swarm_bounds *bounds = &s->promise->bounds;
    if (bounds->memory_bytes == 0 || !world_is_simulated())
        return;
    int64_t most = bounds->memory_bytes + bounds->copies * s->work.data_bytes;
    for (int ticks = 0; largest_usage(s).bytes > most; ticks++) {
        struct usage u = largest_usage(s);
        if (ticks == s->promise->answer_ticks)
            cluster_fail(
                s->c,
                "KiB that %s uses %s: expected at most %" PRId64
                "; got %" PRId64 "\nthe clients' data has at most %" PRId64
                " KiB, and the node stayed above the limit for %d ticks",
                name_of(s, u.node), u.place, most >> 10, u.bytes >> 10,
                s->work.data_bytes >> 10, ticks);
        swarm_pass(s, 1);
    }
    if (s->healthy != 0)
        demand_note_check(DEMAND_SPACE);
}
