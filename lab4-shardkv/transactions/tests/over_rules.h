// over_rules.h - the rules of step 10: which attempts a group knows to be over.
#ifndef LAB4_TXN_TESTS_OVER_RULES_H
#define LAB4_TXN_TESTS_OVER_RULES_H

#include "lab4-shardkv/transactions/txns.h"

void over_rules_begin(void); // forgets all messages

// Call these for each such message that the group receives.
void over_rules_note_prepare(const struct txns *t,
                             const Txn__PrepareRequest *prepare);
void over_rules_note_finish(const struct txns *t,
                            const Txn__FinishRequest *finish);

// Whether these messages have told the group that the attempt has ended.
bool over_rules_has_ended(const struct txns *t, const Txn__Number *number);

void over_rules_judge_memory(const struct txns *t); // over_has, and the records
void over_rules_judge_mark(const struct txns *t);   // txns_low_water_mark

#endif
