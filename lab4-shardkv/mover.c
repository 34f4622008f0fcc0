#include "lab4-shardkv/mover.h"

#include <stdlib.h>

#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/cond.h"
#include "common/runtime/err.h"
#include "common/runtime/mutex.h"
#include "common/runtime/thread.h"
#include "lab3-paxos/replica.h"
#include "lab3-paxos/rsm.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/donor.h"
#include "lab4-shardkv/master_clerk.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transfer.h"

enum {
    POLL_TICKS = 4, // the pause of the first server between two Queries
    // A server that has made this many steps in a row is working alone. Two
    // servers that fetch the same pieces can stay level for several steps.
    ALONE_STEPS = 8,
};

// What there is to fetch from one donor, or to delete there.
struct work {
    uint64_t gid;
    struct donor *donor;
    Shard__Group *group;     // a copy, for `task`; NULL: no task is left
    struct shards_task task; // the first one at this donor
    bool is_new;             // this server has not yet begun that task
    bool has_ended;          // a request ended before the state was read
    struct work *next;
};

struct mover {
    // Set by mover_start.
    struct transfer transfer;
    size_t rank;
    struct thread *thread;

    struct mutex lock; // guards the next three
    struct cond changed;
    bool request_ended;
    bool stopped;

    // The rest is used by the mover's thread only. Set by look: the group's
    // state at this server.
    uint64_t number; // of the configuration
    bool all_arrived;
    struct work *work; // one for each donor that has a task, or is busy

    int64_t progress_ms; // look: when another server last made progress
    size_t own_steps;    // the progress that this server has made since then
    uint64_t polled;     // poll_masters: the configuration asked for last
    int64_t poll_ms;     // poll_masters: not asked for again before this time
};

static int64_t after(const struct mover *m, int64_t ticks)
{
    return clock_now_ms() +
           ticks * node_tick_ms(m->transfer.node, m->transfer.tick_ms);
}

// Called by the thread of a request.
static void wake(void *mover)
{
    struct mover *m = mover;
    mutex_lock(&m->lock);
    m->request_ended = true;
    cond_signal(&m->changed);
    mutex_unlock(&m->lock);
}

// --- What is to be done ----------------------------------------------------

static void work_free(struct work *w)
{
    donor_free(w->donor);
    shard__group__free_unpacked(w->group, NULL);
    free(w);
}

static struct work *find_work(struct mover *m, uint64_t gid)
{
    struct work *w = m->work;
    while (w != NULL && w->gid != gid)
        w = w->next;
    if (w == NULL) {
        w = xcalloc(1, sizeof *w);
        w->gid = gid;
        w->donor = donor_new(&m->transfer, wake, m);
        w->next = m->work;
        m->work = w;
    }
    return w;
}

static bool is_same_task(const struct shards_task *a,
                         const struct shards_task *b)
{
    return a->is_delete == b->is_delete && a->id.number == b->id.number &&
           a->id.shard == b->id.shard && a->from == b->from;
}

struct look {
    struct mover *mover;
    bool by_others; // the state has changed, and no request of ours did that
    bool by_us;     // a request of ours has led to a new task
};

// Keeps the first task of each donor: the next one follows when it is done.
static void add_task(void *look, const struct shards_task *task)
{
    struct look *l = look;
    struct work *w = find_work(l->mover, task->donor->gid);
    if (w->group != NULL)
        return;
    if (!is_same_task(&w->task, task)) {
        w->is_new = true;
        if (w->has_ended)
            l->by_us = true;
        else if (donor_is_busy(w->donor))
            l->mover->own_steps = 0; // another server may have been faster
        else
            l->by_others = true;
    }
    w->group = config_copy_group(task->donor);
    w->task = *task;
    w->task.donor = w->group;
}

static void read_state(void *shards, void *look)
{
    struct look *l = look;
    struct mover *m = l->mover;
    const Shard__Config *current = shards_current(shards);
    uint64_t number = current == NULL ? 0 : current->number;
    l->by_others = number != m->number;
    m->number = number;
    m->all_arrived = shards_all_arrived(shards);
    shards_each_task(shards, add_task, l);
}

// A donor without a task is forgotten: next time its first server is asked
// first again, as clients do.
static void drop_idle_donors(struct mover *m)
{
    struct work **at = &m->work;
    while (*at != NULL) {
        struct work *w = *at;
        if (w->group != NULL || donor_is_busy(w->donor)) {
            at = &w->next;
            continue;
        }
        *at = w->next;
        work_free(w);
    }
}

