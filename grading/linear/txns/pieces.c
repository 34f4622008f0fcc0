// pieces.c - orders the versions of keys that have blind writes: see graph.h.
//
// If a member of one piece returned before a member of another was called, the
// whole first piece precedes the second.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/big.h"
#include "grading/linear/txns/graph.h"

enum {
    NEAR = 64, // how many earlier pieces to compare each piece with
    EDGES = 4, // the most edges to add for each piece
};

// --- Members -----------------------------------------------------------------

static void add_member(struct graph *g, uint32_t piece, uint32_t act)
{
    struct piece *p = &g->pieces[piece];
    uint32_t txn = g->links[act].txn;
    const struct linear_op *op = graph_op(g, txn);
    g->piece_of[act] = piece;
    g->member_next[act] = p->members;
    p->members = act;
    p->size++;
    p->shared = p->head == NONE || p->shared || txn != g->links[p->head].txn;
    if (op->outcome != LINEAR_MAYBE && op->ret < p->first_ret) {
        p->first_ret = op->ret;
        p->returned = txn;
    }
    if (op->call > p->last_call || p->called == NONE) {
        p->last_call = op->call;
        p->called = txn;
    }
}

// Builds the piece of all versions that follow from `head`.
static uint32_t add_piece(struct graph *g, uint32_t key, uint32_t head)
{
    if (g->piece_count == g->piece_room) {
        size_t room = 2 * g->piece_room + 64;
        g->pieces =
            big_grow(g->pieces, g->piece_count, room, sizeof *g->pieces);
        g->piece_room = room;
    }
    uint32_t piece = (uint32_t)g->piece_count++;
    g->pieces[piece] = (struct piece){.key = key,
                                      .head = head,
                                      .members = NONE,
                                      .waiting = NONE,
                                      .first_ret = INT64_MAX,
                                      .last_call = INT64_MIN,
                                      .returned = NONE,
                                      .called = NONE};
    uint32_t version = head != NONE ? head : (uint32_t)g->act_count + key;
    if (head != NONE)
        add_member(g, piece, head);
    while (version != NONE) { // ends: each version has at most one predecessor
        for (uint32_t r = g->links[version].readers; r != NONE;
             r = g->links[r].next)
            add_member(g, piece, r);
        version = g->links[version].after;
        if (version != NONE)
            add_member(g, piece, version);
    }
    return piece;
}

// --- Ordering pieces ---------------------------------------------------------

static void wait_for(struct graph *g, uint32_t piece, uint32_t other)
{
    struct piece *p = &g->pieces[piece];
    const struct piece *to = &g->pieces[other];
    if (p->size == 0)
        return;
    if (g->waiting_count == g->waiting_room) {
        size_t room = 2 * g->waiting_room + 64;
        g->waiting =
            big_grow(g->waiting, g->waiting_count, room, sizeof *g->waiting);
        g->waiting_room = room;
    }
    bool timed = p->head != NONE;
    g->waiting[g->waiting_count] =
        (struct waiting){.txn = g->links[to->head].txn,
                         .next = p->waiting,
                         .returned = timed ? p->returned : NONE,
                         .called = timed ? to->called : NONE};
    p->waiting = (uint32_t)g->waiting_count++;
}

static bool is_before(const struct piece *a, const struct piece *b)
{
    return a->first_ret < b->last_call;
}

// Whether a member of `a` returned even before the head of `b` was called.
static bool is_well_before(const struct graph *g, const struct piece *a,
                           const struct piece *b)
{
    return a->first_ret < graph_op(g, g->links[b->head].txn)->call;
}

static int by_first_ret(const void *a, const void *b, void *graph)
{
    const struct graph *g = graph;
    const struct piece *x = &g->pieces[*(const uint32_t *)a];
    const struct piece *y = &g->pieces[*(const uint32_t *)b];
    if (x->first_ret != y->first_ret)
        return x->first_ret < y->first_ret ? -1 : 1;
    return (x->head > y->head) - (x->head < y->head);
}

// Takes a key's pieces, sorted by first return, and makes each wait for a few
// close predecessors; transitivity implies most other edges. If two pieces each
// precede the other, one of the two edges is enough to form a cycle.
static void order_pieces(struct graph *g, const uint32_t *pieces, size_t count)
{
    for (size_t i = 1; i < count; i++) {
        size_t edges = 0;
        for (size_t k = i; k > 0 && i - k < NEAR && edges < EDGES; k--) {
            const struct piece *a = &g->pieces[pieces[k - 1]];
            const struct piece *b = &g->pieces[pieces[i]];
            bool back = is_before(b, a) &&
                        (!is_before(a, b) ||
                         (is_well_before(g, b, a) && !is_well_before(g, a, b)));
            if (back)
                wait_for(g, pieces[i], pieces[k - 1]);
            else if (is_before(a, b))
                wait_for(g, pieces[k - 1], pieces[i]);
            edges += back || is_before(a, b);
        }
    }
}

// --- Entry point -------------------------------------------------------------

static bool is_head(const struct graph *g, uint32_t act)
{
    return g->links[act].found == NONE &&
           g->waits[g->links[act].txn] != IS_OUT && graph_writes(g, act);
}

static int by_key(const void *a, const void *b, void *graph)
{
    const struct graph *g = graph;
    uint32_t x = g->acts[*(const uint32_t *)a].key;
    uint32_t y = g->acts[*(const uint32_t *)b].key;
    if (x != y)
        return x < y ? -1 : 1;
    uint32_t first = *(const uint32_t *)a;
    uint32_t second = *(const uint32_t *)b;
    return (first > second) - (first < second);
}

static uint32_t *find_heads(const struct graph *g, size_t *count)
{
    *count = 0;
    for (uint32_t a = 0; a < g->act_count; a++)
        *count += is_head(g, a);
    if (*count == 0)
        return NULL;
    uint32_t *heads = xcalloc(*count, sizeof heads[0]);
    size_t at = 0;
    for (uint32_t a = 0; a < g->act_count; a++)
        if (is_head(g, a))
            heads[at++] = a;
    qsort_r(heads, *count, sizeof heads[0], by_key, (void *)g);
    return heads;
}

// Builds the pieces of one key, and overwrites `heads` with their numbers.
// Returns true if their order may still be open.
static bool add_key(struct graph *g, uint32_t *heads, size_t count)
{
    uint32_t key = g->acts[heads[0]].key;
    uint32_t first = add_piece(g, key, NONE);
    bool shared = false;
    for (size_t i = 0; i < count; i++) {
        heads[i] = add_piece(g, key, heads[i]);
        shared = shared || g->pieces[heads[i]].shared;
        wait_for(g, first, heads[i]);
    }
    if (count < 2 || !shared)
        return false;
    qsort_r(heads, count, sizeof heads[0], by_first_ret, g);
    order_pieces(g, heads, count);
    return true;
}

bool graph_find_pieces(struct graph *g)
{
    size_t count;
    uint32_t *heads = find_heads(g, &count);
    if (heads == NULL)
        return false;
    g->piece_of = big_alloc(g->act_count, sizeof g->piece_of[0]);
    memset(g->piece_of, 0xff, g->act_count * sizeof g->piece_of[0]); // NONE
    g->member_next = big_alloc(g->act_count, sizeof g->member_next[0]);
    bool open = false;
    for (size_t from = 0, to; from < count; from = to) {
        uint32_t key = g->acts[heads[from]].key;
        for (to = from; to < count && g->acts[heads[to]].key == key;)
            to++;
        open = add_key(g, heads + from, to - from) || open;
    }
    free(heads);
    return open;
}
