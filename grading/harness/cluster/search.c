// search.c - crashes and pauses nodes on behalf of a systematic search.
//
// A search (grading/search.h) runs a small simulated test once for each
// combination of a few faults. The test marks where these faults may occur:
//
//     cluster_search_begin(c, &spec);  // tells the simulation what is allowed
//     kv_append(c, "c1", "k", "1");    // in one of the runs, s1 crashes here
//     cluster_search_end(c);           // s1 restarts, if it may
//
// The simulation chooses the faults (common/runtime/sim/plan.h). It loses
// messages and stalls threads by itself. To crash or pause a node, it calls
// inject_node_fault, so that the harness logs the fault and keeps track of the
// node as if the test had injected it.
//
// A `struct member` is a node of the test. The flags in its `role->allows` are
// the fault model: the faults that the lab must survive in such a node.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/harness/cluster/cluster_private.h"
#include "grading/search.h"

enum {
    OVERTAKEN_US = 3000, // the delay that lets other messages overtake one
};

// Returns whether a search may crash or pause the node. A node has no role
// until the test has started it.
static bool is_searched(const struct member *m)
{
    return m->role != NULL && !m->role->is_unsearched;
}

static bool may_restart(const struct member *m)
{
    return (m->role->allows & (ALLOW_RESTART | ALLOW_RESTART_EMPTY)) != 0;
}

// Restarts a node that has ended, with its disk if the fault model allows that.
static void restart(struct cluster *c, struct member *m)
{
    m->returns = false; // no restart is pending any more
    cluster_restart(c, m->name,
                    (m->role->allows & ALLOW_RESTART) != 0 ? DISK_KEPT
                                                           : DISK_LOST);
}

// The simulation calls this, in a thread of the node, when it has chosen to
// pause the node for `ms` (PLAN_PAUSE), to crash it (PLAN_CRASH), or to crash
// and restart it (PLAN_RESTART). A crash happens when this function returns, so
// the restart is left to the test's thread.
static void inject_node_fault(void *cluster, enum plan_kind what,
                              const char *name, int64_t ms)
{
    struct cluster *c = cluster;
    struct member *m = cluster_member(c, name);
    if (what == PLAN_PAUSE) {
        cluster_pause(c, name);
        m->resume_ms = clock_now_ms() + ms;
        return;
    }
    cluster_log_fault(c, "crash %s", name);
    // `returns` asks search_restart_crashed to restart the node.
    m->returns = what == PLAN_RESTART;
    cluster_notice(c); // wakes the test's thread
}

// Resumes the node if the search has paused it and the test has not killed it.
// `resume_ms` is the end of such a pause, or 0 if there is none.
static void resume(struct cluster *c, struct member *m)
{
    if (m->resume_ms > 0 && m->state != MEMBER_ENDED)
        cluster_resume(c, m->name);
    m->resume_ms = 0;
}

// Resumes each paused node when its time is up. This needs a thread of its own,
// since the test may be waiting for the paused node.
static void resume_when_due(void *cluster)
{
    struct cluster *c = cluster;
    // c->searched is set for as long as faults may occur.
    while (c->searched != NULL) { // ends: cluster_search_end
        for (int i = 0; i < c->count; i++)
            if (clock_now_ms() >= c->members[i].resume_ms)
                resume(c, &c->members[i]);
        clock_sleep_ms(cluster_tick_ms());
    }
}

// Restarts the crashed nodes for which the search has chosen a restart. The
// test's thread calls this whenever it polls the nodes.
void search_restart_crashed(struct cluster *c)
{
    for (int i = 0; i < c->count; i++)
        if (c->members[i].returns && c->members[i].state == MEMBER_ENDED)
            restart(c, &c->members[i]);
}

// Returns the names of the nodes that may crash, separated by spaces. The
// caller frees the string.
static char *list_crashable_nodes(struct cluster *c)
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

// Returns whether the fault model allows any node of the search to restart.
static bool any_may_restart(const struct cluster *c)
{
    for (int i = 0; i < c->count; i++)
        if (is_searched(&c->members[i]) && may_restart(&c->members[i]))
            return true;
    return false;
}

// --- The search ------------------------------------------------------------

// Lets the simulation inject the faults of `spec`, until cluster_search_end.
void cluster_search_begin(struct cluster *c, const struct cluster_search *spec)
{
    cluster_log_as(c, FACT_DETAIL, "from here on faults may occur");
    // A search makes very many runs, so `looks_less` makes the test poll its
    // nodes less often. The sleep between two polls starts at `nap_ms`, and
    // doubles while nothing happens.
    c->looks_less = world_is_simulated();
    c->nap_ms = 1;
    c->searched = list_crashable_nodes(c);
    if (thread_start("resumer", resume_when_due, c, &c->resumer) != ERR_OK)
        cluster_fail(c, "cannot start a thread for the search");
    int64_t tick_ms = cluster_tick_ms();
    world_offer(&(struct world_offers){
        .nodes = c->searched,
        .spared = spec->spared,
        .crashes = spec->crashes == CRASHES_ANY,
        .restarts = spec->crashes != CRASHES_NONE && any_may_restart(c),
        .pause_ms = {spec->pause_ticks[0] * tick_ms,
                     spec->pause_ticks[1] * tick_ms},
        .late_ms = spec->late_ticks * tick_ms,
        .overtaken_us = OVERTAKEN_US,
        .stall_us = spec->stall_ticks * tick_ms * 1000,
        .chosen = inject_node_fault,
        .arg = c,
    });
    // To save time, a search starts most runs from a snapshot of the process.
    // Their event logs are never shown, so stop writing the log (`story`).
    if (world_repeats())
        c->story = NULL;
}

// Allows no further faults. Those that have begun stay in effect.
void search_stop(struct cluster *c)
{
    world_offer(NULL);
    cluster_log_as(c, FACT_DETAIL, "no more faults");
    free(c->searched);
    c->searched = NULL;
}

// Allows no further faults, and resumes and restarts the nodes. Then waits
// until all late requests have arrived and all stalled threads have continued.
void cluster_search_end(struct cluster *c)
{
    search_stop(c);
    thread_join(c->resumer);
    for (int i = 0; i < c->count; i++) {
        struct member *m = &c->members[i];
        resume(c, m);
        // Nodes may share a process. Only its owner, their `home`, restarts it.
        bool owns_process = m->role != NULL && m->home == i;
        if (owns_process && m->state == MEMBER_ENDED && may_restart(m))
            restart(c, m);
    }
    while (clock_now_ms() < world_faults_last_until_ms())
        cluster_step(c);
}
