// objects.c - shrinks and explains violations in locks, sets and queues. See
// private.h.
//
// A linearizable history stays linearizable after removing:
//   - read-only operations;
//   - from a set, all operations on one element;
//   - from a queue, all operations on one item: the others stay in order;
//   - from a lock, an acquisition and its release, if both are known and no
//     refused operation remains.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/linear/explain/private.h"

static enum linear_type type_of(const struct linear_history *h,
                                const struct linear_explanation *e)
{
    return linear_type_of(h->ops[e->ops[0]].kind);
}

// --- Shrinking -------------------------------------------------------------

struct cutting {
    struct linear_history *h;
    const struct linear_options *options;
    int64_t deadline_ms;
    uint32_t *group; // by operation; TEXTS_NONE: never removed
    size_t groups;
};

static struct slice item_of(const struct linear_op *op)
{
    return op->kind == LINEAR_DEQUEUE ? op->result : op->argument;
}

static void group_reads(struct cutting *c)
{
    for (size_t i = 0; i < c->h->count; i++)
        c->group[i] = linear_op_writes(&c->h->ops[i]) ? TEXTS_NONE
                                                      : (uint32_t)c->groups++;
}

static void group_items(struct cutting *c)
{
    struct texts items;
    texts_init(&items);
    for (size_t i = 0; i < c->h->count; i++) {
        const struct linear_op *op = &c->h->ops[i];
        bool known = op->kind != LINEAR_DEQUEUE ||
                     (op->outcome == LINEAR_OK && op->seen == LINEAR_SAW_VALUE);
        c->group[i] = known ? texts_add(&items, item_of(op), NULL) : TEXTS_NONE;
    }
    c->groups = items.count;
    texts_release(&items);
}

// Pairs each release with its holder's previous acquisition. That requires each
// holder's operations to be sequential.
static void group_sections(struct cutting *c)
{
    struct texts holders;
    size_t *last = xcalloc(c->h->count + 1, sizeof last[0]);
    texts_init(&holders);
    bool refused = false;
    for (size_t i = 0; i < c->h->count; i++) {
        c->group[i] = TEXTS_NONE;
        refused = refused || !linear_op_writes(&c->h->ops[i]);
    }
    for (size_t i = 0; i < c->h->count && !refused; i++) {
        const struct linear_op *op = &c->h->ops[i];
        bool added = false;
        uint32_t holder = texts_add(&holders, op->argument, &added);
        const struct linear_op *before = &c->h->ops[last[holder]];
        bool apart = added || precedes(before, op);
        if (!apart) { // the pairing is ambiguous: form no groups
            for (size_t k = 0; k <= i; k++)
                c->group[k] = TEXTS_NONE;
            c->groups = 0;
            break;
        }
        if (!added && op->kind == LINEAR_RELEASE &&
            before->kind == LINEAR_ACQUIRE)
            c->group[i] = c->group[last[holder]] = (uint32_t)c->groups++;
        last[holder] = i;
    }
    free(last);
    texts_release(&holders);
}

// Removes the groups in [first, last) if the history is still a violation
// without them. Returns whether it did.
static bool cut_groups(struct cutting *c, size_t first, size_t last)
{
    struct linear_history rest;
    linear_history_init_like(&rest, c->h);
    for (size_t i = 0; i < c->h->count; i++)
        if (c->group[i] == TEXTS_NONE || c->group[i] < first ||
            c->group[i] >= last)
            history_copy(c->h, &c->h->ops[i], &rest);
    bool wrong = rest.count > 0 && rest.count < c->h->count &&
                 is_violation(&rest, c->options);
    size_t kept = 0;
    for (size_t i = 0; i < c->h->count && wrong; i++)
        if (c->group[i] == TEXTS_NONE || c->group[i] < first ||
            c->group[i] >= last) {
            c->group[kept] = c->group[i];
            c->h->ops[kept++] = c->h->ops[i];
        }
    if (wrong)
        c->h->count = kept;
    linear_history_release(&rest);
    return wrong;
}

// Tries to remove all groups, then halves, quarters, and so on.
static void cut(struct cutting *c, void (*group)(struct cutting *c))
{
    c->groups = 0;
    group(c);
    for (size_t part = c->groups; part > 0; part /= 2)
        for (size_t first = 0;
             first < c->groups && clock_now_ms() < c->deadline_ms;
             first += part)
            cut_groups(c, first, first + part);
}

void shrink_object(struct linear_history *h,
                   const struct linear_options *options, int64_t budget_ms)
{
    struct cutting c = {.h = h,
                        .options = options,
                        .deadline_ms = clock_now_ms() + budget_ms,
                        .group = xcalloc(h->count + 1, sizeof c.group[0])};
    enum linear_type type =
        h->count > 0 ? linear_type_of(h->ops[0].kind) : LINEAR_SET;
    if (type != LINEAR_LOCK && type != LINEAR_MODEL)
        cut(&c, group_items);
    cut(&c, group_reads);
    if (type == LINEAR_LOCK)
        cut(&c, group_sections);
    free(c.group);
}

// --- Lanes: when a lock must be held, or an item present --------------------

// Whether some dequeue has an unknown result: it may have taken any item.
static bool has_unknown_dequeue(const struct linear_history *h,
                                const struct linear_explanation *e)
{
    for (size_t i = 0; i < h->count; i++) {
        const struct linear_op *op = &h->ops[i];
        if (op->key == e->report.key && op->kind == LINEAR_DEQUEUE &&
            op->call <= e->certain && op->outcome != LINEAR_FAILED &&
            op->seen == LINEAR_SAW_UNKNOWN)
            return true;
    }
    return false;
}

