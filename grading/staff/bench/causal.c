// Compares lab 5's store with lab 3's on Raft: round trips per Put, throughput
// of a partitioned server, and memory and disk use over a million Puts.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/thread.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/echo.h"
#include "grading/staff/bench/rafts.h"
#include "lab5-causal/api.pb-c.h"

enum {
    CALLS = 100,    // in one measurement
    RATE_MS = 3000, // longer than a server waits for a peer
    KEYS = 1000,
    FIRST_PUTS = 100000,
    SAMPLE_PUTS = 100, // between two readings of memory and disk
};

// One of the two stores, with a client that calls server `at`.
struct side {
    struct rafts cluster;
    int at;
    struct store_client client;       // only for Raft
    int64_t (*put_ns)(struct side *); // times one Put; 0 if it failed
    atomic_int puts;
    atomic_bool stop;
};

static const Causal__Reply *call_store(struct side *s, const char *method,
                                       const Causal__Request *request,
                                       struct rpc_answer *answer)
{
    rpc_call(s->cluster.node, rafts_names[s->at],
             &(struct rpc_method){&causal__store__descriptor, method},
             &request->base, clock_now_ms() + BENCH_TIMEOUT_MS, answer);
    const Causal__Reply *r = (const Causal__Reply *)answer->reply;
    return r != NULL && !r->behind && r->refusal[0] == '\0' ? r : NULL;
}

// The Get that provides the context is not timed.
static int64_t causal_put_ns(struct side *s)
{
    char key[16], value[BENCH_BLOB + 1];
    snprintf(key, sizeof key, "k%d", s->puts % KEYS);
    snprintf(value, sizeof value, "%*d", BENCH_BLOB, (int)s->puts);
    Causal__Request request = CAUSAL__REQUEST__INIT;
    request.key = key;
    struct rpc_answer got, put;
    const Causal__Reply *read = call_store(s, "Get", &request, &got);
    if (read == NULL) {
        rpc_answer_release(&got);
        return 0;
    }
    request.value = value;
    request.context = read->context;
    request.session = read->session;
    int64_t begin_ns = clock_now_ns();
    bool done = call_store(s, "Put", &request, &put) != NULL;
    rpc_answer_release(&put);
    rpc_answer_release(&got);
    return done ? clock_now_ns() - begin_ns : 0;
}

static int64_t raft_put_ns(struct side *s)
{
    int64_t begin_ns = clock_now_ns();
    s->client.sequence++;
    return store_put(&s->client) ? clock_now_ns() - begin_ns : 0;
}

static void start_causal(struct side *s, bool slow)
{
    *s = (struct side){.cluster = {.folder = rafts_folder(getenv("TMPDIR")),
                                   .disks = rafts_folder(rafts_memory()),
                                   .program = store_program("lab5")},
                       .put_ns = causal_put_ns};
    struct rafts *r = &s->cluster;
    if (slow) // "": all methods
        store_make_slow(r->folder, rafts_names, RAFTS + 1,
                        (const char *[]){"", NULL});
    bench_check(node_open(r->folder, "c1", true, &r->node) == ERR_OK, "a node");
    int64_t deadline_ms = clock_now_ms() + BENCH_TIMEOUT_MS;
    for (int i = 0; i < RAFTS; i++) {
        char *disk = xasprintf("%s/%d", r->disks, i);
        r->servers[i] = store_spawn(
            (const char *[]){r->program, "kvd", "--cluster", r->folder,
                             "--name", rafts_names[i], "--disk", disk, NULL});
        free(disk);
        for (s->at = i; causal_put_ns(s) == 0; clock_sleep_ms(1))
            bench_check(clock_now_ms() < deadline_ms, "a server's start");
    }
}

static double put_ms(void *side)
{
    struct side *s = side;
    int64_t all_ns = 0;
    for (int i = 0; i < bench_size(CALLS); i++) {
        int64_t ns = s->put_ns(s);
        bench_check(ns > 0, "a Put");
        all_ns += ns;
    }
    return (double)all_ns / 1e6 / bench_size(CALLS);
}

