// What RPC costs: a call, a gather and many callers, each against the same
// traffic on bare Unix sockets.
//
// Path check, dice and trace are on: each node has its pages and a rule that
// rolls all dice and never loses anything.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/rpc/counters.h"
#include "common/rpc/faults.h"
#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/thread.h"
#include "grading/staff/bench/bare.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/echo.h"

enum {
    SERVERS = 4,
    CALLS = 4000, // in one measurement
    CALLERS = 16,
    TIMEOUT_MS = 10000,
};

static const char *const names[] = {"s1", "s2", "s3", "s4", "c1"};

struct world {
    char *folder;
    struct process *servers[SERVERS];
    struct node *node;
    int to_each[SERVERS]; // connections to as many bare servers
    int to_one[CALLERS];  // and to one more
};

// --- The world ------------------------------------------------------------

static void make_pages(const char *folder)
{
    const char *parts[] = {"", "/ctl", "/cnt", "/sock"};
    for (size_t i = 1; i < sizeof parts / sizeof *parts; i++) {
        char *path = xasprintf("%s%s", folder, parts[i]);
        bench_check(mkdir(path, 0700) == 0, path);
        free(path);
    }
    for (int i = 0; i < SERVERS + 1; i++) {
        struct fault_page *faults;
        struct count_page *counts;
        char *ctl = xasprintf("%s/ctl/%s", folder, names[i]);
        char *cnt = xasprintf("%s/cnt/%s", folder, names[i]);
        bench_check(fault_page_create(ctl, 7, names, SERVERS + 1, i, &faults) ==
                        ERR_OK,
                    ctl);
        bench_check(count_page_create(cnt, &counts) == ERR_OK, cnt);
        struct fault_rule all = {.source = FAULT_ANYBODY};
        bench_check(fault_add_rule(faults, &all) == ERR_OK, "fault_add_rule");
        fault_page_close(faults);
        count_page_close(counts);
        free(ctl);
        free(cnt);
    }
}

static void wait_ready(struct world *w)
{
    for (int i = 0; i < SERVERS; i++) {
        char *path = node_peer_path(w->node, names[i]);
        int64_t deadline_ms = clock_now_ms() + TIMEOUT_MS;
        while (access(path, F_OK) != 0 && clock_now_ms() < deadline_ms)
            clock_sleep_ms(1);
        free(path);
        while (!bench_echo(w->node, names[i]) && clock_now_ms() < deadline_ms)
            clock_sleep_ms(1);
    }
}

static void world_start(struct world *w, enum bench_mode mode)
{
    const char *tmp = getenv("TMPDIR");
    w->folder = xasprintf("%s/bench-XXXXXX", tmp == NULL ? "/tmp" : tmp);
    bench_check(mkdtemp(w->folder) != NULL, "mkdtemp");
    make_pages(w->folder);
    for (int i = 0; i < SERVERS; i++)
        bare_start(mode, &w->to_each[i], 1);
    bare_start(mode, w->to_one, CALLERS);
    char *self = process_own_path();
    bench_pin_server(mode);
    for (int i = 0; i < SERVERS; i++) {
        const char *argv[] = {self, "serve", w->folder, names[i], NULL};
        struct process_spec spec = {.argv = argv};
        bench_check(process_spawn(&spec, &w->servers[i]) == ERR_OK, "spawn");
    }
    bench_pin_caller(mode);
    free(self);
    bench_check(node_open(w->folder, "c1", true, &w->node) == ERR_OK,
                "node_open");
    wait_ready(w);
}

static void world_stop(struct world *w)
{
    node_close(w->node);
    for (int i = 0; i < SERVERS; i++)
        process_free(w->servers[i]);
    bench_remove(w->folder);
    free(w->folder);
}

// --- What is measured -----------------------------------------------------

static double per_call_us(int64_t start_ns, int calls)
{
    return (double)(clock_now_ns() - start_ns) / 1e3 / calls;
}

