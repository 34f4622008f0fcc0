// master.h - the core of a shard master: operation in, answer out.
//
// Its state is all configurations that there ever were, and the last answer to
// each client. It is a state machine: masters that apply the same operations in
// the same order have the same state and give the same answers.
//
//  C1  Configurations are numbered 0, 1, 2, ... A change makes the next one. A
//      configuration never changes, and none is dropped.
//  C2  Join adds groups, and Leave removes some; then the shards are balanced
//      (balance.h). If one of the groups is invalid, nothing is done.
//  C3  Move assigns one shard to a group, without a balance. The next Join or
//      Leave balances.
//  C4  An operation that changes nothing makes no configuration: a refused one,
//      whose status says why, and a Move to the group that has the shard.
//  C5  Query returns one configuration; the newest one if the number is higher.
//      It changes nothing, so it may run again.
//  C6  All others run at most once: a retry gets the same answer
//      (common/kv/sessions.h).
//
// What makes a Join invalid: see master_ops.h. A server belongs to one group at
// a time. A group that has left may join again.
//
// One thread at a time: the caller holds a lock.
//
// Read next: masterd.h.
#ifndef LAB4_MASTER_H
#define LAB4_MASTER_H

#include <stddef.h>
#include <stdint.h>

#include "lab4-shardkv/api.pb-c.h"

struct master;

// With configuration 0. `shards`: 1 to CONFIG_SHARDS_MAX.
[[nodiscard]] struct master *master_new(size_t shards);
void master_free(struct master *m); // NULL is fine

// Applies an operation and returns the answer, owned. NULL: the operation is a
// duplicate older than the client's last operation, or of an unknown kind.
[[nodiscard]] Shard__MasterAnswer *
master_apply(struct master *m, const Shard__MasterOperation *operation);

// Configuration `number`, or the newest one if there is none as high. Borrowed
// until master_free.
const Shard__Config *master_config(const struct master *m, uint64_t number);
uint32_t master_sessions(const struct master *m);

// STAFF BEGIN
// For snapshots. The answers to clients, packed MasterAnswers. master_replace:
// takes ownership of a whole state, whose configurations are `count` at least
// one, by number.
struct sessions *master_answers(const struct master *m);
void master_replace(struct master *m, Shard__Config **configs, size_t count,
                    struct sessions *answers);
// STAFF END

#endif
