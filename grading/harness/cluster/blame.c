// blame.c - declares what the end of a node means for the test's finding.
//
// A node that was ended from outside spoils the run, whatever the test notices
// first. So each path to a failure looks for such a node.
#include <signal.h>
#include <stdlib.h>

#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/world.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/cluster/cluster_private.h"
#include "grading/harness/cluster/sandbox_entry.h"

// On order, in its last life.
bool member_has_crashed(struct cluster *c, const struct member *home)
{
    bool crashed = false;
    for (int i = 0; i < c->count; i++) {
        const struct member *m = &c->members[i];
        if (m->role == NULL || m->home != home->number)
            continue;
        struct count_life life = member_life(c, m);
        crashed = crashed || life.crashed > m->crashed;
    }
    return crashed;
}

// Whether a signal has asked the process of `m` to end. It may still be
// running.
static bool is_interrupted(struct cluster *c, const struct member *m)
{
    char *path = cluster_path(c, "cnt/%s", m->name);
    struct count_page *page = NULL;
    int signal = 0;
    if (count_page_view(path, false, &page) == ERR_OK)
        signal = atomic_load(count_interrupt(page));
    count_page_close(page);
    free(path);
    return signal != 0 && finding_of_signal(signal) == FINDING_KILLED;
}

static enum finding finding_of(struct cluster *c, const struct member *home,
                               struct process_end end)
{
    if (end.exited && end.code == INSIDE_FAILED && sandbox_is_on())
        return FINDING_EXHAUSTED;
    if (!home->is_terminated && is_interrupted(c, home))
        return FINDING_KILLED;
    if (end.exited)
        return status_is_from_outside(end.code) ? FINDING_KILLED
                                                : FINDING_CRASHED;
    if (end.signal == SIGKILL &&
        (member_has_crashed(c, home) || watchdog_culprit(c, NULL) == home))
        return FINDING_CRASHED;
    return finding_of_signal(end.signal);
}

void blame_end(struct cluster *c, const struct member *home,
               struct process_end end)
{
    if (world_is_simulated()) // nothing there comes from outside
        return;
    enum finding finding = finding_of(c, home, end);
    if (finding != FINDING_CRASHED) // the test may have expected a crash
        trial_declare(finding);
}

void blame_outside(struct cluster *c)
{
    for (int i = 0; i < c->count && !world_is_simulated(); i++) {
        const struct member *m = &c->members[i];
        const struct member *home = home_of(c, m);
        if (m->role == NULL || home->state != MEMBER_RUNS ||
            home->is_terminated)
            continue;
        if (is_interrupted(c, m))
            trial_declare(FINDING_KILLED);
        struct process_end end;
        int64_t deadline_ms = clock_now_ms() + END_TICKS * cluster_tick_ms();
        if (m != home || !process_is_leaving(home->process) ||
            process_wait(home->process, deadline_ms, &end) != ERR_OK)
            continue;
        c->has_reaped = true;
        blame_end(c, home, end);
    }
}
