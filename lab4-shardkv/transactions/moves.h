// moves.h - shards do not move while their keys are locked.
//
// Otherwise a group could vote YES, and no longer have the keys when the
// decision arrives. These functions are part of the core (txns.h).
//
//  X15  A configuration that takes away a shard with a locked key waits until
//      the shard's keys are free. Meanwhile no subtransaction locks or waits
//      for a key in such a shard: it is refused with WRONG_GROUP, as are those
//      already waiting. So the configuration is adopted soon.
//
// A *subtransaction* is this group's share of a transaction, and holds its
// locks or waits for them. A configuration that waits is *deferred*: the group
// keeps it in its state (`next`), and still serves the shards that it takes
// away.
//
// Read next: votes.h.
#ifndef LAB4_TXN_MOVES_H
#define LAB4_TXN_MOVES_H

#include "lab4-shardkv/transactions/log.pb-c.h"

struct txns;

// Like shards_reconfigure, but the group may defer the configuration, and adopt
// it when no lock is in its way. Returns true if this call has adopted or
// deferred it; false if the group rejects it, or has deferred it before.
bool moves_configure(struct txns *t, const Shard__Config *next);

// Adopts the configuration that waits, if nothing is in its way.
void moves_adopt(struct txns *t);

// Whether this subtransaction has a key in a shard that is about to leave.
bool moves_touch(const struct txns *t, const Txn__Subtransaction *subtxn);

#endif
