#include "lab4-shardkv/transactions/coordinator.h"

#include <stdbool.h>

#include "common/clerks/calls.h"
#include "common/rpc/node.h"
#include "common/runtime/clock.h"
#include "lab3-paxos/replica.h"
#include "lab3-paxos/rsm.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/apply.h"
#include "lab4-shardkv/transactions/commit.h"
#include "lab4-shardkv/transactions/neighbors.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns.h"
#include "lab4-shardkv/transactions/votes.h"

enum {
    // In ticks.
    LOG_TICKS = 100, // for our own log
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

Txn__Answer *coordinator_submit(const struct coordinator *c,
                                const Txn__Entry *entry)
{
    return txn_log_submit(c->replica, entry, coordinator_log_ms(c));
}

bool coordinator_has_time(const struct coordinator *c, int64_t deadline_ms)
{
    const struct caller caller = {.node = c->node, .tick_ms = c->tick_ms};
    return caller_has_time(&caller, deadline_ms);
}

void coordinator_pause(const struct coordinator *c, int64_t deadline_ms)
{
    const struct caller caller = {.node = c->node, .tick_ms = c->tick_ms};
    caller_pause(&caller, deadline_ms);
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

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

// The gid of a participant that does not answer, or 0.
static uint64_t silent_group(const struct coordinator *c,
                             const Txn__Transaction *txn)
{
    for (size_t i = 0; i < txn->n_groups; i++)
        if (neighbors_find(c->neighbors, txn->groups[i]).failures > 0)
            return txn->groups[i]->gid;
    return 0;
}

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
        int64_t votes_ms = earlier(
            r->votes_ms, clock_now_ms() + VOTE_TICKS * coordinator_tick_ms(c));
        Txn__Answer *answer = commit_decide(c, begun, votes_ms);
        if (answer != NULL && answer->status == TXN__STATUS__AGAIN &&
            clock_now_ms() >= votes_ms)
            answer->silent = silent_group(c, begun->txn);
        r->age.clock = begun->txn->age->clock; // X4
        r->age.gid = begun->txn->age->gid;
        r->age.count = begun->txn->age->count;
        r->txn.age = &r->age;
        txn__answer__free_unpacked(begun, NULL);
        r->may_have_run = answer != NULL && answer->status == TXN__STATUS__OVER;
        if (!r->may_have_run)
            return answer;
        txn__answer__free_unpacked(answer, NULL); // wounded, or decided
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
    if (answer == NULL || ops_is_final(answer))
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
