// search.c - injects the faults that a search chooses: see grading/search.h.
//
// The simulation chooses the next fault (common/runtime/sim/plan.h). Node
// faults go through the same functions as the faults that tests inject, so the
// fault model is enforced and the harness logs them.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/harness/cluster/cluster_private.h"
#include "grading/search.h"

enum {
    OVERTAKEN_US = 3000,
};

static bool is_searched(const struct member *m)
{
    return m->role != NULL && !m->role->is_unsearched;
}

static bool may_restart(const struct member *m)
{
    return (m->role->allows & (ALLOW_RESTART | ALLOW_RESTART_EMPTY)) != 0;
}

static void restart(struct cluster *c, struct member *m)
{
    m->returns = false;
    cluster_restart(c, m->name,
                    (m->role->allows & ALLOW_RESTART) != 0 ? DISK_KEPT
                                                           : DISK_LOST);
}

// Runs in a thread of the affected node.
static void suffer(void *cluster, enum plan_kind what, const char *name,
                   int64_t ms)
{
    struct cluster *c = cluster;
    struct member *m = cluster_member(c, name);
    if (what == PLAN_PAUSE) {
        cluster_pause(c, name);
        m->resume_ms = clock_now_ms() + ms;
        return;
    }
    cluster_log_fault(c, "crash %s", name);
    m->returns = what == PLAN_RESTART;
    cluster_notice(c);
}

static void resume(struct cluster *c, struct member *m)
{
    if (m->resume_ms > 0 && m->state != MEMBER_ENDED) // a test may kill it
        cluster_resume(c, m->name);
    m->resume_ms = 0;
}

// Runs in its own thread, since the test may be waiting for the paused node.
static void resume_in_time(void *cluster)
{
    struct cluster *c = cluster;
    while (c->searched != NULL) { // ends: cluster_search_end
        for (int i = 0; i < c->count; i++)
            if (clock_now_ms() >= c->members[i].resume_ms)
                resume(c, &c->members[i]);
        clock_sleep_ms(cluster_tick_ms());
    }
}

void search_look(struct cluster *c)
{
    for (int i = 0; i < c->count; i++)
        if (c->members[i].returns && c->members[i].state == MEMBER_ENDED)
            restart(c, &c->members[i]);
}

// Returns the names of the nodes that may crash, separated by spaces. Owned.
static char *list_nodes(struct cluster *c)
{
    char *names = xstrdup("");
    for (int i = 0; i < c->count; i++) {
        const struct member *m = &c->members[i];
        if (!is_searched(m) || (m->role->allows & ALLOW_KILL) == 0)
            continue;
        char *longer = xasprintf("%s%s ", names, m->name);
        free(names);
        names = longer;
    }
    return names;
}

// Whether the fault model allows any node to restart.
static bool restarts(const struct cluster *c)
{
    for (int i = 0; i < c->count; i++)
        if (is_searched(&c->members[i]) && may_restart(&c->members[i]))
            return true;
    return false;
}

// --- The search ------------------------------------------------------------

void cluster_search_begin(struct cluster *c, const struct cluster_search *s)
{
    cluster_log_as(c, FACT_DETAIL, "from here on faults may occur");
    c->looks_less = world_is_simulated();
    c->nap_ms = 1;
    c->searched = list_nodes(c);
    if (thread_start("resumer", resume_in_time, c, &c->resumer) != ERR_OK)
        cluster_fail(c, "cannot start a thread for the search");
    int64_t tick_ms = cluster_tick_ms();
    world_offer(&(struct world_offers){
        .nodes = c->searched,
        .spared = s->spared,
        .crashes = s->crashes == CRASHES_ANY,
        .restarts = s->crashes != CRASHES_NONE && restarts(c),
        .pause_ms = {s->pause_ticks[0] * tick_ms, s->pause_ticks[1] * tick_ms},
        .late_ms = s->late_ticks * tick_ms,
        .overtaken_us = OVERTAKEN_US,
        .stall_us = s->stall_ticks * tick_ms * 1000,
        .chosen = suffer,
        .arg = c,
    });
    if (world_repeats())
        c->story = NULL; // a repeated run's log is never shown
}

void search_stop(struct cluster *c)
{
    world_offer(NULL);
    cluster_log_as(c, FACT_DETAIL, "no more faults");
    free(c->searched);
    c->searched = NULL;
}

void cluster_search_end(struct cluster *c)
{
    search_stop(c);
    thread_join(c->resumer);
    for (int i = 0; i < c->count; i++) {
        struct member *m = &c->members[i];
        resume(c, m);
        if (m->role != NULL && m->home == i && m->state == MEMBER_ENDED &&
            may_restart(m))
            restart(c, m);
    }
    while (clock_now_ms() < world_faults_last_until_ms())
        cluster_step(c);
}
