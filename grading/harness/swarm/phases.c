// phases.c - the phases of a round, and what each demands: see swarm.h.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    ROUNDS_MAX = 2,
    // In ticks:
    WARM_UP_MAX = 32,
    STORM_MIN = 16,
    OUTAGE_MIN = 128, // a storm that outlasts the deadlines of played clients
    STORM_MAX = 1000,
    STEADY_MIN = 8, // after the first answers, while faults last
    STEADY_MAX = 127,
};

// --- The storm -------------------------------------------------------------

static void rely_on(struct swarm *s, uint64_t healthy)
{
    s->healthy = healthy;
    s->healthy_names = nodes_names(s, healthy);
    if (s->work.rely_on != NULL)
        s->work.rely_on(s->work.arg,
                        healthy != 0 ? s->healthy_names.text : NULL);
}

const char *swarm_healthy(const struct swarm *s)
{
    return s->healthy_names.text;
}

void swarm_storm(struct swarm *s)
{
    int most =
        s->promise->storm_ticks > 0 ? s->promise->storm_ticks : STORM_MAX;
    int least = swarm_plays_clients(s) ? OUTAGE_MIN : STORM_MIN;
    int ticks = phase_ticks(s, "storm", least, most);
    if (s->promise->holds_back && ticks > 0 && world_is_simulated())
        ticks = mix_draw_held_back(s);
    else
        mix_draw(s, ticks);
    s->has_habits = true;
    cluster_log(s->c, "a storm of %d ticks begins", ticks);
    rely_on(s, 0);
    swarm_pass(s, ticks);
}

void swarm_heal(struct swarm *s)
{
    s->source_count = 0;
    faults_end_at(s, UINT64_MAX);
    rely_on(s, s->servers & ~s->gone);
}

void swarm_expect_recovery(struct swarm *s)
{
    if (!swarm_plays_clients(s))
        return;
    cluster_log(s->c, "all faults end, and the clients keep their habits");
    swarm_heal(s);
    world_end_stalls(); // two in a row can make a healthy server seem dead
    // Where no call is refused, each call to a crashed server costs a timeout.
    uint32_t flags = cluster_last_flags(s->c);
    cluster_flags(s->c, flags & ~(uint32_t)FAULT_NO_REFUSED);
    if (swarm_expect_rate(s, s->promise->clients))
        demand_note_check(DEMAND_RATE);
    cluster_flags(s->c, flags);
}

// --- Faults that last ------------------------------------------------------

static bool suffices(struct swarm *s, uint64_t set)
{
    return nodes_are_enough(s, set) &&
           (s->promise->suffices == NULL ||
            s->promise->suffices(s->work.test, nodes_names(s, set).text));
}

// Leaves out one server after the other, mostly as long as the rest suffices,
// and often the busiest ones first.
static uint64_t draw_healthy(struct swarm *s, struct random *dice)
{
    uint64_t healthy = s->servers & ~s->gone & ~s->wiped;
    uint64_t untried = healthy;
    int percent = dice_percent(dice, 65) ? 100 : 50;
    bool aims = dice_percent(dice, 50);
    while (untried != 0) { // ends: each turn tries one
        uint64_t one =
            aims ? mix_busiest(s, untried) : dice_one_of(dice, untried);
        untried &= ~one;
        if (dice_percent(dice, percent) && suffices(s, healthy & ~one))
            healthy &= ~one;
    }
    return healthy;
}

static void fail_lastingly(struct swarm *s, uint64_t victims, bool silent)
{
    char who[NODE_NAME_MAX + 16];
    snprintf(who, sizeof who, "lasting-%s", name_of(s, set_next(victims, 0)));
    uint64_t k = ++s->lasting[set_next(victims, 0)];
    struct random dice = dice_for(s->c, who, k);
    faults_begin(s, mix_lasting(s, victims, silent, &dice), who, k);
}

static void keep_what_may_last(struct swarm *s)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->source_count; i++)
        if (s->sources[i].focus == ON_ALL_METHODS &&
            fault_may_last(&s->sources[i].pattern))
            s->sources[kept++] = s->sources[i];
    s->source_count = kept;
    for (size_t i = 0; i < s->fault_count; i++)
        if (!fault_may_last(&s->faults[i]))
            s->faults[i].end_tick = s->tick;
    faults_end_due(s);
}