static double calls_us(void *arg)
{
    struct world *w = arg;
    int64_t start_ns = clock_now_ns();
    for (int i = 0; i < CALLS; i++)
        bench_check(bench_echo(w->node, "s1"), "a call");
    return per_call_us(start_ns, CALLS);
}

static double bare_us(const struct world *w, int servers)
{
    int64_t start_ns = clock_now_ns();
    for (int i = 0; i < CALLS / servers; i++)
        bare_gather(w->to_each, servers);
    return per_call_us(start_ns, CALLS / servers);
}

static double bare_calls_us(void *arg)
{
    return bare_us(arg, 1);
}

// The floor of a call: only a stat() before it shows that a socket was deleted.
static double floor_calls_us(void *arg)
{
    const struct world *w = arg;
    char *path = node_peer_path(w->node, "s1");
    int64_t start_ns = clock_now_ns();
    for (int i = 0; i < CALLS; i++) {
        struct stat st;
        bench_check(stat(path, &st) == 0, path);
        bare_gather(w->to_each, 1);
    }
    double us = per_call_us(start_ns, CALLS);
    free(path);
    return us;
}

static double bare_gathers_us(void *arg)
{
    return bare_us(arg, SERVERS);
}

static bool count_good(void *arg, [[maybe_unused]] size_t i,
                       struct rpc_answer *answer)
{
    *(int *)arg += answer->outcome == RPC_OK;
    return true;
}

static double gathers_us(void *arg)
{
    struct world *w = arg;
    Bench__Blob blob = bench_blob();
    int64_t start_ns = clock_now_ns();
    for (int i = 0; i < CALLS / SERVERS; i++) {
        int good = 0;
        rpc_gather(w->node, names, SERVERS, &bench_echo_method, &blob.base,
                   clock_now_ms() + TIMEOUT_MS, count_good, &good);
        bench_check(good == SERVERS, "a gather");
    }
    return per_call_us(start_ns, CALLS / SERVERS);
}

struct caller {
    struct node *node;
    const int *bare; // or NULL
};

static void caller_main(void *arg)
{
    struct caller *c = arg;
    for (int i = 0; i < CALLS / CALLERS; i++) {
        if (c->bare != NULL)
            bare_gather(c->bare, 1);
        else
            bench_check(bench_echo(c->node, "s1"), "a call");
    }
}

static double run_callers_us(struct world *w, bool bare)
{
    struct caller c[CALLERS];
    struct thread *threads[CALLERS];
    int64_t start_ns = clock_now_ns();
    for (int i = 0; i < CALLERS; i++) {
        c[i] = (struct caller){w->node, bare ? &w->to_one[i] : NULL};
        bench_check(thread_start("caller", caller_main, &c[i], &threads[i]) ==
                        ERR_OK,
                    "thread_start");
    }
    for (int i = 0; i < CALLERS; i++)
        thread_join(threads[i]);
    return per_call_us(start_ns, CALLS);
}

static double callers_us(void *arg)
{
    return run_callers_us(arg, false);
}

static double bare_callers_us(void *arg)
{
    return run_callers_us(arg, true);
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "serve") == 0)
        bench_serve_echo(argv[2], argv[3]);
    enum bench_mode mode = bench_mode_of(argc, argv);
    if (mode == BENCH_FREE)
        return 0; // it would measure the scheduler
    struct world w;
    world_start(&w, mode);
    struct bench all[] = {
        {"rpc: stat + bare sockets / bare sockets", "us", floor_calls_us,
         bare_calls_us, &w, false},
        {"rpc: call of 64 bytes / bare sockets", "us", calls_us, bare_calls_us,
         &w, false},
        {"rpc: gather of 4 / bare sockets", "us", gathers_us, bare_gathers_us,
         &w, false},
        {"rpc: 16 callers / bare sockets", "us", callers_us, bare_callers_us,
         &w, false},
    };
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        bench_run(&all[i], mode);
    world_stop(&w);
    return 0;
}
