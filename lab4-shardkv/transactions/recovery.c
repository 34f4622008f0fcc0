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
#include "lab4-shardkv/transactions/apply.h"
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

static void note(const struct recovery *e, const struct neighbor *n,
                 bool answered)
{
    neighbors_note(e->spec.coordinator->neighbors, n, answered);
    if (!answered)
        neighbors_rest(e->spec.coordinator->neighbors, n->group);
}

// Submits an entry. Returns true if this server has applied it.
static bool submit(const struct recovery *e, const Txn__Entry *entry)
{
    const struct coordinator *c = e->spec.coordinator;
    Txn__Answer *answer =
        txn_log_submit(c->replica, entry, coordinator_log_ms(c));
    bool is_applied = answer != NULL;
    txn__answer__free_unpacked(answer, NULL);
    return is_applied;
}

// --- Finish: X10 -----------------------------------------------------------

// One request to some participants, with the endings that concern them.
struct finishing {
    struct recovery *recovery;
    struct neighbor asked[RPC_GATHER_MAX]; // they borrow from recovery->due
    bool confirmed[RPC_GATHER_MAX];
    size_t count;
    Txn__Ending *endings;
    Txn__Ending **list;
    size_t n_endings;
};

static bool take_reply(void *finishing, size_t i, struct rpc_answer *answer)
{
    struct finishing *f = finishing;
    f->confirmed[i] = answer->outcome == RPC_OK;
    return true;
}

// Whether this round calls `group`; adds it if so. A `doubtful` round calls the
// groups whose last call failed, and a normal round calls the others.
static bool is_asked(struct finishing *f, const Shard__Group *group,
                     bool doubtful)
{
    for (size_t i = 0; i < f->count; i++)
        if (f->asked[i].group->gid == group->gid)
            return true;
    struct neighbor n = neighbor_of(f->recovery, group);
    if ((n.failures > 0) != doubtful || f->count == RPC_GATHER_MAX || n.rests)
        return false;
    f->asked[f->count++] = n;
    return true;
}

static void add_ending(struct finishing *f, const Txn__End *end, uint64_t gid)
{
    size_t n = f->n_endings++;
    f->endings = xrealloc(f->endings, f->n_endings * sizeof *f->endings);
    txn__ending__init(&f->endings[n]);
    f->endings[n].count = end->number->count;
    f->endings[n].gid = gid;
    f->endings[n].commit = end->commit;
}

static void collect_endings(struct finishing *f, bool doubtful)
{
    const struct due *due = &f->recovery->due;
    for (size_t i = 0; i < due->n_ends; i++) {
        const Txn__Transaction *txn = due->ends[i]->txn;
        for (size_t g = 0; g < txn->n_groups; g++)
            if (is_asked(f, txn->groups[g], doubtful))
                add_ending(f, due->ends[i], txn->groups[g]->gid);
    }
    f->list = xcalloc(f->n_endings + 1, sizeof(Txn__Ending *));
    for (size_t i = 0; i < f->n_endings; i++)
        f->list[i] = &f->endings[i];
}

static void send_endings(struct finishing *f)
{
    static const struct rpc_method method = {&txn__groups__descriptor,
                                             "Finish"};
    struct recovery *e = f->recovery;
    Txn__FinishRequest request = TXN__FINISH_REQUEST__INIT;
    request.home = e->spec.gid;
    request.low = coordinator_low(e->spec.coordinator);
    request.endings = f->list;
    request.n_endings = f->n_endings;
    const char *servers[RPC_GATHER_MAX];
    int64_t deadline_ms = 0;
    for (size_t i = 0; i < f->count; i++) {
        servers[i] = f->asked[i].server;
        if (deadline_for(&f->asked[i]) > deadline_ms)
            deadline_ms = deadline_for(&f->asked[i]);
    }
    rpc_gather(e->spec.coordinator->node, servers, f->count, &method,
               &request.base, deadline_ms, take_reply, f);
    for (size_t i = 0; i < f->count; i++)
        note(e, &f->asked[i], f->confirmed[i]);
}

// Whether the participant has confirmed this ending, or has left (X17).
static bool is_confirmed(const struct finishing *f, const Txn__Ending *ending)
{
    size_t i = 0;
    while (f->asked[i].group->gid != ending->gid) // ends: it is in `asked`
        i++;
    if (f->confirmed[i])
        return true;
    const struct recovery *e = f->recovery;
    if (!neighbor_of(e, f->asked[i].group).is_silent)
        return false;
    size_t end = 0;
    while (e->due.ends[end]->number->count != ending->count) // ends: it is due
        end++;
    if (!departed_from(&e->departed, e->due.ends[end], ending->gid))
        return false;
    log_info("txn", "group %" PRIu64 " has left; confirming on its behalf",
             ending->gid);
    return true;
}

static void confirm(struct finishing *f)
{
    size_t confirmed = 0;
    for (size_t i = 0; i < f->n_endings; i++)
        if (is_confirmed(f, f->list[i]))
            f->list[confirmed++] = f->list[i];
    Txn__Confirm confirm = TXN__CONFIRM__INIT;
    confirm.endings = f->list;
    confirm.n_endings = confirmed;
    Txn__Entry entry = TXN__ENTRY__INIT;
    entry.what_case = TXN__ENTRY__WHAT_CONFIRM;
    entry.confirm = &confirm;
    if (confirmed > 0)
        submit(f->recovery, &entry);
}

static void finish(struct recovery *e, bool doubtful)
{
    struct finishing f = {.recovery = e};
    collect_endings(&f, doubtful);
    if (f.count > 0) {
        send_endings(&f);
        confirm(&f);
    }
    free(f.endings);
    free(f.list);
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
    note(e, &n, answer.outcome == RPC_OK);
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
        coordinator_decide(e->spec.coordinator, begun, after(e, ANSWER_TICKS)),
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
