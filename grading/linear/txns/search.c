// search.c - a backtracking search for when the order of pieces is open: see
// graph.h.
//
// Transactions are placed one by one, as in sort.c. A head must wait while
// another piece of its key is in progress. It is placed at once if that rules
// out no order: its piece is that transaction alone, or real time makes it the
// next of its key. Otherwise the search tries each candidate in turn.
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/linear/key.h"
#include "grading/linear/txns/graph.h"

enum {
    ASK_CLOCK = 256, // backtracking steps between checks of the clock
};

struct choice {
    size_t undo_count; // the undo log's length when the choice was made
    uint32_t tried;    // candidates tried so far
};

struct search {
    struct graph *g;
    uint32_t *begun;  // by key: the piece that began last, or NONE
    uint32_t *sorted; // pieces by key, and by the last call of a member
    uint32_t *first;  // by key: an index in `sorted`, at or before the key's
                      // first piece that has not begun
    struct choice *choices;
    size_t count;
    size_t room;
    uint64_t steps_back;
};

enum turn {
    TURN_NO,     // another piece must end first
    TURN_CHOICE, // another piece could go first
    TURN_YES,
};

static bool has_begun(const struct graph *g, uint32_t piece)
{
    uint32_t head = g->pieces[piece].head;
    return head == NONE || g->waits[g->links[head].txn] == IS_OUT;
}

// Whether real time puts this piece before all other pieces of its key that
// have not begun.
static bool comes_first(const struct search *s, uint32_t piece)
{
    struct graph *g = s->g;
    uint32_t key = g->pieces[piece].key;
    uint32_t at = s->first[key];
    while (at < g->piece_count && g->pieces[s->sorted[at]].key == key &&
           has_begun(g, s->sorted[at]))
        at++;
    graph_set(g, &s->first[key], at);
    while (at < g->piece_count && g->pieces[s->sorted[at]].key == key &&
           (s->sorted[at] == piece || has_begun(g, s->sorted[at])))
        at++;
    return at == g->piece_count || g->pieces[s->sorted[at]].key != key ||
           g->pieces[piece].first_ret < g->pieces[s->sorted[at]].last_call;
}

static enum turn turn_of(const struct search *s, uint32_t txn)
{
    const struct graph *g = s->g;
    const struct linear_op *op = graph_op(g, txn);
    enum turn turn = TURN_YES;
    for (uint32_t a = op->first_act; a < op->first_act + op->act_count; a++) {
        uint32_t piece = g->piece_of[a];
        if (piece == NONE || g->pieces[piece].head != a)
            continue;
        uint32_t begun = s->begun[g->pieces[piece].key];
        if (begun != NONE && g->pieces[begun].left > 0)
            return TURN_NO;
        if (g->pieces[piece].shared && !comes_first(s, piece))
            turn = TURN_CHOICE;
    }
    return turn;
}

// Places order[at], which has no unmet dependencies.
static void place(struct search *s, uint32_t at)
{
    struct graph *g = s->g;
    uint32_t txn = g->order[at];
    const struct linear_op *op = graph_op(g, txn);
    for (uint32_t a = op->first_act; a < op->first_act + op->act_count; a++) {
        uint32_t piece = g->piece_of[a];
        if (piece == NONE || g->pieces[piece].head != a)
            continue;
        graph_set(g, &s->begun[g->pieces[piece].key], piece);
    }
    graph_set(g, &g->order[at], g->order[g->done]);
    graph_set(g, &g->order[g->done], txn);
    graph_place(g);
}

// Places every transaction whose placement rules out no order.
static void place_safe(struct search *s)
{
    struct graph *g = s->g;
    for (uint32_t at = g->done; at < g->ready;) { // ends: each is placed once
        bool safe = turn_of(s, g->order[at]) == TURN_YES;
        if (safe)
            place(s, at);
        at = safe ? g->done : at + 1;
    }
}

// The earliest return of a member of any of the transaction's pieces.
static int64_t deadline_of(const struct graph *g, uint32_t txn)
{
    const struct linear_op *op = graph_op(g, txn);
    int64_t first = INT64_MAX;
    for (uint32_t a = op->first_act; a < op->first_act + op->act_count; a++)
        if (g->piece_of[a] != NONE &&
            g->pieces[g->piece_of[a]].first_ret < first)
            first = g->pieces[g->piece_of[a]].first_ret;
    return first;
}

// Whether candidate `a` should be tried before `b`.
static bool is_sooner(const struct graph *g, uint32_t a, uint32_t b)
{
    int64_t x = deadline_of(g, a);
    int64_t y = deadline_of(g, b);
    return x != y ? x < y : a < b;
}

