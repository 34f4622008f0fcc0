// queue.c - checks a queue whose items are distinct, in O(n log n).
//
// Each item has a moment E at which it enters and a moment D at which it
// leaves, in the intervals of its two operations; E is before D, so E's
// interval ends with D's at the latest, and D's begins with E's at the
// earliest. An item that was never dequeued leaves at the end of time. Item a
// must be before b if it must enter before b, or leave before b: if a's
// interval ends before b's begins.
//
// An order exists if and only if no two items must each be before the other. In
// a cycle of "must be before", adjacent edges with the same reason (entering or
// leaving) can be merged, since each is transitive. So the reasons alternate: a
// before b and c before d by entering, b before c and d before a by leaving.
// Then a enters before d, or c before b: if two intervals end before two others
// begin, the one that ends first ends before both. Either way there is a
// shorter cycle, and the shortest has two items. Without cycles the items can
// be ordered. Let each enter, and leave, at the latest call among itself and
// its predecessors. That is no later than its own return, or it would have to
// be before that predecessor.
//
// A dequeue that found the queue empty acts like an item that enters and leaves
// at one moment t of its interval. t must not lie where another item must be in
// the queue, from the end of that item's E to the start of its D. Such a t
// suffices, as no two items must then each be before the other.
//
// A dequeue with an unknown result can have taken any item that was never seen
// to leave, at any moment after its call. Items that must leave by a deadline
// are matched with these dequeues, both in order of time.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/key.h"

struct item {
    uint32_t enqueue;
    uint32_t dequeue; // NOBODY: none is known
    int64_t enters;   // the latest time at which it can enter
    int64_t leaves;   // the earliest time at which it can leave
    int64_t deadline; // it must leave by then, because a later item does
    uint32_t behind;  // that later item
};

struct queue {
    const struct key_ops *k;
    struct linear_report *report;
    struct texts values;
    struct item *items; // by the value's number; owned
    size_t count;
    uint32_t *empty; // dequeues that found the queue empty; owned
    size_t empty_count;
    int64_t *unknown; // call times of dequeues with unknown results
    size_t unknown_count;
};

#define NO_ORDER(q, why, ...)                                                  \
    key_report((q)->k, (q)->report, DECIDED_NO, why,                           \
               (const uint32_t[]){__VA_ARGS__, WITNESSES_END})

// --- Items -----------------------------------------------------------------

static enum decision add_enqueue(struct queue *q, uint32_t i)
{
    bool added = false;
    uint32_t number = texts_add(&q->values, key_op(q->k, i)->argument, &added);
    if (!added)
        return UNDECIDED;
    q->items[number] = (struct item){.enqueue = i, .dequeue = NOBODY};
    return DECIDED_YES;
}

static enum decision add_dequeue(struct queue *q, uint32_t i)
{
    const struct linear_op *op = key_op(q->k, i);
    if (op->outcome == LINEAR_MAYBE || op->seen == LINEAR_SAW_UNKNOWN) {
        q->unknown[q->unknown_count++] = op->call;
        return op->outcome == LINEAR_MAYBE ? DECIDED_YES : UNDECIDED;
    }
    if (op->seen == LINEAR_SAW_ABSENT) {
        q->empty[q->empty_count++] = i;
        return DECIDED_YES;
    }
    uint32_t number = texts_find(&q->values, op->result);
    if (number == TEXTS_NONE)
        return NO_ORDER(q, LINEAR_FROM_NOWHERE, i);
    struct item *item = &q->items[number];
    if (item->dequeue != NOBODY)
        return NO_ORDER(q, LINEAR_TWICE, item->enqueue, item->dequeue, i);
    item->dequeue = i;
    if (key_ret(op) < key_op(q->k, item->enqueue)->call)
        return NO_ORDER(q, LINEAR_FROM_FUTURE, item->enqueue, i);
    return DECIDED_YES;
}

static enum decision find_items(struct queue *q)
{
    enum decision d = DECIDED_YES;
    for (uint32_t i = 0; i < q->k->count && d == DECIDED_YES; i++)
        if (key_op(q->k, i)->kind == LINEAR_ENQUEUE &&
            key_op(q->k, i)->outcome != LINEAR_FAILED)
            d = add_enqueue(q, i);
    for (uint32_t i = 0; i < q->k->count && d == DECIDED_YES; i++)
        if (key_op(q->k, i)->kind == LINEAR_DEQUEUE &&
            key_op(q->k, i)->outcome != LINEAR_FAILED)
            d = add_dequeue(q, i);
    return d;
}

// Sets `enters` and `leaves`. Drops items that may never have been enqueued.
static void set_times(struct queue *q)
{
    for (size_t i = 0; i < q->values.count; i++) {
        struct item item = q->items[i];
        const struct linear_op *enqueue = key_op(q->k, item.enqueue);
        if (item.dequeue == NOBODY && enqueue->outcome == LINEAR_MAYBE)
            continue;
        item.enters = key_ret(enqueue);
        item.leaves = INT64_MAX;
        if (item.dequeue != NOBODY) {
            const struct linear_op *dequeue = key_op(q->k, item.dequeue);
            if (key_ret(dequeue) < item.enters)
                item.enters = key_ret(dequeue);
            item.leaves =
                dequeue->call > enqueue->call ? dequeue->call : enqueue->call;
        }
        q->items[q->count++] = item;
    }
}

// --- Pairs of items --------------------------------------------------------

static int64_t call_of(const struct queue *q, const struct item *item)
{
    return key_op(q->k, item->enqueue)->call;
}

