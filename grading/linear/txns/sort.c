// sort.c - sorts transactions topologically (Kahn, 1962): see graph.h.
//
// Real time needs no explicit edges. Each transaction has one extra dependency,
// its *turn*, which is met when no unplaced transaction returned before its
// call.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/big.h"
#include "grading/linear/txns/graph.h"

enum {
    MOVES = 64, // average moves per element before switching to qsort
    AHEAD =
        128, // transactions to prefetch ahead; most are placed in file order
    ACTS_AHEAD = 4096, // accesses ahead; most values are replaced by then
};

void graph_remember(struct graph *g, uint32_t *at)
{
    if (g->undo_count == g->undo_room) {
        size_t room = 2 * g->undo_room + 1024;
        g->undo = big_grow(g->undo, g->undo_count, room, sizeof g->undo[0]);
        g->undo_room = room;
    }
    g->undo[g->undo_count++] = (struct undo){at, *at};
}

static inline void release(struct graph *g, uint32_t txn)
{
    graph_set(g, &g->waits[txn], g->waits[txn] - 1);
    if (g->waits[txn] > 0)
        return;
    graph_set(g, &g->order[g->ready], txn);
    graph_set(g, &g->ready, g->ready + 1);
}

// --- Moments -----------------------------------------------------------------

static int by_time(const void *a, const void *b)
{
    const struct moment *x = a;
    const struct moment *y = b;
    return (x->at > y->at) - (x->at < y->at);
}

// Insertion sort, with a fallback: the moments are usually almost in order.
static void sort_moments(struct moment *at, size_t count)
{
    size_t moves = 0;
    for (size_t i = 1; i < count && moves <= MOVES * count; i++) {
        struct moment one = at[i];
        size_t to = i;
        for (; to > 0 && at[to - 1].at > one.at && moves <= MOVES * count;
             to--, moves++)
            at[to] = at[to - 1];
        at[to] = one;
    }
    if (moves > MOVES * count)
        qsort(at, count, sizeof at[0], by_time);
}

static void find_moments(struct graph *g)
{
    g->calls = big_alloc(g->txn_count + 1, sizeof g->calls[0]);
    g->rets = big_alloc(g->txn_count + 1, sizeof g->rets[0]);
    uint32_t calls = 0;
    for (uint32_t t = 0; t < g->h->count; t++) {
        const struct linear_op *op = graph_op(g, t);
        if (g->waits[t] == IS_OUT)
            continue;
        g->calls[calls++] = (struct moment){op->call, t};
        if (op->outcome != LINEAR_MAYBE && op->ret != LINEAR_PENDING)
            g->rets[g->ret_count++] = (struct moment){op->ret, t};
    }
    sort_moments(g->calls, calls);
    sort_moments(g->rets, g->ret_count);
}

// Releases the transactions whose turn has come.
static void pass_time(struct graph *g)
{
    while (g->next_ret < g->ret_count &&
           g->waits[g->rets[g->next_ret].txn] == IS_OUT)
        graph_set(g, &g->next_ret, g->next_ret + 1);
    int64_t until =
        g->next_ret < g->ret_count ? g->rets[g->next_ret].at : INT64_MAX;
    while (g->next_call < g->txn_count && g->calls[g->next_call].at <= until) {
        uint32_t txn = g->calls[g->next_call].txn;
        graph_set(g, &g->next_call, g->next_call + 1);
        release(g, txn);
    }
}

// --- Dependencies ------------------------------------------------------------

static void count_wait(void *arg, uint32_t txn, enum edge_why,
                       [[maybe_unused]] uint32_t key)
{
    struct graph *g = arg;
    g->waits[txn]++;
}

void graph_begin(struct graph *g)
{
    if (g->calls == NULL)
        find_moments(g);
    g->done = g->ready = g->next_call = g->next_ret = 0;
    for (uint32_t i = 0; i < g->txn_count && !g->counted; i++)
        g->waits[g->calls[i].txn] = 0;
    for (uint32_t i = 0; i < g->txn_count && !g->counted; i++)
        graph_follow(g, g->calls[i].txn, count_wait, g);
    g->counted = false;
    for (uint32_t i = 0; i < g->txn_count; i++)
        g->waits[g->calls[i].txn]++; // for its turn
    for (uint32_t i = 0; i < g->piece_count; i++)
        g->pieces[i].left = g->pieces[i].size;
    for (size_t i = 0; i < g->waiting_count; i++)
        g->waits[g->waiting[i].txn]++;
    pass_time(g);
}

static inline void follow(void *arg, uint32_t txn, enum edge_why,
                          [[maybe_unused]] uint32_t key)
{
    release(arg, txn);
}

// Counts the access as placed; the last one releases the piece's waiting heads.
static void leave_piece(struct graph *g, uint32_t act)
{
    uint32_t piece = g->piece_of[act];
    if (piece == NONE)
        return;
    struct piece *p = &g->pieces[piece];
    graph_set(g, &p->left, p->left - 1);
    if (p->left > 0)
        return;
    for (uint32_t w = p->waiting; w != NONE; w = g->waiting[w].next)
        release(g, g->waiting[w].txn);
}

void graph_place(struct graph *g)
{
    uint32_t txn = g->order[g->done];
    graph_set(g, &g->done, g->done + 1);
    graph_set(g, &g->waits[txn], IS_OUT);
    graph_follow(g, txn, follow, g);
    const struct linear_op *op = graph_op(g, txn);
    for (uint32_t i = 0; i < op->act_count; i++)
        graph_prefetch(g, txn + AHEAD, op->first_act + i + ACTS_AHEAD);
    for (uint32_t i = 0; i < op->act_count && g->piece_of != NULL; i++)
        leave_piece(g, op->first_act + i);
    pass_time(g);
}

bool graph_sort(struct graph *g)
{
    while (g->done < g->ready)
        graph_place(g);
    return g->done == g->txn_count;
}
