// recovery.c - the background thread that completes a group's transactions.
//
// A transaction holds locks in several groups until its coordinator group
// decides and all groups learn the decision. A crash or a lost message must not
// leave these locks held. So once per tick, this thread scans the group's state
// (due.h) for three kinds of work:
//
//  - A *stray* is here for another coordinator group, and blocks an older
//    transaction or has stayed too long. The thread sends that group a Wound,
//    which asks it to abort.
//  - An *orphan* began in this group and holds its locks, but its coordinating
//    server seems to have crashed. This server takes over.
//  - A decision is not confirmed yet. The thread sends it (deliveries.h).
//
// The first two run as background tasks (tasks.h), so a hung group does not
// stall the scan. An *attempt* is one try of a transaction. X5 and X13 are
// rules in locks.h and recovery.h.
#include "lab4-shardkv/transactions/recovery.h"

#include <inttypes.h>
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
    // A group counts as busy for this long after it has begun an attempt. It is
    // also the longest that a server leaves a decision to a busy coordinator.
    BUSY_TICKS = 40,
};

struct recovery {
    struct recovery_spec spec; // constant from recovery_start on

    struct mutex lock; // guards the next three
    struct cond changed;
    bool hurry; // scan now, and send all decisions
    bool stopped;

    // Used by the thread alone.
    struct thread *thread;
    struct due due;         // the results of the last scan
    uint64_t attempts;      // begun in this group, as of the last scan
    int64_t busy_until_ms;  // until then, the group counts as busy
    struct tasks retries;   // by the participant's gid
    struct tasks wounds;    // by the coordinator group's gid
    struct tasks takeovers; // by the attempt's count
};

static int64_t ticks_from_now(const struct recovery *r, int64_t ticks)
{
    return clock_now_ms() + ticks * coordinator_tick_ms(r->spec.coordinator);
}

// A large transaction gets extra time before it counts as an orphan or a stray.
// Returns whether that time is up too. The first call for an attempt starts the
// timer, and each later scan has to repeat the call to keep it running.
static bool is_overdue(struct recovery *r, const Txn__Number *number,
                       const Txn__Transaction *txn)
{
    int64_t ticks = coordinator_extra_ticks(txn);
    return ticks == 0 || due_since(&r->due, number, DUE_OVERDUE, ticks);
}

// --- Strays ----------------------------------------------------------------

// Logs a Finish that aborts a stray, as if its coordinator group had sent it.
static void abort_stray(const struct recovery *r, const Txn__Number *number)
{
    Txn__Ending ending = TXN__ENDING__INIT;
    ending.count = number->count;
    ending.gid = r->spec.gid;
    Txn__FinishRequest finish = TXN__FINISH_REQUEST__INIT;
    finish.coordinator_gid = number->gid;
    finish.endings = (Txn__Ending *[]){&ending};
    finish.n_endings = 1;
    Txn__Entry entry = TXN__ENTRY__INIT;
    entry.what_case = TXN__ENTRY__WHAT_FINISH;
    entry.finish = &finish;
    // If the entry is lost, a later scan finds the stray again.
    txn__answer__free_unpacked(coordinator_submit(r->spec.coordinator, &entry),
                               NULL);
}

// X5: asks the coordinator group to abort a subtransaction. The abort itself
// arrives later, in a Finish. But the reply OVER means that the group has
// already forgotten the attempt: its Prepare was late, and no Finish will come.
// Then this group aborts it.
static void send_wound(const struct recovery *r,
                       const Txn__Subtransaction *subtxn)
{
    static const struct rpc_method method = {&txn__groups__descriptor, "Wound"};
    const Shard__Group *group = ops_group(subtxn->txn, subtxn->number->gid);
    if (group == NULL)
        return;
    struct neighbors *neighbors = r->spec.coordinator->neighbors;
    struct neighbor neighbor = neighbors_find(neighbors, group);
    // A group whose servers have all failed *rests*: it is not called for a few
    // ticks. A later scan finds the stray again.
    if (neighbor.rests)
        return;
    struct rpc_answer answer;
    rpc_call(r->spec.coordinator->node, neighbor.server, &method,
             &subtxn->number->base,
             clock_now_ms() + COMMIT_ASK_TICKS * neighbor.tick_ms, &answer);
    neighbors_note(neighbors, &neighbor, answer.outcome == RPC_OK);
    if (answer.outcome != RPC_OK)
        neighbors_rest(neighbors, group);
    const Txn__Answer *reply = (const Txn__Answer *)answer.reply;
    if (reply != NULL && reply->status == TXN__STATUS__OVER)
        abort_stray(r, subtxn->number);
    rpc_answer_release(&answer);
}

