// What lab 2's service costs: a Put against a round trip, many clients against
// one, and how long a death stops it, against the time that the view service
// takes to see one.
//
// A Put is two calls: from the client to the primary, from it to the backup.
#include <stdio.h>
#include <string.h>

#include "common/runtime/clock.h"
#include "common/runtime/process.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/echo.h"
#include "grading/staff/bench/store.h"
#include "lab2-pbservice/api.pb-c.h"

enum { DEAD_TICKS = 10 }; // the view service's (lab2-pbservice/views.h)

struct world {
    struct store_world store; // primary, backup, and a spare
    struct process *views;
};

// --- The world -------------------------------------------------------------

static Pb__ViewStatusReply *ask_views(const struct world *w,
                                      struct rpc_answer *answer)
{
    struct rpc_method method = {&pb__view_inspect__descriptor, "Status"};
    Pb__ViewStatusRequest request = PB__VIEW_STATUS_REQUEST__INIT;
    rpc_call(w->store.node, "views", &method, &request.base,
             clock_now_ms() + BENCH_TIMEOUT_MS, answer);
    return (Pb__ViewStatusReply *)answer->reply;
}

static bool is_backup(const struct world *w, const char *name)
{
    struct rpc_method method = {&pb__server_inspect__descriptor, "Status"};
    Pb__ServerStatusRequest request = PB__SERVER_STATUS_REQUEST__INIT;
    struct rpc_answer answer;
    rpc_call(w->store.node, name, &method, &request.base,
             clock_now_ms() + BENCH_TIMEOUT_MS, &answer);
    const Pb__ServerStatusReply *r = (Pb__ServerStatusReply *)answer.reply;
    bool is = r != NULL && r->state == PB__SERVER_STATUS_REPLY__STATE__BACKUP;
    rpc_answer_release(&answer);
    return is;
}

// All servers are alive, and there is a backup that has the data: the primary
// is named.
static bool is_settled(const struct world *w, char primary[NODE_NAME_MAX + 1])
{
    struct rpc_answer answer;
    const Pb__ViewStatusReply *r = ask_views(w, &answer);
    bool settled = r != NULL && r->acknowledged && r->view->backup[0] != '\0' &&
                   r->n_servers == STORE_SERVERS;
    for (size_t i = 0; settled && i < STORE_SERVERS; i++)
        settled = r->servers[i]->missed <= 1;
    settled = settled && is_backup(w, r->view->backup);
    if (settled)
        snprintf(primary, NODE_NAME_MAX + 1, "%s", r->view->primary);
    rpc_answer_release(&answer);
    return settled;
}

static void await_settled(const struct world *w,
                          char primary[NODE_NAME_MAX + 1])
{
    int64_t deadline_ms = clock_now_ms() + BENCH_TIMEOUT_MS;
    while (!is_settled(w, primary)) {
        bench_check(clock_now_ms() < deadline_ms, "to have a backup");
        clock_sleep_ms(STORE_TICK_MS);
    }
}

static struct store_client client_of(void *world)
{
    struct world *w = world;
    struct store_client c = {.node = w->store.node,
                             .session = ++w->store.clients};
    await_settled(w, c.server);
    return c;
}

// `slow`: each call takes STORE_DELAY_MS.
static void world_start(struct world *w, enum bench_mode mode, bool slow)
{
    static const char *const methods[] = {"KeyValue.Put", "Replica.Forward",
                                          "Ping.Echo", NULL};
    w->store.client = client_of;
    store_world_start(&w->store, "lab2", "pbd", mode, slow ? methods : NULL);
    bench_pin_server(mode);
    w->views = store_world_spawn(&w->store, "viewd", "views");
    bench_pin_caller(mode);
}

static void world_stop(struct world *w)
{
    process_free(w->views);
    store_world_stop(&w->store);
}

// --- What is measured ------------------------------------------------------

static double dead_ms([[maybe_unused]] void *world)
{
    return DEAD_TICKS * STORE_TICK_MS;
}

static void find_primary(struct world *w, struct store_client *c)
{
    struct rpc_answer answer;
    const Pb__ViewStatusReply *r = ask_views(w, &answer);
    if (r != NULL)
        snprintf(c->server, sizeof c->server, "%s", r->view->primary);
    rpc_answer_release(&answer);
}

// From the death of the primary to the first write that is acknowledged. The
// dead one then comes back, empty.
static double fail_over_ms(void *world)
{
    struct world *w = world;
    struct store_client c = client_of(w);
    store_put_many(&c, 1);
    int dead = 0;
    while (strcmp(store_names[dead], c.server) != 0)
        dead++;
    int64_t begin_ns = clock_now_ns();
    process_kill(w->store.servers[dead]);
    c.sequence++;
    while (!store_put(&c)) {
        bench_check(clock_now_ns() - begin_ns < BENCH_TIMEOUT_MS * 1000000LL,
                    "fail-over");
        clock_sleep_ms(1);
        find_primary(w, &c);
    }
    double ms = (double)(clock_now_ns() - begin_ns) / 1e6;
    process_free(w->store.servers[dead]);
    w->store.servers[dead] =
        store_world_spawn(&w->store, "pbd", store_names[dead]);
    return ms;
}

static void run_slow(void)
{
    struct world w = {};
    world_start(&w, BENCH_FREE, true);
    const struct store_slow slow = {
        .put = "pb: Put / round trip, calls take 2 ms",
        .many = "pb: 16 clients / one, calls take 2 ms",
        .client = client_of,
        .world = &w,
        .node = w.store.node,
        .echo = store_names[STORE_SERVERS],
    };
    store_bench_slow(&slow);
    world_stop(&w);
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
        {"pb: Put / round trip", "us", store_world_put_us,
         store_world_round_trip_us, &w, false},
        {"pb: 16 clients / one", "1000/s", store_world_rate_many,
         store_world_rate_one, &w, true},
        {"pb: fail-over / dead time", "ms", fail_over_ms, dead_ms, &w, false},
    };
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        if (cross || all[i].subject != fail_over_ms)
            bench_run(&all[i], mode);
    world_stop(&w);
    return 0;
}
