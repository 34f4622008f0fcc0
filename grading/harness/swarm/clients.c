// clients.c - draws the clients' habits, and begins their operations.
//
// A client that waits for its answer sends less when the service is slow, and
// so helps it to recover. A client that gives up and asks again does not. Only
// the second kind shows a *metastable failure*: an overload that outlives its
// cause.
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    PROCESS_CLIENTS = 3,  // in one process, which crashes as a whole
    REAL_CLIENTS_MAX = 6, // with real processes
    // In ticks:
    DEADLINE_MIN = 8,
    DEADLINE_MAX = 127,
    GAP_MAX = 3, // between two operations of any clients
    PHASE_MIN = 32,
};

void swarm_start_clients(struct cluster *c, const char *clients,
                         void (*start)(struct cluster *c, const char *names,
                                       int process))
{
    uint64_t rest = cluster_set_of(c, clients);
    int most = set_size(rest);
    if (!world_is_simulated() && most > REAL_CLIENTS_MAX)
        most = REAL_CLIENTS_MAX;
    int count = swarm_draw(
        c, "clients", most < PROCESS_CLIENTS ? most : PROCESS_CLIENTS, most);
    for (int process = 0; count > 0; process++) {
        uint64_t some = 0;
        for (EACH_NODE(i, rest))
            if (set_size(some) < count && set_size(some) < PROCESS_CLIENTS)
                some |= set_of(i);
        count -= set_size(some);
        rest &= ~some;
        start(c, names_of(c, some).text, process);
    }
}

// No client expects an answer sooner than the network can bring it.
static int draw_deadline(struct swarm *s)
{
    int slowness = s->call_ticks + s->far_ticks;
    return DEADLINE_MIN * slowness + swarm_draw(s->c,
                                                "ticks until a client gives up",
                                                DEADLINE_MIN, DEADLINE_MAX);
}

void clients_draw(struct swarm *s)
{
    struct cluster *c = s->c;
    int count = set_size(s->clients);
    if (count == 0 || s->work.is_idle == NULL || s->work.operations <= 0)
        cluster_fail(c, "a swarm_work with `begin` also needs `is_idle`, "
                        "`operations` and started clients");
    int deadline = draw_deadline(s);
    int patient = 0;
    s->has_fixed_rate = swarm_draws(c, "clients arrive at a fixed rate", 30);
    if (s->has_fixed_rate) {
        s->period = deadline + 1; // so the last operation has always ended
    } else {
        int least = swarm_draws(c, "hurried clients", 15) ? 1 : count;
        s->period = swarm_draw(c, "ticks between a client's operations", least,
                               GAP_MAX * least);
        patient = swarm_draw(c, "patient clients", 0, count);
    }
    // What distant groups can do together depends on where the data is, which
    // may change. So the load must be low enough for any place.
    if (s->far_ticks > 0 && s->period < GAP_MAX * count)
        s->period = GAP_MAX * count;
    int k = 0;
    for (EACH_NODE(i, s->clients)) {
        s->players[i].deadline =
            k < patient ? s->promise->answer_ticks : deadline;
        s->players[i].next_tick = k++ * s->period / count;
    }
    s->patient_period = s->far_ticks > 0 ? GAP_MAX * count : count;
    s->has_habits = true;
    s->work.ticks = PHASE_MIN + s->work.operations * s->period / count;
}

static void begin_operation(struct swarm *s, int client)
{
    struct player *p = &s->players[client];
    struct random dice =
        dice_for(s->c, "pace", ++p->begun * NAMES_MAX + (uint64_t)client);
    int period = s->has_habits ? s->period : s->patient_period;
    if (!s->has_fixed_rate)
        period = dice_between(&dice, 1, 2 * period - 1);
    p->next_tick = s->tick + period;
    int ticks = s->has_habits ? p->deadline : s->promise->answer_ticks;
    if (!s->work.begin(s->work.arg, name_of(s, client), ticks))
        p->left_out++;
}

void clients_step(struct swarm *s)
{
    for (EACH_NODE(i, s->clients))
        if (s->work.is_idle(s->work.arg, name_of(s, i)) &&
            s->tick >= s->players[i].next_tick &&
            member_runs(s->c, &s->c->members[i]))
            begin_operation(s, i);
}
