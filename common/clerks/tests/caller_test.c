// The calls of a clerk at "me", to a server at "bob" that does what its test
// likes.
#include <stdlib.h>

#include "common/clerks/kv.h"
#include "common/clerks/probe.h"
#include "common/clerks/witness.h"
#include "common/kv/service.h"
#include "common/kv/store.h"
#include "common/rpc/node.h"
#include "common/rpc/server.h"
#include "common/rpc/transport.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/cond.h"
#include "common/runtime/err.h"
#include "common/runtime/mutex.h"
#include "grading/harness/check/unit.h"

enum {
    TICK_MS = 20,
    LONG_MS = 60 * 1000, // a test would run into its limit
};

struct world {
    struct node *me;
    struct node *bob;
    struct kv_service service;
    struct rpc_server *server;
    struct caller caller;
    struct session session;

    struct mutex lock; // guards the rest: bob has threads of his own
    struct cond changed;
    bool answers;
    bool waits; // before he does
    struct asked {
        int count;
        Kv__Kind kind; // of the last one
        uint64_t client;
        uint64_t sequence;
        size_t key_size;
    } asked;
};

static Kv__Answer *serve(void *world, const Kv__Operation *op,
                         [[maybe_unused]] int64_t deadline_ms)
{
    struct world *w = world;
    mutex_lock(&w->lock);
    while (w->waits)
        cond_wait(&w->changed, &w->lock, CLOCK_NEVER);
    w->asked = (struct asked){w->asked.count + 1, op->kind, op->client,
                              op->sequence, op->key.len};
    bool answers = w->answers;
    mutex_unlock(&w->lock);
    if (!answers)
        return NULL;
    Kv__Answer *answer = calloc(1, sizeof *answer);
    ck_assert_ptr_nonnull(answer);
    kv__answer__init(answer);
    return answer;
}

static void let(struct world *w, bool answer, bool wait)
{
    mutex_lock(&w->lock);
    w->answers = answer;
    w->waits = wait;
    cond_broadcast(&w->changed);
    mutex_unlock(&w->lock);
}

static struct asked asked(struct world *w)
{
    mutex_lock(&w->lock);
    struct asked all = w->asked;
    mutex_unlock(&w->lock);
    return all;
}

static void begin(struct world *w)
{
    *w = (struct world){.answers = true};
    mutex_init(&w->lock);
    cond_init(&w->changed);
    const char *folder = getenv("TMPDIR");
    ck_assert_int_eq(node_open(folder, "me", false, &w->me), ERR_OK);
    ck_assert_int_eq(node_open(folder, "bob", false, &w->bob), ERR_OK);
    kv_service_init(&w->service, serve, w);
    ProtobufCService *services[] = {&w->service.service.base};
    ck_assert_int_eq(rpc_server_start(w->bob, NULL, services, 1, &w->server),
                     ERR_OK);
    w->caller = (struct caller){.node = w->me, .tick_ms = TICK_MS};
}

static void end(struct world *w)
{
    rpc_server_stop(w->server);
    node_close(w->me);
    node_close(w->bob);
    cond_destroy(&w->changed);
    mutex_destroy(&w->lock);
}

// Asks `to`. True: it was answered.
static bool ask(struct world *w, const char *to, int64_t timeout_ms, bool *ran)
{
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = KV__KIND__PUT;
    kv_number(&w->session, &op);
    Kv__Answer *answer =
        kv_call(&w->caller, to, &op, clock_now_ms() + timeout_ms, ran);
    kv__answer__free_unpacked(answer, NULL);
    return answer != NULL;
}

START_TEST(an_answer_says_that_it_ran_once)
{
    struct world w;
    begin(&w);
    bool ran = false;
    ck_assert(ask(&w, "bob", LONG_MS, &ran));
    ck_assert(!ran); // no try whose end is not known
    ck_assert(ask(&w, "bob", LONG_MS, NULL));
    ck_assert_int_eq(asked(&w).count, 2);
    ck_assert_int_eq(asked(&w).kind, KV__KIND__PUT);
    end(&w);
}
END_TEST

START_TEST(what_was_not_answered_may_have_run_for_good)
{
    struct world w;
    begin(&w);
    bool ran = false;
    ck_assert(!ask(&w, "nobody", LONG_MS, &ran));
    ck_assert(!ran); // it was not sent
    let(&w, false, false);
    ck_assert(!ask(&w, "bob", LONG_MS, &ran));
    ck_assert(ran);
    ck_assert(!ask(&w, "nobody", LONG_MS, &ran));
    ck_assert(ran); // that takes nothing back
    end(&w);
}
END_TEST

