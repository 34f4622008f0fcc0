// Compares lab 3's store on Raft, and a group of lab 4, with etcd. The systems
// take turns, each with three local servers on the same file system. Clients
// call the leader, with one Put or transaction in flight each.
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/thread.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/echo.h"
#include "grading/staff/bench/etcds.h"
#include "grading/staff/bench/rafts.h"
#include "grading/staff/bench/swaps.h"

enum {
    CLIENTS = 64,
    MEASURE_MS = 300,
    LATENCIES = 1 << 20, // the most samples per measurement
    MEASUREMENTS = 64,   // the most measurements per row
};

// --- Clients ---------------------------------------------------------------

// The system under test. Exactly one of the pointers is set.
struct servers {
    struct rafts *rafts;
    struct groups *groups;
    struct etcds *etcds;
    bool swaps; // for etcd: run transactions instead of Puts
};

struct client {
    struct store_client store;
    struct swapper swapper;
    struct grpc *etcd;
    char keys[2][16];
    unsigned char values[2][BENCH_BLOB]; // written alternately
    unsigned done;
};

static struct client connect_to(const struct servers *s, unsigned number)
{
    struct client c = {.done = 0};
    for (int i = 0; i < 2; i++)
        snprintf(c.keys[i], sizeof c.keys[i], "k%u-%d", number, i);
    c.values[1][0] = 1;
    if (s->rafts != NULL)
        c.store = rafts_client(s->rafts);
    else if (s->groups != NULL)
        c.swapper = swapper_of(s->groups);
    else
        c.etcd = etcds_connect(s->etcds);
    return c;
}

static void operate(const struct servers *s, struct client *c)
{
    const unsigned char *value = c->values[c->done % 2];
    const struct swap swap = {{c->keys[0], c->keys[1]},
                              c->done == 0 ? NULL : c->values[1 - c->done % 2],
                              value};
    c->done++;
    if (s->rafts != NULL)
        store_put_many(&c->store, 1);
    else if (s->groups != NULL)
        swapper_swap(&c->swapper, &swap);
    else if (s->swaps)
        etcds_swap(c->etcd, &swap);
    else
        etcds_put(c->etcd, c->keys[0], value);
}

// --- A measurement ---------------------------------------------------------

// One row of the report: both systems, with this many concurrent clients.
struct row {
    struct servers ours, etcds;
    int clients;
    double latencies_ms[MEASUREMENTS]; // each measurement's median, in order
    int measured, reported;
};

struct measurement {
    const struct servers *servers;
    atomic_int ready; // clients that have completed one operation
    atomic_bool begin;
    atomic_bool stop;
    atomic_uint done;
    float *latencies_ms;
};

struct worker {
    struct measurement *measurement;
    unsigned number;
    struct thread *thread;
};

static void work(void *worker)
{
    const struct worker *w = worker;
    struct measurement *m = w->measurement;
    struct client client = connect_to(m->servers, w->number);
    operate(m->servers, &client);
    atomic_fetch_add(&m->ready, 1);
    while (!atomic_load(&m->begin)) // ends: when all are ready
        clock_sleep_ms(1);
    while (!atomic_load(&m->stop)) { // ends: after MEASURE_MS
        int64_t begin_ns = clock_now_ns();
        operate(m->servers, &client);
        float ms = (float)(clock_now_ns() - begin_ns) / 1e6F;
        unsigned i = atomic_fetch_add(&m->done, 1);
        if (i < LATENCIES)
            m->latencies_ms[i] = ms;
    }
    grpc_close(client.etcd);
}

static int by_value(const void *a, const void *b)
{
    float x = *(const float *)a, y = *(const float *)b;
    return x < y ? -1 : x > y;
}

