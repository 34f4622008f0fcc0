// Lab 5a: clocks, on random runs whose true order is known from their graph.
#include "lab5-causal/clocks.h"

#include "common/runtime/random.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/unit.h"
#include "lab5-causal/tests/points.h"

enum {
    RUNS = 100,
    EVENTS = 40, // event 0 stands for none
};

struct event {
    int node, last, heard;
    int64_t wall_ms; // skewed, and sometimes set back
    uint64_t past;   // the events that happened before it, and itself, as bits
    struct vector counted; // `past`, counted per node
};

static struct random rng;
static struct event events[EVENTS];

static int below(int n)
{
    return (int)random_below(&rng, (uint64_t)n);
}

static bool draw(int run)
{
    int last[SERVERS_MAX] = {0};
    random_init(&rng, random_seed());
    unit_step("run %d", run);
    for (int i = 1; i < EVENTS; i++) {
        struct event *e = &events[i];
        *e = (struct event){.node = below(SERVERS_MAX)};
        e->last = last[e->node];
        e->heard = below(2) ? below(i) : 0;
        e->wall_ms = 1 + i / 4 + e->node + below(3);
        e->past = events[e->last].past | events[e->heard].past | 1ull << i;
        for (int k = 1; k <= i; k++)
            e->counted.at[events[k].node] += e->past >> k & 1;
        last[e->node] = i;
    }
    return run < RUNS;
}

static void logical(void *unused)
{
    for (int run = 0; draw(run); run++) {
        uint64_t l[EVENTS] = {0};
        struct vector v[EVENTS] = {0};
        for (int i = 1; i < EVENTS; i++) {
            const struct event *e = &events[i];
            l[i] = lamport_next(l[e->last], l[e->heard]);
            ck_assert_uint_gt(l[i], l[e->last]);
            ck_assert_uint_gt(l[i], l[e->heard]);
            ck_assert(l[i] - 1 == l[e->last] || l[i] - 1 == l[e->heard]);
            v[i] = v[e->last];
            vector_merge(&v[i], &v[e->heard]);
            v[i].at[e->node]++;
            uint64_t covered = 0;
            for (int k = 1; k <= i; k++)
                covered |= (uint64_t)vector_covers(&v[i], &v[k]) << k;
            ck_assert_msg(covered == e->past,
                          "the vector of event %d covers other events than "
                          "happened before it",
                          i);
        }
    }
}

static void cuts(void *unused)
{
    for (int run = 0; draw(run); run++) {
        struct vector all[SERVERS_MAX][EVENTS], limit = {0}, latest = {0};
        const struct vector *stamps[SERVERS_MAX];
        int until[SERVERS_MAX];
        for (int n = 0; n < SERVERS_MAX; n++)
            stamps[n] = all[n], until[n] = below(EVENTS);
        uint64_t within = 0;
        for (int i = 1; i < EVENTS; i++) {
            const struct event *e = &events[i];
            if (i > until[e->node])
                continue;
            all[e->node][limit.at[e->node]++] = e->counted;
            within |= 1ull << i;
            latest.at[e->node] += (e->past & ~within) == 0;
        }
        struct vector cut = cut_latest(stamps, limit);
        for (int n = 0; n < SERVERS_MAX; n++)
            ck_assert_uint_eq(cut.at[n], latest.at[n]);
    }
}

static void hybrids(void *unused)
{
    for (int run = 0; draw(run); run++) {
        struct hybrid h[EVENTS] = {0};
        for (int i = 1; i < EVENTS; i++) {
            const struct event *e = &events[i];
            struct hybrid least = {0, 0};
            for (int k = 1; k <= i; k++)
                if ((e->past >> k & 1) && events[k].wall_ms > least.ms)
                    least.ms = events[k].wall_ms;
            for (int k = 1; k < i; k++)
                if ((e->past >> k & 1) && h[k].ms == least.ms &&
                    h[k].count >= least.count)
                    least.count = h[k].count + 1;
            h[i] = hybrid_next(h[e->last], h[e->heard], e->wall_ms);
            ck_assert_int_eq(h[i].ms, least.ms);
            ck_assert_uint_eq(h[i].count, least.count);
        }
    }
}

static void offsets(void *unused)
{
    for (int run = 0; draw(run); run++) {
        struct probe probes[8];
        int offset = below(2000) - 1000;
        int count = 1 + below(8);
        int fastest_out = 100, fastest_back = 100;
        for (int i = 0; i < count; i++) {
            int out = below(100);
            int back = below(30);
            int t = 1000 * i + below(50);
            probes[i] = (struct probe){1000 * i - out, 1000 * i + offset,
                                       t + offset, t + back};
            fastest_out = out < fastest_out ? out : fastest_out;
            fastest_back = back < fastest_back ? back : fastest_back;
        }
        struct interval bounds = offset_bounds(probes, (size_t)count);
        ck_assert_int_eq(bounds.least, offset - fastest_back);
        ck_assert_int_eq(bounds.most, offset + fastest_out);
    }
}

#define A(...) WEIGHTED_TEST("5a", "1", 4, GRADED_SAFETY, __VA_ARGS__)

int main(int argc, char **argv)
{
    const struct graded_test tests[] = {
        A("logical clocks order events", logical,
          "Lamport stamps respect causality; vectors capture it exactly."),
        A("the latest consistent cut", cuts,
          "A cut has each event whose past is within the limit."),
        A("hybrid clocks tolerate skew", hybrids,
          "A stamp is the smallest that follows its causes and its clock."),
        A("probes bound an offset", offsets,
          "The bounds are as close as the probes allow."),
    };
    return graded_main(argc, argv, "lab5 clocks", tests,
                       sizeof tests / sizeof tests[0]);
}
