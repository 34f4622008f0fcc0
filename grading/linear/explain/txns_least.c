// txns_least.c - finds a small subhistory of transactions that is a violation
// by itself: see txns.h.
//
// A subhistory has the chosen transactions and the writes that they read.
// Written values are distinct, so a valid order of the whole history orders
// every subhistory: a violation in a subhistory is a violation in the whole.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/linear/explain/txns.h"
#include "grading/linear/txns/table.h"

enum {
    SHRINK_MS = 3000,
};

struct subset {
    const struct linear_history *h;
    struct linear_options options;
    struct table writes; // by value; failed writes have the lower priority
    bool *chosen;        // by transaction: it is in the subhistory; owned
    bool *found; // by access: a chosen transaction read this write; owned
};

// --- Subhistories ------------------------------------------------------------

static void add_writes(struct subset *p, bool possible)
{
    const struct linear_history *h = p->h;
    for (const struct linear_op *op = h->ops; op < h->ops + h->count; op++)
        for (uint32_t a = op->first_act; a < op->first_act + op->act_count; a++)
            if (h->acts[a].writes && linear_op_writes(op) == possible)
                table_add(&p->writes, a);
}

static void subset_init(struct subset *p, const struct linear_history *h,
                        const struct linear_options *o)
{
    *p = (struct subset){.h = h,
                         .chosen = xcalloc(h->count + 1, sizeof(bool)),
                         .found = xcalloc(h->act_count + 1, sizeof(bool))};
    if (o != NULL)
        p->options = *o;
    if (p->options.max_ms == 0 || p->options.max_ms > SHRINK_MS)
        p->options.max_ms = SHRINK_MS;
    table_init(&p->writes, h->acts, h->act_count);
    add_writes(p, true);
    add_writes(p, false);
}

static void subset_release(struct subset *p)
{
    table_release(&p->writes);
    free(p->chosen);
    free(p->found);
}

// Whether the flaw involves the key. A NULL flaw involves every key.
static bool involves(const struct flaw *f, uint32_t key)
{
    if (f == NULL || f->kind != FLAW_CYCLE)
        return f == NULL || f->key == key;
    for (size_t i = 0; i < f->count; i++)
        if (f->edges[i].why != EDGE_TIME && f->edges[i].key == key)
            return true;
    return false;
}

static void mark_write(struct subset *p, uint32_t key, struct slice value)
{
    uint32_t act = table_find(&p->writes, key, value);
    if (act != UINT32_MAX)
        p->found[act] = true;
}

static void mark_found(struct subset *p, const struct linear_act *act)
{
    struct slice list = act->found;
    struct slice item;
    if (!act->in_list)
        mark_write(p, act->key, act->found);
    while (act->in_list && acts_take_item(&list, &item))
        mark_write(p, act->key, item);
}

static void copy_txn(const struct subset *p, size_t txn,
                     const struct flaw *about, struct linear_history *to)
{
    const struct linear_history *h = p->h;
    const struct linear_op *op = &h->ops[txn];
    bool chosen = p->chosen[txn];
    if (!chosen &&
        memchr(p->found + op->first_act, true, op->act_count) == NULL)
        return;
    struct linear_op *copy = history_copy(h, op, to);
    copy->origin = (uint32_t)txn;
    acts_begin(to, copy);
    for (uint32_t a = op->first_act; a < op->first_act + op->act_count; a++) {
        if (chosen ? !involves(about, h->acts[a].key) : !p->found[a])
            continue;
        struct linear_act *act = acts_add(to, copy);
        *act = h->acts[a];
        act->key = texts_add(&to->keys, h->keys.at[act->key], NULL);
        if (!chosen)
            act->seen = LINEAR_SAW_UNKNOWN;
    }
}

// Copies the subhistory, restricted to the keys that the flaw `about` involves.
static void copy_subhistory(struct subset *p, const struct flaw *about,
                            struct linear_history *to)
{
    const struct linear_history *h = p->h;
    memset(p->found, 0, h->act_count * sizeof p->found[0]);
    for (size_t t = 0; t < h->count; t++)
        for (uint32_t i = 0; p->chosen[t] && i < h->ops[t].act_count; i++) {
            const struct linear_act *act = &h->acts[h->ops[t].first_act + i];
            if (act->seen == LINEAR_SAW_VALUE && involves(about, act->key))
                mark_found(p, act);
        }
    linear_history_init_like(to, h);
    for (size_t t = 0; t < h->count; t++)
        copy_txn(p, t, about, to);
}

