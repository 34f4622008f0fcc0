// clerk_rules.h - calls the clerk, and judges its requests, pauses and results.
//
// The functions here record their calls for a failure's report, and fail the
// test if the clerk breaks a rule of step 6. One clerk exists at a time. The
// test must play the network and the clock, and report what the clerk does.
#ifndef LAB3_TESTS_CLERK_RULES_H
#define LAB3_TESTS_CLERK_RULES_H

#include <stdint.h>

#include "common/rpc/rpc.h"
#include "lab3-paxos/clerk.h"

// Starts a clerk for the servers s1, s2 and so on, and begins a scenario.
void judged_clerk_start(struct node *node, unsigned servers, int64_t tick_ms);
void judged_clerk_stop(void);

// Runs the operation, and frees its answer.
void judged_clerk_run(const Kv__Operation *operation, int64_t timeout_ms);

// --- Reports of the test, during judged_clerk_run ----------------------------

// Returns whether judged_clerk_run is waiting for the clerk.
bool judged_clerk_is_running(void);

// The clerk begins an attempt, which may last until `deadline_ms`.
void judged_clerk_sends(const char *to, const Kv__Operation *request,
                        int64_t deadline_ms);
// That attempt ends. The reply is borrowed, and NULL unless the outcome is
// RPC_OK.
void judged_clerk_receives(enum rpc_outcome outcome, const Kv__Answer *reply);
// The clerk begins to sleep.
void judged_clerk_sleeps(int64_t span_ms);

// Returns whether an attempt of this operation may have run without a reply.
bool judged_clerk_may_have_run(void);

#endif
