// unix_gather_test.c - gathers go on while one of the peers hangs, without
// waiting for it, and what the caller uses stays as it is.
#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/tests/ask.h"
#include "common/rpc/tests/echo.h"
#include "common/rpc/tests/echo.pb-c.h"
#include "common/rpc/tests/raw.h"
#include "common/runtime/clock.h"
#include "common/runtime/process.h"
#include "grading/harness/check/graded.h"

enum {
    ROUNDS = 15, // of comparing latencies
    GATHERS = 10000,
    CHUNK = 500,
    WAIT_US = 500,    // half of the shortest wait
    SLACK = 32 << 10, // bytes that malloc keeps for later, at most
};

static bool stop_at_two(void *arg, [[maybe_unused]] size_t i,
                        struct rpc_answer *answer)
{
    int *ok = arg;
    *ok += answer->outcome == RPC_OK;
    return *ok < 2;
}

static int by_value(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a;
    int64_t y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static int64_t median(int64_t *values, size_t n)
{
    qsort(values, n, sizeof *values, by_value);
    return values[n / 2];
}

// Asks the first `n` peers and waits for two. Returns how long it took, in us.
static int64_t gather(struct world *w, size_t n)
{
    static const char *const to[] = {"ann", "bob", "cid"};
    struct rpc_method say = {&echo__descriptor, "Say"};
    SayRequest request = SAY_REQUEST__INIT;
    int ok = 0;
    int64_t start_ns = clock_now_ns();
    rpc_gather(w->me, to, n, &say, &request.base, clock_now_ms() + LONG_MS,
               stop_at_two, &ok);
    int64_t took_us = (clock_now_ns() - start_ns) / 1000;
    if (ok != 2)
        ck_abort_msg("a gather has %d of 2 answers", ok);
    return took_us;
}

static void gather_many(struct world *w, int n)
{
    for (int i = 0; i < n; i++)
        gather(w, 3);
}

// Asking a third peer is work: on one processor, half as much again as asking
// two. Waiting for it takes a millisecond or more, the unit of all timeouts.
// Every other gather asks the stopped peer, so that both kinds see the same
// placement of the processes, which can double a gather's time. The peer runs
// between rounds, or its backlog would be full and no gather would dial it.
static void compare_latency(struct world *w)
{
    static int64_t asked_us[ROUNDS * CHUNK];
    static int64_t spared_us[ROUNDS * CHUNK];
    size_t n = 0;
    for (int round = 0; round < ROUNDS; round++) {
        process_stop(w->processes[CID]);
        for (int i = 0; i < CHUNK; i++, n++) {
            asked_us[n] = gather(w, 3);
            spared_us[n] = gather(w, 2);
        }
        process_continue(w->processes[CID]);
        expect_ok(ask_say(w, "cid", "awake", LONG_MS));
    }
    int64_t asked = median(asked_us, n);
    int64_t spared = median(spared_us, n);
    ck_assert_msg(raw_is_slow() || asked - spared < WAIT_US,
                  "median %d us, and %d us when the stopped one is not asked",
                  (int)asked, (int)spared);
}

START_TEST(gathers_do_not_mind_one_that_hangs)
{
    struct world w;
    world_init(&w);
    for (enum world_node i = ANN; i <= CID; i++)
        world_spawn(&w, i);
    gather_many(&w, CHUNK);
    process_stop(w.processes[CID]);
    gather_many(&w, CHUNK); // owes as much as may be owed from here on
    struct usage before = usage_of(0);
    size_t heap = mallinfo2().uordblks;

    gather_many(&w, raw_scaled(GATHERS));
    struct usage after = usage_of(0);
    ck_assert_int_eq(after.threads, before.threads);
    ck_assert_int_le(after.descriptors, before.descriptors + 2);
    ck_assert_uint_le(mallinfo2().uordblks, heap + SLACK);
    process_continue(w.processes[CID]);
    expect_ok(ask_say(&w, "cid", "awake", LONG_MS));
    compare_latency(&w);
    world_release(&w);
}
END_TEST

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "node") == 0)
        return node_main(argc, argv);

    const struct graded_test tests[] = {
        {.part = "rpc",
         .name = "10,000 gathers do not mind one that hangs",
         .kind = GRADED_LIMIT, // of time: nothing runs beside it
         .evidence = GRADED_SAME_PROCESS,
         .limit_s = 20,
         .test = gathers_do_not_mind_one_that_hangs},
    };
    return graded_main(argc, argv, "rpc gathers", tests,
                       sizeof tests / sizeof tests[0]);
}
