// blame.c - decides whether a node's exit is the student's fault or the
// machine's.
//
// Suppose that the kernel's out-of-memory killer ends s1. The test sees only a
// symptom, such as a client's timeout, and that must not cost points. So this
// file finds the real cause, and reports it with trial_declare, which overrides
// the outcome that the test has observed. An exit usually has one of three
// causes:
//
//     FINDING_CRASHED    the student's code crashed or exited
//     FINDING_KILLED     a signal from outside the test ended the node
//     FINDING_EXHAUSTED  the machine could not build the node's sandbox
//
// If the kernel ends a node at its limit of processor time or of file size, the
// finding is FINDING_ENDLESS_LOOP or FINDING_TOO_MUCH_OUTPUT.
//
// nodes.c calls blame_end for each exit that the harness has not caused.
// story.c calls blame_outside before it reports a failure; an assertion of
// Check ends a test without that call.
//
// A `struct member` is a node. Several nodes may share a process, and the
// member that owns the process is their *home*.
#include <signal.h>
#include <stdlib.h>

#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/world.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/cluster/cluster_private.h"
#include "grading/harness/cluster/sandbox_entry.h"

// Returns whether a node in the process of `home` has killed itself because the
// test asked it to, at a *crash point* such as "before the next reply". Each
// node counts these crashes in shared memory. `life.crashed` is the count now,
// and `m->crashed` was the count at the node's latest start.
bool member_has_crashed(struct cluster *c, const struct member *home)
{
    bool crashed = false;
    for (int i = 0; i < c->count; i++) {
        const struct member *m = &c->members[i];
        // A node without a role has never been started.
        if (m->role == NULL || m->home != home->number)
            continue;
        struct count_life life = member_life(c, m);
        crashed = crashed || life.crashed > m->crashed;
    }
    return crashed;
}

// Returns whether the process of `m` has received a signal that asks it to end,
// such as SIGINT after Ctrl-C. The node records the signal in its shared file
// of counters, so this works even while it is still shutting down.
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

// Classifies the exit of the process of `home`.
static enum finding finding_of(struct cluster *c, const struct member *home,
                               struct process_end end)
{
    if (end.exited && end.code == SANDBOX_FAILED && sandbox_is_on())
        return FINDING_EXHAUSTED;
    // `is_terminated` means that the harness itself has sent the SIGTERM.
    if (!home->is_terminated && is_interrupted(c, home))
        return FINDING_KILLED;
    // A node that shuts down after such a signal says so in its exit status.
    if (end.exited)
        return status_is_from_outside(end.code) ? FINDING_KILLED
                                                : FINDING_CRASHED;
    // SIGKILL is not from outside if it came from a crash point, or from the
    // watchdog, which kills a node that exceeds a resource limit.
    if (end.signal == SIGKILL &&
        (member_has_crashed(c, home) || watchdog_culprit(c, NULL) == home))
        return FINDING_CRASHED;
    return finding_of_signal(end.signal);
}

// Declares the finding for an exit that the harness has not caused, unless it
// is an ordinary crash.
void blame_end(struct cluster *c, const struct member *home,
               struct process_end end)
{
    if (world_is_simulated()) // nothing outside can kill a simulated node
        return;
    enum finding finding = finding_of(c, home, end);
    if (finding != FINDING_CRASHED) // the test may have expected a crash
        trial_declare(finding);
}

// Looks for nodes that were interrupted or killed, but whose exits the harness
// has not noticed yet. Waits for each process that is already exiting.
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
        // Each process is waited for once, under its home, and only if its code
        // has already stopped running.
        if (m != home || !process_is_leaving(home->process) ||
            process_wait(home->process, deadline_ms, &end) != ERR_OK)
            continue;
        c->has_reaped = true; // or cluster_watch would overlook this exit
        blame_end(c, home, end);
    }
}
