#include "lab4-shardkv/transactions/coordinator.h"

#include <stdbool.h>
#include <stdlib.h>

#include "common/clerks/calls.h"
#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "lab3-paxos/replica.h"
#include "lab3-paxos/rsm.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/apply.h"
#include "lab4-shardkv/transactions/neighbors.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/peer.pb-c.h"
#include "lab4-shardkv/transactions/txns.h"
#include "lab4-shardkv/transactions/votes.h"

enum {
    // In ticks.
    LOG_TICKS = 100, // for our own log
    ASK_TICKS = 10,  // for a vote, before the next server is asked
    REPLY_TICKS = 5, // for an abort and the reply, before the client gives up
};

static void read_low(void *shards, void *low)
{
    *(uint64_t *)low = txns_low(shards_txns(shards));
}

int64_t coordinator_tick_ms(const struct coordinator *c)
{
    return node_tick_ms(c->node, c->tick_ms);
}

int64_t coordinator_log_ms(const struct coordinator *c)
{
    return clock_now_ms() + LOG_TICKS * coordinator_tick_ms(c);
}

uint64_t coordinator_low(const struct coordinator *c)
{
    uint64_t low;
    rsm_read_local(replica_rsm(c->replica), read_low, &low);
    return low;
}

// --- Votes -----------------------------------------------------------------

struct collecting {
    const Txn__Transaction *txn;
    struct neighbors *neighbors;
    Txn__Answer **votes;   // one for each of txn->groups; NULL: missing
    Txn__Answer *decision; // NULL: none yet

    // For the current call of rpc_gather.
    size_t asked[RPC_GATHER_MAX]; // indexes into txn->groups
    struct neighbor called[RPC_GATHER_MAX];
    int64_t cut_short_ms; // from then on, a failure is not the server's fault
    bool must_pause; // a group waits for locks, or all its servers have failed
};

static bool take_vote(void *collecting, size_t i, struct rpc_answer *answer)
{
    struct collecting *v = collecting;
    Txn__Answer *vote = (Txn__Answer *)answer->reply;
    if (vote != NULL || clock_now_ms() < v->cut_short_ms)
        neighbors_note(v->neighbors, &v->called[i], vote != NULL);
    if (vote != NULL)
        neighbors_follow(v->neighbors, v->called[i].group, vote->leader);
    if (vote == NULL || vote->status == TXN__STATUS__WAIT) {
        if (vote != NULL || v->called[i].is_silent)
            v->must_pause = true;
        return true;
    }
    v->votes[v->asked[i]] = vote;
    answer->reply = NULL;
    v->decision = votes_decide(v->txn, v->votes);
    return v->decision == NULL;
}

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

// Asks one server of each group whose vote is missing, all at once.
static void ask(const struct coordinator *c, struct collecting *v,
                const Txn__PrepareRequest *request, int64_t votes_ms)
{
    static const struct rpc_method method = {&txn__groups__descriptor,
                                             "Prepare"};
    const char *servers[RPC_GATHER_MAX];
    size_t count = 0;
    int64_t tick_ms = 0;
    for (size_t i = 0; i < v->txn->n_groups && count < RPC_GATHER_MAX; i++) {
        if (v->votes[i] != NULL)
            continue;
        struct neighbor n = neighbors_find(c->neighbors, v->txn->groups[i]);
        if (n.tick_ms > tick_ms)
            tick_ms = n.tick_ms;
        servers[count] = n.server;
        v->called[count] = n;
        v->asked[count++] = i;
    }
    int64_t ask_ms = clock_now_ms() + ASK_TICKS * tick_ms;
    v->cut_short_ms = ask_ms > votes_ms ? votes_ms : CLOCK_NEVER;
    rpc_gather(c->node, servers, count, &method, &request->base,
               earlier(ask_ms, votes_ms), take_vote, v);
}

// The gid of a group whose vote is missing because it does not answer, or 0.
static uint64_t silent_group(const struct collecting *v)
{
    for (size_t i = 0; i < v->txn->n_groups; i++)
        if (v->votes[i] == NULL &&
            neighbors_find(v->neighbors, v->txn->groups[i]).failures > 0)
            return v->txn->groups[i]->gid;
    return 0;
}

static void collect(const struct coordinator *c, struct collecting *v,
                    const Txn__Number *number, int64_t votes_ms)
{
    const struct caller caller = {.node = c->node, .tick_ms = c->tick_ms};
    Txn__PrepareRequest request = TXN__PREPARE_REQUEST__INIT;
    request.number = (Txn__Number *)number;
    request.txn = (Txn__Transaction *)v->txn;
    request.low = coordinator_low(c);
    while (v->decision == NULL && caller_has_time(&caller, votes_ms)) {
        v->must_pause = false;
        ask(c, v, &request, votes_ms);
        if (v->must_pause && v->decision == NULL)
            caller_pause(&caller, votes_ms);
    }
    if (v->decision == NULL) {
        v->decision = votes_again(v->txn); // X12
        v->decision->silent = silent_group(v);
    }
}

// --- The decision ----------------------------------------------------------

