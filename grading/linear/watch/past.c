// past.c - see past.h.
#include "grading/linear/watch/past.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/search/models.h"
#include "grading/linear/txns/acts.h"

// A sequence of operations that took effect in this order.
struct run {
    struct linear_history *past;
    struct linear_history h; // with the key's initial value
    uint32_t key;
    const size_t *order;
    size_t count;
};

static const struct linear_op *op_at(const struct run *r, size_t i)
{
    return &r->h.ops[r->order[i]];
}

static struct slice keep(struct linear_history *past, struct slice text)
{
    return linear_history_keep(past, text.data, text.size);
}

static struct linear_op *add_op(const struct run *r, enum linear_kind kind,
                                struct slice argument)
{
    struct linear_op *op = linear_history_add(r->past);
    op->call = 2 * (int64_t)r->past->count - 1;
    op->ret = op->call + 1;
    op->key = r->key;
    op->kind = (uint8_t)kind;
    op->argument = keep(r->past, argument);
    return op;
}

// --- States ------------------------------------------------------------------

static void add_register(const struct run *r)
{
    enum linear_kind kind = LINEAR_GET;
    struct buf value;
    buf_init(&value, SIZE_MAX / 2);
    if (!r->h.begins_absent)
        buf_append(&value, r->h.init.data, r->h.init.size);
    for (size_t i = 0; i < r->count; i++) {
        const struct linear_op *op = op_at(r, i);
        if (!linear_op_writes(op))
            continue;
        if (op->kind != LINEAR_APPEND)
            buf_clear(&value);
        buf_append(&value, op->argument.data, op->argument.size);
        kind = op->kind == LINEAR_VPUT ? LINEAR_VPUT : LINEAR_PUT;
    }
    if (kind != LINEAR_GET) {
        add_op(r, kind, buf_slice(&value))->wanted =
            kind == LINEAR_VPUT ? 0 : LINEAR_NO_VERSION;
    } else if (r->h.begins_any) { // pin the inferred initial value
        struct linear_op *get = add_op(r, kind, slice_of(NULL, 0));
        get->seen = r->h.begins_absent ? LINEAR_SAW_ABSENT : LINEAR_SAW_VALUE;
        get->result = keep(r->past, buf_slice(&value));
    }
    buf_release(&value);
}

// The first added operation is valid only in the lock's initial state.
static void add_lock(const struct run *r)
{
    bool held = !r->h.begins_absent;
    struct slice holder = r->h.init;
    if (held)
        add_op(r, LINEAR_RELEASE, holder);
    for (size_t i = 0; i < r->count; i++)
        if (linear_op_writes(op_at(r, i))) {
            held = op_at(r, i)->kind == LINEAR_ACQUIRE;
            holder = op_at(r, i)->argument;
        }
    if (held || r->h.begins_any)
        add_op(r, LINEAR_ACQUIRE, holder);
    if (!held && r->h.begins_any)
        add_op(r, LINEAR_RELEASE, holder);
}

static void add_set(const struct run *r)
{
    struct texts written;
    texts_init(&written);
    for (size_t i = r->count; i-- > 0;) {
        const struct linear_op *op = op_at(r, i);
        bool last = false;
        if (linear_op_writes(op))
            texts_add(&written, op->argument, &last);
        if (last && op->kind == LINEAR_ADD)
            add_op(r, LINEAR_ADD, op->argument);
    }
    texts_release(&written);
}

static void add_queue(const struct run *r)
{
    for (size_t i = past_queue_front(&r->h, r->order, r->count); i < r->count;
         i++)
        if (op_at(r, i)->kind == LINEAR_ENQUEUE)
            add_op(r, LINEAR_ENQUEUE, op_at(r, i)->argument);
}

size_t past_queue_front(const struct linear_history *h, const size_t *order,
                        size_t count)
{
    size_t front = 0;
    for (size_t i = 0; i < count; i++) {
        front += h->ops[order[i]].kind == LINEAR_DEQUEUE;
        while (front <= i && h->ops[order[front]].kind != LINEAR_ENQUEUE)
            front++;
    }
    return front;
}

static void add_model(const struct run *r)
{
    size_t size = r->h.model->size;
    void *state = xcalloc(size, 1);
    models_first_state(&r->h, state);
    for (size_t i = 0; i < r->count; i++)
        models_apply(&r->h, op_at(r, i), state);
    r->past->begins[r->key].value = keep(r->past, slice_of(state, size));
    free(state);
}