START_TEST(a_try_takes_so_many_ticks)
{
    struct world w;
    begin(&w);
    ck_assert(ask(&w, "bob", LONG_MS, NULL)); // they are connected now
    let(&w, true, true);
    w.caller.try_ticks = 2;
    bool ran = false;
    int64_t begin_ms = clock_now_ms();
    ck_assert(!ask(&w, "bob", LONG_MS, &ran));
    ck_assert(ran);
    ck_assert_int_ge(clock_now_ms() - begin_ms, 2 * TICK_MS);
    ck_assert(!ask(&w, "bob", TICK_MS, &ran)); // or less
    let(&w, true, false);
    w.caller.try_ticks = 0;
    ck_assert(ask(&w, "bob", LONG_MS, &ran)); // or all the time there is
    end(&w);
}
END_TEST

START_TEST(it_goes_on_until_its_deadline_or_nobody_waits)
{
    struct world w;
    begin(&w);
    int64_t later_ms = clock_now_ms() + LONG_MS;
    ck_assert(caller_has_time(&w.caller, later_ms));
    ck_assert(!caller_has_time(&w.caller, clock_now_ms()));
    node_cancel(w.me);
    ck_assert(!caller_has_time(&w.caller, later_ms));
    ck_assert(!ask(&w, "bob", LONG_MS, NULL));
    end(&w);
}
END_TEST

START_TEST(it_rests_for_a_tick_or_less)
{
    const struct caller c = {.tick_ms = TICK_MS};
    int64_t begin_ms = clock_now_ms();
    caller_pause(&c, CLOCK_NEVER);
    ck_assert_int_ge(clock_now_ms() - begin_ms, TICK_MS);
    const struct caller slow = {.tick_ms = LONG_MS};
    caller_pause(&slow, clock_now_ms() + 1);
    caller_pause(&slow, clock_now_ms() - 1);
}
END_TEST

START_TEST(a_session_that_was_used_is_closed)
{
    struct world w;
    begin(&w);
    struct slice key = slice_text("king");
    kv_close(&w.caller, &w.session, "bob", key, clock_now_ms() + LONG_MS);
    ck_assert_int_eq(asked(&w).count, 0);
    ck_assert(ask(&w, "bob", LONG_MS, NULL));
    struct asked put = asked(&w);
    kv_close(&w.caller, &w.session, "bob", key, clock_now_ms() + LONG_MS);
    ck_assert_int_eq(asked(&w).kind, KV__KIND__CLOSE);
    ck_assert_uint_eq(asked(&w).client, put.client);
    ck_assert_uint_eq(asked(&w).sequence, put.sequence + 1);
    ck_assert_uint_eq(asked(&w).key_size, key.size);
    let(&w, false, false); // that is not waited for again
    kv_close(&w.caller, &w.session, "bob", key, clock_now_ms() + LONG_MS);
    ck_assert_int_eq(asked(&w).count, 3);
    end(&w);
}
END_TEST

// Answers with what came, as an Answer's value; a Put is not answered.
static bool echo_packed([[maybe_unused]] void *world, struct slice operation,
                        [[maybe_unused]] int64_t deadline_ms, struct buf *reply)
{
    Kv__Operation *op =
        kv__operation__unpack(NULL, operation.size, operation.data);
    ck_assert_ptr_nonnull(op);
    Kv__Answer answer = KV__ANSWER__INIT;
    answer.value = op->key;
    bool answered = op->kind != KV__KIND__PUT;
    if (answered)
        reply->size += kv__answer__pack(&answer, buf_reserve(reply, 100));
    kv__operation__free_unpacked(op, NULL);
    return answered;
}

START_TEST(a_server_may_answer_with_packed_bytes)
{
    struct world w;
    begin(&w);
    kv_service_init_packed(&w.service, echo_packed, &w);
    ck_assert(!ask(&w, "bob", LONG_MS, NULL)); // a Put
    Kv__Operation op = KV__OPERATION__INIT;
    op.key = (ProtobufCBinaryData){4, (uint8_t *)"king"};
    Kv__Answer *answer =
        kv_call(&w.caller, "bob", &op, clock_now_ms() + LONG_MS, NULL);
    ck_assert_ptr_nonnull(answer);
    ck_assert(slice_equal(slice_of(answer->value.data, answer->value.len),
                          slice_text("king")));
    kv__answer__free_unpacked(answer, NULL);
    end(&w);
}
END_TEST

// Puts a key and a value of these sizes. Returns the answer's status.
static Kv__Status put_sized(struct world *w, size_t key, size_t value)
{
    uint8_t *bytes = xcalloc(1, key + value);
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = KV__KIND__PUT;
    op.key = (ProtobufCBinaryData){key, bytes};
    op.value = (ProtobufCBinaryData){value, bytes};
    kv_number(&w->session, &op);
    Kv__Answer *answer =
        kv_call(&w->caller, "bob", &op, clock_now_ms() + LONG_MS, NULL);
    ck_assert_ptr_nonnull(answer);
    Kv__Status status = answer->status;
    kv__answer__free_unpacked(answer, NULL);
    free(bytes);
    return status;
}

