#include "grading/staff/bench/store.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/kv/api.pb-c.h"
#include "common/rpc/counters.h"
#include "common/rpc/faults.h"
#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/thread.h"
#include "grading/staff/bench/bench.h"
#include "grading/staff/bench/echo.h"

enum {
    SLOW_RATE_MS = 400, // that a rate is measured for
    SLOW_ECHOES = 100,
};

bool store_put(const struct store_client *c)
{
    struct rpc_method method = {&kv__key_value__descriptor, "Put"};
    char key[24];
    size_t size = c->size > 0 ? c->size : BENCH_BLOB;
    unsigned char *value = xcalloc(1, size);
    snprintf(key, sizeof key, "k%" PRIu64, c->session);
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = KV__KIND__PUT;
    op.key = (ProtobufCBinaryData){strlen(key), (unsigned char *)key};
    op.value = (ProtobufCBinaryData){size, value};
    op.client = c->session;
    op.sequence = c->sequence;
    struct rpc_answer answer;
    rpc_call(c->node, c->server, &method, &op.base,
             clock_now_ms() + BENCH_TIMEOUT_MS, &answer);
    const Kv__Answer *reply = (Kv__Answer *)answer.reply;
    bool done = reply != NULL && reply->status == KV__STATUS__OK;
    rpc_answer_release(&answer);
    free(value);
    return done;
}

void store_put_many(struct store_client *c, int puts)
{
    for (int i = 0; i < puts; i++) {
        c->sequence++;
        bench_check(store_put(c), "a Put");
    }
}

static double per_put_us(int64_t begin_ns)
{
    return (double)(clock_now_ns() - begin_ns) / 1e3 / bench_size(STORE_PUTS);
}

double store_put_us(struct store_client *c)
{
    int64_t begin_ns = clock_now_ns();
    store_put_many(c, bench_size(STORE_PUTS));
    return per_put_us(begin_ns);
}

static void put_share(void *client)
{
    store_put_many(client, bench_size(STORE_PUTS) / STORE_CLIENTS);
}

double store_round_trip_us(struct node *node, const char *to)
{
    int64_t begin_ns = clock_now_ns();
    for (int left = bench_size(STORE_PUTS); left > 0; left--)
        bench_check(bench_echo(node, to), "an echo");
    return (double)(clock_now_ns() - begin_ns) / 1e3 / bench_size(STORE_PUTS);
}

double store_rate_many(struct store_client clients[STORE_CLIENTS])
{
    struct thread *threads[STORE_CLIENTS];
    int64_t begin_ns = clock_now_ns();
    for (int i = 0; i < STORE_CLIENTS; i++)
        bench_check(thread_start("client", put_share, &clients[i],
                                 &threads[i]) == ERR_OK,
                    "thread_start");
    for (int i = 0; i < STORE_CLIENTS; i++)
        thread_join(threads[i]);
    return 1e3 / per_put_us(begin_ns);
}

// --- Until they are told to stop -------------------------------------------

struct putter {
    struct store_client *client;
    struct thread *thread;
    struct store_load *load;
};

struct store_load {
    struct putter *putters;
    size_t count;
    atomic_uint_least64_t puts;
    atomic_bool stop;
};

static void put_on(void *putter)
{
    struct putter *p = putter;
    while (!atomic_load(&p->load->stop)) { // ends: it is told
        store_put_many(p->client, 1);
        atomic_fetch_add(&p->load->puts, 1);
    }
}

struct store_load *store_load_start(struct store_client *clients, size_t count)
{
    struct store_load *l = xcalloc(1, sizeof *l);
    l->putters = xcalloc(count, sizeof *l->putters);
    l->count = count;
    for (size_t i = 0; i < count; i++) {
        struct putter *p = &l->putters[i];
        *p = (struct putter){.client = &clients[i], .load = l};
        bench_check(thread_start("client", put_on, p, &p->thread) == ERR_OK,
                    "thread_start");
    }
    return l;
}

uint64_t store_load_puts(const struct store_load *l)
{
    return atomic_load(&l->puts);
}

void store_load_stop(struct store_load *l)
{
    atomic_store(&l->stop, true);
    for (size_t i = 0; i < l->count; i++)
        thread_join(l->putters[i].thread);
    free(l->putters);
    free(l);
}

double store_rate_for(struct store_client *clients, size_t count, int ms)
{
    struct store_load *l = store_load_start(clients, count);
    clock_sleep_ms(bench_size(ms) / 4); // until all are at it
    uint64_t before = store_load_puts(l);
    int64_t begin_ns = clock_now_ns();
    while (store_load_puts(l) == before) // ends: a failed Put ends the bench
        clock_sleep_ms(bench_size(ms));
    double seconds = (double)(clock_now_ns() - begin_ns) / 1e9;
    double puts = (double)(store_load_puts(l) - before);
    store_load_stop(l);
    return puts / seconds;
}

// --- Slow calls ------------------------------------------------------------

static void make_page(const char *folder, const char *const *names,
                      size_t count, size_t self, const char *const *methods)
{
    char *ctl = xasprintf("%s/ctl/%s", folder, names[self]);
    char *cnt = xasprintf("%s/cnt/%s", folder, names[self]);
    struct fault_page *faults;
    struct count_page *counts;
    bench_check(fault_page_create(ctl, 1, names, (int)count, (int)self,
                                  &faults) == ERR_OK,
                ctl);
    bench_check(count_page_create(cnt, &counts) == ERR_OK, cnt);
    for (size_t i = 0; methods[i] != NULL; i++) {
        struct fault_rule rule = {.source = FAULT_ANYBODY,
                                  .delay_ppm = FAULT_SURE,
                                  .delay_min_ms = STORE_DELAY_MS,
                                  .delay_max_ms = STORE_DELAY_MS};
        snprintf(rule.method, sizeof rule.method, "%s", methods[i]);
        bench_check(fault_add_rule(faults, &rule) == ERR_OK, methods[i]);
    }
    fault_page_close(faults);
    count_page_close(counts);
    free(ctl);
    free(cnt);
}

