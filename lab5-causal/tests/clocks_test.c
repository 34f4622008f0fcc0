// Lab 5a: clocks, on random runs whose true order is known from their graph.
#include "lab5-causal/clocks.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "common/runtime/random.h"
#include "grading/harness/check/expect.h"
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
    unit_step("draw random events for run %d", run);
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

static const char *shown_vector(const struct vector *v)
{
    char text[SERVERS_MAX * sizeof " 18446744073709551615"];
    int size = 0;
    for (int n = 0; n < SERVERS_MAX; n++)
        size += sprintf(text + size, " %" PRIu64, v->at[n]);
    return unit_text("[%s]", text + 1);
}

static const char *shown_hybrid(struct hybrid h)
{
    return unit_text("{ms %" PRId64 ", count %" PRIu64 "}", h.ms, h.count);
}

static void expect_merged(const struct vector *v, int i)
{
    const struct event *e = &events[i];
    if (memcmp(&v[i], &e->counted, sizeof v[i]) == 0)
        return;
    struct vector got = v[i], wanted = e->counted;
    got.at[e->node]--; // the event itself was counted after the merge
    wanted.at[e->node]--;
    unit_fail_value(__FILE__, __LINE__, shown_vector(&got),
                    shown_vector(&wanted), "`into` after vector_merge(%s, %s)",
                    shown_vector(&v[e->last]), shown_vector(&v[e->heard]));
}

// `v` has the vectors of the events up to i.
static void expect_to_cover_its_past(const struct vector *v, int i)
{
    const struct event *e = &events[i];
    for (int k = 1; k <= i; k++) {
        bool is_before = e->past >> k & 1;
        if (vector_covers(&v[i], &v[k]) == is_before)
            continue;
        // vector_covers is at fault only if all vectors are right.
        for (int j = 1; j <= i; j++)
            expect_merged(v, j);
        expect_bool(!is_before, is_before, "vector_covers(%s, %s)",
                    shown_vector(&v[i]), shown_vector(&v[k]));
    }
}

static void logical(void *unused)
{
    for (int run = 0; draw(run); run++) {
        uint64_t l[EVENTS] = {0};
        struct vector v[EVENTS] = {0};
        for (int i = 1; i < EVENTS; i++) {
            const struct event *e = &events[i];
            l[i] = lamport_next(l[e->last], l[e->heard]);
            uint64_t later =
                l[e->last] > l[e->heard] ? l[e->last] : l[e->heard];
            expect_eq(l[i], later + 1,
                      "lamport_next(last %" PRIu64 ", heard %" PRIu64 ")",
                      l[e->last], l[e->heard]);
            v[i] = v[e->last];
            vector_merge(&v[i], &v[e->heard]);
            v[i].at[e->node]++;
            expect_to_cover_its_past(v, i);
        }
    }
}

static void note_stamps(const struct vector *const *stamps,
                        const struct vector *limit)
{
    unit_call("cut_latest(limit %s)", shown_vector(limit));
    for (int n = 0; n < SERVERS_MAX; n++)
        if (limit->at[n] > 0)
            unit_call("  the last stamp of node %d is %s", n,
                      shown_vector(&stamps[n][limit->at[n] - 1]));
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
        if (memcmp(&cut, &latest, sizeof cut) != 0) {
            note_stamps(stamps, &limit);
            unit_fail_value(__FILE__, __LINE__, shown_vector(&cut),
                            shown_vector(&latest), "cut_latest(limit %s)",
                            shown_vector(&limit));
        }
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
            ck_assert_msg(h[i].ms == least.ms && h[i].count == least.count,
                          "hybrid_next(last %s, heard %s, wall_ms %" PRId64
                          ") is %s; expected %s",
                          shown_hybrid(h[e->last]), shown_hybrid(h[e->heard]),
                          e->wall_ms, shown_hybrid(h[i]), shown_hybrid(least));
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
        unit_scenario("the true offset is %d", offset);
        unit_call("offset_bounds(%d probes)", count);
        for (int i = 0; i < count; i++) {
            int out = below(100);
            int back = below(30);
            int t = 1000 * i + below(50);
            probes[i] = (struct probe){1000 * i - out, 1000 * i + offset,
                                       t + offset, t + back};
            unit_call("  sent %d, received %d, replied %d, answered %d",
                      1000 * i - out, 1000 * i + offset, t + offset, t + back);
            fastest_out = out < fastest_out ? out : fastest_out;
            fastest_back = back < fastest_back ? back : fastest_back;
        }
        struct interval bounds = offset_bounds(probes, (size_t)count);
        expect_eq(bounds.least, offset - fastest_back, "offset_bounds().least");
        expect_eq(bounds.most, offset + fastest_out, "offset_bounds().most");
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
