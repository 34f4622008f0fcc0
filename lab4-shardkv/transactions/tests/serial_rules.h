// serial_rules.h - judges the answers that clients get from the groups of
// scenes.h: they must fit one order of running each transaction once.
//
// The *model* is a plain array of values. A transaction must read what the
// model has at its first final answer, and then updates the model. A failure
// here counts as a wrong answer (rule.h).
#ifndef LAB4_TXN_TESTS_SERIAL_RULES_H
#define LAB4_TXN_TESTS_SERIAL_RULES_H

#include "lab4-shardkv/transactions/tests/scenes.h"

// An answer that one entry has produced, at once or for a ticket.
struct serial_answer {
    unsigned entry;
    const char *ops;
    unsigned first; // the entry with the transaction's earlier final answer
    bool is_decide; // then a refusal describes the keys at the time of a vote
};

void serial_begin(void); // the model starts with what the groups store

// Judges all answers of one entry. It may reorder them.
void serial_judge(struct serial_answer *answers, size_t count);

// Checks that each group still serves the keys on which it has voted YES.
void serial_judge_locked_keys(void);

// Compares the stored values with the model. Call it once all participants have
// applied all decisions.
void serial_judge_stores(void);

#endif
