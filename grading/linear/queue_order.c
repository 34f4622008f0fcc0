// queue_order.c - orders a queue's operations greedily, without a search.
//
// A Dequeue is placed as early as possible; otherwise the next Enqueue is the
// one whose Dequeue is called first. That nearly always succeeds if items are
// distinct, where a search would try every order of the queued items.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/key.h"

struct ordering {
    const struct key_ops *k;
    int64_t *taken; // by Enqueue: the call of its Dequeue; INT64_MAX: none
    uint32_t *ops;  // ordered up to `done`; the rest is sorted by call
    uint32_t done;
    uint32_t count;
    uint32_t front; // index in `ops` of the front item's Enqueue; `done`: empty
};

static int by_call(const void *a, const void *b, void *k)
{
    int64_t x = key_op(k, *(const uint32_t *)a)->call;
    int64_t y = key_op(k, *(const uint32_t *)b)->call;
    return (x > y) - (x < y);
}

static void find_ops(struct ordering *o)
{
    const struct key_ops *k = o->k;
    int64_t *calls = xcalloc(k->count + 1, sizeof calls[0]); // by item
    struct texts items;
    texts_init(&items);
    for (uint32_t i = 0; i < k->count; i++)
        if (key_op(k, i)->seen == LINEAR_SAW_VALUE)
            calls[texts_add(&items, key_op(k, i)->result, NULL)] =
                key_op(k, i)->call;
    for (uint32_t i = 0; i < k->count; i++) {
        const struct linear_op *op = key_op(k, i);
        uint32_t item = texts_find(&items, op->argument);
        bool unseen = op->kind == LINEAR_ENQUEUE && item == TEXTS_NONE;
        o->taken[i] = item != TEXTS_NONE ? calls[item] : INT64_MAX;
        if (op->outcome == LINEAR_OK ||
            (op->outcome == LINEAR_MAYBE && !unseen))
            o->ops[o->count++] = i;
    }
    qsort_r(o->ops, o->count, sizeof o->ops[0], by_call, (void *)k);
    texts_release(&items);
    free(calls);
}

// The lowest rank goes next; INT64_MAX: this operation cannot. A Dequeue of
// unknown outcome may take an item that no other Dequeue returned.
static int64_t rank_of(const struct ordering *o, uint32_t i)
{
    const struct linear_op *op = key_op(o->k, i);
    if (op->kind == LINEAR_ENQUEUE)
        return o->taken[i] < INT64_MAX ? o->taken[i] : INT64_MAX - 1;
    if (o->front == o->done)
        return op->seen == LINEAR_SAW_ABSENT ? -1 : INT64_MAX;
    uint32_t first = o->ops[o->front];
    bool fits =
        op->seen == LINEAR_SAW_UNKNOWN
            ? o->taken[first] == INT64_MAX
            : op->seen == LINEAR_SAW_VALUE &&
                  slice_equal(op->result, key_op(o->k, first)->argument);
    return fits ? -1 : INT64_MAX;
}

// Returns false if no operation can go next.
static bool place_next(struct ordering *o)
{
    int64_t first_ret = INT64_MAX;
    int64_t least = INT64_MAX;
    uint32_t best = o->done;
    for (uint32_t at = o->done; at < o->count; at++) {
        const struct linear_op *op = key_op(o->k, o->ops[at]);
        if (op->call > first_ret)
            break;
        int64_t rank = rank_of(o, o->ops[at]);
        first_ret = key_ret(op) < first_ret ? key_ret(op) : first_ret;
        best = rank < least ? at : best;
        least = rank < least ? rank : least;
    }
    if (least == INT64_MAX)
        return false;
    uint32_t next = o->ops[best];
    for (; best > o->done; best--)
        o->ops[best] = o->ops[best - 1];
    o->ops[o->done++] = next;
    o->front += key_op(o->k, next)->kind == LINEAR_DEQUEUE;
    while (o->front < o->done &&
           key_op(o->k, o->ops[o->front])->kind != LINEAR_ENQUEUE)
        o->front++;
    return true;
}

uint32_t *queue_order(const struct key_ops *k, size_t *count)
{
    struct ordering o = {.k = k,
                         .taken = xcalloc(k->count + 1, sizeof o.taken[0]),
                         .ops = xcalloc(k->count + 1, sizeof o.ops[0])};
    find_ops(&o);
    while (place_next(&o)) // ends: each iteration places an operation
        continue;
    free(o.taken);
    *count = o.done;
    if (replay(k, o.ops, o.done))
        return o.ops;
    free(o.ops);
    return NULL;
}