// Translates a subhistory's flaw to the indices of the whole history.
static void renumber(const struct linear_history *sub,
                     const struct linear_history *h, struct flaw *f)
{
    f->key = texts_find(&h->keys, sub->keys.at[f->key]);
    for (size_t i = 0; i < f->shown; i++)
        f->txns[i] = sub->ops[f->txns[i]].origin;
    for (size_t i = 0; i < f->count && f->kind == FLAW_CYCLE; i++) {
        uint32_t *since = f->edges[i].since;
        f->edges[i].key = texts_find(&h->keys, sub->keys.at[f->edges[i].key]);
        for (size_t k = 0; k < 2 && since[k] != UINT32_MAX; k++)
            since[k] = sub->ops[since[k]].origin;
    }
}

// Whether the chosen transactions are a violation regardless of when the other
// writes happened. If so, fills in *flaw.
static bool is_wrong(struct subset *p, const struct flaw *about,
                     struct flaw *flaw)
{
    struct linear_history sub;
    struct flaw its;
    copy_subhistory(p, about, &sub);
    for (size_t i = 0; i < sub.count; i++)
        if (!p->chosen[sub.ops[i].origin] && linear_op_writes(&sub.ops[i])) {
            sub.ops[i].outcome = LINEAR_MAYBE;
            sub.ops[i].call = 0;
            sub.ops[i].ret = LINEAR_PENDING;
        }
    bool wrong = sub.act_count > 0 && txns_check(&sub, &p->options, &its, NULL,
                                                 NULL) == LINEAR_NO_ORDER;
    if (wrong) {
        renumber(&sub, p->h, &its);
        *flaw = its;
    }
    linear_history_release(&sub);
    return wrong;
}

// --- Shrinking ---------------------------------------------------------------

static void choose(struct subset *p, const uint32_t *txns, size_t count,
                   bool in)
{
    for (size_t i = 0; i < count; i++)
        p->chosen[txns[i]] = in;
}

static void choose_story(struct subset *p, const struct flaw *f)
{
    choose(p, f->txns, f->shown, true);
    for (size_t i = 0; i < f->count && f->kind == FLAW_CYCLE; i++)
        if (f->edges[i].since[0] != UINT32_MAX)
            choose(p, f->edges[i].since, 2, true);
}

// Drops chosen transactions, latest first, as long as the rest is a violation.
static void shrink_subset(struct subset *p, struct flaw *flaw)
{
    int64_t deadline_ms = clock_now_ms() + SHRINK_MS;
    size_t count = 0;
    uint32_t *txns = xcalloc(p->h->count, sizeof txns[0]);
    for (uint32_t t = (uint32_t)p->h->count; t-- > 0;)
        if (p->chosen[t])
            txns[count++] = t;
    for (size_t less = count / 2; less > 0; less /= 2)
        for (size_t from = 0; from < count && clock_now_ms() < deadline_ms;) {
            size_t out = from + less < count ? less : count - from;
            choose(p, txns + from, out, false);
            if (is_wrong(p, NULL, flaw)) {
                count -= out;
                memmove(txns + from, txns + from + out,
                        (count - from) * sizeof txns[0]);
            } else {
                choose(p, txns + from, out, true);
                from += out;
            }
        }
    free(txns);
}

// Lists the chosen transactions in *e. Returns false if not all of them fit.
static bool list_chosen(const struct subset *p, struct linear_explanation *e)
{
    size_t count = 0;
    for (size_t t = 0; t < p->h->count; t++) {
        const struct linear_op *op = &p->h->ops[t];
        int64_t end = op->ret == LINEAR_PENDING ? op->call : op->ret;
        if (!p->chosen[t])
            continue;
        e->certain = end > e->certain ? end : e->certain;
        if (count++ < LINEAR_ARGUMENT_MAX)
            e->ops[e->op_count++] = t;
    }
    return count == e->op_count;
}

void find_least(const struct linear_history *h, struct flaw *f,
                const struct linear_options *o, struct linear_explanation *e)
{
    struct subset p;
    struct flaw ignored;
    subset_init(&p, h, o);
    choose_story(&p, f);
    // Recompute the flaw: the subhistory may lack the read that showed *f.
    if (!is_wrong(&p, f, f)) {
        if (!is_wrong(&p, NULL, f))
            memset(p.chosen, true, h->count * sizeof p.chosen[0]);
        shrink_subset(&p, f);
    }
    choose_story(&p, f);
    copy_subhistory(&p, is_wrong(&p, f, &ignored) ? f : NULL, &e->minimal);
    if (!list_chosen(&p, e)) {
        e->op_count = 0;
        e->excerpt = true;
        *f = (struct flaw){.kind = FLAW_NO_ORDER};
    }
    subset_release(&p);
}
