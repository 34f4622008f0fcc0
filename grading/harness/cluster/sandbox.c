// sandbox.c - the harness's side of per-node sandboxes (LAB_SANDBOX).
//
// A node remains the harness's child, so signals, exit status, memory readings
// and gdb work as without a sandbox. It starts in a new pid namespace, whose
// first process, the keeper, is also the harness's child. When the keeper
// exits, the kernel kills all processes left in the namespace before it reports
// the exit. The node's process sets up the rest of its sandbox before it
// executes the node's program (sandbox_entry.c).
#include <dirent.h>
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
#include "common/runtime/folder.h"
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

static int spawn_inside(struct cluster *c, struct member *home, const char *box,
                        const struct process_spec *spec, struct process **out)
{
    if (access(spec->argv[0], X_OK) != 0)
        return err_from_errno(errno);
    char *own = process_own_path();
    char *user = user_of(c, home);
    char *names = names_at(c, home);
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
    free(names);
    free(user);
    free(own);
    return err != ERR_OK ? err : start.err;
}

// Links the entries of the test's directory into `box`, except for those that
// only the harness uses.
static int link_entries(const struct cluster *c, const char *box)
{
    DIR *dir = opendir(c->folder);
    if (dir == NULL)
        return err_from_errno(errno);
    int err = ERR_OK;
    for (struct dirent *e = readdir(dir); e != NULL; e = readdir(dir)) {
        const char *name = e->d_name;
        if (name[0] == '.' || strcmp(name, "log") == 0 ||
            strcmp(name, "box") == 0)
            continue;
        char *target = xasprintf("../../%s", name);
        char *link = xasprintf("%s/%s", box, name);
        if (symlink(target, link) != 0)
            err = err_from_errno(errno);
        free(link);
        free(target);
    }
    closedir(dir);
    return err;
}

// Without a sandbox a node works in its box too, so that code which shares or
// keeps state in files fails at home as it does in grading.
static int spawn_outside(struct cluster *c, const char *box,
                         const struct process_spec *spec, struct process **out)
{
    char *folder = folder_absolute(c->folder, box);
    char *variable = xasprintf("HOME=%s", folder);
    const char *env[ARGUMENTS_MAX] = {variable};
    for (size_t i = 0; spec->env[i] != NULL; i++)
        env[i + 1] = spec->env[i];
    struct process_spec node = *spec;
    node.folder = folder;
    node.env = env;
    int err = folder_make(folder);
    if (err == ERR_OK)
        err = link_entries(c, folder);
    if (err == ERR_OK)
        err = process_spawn(&node, out);
    free(variable);
    free(folder);
    return err;
}

int sandbox_spawn(struct cluster *c, struct member *home,
                  const struct process_spec *spec, struct process **out)
{
    if (world_is_simulated())
        return process_spawn(spec, out);
    char *box = xasprintf("box/%s.%u", home->name, home->lives);
    int err = sandbox_is_on() ? spawn_inside(c, home, box, spec, out)
                              : spawn_outside(c, box, spec, out);
    free(box);
    return err;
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