static void add_act(const struct run *r, struct linear_act act, bool writes)
{
    struct linear_op *op = add_op(r, LINEAR_TXN, slice_of(NULL, 0));
    acts_begin(r->past, op);
    act.writes = writes;
    act.seen = writes ? LINEAR_SAW_UNKNOWN : act.seen;
    act.found = keep(r->past, writes ? slice_of(NULL, 0) : act.found);
    act.written = keep(r->past, act.written);
    *acts_add(r->past, op) = act;
}

// Keeps all appends to lists, and the last write of each register. If initial
// values are unknown, also keeps the first read of each key.
static void add_txns(const struct run *r)
{
    struct linear_act *last = xcalloc(r->h.keys.count + 1, sizeof last[0]);
    for (size_t i = 0; i < r->count; i++)
        for (uint32_t a = 0; a < op_at(r, i)->act_count; a++) {
            struct linear_act act = r->h.acts[op_at(r, i)->first_act + a];
            act.writes = act.writes && linear_op_writes(op_at(r, i));
            struct linear_act *its = &last[act.key];
            bool first = !its->writes && its->seen == LINEAR_SAW_UNKNOWN;
            if (first && act.seen != LINEAR_SAW_UNKNOWN && r->h.begins_any)
                add_act(r, act, false);
            if (first || act.writes)
                *its = act;
            if (act.writes && act.in_list)
                add_act(r, act, true);
        }
    for (const struct linear_act *a = last; a < last + r->h.keys.count; a++)
        if (a->writes && !a->in_list)
            add_act(r, *a, true);
    free(last);
}

void past_add(struct linear_history *past, const struct linear_history *h,
              uint32_t key, const size_t *order, size_t count)
{
    static void (*const add[])(const struct run *) = {
        [LINEAR_REGISTER] = add_register, [LINEAR_LOCK] = add_lock,
        [LINEAR_SET] = add_set,           [LINEAR_QUEUE] = add_queue,
        [LINEAR_MODEL] = add_model,       [LINEAR_TXNS] = add_txns};
    struct run r = {past, linear_history_of(h, key), key, order, count};
    if (count > 0)
        add[linear_type_of(op_at(&r, 0)->kind)](&r);
    else if (h->model != NULL)
        add_model(&r);
}

// --- Histories ---------------------------------------------------------------

void past_init(struct linear_history *past, const struct linear_history *h)
{
    linear_history_init(past);
    texts_add(&past->clients, slice_text("(earlier)"), NULL);
    for (size_t i = 0; i < h->keys.count; i++)
        texts_add(&past->keys, keep(past, h->keys.at[i]), NULL);
    if (h->model != NULL)
        past->begins = xcalloc(h->keys.count + 1, sizeof past->begins[0]);
}

static void append_history(struct linear_history *to,
                           const struct linear_history *from)
{
    size_t first = to->count;
    int64_t shift = first > 0 ? to->ops[first - 1].ret + 1 : 0;
    uint32_t *keys = xcalloc(from->keys.count + 1, sizeof keys[0]);
    for (size_t i = 0; i < from->keys.count; i++)
        keys[i] = texts_add(&to->keys, from->keys.at[i], NULL);
    for (size_t i = 0; i < from->count; i++) {
        struct linear_op *op = linear_history_add(to);
        *op = from->ops[i];
        op->client =
            texts_add(&to->clients, from->clients.at[op->client], NULL);
        op->key = op->kind == LINEAR_TXN ? 0 : keys[op->key];
        op->call += shift;
        op->ret += op->ret != LINEAR_PENDING ? shift : 0;
    }
    acts_append(to, from, first, keys);
    free(keys);
}

void past_join(const struct linear_history *past,
               const struct linear_history *recent, struct linear_history *out)
{
    linear_history_init_like(out, recent);
    linear_history_expect(out, past->count + recent->count);
    append_history(out, past);
    append_history(out, recent);
    if (past->begins == NULL)
        return;
    out->begins_with_state = true;
    out->begins = xcalloc(out->keys.count + 1, sizeof out->begins[0]);
    for (size_t i = 0; i < out->keys.count; i++)
        out->begins[i] = i < past->keys.count
                             ? past->begins[i]
                             : (struct linear_begin){.absent = true};
}
