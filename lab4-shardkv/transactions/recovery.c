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
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/apply.h"
#include "lab4-shardkv/transactions/commit.h"
#include "lab4-shardkv/transactions/coordinator.h"
#include "lab4-shardkv/transactions/deliveries.h"
#include "lab4-shardkv/transactions/due.h"
#include "lab4-shardkv/transactions/neighbors.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/peer.pb-c.h"
#include "lab4-shardkv/transactions/tasks.h"
#include "lab4-shardkv/transactions/txns.h"

enum {
    // In ticks.
    // Before another server than the first sends decisions, in a group that
    // goes on beginning attempts. Their coordinator is alive and sends them
    // too, and a second proposer would only slow it down.
    BUSY_TICKS = 40,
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
    uint64_t attempts;      // begun in this group, as of the last scan
    int64_t busy_ms;        // until then, the group counts as busy
    struct tasks retries;   // by the participant's gid
    struct tasks wounds;    // by the coordinator group's gid
    struct tasks takeovers; // by the attempt's count
};

static int64_t after(const struct recovery *e, int64_t ticks)
{
    return clock_now_ms() + ticks * coordinator_tick_ms(e->spec.coordinator);
}

static void submit(const struct recovery *e, const Txn__Entry *entry)
{
    txn__answer__free_unpacked(coordinator_submit(e->spec.coordinator, entry),
                               NULL);
}

// For an orphan or a stray: whether the time for its size has passed as well.
static bool is_overdue(struct recovery *e, const Txn__Number *number,
                       const Txn__Transaction *txn)
{
    int64_t ticks = coordinator_extra_ticks(txn);
    return ticks == 0 || due_since(&e->due, number, DUE_OVERDUE, ticks);
}

// --- Wounded and stale subtransactions -------------------------------------

// X5: asks the coordinator group to abort a subtransaction. If that group has
// already forgotten it, its Prepare was late, and this group removes it.
static void wound(const struct recovery *e, const Txn__Subtransaction *subtxn)
{
    static const struct rpc_method method = {&txn__groups__descriptor, "Wound"};
    const Shard__Group *coord = ops_group(subtxn->txn, subtxn->number->gid);
    if (coord == NULL)
        return;
    struct neighbors *neighbors = e->spec.coordinator->neighbors;
    struct neighbor n = neighbors_find(neighbors, coord);
    if (n.rests)
        return;
    struct rpc_answer answer;
    rpc_call(e->spec.coordinator->node, n.server, &method,
             &subtxn->number->base,
             clock_now_ms() + COMMIT_ASK_TICKS * n.tick_ms, &answer);
    neighbors_note(neighbors, &n, answer.outcome == RPC_OK);
    if (answer.outcome != RPC_OK)
        neighbors_rest(neighbors, coord);
    const Txn__Answer *reply = (const Txn__Answer *)answer.reply;
    if (reply != NULL && reply->status == TXN__STATUS__OVER) {
        Txn__Ending ending = TXN__ENDING__INIT;
        ending.count = subtxn->number->count;
        ending.gid = e->spec.gid;
        Txn__Ending *list[] = {&ending};
        Txn__FinishRequest finish = TXN__FINISH_REQUEST__INIT;
        finish.coordinator_gid = subtxn->number->gid;
        finish.endings = list;
        finish.n_endings = 1;
        Txn__Entry entry = TXN__ENTRY__INIT;
        entry.what_case = TXN__ENTRY__WHAT_FINISH;
        entry.finish = &finish;
        submit(e, &entry);
    }
    rpc_answer_release(&answer);
}

// A task: the subtransactions (owned) of one coordinator group.
struct wounds {
    const struct recovery *recovery;
    size_t count;
    Txn__Subtransaction *subtxns[];
};

static void run_wounds(void *wounds)
{
    struct wounds *w = wounds;
    for (size_t i = 0; i < w->count; i++) {
        wound(w->recovery, w->subtxns[i]);
        txn__subtransaction__free_unpacked(w->subtxns[i], NULL);
    }
    free(w);
}

static bool needs_wound(struct recovery *e, const Txn__Subtransaction *subtxn)
{
    return subtxn->wounded || is_overdue(e, subtxn->number, subtxn->txn);
}

