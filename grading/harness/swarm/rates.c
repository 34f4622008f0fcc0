// rates.c - checks that a service's throughput recovers after a *storm*, a
// phase of overlapping random faults (grading/swarm.h).
//
// Clients that give up early and retry can keep a faulty service overloaded
// long after the faults have ended. To catch that, phases.c calls two
// functions:
//
//   1. Before the storm, swarm_measure counts the clients' answers in a
//      *window* of ticks. Suppose that they get 80 answers in 40 ticks.
//   2. Afterward, swarm_expect_rate counts in further windows of 40 ticks. It
//      waits for SWARM_RECOVERY_PERCENT of the earlier rate, here 20 answers,
//      and for an answer to each client.
//
// swarm_age, which runs before both, gives the service a long history.
//
// All three do nothing unless the fault generator itself begins the clients'
// operations (swarm_plays_clients). They also need a simulation, since real
// rates depend on the machine's load.
#include <inttypes.h>

#include "common/runtime/alloc.h"
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    WINDOW_TICKS = 32,  // the basic length of a window, on a fast network
    WINDOW_PERIODS = 4, // plus the time for so many operations of a client
    // So many windows in a row must reach the rate, since a single one may
    // contain only a backlog of answers.
    GOOD_WINDOWS = 2,
    ANSWERS_MIN = 8, // fewer answers in a window do not give a reliable rate
    // If more than this share of the operations gets no answer even before the
    // storm, the service is overloaded anyway, and its rate is not checked.
    OVERLOAD_PERCENT = 10,
    HISTORY_PHASES = 8, // swarm_age runs the work of at most so many phases
};

// The number of each client's operations in a window. When a failure is
// replayed or shrunk, operations that it does not need are left out. They count
// as answered, so that leaving them out cannot fail the check.
struct window {
    uint64_t begun[NAMES_MAX];
    uint64_t answered[NAMES_MAX]; // includes those that were left out
    uint64_t left_out[NAMES_MAX];
};

// Returns the counts since the run began.
static struct window totals(struct swarm *s)
{
    struct window window = {};
    for (EACH_NODE(i, s->clients)) {
        window.begun[i] = s->played[i].begun;
        window.answered[i] = s->work.answered(s->work.arg, name_of(s, i));
        window.left_out[i] = s->played[i].left_out;
    }
    return window;
}

// Lets so many ticks pass, and returns the counts for that time. The clients
// follow their *habits* meanwhile: the pace and the timeouts that the seed has
// drawn for them (clients.c).
static struct window pass_window(struct swarm *s, int ticks)
{
    struct window before = totals(s);
    s->has_habits = true;
    swarm_pass(s, ticks);
    struct window window = totals(s);
    for (EACH_NODE(i, s->clients)) {
        window.begun[i] -= before.begun[i];
        window.answered[i] -= before.answered[i];
        window.left_out[i] -= before.left_out[i];
    }
    return window;
}

static uint64_t sum_of(const uint64_t counts[NAMES_MAX], uint64_t clients)
{
    uint64_t sum = 0;
    for (EACH_NODE(i, clients))
        sum += counts[i];
    return sum;
}

// In 12 % of the seeds, runs many operations at full speed before any fault.
// That exposes a service whose recovery takes longer the longer its history is.
// phase_takes_place is false if a replay leaves this phase out.
void swarm_age(struct swarm *s)
{
    if (!swarm_plays_clients(s) || !world_is_simulated() ||
        !swarm_draws(s->c, "a long history", 12) ||
        !phase_takes_place(s, "history"))
        return;
    int operations =
        s->work.operations *
        swarm_draw(s->c, "its length in phases", 1, HISTORY_PHASES);
    // Without habits, clients do not give up early, and patient_period sets
    // their pace: here, an operation of each client in each tick.
    int saved_period = s->patient_period;
    s->patient_period = 1;
    s->has_habits = false;
    swarm_pass(s, operations / set_size(s->clients));
    s->patient_period = saved_period;
}

// Measures the rate before the storm. Stores each client's answers in
// s->measured, and the window's length in s->measured_ticks. That length stays
// 0 if there is no rate to compare with later.
void swarm_measure(struct swarm *s)
{
    s->measured_ticks = 0;
    if (!swarm_plays_clients(s) || !world_is_simulated() ||
        !phase_takes_place(s, "measure"))
        return;
    // A slow network (call_ticks, far_ticks) or a slow pace (period) needs a
    // longer window for the same number of answers.
    int ticks = WINDOW_TICKS * (1 + s->call_ticks + s->far_ticks) +
                WINDOW_PERIODS * s->period;
    struct window window = pass_window(s, ticks);
    // Operations that were left out must not raise the expected rate.
    for (EACH_NODE(i, s->clients))
        s->measured[i] = window.answered[i] - window.left_out[i];
    uint64_t begun = sum_of(window.begun, s->clients);
    uint64_t answered = sum_of(window.answered, s->clients);
    cluster_log(s->c,
                "in %d ticks, %" PRIu64 " operations began and %" PRIu64
                " were answered",
                ticks, begun, answered);
    if (100 * answered >= (100 - OVERLOAD_PERCENT) * begun)
        s->measured_ticks = ticks;
}

[[noreturn]] static void fail_rate(struct swarm *s, uint64_t clients,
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

[[noreturn]] static void fail_starved(struct swarm *s, int client, int ticks)
{
    answers_fail(s, name_of(s, client),
                 xasprintf("%s starves: it got no answer for %d ticks, while "
                           "other clients were served\nit gives each operation "
                           "%d ticks, which was enough before the faults",
                           name_of(s, client), ticks,
                           s->played[client].timeout_ticks));
}

// Returns whether the client gives up so early that it got no answer even
// before the faults. The service is not to blame if such a client starves.
static bool is_too_impatient(const struct swarm *s, int client)
{
    return s->measured[client] == 0 &&
           s->played[client].timeout_ticks < s->promise->answer_ticks;
}

// Lets windows pass until the clients in `names`, such as "c1 c2", have their
// rate back and each has had an answer. Fails the test if that takes longer
// than the lab's assignment allows for an answer (s->promise->answer_ticks).
// Returns false if nothing was checked, since the earlier rate is unknown or
// too low.
bool swarm_expect_rate(struct swarm *s, const char *names)
{
    uint64_t clients = nodes_started(s->c, names) & s->clients;
    uint64_t before = sum_of(s->measured, clients);
    if (s->measured_ticks == 0 || before < ANSWERS_MIN)
        return false;
    uint64_t starving = clients; // those without an answer so far
    int good = 0; // the windows in a row that have reached the rate
    // ends: in time, or the test fails
    for (int ticks = 0; good < GOOD_WINDOWS || starving != 0;
         ticks += s->measured_ticks) {
        struct window window = pass_window(s, s->measured_ticks);
        for (EACH_NODE(i, clients))
            if (window.answered[i] > 0 || is_too_impatient(s, i))
                starving &= ~set_of(i);
        uint64_t answers = sum_of(window.answered, clients);
        good = 100 * answers >= SWARM_RECOVERY_PERCENT * before ? good + 1 : 0;
        // `ticks` is the start of this window. Only a window that began after
        // the promised time can fail the test.
        if (ticks < s->promise->answer_ticks)
            continue;
        if (good == 0)
            fail_rate(s, clients, answers, ticks);
        if (starving != 0)
            fail_starved(s, set_next(starving, 0), ticks);
    }
    return true;
}