void swarm_outlast(struct swarm *s)
{
    struct random dice = dice_for(s->c, "healthy", (uint64_t)s->round);
    // In a simulation, more storms are a better use of some of the time.
    bool is_skipped = dice_percent(&dice, 35) && world_is_simulated();
    if (is_skipped || swarm_is_done(s) || !phase_takes_place(s, "outlast")) {
        swarm_heal(s);
        return;
    }
    bool silent = s->promise->needs_silence;
    mix_note_activity(s, s->servers);
    if (silent || dice_percent(&dice, 50)) { // the faults hit a calm service
        swarm_heal(s);
        swarm_expect_answers(s);
    }
    uint64_t healthy = draw_healthy(s, &dice);
    cluster_log(s->c, "these servers must suffice: %s",
                nodes_names(s, healthy).text);
    keep_what_may_last(s);
    faults_end_at(s, healthy);
    rely_on(s, healthy);
    uint64_t others = s->servers & ~healthy & ~s->gone;
    for (EACH_NODE(i, others))
        fail_lastingly(s, set_of(i), silent);
    swarm_expect_answers(s);
    bounds_expect_traffic(s, phase_ticks(s, "steady", STEADY_MIN, STEADY_MAX));
    swarm_expect_answers(s);
    if (others != 0)
        demand_note_check(DEMAND_OUTLAST);
    if (!s->promise->bounds.needs_all)
        bounds_expect_space(s);
    s->returning = others;
}

void swarm_silence(struct swarm *s, const char *nodes)
{
    uint64_t victims = nodes_started(s->c, nodes) & ~s->gone;
    rely_on(s, s->healthy & ~victims);
    if (victims != 0)
        fail_lastingly(s, victims, true);
}

// --- Catching up -----------------------------------------------------------

// Lets a client call only `targets` of their groups. Returns the number of that
// partition.
static unsigned pin(struct swarm *s, int client, uint64_t targets)
{
    uint64_t others = nodes_of_groups(s, targets) & ~targets;
    s->pins[client] = targets;
    cluster_cut(s->c, name_of(s, client), nodes_names(s, others).text,
                CUT_REFUSE);
    return cluster_last_fault(s->c);
}

static void unpin_all(struct swarm *s, unsigned first_number)
{
    for (unsigned n = first_number; n <= cluster_last_fault(s->c); n++)
        cluster_undo(s->c, n);
    memset(s->pins, 0, sizeof s->pins);
}

// Whether any server of the group serves clients, and the others can be cut
// off.
static bool can_pin(const struct swarm *s, size_t group)
{
    return s->promise->groups[group].needs == SWARM_MAJORITY &&
           nodes_allowing(s, s->groups[group], ALLOW_CUT) == s->groups[group];
}

// The n-th node of `set` in each group that can be pinned. With `wraps`,
// counting goes on at a group's first node.
static uint64_t nth_of_groups(const struct swarm *s, uint64_t set, int n,
                              bool wraps)
{
    uint64_t nodes = 0;
    for (size_t g = 0; g < SWARM_GROUPS_MAX; g++) {
        uint64_t group = s->groups[g] & set;
        if (group == 0 || !can_pin(s, g))
            continue;
        int skips = wraps ? n % set_size(group) : n;
        for (EACH_NODE(i, group))
            if (skips-- == 0)
                nodes |= set_of(i);
    }
    return nodes;
}

// A server has caught up if it serves a client, while the others keep writing.
static void expect_caught_up(struct swarm *s, uint64_t returned)
{
    int client = set_next(s->clients, 0);
    // The promise is for a client that asks the returned server. Without
    // refusals, it would spend most of the time waiting for the others.
    uint32_t flags = cluster_last_flags(s->c);
    bool is_silent = (flags & FAULT_NO_REFUSED) != 0 && returned != 0;
    if (is_silent)
        cluster_flags(s->c, flags & ~(uint32_t)FAULT_NO_REFUSED);
    for (int n = 0; nth_of_groups(s, returned, n, false) != 0; n++) {
        unsigned number = pin(s, client, nth_of_groups(s, returned, n, false));
        swarm_expect_answers(s);
        swarm_expect_answers(s);
        unpin_all(s, number);
        demand_note_check(DEMAND_CATCH_UP);
    }
    if (is_silent)
        cluster_flags(s->c, flags);
}

