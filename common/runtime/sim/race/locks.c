// locks.c - finds threads that take locks in opposite orders, and deadlocks.
//
// An order is a request for a lock by a thread that holds other locks. Orders
// form a cycle only if they could occur at the same time: in different threads,
// without a common lock, and not separated by the start or join of a thread.
//
// The lab's own state may still keep them apart. So a cycle proves nothing
// until a further run, which holds a thread back, ends in a deadlock.
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/sim/race/private.h"
#include "common/runtime/sim/record.h"

enum {
    ORDERS_MAX = 32, // of one lock
    HOLDS_MAX = 16,  // in one run
    HOLD_MS = 500,   // of simulated time; several ticks
};

// The latest request for a lock from one site, with one set of held locks.
struct race_order {
    struct race_sync *held[RACE_HELD_MAX];
    unsigned generations[RACE_HELD_MAX];
    unsigned held_count;
    uint16_t site;
    uint64_t call;   // as in struct race_step
    int thread;      // its id
    bool in_handler; // any number of threads may run that code
    unsigned slot;
    uint32_t epoch;
    struct race_order *next;
};

// Orders, each of which holds the lock that the next one asks for.
struct path {
    const struct race_order *orders[RACE_STEPS_MAX];
    size_t count;
};

// What race_try_cycle has asked for.
static const struct race_finding *tried_cycle; // NULL: the run is ordinary
static size_t tried_step;
static unsigned holds;

void race_try_cycle(const struct race_finding *cycle, size_t step)
{
    tried_cycle = cycle;
    tried_step = step;
}

void race_orders_free(struct race_sync *s)
{
    while (s->orders != NULL) {
        struct race_order *order = s->orders;
        s->orders = order->next;
        free(order);
    }
}

// --- Cycles -----------------------------------------------------------------

// Returns NULL if the lock has too many orders.
static const struct race_order *add_order(const struct race_thread *t,
                                          struct race_sync *lock, uint16_t site)
{
    struct race_order order = {.held_count = t->held_count,
                               .site = site,
                               .call = sim_record()->calls,
                               .thread = t->thread->id,
                               .in_handler = t->thread->task.method != NULL,
                               .slot = t->slot,
                               .epoch = t->clock[t->slot]};
    for (unsigned i = 0; i < t->held_count; i++) {
        order.held[i] = t->held[i];
        order.generations[i] = t->held[i]->generation;
    }
    struct race_order **at = &lock->orders;
    for (int count = 0; *at != NULL; at = &(*at)->next) {
        if ((*at)->site == site &&
            memcmp((*at)->held, order.held, sizeof order.held) == 0)
            break;
        if (++count == ORDERS_MAX)
            return NULL;
    }
    if (*at != NULL)
        order.next = (*at)->next;
    else
        *at = race_allocate(sizeof order);
    **at = order;
    return *at;
}

static bool can_overlap(const struct race_order *a, const struct race_order *b)
{
    for (unsigned i = 0; i < a->held_count; i++)
        for (unsigned k = 0; k < b->held_count; k++)
            if (a->held[i] == b->held[k])
                return false;
    return a->thread != b->thread || (a->in_handler && b->in_handler);
}

// The path begins with the running thread's order.
static bool can_extend(const struct path *path, const struct race_order *order)
{
    for (size_t i = 0; i < path->count; i++)
        if (!can_overlap(path->orders[i], order))
            return false;
    if (path->orders[0]->in_handler && order->in_handler)
        return true;
    return order->epoch > race_current->lineage[order->slot];
}

// Extends the path until its last order holds `goal`. Returns whether it has.
static bool close_cycle(struct path *path, const struct race_sync *goal)
{
    const struct race_order *last = path->orders[path->count - 1];
    for (unsigned i = 0; i < last->held_count; i++) {
        const struct race_sync *lock = last->held[i];
        if (lock->generation != last->generations[i])
            continue;
        if (lock == goal)
            return path->count > 1;
        for (const struct race_order *o = lock->orders; o != NULL;
             o = o->next) {
            if (path->count == RACE_STEPS_MAX || !can_extend(path, o))
                continue;
            path->orders[path->count++] = o;
            if (close_cycle(path, goal))
                return true;
            path->count--;
        }
    }
    return false;
}

static bool is_same_request(const struct race_site *a,
                            const struct race_site *b)
{
    return a->frames[0] == b->frames[0] && a->locked_at == b->locked_at;
}

