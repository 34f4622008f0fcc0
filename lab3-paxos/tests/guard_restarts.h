// guard_restarts.h - an operator who ignores the fault model, and restarts
// Paxos servers. For the tests of guard.h in labs 3 and 4.
#ifndef LAB3_TESTS_GUARD_RESTARTS_H
#define LAB3_TESTS_GUARD_RESTARTS_H

#include "common/program/program.h"
#include "common/rpc/faults.h"
#include "grading/workload.h"

enum {
    GUARDED = ALLOW_KILL | ALLOW_PAUSE, // of any number of servers
    RESTARTS_MAX = 12,
    BETWEEN_TICKS = 8,
};

// A list of these ends with a name of NULL.
struct guarded {
    const char *name;
    const char *command;
};

static inline void launch_guarded(struct cluster *c, const struct guarded *s)
{
    cluster_launch(c, s->name, "%s --tick %d", s->command,
                   (int)cluster_tick_ms());
}

// The servers race through the guard.
static inline void start_guarded(struct cluster *c, const struct guarded *all)
{
    cluster_flags(c, FAULT_SHARED);
    for (const struct guarded *s = all; s->name != NULL; s++)
        launch_guarded(c, s);
    for (const struct guarded *s = all; s->name != NULL; s++)
        cluster_await_ready(c, s->name);
}

static inline const struct guarded *draw_server(struct cluster *c,
                                                const struct guarded *all)
{
    size_t count = 0;
    while (all[count].name != NULL)
        count++;
    return &all[cluster_random(c, count)];
}

static inline void work_a_while(struct cluster *c, struct load *load)
{
    int ticks = (int)cluster_random(c, BETWEEN_TICKS);
    if (load != NULL)
        load_drift(load, ticks);
    else
        cluster_wait_ticks(c, ticks);
}

// The server dies within one of its next calls, or else some ticks from now.
static inline void crash_soon(struct cluster *c, const char *name,
                              struct load *load)
{
    static const enum crash_kind points[] = {
        CRASH_BEFORE_HANDLER, CRASH_BEFORE_REPLY, CRASH_AFTER_REPLY};
    enum crash_kind point = points[cluster_random(c, 3)];
    cluster_crash_at(c, name, point, NULL, 1 + cluster_random(c, 20));
    work_a_while(c, load);
    cluster_disarm(c, name);
    if (!cluster_has_ended(c, name))
        cluster_kill(c, name);
}

// Kills and restarts any servers but one, which is sometimes paused meanwhile.
// Each restart must be refused. `load` may be NULL.
static inline void restart_some(struct cluster *c, const struct guarded *all,
                                struct load *load)
{
    const struct guarded *survivor = draw_server(c, all);
    for (uint64_t left = 1 + cluster_random(c, RESTARTS_MAX); left > 0;
         left--) {
        const struct guarded *s = draw_server(c, all);
        while (s == survivor) // ends: there are other servers
            s = draw_server(c, all);
        if (!cluster_has_ended(c, s->name))
            crash_soon(c, s->name, load);
        if (cluster_random(c, 3) == 0)
            cluster_pause(c, survivor->name);
        launch_guarded(c, s);
        cluster_expect_exit(c, s->name, EXIT_FAILED, KV_SOON);
        if (cluster_is_paused(c, survivor->name))
            cluster_resume(c, survivor->name);
        work_a_while(c, load);
    }
}

// The same while clients work, whose history must be linearizable. The store
// may lose its quorum.
static inline void restart_under_load(struct cluster *c,
                                      const struct guarded *all)
{
    struct load *load =
        load_begin(c, &(struct load_spec){.clients = "k1 k2", .reader = "k3"});
    load_run(load, 1 + (unsigned)cluster_random(c, 20), KV_SOON);
    restart_some(c, all, load);
    load_drift(load, 5 * BETWEEN_TICKS);
    load_leave(load);
}

// Kills all servers, and starts them again. Before that, one of them crashes
// while it replaces the guard's records.
static inline void start_afresh(struct cluster *c, const struct guarded *all)
{
    for (const struct guarded *s = all; s->name != NULL; s++)
        if (!cluster_has_ended(c, s->name))
            cluster_kill(c, s->name);
    const struct guarded *first = draw_server(c, all);
    cluster_crash_at(c, first->name, CRASH_AFTER_PUT, NULL,
                     1 + cluster_random(c, 4));
    launch_guarded(c, first);
    cluster_expect_crash(c, first->name, KV_SOON);
    start_guarded(c, all);
}

#endif
