#include "lab4-shardkv/transactions/tests/mock_groups.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/mutex.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/scenario.h"
#include "lab4-shardkv/transactions/peer.pb-c.h"
#include "lab4-shardkv/transactions/tests/group_facts.h"

enum {
    GID_STEP = 10,
    NAME_MAX_BYTES = 12,
    GROUPS_RECORDED = 4,  // a report has the calls to so many groups, and
    CALLS_RECORDED = 8,   // so many calls to each of them
    THREADS_CALLS_MAX = 6 // with threads, a group answers all later calls
};

static const struct rule_text GATHER = {
    "2.5", "rpc_gather sends one request to 1 to RPC_GATHER_MAX servers. The "
           "participants beyond that number are asked later."};
static const struct rule_text SERVER = {
    "2.5", "Calls go to the servers that neighbors_find has chosen."};

struct mock_group mock_groups[MOCK_GROUPS_MAX];

static struct {
    char text[MOCK_SERVERS][NAME_MAX_BYTES];
    char *servers[MOCK_SERVERS];
} names[MOCK_GROUPS_MAX];

static struct mutex lock;                      // guards the groups during a run
static const struct mock_judge *_Atomic judge; // NULL between runs
static thread_local bool is_test_thread;
static int64_t began_ms;
static _Atomic bool has_called; // in this run
static _Atomic bool has_threads;

// --- The groups and their transaction ----------------------------------------

void mock_groups_reset(void)
{
    for (size_t i = 0; i < MOCK_GROUPS_MAX; i++) {
        struct mock_group *g = &mock_groups[i];
        *g = (struct mock_group){.group = SHARD__GROUP__INIT,
                                 .vote = TXN__STATUS__YES};
        g->group.gid = GID_STEP * (i + 1);
        g->group.servers = names[i].servers;
        g->group.n_servers = MOCK_SERVERS;
        for (size_t s = 0; s < MOCK_SERVERS && names[i].servers[s] == NULL;
             s++) {
            snprintf(names[i].text[s], NAME_MAX_BYTES, "g%d-%d",
                     (int)g->group.gid, (int)s + 1);
            names[i].servers[s] = names[i].text[s];
        }
    }
}

// The operations are in the opposite order of their groups.
Txn__Transaction *mock_groups_transaction(size_t count)
{
    static Txn__Operation ops[MOCK_GROUPS_MAX];
    static Txn__Operation *op_list[MOCK_GROUPS_MAX];
    static Shard__Group *group_list[MOCK_GROUPS_MAX];
    static uint8_t keys[MOCK_GROUPS_MAX];
    static Txn__Timestamp timestamp = TXN__TIMESTAMP__INIT;
    static Txn__Transaction txn = TXN__TRANSACTION__INIT;
    for (size_t i = 0; i < count; i++) {
        keys[i] = (uint8_t)(i + 1);
        txn__operation__init(&ops[i]);
        ops[i].key = (ProtobufCBinaryData){1, &keys[i]};
        ops[i].gid = mock_groups[count - 1 - i].group.gid;
        op_list[i] = &ops[i];
        group_list[i] = &mock_groups[i].group;
    }
    timestamp.clock = timestamp.gid = timestamp.count = GID_STEP;
    txn.timestamp = &timestamp;
    txn.client = txn.sequence = 1;
    txn.ops = op_list;
    txn.groups = group_list;
    txn.n_ops = txn.n_groups = count;
    return &txn;
}

Txn__Answer *mock_groups_vote(size_t index, Txn__Status status)
{
    Txn__Answer *vote = ops_answer(status);
    if (status != TXN__STATUS__YES && status != TXN__STATUS__FAILED)
        return vote;
    Txn__Found *found = xmalloc(sizeof *found);
    txn__found__init(found);
    const char *value = names[index].servers[0]; // it differs for each group
    found->found = true;
    found->value =
        (ProtobufCBinaryData){strlen(value), (uint8_t *)xstrdup(value)};
    vote->found = xmalloc(sizeof(Txn__Found *));
    vote->found[vote->n_found++] = found;
    vote->refused = status == TXN__STATUS__FAILED;
    return vote;
}

