// coordinator.h - a server in its role as coordinator of transactions.
//
// A client sends a transaction to the group that serves the lowest shard of its
// keys, where txnd.c calls coordinator_run. In *phase one*, each group locks
// its keys and votes. In *phase two*, the other groups, the *participants*, get
// the decision. One such try of a transaction is an *attempt*.
//
// Any server of the group may coordinate, even two at once: the first decision
// in the group's log counts (X8 in txns.h). A coordinator has no state beyond
// that log. Any thread may call these functions.
//
// Read next: commit.h.
#ifndef LAB4_TXN_COORDINATOR_H
#define LAB4_TXN_COORDINATOR_H

#include <stddef.h>
#include <stdint.h>

#include "lab4-shardkv/transactions/log.pb-c.h"

struct neighbors;
struct node;
struct replica;

enum {
    VOTE_TICKS = 40, // how long an attempt may collect votes
};

// What a server needs to coordinate. All pointers are borrowed.
struct coordinator {
    struct node *node;       // makes this server's calls
    struct replica *replica; // this server's copy of the group's log
    int64_t tick_ms;
    struct neighbors *neighbors; // which server of another group to call
    uint64_t gid;                // of this server's group
    // The highest clock in any vote that this server has received; may be NULL.
    const _Atomic uint64_t *votes_clock;
};

// Runs a client's transaction: logs a Begin, and calls commit_decide if other
// groups have to vote. Retries if an older transaction aborts the attempt (X5).
//
// Returns the answer (owned), or NULL if the outcome is unknown. The client
// need not wait for phase two: the participants' keys are locked until they
// have the new values. A refusal promises that this request did not run and
// will not run; a coordinator that is not certain answers WAIT.
[[nodiscard]] Txn__Answer *coordinator_run(const struct coordinator *c,
                                           const Txn__Transaction *txn,
                                           int64_t deadline_ms);

// Runs phase one (commit_decide) after this group's vote `begun`. `votes_ms` is
// the deadline for votes, which also limits the participants' wait for locks.
// Large messages extend it, and each call's timeout.
[[nodiscard]] Txn__Answer *coordinator_decide(const struct coordinator *c,
                                              const Txn__Answer *begun,
                                              int64_t votes_ms);

// --- The group's log -------------------------------------------------------

// Puts an entry (borrowed) into the log, and waits until this server has
// applied it. Returns the entry's answer, owned. NULL: it timed out, and the
// entry may or may not be in the log, now or later.
[[nodiscard]] Txn__Answer *coordinator_submit(const struct coordinator *c,
                                              const Txn__Entry *entry);

// Submits a Decide entry for this attempt, and returns as coordinator_submit
// does. `answer` is borrowed; NULL aborts the attempt and records no answer.
[[nodiscard]] Txn__Answer *
coordinator_submit_decide(const struct coordinator *c,
                          const Txn__Number *number, const Txn__Answer *answer);

// Logs that participants have these decisions (borrowed), unless `count` is 0.
void coordinator_submit_confirm(const struct coordinator *c,
                                Txn__Ending **endings, size_t count);

// Returns the deadline for an entry that this server submits to its own log
// now. It is independent of the RPC caller's deadline: a proposer that gives up
// in the middle of a round has interrupted the other proposers, and leaves them
// a slot to fill.
int64_t coordinator_log_ms(const struct coordinator *c);

// Returns txns_low_water_mark of this server's state. That may be stale, which
// is safe: the low-water mark never falls. All attempts below it are over.
uint64_t coordinator_low_water_mark(const struct coordinator *c);

// --- Time ------------------------------------------------------------------

// Returns the unit of timeouts: `tick_ms`, or more on a slow network.
int64_t coordinator_tick_ms(const struct coordinator *c);

// Returns how much longer phase one may take because of the transaction's size.
// That is 0 below RPC_TICK_BYTES.
int64_t coordinator_extra_ticks(const Txn__Transaction *txn);

// For a loop that retries: false after the deadline, or if the server stops.
bool coordinator_has_time(const struct coordinator *c, int64_t deadline_ms);

// Sleeps for a tick, or until the deadline if that comes first.
void coordinator_pause(const struct coordinator *c, int64_t deadline_ms);

#endif
