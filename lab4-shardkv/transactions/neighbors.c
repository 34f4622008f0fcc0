// neighbors.c - tracks which server of each other group to call.
//
// Before a call to another group, a thread asks neighbors_find for a server and
// a timeout. Afterward it reports the outcome to neighbors_note. A call without
// a reply is a *miss*, and usually moves all threads on to the group's next
// server. For a group with the servers a, b and c:
//
//                   turn  failures  calls go to
//     at first      0     0         a
//     a miss at a   1     1         b
//     a miss at b   2     2         c
//     a miss at c   3     3         a, with doubled timeouts
//     a reply       3     0         a
//
// Once all its servers have failed in a row, the group is called *silent*. If
// `turn` is not set for NEIGHBORS_AVOID_TICKS, it returns to 0.
//
// There is one record for each group, in a table that all threads share. A
// `struct neighbor` is a copy of what the record said when one call began. By
// comparing the two, neighbors_note learns what other threads did meanwhile.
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
    // How long callers stay with a server that answers only some calls.
    TOLERATE_TICKS = 100,
    // After so many misses in a row, a server is not followed as the leader.
    LEADER_MISSES_MAX = 2,
};

// What this server has learned from its calls to one group.
struct group_record {
    uint64_t gid;
    size_t turn;     // the server to call, modulo the group's size
    size_t failures; // servers given up since the group's last reply
    size_t misses[CONFIG_SERVERS_MAX];    // by server: misses in a row
    uint64_t replies[CONFIG_SERVERS_MAX]; // by server: all replies so far
    int64_t avoid_until_ms;               // when to return to the first server
    int64_t rest_until_ms;                // if silent, `rests` until then
    int64_t slow_until_ms;                // until then, timeouts are doubled
    int64_t streak_start_ms; // when the current series of misses began
    int64_t streak_end_ms;   // when it ends, unless another call is missed
    struct group_record *next;
};

struct table {
    struct mutex lock;            // guards the records
    struct group_record *records; // a linked list
};

// A handle on the table. Its own fields never change, so they need no lock.
struct neighbors {
    struct node *node;
    int64_t tick_ms;
    int64_t extra_ms; // added to each neighbor's tick
    int64_t votes_ms; // the attempt's deadline, which cuts calls short
    struct table *table;
    bool owns_table; // false for the result of neighbors_for_attempt
};

struct neighbors *neighbors_new(struct node *n, int64_t tick_ms)
{
    struct neighbors *neighbors = xcalloc(1, sizeof *neighbors);
    neighbors->node = n;
    neighbors->tick_ms = tick_ms;
    neighbors->table = xcalloc(1, sizeof *neighbors->table);
    neighbors->votes_ms = CLOCK_NEVER;
    neighbors->owns_table = true;
    mutex_init(&neighbors->table->lock);
    return neighbors;
}

struct neighbors *neighbors_for_attempt(struct neighbors *n, int64_t extra_ms,
                                        int64_t votes_ms)
{
    struct neighbors *handle = xmemdup(n, sizeof *n);
    handle->extra_ms = extra_ms;
    handle->votes_ms = votes_ms;
    handle->owns_table = false;
    return handle;
}

void neighbors_free(struct neighbors *n)
{
    if (n != NULL && n->owns_table) {
        while (n->table->records != NULL) {
            struct group_record *next = n->table->records->next;
            free(n->table->records);
            n->table->records = next;
        }
        mutex_destroy(&n->table->lock);
        free(n->table);
    }
    free(n);
}

// Returns the record of group `gid`, and adds one if the table has none.
static struct group_record *record_of_locked(struct neighbors *n, uint64_t gid)
{
    mutex_assert_held(&n->table->lock);
    struct group_record *record = n->table->records;
    while (record != NULL && record->gid != gid)
        record = record->next;
    if (record == NULL) {
        record = xcalloc(1, sizeof *record);
        record->gid = gid;
        record->next = n->table->records;
        n->table->records = record;
    }
    return record;
}