// The argument of a task that sends Wound for the strays of one coordinator
// group. The task frees it, with its copies of the subtransactions.
struct wound_task {
    const struct recovery *recovery;
    size_t count;
    Txn__Subtransaction *subtxns[];
};

static void run_wound_task(void *arg)
{
    struct wound_task *task = arg;
    for (size_t i = 0; i < task->count; i++) {
        send_wound(task->recovery, task->subtxns[i]);
        txn__subtransaction__free_unpacked(task->subtxns[i], NULL);
    }
    free(task);
}

// A `wounded` stray blocks an older subtransaction, so it gets no extra time.
static bool needs_wound(struct recovery *r, const Txn__Subtransaction *subtxn)
{
    return subtxn->wounded || is_overdue(r, subtxn->number, subtxn->txn);
}

// Starts one task for each coordinator group that has strays here, unless the
// previous task for that group is still running.
static void start_wounds(struct recovery *r)
{
    Txn__Subtransaction *const *strays = r->due.strays;
    size_t count = r->due.n_strays;
    // A group's first stray collects the later ones. When the loop reaches
    // those, the group has a task, so they are skipped.
    for (size_t first = 0; first < count; first++) {
        uint64_t gid = strays[first]->number->gid;
        if (!needs_wound(r, strays[first]) || !tasks_can_start(&r->wounds, gid))
            continue;
        struct wound_task *task =
            xcalloc(1, sizeof *task + count * sizeof(Txn__Subtransaction *));
        task->recovery = r;
        for (size_t i = first; i < count; i++)
            if (strays[i]->number->gid == gid && needs_wound(r, strays[i]))
                task->subtxns[task->count++] = ops_copy(&strays[i]->base);
        tasks_start(&r->wounds, gid, run_wound_task, task);
    }
}

// --- Orphans: X13 ----------------------------------------------------------

// The argument of a task that decides one orphan. The task frees it.
struct takeover_task {
    const struct recovery *recovery;
    Txn__Answer *begun; // this group's vote for the orphan, owned
};

// Acts as the orphan's coordinator: asks for the votes again, and logs a
// decision. If the first coordinator is only slow, the earlier Decide counts.
static void run_takeover(void *arg)
{
    struct takeover_task *task = arg;
    const struct coordinator *c = task->recovery->spec.coordinator;
    log_info("txn", "transaction %" PRIu64 " has no coordinator; taking over",
             task->begun->number->count);
    // The crashed coordinator may have left many more attempts waiting for
    // locks, and each would become an orphan in turn. So take all of ours out
    // of the queue; those that still have a client are retried.
    txn_log_withdraw(c->replica, NULL, coordinator_log_ms(c));
    int64_t votes_ms = ticks_from_now(task->recovery, COMMIT_ASK_TICKS);
    txn__answer__free_unpacked(coordinator_decide(c, task->begun, votes_ms),
                               NULL);
    txn__answer__free_unpacked(task->begun, NULL);
    free(task);
}

static void start_takeovers(struct recovery *r)
{
    for (size_t i = 0; i < r->due.n_orphans; i++) {
        const Txn__Answer *begun = r->due.orphans[i];
        if (!is_overdue(r, begun->number, begun->txn) ||
            !tasks_can_start(&r->takeovers, begun->number->count))
            continue;
        struct takeover_task *task = xmalloc(sizeof *task);
        *task = (struct takeover_task){r, ops_copy(&begun->base)};
        tasks_start(&r->takeovers, begun->number->count, run_takeover, task);
    }
}

// --- The thread ------------------------------------------------------------

// The arguments and the result of scan_state.
struct scan {
    struct due *due;
    bool hurry;
    uint64_t attempts; // set to the number of attempts that the group has begun
};

