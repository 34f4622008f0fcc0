// txns.c - records transactions: see txns.h.
#include "grading/linear/txns.h"

#include <assert.h>

#include "grading/linear/txns/acts.h"

// Returns the number of `text` in `t`, adding a copy if it is new.
static uint32_t number_of(struct linear_history *h, struct texts *t,
                          struct slice text)
{
    uint32_t number = texts_find(t, text);
    if (number != TEXTS_NONE)
        return number;
    return texts_add(t, linear_history_keep(h, text.data, text.size), NULL);
}

uint32_t linear_key(struct linear_history *h, const char *name)
{
    return number_of(h, &h->keys, slice_text(name));
}

uint32_t linear_client(struct linear_history *h, const char *name)
{
    return number_of(h, &h->clients, slice_text(name));
}

static void set_found(struct linear_history *h, struct linear_act *act,
                      const struct linear_act *from)
{
    act->seen = from->seen;
    act->found = slice_of(NULL, 0);
    if (from->seen == LINEAR_SAW_VALUE)
        act->found = linear_history_keep(h, from->found.data, from->found.size);
}

size_t linear_txn_call(struct linear_history *h, const char *client,
                       int64_t now, const struct linear_act *acts, size_t count)
{
    struct linear_op *op = linear_history_add(h);
    acts_begin(h, op);
    op->client = linear_client(h, client);
    op->call = now;
    op->outcome = LINEAR_MAYBE;
    for (size_t i = 0; i < count; i++) {
        struct linear_act *act = acts_add(h, op);
        act->key = acts[i].key;
        set_found(h, act, &acts[i]);
        act->writes = acts[i].writes;
        if (act->writes)
            act->written = linear_history_keep(h, acts[i].written.data,
                                               acts[i].written.size);
    }
    return h->count - 1;
}

void linear_txn_return(struct linear_history *h, size_t txn,
                       enum linear_outcome outcome, int64_t now,
                       const struct linear_act *acts)
{
    struct linear_op *op = &h->ops[txn];
    assert(op->kind == LINEAR_TXN);
    op->outcome = (uint8_t)outcome;
    op->ret = outcome == LINEAR_MAYBE ? LINEAR_PENDING : now;
    if (outcome == LINEAR_MAYBE || outcome == LINEAR_FAILED)
        return;
    for (uint32_t i = 0; i < op->act_count; i++) {
        struct linear_act *act = &h->acts[op->first_act + i];
        if (acts != NULL && acts[i].seen != LINEAR_SAW_UNKNOWN)
            set_found(h, act, &acts[i]);
        else if (outcome == LINEAR_NO) // the condition may not have held
            act->seen = LINEAR_SAW_UNKNOWN;
    }
}
