// orders.h - an exhaustive search over the orders of a few operations.
#ifndef GRADING_LINEAR_TESTS_ORDERS_H
#define GRADING_LINEAR_TESTS_ORDERS_H

#include "grading/linear/history.h"

// Returns whether the operation's result is possible in `state`. If so, sets
// *next to the resulting state.
typedef bool orders_step(const struct linear_history *h,
                         const struct linear_op *op, const void *state,
                         void *next);

// Whether a valid order consistent with real time exists, starting from a state
// of `size` bytes. Operations of unknown outcome may be omitted.
bool orders_any(const struct linear_history *h, const void *state, size_t size,
                orders_step *step);

#endif
