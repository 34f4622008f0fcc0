// stamps_cluster.c - see stamps.h.
#define CLUSTER_NO_PLACES
#include "lab5-causal/tests/stamps.h"

#include <assert.h>

#include "common/runtime/world.h"
#include "grading/harness/check/rule.h"

enum {
    START_MS = 5 * 60 * 1000, // no server takes longer to start
    CHANGE_MS = 10 * 1000,    // and no change of a clock takes longer
};

static const char SECTION[] = "3.2";

// --- Wall clocks -------------------------------------------------------------

static int64_t wall_ms_of(const struct wall_clocks *w, int server)
{
    return cluster_wall_ms(w->r->c, server_names[server]);
}

void wall_clocks_init(struct wall_clocks *w, struct run *r)
{
    *w = (struct wall_clocks){.r = r};
    for (int s = 1; s <= r->servers; s++)
        w->since_ms[s] = wall_ms_of(w, s) - START_MS;
}

static void add_span(struct wall_clocks *w, int server, int64_t to_ms)
{
    assert(w->span_count < CLOCK_CHANGES_MAX);
    w->spans[w->span_count].from_ms = w->since_ms[server];
    w->spans[w->span_count++].to_ms = to_ms;
}

// Time may pass during the step, so both spans include all of that time.
void wall_clocks_step(struct wall_clocks *w, int server, int64_t step_ms)
{
    int64_t before_ms = wall_ms_of(w, server);
    cluster_step_clock(w->r->c, server_names[server], step_ms);
    add_span(w, server, wall_ms_of(w, server) - step_ms);
    w->since_ms[server] = before_ms + step_ms;
}

// A real process may see its clock run on, until the change takes effect.
void wall_clocks_freeze(struct wall_clocks *w, int server, bool is_frozen)
{
    cluster_drift_clock(w->r->c, server_names[server], is_frozen ? -100 : 0);
    if (!world_is_simulated())
        add_span(w, server, wall_ms_of(w, server) + CHANGE_MS);
}

static bool was_shown(const struct wall_clocks *w, int64_t ms)
{
    for (int i = 0; i < w->span_count; i++)
        if (w->spans[i].from_ms <= ms && ms <= w->spans[i].to_ms)
            return true;
    for (int s = 1; s <= w->r->servers; s++)
        if (w->since_ms[s] <= ms && ms <= wall_ms_of(w, s))
            return true;
    return false;
}

void wall_clocks_judge(const struct wall_clocks *w, int put, int64_t begun_ms)
{
    const struct op *o = &w->r->ops[put];
    if (o->stamp_ms < begun_ms) {
        unit_rule(SECTION, "A stamp must not be earlier than the replying "
                           "server's own wall clock.");
        cluster_fail(w->r->c,
                     "the stamp of Put #%d has the ms %lld, but the wall clock "
                     "of s%d showed %lld before that Put",
                     put, (long long)o->stamp_ms, o->server,
                     (long long)begun_ms);
    }
    if (!was_shown(w, o->stamp_ms)) {
        unit_rule(SECTION, "A stamp's `ms` must be a reading of some server's "
                           "wall clock.");
        cluster_fail(w->r->c,
                     "the stamp of Put #%d has the ms %lld, which no wall "
                     "clock has shown; that of its server s%d shows %lld",
                     put, (long long)o->stamp_ms, o->server,
                     (long long)wall_ms_of(w, o->server));
    }
}

// --- The order of stamps -----------------------------------------------------

static bool is_later(const struct op *a, const struct op *b)
{
    if (a->stamp_ms != b->stamp_ms)
        return a->stamp_ms > b->stamp_ms;
    return a->stamp_count > b->stamp_count;
}

// Returns an acknowledged Put that operation `at` has written or returned, and
// whose stamp is not earlier than that of `put`; or NONE.
static int rival_in(const struct op *ops, int at, int put)
{
    const struct op *o = &ops[at];
    if (o->put)
        return o->outcome == DONE && !is_later(&ops[put], o) ? at : NONE;
    for (int i = 0; i < o->count; i++) {
        int v = o->values[i];
        if (v != NONE && ops[v].outcome == DONE &&
            !is_later(&ops[put], &ops[v]))
            return v;
    }
    return NONE;
}

static void describe(struct anomaly *why, int rival, int at, int put)
{
    why->section = SECTION;
    why->rule = "A Put has a later stamp than the Puts in its past.";
    snprintf(why->sentence, sizeof why->sentence,
             "time runs backward: v%d comes after v%d, but its stamp is not "
             "later",
             put, rival);
    why->cited[why->count++] = rival;
    if (at != rival)
        why->cited[why->count++] = at;
    why->cited[why->count++] = put;
}

bool stamps_follow_reads(const void *history, int count, struct anomaly *why)
{
    const struct op *ops = history;
    for (int put = 0; put < count; put++) {
        if (!ops[put].put || ops[put].outcome != DONE)
            continue;
        for (int at = put - 1; at >= 0; at--) {
            if (ops[at].client != ops[put].client)
                continue;
            int rival = rival_in(ops, at, put);
            if (rival != NONE) {
                describe(why, rival, at, put);
                return false;
            }
        }
    }
    return true;
}
