// coordinator.h - runs two-phase commit for one transaction.
//
// Any server of the coordinator group may coordinate, even two at once: the
// first decision in the group's log counts (X8). A coordinator has no state
// beyond that log.
//
//  X9  The client is answered when the decision has been applied here, not
//      before. It need not wait for the participants: their keys are locked
//      until they have the new values. A refusal promises that the request did
//      not run and will not run; a coordinator that is not certain answers
//      WAIT.
//  X12  If a vote is missing after VOTE_TICKS, or a group says WRONG_GROUP, the
//      transaction is aborted, so a group that is down cannot keep keys locked
//      elsewhere. The client gets AGAIN, and retries with the same timestamp.
//      After a wound (X5), the coordinator itself retries at once.
//
// Read next: recovery.h.
#ifndef LAB4_TXN_COORDINATOR_H
#define LAB4_TXN_COORDINATOR_H

#include <stdint.h>

#include "lab4-shardkv/transactions/api.pb-c.h"

struct neighbors;
struct node;
struct replica;

enum {
    VOTE_TICKS = 40,
};

struct coordinator {
    struct node *node;
    struct replica *replica;
    int64_t tick_ms;
    struct neighbors *neighbors;
};

// Returns the current unit of this server's timeouts: see node_tick_ms.
int64_t coordinator_tick_ms(const struct coordinator *c);

// Runs a client's transaction. Returns the answer (owned), or NULL if the
// outcome is unknown. Any thread.
Txn__Answer *coordinator_run(const struct coordinator *c,
                             const Txn__Transaction *txn, int64_t deadline_ms);

// Collects votes until `votes_ms`, decides, and returns the answer. `begun` is
// the coordinator group's own YES. AGAIN: this call aborted the transaction.
// OVER: another coordinator decided it, or it was wounded.
Txn__Answer *coordinator_decide(const struct coordinator *c,
                                const Txn__Answer *begun, int64_t votes_ms);

// Returns the deadline for an entry that this server submits to its own log
// now. It is independent of the RPC caller's deadline: a proposer that gives up
// in the middle of a round has interrupted the other proposers, and leaves them
// a slot to fill.
int64_t coordinator_log_ms(const struct coordinator *c);

// Returns txns_low of this server's state, which may be stale.
uint64_t coordinator_low(const struct coordinator *c);

#endif
