// set.c - a set of the numbers 0 to 63. add and remove are idempotent and
// always succeed. contains is refused if the number is not in the set.
#include "grading/linear/model.h"

static bool step(void *state, const struct linear_call *call)
{
    uint64_t *set = state;
    int64_t number = linear_number(call->argument);
    if (number < 0 || number > 63)
        linear_give_up("an element is not a number from 0 to 63");
    uint64_t bit = UINT64_C(1) << number;
    if (linear_is(call, "contains"))
        return call->refused == ((*set & bit) == 0);
    if (!linear_is(call, "add") && !linear_is(call, "remove"))
        linear_unknown_call(call);
    *set = linear_is(call, "add") ? *set | bit : *set & ~bit;
    return !call->refused;
}

const struct linear_model linear_model = {LINEAR_MODEL_1,
                                          .size = sizeof(uint64_t),
                                          .step = step, .reads = "contains"};
