// clients.c - decides when each client begins an operation, and when it gives
// up, in tests that leave this to the fault generator (grading/swarm.h).
// swarm_begin calls clients_draw once, and ticks.c calls clients_step in each
// tick.
//
// A client that waits for its answer sends less when the service is slow, which
// helps the service to recover. A client that gives up and retries does not.
// Only the second kind reveals a metastable failure: an overload that outlives
// its cause. So each seed draws different *habits* for its clients, such as
// "begin an operation about every 9 ticks (s->period), and give up after 20".
//
// It would be unfair to demand answers for clients that give up so soon. While
// the generator checks for answers, it therefore clears s->has_habits. The
// clients then begin an operation about every s->patient_period ticks, and wait
// for as long as the lab's assignment allows (s->promise->answer_ticks).
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    PROCESS_CLIENTS = 3,  // clients that share a process, and crash together
    REAL_CLIENTS_MAX = 6, // the most clients outside the simulation

    // The rest are in ticks. An impatient client's timeout is drawn from this
    // range, and draw_timeout adds to it on a slow network.
    TIMEOUT_MIN = 8,
    TIMEOUT_MAX = 127,
    // Unless the clients arrive at a fixed rate, one of them begins an
    // operation at least this often, on average.
    GAP_MAX = 3,
    // However few operations a workload can afford, a phase may last this long.
    PHASE_MIN = 32,
};

// Draws how many of `clients` take part, and calls `start` once for each
// process of up to PROCESS_CLIENTS of them.
void swarm_start_clients(struct cluster *c, const char *clients,
                         void (*start)(struct cluster *c, const char *names,
                                       int process))
{
    uint64_t unstarted = cluster_set_of(c, clients);
    int most = set_size(unstarted);
    if (!world_is_simulated() && most > REAL_CLIENTS_MAX)
        most = REAL_CLIENTS_MAX;
    int count = swarm_draw(
        c, "clients", most < PROCESS_CLIENTS ? most : PROCESS_CLIENTS, most);
    for (int process = 0; count > 0; process++) {
        uint64_t batch = 0;
        for (EACH_NODE(i, unstarted))
            if (set_size(batch) < count && set_size(batch) < PROCESS_CLIENTS)
                batch |= set_of(i);
        count -= set_size(batch);
        unstarted &= ~batch;
        start(c, names_of(c, batch).text, process);
    }
}

// Draws the ticks after which an impatient client gives up. They grow with the
// network's delays (call_ticks for each call, and far_ticks between groups), so
// that an answer can arrive in time.
static int draw_timeout(struct swarm *s)
{
    int drawn = swarm_draw(s->c, "ticks until a client gives up", TIMEOUT_MIN,
                           TIMEOUT_MAX);
    return drawn + TIMEOUT_MIN * (s->call_ticks + s->far_ticks);
}

// Draws the clients' habits. Either all clients arrive at a fixed rate and are
// impatient, or they pause for random times and some of them are patient.
void clients_draw(struct swarm *s)
{
    struct cluster *c = s->c;
    int clients = set_size(s->clients);
    if (clients == 0 || s->work.is_idle == NULL || s->work.operations <= 0)
        cluster_fail(c, "a swarm_work with `begin` also needs `is_idle`, "
                        "`operations` and started clients");
    int timeout = draw_timeout(s);
    int patient_count = 0; // so many clients wait as long as the promise allows
    s->has_fixed_rate = swarm_draws(c, "clients arrive at a fixed rate", 30);
    if (s->has_fixed_rate) {
        s->period = timeout + 1; // the previous operation has ended by then
    } else {
        // If the period equals the number of clients, they together begin one
        // operation in a tick. Hurried clients may each begin one in every
        // tick.
        int least = swarm_draws(c, "hurried clients", 15) ? 1 : clients;
        s->period = swarm_draw(c, "ticks between a client's operations", least,
                               GAP_MAX * least);
        patient_count = swarm_draw(c, "patient clients", 0, clients);
    }
    // The throughput of distant groups depends on which group has the data, and
    // that may change. So the load must be low enough for any placement.
    if (s->far_ticks > 0 && s->period < GAP_MAX * clients)
        s->period = GAP_MAX * clients;
    // The clients' first operations are spread evenly over one period.
    int position = 0;
    for (EACH_NODE(i, s->clients)) {
        s->played[i].timeout_ticks =
            position < patient_count ? s->promise->answer_ticks : timeout;
        s->played[i].next_tick = position++ * s->period / clients;
    }
    s->patient_period = s->far_ticks > 0 ? GAP_MAX * clients : clients;
    s->has_habits = true;
    // Limit each phase to the time in which the clients, at this pace, begin as
    // many operations as the workload can afford.
    s->work.ticks = PHASE_MIN + s->work.operations * s->period / clients;
}

// Begins the client's next operation, and schedules the one after it.
static void begin_operation(struct swarm *s, int client)
{
    struct played_client *state = &s->played[client];
    // Each operation of each client has a random stream of its own, so that
    // skipping one does not change the pace of the others.
    struct random rng = draw_stream(
        s->c, "pace", ++state->begun * NAMES_MAX + (uint64_t)client);
    int period = s->has_habits ? s->period : s->patient_period;
    if (!s->has_fixed_rate) // the mean of this range is `period`
        period = draw_between(&rng, 1, 2 * period - 1);
    state->next_tick = s->tick + period;
    int ticks = s->has_habits ? state->timeout_ticks : s->promise->answer_ticks;
    // A replay of a failure may skip the operation. Such operations are
    // counted, so that rates.c can allow for them when it measures throughput.
    if (!s->work.begin(s->work.arg, name_of(s, client), ticks))
        state->left_out++;
}

// Begins an operation for each client that is idle, due and alive.
void clients_step(struct swarm *s)
{
    for (EACH_NODE(i, s->clients))
        if (s->work.is_idle(s->work.arg, name_of(s, i)) &&
            s->tick >= s->played[i].next_tick &&
            member_runs(s->c, &s->c->members[i]))
            begin_operation(s, i);
}
