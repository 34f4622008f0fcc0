// ticks.c - lets time pass, while clients work and faults begin and end.
#include "common/runtime/clock.h"
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    PROCESS_TICKS = 40, // the longest phase with real processes
};

static void begin_due_faults(struct swarm *s)
{
    for (size_t i = 0; i < s->source_count; i++) {
        struct source *from = &s->sources[i];
        if (from->next_tick > s->tick)
            continue;
        struct fault f = mix_next(s, from);
        faults_begin(s, f, from->name, from->count);
    }
}

static void sleep_ms(struct swarm *s, int64_t ms)
{
    if (world_is_simulated()) { // looks between two steps would only cost
        clock_sleep_ms(ms);
        cluster_watch(s->c);
        return;
    }
    int64_t until_ms = cluster_clock_ms(s->c) + ms;
    while (cluster_clock_ms(s->c) < until_ms)
        cluster_step_toward(s->c, until_ms);
}

// Faults often come soon after the clients' step, while operations are running.
void ticks_pass_one(struct swarm *s)
{
    struct random dice = dice_for(s->c, "tick", (uint64_t)s->tick);
    int tick_ms = (int)cluster_tick_ms();
    int first_ms = dice_scaled(&dice, 0, tick_ms);
    if (s->work.on_tick != NULL)
        s->work.on_tick(s->work.test);
    if (swarm_plays_clients(s))
        clients_step(s);
    else
        s->work.step(s->work.arg);
    sleep_ms(s, first_ms);
    faults_end_due(s);
    if (!swarm_is_done(s))
        begin_due_faults(s);
    faults_end_due(s);
    sleep_ms(s, tick_ms - first_ms);
    s->tick++;
}

void swarm_pass(struct swarm *s, int ticks)
{
    for (int i = 0; i < ticks && !swarm_is_done(s); i++)
        ticks_pass_one(s);
}

bool phase_takes_place(const struct swarm *s, const char *phase)
{
    return world_grants(PLAN_PHASE, phase, (uint64_t)s->round + (s->round == 0),
                        NULL);
}

int phase_ticks(const struct swarm *s, const char *phase, int least, int most)
{
    if (!phase_takes_place(s, phase))
        return 0;
    if (s->work.ticks > 0 && most > s->work.ticks)
        most = s->work.ticks;
    if (!world_is_simulated() && most > PROCESS_TICKS)
        most = PROCESS_TICKS;
    struct random dice = dice_for(s->c, phase, (uint64_t)s->round);
    if (most <= least)
        return most;
    return dice_percent(&dice, 50) ? dice_between(&dice, least, most)
                                   : dice_scaled(&dice, least, most);
}
