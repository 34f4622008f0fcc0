#include "lab4-shardkv/transactions/recovery.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/cond.h"
#include "common/runtime/err.h"
#include "common/runtime/log.h"
#include "common/runtime/mutex.h"
#include "common/runtime/thread.h"
#include "lab3-paxos/replica.h"
#include "lab3-paxos/rsm.h"
#include "lab4-shardkv/master_clerk.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/commit.h"
#include "lab4-shardkv/transactions/coordinator.h"
#include "lab4-shardkv/transactions/departed_groups.h"
#include "lab4-shardkv/transactions/due.h"
#include "lab4-shardkv/transactions/neighbors.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/peer.pb-c.h"

enum {
    // In ticks.
    ANSWER_TICKS = 10, // for a server of another group
    // For a server of a group that did not answer last time. A repeated Finish
    // is answered without an agreement (duplicates.h).
    DOUBT_TICKS = 5,
};

struct recovery {
    struct recovery_spec spec; // constant from recovery_start on

    struct mutex lock; // guards the next three
    struct cond changed;
    bool hurry;
    bool stopped;

    // Used by the thread alone.
    struct thread *thread;
    struct due due;
    struct departed departed;
};

static int64_t after(const struct recovery *e, int64_t ticks)
{
    return clock_now_ms() + ticks * coordinator_tick_ms(e->spec.coordinator);
}

static struct neighbor neighbor_of(const struct recovery *e,
                                   const Shard__Group *group)
{
    return neighbors_find(e->spec.coordinator->neighbors, group);
}

static int64_t deadline_for(const struct neighbor *n)
{
    return clock_now_ms() +
           (n->failures > 0 ? DOUBT_TICKS : ANSWER_TICKS) * n->tick_ms;
}

static void submit(const struct recovery *e, const Txn__Entry *entry)
{
    txn__answer__free_unpacked(coordinator_submit(e->spec.coordinator, entry),
                               NULL);
}

// --- Finish: X10 -----------------------------------------------------------

static bool is_listed(const struct neighbor *list, size_t count, uint64_t gid)
{
    for (size_t i = 0; i < count; i++)
        if (list[i].group->gid == gid)
            return true;
    return false;
}

// Lists the participants that this round calls, and returns their count. A
// `doubtful` round calls the groups whose last call failed, and a normal round
// calls the others. The list borrows from e->due.
static size_t choose_receivers(const struct recovery *e, bool doubtful,
                               struct neighbor to[RPC_GATHER_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < e->due.n_ends; i++) {
        const Txn__Transaction *txn = e->due.ends[i]->txn;
        for (size_t g = 0; g < txn->n_groups && count < RPC_GATHER_MAX; g++) {
            if (is_listed(to, count, txn->groups[g]->gid))
                continue;
            struct neighbor n = neighbor_of(e, txn->groups[g]);
            if ((n.failures > 0) == doubtful && !n.rests)
                to[count++] = n;
        }
    }
    return count;
}

// X17: confirms decisions on behalf of a silent group, if it has left.
static void confirm_for_departed(struct recovery *e, uint64_t gid)
{
    Txn__Ending *endings = xcalloc(e->due.n_ends, sizeof *endings);
    Txn__Confirm confirm = TXN__CONFIRM__INIT;
    confirm.endings = xcalloc(e->due.n_ends, sizeof(Txn__Ending *));
    for (size_t i = 0; i < e->due.n_ends; i++) {
        const Txn__End *end = e->due.ends[i];
        if (ops_group(end->txn, gid) == NULL ||
            !departed_from(&e->departed, end, gid))
            continue;
        txn__ending__init(&endings[i]);
        endings[i].count = end->number->count;
        endings[i].gid = gid;
        confirm.endings[confirm.n_endings++] = &endings[i];
    }
    if (confirm.n_endings > 0) {
        log_info("txn", "group %" PRIu64 " has left; confirming on its behalf",
                 gid);
        Txn__Entry entry = TXN__ENTRY__INIT;
        entry.what_case = TXN__ENTRY__WHAT_CONFIRM;
        entry.confirm = &confirm;
        submit(e, &entry);
    }
    free(confirm.endings);
    free(endings);
}

static void finish(struct recovery *e, bool doubtful)
{
    struct neighbor to[RPC_GATHER_MAX];
    struct delivery d = {.ends = e->due.ends,
                         .n_ends = e->due.n_ends,
                         .to = to,
                         .n_to = choose_receivers(e, doubtful, to)};
    if (d.n_to == 0)
        return;
    for (size_t i = 0; i < d.n_to; i++)
        if (deadline_for(&to[i]) > d.deadline_ms)
            d.deadline_ms = deadline_for(&to[i]);
    commit_finish(e->spec.coordinator, &d);
    for (size_t i = 0; i < d.n_to; i++) {
        struct neighbor now = neighbor_of(e, to[i].group);
        if (now.failures > 0)
            neighbors_rest(e->spec.coordinator->neighbors, now.group);
        if (now.is_silent)
            confirm_for_departed(e, now.group->gid);
    }
}