// Returns the throughput, in thousands of operations per second.
static double measure(struct row *row, const struct servers *servers)
{
    static float latencies_ms[LATENCIES];
    struct measurement m = {.servers = servers, .latencies_ms = latencies_ms};
    struct worker workers[CLIENTS];
    const int clients = row->clients;
    for (int i = 0; i < clients; i++) {
        workers[i] = (struct worker){.measurement = &m, .number = (unsigned)i};
        bench_check(thread_start("client", work, &workers[i],
                                 &workers[i].thread) == ERR_OK,
                    "thread_start");
    }
    while (atomic_load(&m.ready) < clients) // ends: a failure exits
        clock_sleep_ms(1);
    int64_t begin_ns = clock_now_ns();
    atomic_store(&m.begin, true);
    clock_sleep_ms(bench_size(MEASURE_MS));
    atomic_store(&m.stop, true);
    for (int i = 0; i < clients; i++)
        thread_join(workers[i].thread);
    double seconds = (double)(clock_now_ns() - begin_ns) / 1e9;
    unsigned done = atomic_load(&m.done);
    qsort(latencies_ms, done, sizeof latencies_ms[0], by_value);
    bench_check(row->measured < MEASUREMENTS, "fewer measurements");
    row->latencies_ms[row->measured++] = (double)latencies_ms[done / 2];
    return done / seconds / 1e3;
}

static double our_rate(void *row)
{
    return measure(row, &((struct row *)row)->ours);
}

static double rate_of_etcd(void *row)
{
    return measure(row, &((struct row *)row)->etcds);
}

// Returns the stored latencies one by one. bench.h asks for them in the order
// in which it measured the rates.
static double next_latency(void *row)
{
    struct row *r = row;
    return r->latencies_ms[r->reported++];
}

// `what` labels the row, as in "flushed: Puts".
static void bench_clients(const struct servers *ours,
                          const struct servers *etcds, int clients,
                          const char *what)
{
    struct row row = {.ours = *ours, .etcds = *etcds, .clients = clients};
    char *rate = xasprintf("etcd, %s, clients: %d", what, clients);
    char *latency = xasprintf("etcd, %s, median of %d", what, clients);
    const struct bench all[] = {
        {rate, "1000/s", our_rate, rate_of_etcd, &row, true},
        {latency, "ms", next_latency, next_latency, &row, false},
    };
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        bench_run(&all[i], BENCH_FREE);
    free(rate);
    free(latency);
}

static void bench_puts(const char *disks, const char *what)
{
    struct rafts rafts;
    struct etcds etcds;
    rafts_start(&rafts, disks, false);
    etcds_start(&etcds, disks);
    const struct servers ours = {.rafts = &rafts};
    const struct servers theirs = {.etcds = &etcds};
    bench_clients(&ours, &theirs, 1, what);
    bench_clients(&ours, &theirs, 16, what);
    bench_clients(&ours, &theirs, CLIENTS, what);
    etcds_stop(&etcds);
    rafts_stop(&rafts);
}

// Each transaction compares and replaces two keys in one group.
static void bench_transactions(const char *disks, const char *what)
{
    struct groups groups;
    struct etcds etcds;
    groups_start_on_raft(&groups, disks);
    etcds_start(&etcds, disks);
    const struct servers ours = {.groups = &groups};
    const struct servers theirs = {.etcds = &etcds, .swaps = true};
    bench_clients(&ours, &theirs, 1, what);
    bench_clients(&ours, &theirs, CLIENTS, what);
    etcds_stop(&etcds);
    groups_stop(&groups);
}

int main(int argc, char **argv)
{
    if (bench_mode_of(argc, argv) != BENCH_FREE)
        return 0;
    if (!etcds_are_installed()) {
        fprintf(stderr, "etcd: install the package etcd-server\n");
        return 1;
    }
    bench_puts(getenv("TMPDIR"), "flushed: Puts");
    bench_transactions(getenv("TMPDIR"), "flushed: txns");
    bench_puts(rafts_memory(), "in memory: Puts");
    return 0;
}
