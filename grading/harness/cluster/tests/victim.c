#include "grading/harness/cluster/tests/victim.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/rpc/node.h"
#include "common/rpc/server.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/unsolved.h"
#include "grading/harness/cluster/tests/victim.pb-c.h"

enum {
    NAMES_MAX = 4,
    LOOK_MS = 2,
    LATE_MS = 2200,
    BLOCK = 1 << 20, // bytes
};

static void victim_ping(Victim__Victim_Service *, const Victim__Nothing *,
                        Victim__Nothing_Closure reply, void *call)
{
    Victim__Nothing answer = VICTIM__NOTHING__INIT;
    reply(&answer, call);
}

static void victim_wait(Victim__Victim_Service *, const Victim__Nothing *,
                        Victim__Nothing_Closure, [[maybe_unused]] void *call)
{
    while (process_interrupted() == 0)
        clock_sleep_ms(LOOK_MS);
}

static void victim_solve(Victim__Victim_Service *, const Victim__Nothing *,
                         Victim__Nothing_Closure, [[maybe_unused]] void *call)
{
    not_implemented("9z victim_solve");
}

static Victim__Victim_Service service = VICTIM__VICTIM__INIT(victim_);

// False if the file is there already, or cannot be written.
static bool create_log(const char *folder, const char *name)
{
    char *path = xasprintf("%s/%s", folder, name);
    FILE *file = fopen(path, "wxe");
    free(path);
    return file != NULL && fclose(file) == 0;
}

static bool create_logs(void)
{
    return create_log(".", "log") && create_log(getenv("HOME"), "home.log");
}

static void note_pid(const char *name)
{
    char *path = xasprintf("files/%s.pid", name);
    FILE *file = fopen(path, "we");
    if (file != NULL) {
        fprintf(file, "%d\n", (int)getpid());
        fclose(file);
    }
    free(path);
}

static void spawn_daemon(void)
{
    pid_t child = fork();
    if (child != 0) {
        while (getpgid(child) != child) // else it would die with our group
            clock_sleep_ms(1);
        return;
    }
    setsid();
    close_range(0, ~0U, 0);
    pause();
    _exit(0);
}

// A test expects its name in a stack, also in an optimized build.
__attribute__((noinline)) static void compute(void)
{
    volatile bool is_busy = true;
    while (is_busy) // ends: the harness kills the node
        continue;
}

static void *volatile last_block; // the compiler must not remove the allocation

static void allocate(void)
{
    for (;;) // ends: the harness kills the node
        last_block = memset(xmalloc(BLOCK), 1, BLOCK);
}

static void print(void)
{
    static const char block[BLOCK];
    while (process_interrupted() == 0)
        if (write(STDOUT_FILENO, block, sizeof block) < 0)
            abort();
}

// What it does once it is up; returns the status, or -1: nothing yet.
static int misbehave(const char *command)
{
    if (strcmp(command, "ends") == 0)
        return 3;
    if (strcmp(command, "late") == 0) {
        clock_sleep_ms(LATE_MS);
        return 0;
    }
    if (strcmp(command, "dies") == 0)
        abort();
    if (strcmp(command, "killed") == 0)
        raise(SIGKILL);
    if (strcmp(command, "cancelled") == 0)
        raise(SIGTERM);
    if (strcmp(command, "spins") == 0)
        compute();
    if (strcmp(command, "grows") == 0)
        allocate();
    if (strcmp(command, "babbles") == 0)
        print();
    if (strcmp(command, "litters") == 0 && !create_logs())
        return 1;
    if (strcmp(command, "hoards") == 0 && !create_log(getenv("TMPDIR"), "log"))
        return 1;
    if (strcmp(command, "spawns") == 0)
        spawn_daemon();
    if (strcmp(command, "orphans") == 0)
        return system("p=$(true & echo $!); while kill -0 $p; do :; done");
    if (strcmp(command, "unsolved") == 0)
        not_implemented("9z victim");
    if (strcmp(command, "idles") == 0)
        not_yet("9z victim");
    return -1;
}

// A test expects its name in a stack, also in an optimized build.
__attribute__((noinline)) static void wait_for_signal(const char *command)
{
    while (process_interrupted() == 0 || strcmp(command, "deaf") == 0)
        clock_sleep_ms(LOOK_MS);
}

static int serve(const char *command, const char *name, bool control_only)
{
    struct node *node = NULL;
    struct rpc_server *server = NULL;
    struct rpc_server *control = NULL;
    ProtobufCService *services[] = {&service.base};
    int err = node_open(".", name, true, &node);
    if (err != ERR_OK)
        return 2;
    char *path = node_control_path(node);
    err = rpc_server_start(node, path, services, 1, &control);
    free(path);
    if (err == ERR_OK && !control_only)
        err = rpc_server_start(node, NULL, services, 1, &server);
    int status = err == ERR_OK ? misbehave(command) : 2;
    if (status < 0) {
        wait_for_signal(command);
        status = strcmp(command, "fails") == 0 ? 9 : 0;
        if (strcmp(command, "stops") == 0)
            status = 128 + process_interrupted();
        if (strcmp(command, "clings") == 0)
            _exit(0);
    }
    node_cancel(node);
    rpc_server_stop(server);
    rpc_server_stop(control);
    node_close(node);
    return status;
}

int victim_main(int argc, char **argv)
{
    if (argc < 6 || strcmp(argv[2], "--cluster") != 0)
        return 2;
    process_interrupted(); // from now on SIGTERM is noted
    note_pid(argv[5]);
    return serve(argv[1], argv[5], strcmp(argv[1], "clerks") == 0);
}
