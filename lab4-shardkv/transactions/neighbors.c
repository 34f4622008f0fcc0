#include "lab4-shardkv/transactions/neighbors.h"

#include <stdlib.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/mutex.h"
#include "lab4-shardkv/config.h"

enum {
    // A group that was silent has a backlog at each of its servers, and their
    // proposals compete. Its timeouts stay doubled until no call has failed for
    // this many ticks.
    CALM_TICKS = 40,
    // For a server that keeps answering some calls and missing others.
    EXCUSE_TICKS = 100,
};

struct record {
    uint64_t gid;
    size_t turn;
    size_t failures;
    size_t misses[CONFIG_SERVERS_MAX]; // consecutive failures of each server
    uint64_t replies[CONFIG_SERVERS_MAX];
    int64_t avoid_ms;  // when to return to the first server
    int64_t rest_ms;   // when `rests` ends
    int64_t slow_ms;   // until then, timeouts are doubled
    int64_t streak_ms; // when the present streak of missed calls began
    int64_t calm_ms;   // when it ends, unless another call is missed
    struct record *next;
};

struct table {
    struct mutex lock; // guards the records
    struct record *records;
};

struct neighbors { // constant
    struct node *node;
    int64_t tick_ms;
    int64_t extra_ms; // see neighbors_for_attempt
    int64_t votes_ms; // the same
    struct table *table;
    bool owns_table;
};

struct neighbors *neighbors_new(struct node *n, int64_t tick_ms)
{
    struct neighbors *all = xcalloc(1, sizeof *all);
    all->node = n;
    all->tick_ms = tick_ms;
    all->table = xcalloc(1, sizeof *all->table);
    all->votes_ms = CLOCK_NEVER;
    all->owns_table = true;
    mutex_init(&all->table->lock);
    return all;
}

struct neighbors *neighbors_for_attempt(struct neighbors *n, int64_t extra_ms,
                                        int64_t votes_ms)
{
    struct neighbors *view = xmemdup(n, sizeof *n);
    view->extra_ms = extra_ms;
    view->votes_ms = votes_ms;
    view->owns_table = false;
    return view;
}

static void table_free(struct table *table)
{
    while (table->records != NULL) {
        struct record *next = table->records->next;
        free(table->records);
        table->records = next;
    }
    mutex_destroy(&table->lock);
    free(table);
}

void neighbors_free(struct neighbors *n)
{
    if (n != NULL && n->owns_table)
        table_free(n->table);
    free(n);
}

static struct record *record_of_locked(struct neighbors *n, uint64_t gid)
{
    mutex_assert_held(&n->table->lock);
    struct record *r = n->table->records;
    while (r != NULL && r->gid != gid)
        r = r->next;
    if (r == NULL) {
        r = xcalloc(1, sizeof *r);
        r->gid = gid;
        r->next = n->table->records;
        n->table->records = r;
    }
    return r;
}

struct neighbor neighbors_find(struct neighbors *n, const Shard__Group *group)
{
    int64_t now_ms = clock_now_ms();
    int64_t tick_ms = node_tick_ms(n->node, n->tick_ms);
    mutex_lock(&n->table->lock);
    struct record *r = record_of_locked(n, group->gid);
    if (now_ms >= r->avoid_ms) {
        r->turn = 0;
        memset(r->misses, 0, sizeof r->misses);
    }
    bool is_silent = r->failures >= group->n_servers;
    bool is_slow = is_silent || now_ms < r->slow_ms;
    struct neighbor found = {
        .group = group,
        .server = group->servers[r->turn % group->n_servers],
        .turn = r->turn,
        .failures = r->failures,
        .is_silent = is_silent,
        .rests = is_silent && now_ms < r->rest_ms,
        .tick_ms = (is_slow ? 2 : 1) * tick_ms + n->extra_ms,
        .replies = r->replies[r->turn % group->n_servers],
    };
    mutex_unlock(&n->table->lock);
    return found;
}

// Whether to stay with a server that has missed a call. Leaving one that is
// merely busy would add a competing proposer, and slow its group down further.
static bool excuse(struct record *r, const struct neighbor *called,
                   int64_t tick_ms)
{
    int64_t now_ms = clock_now_ms();
    if (now_ms >= r->calm_ms)
        r->streak_ms = now_ms;
    r->calm_ms = now_ms + CALM_TICKS * tick_ms;
    size_t server = called->turn % called->group->n_servers;
    bool is_busy = r->replies[server] != called->replies;
    return is_busy && now_ms < r->streak_ms + EXCUSE_TICKS * tick_ms;
}

void neighbors_note(struct neighbors *n, const struct neighbor *called,
                    bool answered)
{
    int64_t tick_ms = node_tick_ms(n->node, n->tick_ms);
    if (!answered && tick_ms >= 2 * called->tick_ms)
        return; // the network has become slower: the timeout was too short
    if (!answered && clock_now_ms() >= n->votes_ms)
        return; // the attempt has cut the call short
    mutex_lock(&n->table->lock);
    struct record *r = record_of_locked(n, called->group->gid);
    size_t server = called->turn % called->group->n_servers;
    size_t *misses = &r->misses[server];
    bool is_counted = r->turn != called->turn; // by another thread
    bool was_silent = r->failures >= called->group->n_servers;
    if (was_silent || (!answered && clock_now_ms() < r->slow_ms))
        r->slow_ms = clock_now_ms() + CALM_TICKS * tick_ms;
    if (answered) {
        r->replies[server]++;
        *misses = 0;
        r->failures = 0;
    } else if (!is_counted && !excuse(r, called, tick_ms)) {
        r->calm_ms = 0;
        ++*misses;
        r->turn++;
        r->failures++;
        r->avoid_ms = clock_now_ms() + NEIGHBORS_AVOID_TICKS * tick_ms;
    }
    mutex_unlock(&n->table->lock);
}

void neighbors_follow(struct neighbors *n, const Shard__Group *group,
                      const char *leader)
{
    mutex_lock(&n->table->lock);
    struct record *r = record_of_locked(n, group->gid);
    for (size_t i = 0; i < group->n_servers; i++)
        if (strcmp(group->servers[i], leader) == 0 && r->misses[i] < 2) {
            r->turn = i;
            r->avoid_ms =
                clock_now_ms() +
                NEIGHBORS_AVOID_TICKS * node_tick_ms(n->node, n->tick_ms);
        }
    mutex_unlock(&n->table->lock);
}

void neighbors_rest(struct neighbors *n, const Shard__Group *group)
{
    mutex_lock(&n->table->lock);
    record_of_locked(n, group->gid)->rest_ms =
        clock_now_ms() + NEIGHBORS_REST_TICKS * n->tick_ms;
    mutex_unlock(&n->table->lock);
}