static bool is_final(const Txn__Answer *decision)
{
    return decision->status == TXN__STATUS__OK ||
           decision->status == TXN__STATUS__FAILED ||
           decision->status == TXN__STATUS__TOO_LARGE;
}

// X8, X9. Takes ownership of the decision.
static Txn__Answer *decide(const struct coordinator *c,
                           const Txn__Number *number, Txn__Answer *decision)
{
    Txn__Decide decide = TXN__DECIDE__INIT;
    decide.number = (Txn__Number *)number;
    decide.answer = is_final(decision) ? decision : NULL;
    Txn__Entry entry = TXN__ENTRY__INIT;
    entry.what_case = TXN__ENTRY__WHAT_DECIDE;
    entry.decide = &decide;
    Txn__Answer *decided =
        txn_log_submit(c->replica, &entry, coordinator_log_ms(c));
    if (decided == NULL || decided->status != TXN__STATUS__AGAIN) {
        txn__answer__free_unpacked(decision, NULL);
        return decided;
    }
    txn__answer__free_unpacked(decided, NULL);
    return decision;
}

Txn__Answer *coordinator_decide(const struct coordinator *c,
                                const Txn__Answer *begun, int64_t votes_ms)
{
    const Txn__Transaction *txn = begun->txn;
    struct collecting v = {
        .txn = txn,
        .votes = xcalloc(txn->n_groups, sizeof(Txn__Answer *)),
        .neighbors = c->neighbors,
    };
    for (size_t i = 0; i < txn->n_groups; i++)
        if (txn->groups[i]->gid == begun->number->gid)
            v.votes[i] = (Txn__Answer *)begun;
    collect(c, &v, begun->number, votes_ms);
    for (size_t i = 0; i < txn->n_groups; i++)
        if (v.votes[i] != begun)
            txn__answer__free_unpacked(v.votes[i], NULL);
    free(v.votes);
    return decide(c, begun->number, v.decision);
}

// --- From a client ---------------------------------------------------------

// The state of one client request.
struct run {
    Txn__Transaction txn;
    Txn__Timestamp age;
    int64_t locks_ms;    // when to stop waiting for this group's locks
    int64_t votes_ms;    // when to stop waiting for votes
    int64_t deadline_ms; // when the client stops waiting
    bool may_have_run;   // another coordinator has decided the last attempt
};

static Txn__Answer *begin(const struct coordinator *c, struct run *r)
{
    Txn__Begin begin = TXN__BEGIN__INIT;
    begin.txn = &r->txn;
    Txn__Entry entry = TXN__ENTRY__INIT;
    entry.what_case = TXN__ENTRY__WHAT_BEGIN;
    entry.begin = &begin;
    return txn_log_lock(c->replica, &entry, &begin.ticket, r->deadline_ms,
                        r->locks_ms);
}

static Txn__Answer *run_attempts(const struct coordinator *c, struct run *r)
{
    do { // ends: at r->votes_ms
        Txn__Answer *begun = begin(c, r);
        if (begun == NULL || begun->status != TXN__STATUS__YES)
            return begun;
        Txn__Answer *answer = coordinator_decide(
            c, begun,
            earlier(r->votes_ms,
                    clock_now_ms() + VOTE_TICKS * coordinator_tick_ms(c)));
        r->age.clock = begun->txn->age->clock; // X4
        r->age.gid = begun->txn->age->gid;
        r->age.count = begun->txn->age->count;
        r->txn.age = &r->age;
        txn__answer__free_unpacked(begun, NULL);
        r->may_have_run = answer != NULL && answer->status == TXN__STATUS__OVER;
        if (!r->may_have_run)
            return answer;
        txn__answer__free_unpacked(answer, NULL); // X12: wounded, or decided
    } while (clock_now_ms() < r->votes_ms);
    return ops_answer(TXN__STATUS__WAIT);
}

Txn__Answer *coordinator_run(const struct coordinator *c,
                             const Txn__Transaction *request,
                             int64_t deadline_ms)
{
    Txn__Status status = ops_check(request);
    if (status != TXN__STATUS__OK)
        return ops_answer(status);
    struct run r = {.txn = *request,
                    .age = TXN__TIMESTAMP__INIT,
                    .deadline_ms = deadline_ms};
    int64_t now_ms = clock_now_ms();
    r.votes_ms = deadline_ms - earlier(REPLY_TICKS * coordinator_tick_ms(c),
                                       (deadline_ms - now_ms) / 4);
    r.locks_ms = request->wait_ms == 0
                     ? r.votes_ms
                     : earlier(r.votes_ms, now_ms + request->wait_ms);
    Txn__Answer *answer = run_attempts(c, &r);
    if (answer == NULL || is_final(answer))
        return answer;
    // X9. After a commit, the session may have moved away with its shard.
    if (r.may_have_run)
        answer->status = TXN__STATUS__WAIT;
    if (answer->age == NULL && r.txn.age != NULL)
        answer->age = ops_copy(&r.txn.age->base); // X4
    if (answer->status != TXN__STATUS__WAIT || request->wait_ms > 0)
        return answer;
    txn__answer__free_unpacked(answer, NULL);
    return NULL; // with wait_ms 0, the client does not accept WAIT
}
