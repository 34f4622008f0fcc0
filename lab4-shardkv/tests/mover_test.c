// Tests the mover of "a1", a group's only server, against a mock master, "m1".
#include <stdlib.h>

#include "common/rpc/node.h"
#include "common/rpc/server.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/mutex.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/graded.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master_service.h"
#include "lab4-shardkv/shardkvd.h"

enum {
    TICK_MS = 5,
    TICKS = 100,
    SOON_MS = 8000,
};

static struct mutex lock; // m1 has threads of its own
static int queries;       // for configuration 2

// Configuration 1 has CONFIG_SHARDS shards, and every later one has twice as
// many: so a1 refuses configuration 2.
static Shard__MasterAnswer *
serve_master(void *owner, const Shard__MasterOperation *op, int64_t deadline_ms)
{
    mutex_lock(&lock);
    queries += op->number == 2;
    mutex_unlock(&lock);
    const size_t shards = CONFIG_SHARDS;
    Shard__MasterAnswer *answer = xcalloc(1, sizeof *answer);
    shard__master_answer__init(answer);
    answer->config = config_new(op->number == 1 ? shards : 2 * shards);
    answer->config->number = op->number;
    return answer;
}

static int count_queries(void)
{
    mutex_lock(&lock);
    int count = queries;
    mutex_unlock(&lock);
    return count;
}

static void a_refused_configuration_is_not_polled_quickly(void *arg)
{
    mutex_init(&lock);
    struct node *m1 = NULL;
    struct node *a1 = NULL;
    ck_assert_int_eq(node_open(getenv("TMPDIR"), "m1", false, &m1), ERR_OK);
    ck_assert_int_eq(node_open(getenv("TMPDIR"), "a1", false, &a1), ERR_OK);
    struct master_service master;
    master_service_init(&master, serve_master, NULL);
    ProtobufCService *const service = &master.service.base;
    struct rpc_server *server = NULL;
    ck_assert_int_eq(rpc_server_start(m1, NULL, &service, 1, &server), ERR_OK);
    const struct shardkvd_spec spec = {
        .gid = 1, .peers = "a1", .masters = "m1", .tick_ms = TICK_MS};
    struct shardkvd *group = NULL;
    ck_assert_int_eq(shardkvd_start(a1, &spec, &group), ERR_OK);

    int64_t deadline_ms = clock_now_ms() + SOON_MS;
    while (count_queries() < 2 && clock_now_ms() < deadline_ms)
        clock_sleep_until_ms(clock_now_ms() + TICK_MS);
    int before = count_queries();
    int64_t begun_ms = clock_now_ms();
    clock_sleep_until_ms(begun_ms + (int64_t)TICKS * TICK_MS);
    int more = count_queries() - before;
    int64_t took_ms = clock_now_ms() - begun_ms;

    node_cancel(a1);
    shardkvd_stop(group);
    rpc_server_stop(server);
    node_close(a1);
    node_close(m1);
    mutex_destroy(&lock);
    expect_ge(before, 2,
              "the number of the mover's Queries for configuration 2");
    expect_le(more, took_ms / TICK_MS,
              "the number of the mover's Queries in %d ms", (int)took_ms);
}

static const struct graded_test tests[] = {
    {
        .part = "4b",
        .name = "a refused configuration is not polled quickly",
        .claim = "A group that refuses a configuration waits before it asks "
                 "the masters again.",
        .section = "2.8",
        .points = 0,
        .kind = GRADED_LIMIT,
        .evidence = GRADED_SAME_PROCESS,
        .run = a_refused_configuration_is_not_polled_quickly,
    },
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab4 mover", tests,
                       sizeof tests / sizeof tests[0]);
}
