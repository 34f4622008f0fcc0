// apply.h - applies and submits the log entries of transactions.
//
// The entries of log.proto here extend the operations of ../log.proto. While a
// group has no transaction in progress, its log and its answers are the same as
// without this directory.
//
// A Begin (at the coordinator group) or a Prepare (at another group) requests a
// transaction's locks. Suppose that transaction A holds the key k, and a thread
// submits a Begin for B, which needs k. That entry is *blocked*: it stays
// queued in the group's state, and the thread sleeps. When a later entry frees
// k, the thread gets its answer. The entry's *ticket* is a number that names
// this thread. To *withdraw* an entry is to take it out of the queue.
//
// `deadline_ms` limits the wait for the log, and `locks_ms` the wait for locks.
// Both are times of clock_now_ms.
//
// Read next: lock_waiters.h.
#ifndef LAB4_TXN_APPLY_H
#define LAB4_TXN_APPLY_H

#include <stdint.h>

#include "common/kv/api.pb-c.h"
#include "common/runtime/buf.h"
#include "lab4-shardkv/log.pb-c.h"
#include "lab4-shardkv/transactions/log.pb-c.h"

struct replica;

// The state machine's apply function; replaces group_log_apply.
bool txn_log_apply(void *shards, struct slice operation, struct buf *reply);

// Puts an entry into the log, and waits until this server has applied it.
// Returns the answer (owned), or NULL if the outcome is unknown.
[[nodiscard]] Txn__Answer *
txn_log_submit(struct replica *r, const Txn__Entry *entry, int64_t deadline_ms);

// Like txn_log_submit, for an entry that requests locks. If it is blocked,
// waits for the locks until `locks_ms`, and then returns WAIT. `ticket` points
// to the entry's ticket field, which this function sets.
[[nodiscard]] Txn__Answer *txn_log_lock(struct replica *r,
                                        const Txn__Entry *entry,
                                        uint64_t *ticket, int64_t deadline_ms,
                                        int64_t locks_ms);

// Like txn_log_lock, but withdraws an entry that is still blocked at
// `locks_ms`. The answer is then WAIT for a Begin, and AGAIN for a Prepare.
[[nodiscard]] Txn__Answer *txn_log_lock_or_withdraw(struct replica *r,
                                                    const Txn__Entry *entry,
                                                    uint64_t *ticket,
                                                    int64_t deadline_ms,
                                                    int64_t locks_ms);

// Withdraws the blocked entry that has this ticket. If `ticket` is NULL,
// withdraws all that this group coordinates.
void txn_log_withdraw(struct replica *r, const uint64_t *ticket,
                      int64_t deadline_ms);

// Returns when to stop waiting for locks, so that a caller with this deadline
// gets the reply in time and does not consider this server dead.
int64_t txn_log_reply_ms(int64_t deadline_ms);

// Called by group_log_submit when a Get or Put is blocked: queues the operation
// and waits for its turn. Returns the answer (owned), or NULL if the client
// should get no reply.
Shard__GroupAnswer *txn_log_queue(struct replica *r,
                                  const Kv__Operation *operation,
                                  int64_t deadline_ms);

#endif
