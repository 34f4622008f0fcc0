// sandbox.c - the harness's side of per-node sandboxes (LAB_SANDBOX).
//
// A node remains the harness's child, so signals, exit status, memory readings
// and gdb work as without a sandbox. It starts in a new pid namespace, whose
// first process, the keeper, is also the harness's child. When the keeper
// exits, the kernel kills all processes left in the namespace before it reports
// the exit. The node's process sets up the rest of its sandbox before it
// executes the node's program (sandbox_entry.c).
#include <errno.h>
#include <inttypes.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/cluster/cluster_private.h"
#include "grading/harness/cluster/sandbox_entry.h"

enum {
    GRACE_TICKS = 20,  // for the node's children to exit
    KEEPER_TICKS = 60, // for the keeper to respond
};

bool sandbox_is_on(void)
{
    return !world_is_simulated() && setting("LAB_SANDBOX") != NULL;
}

// --- Starting --------------------------------------------------------------

struct start {
    const struct process_spec *keeper;
    const struct process_spec *node;
    struct process **keeper_out;
    struct process **node_out;
    int err;
};

// Runs in its own thread because unshare cannot be undone: every process that
// the thread starts afterward is in the new pid namespace.
static void start_both(void *arg)
{
    struct start *s = arg;
    if (unshare(CLONE_NEWPID) != 0) {
        s->err = err_from_errno(errno);
        return;
    }
    s->err = process_spawn(s->keeper, s->keeper_out);
    if (s->err == ERR_OK)
        s->err = process_spawn(s->node, s->node_out);
}

// Returns the names of all nodes in `home`'s process, as in "c1,c2". Owned.
static char *names_at(struct cluster *c, const struct member *home)
{
    char *names = xstrdup(home->name);
    for (int i = 0; i < c->count; i++) {
        const struct member *m = &c->members[i];
        if (m == home || m->role == NULL || m->home != home->number)
            continue;
        char *more = xasprintf("%s,%s", names, m->name);
        free(names);
        names = more;
    }
    return names;
}

// Each node has its own uid, which stays the same across restarts.
static char *user_of(struct cluster *c, const struct member *home)
{
    char *end = NULL;
    unsigned long first = strtoul(setting("LAB_SANDBOX"), &end, 10);
    if (*end != '\0')
        cluster_fail(c, "LAB_SANDBOX is \"%s\": expected a numeric user ID",
                     setting("LAB_SANDBOX"));
    return xasprintf("%lu",
                     first == 0 ? 0 : first + (unsigned long)home->number);
}

char *sandbox_folder(const struct member *home, unsigned life)
{
    return xasprintf("box/%s.%u", home->name, life);
}

int sandbox_spawn(struct cluster *c, struct member *home,
                  const struct process_spec *spec, struct process **out)
{
    if (access(spec->argv[0], X_OK) != 0)
        return err_from_errno(errno);
    char *own = process_own_path();
    char *user = user_of(c, home);
    char *names = names_at(c, home);
    char *box = sandbox_folder(home, home->lives);
    const char *argv[ARGUMENTS_MAX + INSIDE_ARGUMENTS] = {
        own,   INSIDE_NODE,
        user,  box,
        names, (home->role->allows & ALLOW_FILES) != 0 ? "files" : ""};
    for (size_t i = 0; spec->argv[i] != NULL; i++)
        argv[i + INSIDE_ARGUMENTS] = spec->argv[i];
    struct process_spec node = *spec;
    node.argv = argv;
    node.survives = true; // outlives the starting thread, but not the keeper

    char *grace = xasprintf("%d", (int)(GRACE_TICKS * cluster_tick_ms()));
    const char *keeper_argv[] = {own, INSIDE_KEEPER, grace, NULL};
    struct process_spec keeper = {.argv = keeper_argv, .survives = true};
    struct start start = {&keeper, &node, &home->keeper, out, ERR_OK};
    struct thread *thread = NULL;
    int err = thread_start("sandbox", start_both, &start, &thread);
    if (err == ERR_OK)
        thread_join(thread);
    free(grace);
    free(box);
    free(names);
    free(user);
    free(own);
    return err != ERR_OK ? err : start.err;
}

// --- Pausing ---------------------------------------------------------------

static bool is_called(const struct process *keeper, const char *name)
{
    char path[32];
    char text[32] = "";
    snprintf(path, sizeof path, "/proc/%" PRId64 "/comm", process_id(keeper));
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return true; // the keeper and its namespace are gone
    if (fgets(text, sizeof text, file) != NULL)
        text[strcspn(text, "\n")] = '\0';
    fclose(file);
    return strcmp(text, name) == 0;
}

// Waits until the keeper's process name is `name`. With NULL, waits until the
// keeper accepts signals; earlier signals would be lost.
static void await_keeper(struct cluster *c, const struct member *home,
                         const char *name)
{
    int64_t give_up_ms = clock_now_ms() + KEEPER_TICKS * cluster_tick_ms();
    while (name != NULL ? !is_called(home->keeper, name)
                        : !is_called(home->keeper, INSIDE_RESUMED) &&
                              !is_called(home->keeper, INSIDE_PAUSED)) {
        if (clock_now_ms() > give_up_ms) {
            trial_waited_outside();
            cluster_fail(c, "the sandbox of %s does not respond", home->name);
        }
        clock_sleep_ms(1);
    }
}

void sandbox_set_paused(struct cluster *c, const struct member *home,
                        bool paused)
{
    if (home->keeper == NULL)
        return;
    await_keeper(c, home, NULL);
    kill((pid_t)process_id(home->keeper),
         paused ? INSIDE_PAUSE : INSIDE_RESUME);
    await_keeper(c, home, paused ? INSIDE_PAUSED : INSIDE_RESUMED);
}

// --- Ending ----------------------------------------------------------------

void sandbox_close(struct cluster *c, struct member *home, bool in_order)
{
    if (home->keeper == NULL)
        return;
    struct process_end end = {0};
    int64_t give_up_ms = clock_now_ms() + KEEPER_TICKS * cluster_tick_ms();
    if (in_order)
        process_terminate(home->keeper);
    if (!in_order || process_wait(home->keeper, give_up_ms, &end) != ERR_OK)
        process_kill(home->keeper);
    process_free(home->keeper);
    home->keeper = NULL;
    if (in_order && end.exited && end.code == INSIDE_LEFT)
        cluster_fail(c, "%s has left processes running", home->name);
}