// --- Wounded and stale subtransactions -------------------------------------

// X5: asks the coordinator group to abort a subtransaction. If that group has
// already forgotten it, its Prepare was late, and this group removes it.
static void wound(struct recovery *e, const Txn__Part *part)
{
    static const struct rpc_method method = {&txn__groups__descriptor, "Wound"};
    const Shard__Group *coord = ops_group(part->txn, part->number->gid);
    if (coord == NULL)
        return;
    struct neighbor n = neighbor_of(e, coord);
    if (n.rests)
        return;
    struct rpc_answer answer;
    rpc_call(e->spec.coordinator->node, n.server, &method, &part->number->base,
             deadline_for(&n), &answer);
    struct neighbors *neighbors = e->spec.coordinator->neighbors;
    neighbors_note(neighbors, &n, answer.outcome == RPC_OK);
    if (answer.outcome != RPC_OK)
        neighbors_rest(neighbors, coord);
    const Txn__Answer *reply = (const Txn__Answer *)answer.reply;
    if (reply != NULL && reply->status == TXN__STATUS__OVER) {
        Txn__Ending ending = TXN__ENDING__INIT;
        ending.count = part->number->count;
        ending.gid = e->spec.gid;
        Txn__Ending *list[] = {&ending};
        Txn__FinishRequest finish = TXN__FINISH_REQUEST__INIT;
        finish.home = part->number->gid;
        finish.endings = list;
        finish.n_endings = 1;
        Txn__Entry entry = TXN__ENTRY__INIT;
        entry.what_case = TXN__ENTRY__WHAT_FINISH;
        entry.finish = &finish;
        submit(e, &entry);
    }
    rpc_answer_release(&answer);
}

// --- The thread ------------------------------------------------------------

struct look {
    struct due *due;
    bool hurry;
};

static void look(void *shards, void *arg)
{
    const struct look *l = arg;
    due_look(l->due, shards_txns(shards), l->hurry);
}

// X13: decides a transaction whose coordinator seems to be gone.
static void adopt_orphan(struct recovery *e, const Txn__Answer *begun)
{
    log_info("txn", "transaction %" PRIu64 " has no coordinator; taking over",
             begun->number->count);
    txn__answer__free_unpacked(
        commit_decide(e->spec.coordinator, begun, after(e, ANSWER_TICKS)),
        NULL);
}

static void do_what_is_due(struct recovery *e, bool hurry)
{
    e->due.tick_ms = coordinator_tick_ms(e->spec.coordinator);
    e->due.delay_ms =
        RECOVERY_TAKEOVER_TICKS * (int64_t)e->spec.rank * e->due.tick_ms;
    struct look l = {&e->due, hurry};
    rsm_read_local(replica_rsm(e->spec.coordinator->replica), look, &l);
    finish(e, false);
    for (size_t i = 0; i < e->due.n_strays; i++)
        wound(e, e->due.strays[i]);
    finish(e, true);
    for (size_t i = 0; i < e->due.n_orphans; i++)
        adopt_orphan(e, e->due.orphans[i]);
}

static void run(void *recovery)
{
    struct recovery *e = recovery;
    mutex_lock(&e->lock);
    while (!e->stopped) { // ends: by recovery_stop
        int64_t tick_ms = clock_now_ms() + e->spec.coordinator->tick_ms;
        while (!e->hurry && !e->stopped &&
               cond_wait(&e->changed, &e->lock, tick_ms))
            continue;
        bool hurry = e->hurry;
        e->hurry = false;
        mutex_unlock(&e->lock);
        do_what_is_due(e, hurry);
        mutex_lock(&e->lock);
    }
    mutex_unlock(&e->lock);
}

void recovery_hurry(struct recovery *e)
{
    mutex_lock(&e->lock);
    e->hurry = true;
    cond_signal(&e->changed);
    mutex_unlock(&e->lock);
}

// --- Start and stop --------------------------------------------------------

int recovery_start(const struct recovery_spec *spec, struct recovery **out)
{
    const struct coordinator *c = spec->coordinator;
    const struct master_clerk_spec masters = {spec->masters, c->tick_ms};
    struct recovery *e = xcalloc(1, sizeof *e);
    e->spec = *spec;
    e->departed = (struct departed){c->node, c->tick_ms,
                                    master_clerk_start(c->node, &masters)};
    mutex_init(&e->lock);
    cond_init(&e->changed);
    int err = thread_start("recovery", run, e, &e->thread);
    if (err == ERR_OK)
        *out = e;
    else
        recovery_stop(e);
    return err;
}

void recovery_stop(struct recovery *e)
{
    if (e == NULL)
        return;
    mutex_lock(&e->lock);
    e->stopped = true;
    cond_signal(&e->changed);
    mutex_unlock(&e->lock);
    thread_join(e->thread);
    due_release(&e->due);
    master_clerk_stop(e->departed.masters);
    cond_destroy(&e->changed);
    mutex_destroy(&e->lock);
    free(e);
}
