// explain.c - from when on it is certain that a key is wrong, and the least
// that is wrong by then: the argument.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/linear/explain/private.h"
#include "grading/linear/txns/acts.h"

enum {
    TRIAL_MS = 250, // of a search for the sake of the explanation
    CERTAIN_MS = 5000,
    SHRINK_MS = 5000,
    FIRST_MS = 2000,
    STRIDE = 4, // each step back is so many times the last one
};

struct linear_op *history_copy(const struct linear_history *from,
                               const struct linear_op *op,
                               struct linear_history *to)
{
    struct linear_op *copy = linear_history_add(to);
    *copy = *op;
    copy->client = texts_add(&to->clients, from->clients.at[op->client], NULL);
    copy->key = texts_add(&to->keys, from->keys.at[op->key], NULL);
    return copy;
}

// The same, after all clients of `from` have been added.
static struct linear_op *copy_same_client(const struct linear_op *op,
                                          struct linear_history *to)
{
    struct linear_op *copy = linear_history_add(to);
    *copy = *op;
    copy->key = 0;
    return copy;
}

void history_prefix(const struct linear_history *h, uint32_t key, int64_t until,
                    struct linear_history *out)
{
    struct linear_history its = linear_history_of(h, key);
    linear_history_init_like(out, &its);
    linear_history_expect(out, h->count);
    texts_add(&out->keys, h->keys.at[key], NULL);
    for (size_t i = 0; i < h->clients.count; i++)
        texts_add(&out->clients, h->clients.at[i], NULL);
    for (size_t i = 0; i < h->count; i++) {
        const struct linear_op *op = &h->ops[i];
        if (op->key != key || op->call > until)
            continue;
        struct linear_op *copy = copy_same_client(op, out);
        copy->origin = (uint32_t)i;
        if (op->ret <= until && op->ret != LINEAR_PENDING)
            continue;
        copy->ret = LINEAR_PENDING;
        if (op->outcome == LINEAR_FAILED)
            continue;
        copy->outcome = LINEAR_MAYBE; // whatever it will say, it has not yet
        copy->seen = LINEAR_SAW_UNKNOWN;
        copy->version = LINEAR_NO_VERSION;
    }
}

bool is_violation(const struct linear_history *h,
                  const struct linear_options *options)
{
    struct linear_report r;
    return linear_check(h, options, &r) == LINEAR_NO_ORDER;
}

static bool is_wrong_until(const struct linear_history *h, uint32_t key,
                           int64_t until, const struct linear_options *o)
{
    struct linear_history prefix;
    history_prefix(h, key, until, &prefix);
    bool wrong = is_violation(&prefix, o);
    linear_history_release(&prefix);
    return wrong;
}

// The last position of the argument.
static int64_t end_of_argument(const struct linear_history *h,
                               const struct linear_report *r)
{
    int64_t end = 0;
    for (size_t i = 0; i < r->witness_count; i++) {
        const struct linear_op *op = &h->ops[r->witnesses[i]];
        int64_t last = op->ret == LINEAR_PENDING ? op->call : op->ret;
        end = last > end ? last : end;
    }
    return end;
}

static int64_t end_of_key(const struct linear_history *h, uint32_t key)
{
    int64_t end = 0;
    for (size_t i = 0; i < h->count; i++) {
        const struct linear_op *op = &h->ops[i];
        int64_t last = op->ret > op->call ? op->ret : op->call;
        end = op->key == key && last > end ? last : end;
    }
    return end;
}

// The first position at which it is certain: not behind `high`, where it is,
// and mostly not far from there. If time is short, a later one.
static int64_t find_certain(const struct linear_history *h, uint32_t key,
                            const struct linear_options *o, int64_t high)
{
    int64_t deadline_ms = clock_now_ms() + CERTAIN_MS;
    int64_t low = -1; // fine up to here
    for (int64_t step = 1; high - step >= 0 && low < 0; step *= STRIDE) {
        if (clock_now_ms() > deadline_ms)
            return high;
        if (is_wrong_until(h, key, high - step, o))
            high -= step;
        else
            low = high - step;
    }
    while (low + 1 < high && clock_now_ms() < deadline_ms) {
        int64_t middle = low + (high - low) / 2;
        if (is_wrong_until(h, key, middle, o))
            high = middle;
        else
            low = middle;
    }
    return high;
}