void store_make_slow(const char *folder, const char *const *names, size_t count,
                     const char *const *methods)
{
    static const char *const parts[] = {"ctl", "cnt"};
    for (size_t i = 0; i < 2; i++) {
        char *path = xasprintf("%s/%s", folder, parts[i]);
        bench_check(mkdir(path, 0777) == 0, path);
        free(path);
    }
    for (size_t i = 0; i < count; i++)
        make_page(folder, names, count, i, methods);
}

static double slow_rate(const struct store_slow *s, size_t count)
{
    struct store_client clients[STORE_CLIENTS];
    for (size_t i = 0; i < count; i++)
        clients[i] = s->client(s->world);
    return store_rate_for(clients, count, SLOW_RATE_MS);
}

static double slow_rate_one(void *slow)
{
    return slow_rate(slow, 1);
}

static double slow_rate_many(void *slow)
{
    return slow_rate(slow, STORE_CLIENTS);
}

static double slow_put_ms(void *slow)
{
    return 1e3 / slow_rate_one(slow);
}

double store_slow_echo_ms(struct node *node, const char *to)
{
    int64_t begin_ns = clock_now_ns();
    for (int i = 0; i < SLOW_ECHOES; i++)
        bench_check(bench_echo(node, to), "an echo");
    return (double)(clock_now_ns() - begin_ns) / 1e6 / SLOW_ECHOES;
}

static double slow_round_trip_ms(void *slow)
{
    const struct store_slow *s = slow;
    return store_slow_echo_ms(s->node, s->echo);
}

void store_bench_slow(const struct store_slow *s)
{
    struct store_slow slow = *s;
    const struct bench all[] = {
        {s->put, "ms", slow_put_ms, slow_round_trip_ms, &slow, false},
        {s->many, "1/s", slow_rate_many, slow_rate_one, &slow, true},
    };
    for (size_t i = 0; i < sizeof all / sizeof *all; i++)
        bench_run(&all[i], BENCH_FREE);
}

// --- Processes -------------------------------------------------------------

struct process *store_spawn(const char *const *argv)
{
    struct process_spec spec = {.argv = argv};
    struct process *p;
    bench_check(process_spawn(&spec, &p) == ERR_OK, argv[0]);
    return p;
}

char *store_program(const char *name)
{
    const char *programs = getenv("BENCH_BIN");
    return xasprintf("%s/%s", programs == NULL ? "build/release/bin" : programs,
                     name);
}

// --- Worlds ----------------------------------------------------------------

const char *const store_names[STORE_SERVERS + 1] = {"s1", "s2", "s3", "e1"};

struct process *store_world_spawn(const struct store_world *w,
                                  const char *command, const char *name)
{
    char tick[16];
    snprintf(tick, sizeof tick, "%d", STORE_TICK_MS);
    return store_spawn((const char *[]){w->program, command, "--cluster",
                                        w->folder, "--name", name, "--tick",
                                        tick, NULL});
}

void store_world_start(struct store_world *w, const char *program,
                       const char *command, enum bench_mode mode,
                       const char *const *slow)
{
    const char *tmp = getenv("TMPDIR");
    w->folder = xasprintf("%s/bench-XXXXXX", tmp == NULL ? "/tmp" : tmp);
    w->program = store_program(program);
    bench_check(mkdtemp(w->folder) != NULL, "mkdtemp");
    char *self = process_own_path();
    if (slow != NULL)
        store_make_slow(w->folder, store_names, STORE_SERVERS + 1, slow);
    bench_pin_server(mode);
    for (int i = 0; i < STORE_SERVERS; i++)
        w->servers[i] = store_world_spawn(w, command, store_names[i]);
    w->echo =
        store_spawn((const char *[]){self, "serve", w->folder, "e1", NULL});
    free(self);
    bench_pin_caller(mode);
    bench_check(node_open(w->folder, "c1", true, &w->node) == ERR_OK,
                "node_open");
    int64_t deadline_ms = clock_now_ms() + BENCH_TIMEOUT_MS;
    while (!bench_echo(w->node, "e1") && clock_now_ms() < deadline_ms)
        clock_sleep_ms(1);
}

void store_world_stop(struct store_world *w)
{
    node_close(w->node);
    for (int i = 0; i < STORE_SERVERS; i++)
        process_free(w->servers[i]);
    process_free(w->echo);
    bench_remove(w->folder);
    free(w->folder);
    free(w->program);
}

double store_world_put_us(void *world)
{
    struct store_client c = ((struct store_world *)world)->client(world);
    return store_put_us(&c);
}

double store_world_round_trip_us(void *world)
{
    return store_round_trip_us(((struct store_world *)world)->node, "e1");
}

double store_world_rate_one(void *world)
{
    return 1e3 / store_world_put_us(world);
}

double store_world_rate_many(void *world)
{
    struct store_client clients[STORE_CLIENTS];
    for (int i = 0; i < STORE_CLIENTS; i++)
        clients[i] = ((struct store_world *)world)->client(world);
    return store_rate_many(clients);
}
