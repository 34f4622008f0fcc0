// clerk.c - the client library of transactions.
//
// txn_clerk_run sends a transaction to the group that serves the lowest shard
// of its keys, and retries until it has a final answer or its deadline has
// passed. Each round is one `try`: it assigns the keys to groups by the latest
// known configuration, makes one `call`, and lets `judge` interpret the answer.
//
// The transaction has a sequence number in a *session*, by which servers
// recognize a retry. The last section lets a test drive a clerk by RPC.
#include "lab4-shardkv/transactions/clerk.h"

#include <stdlib.h>

#include "common/clerks/calls.h"
#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/clerk.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/transactions/choice.h"
#include "lab4-shardkv/transactions/coordinator.h"
#include "lab4-shardkv/transactions/ops.h"

enum {
    // The timeout of one call: longer than the server's wait for votes.
    TRY_TICKS = VOTE_TICKS + 10,
    // The last ticks of a call are reserved for the commit, not for locks.
    COMMIT_TICKS = 20,
};

// The state of one txn_clerk_run, which lasts through all its retries.
struct attempt {
    void *clerk; // ../clerk.h; it has the sessions and the configuration
    Txn__Transaction txn;     // the request; it borrows the caller's operations
    Txn__Timestamp timestamp; // txn.timestamp points here once it is known
    size_t shard;      // the lowest shard of its keys, whose session it uses
    bool may_have_run; // an attempt got no answer, or WAIT
    size_t failures;   // calls that got no answer
    bool waits;        // the last answer was WAIT
    bool has_replied;  // the last call got an answer
};

static size_t shard_of(const Txn__Operation *op, const Shard__Config *config)
{
    return config_shard_of(slice_of(op->key.data, op->key.len),
                           config->n_owners);
}

// Sets each operation's group, and the list of groups, from `config`. Returns
// false if a shard is unassigned. `a` owns the list, but borrows the groups in
// it.
static bool find_groups(struct attempt *a, const Shard__Config *config)
{
    Txn__Transaction *txn = &a->txn;
    for (size_t i = 0; i < txn->n_ops; i++)
        txn->ops[i]->gid = config->owners[shard_of(txn->ops[i], config)];
    txn->groups =
        xrealloc(txn->groups, (config->n_groups + 1) * sizeof(Shard__Group *));
    txn->n_groups = 0;
    for (size_t g = 0; g < config->n_groups; g++) {
        size_t i = 0;
        while (i < txn->n_ops && txn->ops[i]->gid != config->groups[g]->gid)
            i++;
        if (i < txn->n_ops)
            txn->groups[txn->n_groups++] = config->groups[g];
    }
    for (size_t i = 0; i < txn->n_ops; i++)
        if (txn->ops[i]->gid == 0)
            return false;
    return true;
}

// Gives the transaction the next sequence number of its session.
static void number(struct attempt *a)
{
    struct session *session = &clerk_parts(a->clerk).sessions[a->shard];
    a->txn.client = session_client(session);
    a->txn.sequence = session_next(session);
}

// Saves the timestamp from an answer, if it has one. Retries carry it, so the
// transaction keeps its place in the queues for locks.
static void keep_timestamp(struct attempt *a, const Txn__Timestamp *timestamp)
{
    if (timestamp == NULL)
        return;
    a->timestamp.clock = timestamp->clock;
    a->timestamp.gid = timestamp->gid;
    a->timestamp.count = timestamp->count;
    a->txn.timestamp = &a->timestamp;
}

// Calls one server of the coordinator group, and chooses the server for the
// next call. Returns the answer (owned), or NULL if there was no reply.
static Txn__Answer *call(struct attempt *a, int64_t deadline_ms)
{
    static const struct rpc_method method = {&txn__transactions__descriptor,
                                             "Run"};
    struct clerk_parts parts = clerk_parts(a->clerk);
    const Shard__Group *coord =
        config_group(parts.config, parts.config->owners[a->shard]);
    size_t *server = clerk_server_of(a->clerk, coord);
    struct caller caller = *parts.caller;
    // Each call is an entry of the log, so a long queue is polled less often.
    caller.try_ticks = a->waits ? 2 * TRY_TICKS : TRY_TICKS;
    int64_t tick_ms = caller_tick_ms(&caller);
    a->txn.wait_ms = (uint32_t)((caller.try_ticks - COMMIT_TICKS) * tick_ms);
    caller.try_ticks += (int)coordinator_extra_ticks(&a->txn);
    int64_t timeout_at_ms = clock_now_ms() + caller.try_ticks * tick_ms;
    Txn__Answer *answer =
        (Txn__Answer *)caller_call(&caller, coord->servers[*server], &method,
                                   &a->txn.base, deadline_ms, &a->may_have_run);
    a->waits = answer != NULL && answer->status == TXN__STATUS__WAIT;
    if (answer == NULL && a->has_replied && clock_now_ms() >= deadline_ms)
        return NULL; // our time has run out, which is not the server's fault
    a->has_replied = answer != NULL;
    if (answer == NULL) {
        // After a timeout, probe for a server that is up. A call that failed
        // early cost little, so just try the next server.
        if (clock_now_ms() >= timeout_at_ms - tick_ms)
            choice_after_miss(a->clerk, coord, tick_ms, deadline_ms);
        else
            *server = (*server + 1) % coord->n_servers;
        if (++a->failures % coord->n_servers == 0)
            clerk_ask_masters(a->clerk, deadline_ms); // the group may have left
    } else {
        choice_follow(a->clerk, coord, answer, deadline_ms);
    }
    return answer;
}

