// duplicates.h - answers duplicate requests of other groups without the log.
//
// A Prepare asks this group to lock its keys for one attempt of a transaction,
// and to vote. A Finish brings *endings*: whether attempts have committed.
//
// A coordinator group that gets no answer in time retries at another server. If
// each retry became a log entry, a slow group would get more work than it can
// do, and never catch up. But a vote is a promise (X7), and an ended attempt
// stays ended (X11). So a server that has applied the first request answers a
// duplicate from its own state.
//
// Read next: txnd.h.
#ifndef LAB4_TXN_DUPLICATES_H
#define LAB4_TXN_DUPLICATES_H

#include <stdint.h>

#include "lab4-shardkv/transactions/peer.pb-c.h"

struct replica;

// Returns the answer to a duplicate Prepare (owned), or NULL if the request has
// to go through the log. In either case, sets *clock to the group's clock,
// from which its timestamps are taken.
[[nodiscard]] Txn__Answer *repeats_prepare(const struct replica *r,
                                           const Txn__PrepareRequest *request,
                                           uint64_t *clock);

// Whether this group has applied all endings that the Finish has for it. If
// not, the request has to go through the log.
bool repeats_finish(const struct replica *r, const Txn__FinishRequest *request);

#endif
