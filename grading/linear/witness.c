// witness.c - finds a linearization of a key's operations.
#include <assert.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/search/search.h"
#include "grading/linear/split.h"
#include "grading/linear/txns/flaw.h"

static uint32_t *find_order(const struct key_ops *k,
                            const struct linear_options *o, size_t *count)
{
    struct linear_report r = {.verdict = LINEAR_YES};
    uint32_t *order = NULL;
    enum decision d = UNDECIDED;
    bool values =
        k->count == 0 || linear_type_of(key_op(k, 0)->kind) == LINEAR_REGISTER;
    if (!values && linear_type_of(key_op(k, 0)->kind) == LINEAR_QUEUE &&
        o->engine == LINEAR_AUTO)
        order = queue_order(k, count);
    if (order != NULL)
        return order;
    if (values && (o->engine == LINEAR_AUTO || o->engine == LINEAR_BLOCKS))
        d = engine_blocks(k, &r, &order, count);
    if (d == UNDECIDED && o->engine != LINEAR_BLOCKS)
        d = engine_depth(k, o, &r, &order, count);
    if (d == DECIDED_YES) {
        assert(replay(k, order, *count));
        return order;
    }
    free(order);
    return NULL;
}

// An operation, and a moment at which it can take effect.
struct timed {
    int64_t at;
    size_t number; // its index in the order of its key or set element
    size_t op;
};

static int compare_timed(const void *a, const void *b)
{
    const struct timed *x = a;
    const struct timed *y = b;
    if (x->at != y->at)
        return x->at < y->at ? -1 : 1;
    return (x->number > y->number) - (x->number < y->number);
}

// Orders the operations in *k and gives each its earliest possible moment. The
// caller merges the elements of a set by sorting on these moments.
static bool add_timed(const struct key_ops *k, const struct linear_options *o,
                      struct timed *all, size_t *count)
{
    size_t n = 0;
    uint32_t *order = find_order(k, o, &n);
    int64_t now = 0;
    for (size_t i = 0; order != NULL && i < n; i++) {
        if (key_op(k, order[i])->call > now)
            now = key_op(k, order[i])->call;
        all[(*count)++] = (struct timed){now, i, key_index(k, order[i])};
    }
    bool found = order != NULL;
    free(order);
    return found;
}

size_t *key_witness(const struct key_ops *whole, const struct linear_options *o,
                    size_t *count)
{
    struct key_ops k = *whole;
    struct linear_history own = key_history(&k);
    k.h = &own;
    size_t *out = NULL;
    struct timed *all = xcalloc(k.count + 1, sizeof all[0]);
    bool found = true;
    *count = 0;
    if (key_is_set(&k)) {
        struct elements e;
        elements_init(&e, &k);
        for (size_t i = 0; i < e.count && found; i++) {
            struct key_ops element = elements_ops(&e, &k, i);
            found = add_timed(&element, o, all, count);
        }
        elements_release(&e);
        qsort(all, *count, sizeof all[0], compare_timed);
    } else {
        found = add_timed(&k, o, all, count);
    }
    if (found) {
        out = xcalloc(*count + 1, sizeof out[0]);
        for (size_t i = 0; i < *count; i++)
            out[i] = all[i].op;
    }
    free(all);
    return out;
}

size_t *linear_witness(const struct linear_history *h, uint32_t key,
                       const struct linear_options *options, size_t *count)
{
    struct linear_options o = key_options(options);
    struct flaw flaw;
    if (is_txns(h)) {
        size_t *order = NULL;
        txns_check(h, options, &flaw, &order, count);
        return order;
    }
    struct keys keys;
    keys_init(&keys, h);
    struct key_ops k = keys_ops(&keys, key);
    size_t *order = key_witness(&k, &o, count);
    keys_release(&keys);
    return order;
}