static int by_call(const void *a, const void *b, void *queue)
{
    int64_t x = call_of(queue, a);
    int64_t y = call_of(queue, b);
    return (x > y) - (x < y);
}

// An item's deadline is the earliest return of a dequeue of any later item.
static void set_deadlines(struct queue *q)
{
    qsort_r(q->items, q->count, sizeof q->items[0], by_call, q);
    // first[i] is the item, among those from i on, that must leave first.
    uint32_t *first = xcalloc(q->count + 1, sizeof first[0]);
    first[q->count] = NOBODY;
    int64_t earliest = INT64_MAX;
    for (size_t i = q->count; i > 0; i--) {
        uint32_t dequeue = q->items[i - 1].dequeue;
        int64_t ret =
            dequeue == NOBODY ? INT64_MAX : key_ret(key_op(q->k, dequeue));
        first[i - 1] = ret < earliest ? (uint32_t)i - 1 : first[i];
        earliest = ret < earliest ? ret : earliest;
    }
    for (size_t i = 0; i < q->count; i++) {
        struct item *item = &q->items[i];
        size_t low = 0;
        size_t high = q->count;
        while (low < high) { // finds the first item enqueued after `enters`
            size_t middle = low + (high - low) / 2;
            if (call_of(q, &q->items[middle]) <= item->enters)
                low = middle + 1;
            else
                high = middle;
        }
        item->behind = first[low];
        item->deadline =
            item->behind == NOBODY
                ? INT64_MAX
                : key_ret(key_op(q->k, q->items[item->behind].dequeue));
    }
    free(first);
}

static enum decision report_pair(struct queue *q, const struct item *item)
{
    const struct item *behind = &q->items[item->behind];
    return NO_ORDER(q, LINEAR_NO_ORDER_FITS, item->enqueue, item->dequeue,
                    behind->enqueue, behind->dequeue);
}

static int compare_times(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a;
    int64_t y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

static int by_deadline(const void *a, const void *b)
{
    return compare_times(&((const struct item *)a)->deadline,
                         &((const struct item *)b)->deadline);
}

// Checks that each item can leave by its deadline, using unknown dequeues too.
static enum decision check_pairs(struct queue *q)
{
    struct item *taken = xcalloc(q->count + 1, sizeof taken[0]);
    size_t count = 0;
    enum decision d = DECIDED_YES;
    for (size_t i = 0; i < q->count && d == DECIDED_YES; i++) {
        const struct item *item = &q->items[i];
        if (item->deadline >= item->leaves)
            continue;
        if (item->dequeue != NOBODY)
            d = report_pair(q, item);
        else
            taken[count++] = *item;
    }
    qsort(taken, count, sizeof taken[0], by_deadline);
    qsort(q->unknown, q->unknown_count, sizeof q->unknown[0], compare_times);
    for (size_t i = 0; i < count && d == DECIDED_YES; i++)
        if (i >= q->unknown_count || q->unknown[i] > taken[i].deadline)
            d = report_pair(q, &taken[i]);
    free(taken);
    return d;
}

// --- Dequeues that found nothing --------------------------------------------

static int by_entry(const void *a, const void *b)
{
    return compare_times(&((const struct item *)a)->enters,
                         &((const struct item *)b)->enters);
}

// Checks that the queue can be empty during each such dequeue. Merges the spans
// in which it must hold an item; spans that merely touch leave an empty moment.
static enum decision check_empty(struct queue *q)
{
    qsort(q->items, q->count, sizeof q->items[0], by_entry);
    struct item *spans = xcalloc(q->count + 1, sizeof spans[0]);
    size_t count = 0;
    for (size_t i = 0; i < q->count; i++) {
        const struct item *item = &q->items[i];
        if (item->enters >= item->leaves)
            continue;
        if (count == 0 || item->enters >= spans[count - 1].leaves)
            spans[count++] = *item;
        else if (item->leaves > spans[count - 1].leaves)
            spans[count - 1].leaves = item->leaves;
    }
    enum decision d = DECIDED_YES;
    for (size_t e = 0; e < q->empty_count && d == DECIDED_YES; e++) {
        const struct linear_op *op = key_op(q->k, q->empty[e]);
        size_t low = 0;
        size_t high = count;
        while (low < high) { // finds the first span that starts after the call
            size_t middle = low + (high - low) / 2;
            if (spans[middle].enters < op->call)
                low = middle + 1;
            else
                high = middle;
        }
        bool full = low > 0 && key_ret(op) < spans[low - 1].leaves;
        if (full && q->unknown_count > 0)
            d = UNDECIDED; // an unknown dequeue may have emptied the queue
        else if (full)
            d = NO_ORDER(q, LINEAR_NO_ORDER_FITS, spans[low - 1].enqueue,
                         spans[low - 1].dequeue, q->empty[e]);
    }
    free(spans);
    return d;
}

enum decision engine_queue(const struct key_ops *k, struct linear_report *r)
{
    struct queue q = {.k = k, .report = r};
    texts_init(&q.values);
    q.items = xcalloc(k->count + 1, sizeof q.items[0]);
    q.empty = xcalloc(k->count + 1, sizeof q.empty[0]);
    q.unknown = xcalloc(k->count + 1, sizeof q.unknown[0]);
    enum decision d = find_items(&q);
    if (d == DECIDED_YES) {
        set_times(&q);
        set_deadlines(&q);
        d = check_pairs(&q);
    }
    if (d == DECIDED_YES && q.empty_count > 0)
        d = check_empty(&q);
    texts_release(&q.values);
    free(q.items);
    free(q.empty);
    free(q.unknown);
    return d;
}
