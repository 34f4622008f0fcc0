// votes_rules.h - calls votes_decide, and judges its result by votes.h.
#ifndef LAB4_TXN_TESTS_VOTES_RULES_H
#define LAB4_TXN_TESTS_VOTES_RULES_H

#include "lab4-shardkv/transactions/api.pb-c.h"

// It also records the call for a failure's report.
Txn__Answer *judged_votes_decide(const Txn__Transaction *txn,
                                 Txn__Answer *const *votes);

#endif
