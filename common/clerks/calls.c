#include "common/clerks/calls.h"

#include <assert.h>
#include <inttypes.h>

#include "common/kv/store.h"
#include "common/rpc/misuse.h"
#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/log.h"
#include "common/runtime/random.h"

// --- Sessions --------------------------------------------------------------

static void open_session(struct session *s)
{
    s->client = random_id();
    s->client += s->client == 0;
    s->sequence = 0;
}

uint64_t session_client(struct session *s)
{
    if (s->client == 0)
        open_session(s);
    return s->client;
}

uint64_t session_next(struct session *s)
{
    session_client(s);
    return ++s->sequence;
}

void session_expired(struct session *s)
{
    log_info("clerk", "session %" PRIx64 " has expired", s->client);
    open_session(s);
}

bool session_is_used(const struct session *s)
{
    return s->sequence > 0;
}

// --- Calls -----------------------------------------------------------------

int64_t caller_tick_ms(const struct caller *c)
{
    return node_tick_ms(c->node, c->tick_ms);
}

ProtobufCMessage *caller_call(struct caller *c, const char *to,
                              const struct rpc_method *method,
                              const ProtobufCMessage *request,
                              int64_t deadline_ms, bool *ran)
{
    misuse_check_message(__func__, request, NULL);
    if (c->try_ticks > 0) {
        size_t bytes = protobuf_c_message_get_packed_size(request);
        size_t more = CALLER_CONCURRENCY * bytes / RPC_TICK_BYTES;
        int64_t end_ms = clock_now_ms() + c->try_ticks * caller_tick_ms(c) +
                         (int64_t)more * c->tick_ms;
        deadline_ms = end_ms < deadline_ms ? end_ms : deadline_ms;
    }
    struct rpc_answer answer;
    int64_t began_ms = clock_now_ms();
    rpc_call(c->node, to, method, request, deadline_ms, &answer);
    // The handler may have waited, so the time is only an upper bound.
    int64_t took_ms = clock_now_ms() - began_ms;
    if (answer.outcome == RPC_OK && took_ms < caller_tick_ms(c))
        node_note_round_trip(c->node, took_ms);
    if (ran != NULL)
        *ran = *ran || answer.outcome == RPC_UNKNOWN;
    ProtobufCMessage *reply = answer.reply;
    answer.reply = NULL;
    rpc_answer_release(&answer);
    return reply;
}

bool caller_has_time(const struct caller *c, int64_t deadline_ms)
{
    misuse_check_deadline(__func__, deadline_ms);
    return clock_now_ms() < deadline_ms && !node_is_cancelled(c->node);
}

void caller_pause(const struct caller *c, int64_t deadline_ms)
{
    misuse_check_deadline(__func__, deadline_ms);
    int64_t end_ms = clock_now_ms() + c->tick_ms;
    clock_sleep_until_ms(end_ms < deadline_ms ? end_ms : deadline_ms);
}

int64_t caller_close_deadline_ms(const struct caller *c)
{
    return clock_now_ms() + CALLER_CLOSE_TICKS * c->tick_ms;
}

const char *caller_outcome_text(bool may_have_run)
{
    return may_have_run
               ? "unknown: it may have run, may still run, or may never run"
               : "no server could be reached (not running, or no "
                 "permission) or would serve it: it did not run and "
                 "will not run";
}

// --- Key/value operations --------------------------------------------------

static const struct rpc_method methods[] = {
    [KV__KIND__GET] = {&kv__key_value__descriptor, "Get"},
    [KV__KIND__PUT] = {&kv__key_value__descriptor, "Put"},
    [KV__KIND__APPEND] = {&kv__key_value__descriptor, "Append"},
    [KV__KIND__CLOSE] = {&kv__key_value__descriptor, "Close"},
};

struct rpc_method kv_method(Kv__Kind kind)
{
    assert(kind >= KV__KIND__GET && kind <= KV__KIND__CLOSE);
    return methods[kind];
}

void kv_number(struct session *s, Kv__Operation *op)
{
    if (s->client == 0)
        open_session(s);
    bool once = op->kind == KV__KIND__PUT || op->kind == KV__KIND__APPEND;
    op->client = s->client;
    op->sequence = once ? ++s->sequence : 0;
}

static bool sends_oversized;

void kv_send_oversized(void)
{
    sends_oversized = true;
}

// Returns whether the key or value exceeds its limit, and logs that if so.
static bool exceeds(const char *what, size_t bytes, size_t limit)
{
    if (bytes > limit)
        log_warn("clerk", "refused: the %s exceeds the limit of %zu bytes",
                 what, limit);
    return bytes > limit;
}

static Kv__Answer *too_large(void)
{
    Kv__Answer *answer = xmalloc(sizeof *answer);
    kv__answer__init(answer);
    answer->status = KV__STATUS__TOO_LARGE;
    return answer;
}

Kv__Answer *kv_call(struct caller *c, const char *to, const Kv__Operation *op,
                    int64_t deadline_ms, bool *ran)
{
    if (!sends_oversized && (exceeds("key", op->key.len, STORE_KEY_MAX) ||
                             exceeds("value", op->value.len, STORE_VALUE_MAX)))
        return too_large();
    struct rpc_method method = kv_method(op->kind);
    Kv__Answer *answer =
        (Kv__Answer *)caller_call(c, to, &method, &op->base, deadline_ms, ran);
    if (answer != NULL && answer->queued && ran != NULL)
        *ran = true;
    return answer;
}

bool kv_expired(struct session *s, Kv__Operation *op, bool ran)
{
    session_expired(s);
    if (!ran)
        kv_number(s, op);
    return ran;
}

Kv__Answer *kv_final_answer(Kv__Answer *answer)
{
    if (answer == NULL || answer->status != KV__STATUS__SESSION_EXPIRED)
        return answer;
    kv__answer__free_unpacked(answer, NULL);
    return NULL;
}

void kv_close(struct caller *c, struct session *s, const char *to,
              struct slice key, int64_t deadline_ms)
{
    if (!session_is_used(s))
        return;
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = KV__KIND__CLOSE;
    op.key.data = (uint8_t *)key.data;
    op.key.len = key.size;
    op.client = session_client(s);
    op.sequence = session_next(s);
    kv__answer__free_unpacked(kv_call(c, to, &op, deadline_ms, NULL), NULL);
}
