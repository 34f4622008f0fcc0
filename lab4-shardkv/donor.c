#include "lab4-shardkv/donor.h"

#include <assert.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/log.h"
#include "common/runtime/thread.h"
#include "lab4-shardkv/config.h"

enum {
    // Timeouts, in ticks.
    DONOR_TICKS = 10,                                  // a server of a donor
    PIECE_TICKS = FROZEN_PIECE_BYTES / RPC_TICK_BYTES, // more for a large piece

    DELETE_PAUSE_TICKS = 64, // after all servers of a donor have failed

    NOT_YET_MAX = 8, // such answers of one server before another is asked
    ROUNDS_MAX = 20, // over a donor's servers, before we warn that none has it
};

struct donor {
    // Constant.
    const struct transfer *transfer;
    void (*ended)(void *arg);
    void *arg;

    // Constant while the donor is busy.
    Shard__Group *group;     // a copy, for `task`; NULL: not busy
    struct shards_task task; // of the request
    struct thread *thread;   // of the request
    size_t failures;         // tells which server is asked
    unsigned not_yet;        // such answers of that server
    int64_t delete_ms;       // no Delete before this time
    bool warned;             // of a missing shard: once is enough

    // Set by the request's thread, in this order.
    enum transfer_outcome outcome;
    atomic_bool has_outcome;
};

struct donor *donor_new(const struct transfer *t, void (*ended)(void *arg),
                        void *arg)
{
    struct donor *d = xcalloc(1, sizeof *d);
    d->transfer = t;
    d->ended = ended;
    d->arg = arg;
    return d;
}

static void release_request(struct donor *d)
{
    thread_join(d->thread);
    d->thread = NULL;
    shard__group__free_unpacked(d->group, NULL);
    d->group = NULL;
    atomic_store(&d->has_outcome, false);
}

void donor_free(struct donor *d)
{
    if (d != NULL)
        release_request(d);
    free(d);
}

bool donor_is_busy(const struct donor *d)
{
    return d->group != NULL;
}

bool donor_has_outcome(const struct donor *d)
{
    return atomic_load(&d->has_outcome);
}

static int64_t after(const struct donor *d, int64_t ticks)
{
    return clock_now_ms() +
           ticks * node_tick_ms(d->transfer->node, d->transfer->tick_ms);
}

static const char *server_of(const struct donor *d)
{
    return d->group->servers[d->failures % d->group->n_servers];
}

// --- A request -------------------------------------------------------------

static void run_request(void *donor)
{
    struct donor *d = donor;
    const char *server = server_of(d);
    // A hung server costs little time. If the donor is only slow, because the
    // piece is large or its group is busy, the next servers get more.
    int64_t deadline_ms =
        after(d, DONOR_TICKS + (d->failures > 0 ? PIECE_TICKS : 0));
    d->outcome =
        d->task.is_delete
            ? transfer_delete(d->transfer, server, &d->task, deadline_ms)
            : transfer_fetch(d->transfer, server, &d->task, deadline_ms);
    atomic_store(&d->has_outcome, true);
    d->ended(d->arg);
}

void donor_begin(struct donor *d, const struct shards_task *task)
{
    assert(!donor_is_busy(d));
    if (task->is_delete && clock_now_ms() < d->delete_ms)
        return;
    d->group = config_copy_group(task->donor);
    d->task = *task;
    d->task.donor = d->group;
    if (thread_start("transfer", run_request, d, &d->thread) != ERR_OK)
        run_request(d); // without a thread to spare, the mover has to wait
}

// --- Its outcome -----------------------------------------------------------

// A frozen shard may be missing for a moment: another server of our group has
// installed it and had it deleted, and this server has not applied that yet. If
// it is missing for longer, either the protocol or the donor's options are
// wrong.
static void warn_of_no_shard(struct donor *d)
{
    if (d->warned || d->failures < ROUNDS_MAX * d->group->n_servers)
        return;
    d->warned = true;
    const char *server = server_of(d);
    log_warn("mover",
             "shard %u should come from group %" PRIu64
             ", but %s has not frozen it, or has deleted it; if you started "
             "%s by hand, check that it has --gid %" PRIu64
             " and all servers of that group among its --peers",
             d->task.id.shard, d->group->gid, server, server, d->group->gid);
}

static void ask_next_server(struct donor *d)
{
    d->not_yet = 0;
    d->failures++;
    if (d->task.is_delete && d->failures % d->group->n_servers == 0)
        d->delete_ms = after(d, DELETE_PAUSE_TICKS); // no client waits for it
}

void donor_finish(struct donor *d)
{
    assert(donor_has_outcome(d));
    switch (d->outcome) {
    case TRANSFER_DONE:
        break;
    case TRANSFER_NOT_YET:
        // Nor have the donor's other servers, unless this one is cut off.
        if (++d->not_yet == NOT_YET_MAX)
            ask_next_server(d);
        break;
    case TRANSFER_NO_SHARD:
        warn_of_no_shard(d);
        ask_next_server(d);
        break;
    case TRANSFER_FAILED:
        ask_next_server(d);
        break;
    }
    release_request(d);
}