// The first position at which the report's key is wrong, as far as time allows:
// it is wrong there in any case.
static int64_t certain_since(const struct linear_history *h,
                             const struct linear_report *r,
                             const struct linear_options *o)
{
    struct linear_history related;
    int64_t end = end_of_argument(h, r);
    // A small history is soon searched. But what was refused later could still
    // have been a write, and is not in it.
    bool small =
        history_related(h, r->key, r->witnesses, r->witness_count, &related) &&
        is_wrong_until(&related, 0, end, o);
    int64_t early = small ? find_certain(&related, 0, o, end) : end;
    linear_history_release(&related);
    if (is_wrong_until(h, r->key, early, o))
        end = early;
    else if (early == end || !is_wrong_until(h, r->key, end, o))
        end = end_of_key(h, r->key);
    return find_certain(h, r->key, o, end);
}

// --- The argument ----------------------------------------------------------

// A value that no write had started to write: that operation alone is wrong
// (search/origin.c).
static bool is_origin(const struct linear_report *r)
{
    return r->why == LINEAR_FROM_NOWHERE && r->engine != LINEAR_BLOCKS;
}

static void find_minimal(const struct linear_history *prefix,
                         const struct linear_options *o,
                         struct linear_explanation *e, struct linear_report *r)
{
    linear_history_init(&e->minimal);
    bool wrong = linear_check(prefix, o, r) == LINEAR_NO_ORDER;
    if (!wrong) // it took too long
        r->witness_count = 0;
    bool small =
        r->witness_count > 0 &&
        history_related(prefix, 0, r->witnesses,
                        is_origin(r) ? 1 : r->witness_count, &e->minimal) &&
        is_violation(&e->minimal, o);
    if (!small) {
        linear_history_release(&e->minimal);
        linear_history_init_like(&e->minimal, prefix);
        for (size_t i = 0; i < prefix->count; i++)
            history_copy(prefix, &prefix->ops[i], &e->minimal);
    }
    if (!wrong)
        return;
    if (linear_type_of(prefix->ops[0].kind) != LINEAR_REGISTER)
        shrink_object(&e->minimal, o, SHRINK_MS);
    else
        e->shortened = shrink(&e->minimal, o, SHRINK_MS);
}

static int by_call(const void *a, const void *b, void *history)
{
    const struct linear_history *h = history;
    size_t x = *(const size_t *)a;
    size_t y = *(const size_t *)b;
    int64_t call_x = h->ops[x].call;
    int64_t call_y = h->ops[y].call;
    return call_x != call_y ? (call_x < call_y ? -1 : 1) : (x > y) - (x < y);
}

static void copy_argument(const struct linear_history *prefix,
                          const struct linear_explanation *e,
                          struct linear_history *part)
{
    linear_history_init_like(part, prefix);
    for (size_t i = 0; i < prefix->count; i++)
        for (size_t k = 0; k < e->op_count; k++)
            if (e->ops[k] == prefix->ops[i].origin)
                history_copy(prefix, &prefix->ops[i], part);
}

// A part of a large violation can look wrong merely for the writes it lacks.
static bool is_excerpt(const struct linear_history *prefix,
                       const struct linear_options *o,
                       const struct linear_explanation *e)
{
    struct linear_history part;
    copy_argument(prefix, e, &part);
    bool excerpt =
        e->minimal.count > LINEAR_ARGUMENT_MAX || !is_violation(&part, o);
    linear_history_release(&part);
    return excerpt;
}

// Of a lock, a set or a queue the story's operations can be wrong by
// themselves, and fewer than those that were found by taking others away.
static void keep_story(const struct linear_history *prefix,
                       const struct linear_options *o,
                       struct linear_explanation *e)
{
    struct linear_history part;
    copy_argument(prefix, e, &part);
    bool less = part.count < e->minimal.count && is_violation(&part, o);
    struct linear_history other = less ? e->minimal : part;
    if (less)
        e->minimal = part;
    linear_history_release(&other);
}

