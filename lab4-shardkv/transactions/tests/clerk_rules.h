// clerk_rules.h - runs the clerk of transactions against a mock master and a
// mock group, and judges each of its calls by the rules of step 2.
//
// The group follows a *script*: a string with one letter for each call, which
// says how to answer it. After the script's end, a call runs and gets OK.
//
//     w   refuse with WRONG_GROUP     e   refuse with SESSION_EXPIRED
//     a   refuse with AGAIN           q   reply WAIT; it may run later
//     f   reply FAILED                t   reply TOO_LARGE
//     x   run the transaction, but lose the reply
//     r   the server is down, so the call fails at once
//     b   reply BAD_TXN
#ifndef LAB4_TXN_TESTS_CLERK_RULES_H
#define LAB4_TXN_TESTS_CLERK_RULES_H

#include "common/rpc/rpc.h"
#include "lab4-shardkv/transactions/api.pb-c.h"

// One clerk exists at a time. Starting it begins a scenario.
void judged_clerk_start(void);
void judged_clerk_stop(void);

// Runs a transaction on this key of scenes.h. Returns whether it has an answer.
bool judged_txn_clerk_run(unsigned key, const char *script);

// For struct mock_network.
bool judged_clerk_is_running(void);
struct rpc_answer judged_clerk_answer(const char *to,
                                      const ProtobufCMessage *request,
                                      int64_t deadline_ms);

#endif
