// orders.c - see orders.h.
#include "grading/linear/tests/orders.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

struct orders {
    const struct linear_history *h;
    size_t size;
    orders_step *step;
    unsigned char *states; // one state for each depth of the search
};

static bool any(const struct orders *o, unsigned done, unsigned depth)
{
    const struct linear_history *h = o->h;
    unsigned char *state = o->states + depth * o->size;
    int64_t first_ret = INT64_MAX; // among the remaining operations
    for (size_t i = 0; i < h->count; i++)
        if ((done >> i & 1) == 0 && h->ops[i].outcome != LINEAR_MAYBE &&
            h->ops[i].ret < first_ret)
            first_ret = h->ops[i].ret;
    for (size_t i = 0; i < h->count && first_ret != INT64_MAX; i++)
        if ((done >> i & 1) == 0 && h->ops[i].call <= first_ret &&
            o->step(h, &h->ops[i], state, state + o->size) &&
            any(o, done | 1U << i, depth + 1))
            return true;
    return first_ret == INT64_MAX;
}

bool orders_any(const struct linear_history *h, const void *state, size_t size,
                orders_step *step)
{
    struct orders o = {.h = h, .size = size, .step = step};
    o.states = xmalloc((h->count + 1) * size);
    memcpy(o.states, state, size);
    unsigned failed = 0;
    for (size_t i = 0; i < h->count; i++)
        failed |= (unsigned)(h->ops[i].outcome == LINEAR_FAILED) << i;
    bool found = any(&o, failed, 0);
    free(o.states);
    return found;
}