// A callback for rsm_read_local, which keeps the state from changing meanwhile.
static void scan_state(void *shards, void *arg)
{
    struct scan *scan = arg;
    due_look(scan->due, shards_txns(shards), scan->hurry);
    scan->attempts = txns_state(shards_txns(shards))->count;
}

// Whether this server lets another one send the decisions after this scan.
// While the group keeps beginning attempts, their coordinator is alive and
// sends the decisions itself. A second proposer would only slow it down.
//
// The group's first server (rank 0) never defers. Nor does a server that has
// just decided (`hurry`), or whose oldest decision has been due for BUSY_TICKS.
static bool defers_finish(struct recovery *r, const struct scan *scan)
{
    if (scan->attempts != r->attempts)
        r->busy_until_ms = ticks_from_now(r, BUSY_TICKS);
    r->attempts = scan->attempts;
    if (r->spec.rank == 0 || r->due.n_decisions == 0)
        return false;
    const Txn__Number *oldest = r->due.decisions[0]->number;
    bool is_late = due_since(&r->due, oldest, DUE_OVERDUE, BUSY_TICKS);
    return !scan->hurry && !is_late && clock_now_ms() < r->busy_until_ms;
}

// Scans the state once, and starts the three kinds of work.
static void do_what_is_due(struct recovery *r, bool hurry)
{
    // Reap before the scan, so that it includes what these tasks have done.
    tasks_reap(&r->retries);
    tasks_reap(&r->wounds);
    tasks_reap(&r->takeovers);
    r->due.tick_ms = coordinator_tick_ms(r->spec.coordinator);
    // Each server of the group waits longer than the one before it, so usually
    // just one of them acts (X13).
    r->due.delay_ms =
        RECOVERY_TAKEOVER_TICKS * (int64_t)r->spec.rank * r->due.tick_ms;
    struct scan scan = {.due = &r->due, .hurry = hurry};
    rsm_read_local(replica_rsm(r->spec.coordinator->replica), scan_state,
                   &scan);
    start_wounds(r);
    start_takeovers(r);
    if (!defers_finish(r, &scan))
        deliveries_send(&r->spec, &r->due, &r->retries);
}

// The thread's function: scans once per tick, and at once after recovery_hurry.
static void recovery_loop(void *recovery)
{
    struct recovery *r = recovery;
    mutex_lock(&r->lock);
    while (!r->stopped) { // ends: by recovery_stop
        int64_t next_scan_ms = clock_now_ms() + r->spec.coordinator->tick_ms;
        while (!r->hurry && !r->stopped &&
               cond_wait(&r->changed, &r->lock, next_scan_ms))
            continue;
        bool hurry = r->hurry;
        r->hurry = false;
        mutex_unlock(&r->lock);
        do_what_is_due(r, hurry);
        mutex_lock(&r->lock);
    }
    mutex_unlock(&r->lock);
}

void recovery_hurry(struct recovery *r)
{
    mutex_lock(&r->lock);
    r->hurry = true;
    cond_signal(&r->changed);
    mutex_unlock(&r->lock);
}

// --- Start and stop --------------------------------------------------------

int recovery_start(const struct recovery_spec *spec, struct recovery **out)
{
    struct recovery *r = xcalloc(1, sizeof *r);
    r->spec = *spec;
    r->spec.masters = xstrdup(spec->masters);
    mutex_init(&r->lock);
    cond_init(&r->changed);
    int err = thread_start("recovery", recovery_loop, r, &r->thread);
    if (err == ERR_OK)
        *out = r;
    else
        recovery_stop(r);
    return err;
}

void recovery_stop(struct recovery *r)
{
    if (r == NULL)
        return;
    mutex_lock(&r->lock);
    r->stopped = true;
    cond_signal(&r->changed);
    mutex_unlock(&r->lock);
    thread_join(r->thread);
    due_release(&r->due);
    tasks_join(&r->retries);
    tasks_join(&r->wounds);
    tasks_join(&r->takeovers);
    free((char *)r->spec.masters);
    cond_destroy(&r->changed);
    mutex_destroy(&r->lock);
    free(r);
}
