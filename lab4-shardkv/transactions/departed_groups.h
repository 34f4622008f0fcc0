// departed_groups.h - lets a group that has left be shut down safely.
//
// A coordinator group stores each decision until all participants have
// confirmed it. So a participant that is shut down must not leave a decision
// unconfirmed forever, and a coordinator group must not be shut down while it
// stores one. There is one function for each case.
//
// For example, group 1 commits a transaction with group 2. Group 2 applies the
// decision, gives its shards away, and is shut down before it has confirmed.
// Group 1 then finds the shards at other groups. A shard does not move while
// its keys are locked, so group 1 knows that group 2 has applied the decision.
//
// Any thread may call these functions, and both may block.
#ifndef LAB4_TXN_DEPARTED_GROUPS_H
#define LAB4_TXN_DEPARTED_GROUPS_H

#include <stddef.h>
#include <stdint.h>

#include "lab4-shardkv/frozen.h"
#include "lab4-shardkv/transactions/log.pb-c.h"

struct coordinator;

// Call this when all servers of the participant `gid` have failed to answer.
// Confirms a decision on the participant's behalf if other groups now serve all
// shards that its transaction used there (rule X17 in recovery.h).
//
// It asks the masters (comma-separated names) who owns these shards. It then
// asks the owners, whose answers go through their logs and so are not stale.
void departed_confirm(const struct coordinator *c, const char *masters,
                      uint64_t gid, Txn__Decision *const *decisions,
                      size_t n_decisions);

// Whether this group may now delete a *frozen* shard, the snapshot that it
// keeps of a shard that it has given away (../frozen.h). It keeps the shard
// while a stored decision has a key in it. So a group without shards, served or
// frozen, has no stored decision either, and can be shut down.
bool departed_may_delete(const struct coordinator *c, struct frozen_id id);

#endif