// Servers may need clients of their own to free their memory. A client calls
// one server of each group.
static void expect_space_of_all(struct swarm *s)
{
    unsigned number = cluster_last_fault(s->c) + 1;
    bool has_idle_server =
        nth_of_groups(s, s->servers, set_size(s->clients), false) != 0;
    if (has_idle_server || s->gone != 0)
        return;
    int n = 0;
    for (EACH_NODE(client, s->clients))
        pin(s, client, nth_of_groups(s, s->servers, n++, true));
    bounds_expect_space(s);
    unpin_all(s, number);
}

void swarm_recover(struct swarm *s)
{
    cluster_log(s->c, "all faults end");
    swarm_heal(s);
    swarm_expect_answers(s);
    if (s->clients != 0)
        expect_caught_up(s, s->returning & ~s->gone);
    s->returning = 0;
    if (s->promise->bounds.needs_all)
        expect_space_of_all(s);
    else
        bounds_expect_space(s);
}

// --- A whole run -----------------------------------------------------------

static void declare_demands(const struct swarm *s)
{
    for (EACH_NODE(i, s->servers))
        if (nodes_are_enough(s, s->servers & ~set_of(i)))
            demand_declare(DEMAND_OUTLAST);
    if (s->clients != 0 && nth_of_groups(s, s->servers, 0, false) != 0)
        demand_declare(DEMAND_CATCH_UP);
    if (swarm_plays_clients(s))
        demand_declare(DEMAND_RATE);
    bounds_declare(s);
}

struct swarm *swarm_begin(struct cluster *c,
                          const struct swarm_promise *promise,
                          struct swarm_work work)
{
    struct swarm *s = xcalloc(1, sizeof *s);
    s->c = c;
    s->promise = promise;
    s->work = work;
    s->excuses =
        xcalloc((size_t)c->count * (size_t)c->count, sizeof *s->excuses);
    s->flags = cluster_last_flags(c);
    for (size_t g = 0; g < SWARM_GROUPS_MAX; g++) {
        s->groups[g] = nodes_started(c, promise->groups[g].nodes);
        s->servers |= s->groups[g];
    }
    s->clients = nodes_started(c, promise->clients);
    if (s->servers == 0 || promise->answer_ticks <= 0)
        cluster_fail(c, "a swarm_promise needs a group of started nodes, and "
                        "answer_ticks above 0");
    bool is_cheap = world_is_simulated() && work.data_bytes <= MUCH_DATA &&
                    !swarm_plays_clients(s);
    s->rounds = is_cheap ? swarm_draw(c, "rounds", 1, ROUNDS_MAX) : 1;
    s->is_careful = promise->can_crash != NULL &&
                    !swarm_draws(c, "servers crash at any time", 20);
    world_may_stall();
    network_draw(s);
    declare_demands(s);
    if (swarm_plays_clients(s))
        clients_draw(s);
    else if (!swarm_draws(c, "faults from the start", 25))
        swarm_pass(s, phase_ticks(s, "warm-up", 1, WARM_UP_MAX));
    return s;
}

bool swarm_next_round(struct swarm *s)
{
    while (s->round++ < s->rounds && !swarm_is_done(s))
        if (phase_takes_place(s, "round"))
            return true;
    return false;
}

void swarm_end(struct swarm *s)
{
    swarm_heal(s);
    network_restore(s);
    free(s->excuses);
    free(s);
}

void swarm_run(struct cluster *c, const struct swarm_promise *promise,
               struct swarm_work work)
{
    struct swarm *s = swarm_begin(c, promise, work);
    swarm_age(s);
    while (swarm_next_round(s)) {
        swarm_measure(s);
        swarm_storm(s);
        swarm_expect_recovery(s);
        swarm_outlast(s);
        swarm_recover(s);
    }
    swarm_end(s);
}