START_TEST(an_oversized_operation_is_refused_without_a_call)
{
    const Kv__Status refused = KV__STATUS__TOO_LARGE;
    struct world w;
    begin(&w);
    ck_assert_int_eq(put_sized(&w, 1, RPC_FRAME_MAX), refused);
    ck_assert_int_eq(put_sized(&w, 1, STORE_VALUE_MAX + 1), refused);
    ck_assert_int_eq(put_sized(&w, STORE_KEY_MAX + 1, 1), refused);
    ck_assert_int_eq(asked(&w).count, 0);
    put_sized(&w, STORE_KEY_MAX, STORE_VALUE_MAX);
    ck_assert_int_eq(asked(&w).count, 1);
    end(&w);
}
END_TEST

START_TEST(slow_round_trips_stretch_the_tick)
{
    enum { SLOW_MS = 3 * TICK_MS };
    struct world w;
    begin(&w);
    node_note_round_trip(w.me, SLOW_MS);
    ck_assert_int_eq(caller_tick_ms(&w.caller), TICK_MS); // only one so far
    node_note_round_trip(w.me, LONG_MS);
    ck_assert_int_eq(caller_tick_ms(&w.caller), SLOW_MS);
    node_note_round_trip(w.me, LONG_MS);
    ck_assert_int_eq(caller_tick_ms(&w.caller) / TICK_MS, NODE_STRETCH_MAX);
    node_note_round_trip(w.me, 1);
    ck_assert_int_eq(caller_tick_ms(&w.caller), TICK_MS);
    end(&w);
}
END_TEST

START_TEST(a_probe_finds_the_server_that_is_up)
{
    static const char *const servers[] = {"ann", "bob", "eve"};
    struct world w;
    begin(&w);
    w.caller.tick_ms = LONG_MS;
    Kv__Operation get = KV__OPERATION__INIT;
    const struct probe p = {&w.caller, servers, 3, kv_method(KV__KIND__GET),
                            &get.base};
    for (size_t first = 0; first < 3; first++)
        ck_assert_uint_eq(probe_first(&p, first, CLOCK_NEVER), 1);
    let(&w, false, false);
    ck_assert_uint_eq(probe_after_miss(&p, 1, LONG_MS, CLOCK_NEVER), 2);
    end(&w);
}
END_TEST

START_TEST(a_witness_knows_what_may_have_run)
{
    struct world w;
    begin(&w);
    struct witness witness;
    witness_init(&witness, w.me);
    ck_assert(!ask(&w, "eve", LONG_MS, NULL));
    ck_assert(!witness.may_have_run);
    let(&w, false, false);
    ck_assert(!ask(&w, "bob", LONG_MS, NULL));
    ck_assert(witness.may_have_run);
    let(&w, true, false);
    ck_assert(ask(&w, "bob", LONG_MS, NULL));
    char *text = witness_text(&witness);
    ck_assert_str_eq(
        text, "unknown: it may have run, may still run, or may never run "
              "(no answer from eve)");
    free(text);
    witness_release(&witness);
    end(&w);
}
END_TEST

START_TEST(a_witness_does_not_blame_a_peer_for_the_deadline)
{
    struct world w;
    begin(&w);
    struct witness witness;
    witness_init(&witness, w.me);
    ck_assert(ask(&w, "bob", LONG_MS, NULL));
    let(&w, true, true);
    ck_assert(!ask(&w, "bob", 0, NULL));
    ck_assert_uint_eq(witness.n_silent, 0);
    ck_assert(!ask(&w, "bob", 1, NULL));
    ck_assert_uint_eq(witness.n_silent, 1);
    let(&w, true, false);
    witness_release(&witness);
    end(&w);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"clerks", "an answer says that it ran once",
         an_answer_says_that_it_ran_once, 0},
        {"clerks", "what was not answered may have run, for good",
         what_was_not_answered_may_have_run_for_good, 0},
        {"clerks", "a try takes so many ticks", a_try_takes_so_many_ticks, 0},
        {"clerks", "it goes on until its deadline, or nobody waits",
         it_goes_on_until_its_deadline_or_nobody_waits, 0},
        {"clerks", "it rests for a tick, or less", it_rests_for_a_tick_or_less,
         0},
        {"clerks", "a session that was used is closed",
         a_session_that_was_used_is_closed, 0},
        {"clerks", "a server may answer with packed bytes",
         a_server_may_answer_with_packed_bytes, 0},
        {"clerks", "an oversized operation is refused without a call",
         an_oversized_operation_is_refused_without_a_call, 0},
        {"clerks", "slow round trips stretch the tick",
         slow_round_trips_stretch_the_tick, 0},
        {"clerks", "a probe finds the server that is up",
         a_probe_finds_the_server_that_is_up, 0},
        {"clerks", "a witness knows what may have run",
         a_witness_knows_what_may_have_run, 0},
        {"clerks", "a witness does not blame a peer for the deadline",
         a_witness_does_not_blame_a_peer_for_the_deadline, 0},
    };
    return unit_main(argc, argv, "clerks caller", tests,
                     sizeof tests / sizeof tests[0]);
}
