#include "lab4-shardkv/transactions/neighbors.h"

#include <stdlib.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/mutex.h"
#include "lab4-shardkv/config.h"

struct record {
    uint64_t gid;
    size_t turn;
    size_t failures;
    size_t misses[CONFIG_SERVERS_MAX]; // consecutive failures of each server
    int64_t avoid_ms;                  // when to return to the first server
    int64_t rest_ms;                   // when `rests` ends
    struct record *next;
};

struct neighbors {
    struct node *node; // constant
    int64_t tick_ms;   // constant
    struct mutex lock; // guards the records
    struct record *records;
};

struct neighbors *neighbors_new(struct node *n, int64_t tick_ms)
{
    struct neighbors *all = xcalloc(1, sizeof *all);
    all->node = n;
    all->tick_ms = tick_ms;
    mutex_init(&all->lock);
    return all;
}

void neighbors_free(struct neighbors *n)
{
    if (n == NULL)
        return;
    while (n->records != NULL) {
        struct record *next = n->records->next;
        free(n->records);
        n->records = next;
    }
    mutex_destroy(&n->lock);
    free(n);
}

static struct record *record_of_locked(struct neighbors *n, uint64_t gid)
{
    mutex_assert_held(&n->lock);
    struct record *r = n->records;
    while (r != NULL && r->gid != gid)
        r = r->next;
    if (r == NULL) {
        r = xcalloc(1, sizeof *r);
        r->gid = gid;
        r->next = n->records;
        n->records = r;
    }
    return r;
}

struct neighbor neighbors_find(struct neighbors *n, const Shard__Group *group)
{
    int64_t now_ms = clock_now_ms();
    mutex_lock(&n->lock);
    struct record *r = record_of_locked(n, group->gid);
    if (now_ms >= r->avoid_ms) {
        r->turn = 0;
        memset(r->misses, 0, sizeof r->misses);
    }
    bool is_silent = r->failures >= group->n_servers;
    struct neighbor found = {
        .group = group,
        .server = group->servers[r->turn % group->n_servers],
        .turn = r->turn,
        .failures = r->failures,
        .is_silent = is_silent,
        .rests = is_silent && now_ms < r->rest_ms,
        .tick_ms = (is_silent ? 2 : 1) * node_tick_ms(n->node, n->tick_ms),
    };
    mutex_unlock(&n->lock);
    return found;
}

void neighbors_note(struct neighbors *n, const struct neighbor *called,
                    bool answered)
{
    int64_t tick_ms = node_tick_ms(n->node, n->tick_ms);
    if (!answered && tick_ms >= 2 * called->tick_ms)
        return; // the network has become slower: the timeout was too short
    mutex_lock(&n->lock);
    struct record *r = record_of_locked(n, called->group->gid);
    size_t *misses = &r->misses[called->turn % called->group->n_servers];
    if (answered) {
        *misses = 0;
        r->failures = 0;
    } else if (r->turn == called->turn) { // else another thread has counted it
        ++*misses;
        r->turn++;
        r->failures++;
        r->avoid_ms = clock_now_ms() + NEIGHBORS_AVOID_TICKS * tick_ms;
    }
    mutex_unlock(&n->lock);
}

void neighbors_follow(struct neighbors *n, const Shard__Group *group,
                      const char *leader)
{
    mutex_lock(&n->lock);
    struct record *r = record_of_locked(n, group->gid);
    for (size_t i = 0; i < group->n_servers; i++)
        if (strcmp(group->servers[i], leader) == 0 && r->misses[i] < 2) {
            r->turn = i;
            r->avoid_ms =
                clock_now_ms() +
                NEIGHBORS_AVOID_TICKS * node_tick_ms(n->node, n->tick_ms);
        }
    mutex_unlock(&n->lock);
}

void neighbors_rest(struct neighbors *n, const Shard__Group *group)
{
    mutex_lock(&n->lock);
    record_of_locked(n, group->gid)->rest_ms =
        clock_now_ms() + NEIGHBORS_REST_TICKS * n->tick_ms;
    mutex_unlock(&n->lock);
}
