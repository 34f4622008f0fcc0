// sandbox.c - starts, pauses and ends a node's process inside its own sandbox,
// on behalf of nodes.c.
//
// Each start of a process gets a new working directory, its *box*, below the
// test's directory: box/s1.0 for the first start of s1, then box/s1.1. Unless
// the variable LAB_SANDBOX is set, that is all the isolation there is.
//
// Grading sets LAB_SANDBOX. Each start then creates a new pid namespace, with
// two processes in it:
//
//   1. The *keeper* (sandbox_keeper.c) pauses the others on request. When it
//      exits, the kernel kills everything in the namespace.
//   2. The node's process builds the rest of the sandbox (sandbox_entry.c), and
//      then executes the node's program.
//
// Both are children of the harness, so signals, exit statuses, memory readings
// and gdb work as they do without a sandbox.
//
// A `struct member` is a node of the test. Several nodes may share a process,
// so these functions take `home`, the member that owns the process.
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

// A tick is the harness's unit of waiting, normally 25 ms.
enum {
    GRACE_TICKS = 20,  // the time for the node's children to exit
    KEEPER_TICKS = 60, // the time for the keeper to respond
};

bool sandbox_is_on(void)
{
    return !world_is_simulated() && setting("LAB_SANDBOX") != NULL;
}

// --- Starting --------------------------------------------------------------

// The arguments and the result of start_both.
struct start {
    const struct process_spec *keeper;
    const struct process_spec *node;
    struct process **keeper_out;
    struct process **node_out;
    int err;
};

// Starts the keeper and then the node in a new pid namespace. This runs in a
// thread of its own, because unshare cannot be undone: every process that the
// thread starts afterward is in that namespace.
static void start_both(void *arg)
{
    struct start *start = arg;
    if (unshare(CLONE_NEWPID) != 0) {
        start->err = err_from_errno(errno);
        return;
    }
    start->err = process_spawn(start->keeper, start->keeper_out);
    if (start->err == ERR_OK)
        start->err = process_spawn(start->node, start->node_out);
}

// Returns the names of all nodes in the process of `home`, as in "c1,c2". The
// caller frees the string.
static char *names_in_process(struct cluster *c, const struct member *home)
{
    char *names = xstrdup(home->name);
    for (int i = 0; i < c->count; i++) {
        const struct member *m = &c->members[i];
        // A member without a role has not started yet.
        if (m == home || m->role == NULL || m->home != home->number)
            continue;
        char *longer = xasprintf("%s,%s", names, m->name);
        free(names);
        names = longer;
    }
    return names;
}

// Returns the node's user ID as a string, which the caller frees. The IDs count
// up from the value of LAB_SANDBOX, so each node has its own and keeps it
// across restarts. If that value is 0, all nodes keep the harness's user.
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

