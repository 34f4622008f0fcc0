// choice.h - chooses the server to which a clerk sends a transaction.
//
// A clerk remembers one server of each group, and these functions change that
// choice. They find out which servers are up with a *probe*: a cheap request to
// all servers of the group (common/clerks/probe.h). So they may block until
// `deadline_ms`. `clerk` is lab 4's clerk for single keys, whose choices and
// configuration a transaction shares.
//
// Read next: clerk.h.
#ifndef LAB4_TXN_CHOICE_H
#define LAB4_TXN_CHOICE_H

#include <stddef.h>
#include <stdint.h>

#include "lab4-shardkv/transactions/api.pb-c.h"

// Returns the lowest shard of the keys. Its group is the coordinator group.
size_t choice_shard(const Shard__Config *config, Txn__Operation *const *ops,
                    size_t count);

// Chooses a server of `group` after a call has timed out: the next one that
// answers a probe, or the same one if the network has merely become slower.
// Timeouts grow with the network's delay, so pass the `tick_ms` that the failed
// call has used. `group` belongs to the clerk's configuration.
void choice_after_miss(void *clerk, const Shard__Group *group, int64_t tick_ms,
                       int64_t deadline_ms);

// A group's answer names its round trip and its leader. Adjusts the clerk's
// timeouts to the former, and switches to the leader if a probe reaches it.
// Without a leader, returns to the group's first running server now and then.
void choice_follow(void *clerk, const Shard__Group *group,
                   const Txn__Answer *answer, int64_t deadline_ms);

// For a clerk that runs a single transaction, and so cannot remember a hung
// server: chooses a shard master and a server of the coordinator group that are
// up. That costs two to four round trips.
void choice_in_advance(void *clerk, Txn__Operation *const *ops, size_t count,
                       int64_t deadline_ms);

#endif
