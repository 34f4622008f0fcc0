// graph.h - which transaction must come before which; private.
//
// A *version* is what a key held at a time: what an act has written, or what
// was there at the beginning. Its number is that of the act, or `act_count` +
// the key's. Who found it comes after its writer and before the act that
// replaced it. Where a write does not say what it replaced, it is the *head* of
// a piece of the key's versions. Each piece happens without another one of its
// key in between, and that from the beginning is the first.
//
// The names of what is wrong are Adya's ("Weak Consistency", 1999) and those of
// Elle (Kingsbury and Alvaro, VLDB 2020), which has to guess what replaced
// what.
#ifndef GRADING_LINEAR_TXNS_GRAPH_H
#define GRADING_LINEAR_TXNS_GRAPH_H

#include "grading/linear/txns/acts.h"
#include "grading/linear/txns/flaw.h"

enum {
    NONE = UINT32_MAX,   // no act, no version, no transaction, no piece
    IS_OUT = UINT32_MAX, // in `waits`: it has its place, or has not happened
};

// Of an act, and of what was there at the beginning.
struct link {
    uint32_t txn;     // index into the history's `ops`
    uint32_t found;   // the version; NONE: the act does not say
    uint32_t after;   // of the version: the act that replaced it
    uint32_t readers; // of the version: one that found it and left it there
    uint32_t next;    // of such a reader: the next one
};

struct moment {
    int64_t at;
    uint32_t txn;
};

struct piece {
    uint32_t key;
    uint32_t head;     // an act; NONE: the piece is from the beginning
    uint32_t size;     // acts that found or wrote its versions
    bool shared;       // by several transactions
    uint32_t left;     // those that have no place in the order so far
    uint32_t members;  // one of them; `member_next` has the others
    uint32_t waiting;  // a head that must wait for all of them
    int64_t first_ret; // of its members
    int64_t last_call; // of its members
    uint32_t returned; // the transactions that these are of
    uint32_t called;
};

// A head that waits for a piece, and why: `returned` had returned before
// `called` was called. NONE: the piece is from the beginning.
struct waiting {
    uint32_t txn;
    uint32_t next;
    uint32_t returned;
    uint32_t called;
};

// What a number was: to go back, where a search has to.
struct undo {
    uint32_t *at;
    uint32_t was;
};

struct graph {
    const struct linear_history *h;
    const struct linear_act *acts;
    size_t act_count;
    struct linear_act *own_acts; // NULL: they are the history's
    uint32_t *list_readers; // by key: the reader of its longest list; or NULL
    struct link *links;     // by version
    uint32_t *waits;        // by transaction: for how many things it must wait
    bool counted;           // as far as values say so
    uint32_t txn_count;     // that have happened
    uint32_t *seen_by; // by transaction of unknown outcome that has happened:
                       // one that found a value of it
    struct flaw *flaw;

    struct moment *calls; // of those that have happened, sorted
    struct moment *rets;
    uint32_t ret_count;
    uint32_t next_call; // those before it wait for no return any more
    uint32_t next_ret;  // those before it have their place

    uint32_t *order; // transactions: `done` have their place, and those from
    uint32_t done;   // there up to `ready` wait for nothing
    uint32_t ready;

    // Only if there are heads; else NULL.
    struct piece *pieces;
    size_t piece_count;
    size_t piece_room;
    uint32_t *piece_of;    // by act; NONE: of a key without heads
    uint32_t *member_next; // by act
    struct waiting *waiting;
    size_t waiting_count;
    size_t waiting_room;

    bool going_back; // what changes is remembered
    struct undo *undo;
    size_t undo_count;
    size_t undo_room;
};

static inline bool graph_is_first(const struct graph *g, uint32_t version)
{
    return version >= g->act_count; // what was there at the beginning
}

static inline const struct linear_op *graph_op(const struct graph *g,
                                               uint32_t txn)
{
    return &g->h->ops[txn];
}

// Fetches a transaction and an act from memory, if they exist. Always inline:
// gcc drops calls of a function that does nothing else.
__attribute__((always_inline)) static inline void
graph_expect(const struct graph *g, size_t txn, size_t act)
{
    if (txn < g->h->count)
        __builtin_prefetch(&g->h->ops[txn].first_act);
    if (act < g->act_count) {
        __builtin_prefetch(&g->acts[act]);
        __builtin_prefetch(&g->links[act]);
    }
}

// Whether the act has changed its key, if its transaction has happened.
static inline bool graph_writes(const struct graph *g, uint32_t act)
{
    return g->acts[act].writes &&
           graph_op(g, g->links[act].txn)->outcome != LINEAR_NO;
}

// *at becomes `value`; a search can go back to what it was.
void graph_remember(struct graph *g, uint32_t *at);
static inline void graph_set(struct graph *g, uint32_t *at, uint32_t value)
{
    if (g->going_back)
        graph_remember(g, at);
    *at = value;
}

// Calls `to` for each transaction that must come after `txn` because of a value
// that both have found or written.
typedef void graph_visitor(void *arg, uint32_t txn, enum edge_why why,
                           uint32_t key);
static inline void graph_visit(const struct graph *g, uint32_t txn,
                               uint32_t act, enum edge_why why,
                               graph_visitor *to, void *arg)
{
    if (g->links[act].txn != txn) // it may come to a key several times
        to(arg, g->links[act].txn, why, g->acts[act].key);
}
static inline void graph_follow(const struct graph *g, uint32_t txn,
                                graph_visitor *to, void *arg)
{
    const struct linear_op *op = graph_op(g, txn);
    for (uint32_t a = op->first_act; a < op->first_act + op->act_count; a++) {
        const struct link *link = &g->links[a];
        if (!g->acts[a].writes || op->outcome == LINEAR_NO) {
            if (link->found != NONE && g->links[link->found].after != NONE)
                graph_visit(g, txn, g->links[link->found].after, EDGE_MISSED,
                            to, arg);
            continue;
        }
        if (link->after != NONE)
            graph_visit(g, txn, link->after, EDGE_REPLACED, to, arg);
        for (uint32_t r = link->readers; r != NONE; r = g->links[r].next)
            graph_visit(g, txn, r, EDGE_SAW, to, arg);
    }
}

// elle.c: acts as the others expect them, from those that Elle has. False:
// *g->flaw says what is wrong.
bool graph_read_elle(struct graph *g);

// writers.c: who wrote what was found. False: *g->flaw says what is wrong.
bool graph_link(struct graph *g);

// pieces.c: the pieces of keys that have heads, and what is known of their
// order. True: that is not all of it, and graph_search() has to follow.
bool graph_find_pieces(struct graph *g);

// sort.c: an order in which nothing waits for what comes later.
// Sets what the transactions wait for; all have happened, and none has a place.
void graph_begin(struct graph *g);
// The next of those that wait for nothing, order[done], gets its place.
void graph_place(struct graph *g);
// All that can have one. False: some cannot, as they wait for each other.
bool graph_sort(struct graph *g);

// search.c: the same where the order of pieces is open. False: *g->flaw; or, if
// it tries `once`, that the first choices have not led to an order.
bool graph_search(struct graph *g, const struct linear_options *o, bool once);

// cycle.c: of those that wait for each other a short cycle, in *g->flaw.
void graph_find_cycle(struct graph *g);

#endif
