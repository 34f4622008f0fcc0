// in_gdb.c - runs a node under gdb, in the user's terminal.
//
// Quitting gdb kills the node. Time limits are long under gdb, so the test
// would keep running without it. A thread therefore waits for gdb to exit and
// then ends the test program; run-tests cleans up.
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/err.h"
#include "common/runtime/thread.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/cluster/cluster_private.h"

struct watch {
    const struct member *home;
    id_t gdb; // a copy: the test frees home->process while the thread runs
    struct thread *thread;
};

static struct watch watch;

bool is_in_gdb(const struct member *home)
{
    const char *name = setting("UNIT_GDB");
    return name != NULL && strcmp(name, home->name) == 0;
}

void find_gdb_node(struct cluster *c)
{
    const char *name = setting("UNIT_GDB");
    char names[512] = "";
    size_t size = 0;
    for (int i = 0; i < c->count; i++) {
        if (name == NULL || strcmp(name, c->members[i].name) == 0)
            return;
        if (size < sizeof names)
            size += (size_t)snprintf(names + size, sizeof names - size, " %s",
                                     c->members[i].name);
    }
    if (name != NULL)
        cluster_fail(c, "NODE=%s: no such node; this test has%s", name, names);
}

void leave_with_gdb(void)
{
    printf("gdb has exited, so the test was stopped\n");
    fflush(stdout);
    _exit(0);
}

// Does not reap gdb: the harness does, and may already have (ECHILD). A test
// whose node was killed by gdb can fail before gdb itself exits.
static void wait_for_gdb(void *arg)
{
    const struct watch *w = arg;
    siginfo_t info = {0};
    int err = -1;
    do
        err = waitid(P_PID, w->gdb, &info, WEXITED | WNOWAIT);
    while (err != 0 && errno == EINTR);
    bool ended = err == 0 ? info.si_code == CLD_EXITED : errno == ECHILD;
    if (ended && !w->home->told)
        leave_with_gdb();
}

// SIGTERM would work, but gdb complains about it while the node is running.
void end_gdb(const struct member *home)
{
    kill((pid_t)process_id(home->process), SIGHUP);
}

int spawn_in_gdb(const struct member *home, struct process **out)
{
    // env searches PATH; process_spawn does not.
    const char *argv[ARGUMENTS_MAX + 5] = {"/usr/bin/env", "gdb", "-q",
                                           "--args"};
    for (size_t i = 0; home->argv[i] != NULL; i++)
        argv[i + 4] = home->argv[i];
    struct process_spec spec = {.argv = argv, .foreground = true};
    return process_spawn(&spec, out);
}

void unwatch_gdb(void)
{
    thread_join(watch.thread);
    watch.thread = NULL;
}

void watch_gdb(const struct member *home)
{
    watch = (struct watch){home, (id_t)process_id(home->process), NULL};
    if (thread_start("gdb", wait_for_gdb, &watch, &watch.thread) != ERR_OK)
        watch.thread = NULL;
}