// --- Runs --------------------------------------------------------------------

void mock_groups_begin_run(const struct mock_judge *of_run)
{
    for (size_t i = 0; i < MOCK_GROUPS_MAX; i++) {
        mock_groups[i].calls = 0;
        mock_groups[i].call = CALL_NONE;
        mock_groups[i].has_voted = false;
    }
    mutex_init(&lock);
    is_test_thread = true;
    began_ms = clock_now_ms();
    has_called = false;
    judge = of_run;
}

void mock_groups_end_run(void)
{
    judge = NULL;
    mutex_destroy(&lock);
}

int64_t mock_groups_elapsed_ms(void)
{
    return clock_now_ms() - began_ms;
}

bool mock_groups_are_running(void)
{
    return judge != NULL;
}

bool mock_groups_see_threads(void)
{
    if (judge != NULL && !is_test_thread)
        has_threads = true;
    return has_threads;
}

// A coordinator that sleeps before its first call is waiting for threads that
// have yet to run.
bool mock_groups_hold_clock(void)
{
    if (judge == NULL)
        return false;
    if (!has_called)
        has_threads = true;
    return mock_groups_see_threads();
}

// --- Calls -------------------------------------------------------------------

// A call on its way.
struct flight {
    struct mock_group *to; // NULL once it has ended
    const char *server;
    const char *method;
    int64_t end_ms;
    struct rpc_answer answer;
};

static struct mock_group *group_of(const char *name, size_t *server)
{
    size_t index = name != NULL && name[0] == 'g'
                       ? strtoul(name + 1, NULL, 10) / GID_STEP - 1
                       : MOCK_GROUPS_MAX;
    for (size_t s = 0; index < MOCK_GROUPS_MAX && s < MOCK_SERVERS; s++)
        if (strcmp(names[index].servers[s], name) == 0) {
            *server = s;
            return &mock_groups[index];
        }
    rule_fail(__FILE__, __LINE__, &SERVER,
              "a call goes to %s, which is no group's server",
              unit_string(name));
}

static ProtobufCMessage *reply_of(const struct mock_group *g,
                                  const ProtobufCMessage *request,
                                  bool has_recovered)
{
    if (request->descriptor == &txn__finish_request__descriptor)
        return ops_copy(&((Txn__FinishReply)TXN__FINISH_REPLY__INIT).base);
    bool waits = !has_recovered && mock_groups_elapsed_ms() <
                                       (int64_t)g->wait_ticks * MOCK_TICK_MS;
    return &mock_groups_vote((size_t)(g - mock_groups),
                             waits ? TXN__STATUS__WAIT : g->vote)
                ->base;
}

static void decide_outcome(struct flight *f, size_t server,
                           const ProtobufCMessage *request, int64_t deadline_ms)
{
    const struct mock_group *g = f->to;
    bool has_recovered = has_threads && g->calls >= THREADS_CALLS_MAX;
    enum health health = has_recovered ? HEALTH_UP : g->health[server];
    int64_t now_ms = clock_now_ms();
    int64_t reply_ms = now_ms + 1 + (int64_t)g->delay_ticks * MOCK_TICK_MS;
    if (health == HEALTH_CRASHED || deadline_ms <= now_ms) {
        f->answer.outcome = RPC_REFUSED;
        f->end_ms = now_ms;
    } else if (health == HEALTH_HUNG ||
               (!has_recovered &&
                (g->calls < g->lost_replies || reply_ms >= deadline_ms))) {
        f->answer.outcome = RPC_UNKNOWN;
        f->end_ms = deadline_ms;
    } else {
        f->answer.outcome = RPC_OK;
        f->answer.reply = reply_of(g, request, has_recovered);
        f->end_ms = reply_ms;
    }
}

