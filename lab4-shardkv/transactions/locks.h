// locks.h - grants locks, queues conflicting requests and breaks deadlocks.
//
// A *subtransaction* is one group's share of one attempt of a transaction
// (txns.h). Its *vote* is YES once it has its locks and its conditions hold. Of
// two subtransactions, the one with the lower timestamp is *older*.
//
// Locks are held from the vote to the decision, so the values that conditions
// have read cannot change (two-phase locking: Eswaran et al., "The Notions of
// Consistency and Predicate Locks", 1976). Deadlocks are broken by timestamp:
// an older transaction *wounds* (aborts) a younger one that blocks it
// (Rosenkrantz et al., "System Level Concurrency Control", 1978).
//
//  X3  A subtransaction gets all its locks in one log entry, or it waits and
//      holds none. Two subtransactions conflict if they need the same key in
//      this group and one of them writes it. A subtransaction is blocked by a
//      conflicting one that holds its locks, or that waits and is older.
//  X4  A transaction gets its timestamp when it first begins, and keeps it in
//      all further attempts. So it eventually becomes the oldest.
//  X5  An arriving subtransaction wounds each younger, conflicting one that
//      holds its locks. If this group coordinates the wounded transaction, it
//      aborts it at once; otherwise it asks the coordinator group, which may
//      have committed already.
//  X6  Conditions are evaluated once the locks are available. If one does not
//      hold, the subtransaction takes no lock.
//  X14  When locks are freed, the waiting subtransactions are examined in
//      timestamp order. Afterwards, none that can proceed still waits.
//  X16  Single operations, and transactions of one group, run as soon as they
//      are not blocked, and never hold a lock.
//
// Read next: over.h.
#ifndef LAB4_TXN_LOCKS_H
#define LAB4_TXN_LOCKS_H

#include "common/kv/api.pb-c.h"
#include "lab4-shardkv/transactions/log.pb-c.h"

struct txns;

// Admits a new subtransaction, and takes ownership of it. Returns YES if it
// holds its locks, WAIT if it is blocked, or else its result or refusal.
[[nodiscard]] Txn__Answer *locks_arrive(struct txns *t,
                                        Txn__Subtransaction *subtxn);

// Lets waiting subtransactions proceed (X14), and answers their threads.
// Call this whenever locks have been freed or subtransactions removed.
void locks_wake(struct txns *t);

// Returns the vote of a subtransaction that holds its locks.
[[nodiscard]] Txn__Answer *locks_vote(const struct txns *t,
                                      const Txn__Subtransaction *subtxn);

// Whether a single operation (a Get or Put) has to wait for locks.
bool locks_block(const struct txns *t, const Kv__Operation *operation);

// Runs a single operation, now or when its turn comes. Returns an answer with
// `single` set; or WAIT, AGAIN, WRONG_GROUP, or OVER for an old duplicate.
[[nodiscard]] Txn__Answer *locks_queue(struct txns *t, const Txn__Queue *queue);

#endif
