// cycle.c - finds a short cycle among the transactions that the sort could not
// place: see graph.h.
//
// Each unplaced transaction waits for another one, so following these edges
// backward reaches a cycle. Breadth-first searches from the transactions on
// that cycle find short ones.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/txns/graph.h"

enum {
    TRIES = 20, // starting points to try for a shorter cycle
};

// The edge by which the search reached a transaction.
struct step {
    uint32_t from; // NONE: not reached
    uint32_t key;
    enum edge_why why;
    uint32_t since[2];
};

struct cycles {
    struct graph *g;
    struct step *steps; // by transaction
    uint32_t *queue;
    uint32_t head;
    uint32_t tail;
    uint32_t at;    // the transaction being expanded
    uint32_t start; // where the search began
    uint32_t late;  // g->calls from here on have been reached
    size_t length;
};

static bool is_unplaced(const struct graph *g, uint32_t txn)
{
    return g->waits[txn] != IS_OUT;
}

// --- Walking backward --------------------------------------------------------

// Finds another unplaced transaction that wrote the version that `act` read, or
// read the version that `act` replaced.
static uint32_t blocker_at(const struct graph *g, uint32_t version,
                           uint32_t act)
{
    uint32_t own = g->links[act].txn;
    uint32_t writer = graph_is_first(g, version) ? own : g->links[version].txn;
    if (writer != own && is_unplaced(g, writer))
        return writer;
    if (g->links[version].after != act)
        return NONE;
    for (uint32_t r = g->links[version].readers; r != NONE;
         r = g->links[r].next)
        if (g->links[r].txn != own && is_unplaced(g, g->links[r].txn))
            return g->links[r].txn;
    return NONE;
}

static uint32_t blocker_in_piece(const struct graph *g, uint32_t piece)
{
    for (uint32_t m = g->pieces[piece].members; m != NONE;
         m = g->member_next[m])
        if (is_unplaced(g, g->links[m].txn))
            return g->links[m].txn;
    return NONE;
}

// Finds an unplaced member of a piece that the transaction waits for.
static uint32_t blocker_of_head(const struct graph *g, uint32_t txn)
{
    for (uint32_t p = 0; p < g->piece_count; p++)
        for (uint32_t w = g->pieces[p].waiting;
             w != NONE && g->pieces[p].left > 0; w = g->waiting[w].next)
            if (g->waiting[w].txn == txn)
                return blocker_in_piece(g, p);
    return NONE;
}

// Finds an unplaced transaction that `txn` waits for.
static uint32_t blocker_of(const struct graph *g, uint32_t txn)
{
    const struct linear_op *op = graph_op(g, txn);
    if (g->next_ret < g->ret_count && g->rets[g->next_ret].at < op->call)
        return g->rets[g->next_ret].txn;
    for (uint32_t a = op->first_act; a < op->first_act + op->act_count; a++) {
        uint32_t found = g->links[a].found;
        uint32_t other = found != NONE ? blocker_at(g, found, a) : NONE;
        if (other != NONE)
            return other;
    }
    return blocker_of_head(g, txn);
}

// Finds a transaction that lies on a cycle.
static uint32_t find_start(const struct graph *g)
{
    uint32_t i = 0;
    while (!is_unplaced(g, g->calls[i].txn)) // ends: some are unplaced
        i++;
    bool *seen = xcalloc(g->h->count, sizeof seen[0]);
    uint32_t txn = g->calls[i].txn;
    for (; !seen[txn]; txn = blocker_of(g, txn)) // ends: each is seen once
        seen[txn] = true;
    free(seen);
    return txn;
}

// --- Searching forward -------------------------------------------------------

static void reach(struct cycles *c, uint32_t txn, struct step step)
{
    if (!is_unplaced(c->g, txn) || c->steps[txn].from != NONE)
        return;
    step.from = c->at;
    c->steps[txn] = step;
    c->queue[c->tail++] = txn;
}

static void reach_by_value(void *arg, uint32_t txn, enum edge_why why,
                           uint32_t key)
{
    reach(arg, txn,
          (struct step){.key = key, .why = why, .since = {NONE, NONE}});
}

// Visits the heads that wait for the current transaction's pieces.
static void reach_heads(struct cycles *c)
{
    const struct graph *g = c->g;
    const struct linear_op *op = graph_op(g, c->at);
    for (uint32_t a = op->first_act; a < op->first_act + op->act_count; a++) {
        uint32_t piece = g->piece_of[a];
        uint32_t w = piece != NONE ? g->pieces[piece].waiting : NONE;
        for (; w != NONE; w = g->waiting[w].next)
            reach(c, g->waiting[w].txn,
                  (struct step){
                      .key = g->acts[a].key,
                      .why = graph_writes(g, a) ? EDGE_REPLACED : EDGE_MISSED,
                      .since = {g->waiting[w].returned, g->waiting[w].called}});
    }
}

// Visits all transactions called after the current one returned.
static void reach_later(struct cycles *c)
{
    const struct graph *g = c->g;
    const struct linear_op *op = graph_op(g, c->at);
    if (op->outcome == LINEAR_MAYBE || op->ret == LINEAR_PENDING)
        return;
    while (c->late > 0 && g->calls[c->late - 1].at > op->ret)
        reach(c, g->calls[--c->late].txn,
              (struct step){.why = EDGE_TIME, .since = {NONE, NONE}});
}

// Finds a shortest cycle through c->start. Returns false if there is none.
static bool find_shortest(struct cycles *c)
{
    const struct graph *g = c->g;
    for (size_t i = 0; i < g->h->count; i++)
        c->steps[i].from = NONE;
    c->head = c->tail = 0;
    c->late = g->txn_count;
    c->at = c->start;
    do { // ends: each transaction is reached once
        graph_follow(g, c->at, reach_by_value, c);
        if (g->piece_of != NULL)
            reach_heads(c);
        reach_later(c);
        if (c->head == c->tail)
            return false;
        c->at = c->queue[c->head++];
    } while (c->at != c->start);
    c->length = 0;
    do { // ends: at the start
        c->at = c->steps[c->at].from;
        c->length++;
    } while (c->at != c->start);
    return true;
}

// Stores the cycle just found in *flaw, beginning with c->start.
static void keep(const struct cycles *c, struct flaw *flaw)
{
    *flaw = (struct flaw){.kind = FLAW_CYCLE, .count = c->length};
    uint32_t txn = c->start;
    for (size_t i = c->length; i-- > 0;) {
        const struct step *step = &c->steps[txn];
        txn = step->from;
        flaw->txns[i] = txn;
        flaw->edges[i].why = step->why;
        flaw->edges[i].key = step->key;
        memcpy(flaw->edges[i].since, step->since, sizeof step->since);
    }
    flaw->key = flaw->edges[0].key;
}

// --- Entry point -------------------------------------------------------------

void graph_find_cycle(struct graph *g)
{
    struct cycles c = {.g = g};
    c.steps = xcalloc(g->h->count, sizeof c.steps[0]);
    c.queue = xcalloc(g->h->count + 1, sizeof c.queue[0]);
    c.start = find_start(g);
    size_t best = SIZE_MAX;
    for (int i = 0; i < TRIES; i++) {
        if (find_shortest(&c) && c.length < best && c.length <= FLAW_TXNS) {
            best = c.length;
            keep(&c, g->flaw);
        }
        if (best <= 2)
            break;
        c.start = blocker_of(g, c.start);
    }
    if (best == SIZE_MAX)
        g->flaw->kind = FLAW_NO_ORDER;
    free(c.steps);
    free(c.queue);
}