static struct flight send_call(const char *to, const ProtobufCMessage *request,
                               int64_t deadline_ms)
{
    mock_groups_see_threads();
    has_called = true;
    mutex_lock(&lock);
    size_t server;
    struct mock_group *g = group_of(to, &server);
    bool is_finish = request->descriptor == &txn__finish_request__descriptor;
    struct flight f = {
        .to = g, .server = to, .method = is_finish ? "Finish" : "Prepare"};
    decide_outcome(&f, server, request, deadline_ms);
    bool is_at_once = g->calls > 0 && g->called_ms == clock_now_ms();
    g->calls_at_once = is_at_once ? g->calls_at_once + 1 : 1;
    judge->sent(g, server, request, deadline_ms, f.answer.reply != NULL);
    g->calls++;
    g->called_ms = clock_now_ms();
    g->server = server;
    g->call = CALL_OPEN;
    mutex_unlock(&lock);
    return f;
}

static void record_end(const struct flight *f, const Txn__Answer *vote)
{
    if (f->to - mock_groups >= GROUPS_RECORDED || f->to->calls > CALLS_RECORDED)
        return;
    unit_call("  tick %d: the %s to %s ends",
              (int)(mock_groups_elapsed_ms() / MOCK_TICK_MS), f->method,
              f->server);
    if (vote != NULL)
        unit_result("%s", answer_text(vote));
    else if (f->answer.outcome == RPC_OK)
        unit_result("a reply");
    else
        unit_result(f->answer.outcome == RPC_UNKNOWN ? "timeout" : "refused");
}

// Waits for the call's outcome, which the coordinator gets next.
static void end_call(struct flight *f)
{
    clock_sleep_until_ms(f->end_ms);
    mutex_lock(&lock);
    struct mock_group *g = f->to;
    const ProtobufCMessage *reply = f->answer.reply;
    const Txn__Answer *vote =
        reply != NULL && reply->descriptor == &txn__answer__descriptor
            ? (const Txn__Answer *)reply
            : NULL;
    if (unit_is_recording())
        record_end(f, vote);
    g->ended_ms = clock_now_ms();
    g->call = reply != NULL ? CALL_ANSWERED : CALL_FAILED;
    if (vote != NULL && vote->status == TXN__STATUS__WAIT) {
        g->call = CALL_WAIT;
    } else if (vote != NULL && !g->has_voted) {
        g->has_voted = true;
        judge->voted(g);
    }
    f->to = NULL;
    mutex_unlock(&lock);
}

struct rpc_answer mock_groups_answer(const char *to,
                                     const ProtobufCMessage *request,
                                     int64_t deadline_ms)
{
    struct flight f = send_call(to, request, deadline_ms);
    end_call(&f);
    return f.answer;
}

// Returns the index of the open call that ends first.
static size_t next_to_end(const struct flight *flights, size_t count)
{
    size_t next = count;
    for (size_t i = 0; i < count; i++)
        if (flights[i].to != NULL &&
            (next == count || flights[i].end_ms < flights[next].end_ms))
            next = i;
    return next;
}

size_t mock_groups_gather(const char *const *to, size_t count,
                          const ProtobufCMessage *request, int64_t deadline_ms,
                          bool (*each)(void *arg, size_t i,
                                       struct rpc_answer *answer),
                          void *arg)
{
    rule_expect(&GATHER, count >= 1 && count <= RPC_GATHER_MAX,
                "next, rpc_gather is called with %zu servers", count);
    struct flight flights[RPC_GATHER_MAX];
    for (size_t i = 0; i < count; i++)
        flights[i] = send_call(to[i], request, deadline_ms);
    size_t ended = 0;
    for (bool wants_more = true; wants_more && ended < count; ended++) {
        size_t i = next_to_end(flights, count);
        end_call(&flights[i]);
        wants_more = each(arg, i, &flights[i].answer);
    }
    for (size_t i = 0; i < count; i++)
        rpc_answer_release(&flights[i].answer);
    return ended;
}

Txn__Answer *mock_groups_log(const ProtobufCMessage *entry)
{
    mock_groups_see_threads();
    mutex_lock(&lock);
    Txn__Answer *reply = judge->logged(entry);
    mutex_unlock(&lock);
    return reply;
}
