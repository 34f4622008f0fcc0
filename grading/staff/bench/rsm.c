// What lab 3's service costs: a Put against a round trip, many clients at one
// server against one, and what a server has in memory after a million
// operations against a tenth of them.
//
// A Put is three calls, one after the other: from the client to a server, and
// from that one to the two others at once, twice.
#include <string.h>

#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"
#include "common/runtime/process.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/echo.h"
#include "grading/staff/bench/store.h"
#include "lab3-paxos/api.pb-c.h"

enum {
    // Rounds of STORE_PUTS: a measurement of memory runs so many, and there
    // are twenty (bench.h); with those that are not counted, a million
    // Puts.
    MEMORY_ROUNDS = 12,
};

struct world {
    struct store_world store;
    struct store_client same[STORE_CLIENTS]; // those who fill the memory
    double memory_mb;                        // after a tenth; 0: not yet
};

// --- The world -------------------------------------------------------------

static struct store_client client_of(void *world)
{
    struct world *w = world;
    struct store_client c = {
        .node = w->store.node, .server = "s1", .session = ++w->store.clients};
    return c;
}

// Has it applied all that there is, and does it answer?
static bool is_ready(const struct world *w, const char *name)
{
    struct rpc_method method = {&px__server_inspect__descriptor, "Status"};
    Px__ServerStatusRequest request = PX__SERVER_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    rpc_call(w->store.node, name, &method, &request.base,
             clock_now_ms() + BENCH_TIMEOUT_MS, &answer);
    bool ready = answer.outcome == RPC_OK;
    rpc_answer_release(&answer);
    return ready;
}

static void await_ready(const struct world *w)
{
    int64_t deadline_ms = clock_now_ms() + BENCH_TIMEOUT_MS;
    for (int i = 0; i < STORE_SERVERS; i++)
        while (!is_ready(w, store_names[i])) {
            bench_check(clock_now_ms() < deadline_ms, "to have three servers");
            clock_sleep_ms(1);
        }
}

// `slow`: each call takes STORE_DELAY_MS.
static void world_start(struct world *w, enum bench_mode mode, bool slow)
{
    static const char *const methods[] = {"KeyValue.Put", "Paxos.Prepare",
                                          "Paxos.Accept", "Paxos.Decide",
                                          "Ping.Echo",    NULL};
    w->store.client = client_of;
    store_world_start(&w->store, "lab3", "kvd", mode, slow ? methods : NULL);
    await_ready(w);
    for (int i = 0; i < STORE_CLIENTS; i++)
        w->same[i] = client_of(w);
}

// --- What is measured ------------------------------------------------------

// What the server that has most has in memory.
static double memory_mb(const struct world *w)
{
    double most = 0;
    for (int i = 0; i < STORE_SERVERS; i++) {
        int64_t bytes = process_memory(w->store.servers[i]);
        bench_check(bytes >= 0, "the memory of a server");
        most = (double)bytes > most ? (double)bytes : most;
    }
    return most / 1e6;
}

static double memory_later_mb(void *world)
{
    struct world *w = world;
    for (int i = 0; i < bench_size(MEMORY_ROUNDS); i++)
        store_rate_many(w->same);
    return memory_mb(w);
}

static double memory_early_mb(void *world)
{
    struct world *w = world;
    if (w->memory_mb == 0) // after the round that is not counted
        w->memory_mb = memory_later_mb(w);
    return w->memory_mb;
}

static void run_slow(void)
{
    struct world w = {};
    world_start(&w, BENCH_FREE, true);
    const struct store_slow slow = {
        .put = "rsm: Put / round trip, calls take 2 ms",
        .many = "rsm: 16 clients / one, calls take 2 ms",
        .client = client_of,
        .world = &w,
        .node = w.store.node,
        .echo = store_names[STORE_SERVERS],
    };
    store_bench_slow(&slow);
    store_world_stop(&w.store);
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "serve") == 0)
        bench_serve_echo(argv[2], argv[3]);
    enum bench_mode mode = bench_mode_of(argc, argv);
    if (mode == BENCH_FREE) {
        run_slow();
        return 0;
    }
    bool cross = mode == BENCH_CROSS;
    struct world w = {};
    world_start(&w, mode, false);
    struct bench all[] = {
        {"rsm: Put / round trip", "us", store_world_put_us,
         store_world_round_trip_us, &w, false},
        {"rsm: 16 clients / one", "1000/s", store_world_rate_many,
         store_world_rate_one, &w, true},
        {"rsm: memory / that after a tenth", "MB", memory_later_mb,
         memory_early_mb, &w, false},
    };
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        if (cross || all[i].subject != memory_later_mb)
            bench_run(&all[i], mode);
    store_world_stop(&w.store);
    return 0;
}