// Reads the group's state at this server, and finishes the requests whose
// results that state includes. True: there is a new configuration, or a new
// task that no request of this server explains.
static bool look(struct mover *m)
{
    for (struct work *w = m->work; w != NULL; w = w->next) {
        shard__group__free_unpacked(w->group, NULL);
        w->group = NULL;
        w->has_ended = donor_has_outcome(w->donor);
    }
    struct look l = {.mover = m};
    rsm_read_local(replica_rsm(m->transfer.replica), read_state, &l);
    for (struct work *w = m->work; w != NULL; w = w->next)
        if (w->has_ended)
            donor_finish(w->donor);
    drop_idle_donors(m);
    if (l.by_us)
        m->own_steps++;
    return l.by_others;
}

// --- Doing it --------------------------------------------------------------

// A new task begins at once. A task that has failed waits for the next tick.
static void begin_requests(struct mover *m, bool is_tick)
{
    for (struct work *w = m->work; w != NULL; w = w->next) {
        if (donor_is_busy(w->donor))
            continue;
        if (is_tick || w->is_new)
            donor_begin(w->donor, &w->task);
        w->is_new = false;
    }
}

// Idle groups ask as well, and each Query is an agreement of the masters. So
// there is a pause before the same configuration is asked for again: it may not
// exist yet, or the group has refused it (shards_reconfigure). The pause of the
// group's first server is the shortest.
static bool poll_masters(struct mover *m)
{
    uint64_t next = m->number + 1;
    if (next == m->polled && clock_now_ms() < m->poll_ms)
        return false;
    bool in_log = transfer_adopt(&m->transfer, next);
    m->polled = next;
    m->poll_ms = after(m, POLL_TICKS * (2 * (int64_t)m->rank + 1));
    return in_log; // there may be another one
}

// True: a configuration got into the log, and there may be more to do at once.
static bool run_round(struct mover *m, bool is_tick)
{
    if (look(m)) {
        m->progress_ms = clock_now_ms();
        m->own_steps = 0;
    }
    int64_t wait_ticks = MOVER_TAKEOVER_TICKS * (int64_t)m->rank;
    if (clock_now_ms() < m->progress_ms + wait_ticks * m->transfer.tick_ms)
        return false; // another server is at work
    // Other servers than the first begin with one step a tick, to notice in
    // between when another one is at work.
    if (m->rank > 0 && !is_tick && m->own_steps < ALONE_STEPS)
        return false;
    begin_requests(m, is_tick);
    if (!m->all_arrived || !poll_masters(m))
        return false;
    look(m); // this server's own progress: it need not wait
    m->own_steps++;
    return true;
}

// Waits until a request has ended, or until `tick_ms`. False: the mover stops.
static bool await_round(struct mover *m, int64_t tick_ms)
{
    mutex_lock(&m->lock);
    while (!m->request_ended && !m->stopped &&
           cond_wait(&m->changed, &m->lock, tick_ms))
        continue;
    m->request_ended = false;
    bool goes_on = !m->stopped;
    mutex_unlock(&m->lock);
    return goes_on;
}

static void run(void *mover)
{
    struct mover *m = mover;
    int64_t next_ms = clock_now_ms() + m->transfer.tick_ms;
    while (await_round(m, next_ms)) { // ends: by mover_stop
        bool is_tick = clock_now_ms() >= next_ms;
        bool has_more = run_round(m, is_tick);
        while (has_more) // ends: at the newest configuration, or a failure
            has_more = run_round(m, false);
        while (is_tick && next_ms <= clock_now_ms()) // skips missed ticks
            next_ms += m->transfer.tick_ms;
    }
}

// --- Start and stop --------------------------------------------------------

int mover_start(struct node *n, struct replica *r,
                const struct mover_spec *spec, struct mover **out)
{
    const struct master_clerk_spec masters = {spec->masters, spec->tick_ms};
    struct mover *m = xcalloc(1, sizeof *m);
    m->transfer =
        (struct transfer){n, r, master_clerk_start(n, &masters), spec->tick_ms};
    m->rank = spec->rank;
    m->progress_ms = clock_now_ms();
    mutex_init(&m->lock);
    cond_init(&m->changed);
    int err = thread_start("mover", run, m, &m->thread);
    if (err == ERR_OK)
        *out = m;
    else
        mover_stop(m);
    return err;
}

void mover_stop(struct mover *m)
{
    if (m == NULL)
        return;
    mutex_lock(&m->lock);
    m->stopped = true;
    cond_signal(&m->changed);
    mutex_unlock(&m->lock);
    thread_join(m->thread);
    while (m->work != NULL) {
        struct work *next = m->work->next;
        work_free(m->work);
        m->work = next;
    }
    master_clerk_stop(m->transfer.masters);
    cond_destroy(&m->changed);
    mutex_destroy(&m->lock);
    free(m);
}