struct neighbor neighbors_find(struct neighbors *n, const Shard__Group *group)
{
    int64_t now_ms = clock_now_ms();
    int64_t tick_ms = node_tick_ms(n->node, n->tick_ms);
    mutex_lock(&n->table->lock);
    struct group_record *record = record_of_locked(n, group->gid);
    // Give the first server another chance. If callers stayed spread over the
    // group's servers, their proposals would keep competing.
    if (now_ms >= record->avoid_until_ms) {
        record->turn = 0;
        memset(record->misses, 0, sizeof record->misses);
    }
    bool is_silent = record->failures >= group->n_servers;
    bool is_slow = is_silent || now_ms < record->slow_until_ms;
    struct neighbor found = {
        .group = group,
        .server = group->servers[record->turn % group->n_servers],
        .turn = record->turn,
        .failures = record->failures,
        .is_silent = is_silent,
        .rests = is_silent && now_ms < record->rest_until_ms,
        .tick_ms = (is_slow ? 2 : 1) * tick_ms + n->extra_ms,
        .replies = record->replies[record->turn % group->n_servers],
    };
    mutex_unlock(&n->table->lock);
    return found;
}

// Notes a miss, and returns whether to stay with that server anyway. A server
// that has answered another call meanwhile is merely busy. Leaving it would
// make a second server of its group propose log entries, and their competition
// would slow the group down further.
//
// But callers do leave a busy server once a *streak* has lasted TOLERATE_TICKS.
// A streak is a series of misses, each less than CALM_TICKS after the one
// before.
static bool tolerate_miss(struct group_record *record,
                          const struct neighbor *called, int64_t tick_ms)
{
    int64_t now_ms = clock_now_ms();
    if (now_ms >= record->streak_end_ms)
        record->streak_start_ms = now_ms;
    record->streak_end_ms = now_ms + CALM_TICKS * tick_ms;
    size_t server = called->turn % called->group->n_servers;
    bool is_busy = record->replies[server] != called->replies;
    return is_busy &&
           now_ms < record->streak_start_ms + TOLERATE_TICKS * tick_ms;
}

// Updates the group's record after a call. `called` is what neighbors_find
// returned for that call. A miss counts only if the server is to blame for it.
void neighbors_note(struct neighbors *n, const struct neighbor *called,
                    bool answered)
{
    int64_t tick_ms = node_tick_ms(n->node, n->tick_ms);
    if (!answered && tick_ms >= 2 * called->tick_ms)
        return; // the network has become slower: the timeout was too short
    if (!answered && clock_now_ms() >= n->votes_ms)
        return; // the attempt has cut the call short
    mutex_lock(&n->table->lock);
    struct group_record *record = record_of_locked(n, called->group->gid);
    size_t server = called->turn % called->group->n_servers;
    size_t *misses = &record->misses[server];
    // Another thread may have missed the same server, and counted that already.
    bool has_moved_on = record->turn != called->turn;
    bool was_silent = record->failures >= called->group->n_servers;
    // Timeouts stay doubled for CALM_TICKS after a silence, and each miss in
    // that time restarts the period.
    if (was_silent || (!answered && clock_now_ms() < record->slow_until_ms))
        record->slow_until_ms = clock_now_ms() + CALM_TICKS * tick_ms;
    if (answered) {
        record->replies[server]++;
        *misses = 0;
        record->failures = 0;
    } else if (!has_moved_on && !tolerate_miss(record, called, tick_ms)) {
        record->streak_end_ms = 0; // the next server starts a new streak
        ++*misses;
        record->turn++;
        record->failures++;
        record->avoid_until_ms =
            clock_now_ms() + NEIGHBORS_AVOID_TICKS * tick_ms;
    }
    mutex_unlock(&n->table->lock);
}

// Sends further calls to the server that the group has named as its leader,
// unless calls to that server keep failing.
void neighbors_follow(struct neighbors *n, const Shard__Group *group,
                      const char *leader)
{
    mutex_lock(&n->table->lock);
    struct group_record *record = record_of_locked(n, group->gid);
    for (size_t i = 0; i < group->n_servers; i++)
        if (strcmp(group->servers[i], leader) == 0 &&
            record->misses[i] < LEADER_MISSES_MAX) {
            record->turn = i;
            record->avoid_until_ms =
                clock_now_ms() +
                NEIGHBORS_AVOID_TICKS * node_tick_ms(n->node, n->tick_ms);
        }
    mutex_unlock(&n->table->lock);
}

// Makes the recovery thread skip a silent group for NEIGHBORS_REST_TICKS.
void neighbors_rest(struct neighbors *n, const Shard__Group *group)
{
    mutex_lock(&n->table->lock);
    record_of_locked(n, group->gid)->rest_until_ms =
        clock_now_ms() + NEIGHBORS_REST_TICKS * n->tick_ms;
    mutex_unlock(&n->table->lock);
}
