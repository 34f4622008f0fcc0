// rates.c - after a storm, the rate of answers comes back: see swarm.h.
//
// Only a simulation checks this, since real rates depend on the machine's load.
#include <inttypes.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    WINDOW_MIN = 32,       // ticks over which answers are counted, and
    WINDOW_PERIODS = 4,    // so many operations of each client
    WINDOWS = 2,           // in a row must be good: one may hold only a backlog
    ANSWERS_MIN = 8,       // in a window; fewer say too little
    OVERLOAD_PERCENT = 10, // of the operations were given up before any fault
    HISTORY_PHASES = 8,    // the cost of the longest history
};

// What each client has done in a window.
struct window {
    uint64_t begun[NAMES_MAX];
    uint64_t answered[NAMES_MAX]; // those that were left out, too
    uint64_t left_out[NAMES_MAX];
};

static struct window totals(struct swarm *s)
{
    struct window w = {0};
    for (EACH_NODE(i, s->clients)) {
        w.begun[i] = s->players[i].begun;
        w.answered[i] = s->work.answered(s->work.arg, name_of(s, i));
        w.left_out[i] = s->players[i].left_out;
    }
    return w;
}

static struct window pass_window(struct swarm *s, int ticks)
{
    struct window before = totals(s);
    s->has_habits = true;
    swarm_pass(s, ticks);
    struct window w = totals(s);
    for (EACH_NODE(i, s->clients)) {
        w.begun[i] -= before.begun[i];
        w.answered[i] -= before.answered[i];
        w.left_out[i] -= before.left_out[i];
    }
    return w;
}

static uint64_t sum_of(const uint64_t counts[NAMES_MAX], uint64_t clients)
{
    uint64_t sum = 0;
    for (EACH_NODE(i, clients))
        sum += counts[i];
    return sum;
}

void swarm_age(struct swarm *s)
{
    if (!swarm_plays_clients(s) || !world_is_simulated() ||
        !swarm_draws(s->c, "a long history", 12) ||
        !phase_takes_place(s, "history"))
        return;
    int operations =
        s->work.operations *
        swarm_draw(s->c, "its length in phases", 1, HISTORY_PHASES);
    int period = s->patient_period;
    s->patient_period = 1;
    s->has_habits = false;
    swarm_pass(s, operations / set_size(s->clients));
    s->patient_period = period;
}

void swarm_measure(struct swarm *s)
{
    s->measured_ticks = 0;
    if (!swarm_plays_clients(s) || !world_is_simulated() ||
        !phase_takes_place(s, "measure"))
        return;
    int ticks = WINDOW_MIN * (1 + s->call_ticks + s->far_ticks) +
                WINDOW_PERIODS * s->period;
    struct window w = pass_window(s, ticks);
    // Operations that a shrinking leaves out must not raise the demand.
    for (EACH_NODE(i, s->clients))
        s->measured[i] = w.answered[i] - w.left_out[i];
    uint64_t begun = sum_of(w.begun, s->clients);
    uint64_t answered = sum_of(w.answered, s->clients);
    cluster_log(s->c,
                "in %d ticks, %" PRIu64 " operations began and %" PRIu64
                " were answered",
                ticks, begun, answered);
    if (100 * answered >= (100 - OVERLOAD_PERCENT) * begun)
        s->measured_ticks = ticks;
}

_Noreturn static void fail_rate(struct swarm *s, uint64_t clients,
                                uint64_t answers, int ticks)
{
    answers_fail(
        s, name_of(s, set_next(clients, 0)),
        xasprintf(
            "the rate has not recovered in %d ticks: the clients got %" PRIu64
            " answers in %d ticks before the faults, and now get %" PRIu64
            "; expected %d %% of that rate\nthese servers are healthy: %s",
            ticks, sum_of(s->measured, clients), s->measured_ticks, answers,
            SWARM_RECOVERY_PERCENT, s->healthy_names.text));
}

_Noreturn static void fail_starved(struct swarm *s, int client, int ticks)
{
    answers_fail(s, name_of(s, client),
                 xasprintf("%s starves: it got no answer for %d ticks, while "
                           "other clients were served\nit gives each operation "
                           "%d ticks, which was enough before the faults",
                           name_of(s, client), ticks,
                           s->players[client].deadline));
}

static bool is_too_impatient(const struct swarm *s, int client)
{
    return s->measured[client] == 0 &&
           s->players[client].deadline < s->promise->answer_ticks;
}

bool swarm_expect_rate(struct swarm *s, const char *names)
{
    uint64_t clients = nodes_started(s->c, names) & s->clients;
    uint64_t before = sum_of(s->measured, clients);
    if (s->measured_ticks == 0 || before < ANSWERS_MIN)
        return false;
    uint64_t starving = clients;
    int good = 0;
    // Ends: in time, or the test fails.
    for (int ticks = 0; good < WINDOWS || starving != 0;
         ticks += s->measured_ticks) {
        struct window w = pass_window(s, s->measured_ticks);
        for (EACH_NODE(i, clients))
            if (w.answered[i] > 0 || is_too_impatient(s, i))
                starving &= ~set_of(i);
        uint64_t answers = sum_of(w.answered, clients);
        good = 100 * answers >= SWARM_RECOVERY_PERCENT * before ? good + 1 : 0;
        if (ticks < s->promise->answer_ticks)
            continue;
        if (good == 0)
            fail_rate(s, clients, answers, ticks);
        if (starving != 0)
            fail_starved(s, set_next(starving, 0), ticks);
    }
    return true;
}
