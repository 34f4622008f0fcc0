// master_rules.h - calls a master's core, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if the core breaks a rule of step 2. One core exists at a time.
#ifndef LAB4_TESTS_MASTER_RULES_H
#define LAB4_TESTS_MASTER_RULES_H

#include "lab4-shardkv/master.h"

// Frees the previous core, and returns a new one. It begins a scenario.
struct master *judged_master_new(size_t shards);
void judged_master_free(void);

// Returns the answer, owned, or NULL.
Shard__MasterAnswer *judged_master_apply(const Shard__MasterOperation *op);

#endif
