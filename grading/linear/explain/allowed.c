// allowed.c - finds, by trial, the values that a bad read could have returned.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/linear/explain/private.h"

enum {
    ALLOWED_MS = 500,
    ALLOWED_MAX = 6,
    CANDIDATES = 16,
};

static struct slice value_after(struct linear_history *h,
                                const struct linear_op *op)
{
    if (op->kind != LINEAR_APPEND || op->seen == LINEAR_SAW_ABSENT)
        return op->argument;
    struct slice before = {};
    if (op->seen == LINEAR_SAW_VALUE)
        before = op->result;
    return linear_history_join(h, before, op->argument);
}

// The argument's last operation that reports a value; SIZE_MAX if none does.
static size_t last_reader(const struct linear_history *h,
                          const struct linear_explanation *e)
{
    size_t last = SIZE_MAX;
    for (size_t i = 0; i < e->op_count; i++) {
        const struct linear_op *op = &h->ops[e->ops[i]];
        bool reads = op->seen != LINEAR_SAW_UNKNOWN &&
                     (op->kind == LINEAR_GET || op->kind == LINEAR_APPEND) &&
                     op->version == LINEAR_NO_VERSION;
        if (reads && op->outcome == LINEAR_OK && op->ret <= e->certain &&
            (last == SIZE_MAX || op->ret > h->ops[last].ret))
            last = e->ops[i];
    }
    return last;
}

// Collects the key's initial value and the values most recently written or
// read. Returns their number.
static size_t find_candidates(struct linear_history *prefix, struct slice *out)
{
    size_t n = 0;
    if (!prefix->begins_absent)
        out[n++] = prefix->init;
    for (size_t i = prefix->count; i-- > 0 && n < CANDIDATES;) {
        const struct linear_op *op = &prefix->ops[i];
        bool writes = linear_op_writes(op);
        bool known = !writes && op->seen != LINEAR_SAW_VALUE;
        struct slice value = writes ? value_after(prefix, op) : op->result;
        for (size_t j = 0; j < n; j++)
            known = known || slice_equal(out[j], value);
        if (!known)
            out[n++] = value;
    }
    return n;
}

static struct linear_op *same_op(size_t op, struct linear_history *prefix)
{
    size_t i = 0;
    while (prefix->ops[i].origin != op)
        i++;
    return &prefix->ops[i];
}

static bool would_pass(struct linear_history *prefix, struct linear_op *op,
                       const struct linear_options *o, enum linear_seen seen,
                       struct slice value)
{
    struct linear_report r;
    op->seen = (uint8_t)seen;
    op->result = value;
    return linear_check(prefix, o, &r) == LINEAR_YES;
}

void find_allowed(const struct linear_history *h,
                  const struct linear_options *o, struct linear_explanation *e)
{
    size_t reader = last_reader(h, e);
    if (reader == SIZE_MAX)
        return;
    struct linear_history prefix;
    history_prefix(h, e->report.key, e->certain, &prefix);
    struct linear_op *op = same_op(reader, &prefix);
    struct slice candidates[CANDIDATES];
    size_t count = find_candidates(&prefix, candidates);
    int64_t deadline_ms = clock_now_ms() + ALLOWED_MS;
    e->allowed = xcalloc(ALLOWED_MAX, sizeof e->allowed[0]);
    e->allowed_op = reader;
    e->allowed_absent =
        would_pass(&prefix, op, o, LINEAR_SAW_ABSENT, (struct slice){});
    for (size_t i = 0; i < count && e->allowed_count < ALLOWED_MAX &&
                       clock_now_ms() < deadline_ms;
         i++)
        if (would_pass(&prefix, op, o, LINEAR_SAW_VALUE, candidates[i]))
            e->allowed[e->allowed_count++] = linear_history_keep(
                &e->minimal, candidates[i].data, candidates[i].size);
    linear_history_release(&prefix);
}
