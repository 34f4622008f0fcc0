// deliveries.c - sends stored decisions to the participants that have yet to
// confirm them (phase two of two-phase commit).
//
// The recovery thread calls deliveries_send after each scan of the group's
// state. commit_finish does the sending; this file chooses the receivers. All
// participants that have been replying share one call, in the recovery thread.
// A participant whose last call failed gets a background task of its own, so
// that its timeouts do not delay the others.
//
// A decision's `txn->groups` lists the participants that have yet to confirm
// it, and `due->decisions` has those that the scan wants sent now. A `struct
// neighbor` (neighbors.h) says which server of a participant to call, and how
// many calls to that group have failed in a row (`failures`).
#include "lab4-shardkv/transactions/deliveries.h"

#include <stdlib.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/transactions/commit.h"
#include "lab4-shardkv/transactions/coordinator.h"
#include "lab4-shardkv/transactions/departed_groups.h"
#include "lab4-shardkv/transactions/due.h"
#include "lab4-shardkv/transactions/neighbors.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/recovery.h"
#include "lab4-shardkv/transactions/tasks.h"

static int64_t call_deadline_ms(const struct neighbor *n)
{
    return clock_now_ms() + COMMIT_ASK_TICKS * n->tick_ms;
}

static bool is_listed(const struct neighbor *list, size_t count, uint64_t gid)
{
    for (size_t i = 0; i < count; i++)
        if (list[i].group->gid == gid)
            return true;
    return false;
}

// Fills `to` with participants that need a due decision, and returns their
// count. With `failing` it chooses those whose last call failed, and otherwise
// the rest. It skips a group that *rests*: all its servers have failed, so it
// is not called for a few ticks. The list borrows from `due`.
static size_t choose_receivers(const struct recovery_spec *spec,
                               const struct due *due, bool failing,
                               struct neighbor to[RPC_GATHER_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < due->n_decisions; i++) {
        const Txn__Transaction *txn = due->decisions[i]->txn;
        for (size_t g = 0; g < txn->n_groups && count < RPC_GATHER_MAX; g++) {
            if (is_listed(to, count, txn->groups[g]->gid))
                continue;
            struct neighbor neighbor =
                neighbors_find(spec->coordinator->neighbors, txn->groups[g]);
            if ((neighbor.failures > 0) == failing && !neighbor.rests)
                to[count++] = neighbor;
        }
    }
    return count;
}

// Sends the decisions to all participants whose last call has succeeded.
static void send_to_responsive(const struct recovery_spec *spec,
                               const struct due *due)
{
    struct neighbor to[RPC_GATHER_MAX];
    struct delivery d = {.decisions = due->decisions,
                         .n_decisions = due->n_decisions,
                         .to = to,
                         .n_to = choose_receivers(spec, due, false, to)};
    // The calls share one deadline, which is the latest of theirs.
    for (size_t i = 0; i < d.n_to; i++)
        if (call_deadline_ms(&to[i]) > d.deadline_ms)
            d.deadline_ms = call_deadline_ms(&to[i]);
    if (d.n_to > 0)
        commit_finish(spec->coordinator, &d);
}

// The argument of a task that calls one participant whose last call failed.
struct retry {
    const struct recovery_spec *spec;
    uint64_t gid; // of the participant
    size_t count;
    Txn__Decision *decisions[]; // copies of those that it needs; at least one
};

// Sends the decisions once, and frees the task's argument. If all servers of
// the participant have now failed (`is_silent`), it may have left and been shut
// down. departed_confirm then confirms for it, if its shards have moved.
static void run_retry(void *retry)
{
    struct retry *r = retry;
    const struct recovery_spec *spec = r->spec;
    const Shard__Group *group = ops_group(r->decisions[0]->txn, r->gid);
    struct neighbor to = neighbors_find(spec->coordinator->neighbors, group);
    const struct delivery d = {.decisions = r->decisions,
                               .n_decisions = r->count,
                               .to = &to,
                               .n_to = 1,
                               .deadline_ms = call_deadline_ms(&to)};
    commit_finish(spec->coordinator, &d);
    if (neighbors_find(spec->coordinator->neighbors, group).is_silent) {
        neighbors_rest(spec->coordinator->neighbors, group);
        departed_confirm(spec->coordinator, spec->masters, r->gid, r->decisions,
                         r->count); // X17
    }
    for (size_t i = 0; i < r->count; i++)
        txn__decision__free_unpacked(r->decisions[i], NULL);
    free(r);
}

// Starts a task for each failing participant that has none running.
static void start_retries(const struct recovery_spec *spec,
                          const struct due *due, struct tasks *retries)
{
    struct neighbor to[RPC_GATHER_MAX];
    size_t count = choose_receivers(spec, due, true, to);
    for (size_t g = 0; g < count; g++) {
        if (!tasks_can_start(retries, to[g].group->gid))
            continue;
        // The task gets copies, because the next scan frees those in `due`.
        struct retry *r =
            xcalloc(1, sizeof *r + due->n_decisions * sizeof(Txn__Decision *));
        r->spec = spec;
        r->gid = to[g].group->gid;
        for (size_t i = 0; i < due->n_decisions; i++)
            if (ops_group(due->decisions[i]->txn, r->gid) != NULL)
                r->decisions[r->count++] = ops_copy(&due->decisions[i]->base);
        tasks_start(retries, r->gid, run_retry, r);
    }
}

void deliveries_send(const struct recovery_spec *spec, const struct due *due,
                     struct tasks *retries)
{
    send_to_responsive(spec, due);
    start_retries(spec, due, retries);
}
