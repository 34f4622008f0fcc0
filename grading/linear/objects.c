// objects.c - checks locks and single elements of sets, in O(n log n).
//
// Locks. If each holder's operations are sequential, a release belongs to the
// acquisition before it. Together they form a section, which cannot be
// interleaved, like a block of a register. So the proof in blocks.c applies: an
// order exists if and only if no two sections must each precede the other.
// Section A must precede B if one of A's operations returned before one of B's
// was called; an acquisition without a release must follow all released ones.
//
// Sets. Elements are independent, so each is checked alone (Herlihy and Wing:
// linearizability is local). An element that was added once and removed once is
// in the set from a moment A to a moment R. Operations that found it (or could
// not add it) must take effect in between: A is no later than any of their
// returns, R no earlier than any of their calls. The latest such A and the
// earliest R leave the most room for operations that did not find it, which can
// take effect anywhere else, independently. So an order exists if and only if
// the ranges for A and R are not empty, and no operation that missed the
// element was called after A and returned before R. (Lee and Mathur, arXiv
// 2410.04581, and "Efficient Linearizability Monitoring", PLDI 2025, give such
// algorithms for sets, queues and more.)
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/key.h"

static enum decision no_order(const struct key_ops *k, struct linear_report *r,
                              const uint32_t *ops)
{
    return key_report(k, r, DECIDED_NO, LINEAR_NO_ORDER_FITS, ops);
}

uint32_t *key_by_call(const struct key_ops *k)
{
    uint32_t *order = xcalloc(k->count + 1, sizeof order[0]);
    bool sorted = true;
    for (uint32_t i = 0; i < k->count; i++) {
        order[i] = i;
        sorted =
            sorted && (i == 0 || key_op(k, i - 1)->call <= key_op(k, i)->call);
    }
    if (!sorted)
        qsort_r(order, k->count, sizeof order[0], key_compare_calls, (void *)k);
    return order;
}

// --- Locks -----------------------------------------------------------------

struct section {
    uint32_t acquire;
    uint32_t release;  // NOBODY: none
    int64_t first_ret; // the earlier of the two returns
    int64_t last_call; // the release's call; INT64_MAX: never released
};

struct sections {
    const struct key_ops *k;
    struct section *at; // owned
    size_t count;
    struct texts holders;
    uint32_t *last; // by holder: its last operation; owned
    uint32_t *open; // by holder: its unreleased section, or NOBODY
};

static bool begin_section(struct sections *s, uint32_t holder, uint32_t op)
{
    if (s->open[holder] != NOBODY)
        return false;
    s->open[holder] = (uint32_t)s->count;
    s->at[s->count++] = (struct section){.acquire = op,
                                         .release = NOBODY,
                                         .first_ret = key_ret(key_op(s->k, op)),
                                         .last_call = INT64_MAX};
    return true;
}

static bool end_section(struct sections *s, uint32_t holder, uint32_t op)
{
    if (s->open[holder] == NOBODY)
        return false;
    struct section *section = &s->at[s->open[holder]];
    const struct linear_op *release = key_op(s->k, op);
    section->release = op;
    section->last_call = release->call;
    if (key_ret(release) < section->first_ret)
        section->first_ret = key_ret(release);
    s->open[holder] = NOBODY;
    return true;
}

// Returns false if releases and acquisitions cannot be paired unambiguously.
static bool add_to_sections(struct sections *s, uint32_t i)
{
    const struct linear_op *op = key_op(s->k, i);
    bool added = false;
    uint32_t holder = texts_add(&s->holders, op->argument, &added);
    if (added)
        s->open[holder] = s->last[holder] = NOBODY;
    uint32_t last = s->last[holder];
    bool apart = last == NOBODY || key_ret(key_op(s->k, last)) < op->call;
    s->last[holder] = i;
    return apart && (op->kind == LINEAR_ACQUIRE ? begin_section(s, holder, i)
                                                : end_section(s, holder, i));
}

// An acquisition of unknown outcome can be ignored, unless its release is known
// to have happened.
static bool can_be_left_out(const struct sections *s,
                            const struct section *section)
{
    return key_op(s->k, section->acquire)->outcome == LINEAR_MAYBE &&
           (section->release == NOBODY ||
            key_op(s->k, section->release)->outcome == LINEAR_MAYBE);
}

static int by_first_ret(const void *a, const void *b)
{
    const struct section *x = a;
    const struct section *y = b;
    return (x->first_ret > y->first_ret) - (x->first_ret < y->first_ret);
}

