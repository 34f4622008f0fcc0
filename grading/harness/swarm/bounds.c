// bounds.c - checks that the traffic, memory and disks of healthy servers stay
// within the limits that the lab promises (struct swarm_bounds). A *healthy*
// server is one that the fault generator currently keeps free of faults. A
// limit of 0 means that the lab promises none.
//
// phases.c checks them mainly while other servers are down, which is when a
// faulty server floods its peers with retries or lets its log grow. Only a
// simulation checks these limits: a real process's memory depends on its
// allocator, and its retries depend on the machine's load.
//
// swarm_has_checked tells the runner that this seed has really checked a limit.
// A test fails if none of many seeds has done so (demands.c).
#include <inttypes.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    RATE_TICKS_MIN = 50, // calls are averaged over at least so many ticks
};

// --- Traffic ---------------------------------------------------------------

// The time in which calls are counted.
struct window {
    int ticks;
    uint64_t operations; // that clients have completed in it
    // The number of calls before it began, by caller and receiver.
    uint64_t before[NAMES_MAX][NAMES_MAX];
};

// Fails the test if one server has called another too often. The promise allows
// a number of calls for each tick and for each operation. With 2 calls, for
// example, 100 ticks and 30 operations allow 2 * 130 calls.
static void expect_link(struct swarm *s, const struct window *w, int from,
                        int to)
{
    uint64_t calls = nodes_calls(s, from, set_of(to)) - w->before[from][to];
    uint64_t calls_per_unit = (uint64_t)s->promise->bounds.calls;
    // The bound is a rate. A shorter window may hold nothing but a burst, such
    // as that of a replica which catches up.
    int ticks = w->ticks > RATE_TICKS_MIN ? w->ticks : RATE_TICKS_MIN;
    uint64_t most = calls_per_unit * ((uint64_t)ticks + w->operations);
    if (calls > most)
        cluster_fail(s->c,
                     "calls from %s to %s in %d ticks with %" PRIu64
                     " operations: expected at most %" PRIu64 "; got %" PRIu64,
                     name_of(s, from), name_of(s, to), w->ticks, w->operations,
                     most, calls);
}

// Passes so many ticks, and checks the calls that each healthy server makes
// meanwhile.
void bounds_expect_traffic(struct swarm *s, int ticks)
{
    if (s->promise->bounds.calls == 0 || !world_is_simulated()) {
        swarm_pass(s, ticks);
        return;
    }
    struct window *window = xcalloc(1, sizeof *window);
    for (EACH_NODE(from, s->healthy))
        for (EACH_NODE(to, s->servers))
            window->before[from][to] = nodes_calls(s, from, set_of(to));
    uint64_t answered = swarm_answered(s);
    swarm_pass(s, ticks);
    window->ticks = ticks;
    window->operations = swarm_answered(s) - answered;
    for (EACH_NODE(from, s->healthy))
        for (EACH_NODE(to, s->servers))
            expect_link(s, window, from, to);
    free(window);
    swarm_has_checked(DEMAND_CALLS);
}

// --- Memory and disks ------------------------------------------------------

struct usage {
    int node;
    const char *place; // "in memory" or "on its disk", for the message
    int64_t bytes;
};

// Returns the fullest memory or disk of all healthy servers.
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

// Passes ticks until all healthy servers are within the limit, or fails the
// test after the promise's answer_ticks. Buffers and logs grow and shrink, so
// one moment within the limit is enough.
void bounds_expect_space(struct swarm *s)
{
    const struct swarm_bounds *bounds = &s->promise->bounds;
    if (bounds->memory_bytes == 0 || !world_is_simulated())
        return;
    // A server may use a fixed amount, plus some copies of the clients' data.
    // Its memory and its disk each have this limit.
    int64_t most = bounds->memory_bytes + bounds->copies * s->work.data_bytes;
    for (int ticks = 0; largest_usage(s).bytes > most; ticks++) {
        struct usage largest = largest_usage(s);
        if (ticks == s->promise->answer_ticks)
            cluster_fail(
                s->c,
                "KiB that %s uses %s: expected at most %" PRId64
                "; got %" PRId64 "\nthe clients' data has at most %" PRId64
                " KiB, and the node stayed above the limit for %d ticks",
                name_of(s, largest.node), largest.place, most >> 10,
                largest.bytes >> 10, s->work.data_bytes >> 10, ticks);
        swarm_pass(s, 1);
    }
    if (s->healthy != 0)
        swarm_has_checked(DEMAND_SPACE);
}
