// forget.c - see forget.h.
//
// It is sound to forget any prefix of a valid order, and any operation that the
// order omits (W1). The rest of this file only makes false suspicions rare, by
// keeping operations whose order may still be open.
#include "grading/linear/watch/forget.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/split.h"
#include "grading/linear/txns/acts.h"
#include "grading/linear/watch/past.h"

enum {
    OVERLAPS = 2,    // rounds of also keeping operations that overlap kept ones
    OLD = 2,         // a call is old after OLD * w->lines further operations
    ORDER_MS = 2000, // time limit for finding an order
};

struct forgetting {
    struct window *w;
    const struct linear_history *h;
    int64_t cut;
    bool *in_order; // by operation; owned
};

// Returns the window's entry for `op`, or NULL if `op` belongs to the past.
static struct window_op *kept(const struct forgetting *f, size_t op)
{
    return op < f->w->past.count ? NULL : &f->w->ops[op - f->w->past.count];
}

// An old call's client has probably crashed, or its request was lost.
static bool is_old(const struct forgetting *f, const struct window_op *op)
{
    return f->w->counts.ops - op->number > OLD * f->w->lines;
}

static int64_t end_of(const struct linear_op *op)
{
    return op->ret == LINEAR_PENDING ? op->call : op->ret;
}

static bool has_run(const struct linear_op *op)
{
    return op->outcome == LINEAR_OK || op->outcome == LINEAR_NO;
}

// --- Choosing the limit ------------------------------------------------------

// The latest call of an operation that reads or sets the state and returns
// before `limit`. Later overlapping writes may have happened in any order.
static int64_t last_settled(const struct key_ops *k, int64_t limit)
{
    int64_t call = 0;
    for (uint32_t i = 0; i < k->count; i++) {
        const struct linear_op *op = key_op(k, i);
        bool settles = op->seen != LINEAR_SAW_UNKNOWN ||
                       (linear_op_writes(op) && op->kind != LINEAR_APPEND);
        if (has_run(op) && settles && op->ret < limit && op->call > call)
            call = op->call;
    }
    return call;
}

// Returns the position from which the key's operations are kept.
static int64_t find_limit(const struct forgetting *f, const struct key_ops *k)
{
    int64_t limit = f->cut;
    for (uint32_t i = 0; i < k->count; i++) {
        const struct window_op *op = kept(f, key_index(k, i));
        if (op != NULL && op->open && !is_old(f, op) &&
            key_op(k, i)->call < limit)
            limit = key_op(k, i)->call;
    }
    enum linear_type type = linear_type_of(key_op(k, 0)->kind);
    if (type == LINEAR_REGISTER || type == LINEAR_MODEL)
        limit = last_settled(k, limit);
    for (int turn = 0; turn < OVERLAPS; turn++) {
        int64_t before = limit;
        for (uint32_t i = 0; i < k->count; i++) {
            const struct linear_op *op = key_op(k, i);
            if (op->ret >= before && op->call < limit)
                limit = op->call;
        }
    }
    return limit;
}

// Returns how many leading operations of `order` form the next past.
static size_t count_settled(const struct forgetting *f, const size_t *order,
                            size_t count, int64_t limit)
{
    const struct linear_op *ops = f->h->ops;
    size_t n = 0;
    while (n < count && end_of(&ops[order[n]]) < limit)
        n++;
    // Only a Dequeue reveals an item's position in the queue.
    if (n > 0 && linear_type_of(ops[order[0]].kind) == LINEAR_QUEUE)
        n = past_queue_front(f->h, order, n);
    while (n < count && kept(f, order[n]) == NULL)
        n++;
    // Keep an Acquire with its Release: parsers need both to name the holder.
    return n > 0 && kept(f, order[n - 1]) != NULL &&
                   ops[order[n - 1]].kind == LINEAR_ACQUIRE
               ? n - 1
               : n;
}

// --- Forgetting --------------------------------------------------------------

static void forget_op(const struct forgetting *f, struct window_op *op)
{
    if (op == NULL || op->forgotten)
        return;
    op->forgotten = true;
    f->w->forgotten++;
    if (op->mark > f->w->horizon)
        f->w->horizon = op->mark;
}

// Forgets operations that no order needs, and old ones with no effect so far.
static void forget_unused(const struct forgetting *f, const struct key_ops *k,
                          int64_t limit)
{
    bool all = f->w->keys[k->key].undecided;
    for (uint32_t i = 0; i < k->count; i++) {
        const struct linear_op *op = key_op(k, i);
        struct window_op *its = kept(f, key_index(k, i));
        if (its == NULL || its->open || f->in_order[key_index(k, i)] ||
            end_of(op) >= f->cut)
            continue;
        if (all || !linear_op_writes(op) ||
            (is_old(f, its) && op->call < limit))
            forget_op(f, its);
    }
}

// Returns a valid order, owned. If !*found, it covers just the past.
static size_t *find_order(const struct forgetting *f, const struct key_ops *k,
                          size_t *count, bool *found)
{
    struct linear_options o = key_options(&f->w->options);
    o.max_ms = o.max_ms < ORDER_MS ? o.max_ms : ORDER_MS;
    o.engine = LINEAR_AUTO;
    size_t *order = NULL;
    if (!f->w->keys[k->key].undecided)
        order = is_txns(f->h) ? linear_witness(f->h, 0, &o, count)
                              : key_witness(k, &o, count);
    *found = order != NULL;
    if (*found)
        return order;
    order = xcalloc(k->count + 1, sizeof order[0]);
    *count = 0;
    for (uint32_t i = 0; i < k->count && kept(f, key_index(k, i)) == NULL; i++)
        order[(*count)++] = key_index(k, i);
    return order;
}

static void forget_in_key(const struct forgetting *f, const struct key_ops *k,
                          struct linear_history *next)
{
    size_t count;
    bool found;
    size_t *order = find_order(f, k, &count, &found);
    int64_t limit = find_limit(f, k);
    size_t settled = count_settled(f, order, count, limit);
    int32_t versions = 0;
    for (size_t i = 0; i < count; i++)
        f->in_order[order[i]] = true;
    for (size_t i = 0; i < settled; i++) {
        const struct linear_op *op = &f->h->ops[order[i]];
        versions += op->kind == LINEAR_VPUT && linear_op_writes(op);
        forget_op(f, kept(f, order[i]));
    }
    f->w->keys[k->key].skipped += versions > 0 ? versions - 1 : 0;
    past_add(next, f->h, k->key, order, settled);
    if (found || f->w->keys[k->key].undecided)
        forget_unused(f, k, limit);
    free(order);
}

void forget_before(struct window *w, const struct linear_history *h,
                   int64_t cut, struct linear_history *next)
{
    struct forgetting f = {w, h, cut, xcalloc(h->count + 1, sizeof(bool))};
    struct keys keys;
    past_init(next, h);
    keys_init(&keys, h);
    for (uint32_t key = 0; key < h->keys.count; key++) {
        struct key_ops k = keys_ops(&keys, key);
        if (k.count > 0)
            forget_in_key(&f, &k, next);
        else
            past_add(next, h, key, NULL, 0);
    }
    keys_release(&keys);
    free(f.in_order);
}
