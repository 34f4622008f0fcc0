#include "lab3-paxos/tests/counter.h"

#include <string.h>

#include "common/runtime/random.h"
#include "grading/harness/check/expect.h"

enum {
    DIGESTED = 1000, // bytes of an operation, at most
};

bool counter_apply(void *counter, struct slice operation, struct buf *reply)
{
    struct counter *c = counter;
    uint64_t number = c->count;
    if (reply != NULL)
        buf_append(reply, &number, sizeof number);
    if (slice_equal(operation, slice_text("read")))
        return true;
    c->count++;
    size_t size = operation.size < DIGESTED ? operation.size : DIGESTED;
    c->digest = random_mix(c->digest, random_hash(operation.data, size));
    return !slice_equal(operation, slice_text("duplicate"));
}

uint64_t counter_number(const struct buf *reply)
{
    uint64_t number;
    expect_eq(reply->size, sizeof number,
              "the size of the reply from rsm_submit");
    memcpy(&number, reply->data, sizeof number);
    return number;
}
