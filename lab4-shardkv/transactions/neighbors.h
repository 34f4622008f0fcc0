// neighbors.h - other groups: which of their servers to call, and for how long.
//
// Call neighbors_find before each call to a group, and neighbors_note after it.
// For example, a group has the servers a, b and c. Calls go to a until one gets
// no answer, and then to b. If b and c fail too, the group is *silent*: as many
// calls in a row have failed as it has servers.
//
// All threads of a server share these records, so a hung server costs one
// timeout, not one for each transaction. After NEIGHBORS_AVOID_TICKS, a group's
// first server gets another chance: if callers stayed spread over the servers,
// their proposals would keep competing.
//
// A *tick* is the unit of timeouts. Any thread may call these functions.
#ifndef LAB4_TXN_NEIGHBORS_H
#define LAB4_TXN_NEIGHBORS_H

#include <stddef.h>
#include <stdint.h>

#include "lab4-shardkv/api.pb-c.h"

struct neighbors; // the shared records of all other groups
struct node;

enum {
    NEIGHBORS_AVOID_TICKS = 400, // how long a server that has failed is avoided
    NEIGHBORS_REST_TICKS = 12,   // how long recovery skips a silent group
};

// What is known of a group at the beginning of a call.
struct neighbor {
    const Shard__Group *group; // borrowed
    const char *server;        // to call; borrowed from the group
    size_t turn;               // the server's index, modulo the group's size
    size_t failures;           // consecutive failed calls to the group
    bool is_silent;            // all of its servers have failed
    bool rests;                // recovery skips the group (neighbors_rest)
    int64_t tick_ms;           // the unit of this call's timeout
    uint64_t replies;          // how often that server has replied so far
};

struct neighbors *neighbors_new(struct node *n, int64_t tick_ms); // borrows n
void neighbors_free(struct neighbors *n); // NULL is fine

// Returns a second handle (owned) on the records of `n`, which it borrows.
// coordinator.c uses one for each attempt of a transaction. The handle adds
// `extra_ms` to each tick, to allow for large messages. `votes_ms` is the
// attempt's deadline: a call that fails then or later was cut short, and does
// not count against its server.
struct neighbors *neighbors_for_attempt(struct neighbors *n, int64_t extra_ms,
                                        int64_t votes_ms);

// Chooses the server of `group` for the next call.
struct neighbor neighbors_find(struct neighbors *n, const Shard__Group *group);

// Records whether the server that was called has answered. If not, and it has
// answered no other call meanwhile, neighbors_find chooses the group's next
// server from now on.
void neighbors_note(struct neighbors *n, const struct neighbor *called,
                    bool answered);

// Call this when a group's reply names its leader. Further calls go there,
// unless the last two calls to that server have failed. With Paxos, `leader` is
// always "", and nothing changes. This only saves time.
void neighbors_follow(struct neighbors *n, const Shard__Group *group,
                      const char *leader);

// Sets `rests` for the next NEIGHBORS_REST_TICKS, as long as the group is
// silent. The recovery thread skips a resting group and serves the others.
void neighbors_rest(struct neighbors *n, const Shard__Group *group);

#endif
