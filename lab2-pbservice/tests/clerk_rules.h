// clerk_rules.h - runs a clerk's operations, and judges each of its calls.
//
// The test plays the network, and reports each call of the clerk here. The
// functions record the calls for a failure's report, and fail the test if the
// clerk breaks a rule of step 5. One clerk exists at a time.
#ifndef LAB2_TESTS_CLERK_RULES_H
#define LAB2_TESTS_CLERK_RULES_H

#include "lab2-pbservice/clerk.h"
#include "lab2-pbservice/view.h"

#define JUDGED_VIEWD "views" // the name of the view service
enum { JUDGED_TICK_MS = 25 };

// Starts a clerk at this node, which is borrowed. It begins a scenario.
void judged_clerk_start(struct node *n);
void judged_clerk_stop(void);

void judged_clerk_run(const Kv__Operation *operation, int deadline_ticks);

// The clerk asks the view service, or tries its operation at a server. The call
// would time out at `deadline_ms`. Report its result next.
void judge_clerk_question(int64_t deadline_ms);
void judge_clerk_try(const char *to, const Kv__Operation *op,
                     int64_t deadline_ms);

// The result of that call. `reply` is borrowed, and NULL unless RPC_OK.
void note_clerk_view(const struct view *reply);
void note_clerk_answer(enum rpc_outcome outcome, const Kv__Answer *reply);

// The clerk has slept.
void note_clerk_pause(int64_t timeout_ms);

#endif
