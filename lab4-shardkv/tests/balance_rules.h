// balance_rules.h - calls the balancer, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if `balance` breaks a rule of step 1.
#ifndef LAB4_TESTS_BALANCE_RULES_H
#define LAB4_TESTS_BALANCE_RULES_H

#include <stddef.h>
#include <stdint.h>

#include "grading/harness/check/rule.h"

// Checks B1 to B3. It begins a scenario, since no earlier call matters.
void judged_balance(uint64_t *owners, size_t shards, const uint64_t *gids,
                    size_t groups);

// Checks B4: repeats the last call with `gids`, its groups in any order.
void judged_balance_again(const uint64_t *gids);

// The arguments of a call of `balance`, and its result.
struct balancing {
    const uint64_t *before; // the owners
    const uint64_t *after;
    size_t shards;
    const uint64_t *gids;
    size_t groups; // up to CONFIG_GROUPS_MAX
};

struct balance_flaw {
    const struct rule_text *rule; // NULL: the result is allowed
    const char *observed;         // a text of expect.h
};

// Judges a result by B1 to B3, without failing the test.
struct balance_flaw balance_flaw_of(const struct balancing *b);

#endif