static bool has_request(const struct race_finding *cycle,
                        const struct race_site *site)
{
    for (size_t i = 0; i < cycle->count; i++)
        if (is_same_request(&cycle->steps[i].site, site))
            return true;
    return false;
}

static bool has_path(const struct race_finding *cycle, const struct path *path)
{
    for (size_t i = 0; i < path->count; i++)
        if (!has_request(cycle, race_site_numbered(path->orders[i]->site)))
            return false;
    return true;
}

static void report_cycle(const struct path *path)
{
    for (size_t i = 0; i < RACE_CYCLES_MAX; i++) {
        struct race_finding *cycle = &sim_record()->races.cycles[i];
        if (has_path(cycle, path))
            return;
        if (cycle->count > 0)
            continue;
        for (size_t k = 0; k < path->count; k++) {
            cycle->steps[k].site = *race_site_numbered(path->orders[k]->site);
            cycle->steps[k].call = path->orders[k]->call;
        }
        cycle->count = path->count;
        race_finding_complete(cycle);
        return;
    }
}

// --- Deadlocks --------------------------------------------------------------

static bool is_held_back(const struct race_thread *t, uint16_t site)
{
    if (holds == HOLDS_MAX || t->thread->node->number != tried_cycle->node)
        return false;
    for (size_t i = 0; i < tried_cycle->count; i++) {
        const struct race_step *step = &tried_cycle->steps[i];
        bool is_tried = tried_step == i || tried_step == tried_cycle->count;
        // Up to that call, this run is the one that has found the cycle.
        if (is_tried && sim_record()->calls >= step->call &&
            is_same_request(&step->site, race_site_numbered(site)))
            return true;
    }
    return false;
}

// Follows the owners of the awaited locks, starting at `first`.
static void report_if_deadlocked(const struct race_thread *first)
{
    struct race_finding found = {.count = 0};
    const struct race_thread *t = first;
    do {
        if (t == NULL || t->wants == NULL || found.count == RACE_STEPS_MAX)
            return;
        found.steps[found.count++].site = *race_site_numbered(t->wants_at);
        t = t->wants->owner;
    } while (t != first);
    struct race_finding *deadlock = &sim_record()->races.deadlock;
    if (found.count == 1 || deadlock->count > 0)
        return;
    *deadlock = found;
    race_finding_complete(deadlock);
    if (tried_cycle != NULL)
        _exit(0);
}

// --- Locking ----------------------------------------------------------------

void race_lock_created(const void *lock)
{
    struct race_thread *t = race_checked();
    if (t == NULL)
        return;
    struct race_sync *s = race_sync_of(t->node, lock);
    s->generation++;
    memset(s->clock, 0, sizeof s->clock);
    race_orders_free(s);
}

void race_lock_wanted(const void *lock, const void *where)
{
    struct race_thread *t = race_checked();
    if (t == NULL || t->held_count == 0)
        return;
    struct race_sync *s = race_sync_of(t->node, lock);
    uint16_t site = race_site_here(RACE_LOCK, RACE_FRAME);
    struct path path = {.orders = {add_order(t, s, site)}, .count = 1};
    if (path.orders[0] != NULL && close_cycle(&path, s))
        report_cycle(&path);
    if (tried_cycle != NULL && is_held_back(t, site)) {
        holds++;
        sim_wait(NULL, sim_after_ns(HOLD_MS), STACK_WAITS_TIME, where);
    }
    t->wants = s;
    t->wants_at = site;
    report_if_deadlocked(t);
}

void race_lock_taken(const void *lock, const void *where)
{
    struct race_thread *t = race_checked();
    if (t == NULL)
        return;
    struct race_sync *s = race_sync_of(t->node, lock);
    race_sync_acquire(t, s);
    t->last_read = NULL;
    t->wants = NULL;
    if (t->held_count == RACE_HELD_MAX)
        return;
    s->owner = t;
    s->locked_at = race_offset(where);
    t->held[t->held_count++] = s;
}

void race_lock_released(const void *lock)
{
    struct race_thread *t = race_checked();
    if (t == NULL)
        return;
    struct race_sync *s = race_sync_of(t->node, lock);
    race_sync_release(t, s);
    struct race_thread *owner = s->owner; // any thread may unlock a pthread's
    s->owner = NULL;
    if (owner == NULL)
        return;
    unsigned kept = 0;
    for (unsigned i = 0; i < owner->held_count; i++)
        if (owner->held[i] != s)
            owner->held[kept++] = owner->held[i];
    owner->held_count = kept;
}