static double echo_ms(void *side)
{
    return store_slow_echo_ms(((struct side *)side)->cluster.node,
                              rafts_names[RAFTS]);
}

static void keep_putting(void *side)
{
    for (struct side *s = side; !s->stop;)
        s->puts += s->put_ns(s) > 0;
}

// To a server, paused peers are the same as a silent partition.
static double puts_a_second(struct side *s, bool cut_off)
{
    for (int i = 1; cut_off && i < RAFTS; i++)
        process_stop(s->cluster.servers[(s->at + i) % RAFTS]);
    s->puts = 0;
    s->stop = false;
    struct thread *client;
    bench_check(thread_start("client", keep_putting, s, &client) == ERR_OK,
                "a thread");
    clock_sleep_ms(bench_size(RATE_MS));
    double rate = s->puts * 1e3 / bench_size(RATE_MS);
    s->stop = true;
    for (int i = 1; cut_off && i < RAFTS; i++)
        process_continue(s->cluster.servers[(s->at + i) % RAFTS]);
    thread_join(client);
    return rate;
}

static void compare(struct side *s, const char *store)
{
    struct process *echo = rafts_start_echo(&s->cluster);
    char name[64];
    snprintf(name, sizeof name, "%s: Put / round trip of 2 ms", store);
    bench_run(&(struct bench){name, "ms", put_ms, echo_ms, s, false},
              BENCH_FREE);
    snprintf(name, sizeof name, "%s: cut off / connected", store);
    double connected = puts_a_second(s, false);
    bench_tell(&(struct bench){.name = name, .unit = "1/s", .at_least = true},
               puts_a_second(s, true), connected);
    process_free(echo);
    rafts_stop(&s->cluster);
}

// Sends Puts to the servers in turn. Journals grow and are trimmed, so this
// reports the sums of each server's peak memory and peak disk use, in MB.
static void put_until(struct side *s, int puts, double peaks[2])
{
    int64_t most[RAFTS][2] = {};
    for (; s->puts < puts; s->puts++) {
        s->at = s->puts % KEYS % RAFTS;
        bench_check(causal_put_ns(s) > 0, "a Put");
        for (int i = 0; s->puts % SAMPLE_PUTS == 0 && i < RAFTS; i++) {
            char *path = xasprintf("%s/%d/deltas", s->cluster.disks, i);
            struct stat journal;
            bench_check(stat(path, &journal) == 0, path);
            free(path);
            int64_t now[] = {process_memory(s->cluster.servers[i]),
                             journal.st_size};
            for (int k = 0; k < 2; k++)
                most[i][k] = now[k] > most[i][k] ? now[k] : most[i][k];
        }
    }
    for (int k = 0; k < 2; k++)
        peaks[k] = (double)(most[0][k] + most[1][k] + most[2][k]) / 1e6;
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "serve") == 0)
        bench_serve_echo(argv[2], argv[3]);
    if (bench_mode_of(argc, argv) != BENCH_FREE)
        return 0;
    struct side s = {.put_ns = raft_put_ns};
    rafts_start(&s.cluster, rafts_memory(), true);
    s.at = rafts_leader(&s.cluster);
    s.client = rafts_client(&s.cluster);
    compare(&s, "lab 3 on Raft");
    start_causal(&s, true);
    compare(&s, "causal");

    const char *names[] = {"causal: memory, 1 M / 0.1 M Puts",
                           "causal: disk, 1 M / 0.1 M Puts"};
    double first[2], last[2];
    start_causal(&s, false);
    put_until(&s, bench_size(FIRST_PUTS), first);
    put_until(&s, bench_size(10 * FIRST_PUTS), last);
    for (int k = 0; k < 2; k++)
        bench_tell(&(struct bench){.name = names[k], .unit = "MB"}, last[k],
                   first[k]);
    rafts_stop(&s.cluster);
    return 0;
}
