// check.c - computes the verdict on a history of transactions: see flaw.h.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/big.h"
#include "grading/linear/txns/graph.h"

static void release(struct graph *g)
{
    free(g->own_acts);
    free(g->list_readers);
    free(g->links);
    free(g->waits);
    free(g->seen_by);
    free(g->order);
    free(g->calls);
    free(g->rets);
    free(g->pieces);
    free(g->piece_of);
    free(g->member_next);
    free(g->waiting);
    free(g->undo);
}

static void decide(struct graph *g, const struct linear_options *o)
{
    if ((g->h->elle && !graph_read_elle(g)) || !graph_link(g))
        return;
    bool open = graph_find_pieces(g);
    if (open && graph_search(g, o, true)) // the greedy try usually succeeds
        return;
    graph_begin(g);
    if (!graph_sort(g))
        graph_find_cycle(g);
    else if (open)
        graph_search(g, o, false);
}

// For each cited transaction of unknown outcome, adds one that saw its write.
static void show_witnesses(const struct graph *g)
{
    struct flaw *f = g->flaw;
    for (size_t i = 0; i < f->shown; i++) { // ends: with FLAW_TXNS
        if (graph_op(g, f->txns[i])->outcome != LINEAR_MAYBE)
            continue;
        uint32_t witness = g->seen_by[f->txns[i]];
        size_t k = 0;
        while (k < f->shown && f->txns[k] != witness)
            k++;
        if (k == f->shown && k < FLAW_TXNS)
            f->txns[f->shown++] = witness;
    }
}

// Writing the initial value breaks T1: a read of the initial value may have
// been attributed to that write, which could cause a false violation.
static void doubt_initial_value(const struct graph *g)
{
    const struct linear_history *h = g->h;
    for (uint32_t t = 0; t < h->count && !h->begins_absent; t++)
        for (uint32_t i = 0; i < h->ops[t].act_count; i++) {
            const struct linear_act *act = &h->acts[h->ops[t].first_act + i];
            if (act->writes && linear_op_writes(&h->ops[t]) &&
                slice_equal(act->written, h->init))
                *g->flaw = (struct flaw){.kind = FLAW_INITIAL,
                                         .key = act->key,
                                         .value = h->init,
                                         .txns = {t},
                                         .count = 1};
        }
}

static size_t *copy_order(const struct graph *g)
{
    size_t *order = xcalloc(g->txn_count + 1, sizeof order[0]);
    for (uint32_t i = 0; i < g->txn_count; i++)
        order[i] = g->order[i];
    return order;
}

enum linear_verdict txns_check(const struct linear_history *h,
                               const struct linear_options *o,
                               struct flaw *flaw, size_t **order, size_t *count)
{
    *flaw = (struct flaw){.kind = FLAW_NONE};
    struct graph g = {
        .h = h, .acts = h->acts, .act_count = h->act_count, .flaw = flaw};
    g.waits = big_alloc(h->count + 1, sizeof g.waits[0]);
    g.order = big_alloc(h->count + 1, sizeof g.order[0]);
    g.seen_by = big_alloc(h->count + 1, sizeof g.seen_by[0]);
    decide(&g, o);
    if (flaw->kind == FLAW_CYCLE || flaw->kind == FLAW_NO_ORDER ||
        flaw->kind == FLAW_OWN || flaw->kind == FLAW_LOST)
        doubt_initial_value(&g);
    flaw->shown = flaw->count;
    if (flaw->kind < FLAW_REPEATED)
        show_witnesses(&g);
    if (order != NULL && flaw->kind == FLAW_NONE) {
        *order = copy_order(&g);
        *count = g.txn_count;
    }
    release(&g);
    return flaw->kind == FLAW_NONE       ? LINEAR_YES
           : flaw->kind >= FLAW_REPEATED ? LINEAR_UNKNOWN
                                         : LINEAR_NO_ORDER;
}
