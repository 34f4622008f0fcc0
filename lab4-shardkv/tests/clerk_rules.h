// clerk_rules.h - runs a clerk's operations, and judges each call that it
// makes.
//
// The functions here record the calls for a failure's report, and fail the test
// if the clerk breaks a rule of step 5. One clerk exists at a time.
#ifndef LAB4_TESTS_CLERK_RULES_H
#define LAB4_TESTS_CLERK_RULES_H

#include "common/kv/api.pb-c.h"
#include "common/rpc/rpc.h"
#include "lab4-shardkv/api.pb-c.h"

enum {
    JUDGED_CLERK_SHARDS = 10, // at most, in a configuration
    JUDGED_CLERK_GROUPS = 4,
};

// Forgets the previous clerk.
void judged_clerk_begin(void);

// Runs one operation, whose key is in this shard.
void judged_clerk_run(void *clerk, const Kv__Operation *op, size_t shard,
                      int64_t timeout_ms);

// The network reports each of the clerk's calls, and then its outcome. Outside
// of judged_clerk_run, they are only recorded.
void judged_clerk_calls(const char *server, const Kv__Operation *request,
                        int64_t deadline_ms);
void judged_clerk_gets_outcome(const struct rpc_answer *outcome);
void judged_clerk_asks(int64_t deadline_ms);
void judged_clerk_gets_config(const Shard__Config *config); // NULL: no reply

#endif