// Visits sections by first return. Comparing each with the earlier section that
// has the latest call is enough to find a conflict, if there is one.
static enum decision check_sections(struct sections *s, struct linear_report *r)
{
    size_t kept = 0;
    for (size_t i = 0; i < s->count; i++)
        if (!can_be_left_out(s, &s->at[i]))
            s->at[kept++] = s->at[i];
    s->count = kept;
    qsort(s->at, s->count, sizeof s->at[0], by_first_ret);
    const struct section *last = NULL;
    for (size_t i = 0; i < s->count; i++) {
        const struct section *now = &s->at[i];
        if (last != NULL && now->first_ret < last->last_call &&
            last->first_ret < now->last_call)
            return no_order(s->k, r,
                            (const uint32_t[]){last->acquire, last->release,
                                               now->acquire, now->release,
                                               WITNESSES_END});
        if (last == NULL || now->last_call > last->last_call)
            last = now;
    }
    return DECIDED_YES;
}

enum decision engine_lock(const struct key_ops *k, struct linear_report *r)
{
    struct sections s = {.k = k};
    s.at = xcalloc(k->count + 1, sizeof s.at[0]);
    s.last = xcalloc(k->count + 1, sizeof s.last[0]);
    s.open = xcalloc(k->count + 1, sizeof s.open[0]);
    texts_init(&s.holders);
    uint32_t *order = key_by_call(k);
    bool clear = k->h->begins_absent;
    for (size_t i = 0; i < k->count && clear; i++) {
        uint8_t outcome = key_op(k, order[i])->outcome;
        clear = outcome == LINEAR_FAILED ||
                (outcome != LINEAR_NO && add_to_sections(&s, order[i]));
    }
    enum decision d = clear ? check_sections(&s, r) : UNDECIDED;
    free(order);
    free(s.at);
    free(s.last);
    free(s.open);
    texts_release(&s.holders);
    return d;
}

// --- An element of a set ---------------------------------------------------

struct element {
    uint32_t add;    // NOBODY: none
    uint32_t remove; // NOBODY: none
    uint32_t first;  // the first to return of the operations that found it
    uint32_t last;   // the last of them to be called
};

static int64_t ret_of(const struct key_ops *k, uint32_t i)
{
    return i == NOBODY ? INT64_MAX : key_ret(key_op(k, i));
}

static int64_t call_of(const struct key_ops *k, uint32_t i)
{
    return i == NOBODY ? -1 : key_op(k, i)->call;
}

static bool found_it(const struct linear_op *op)
{
    return op->kind == LINEAR_ADD
               ? op->outcome == LINEAR_NO
               : op->kind == LINEAR_CONTAINS && op->outcome == LINEAR_OK;
}

// Returns false if the element was added, or removed, more than once.
static bool find_element(const struct key_ops *k, struct element *e)
{
    *e = (struct element){NOBODY, NOBODY, NOBODY, NOBODY};
    for (uint32_t i = 0; i < k->count; i++) {
        const struct linear_op *op = key_op(k, i);
        if (found_it(op)) {
            if (ret_of(k, i) < ret_of(k, e->first) || e->first == NOBODY)
                e->first = i;
            if (op->call > call_of(k, e->last))
                e->last = i;
        }
        if (!linear_op_writes(op))
            continue;
        uint32_t *place = op->kind == LINEAR_ADD ? &e->add : &e->remove;
        if (*place != NOBODY)
            return false;
        *place = i;
    }
    return true;
}

enum decision engine_element(const struct key_ops *k, struct linear_report *r)
{
    struct element e;
    if (!find_element(k, &e))
        return UNDECIDED;
    bool removed =
        e.remove != NOBODY && key_op(k, e.remove)->outcome == LINEAR_OK;
    bool seen = e.first != NOBODY || removed;
    if (e.add == NOBODY && !seen)
        return DECIDED_YES;
    if (e.add == NOBODY)
        return no_order(k, r,
                        (const uint32_t[]){e.first, removed ? e.remove : NOBODY,
                                           WITNESSES_END});
    if (key_op(k, e.add)->outcome == LINEAR_MAYBE && !seen)
        return DECIDED_YES;
    // `in` is the operation that bounds A, and `out` the one that bounds R.
    uint32_t in = e.add;
    uint32_t out = e.add;
    const uint32_t others[] = {e.first, e.last, e.remove};
    for (size_t i = 0; i < 3; i++) {
        in = ret_of(k, others[i]) < ret_of(k, in) ? others[i] : in;
        out = call_of(k, others[i]) > call_of(k, out) ? others[i] : out;
    }
    if (call_of(k, e.add) > ret_of(k, in))
        return no_order(k, r, (const uint32_t[]){e.add, in, WITNESSES_END});
    if (e.remove != NOBODY && call_of(k, out) > ret_of(k, e.remove))
        return no_order(
            k, r, (const uint32_t[]){e.add, e.remove, out, WITNESSES_END});
    int64_t leaves = e.remove == NOBODY ? INT64_MAX : call_of(k, out);
    for (uint32_t i = 0; i < k->count; i++) {
        const struct linear_op *op = key_op(k, i);
        if (op->outcome == LINEAR_NO && op->kind != LINEAR_ADD &&
            op->call > ret_of(k, in) && op->ret < leaves)
            return no_order(
                k, r,
                (const uint32_t[]){e.add, in, i, out, e.remove, WITNESSES_END});
    }
    return DECIDED_YES;
}
