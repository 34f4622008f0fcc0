#include "lab4-shardkv/tests/clerk_peers.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "grading/harness/check/expect.h"
#include "lab4-shardkv/clerk.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master_clerk.h"
#include "lab4-shardkv/tests/clerk_rules.h"

static struct node *node; // of all clerks; it has no socket
static void *clerk;

static Shard__Config *newest; // the master's reply; NULL: none
static Shard__Config *coming[PEERS_CONFIGS_MAX];
static size_t coming_count;

static struct play {
    const char *script; // what is left of it
    Kv__Status status;
    uint64_t ran_in; // the session in which the operation has run; 0: none
    struct clerk_peers_counts counts;
} play;

void *clerk_peers_start(void)
{
    if (node == NULL)
        ck_assert_int_eq(node_open(getenv("TMPDIR"), "me", false, &node),
                         ERR_OK);
    unit_scenario("of a new clerk; the indented ones are made by its try()");
    judged_clerk_begin();
    clerk = clerk_kind.start(node,
                             &(struct master_clerk_spec){"m1", PEERS_TICK_MS});
    return clerk;
}

void clerk_peers_stop(void)
{
    clerk_peers_play("", KV__STATUS__OK); // the clerk may close its sessions
    clerk_kind.stop(clerk);
    clerk = NULL;
    judged_clerk_begin();
    config_free(newest);
    newest = NULL;
    while (coming_count > 0)
        config_free(coming[--coming_count]);
}

bool clerk_peers_are_running(void)
{
    return clerk != NULL;
}

void clerk_peers_add_config(Shard__Config *config)
{
    assert(coming_count < PEERS_CONFIGS_MAX);
    coming[coming_count++] = config;
}

void clerk_peers_play(const char *script, Kv__Status status)
{
    play = (struct play){script, status, .ran_in = 0};
}

struct clerk_peers_counts clerk_peers_counts(void)
{
    return play.counts;
}

// --- Calls -------------------------------------------------------------------

static const struct rpc_answer REFUSED = {RPC_REFUSED, RPC_REASON_NO_PEER,
                                          NULL};

static struct rpc_answer time_out(int64_t deadline_ms)
{
    clock_sleep_until_ms(deadline_ms);
    return (struct rpc_answer){RPC_UNKNOWN, RPC_REASON_TIMEOUT, NULL};
}

static struct rpc_answer answer_query(int64_t deadline_ms)
{
    play.counts.queries++;
    if (deadline_ms <= clock_now_ms())
        return REFUSED;
    if (coming_count > 0) {
        config_free(newest);
        newest = coming[0];
        memmove(coming, coming + 1, --coming_count * sizeof(Shard__Config *));
    }
    if (newest == NULL)
        return time_out(deadline_ms);
    Shard__MasterAnswer *reply = xmalloc(sizeof *reply);
    shard__master_answer__init(reply);
    reply->config = config_copy(newest);
    return (struct rpc_answer){RPC_OK, .reply = &reply->base};
}

static char next_letter(const Kv__Operation *op)
{
    bool has_session =
        op->sequence > 1 || (op->sequence == 1 && play.ran_in != 0);
    while (*play.script == 'e' && !has_session)
        play.script++;
    if (*play.script == '\0')
        return '\0';
    return *play.script++;
}

static struct rpc_answer reply_with(Kv__Status status, const char *value)
{
    Kv__Answer *reply = xmalloc(sizeof *reply);
    kv__answer__init(reply);
    reply->status = status;
    reply->found = value != NULL;
    if (value != NULL)
        reply->value =
            (ProtobufCBinaryData){strlen(value), (uint8_t *)xstrdup(value)};
    return (struct rpc_answer){RPC_OK, .reply = &reply->base};
}

static struct rpc_answer answer_operation(const Kv__Operation *op,
                                          int64_t deadline_ms)
{
    if (deadline_ms <= clock_now_ms())
        return REFUSED;
    char letter = next_letter(op);
    if (letter == 'r')
        return REFUSED;
    if (letter == 'w')
        return reply_with(KV__STATUS__WRONG_GROUP, NULL);
    if (letter == 'e')
        return reply_with(KV__STATUS__SESSION_EXPIRED, NULL);
    if (op->kind != KV__KIND__GET) {
        play.counts.has_run_twice |=
            play.ran_in != 0 && play.ran_in != op->client;
        play.ran_in = op->client;
    }
    if (letter == 'x')
        return time_out(deadline_ms);
    bool has_value = play.status == KV__STATUS__OK && op->kind != KV__KIND__PUT;
    return reply_with(play.status, has_value ? "old" : NULL);
}

struct rpc_answer clerk_peers_answer(const char *to,
                                     const ProtobufCMessage *request,
                                     int64_t deadline_ms)
{
    struct rpc_answer outcome = REFUSED; // of a probe, which is not judged
    if (request->descriptor == &kv__operation__descriptor) {
        const Kv__Operation *op = (const Kv__Operation *)request;
        judged_clerk_calls(to, op, deadline_ms);
        outcome = answer_operation(op, deadline_ms);
        judged_clerk_gets_outcome(&outcome);
    } else if (request->descriptor == &shard__master_operation__descriptor) {
        judged_clerk_asks(deadline_ms);
        outcome = answer_query(deadline_ms);
        judged_clerk_gets_config(outcome.reply != NULL ? newest : NULL);
    }
    return outcome;
}
