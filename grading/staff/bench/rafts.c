#include "grading/staff/bench/rafts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/echo.h"

const char *const rafts_names[RAFTS + 1] = {"s1", "s2", "s3", "e1"};

char *rafts_folder(const char *at)
{
    char *path = xasprintf("%s/bench-XXXXXX", at == NULL ? "/tmp" : at);
    bench_check(mkdtemp(path) != NULL, "mkdtemp");
    return path;
}

const char *rafts_memory(void)
{
    const char *memory = getenv("BENCH_MEMORY");
    return memory == NULL ? "/dev/shm" : memory;
}

static bool get_status(struct node *node, const char *name,
                       Raft__RaftStatusReply *out, bool *leads)
{
    struct rpc_method method = {&raft__raft_inspect__descriptor, "Status"};
    Raft__RaftStatusRequest request = RAFT__RAFT_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    rpc_call(node, name, &method, &request.base,
             clock_now_ms() + BENCH_TIMEOUT_MS, &answer);
    bool answered = answer.outcome == RPC_OK;
    if (answered) {
        *out = *(const Raft__RaftStatusReply *)answer.reply;
        *leads = strcmp(out->leader, name) == 0;
        out->leader = NULL; // freed with the answer
    }
    rpc_answer_release(&answer);
    return answered;
}

bool rafts_status(const struct rafts *r, int i, Raft__RaftStatusReply *out)
{
    bool leads;
    return get_status(r->node, rafts_names[i], out, &leads);
}

bool rafts_leads(struct node *node, const char *name)
{
    Raft__RaftStatusReply status;
    bool leads = false;
    return get_status(node, name, &status, &leads) && leads;
}

int rafts_leader(const struct rafts *r)
{
    int64_t deadline_ms = clock_now_ms() + BENCH_TIMEOUT_MS;
    for (int i = 0;; i = (i + 1) % RAFTS) { // ends: at the deadline
        if (r->servers[i] != NULL && rafts_leads(r->node, rafts_names[i]))
            return i;
        bench_check(clock_now_ms() < deadline_ms, "to have a leader");
        clock_sleep_ms(1);
    }
}

void rafts_start_one(struct rafts *r, int i)
{
    char *disk = xasprintf("%s/%s", r->disks, rafts_names[i]);
    char tick[16];
    snprintf(tick, sizeof tick, "%d", RAFTS_TICK_MS);
    r->servers[i] = store_spawn((const char *[]){
        r->program, "kvd", "--cluster", r->folder, "--name", rafts_names[i],
        "--tick", tick, "--log", "raft", "--disk", disk, NULL});
    free(disk);
}

void rafts_start(struct rafts *r, const char *disks, bool slow)
{
    static const char *const methods[] = {"KeyValue.Put", "Raft.AppendEntries",
                                          "Raft.InstallSnapshot", "Ping.Echo",
                                          NULL};
    *r = (struct rafts){.folder = rafts_folder(getenv("TMPDIR")),
                        .disks = rafts_folder(disks),
                        .program = store_program("lab3")};
    if (slow)
        store_make_slow(r->folder, rafts_names, RAFTS + 1, methods);
    for (int i = 0; i < RAFTS; i++)
        rafts_start_one(r, i);
    bench_check(node_open(r->folder, "c1", true, &r->node) == ERR_OK,
                "node_open");
    rafts_leader(r);
}

struct process *rafts_start_echo(const struct rafts *r)
{
    char *self = process_own_path();
    struct process *echo = store_spawn(
        (const char *[]){self, "serve", r->folder, rafts_names[RAFTS], NULL});
    free(self);
    int64_t deadline_ms = clock_now_ms() + BENCH_TIMEOUT_MS;
    while (!bench_echo(r->node, rafts_names[RAFTS]))
        bench_check(clock_now_ms() < deadline_ms, "to have an echo");
    return echo;
}

void rafts_stop(struct rafts *r)
{
    node_close(r->node);
    for (int i = 0; i < RAFTS; i++)
        process_free(r->servers[i]);
    bench_remove(r->folder);
    bench_remove(r->disks);
    free(r->folder);
    free(r->disks);
    free(r->program);
}

struct store_client rafts_client(void *rafts)
{
    struct rafts *r = rafts;
    struct store_client c = {.node = r->node,
                             .session = atomic_fetch_add(&r->clients, 1) + 1};
    snprintf(c.server, sizeof c.server, "%s", rafts_names[rafts_leader(r)]);
    return c;
}
