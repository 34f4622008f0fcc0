// Measures lab 3's store on Raft: a Put's latency in round trips; memory and
// disk use while one of three servers is down for ten million Puts; and the
// time that this server needs to catch up.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/echo.h"
#include "grading/staff/bench/rafts.h"

enum {
    DOWN = 2, // the index of the stopped server
    PHASES = 10,
    CLIENTS = 50,
    PUTS = 1000 * 1000, // in each phase
    SAMPLE_MS = 20,
    OUTAGE_MS = 400, // long enough for several snapshots
    // Catching up under load:
    BIG = 100 * 1000, // bytes of a value
    BIG_KEYS = 40,
    WRITERS = 8,
    CLOSE = 4, // entries behind the leader
};

// --- Calls that take 2 ms --------------------------------------------------

static void bench_slow_calls(void)
{
    struct rafts r;
    rafts_start(&r, rafts_memory(), true);
    struct process *echo = rafts_start_echo(&r);
    store_bench_slow(&(struct store_slow){
        .put = "raft: Put / round trip, calls take 2 ms",
        .many = "raft: 16 clients / one, calls take 2 ms",
        .client = rafts_client,
        .world = &r,
        .node = r.node,
        .echo = rafts_names[RAFTS],
    });
    process_free(echo);
    rafts_stop(&r);
}

// --- A server that is down -------------------------------------------------

// The peak usage of the two running servers, in MB.
struct usage {
    double in_memory, on_disk;
};

static double larger(double a, double b)
{
    return a > b ? a : b;
}

static void sample(const struct rafts *r, struct usage *most)
{
    struct usage now = {0, 0};
    for (int i = 0; i < RAFTS; i++) {
        if (i == DOWN)
            continue;
        struct stat log;
        char *path = xasprintf("%s/%s/raft.log", r->disks, rafts_names[i]);
        bench_check(stat(path, &log) == 0, path);
        free(path);
        now.in_memory += (double)process_memory(r->servers[i]) / 1e6;
        now.on_disk += (double)log.st_size / 1e6;
    }
    most->in_memory = larger(most->in_memory, now.in_memory);
    most->on_disk = larger(most->on_disk, now.on_disk);
}

static void report(const char *what, double value, double first)
{
    char *name = xasprintf("raft, s3 down: %s, 10 M / 1 M Puts", what);
    bench_tell(&(struct bench){.name = name, .unit = "MB"}, value, first);
    free(name);
}

struct outage {
    struct rafts *rafts;
    struct store_client *clients;
};

// Starts s3, waits until it has caught up, and lets it fall behind again.
static double catch_up_ms(void *outage)
{
    const struct outage *o = outage;
    struct rafts *r = o->rafts;
    Raft__RaftStatusReply leader, returned = {};
    int64_t begin_ms = clock_now_ms();
    bench_check(rafts_status(r, rafts_leader(r), &leader), "the leader");
    rafts_start_one(r, DOWN);
    while (!rafts_status(r, DOWN, &returned) ||
           returned.commit_index < leader.commit_index) {
        bench_check(clock_now_ms() < begin_ms + BENCH_TIMEOUT_MS,
                    "s3 to catch up");
        clock_sleep_ms(1);
    }
    double ms = (double)(clock_now_ms() - begin_ms);
    bench_check(returned.snapshot_index > 0, "a snapshot");
    process_free(r->servers[DOWN]);
    r->servers[DOWN] = NULL;
    store_rate_for(o->clients, CLIENTS, OUTAGE_MS);
    return ms;
}

static double tick_ms([[maybe_unused]] void *outage)
{
    return RAFTS_TICK_MS;
}

static void bench_server_down(void)
{
    struct rafts r;
    struct store_client clients[CLIENTS];
    struct usage first = {0, 0}, most = {0, 0};
    rafts_start(&r, getenv("TMPDIR"), false);
    process_free(r.servers[DOWN]);
    r.servers[DOWN] = NULL;
    for (int i = 0; i < CLIENTS; i++)
        clients[i] = rafts_client(&r);
    int puts = bench_size(PHASES) * bench_size(PUTS / PHASES);
    struct store_load *load = store_load_start(clients, CLIENTS);
    for (int phase = 1; phase <= PHASES; phase++) {
        while (store_load_puts(load) < (uint64_t)phase * (uint64_t)puts) {
            sample(&r, &most);
            clock_sleep_ms(SAMPLE_MS);
        }
        if (phase == 1)
            first = most;
    }
    report("memory", most.in_memory, first.in_memory);
    report("disk", most.on_disk, first.on_disk);
    store_load_stop(load);
    bench_run(&(struct bench){"raft: time for s3 to catch up / tick", "ms",
                              catch_up_ms, tick_ms,
                              &(struct outage){&r, clients}, false},
              BENCH_FREE);
    rafts_stop(&r);
}

// --- Catching up under load ------------------------------------------------

static uint64_t lag_of_returned(const struct rafts *r, int leader)
{
    Raft__RaftStatusReply ahead, returned;
    if (!rafts_status(r, DOWN, &returned))
        return UINT64_MAX;
    bench_check(rafts_status(r, leader, &ahead), "the leader");
    return ahead.commit_index > returned.commit_index
               ? ahead.commit_index - returned.commit_index
               : 0;
}

// Lets s3 miss a snapshot. Returns the time from its restart until it is close
// behind the leader, while so many clients write.
static double return_ms(const struct outage *o, size_t writers)
{
    struct rafts *r = o->rafts;
    int leader = rafts_leader(r);
    for (int i = 0; i < BIG_KEYS; i++)
        store_put_many(&o->clients[i], 2);
    struct store_load *load = store_load_start(o->clients, writers);
    int64_t begin_ms = clock_now_ms();
    rafts_start_one(r, DOWN);
    while (lag_of_returned(r, leader) > CLOSE) {
        bench_check(clock_now_ms() < begin_ms + BENCH_TIMEOUT_MS,
                    "s3 to catch up under load");
        clock_sleep_ms(1);
    }
    double ms = (double)(clock_now_ms() - begin_ms);
    store_load_stop(load);
    process_free(r->servers[DOWN]);
    r->servers[DOWN] = NULL;
    return ms;
}

static double return_under_load_ms(void *outage)
{
    return return_ms(outage, WRITERS);
}

static double return_when_idle_ms(void *outage)
{
    return return_ms(outage, 0);
}

static void bench_return_under_load(void)
{
    struct rafts r;
    struct store_client clients[BIG_KEYS];
    rafts_start(&r, rafts_memory(), true);
    process_free(r.servers[DOWN]);
    r.servers[DOWN] = NULL;
    for (int i = 0; i < BIG_KEYS; i++) {
        clients[i] = rafts_client(&r);
        clients[i].size = BIG;
    }
    bench_run(&(struct bench){"raft: catching up under load / when idle", "ms",
                              return_under_load_ms, return_when_idle_ms,
                              &(struct outage){&r, clients}, false},
              BENCH_FREE);
    rafts_stop(&r);
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "serve") == 0)
        bench_serve_echo(argv[2], argv[3]);
    if (bench_mode_of(argc, argv) != BENCH_FREE)
        return 0;
    bench_slow_calls();
    bench_server_down();
    bench_return_under_load();
    return 0;
}