// The minimal history, if it is small; else what the engine has found there.
static void find_argument(const struct linear_history *h,
                          const struct linear_options *o,
                          struct linear_explanation *e)
{
    struct linear_history prefix;
    struct linear_report r;
    history_prefix(h, e->report.key, e->certain, &prefix);
    find_minimal(&prefix, o, e, &r);
    bool small = e->minimal.count <= LINEAR_ARGUMENT_MAX;
    e->op_count = small ? e->minimal.count : r.witness_count;
    for (size_t i = 0; i < e->op_count; i++)
        e->ops[i] = small ? e->minimal.ops[i].origin
                          : prefix.ops[r.witnesses[i]].origin;
    if (e->op_count == 0) {
        e->op_count = e->report.witness_count;
        for (size_t i = 0; i < e->op_count; i++)
            e->ops[i] = e->report.witnesses[i];
    }
    if (find_story(h, &prefix, o, e) &&
        linear_type_of(prefix.ops[0].kind) != LINEAR_REGISTER)
        keep_story(&prefix, o, e);
    e->excerpt = is_excerpt(&prefix, o, e);
    qsort_r(e->ops, e->op_count, sizeof e->ops[0], by_call, (void *)h);
    linear_history_release(&prefix);
}

static struct linear_options quick_options(const struct linear_options *options)
{
    struct linear_options o = {};
    if (options != NULL)
        o = *options;
    o.engine = o.engine == LINEAR_BLOCKS ? LINEAR_AUTO : o.engine;
    o.threads = 1;
    if (o.max_ms == 0 || o.max_ms > TRIAL_MS)
        o.max_ms = TRIAL_MS;
    return o;
}

void linear_explain(const struct linear_history *whole,
                    const struct linear_options *options,
                    const struct linear_report *report,
                    struct linear_explanation *e)
{
    struct linear_history its = linear_history_of(whole, report->key);
    const struct linear_history *h = &its;
    *e = (struct linear_explanation){.report = *report, .blamed = SIZE_MAX};
    linear_history_init(&e->minimal);
    e->ops = xcalloc(LINEAR_ARGUMENT_MAX + 1, sizeof e->ops[0]);
    if (is_txns(h)) {
        explain_txns(h, options, e);
        return;
    }
    if (report->verdict == LINEAR_NO_ORDER) {
        struct linear_options o = quick_options(options);
        e->certain = certain_since(h, report, &o);
        find_argument(h, &o, e);
        find_edges(h, e);
        find_allowed(h, &o, e); // its values are kept in the minimal history
        find_lanes(h, e);
    }
    find_sentence(h, e);
}

void linear_explanation_release(struct linear_explanation *e)
{
    free(e->sentence);
    free(e->ops);
    free(e->edges);
    free(e->lanes);
    free(e->allowed);
    linear_history_release(&e->minimal);
}

// --- Of several keys -------------------------------------------------------

const struct linear_report *
linear_first_wrong(const struct linear_history *h,
                   const struct linear_options *options,
                   const struct linear_report *reports)
{
    struct linear_options o = quick_options(options);
    if (is_txns(h))
        return &reports[0]; // of all keys
    const struct linear_report *first = NULL;
    int64_t certain = INT64_MAX;
    int64_t deadline_ms = clock_now_ms() + FIRST_MS;
    for (size_t i = 0; i < h->keys.count; i++) {
        const struct linear_report *r = &reports[i];
        if (r->verdict != LINEAR_NO_ORDER ||
            (first != NULL && clock_now_ms() > deadline_ms))
            continue;
        if (first != NULL && !is_wrong_until(h, r->key, certain - 1, &o))
            continue;
        first = r;
        certain = certain_since(h, r, &o);
    }
    return first;
}

bool linear_explain_init(const struct linear_history *h,
                         const struct linear_options *options,
                         const struct linear_explanation *e, struct slice *init)
{
    struct linear_begin begin = {.absent = true};
    bool found = e->report.verdict == LINEAR_NO_ORDER && e->op_count == 1 &&
                 linear_type_of(h->ops[e->ops[0]].kind) == LINEAR_REGISTER &&
                 linear_find_begin(h, options, e->report.key, &begin);
    *init = begin.value;
    return found && !begin.absent;
}
