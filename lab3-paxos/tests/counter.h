// counter.h - a state machine that counts operations, for tests of the rsm.
//
// Its digest depends on the order of the operations: two counters are equal if
// they have run the same operations in the same order.
#ifndef LAB3_TESTS_COUNTER_H
#define LAB3_TESTS_COUNTER_H

#include <stdint.h>

#include "common/runtime/buf.h"

struct counter {
    uint64_t count;
    uint64_t digest;
};

// The `apply` of a struct state_machine, whose state is a struct counter. An
// operation is any bytes. Its reply is the number of operations before it, 8
// bytes as in memory. "duplicate" counts, and is reported as one. "read" does
// not count.
bool counter_apply(void *counter, struct slice operation, struct buf *reply);

// The number in such a reply.
uint64_t counter_number(const struct buf *reply);

#endif