// The earliest call of an operation that may have removed the item that
// `enters` added, else e->certain. -1 if the item may have been added twice.
static int64_t leaves_at(const struct linear_history *h,
                         const struct linear_explanation *e,
                         const struct linear_op *enters)
{
    int64_t leaves = e->certain;
    for (size_t i = 0; i < h->count; i++) {
        const struct linear_op *op = &h->ops[i];
        if (op->key != enters->key || op == enters || op->call > e->certain ||
            !linear_op_writes(op) ||
            !slice_equal(item_of(op), enters->argument))
            continue;
        if (op->kind == enters->kind)
            return -1;
        leaves = op->call < leaves ? op->call : leaves;
    }
    return leaves;
}

// The call time of the holder's next operation; -1 if that is ambiguous.
static int64_t held_until(const struct linear_history *h,
                          const struct linear_explanation *e,
                          const struct linear_op *acquire)
{
    int64_t until = e->certain;
    for (size_t i = 0; i < h->count; i++) {
        const struct linear_op *op = &h->ops[i];
        if (op->key != acquire->key || op == acquire || !linear_op_writes(op) ||
            op->call > e->certain || precedes(op, acquire) ||
            !slice_equal(op->argument, acquire->argument))
            continue;
        if (!precedes(acquire, op))
            return -1;
        until = op->call < until ? op->call : until;
    }
    return until;
}

static void add_lane(const struct linear_history *h,
                     struct linear_explanation *e, size_t i)
{
    const struct linear_op *op = &h->ops[e->ops[i]];
    bool enters = op->kind == LINEAR_ACQUIRE || op->kind == LINEAR_ADD ||
                  op->kind == LINEAR_ENQUEUE;
    int64_t end = -1;
    if (!enters || op->outcome != LINEAR_OK || op->ret > e->certain)
        return;
    if (op->kind == LINEAR_ACQUIRE) {
        end = op->argument.size > 0 ? held_until(h, e, op) : -1;
    } else if (op->kind == LINEAR_ADD || !has_unknown_dequeue(h, e)) {
        end = leaves_at(h, e, op);
    }
    if (op->ret >= end)
        return;
    e->lanes[e->lane_count++] = (struct linear_lane){
        .value = op->argument,
        .begin = op->ret,
        .end = end,
        .solid = true,
        .meaning = op->kind == LINEAR_ACQUIRE ? "holds the lock throughout"
                                              : "must be present throughout"};
}

void find_object_lanes(const struct linear_history *h,
                       struct linear_explanation *e)
{
    e->lanes = xcalloc(e->op_count + 1, sizeof e->lanes[0]);
    for (size_t i = 0; i < e->op_count; i++)
        add_lane(h, e, i);
    struct linear_lane *lanes = e->lanes;
    for (size_t i = 0; i < e->lane_count && type_of(h, e) == LINEAR_LOCK; i++)
        for (size_t j = 0; j < i; j++)
            if (lanes[i].begin < lanes[j].end &&
                lanes[j].begin < lanes[i].end) {
                lanes[i].conflict = lanes[j].conflict = true;
                return;
            }
}

// --- The sentence ----------------------------------------------------------

// Whether `op` must have taken effect within the lane. If both end at the same
// time, no operation that could end the lane may be called at that time.
static bool is_during(const struct linear_history *h,
                      const struct linear_lane *lane,
                      const struct linear_op *op)
{
    if (op->outcome != LINEAR_OK || op->call <= lane->begin ||
        op->ret > lane->end)
        return false;
    for (size_t i = 0; i < h->count && op->ret == lane->end; i++)
        if (h->ops[i].key == op->key && h->ops[i].call == lane->end)
            return false;
    return true;
}

// Explains a dequeue that returned nothing, or a later item, while an earlier
// item must still have been in the queue.
const char *explain_queue(FILE *out, const struct linear_history *h,
                          const struct linear_explanation *e)
{
    for (size_t i = 0; i < e->lane_count; i++)
        for (size_t j = 0; j < e->op_count; j++) {
            const struct linear_lane *lane = &e->lanes[i];
            const struct linear_op *op = &h->ops[e->ops[j]];
            if (op->kind != LINEAR_DEQUEUE || op->seen != LINEAR_SAW_ABSENT ||
                !is_during(h, lane, op))
                continue;
            print_whole(out, h, e->ops[j]);
            fprintf(out, ", but ");
            linear_print_value(out, lane->value);
            fprintf(out, " was in the queue");
            return "not empty";
        }
    for (size_t i = 0; i < e->op_count; i++)
        for (size_t j = 0; j < e->op_count; j++)
            for (size_t l = 0; l < e->lane_count; l++) {
                const struct linear_op *enqueue = &h->ops[e->ops[i]];
                const struct linear_op *dequeue = &h->ops[e->ops[j]];
                const struct linear_lane *lane = &e->lanes[l];
                if (enqueue->kind != LINEAR_ENQUEUE ||
                    dequeue->kind != LINEAR_DEQUEUE ||
                    dequeue->seen != LINEAR_SAW_VALUE ||
                    !slice_equal(enqueue->argument, dequeue->result) ||
                    slice_equal(enqueue->argument, lane->value) ||
                    enqueue->call <= lane->begin ||
                    !is_during(h, lane, dequeue) ||
                    leaves_at(h, e, enqueue) < 0)
                    continue;
                print_whole(out, h, e->ops[j]);
                fprintf(out, ", but ");
                linear_print_value(out, lane->value);
                fprintf(out,
                        " had been enqueued before it, and was still there");
                return "out of order";
            }
    return NULL;
}