// Returns the index in `order` of the next candidate after the first `tried`,
// or NONE if there are no more.
static uint32_t candidate(const struct search *s, uint32_t tried)
{
    const struct graph *g = s->g;
    for (uint32_t at = g->done; at < g->ready; at++) {
        uint32_t before = 0;
        if (turn_of(s, g->order[at]) != TURN_CHOICE)
            continue;
        for (uint32_t i = g->done; i < g->ready; i++)
            before += turn_of(s, g->order[i]) == TURN_CHOICE &&
                      is_sooner(g, g->order[i], g->order[at]);
        if (before == tried)
            return at;
    }
    return NONE;
}

static void go_back(struct search *s)
{
    struct graph *g = s->g;
    while (g->undo_count > s->choices[s->count - 1].undo_count) {
        const struct undo *undo = &g->undo[--g->undo_count];
        *undo->at = undo->was;
    }
    s->steps_back++;
}

static void begin_choice(struct search *s)
{
    if (s->count == s->room) {
        s->room = 2 * s->room + 64;
        s->choices = xrealloc(s->choices, s->room * sizeof s->choices[0]);
    }
    s->g->logs_undo = true;
    s->choices[s->count++] = (struct choice){.undo_count = s->g->undo_count};
}

// Backtracks to an untried candidate and places it. False if none is left.
static bool choose(struct search *s)
{
    while (s->count > 0) { // ends: each iteration pops a choice
        struct choice *c = &s->choices[s->count - 1];
        uint32_t at = candidate(s, c->tried);
        if (at != NONE) {
            c->tried++;
            place(s, at);
            return true;
        }
        if (--s->count > 0)
            go_back(s);
    }
    return false;
}

static bool is_over(const struct search *s, const struct linear_options *o,
                    int64_t deadline_ms)
{
    return s->steps_back > o->max_configs ||
           (s->steps_back % ASK_CLOCK == 0 && clock_now_ms() > deadline_ms);
}

static enum flaw_kind search(struct search *s, const struct linear_options *o)
{
    struct graph *g = s->g;
    int64_t deadline_ms = clock_now_ms() + (int64_t)o->max_ms;
    for (;;) { // ends: after all choices, or the limit
        place_safe(s);
        if (g->done == g->txn_count)
            return FLAW_NONE;
        if (candidate(s, 0) != NONE)
            begin_choice(s);
        else if (s->count > 0)
            go_back(s);
        if (!choose(s))
            return FLAW_NO_ORDER;
        if (is_over(s, o, deadline_ms))
            return FLAW_LIMIT;
    }
}

static int by_last_call(const void *a, const void *b, void *graph)
{
    const struct graph *g = graph;
    const struct piece *x = &g->pieces[*(const uint32_t *)a];
    const struct piece *y = &g->pieces[*(const uint32_t *)b];
    if (x->key != y->key)
        return x->key < y->key ? -1 : 1;
    return (x->last_call > y->last_call) - (x->last_call < y->last_call);
}

static void sort_pieces(struct search *s)
{
    struct graph *g = s->g;
    size_t keys = g->h->keys.count;
    s->begun = xcalloc(keys, sizeof s->begun[0]);
    s->first = xcalloc(keys, sizeof s->first[0]);
    s->sorted = xcalloc(g->piece_count, sizeof s->sorted[0]);
    for (size_t i = 0; i < keys; i++)
        s->begun[i] = NONE;
    for (uint32_t i = 0; i < g->piece_count; i++) {
        s->sorted[i] = i;
        if (g->pieces[i].head == NONE)
            s->begun[g->pieces[i].key] = i;
    }
    qsort_r(s->sorted, g->piece_count, sizeof s->sorted[0], by_last_call, g);
    for (uint32_t i = (uint32_t)g->piece_count; i-- > 0;)
        s->first[g->pieces[s->sorted[i]].key] = i;
}

bool graph_search(struct graph *g, const struct linear_options *o, bool once)
{
    struct search s = {.g = g};
    sort_pieces(&s);
    graph_begin(g);
    struct linear_options options = key_options(o);
    options.max_configs = once ? 0 : options.max_configs;
    enum flaw_kind kind = search(&s, &options);
    g->flaw->kind = once ? FLAW_NONE : kind;
    g->logs_undo = false;
    g->undo_count = 0;
    free(s.choices);
    free(s.sorted);
    free(s.first);
    free(s.begun);
    return kind == FLAW_NONE;
}