// Starts the keeper and the node. Both are this test program, run again with
// arguments that make it run a part of the sandbox instead of its tests:
//
//     TEST-PROGRAM --sandbox-keeper GRACE-MS
//     TEST-PROGRAM --sandbox-node USER BOX NAMES FILES PROGRAM ARGUMENTS...
//
// FILES is "files" if the node may use the test's shared directory files/.
static int spawn_inside(struct cluster *c, struct member *home, const char *box,
                        const struct process_spec *spec, struct process **out)
{
    if (access(spec->argv[0], X_OK) != 0)
        return err_from_errno(errno);
    char *self = process_own_path();
    char *user = user_of(c, home);
    char *names = names_in_process(c, home);
    const char *files = (home->role->allows & ALLOW_FILES) != 0 ? "files" : "";
    const char *argv[ARGUMENTS_MAX + SANDBOX_ARGUMENTS] = {
        self, SANDBOX_NODE, user, box, names, files};
    for (size_t i = 0; spec->argv[i] != NULL; i++)
        argv[i + SANDBOX_ARGUMENTS] = spec->argv[i];
    struct process_spec node = *spec;
    node.argv = argv;
    // A child normally dies with the thread that started it. The thread of
    // start_both ends at once, so both processes must survive it.
    node.survives = true;

    char *grace = xasprintf("%d", (int)(GRACE_TICKS * cluster_tick_ms()));
    const char *keeper_argv[] = {self, SANDBOX_KEEPER, grace, NULL};
    struct process_spec keeper = {.argv = keeper_argv, .survives = true};
    struct start start = {&keeper, &node, &home->keeper, out, ERR_OK};
    struct thread *thread = NULL;
    int err = thread_start("sandbox", start_both, &start, &thread);
    if (err == ERR_OK)
        thread_join(thread);
    free(grace);
    free(names);
    free(user);
    free(self);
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
    for (struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        const char *name = entry->d_name;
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

// Starts the node in its box, but without a sandbox. Code that shares or keeps
// state in ordinary files then fails on the student's machine as it would in
// grading.
static int spawn_outside(struct cluster *c, const char *box,
                         const struct process_spec *spec, struct process **out)
{
    char *directory = folder_absolute(c->folder, box);
    char *home_variable = xasprintf("HOME=%s", directory);
    const char *env[ARGUMENTS_MAX] = {home_variable};
    for (size_t i = 0; spec->env[i] != NULL; i++)
        env[i + 1] = spec->env[i];
    struct process_spec node = *spec;
    node.folder = directory;
    node.env = env;
    int err = folder_make(directory);
    if (err == ERR_OK)
        err = link_entries(c, directory);
    if (err == ERR_OK)
        err = process_spawn(&node, out);
    free(home_variable);
    free(directory);
    return err;
}

// Starts the process that `spec` describes, and stores it in *out. Returns
// ERR_OK or an error. A sandbox, if there is one, lasts until sandbox_close.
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

// Returns whether the keeper is in this state, which it reports by changing its
// process name. A keeper that is gone from /proc is in every state.
static bool keeper_is(const struct process *keeper, const char *state)
{
    char path[32];
    char name[32] = "";
    snprintf(path, sizeof path, "/proc/%" PRId64 "/comm", process_id(keeper));
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return true;
    if (fgets(name, sizeof name, file) != NULL)
        name[strcspn(name, "\n")] = '\0';
    fclose(file);
    return strcmp(name, state) == 0;
}

// Waits until the keeper is in one of two states, which may be the same.
static void await_keeper(struct cluster *c, const struct member *home,
                         const char *state, const char *other_state)
{
    int64_t deadline_ms = clock_now_ms() + KEEPER_TICKS * cluster_tick_ms();
    while (!keeper_is(home->keeper, state) &&
           !keeper_is(home->keeper, other_state)) {
        if (clock_now_ms() > deadline_ms) {
            // This marks the failure as a timeout that a slow machine may have
            // caused.
            trial_waited_outside();
            cluster_fail(c, "the sandbox of %s does not respond", home->name);
        }
        clock_sleep_ms(1);
    }
}

// Stops or continues all processes in the node's sandbox, even those that have
// left its process group. Does nothing without a sandbox.
void sandbox_set_paused(struct cluster *c, const struct member *home,
                        bool paused)
{
    if (home->keeper == NULL)
        return;
    // A signal would be lost if the keeper has not reported any state yet.
    await_keeper(c, home, KEEPER_RESUMED, KEEPER_PAUSED);
    kill((pid_t)process_id(home->keeper),
         paused ? KEEPER_PAUSE : KEEPER_RESUME);
    const char *state = paused ? KEEPER_PAUSED : KEEPER_RESUMED;
    await_keeper(c, home, state, state);
}

// --- Ending ----------------------------------------------------------------

// Ends the sandbox, and all processes in it, after the node has been reaped.
// `in_order` means that the node has exited by itself, and not by a signal. Its
// children then get a moment to exit too, and the test fails if any remains.
void sandbox_close(struct cluster *c, struct member *home, bool in_order)
{
    if (home->keeper == NULL)
        return;
    struct process_end end = {};
    int64_t deadline_ms = clock_now_ms() + KEEPER_TICKS * cluster_tick_ms();
    if (in_order)
        process_terminate(home->keeper);
    if (!in_order || process_wait(home->keeper, deadline_ms, &end) != ERR_OK)
        process_kill(home->keeper);
    process_free(home->keeper);
    home->keeper = NULL;
    if (in_order && end.exited && end.code == KEEPER_FOUND_PROCESSES)
        cluster_fail(c, "%s has left processes running", home->name);
}