static void start_wounds(struct recovery *e)
{
    Txn__Subtransaction *const *strays = e->due.strays;
    size_t count = e->due.n_strays;
    for (size_t first = 0; first < count; first++) {
        uint64_t gid = strays[first]->number->gid;
        if (!needs_wound(e, strays[first]) || !tasks_can_start(&e->wounds, gid))
            continue;
        struct wounds *w =
            xcalloc(1, sizeof *w + count * sizeof(Txn__Subtransaction *));
        w->recovery = e;
        for (size_t i = first; i < count; i++)
            if (strays[i]->number->gid == gid && needs_wound(e, strays[i]))
                w->subtxns[w->count++] = ops_copy(&strays[i]->base);
        tasks_start(&e->wounds, gid, run_wounds, w);
    }
}

// --- Orphans: X13 ----------------------------------------------------------

// A task: decides a transaction whose coordinator seems to be gone.
struct takeover {
    const struct recovery *recovery;
    Txn__Answer *begun; // owned
};

static void run_takeover(void *takeover)
{
    struct takeover *t = takeover;
    const struct coordinator *c = t->recovery->spec.coordinator;
    log_info("txn", "transaction %" PRIu64 " has no coordinator; taking over",
             t->begun->number->count);
    // The same coordinator may have left many more in the queue.
    txn_log_withdraw(c->replica, NULL, coordinator_log_ms(c));
    txn__answer__free_unpacked(
        coordinator_decide(c, t->begun, after(t->recovery, COMMIT_ASK_TICKS)),
        NULL);
    txn__answer__free_unpacked(t->begun, NULL);
    free(t);
}

static void start_takeovers(struct recovery *e)
{
    for (size_t i = 0; i < e->due.n_orphans; i++) {
        const Txn__Answer *begun = e->due.orphans[i];
        if (!is_overdue(e, begun->number, begun->txn) ||
            !tasks_can_start(&e->takeovers, begun->number->count))
            continue;
        struct takeover *t = xmalloc(sizeof *t);
        *t = (struct takeover){e, ops_copy(&begun->base)};
        tasks_start(&e->takeovers, begun->number->count, run_takeover, t);
    }
}

// --- The thread ------------------------------------------------------------

struct look {
    struct due *due;
    bool hurry;
    uint64_t attempts; // set by look
};

static void look(void *shards, void *arg)
{
    struct look *l = arg;
    due_look(l->due, shards_txns(shards), l->hurry);
    l->attempts = txns_state(shards_txns(shards))->count;
}

// Whether this server leaves the due decisions to a busy coordinator.
static bool defers_finish(struct recovery *e, const struct look *l)
{
    if (l->attempts != e->attempts)
        e->busy_ms = after(e, BUSY_TICKS);
    e->attempts = l->attempts;
    if (e->spec.rank == 0 || e->due.n_decisions == 0)
        return false;
    const Txn__Number *oldest = e->due.decisions[0]->number;
    bool is_late = due_since(&e->due, oldest, DUE_OVERDUE, BUSY_TICKS);
    return !l->hurry && !is_late && clock_now_ms() < e->busy_ms;
}

static void do_what_is_due(struct recovery *e, bool hurry)
{
    // First, so that the scan includes what these tasks have done.
    tasks_reap(&e->retries);
    tasks_reap(&e->wounds);
    tasks_reap(&e->takeovers);
    e->due.tick_ms = coordinator_tick_ms(e->spec.coordinator);
    e->due.delay_ms =
        RECOVERY_TAKEOVER_TICKS * (int64_t)e->spec.rank * e->due.tick_ms;
    struct look l = {.due = &e->due, .hurry = hurry};
    rsm_read_local(replica_rsm(e->spec.coordinator->replica), look, &l);
    start_wounds(e);
    start_takeovers(e);
    if (!defers_finish(e, &l))
        deliveries_send(&e->spec, &e->due, &e->retries);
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
    struct recovery *e = xcalloc(1, sizeof *e);
    e->spec = *spec;
    e->spec.masters = xstrdup(spec->masters);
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
    tasks_join(&e->retries);
    tasks_join(&e->wounds);
    tasks_join(&e->takeovers);
    free((char *)e->spec.masters);
    cond_destroy(&e->changed);
    mutex_destroy(&e->lock);
    free(e);
}
