// entry_rules.h - applies log entries to a group, and judges each of them.
//
// Each judged_ function calls the function of that name, adds its result to the
// last call in a failure's report, and fails the test if the assignment does
// not allow that result. state_rules.h has the rules that all entries share.
#ifndef LAB4_TXN_TESTS_ENTRY_RULES_H
#define LAB4_TXN_TESTS_ENTRY_RULES_H

#include "lab4-shardkv/transactions/txns.h"

// The steps of the assignment that add to the groups' code.
enum scenes_step {
    STEP_UNJUDGED = 0, // no rule is checked
    STEP_ONE_GROUP = 1,
    STEP_LOCKS = 3,
    STEP_PARTICIPANT = 4,
    STEP_DECISION = 5,
    STEP_DEADLOCKS = 8,
    STEP_ABANDONED = 9,
    STEP_LATE_MESSAGES = 10,
    STEP_MOVES = 11,
};

// Forgets the previous groups. From now on, the rules require the behavior of
// the steps up to `step`. They also allow that of later steps, which a student
// may have written already.
void judged_groups_begin(int step);

// Call this for each reply that is sent to a ticket. It stays borrowed until
// the entry has been applied.
void judged_reply(uint64_t ticket, const Txn__Answer *reply);

Txn__Answer *judged_txns_begin(struct txns *t, const Txn__Begin *begin);
Txn__Answer *judged_txns_prepare(struct txns *t,
                                 const Txn__PrepareRequest *prepare);
Txn__Answer *judged_txns_decide(struct txns *t, const Txn__Decide *decide);
void judged_txns_finish(struct txns *t, const Txn__FinishRequest *finish);
void judged_txns_confirm(struct txns *t, const Txn__Confirm *confirm);
Txn__Answer *judged_txns_wound(struct txns *t, const Txn__Number *number);
bool judged_moves_configure(struct txns *t, const Shard__Config *next);

// Calls locks_block first, as apply.c does.
Txn__Answer *judged_locks_queue(struct txns *t, const Txn__Queue *queue);
// Calls locks_wake afterward.
void judged_txns_abort(struct txns *t, Txn__Subtransaction *subtxn);
// Withdraws the transaction that waits with this ticket.
void judged_withdrawal_apply(struct txns *t, uint64_t ticket);

#endif