// Takes ownership of `answer`, and returns it if it is final. Otherwise returns
// NULL, and the transaction is sent again. Sets *is_lost if the session has
// expired after an attempt that may have run.
static Txn__Answer *judge(struct attempt *a, Txn__Answer *answer,
                          int64_t deadline_ms, bool *is_lost)
{
    // SOLUTION BEGIN T1 step 2; stub: not_implemented("T1 judge");
    if (answer->status == TXN__STATUS__SESSION_EXPIRED) {
        *is_lost = a->may_have_run;
        session_expired(&clerk_parts(a->clerk).sessions[a->shard]);
        number(a);
    } else if (answer->status == TXN__STATUS__WRONG_GROUP ||
               answer->status == TXN__STATUS__AGAIN) {
        clerk_ask_masters(a->clerk, deadline_ms); // K2
    } else {
        return answer;
    }
    txn__answer__free_unpacked(answer, NULL);
    return NULL;
    // SOLUTION END
}

// Makes one attempt. Returns the answer (owned) if it is final, else NULL.
static Txn__Answer *try(struct attempt *a, int64_t deadline_ms, bool *is_lost)
{
    if (!find_groups(a, clerk_parts(a->clerk).config)) {
        clerk_ask_masters(a->clerk, deadline_ms);
        return NULL;
    }
    Txn__Status status = ops_check(&a->txn);
    if (status != TXN__STATUS__OK)
        return ops_answer(status);
    if (a->txn.client == 0)
        number(a);
    Txn__Answer *answer = call(a, deadline_ms);
    if (answer == NULL)
        return NULL;
    keep_timestamp(a, answer->timestamp);
    if (!a->waits)
        return judge(a, answer, deadline_ms, is_lost);
    a->may_have_run = true;
    txn__answer__free_unpacked(answer, NULL);
    return NULL;
}

Txn__Answer *txn_clerk_run(void *clerk, Txn__Operation **ops, size_t count,
                           int64_t deadline_ms, bool *may_have_run)
{
    struct attempt a = {.clerk = clerk,
                        .txn = TXN__TRANSACTION__INIT,
                        .timestamp = TXN__TIMESTAMP__INIT};
    *may_have_run = false;
    const struct caller *caller = clerk_parts(clerk).caller;
    while (clerk_parts(clerk).config == NULL &&
           caller_has_time(caller, deadline_ms))
        clerk_ask_masters(clerk, deadline_ms); // ends: at the deadline
    const Shard__Config *config = clerk_parts(clerk).config;
    if (config == NULL)
        return NULL;
    a.txn.ops = ops;
    a.txn.n_ops = count;
    a.shard = choice_shard(config, ops, count);
    Txn__Answer *answer = NULL;
    bool is_lost = false;
    while (answer == NULL && !is_lost && caller_has_time(caller, deadline_ms))
        answer = try(&a, deadline_ms, &is_lost); // ends: at the deadline
    free(a.txn.groups);
    *may_have_run = a.may_have_run;
    return answer;
}

// --- Driven by a test ------------------------------------------------------

// A clerk behind the service Clerk of api.proto.
struct driven {
    Txn__Clerk_Service service; // must be first: it is cast
    void *clerk;
};

static void driven_run(Txn__Clerk_Service *service,
                       const Txn__ClerkRequest *request,
                       Txn__Answer_Closure reply, void *call)
{
    struct driven *d = (struct driven *)service;
    bool may_have_run;
    Txn__Answer *answer =
        txn_clerk_run(d->clerk, request->ops, request->n_ops,
                      clock_now_ms() + request->timeout_ms, &may_have_run);
    if (answer == NULL && !may_have_run && request->report_not_run)
        answer = ops_answer(TXN__STATUS__AGAIN);
    if (answer != NULL)
        reply(answer, call);
    txn__answer__free_unpacked(answer, NULL);
}

ProtobufCService *txn_clerk_start(struct node *n, const void *arg)
{
    static const Txn__Clerk_Service init = TXN__CLERK__INIT(driven_);
    struct driven *d = xcalloc(1, sizeof *d);
    d->service = init;
    d->clerk = clerk_kind.start(n, arg);
    return &d->service.base;
}

void txn_clerk_stop(ProtobufCService *clerk)
{
    struct driven *d = (struct driven *)clerk;
    clerk_kind.stop(d->clerk);
    free(d);
}
