// txns_private.h - helpers shared by the files of the core (txns.h), the state
// machine of a group's transactions.
//
// Each try of a transaction is an *attempt*. Its *number*, such as 1.17, has
// the gid of its coordinator group, and a `count` that the coordinator group
// assigns. Each group with keys of the attempt keeps its share as a
// *subtransaction*, which holds its locks or waits for them. A *ticket* names
// the thread that waits for a subtransaction's answer.
//
// The helpers are in subtxns.c, answers.c (sessions) and ends.c (decisions).
#ifndef LAB4_TXN_TXNS_PRIVATE_H
#define LAB4_TXN_TXNS_PRIVATE_H

#include "common/runtime/buf.h"
#include "lab4-shardkv/transactions/txns.h"

struct txns {
    struct shards *shards; // the group's data
    uint64_t gid;          // of this group
    Txn__State *state;     // the replicated state, as saved in snapshots

    // The callback that answers a waiting thread, from txns_on_answer.
    void (*answer)(void *owner, uint64_t ticket, const Txn__Answer *answer);
    void *owner;
};

// For an array of `count` pointers: state_grow returns it with room for one
// more, and state_close_gap removes element `at`.
void *state_grow(void *array, size_t count);
void state_close_gap(void *array, size_t at, size_t count);

// Returns the record of which attempts of coordinator group `gid` are over
// (over.h), or NULL.
Txn__Coordinator *state_find_coordinator(const struct txns *t, uint64_t gid);
// Returns that record, after adding an empty one if the state has none.
Txn__Coordinator *state_ensure_coordinator(struct txns *t, uint64_t gid);

// Returns a subtransaction (owned) with copies of the arguments. Assigns this
// group's next number if `number` is NULL, and a timestamp if `txn` has none.
[[nodiscard]] Txn__Subtransaction *subtxn_new(struct txns *t,
                                              const Txn__Number *number,
                                              const Txn__Transaction *txn,
                                              uint64_t ticket);
// The state owns a subtransaction from subtxn_add until subtxn_remove.
void subtxn_add(struct txns *t, Txn__Subtransaction *subtxn);
void subtxn_remove(struct txns *t, Txn__Subtransaction *subtxn);
void subtxn_free(Txn__Subtransaction *subtxn);
// Returns this group's subtransaction of that attempt, or NULL.
Txn__Subtransaction *subtxn_find(const struct txns *t,
                                 const Txn__Number *number);
// At the coordinator group, returns the subtransaction with the same client and
// sequence number as `txn`, or NULL.
Txn__Subtransaction *subtxn_of_session(const struct txns *t,
                                       const Txn__Transaction *txn);

// Whether the timestamp of `a` is lower than that of `b`.
bool txns_is_older(const Txn__Subtransaction *a, const Txn__Subtransaction *b);

// Attaches a retry to its existing subtransaction, whose ticket becomes
// `ticket`. Returns the YES vote, or WAIT.
[[nodiscard]] Txn__Answer *
subtxn_join(const struct txns *t, Txn__Subtransaction *subtxn, uint64_t ticket);

// Answers the thread that waits with this ticket, and frees the answer.
void subtxn_answer(const struct txns *t, uint64_t ticket, Txn__Answer *answer);

// Records the answer for a retry, in the client's session in the transaction's
// lowest shard. Does nothing if that session is no longer waiting for it.
void txns_record(struct txns *t, const Txn__Transaction *txn,
                 const Txn__Answer *answer);
// Unpacks an answer from a session; the caller owns it. Its status is BAD_TXN
// if the bytes are the answer to a Put.
[[nodiscard]] Txn__Answer *txns_recorded(struct slice packed);

// X10: removes and frees a subtransaction that holds its locks at the
// coordinator group, and keeps the decision until all participants confirm it.
void decisions_add(struct txns *t, Txn__Subtransaction *subtxn, bool commit);
// Whether the state has a decision for this group's attempt with this `count`.
bool decisions_has(const struct txns *t, uint64_t count);
// Whether TXNS_SUBTXNS_MAX and TXNS_DECISIONS_MAX let this transaction begin.
bool decisions_allow(const struct txns *t, const Txn__Transaction *txn);

#endif
