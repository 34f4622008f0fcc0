// due_rules.h - scans a group as its recovery thread does, and judges what the
// scan reports (step 9). The program needs a clock that only the test moves.
#ifndef LAB4_TXN_TESTS_DUE_RULES_H
#define LAB4_TXN_TESTS_DUE_RULES_H

#include <stdint.h>

enum { DUE_RULES_TICK_MS = 25 };

// Calls due_look for this group of scenes.h, and records the call.
void judged_due_look(uint64_t gid);

// Frees the results of all groups' scans, and forgets what they have seen.
void judged_due_release(void);

#endif
