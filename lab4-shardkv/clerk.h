// clerk.h - a client of the key/value service.
//
//  K1  A key belongs to a shard, a shard to a group, and a group has several
//      servers. The clerk calls one of them, and stays with it as long as it
//      answers.
//  K2  The clerk's configuration may be out of date. It asks the masters for
//      the newest one when it knows no group for the shard, when a group
//      answers WRONG_GROUP, and when all servers of a group have failed. It
//      does not ask them otherwise.
//  K3  An operation keeps its session and its number through all retries,
//      whichever group is asked. There is one session for each shard, because
//      sessions move with their shard.
//
// Sessions are not closed: a shard remembers those that were used last
// (common/kv/sessions.h).
//
// Read next: commands/program.c.
#ifndef LAB4_CLERK_H
#define LAB4_CLERK_H

#include <stdint.h>

#include "common/clerks/kv.h"
// STAFF BEGIN transactions
#include "lab4-shardkv/api.pb-c.h"
// STAFF END

// `arg` of start is a struct master_clerk_spec: the masters to ask.
extern const struct kv_clerk_kind clerk_kind;

// STAFF BEGIN transactions
// For transactions/clerk.c: what such a clerk has. All of it is borrowed until
// the next call.
struct clerk_parts {
    struct caller *caller;
    const Shard__Config *config; // NULL: none is known yet
    struct session *sessions;    // for each shard, K3
    struct master_clerk *masters;
};
struct clerk_parts clerk_parts(void *clerk);
size_t *clerk_server_of(void *clerk, const Shard__Group *group); // K1
// K2. Pauses if the masters have no newer configuration.
void clerk_ask_masters(void *clerk, int64_t deadline_ms);
// STAFF END

#endif
