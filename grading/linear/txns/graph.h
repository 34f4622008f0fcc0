// graph.h - the dependency graph of transactions; private.
//
// A *version* is a value that a key held: either written by an access, whose
// index is its number, or initial, numbered `act_count` + key. Its readers come
// after its writer and before the access that replaced it. A blind write, which
// does not report what it replaced, is the *head* of a *piece*: a chain of
// versions that each replace the previous one. The pieces of a key cannot
// interleave, and the piece of the initial version comes first.
//
// The names of anomalies are from Adya ("Weak Consistency", 1999) and Elle
// (Kingsbury and Alvaro, VLDB 2020), which has to infer the order of versions.
#ifndef GRADING_LINEAR_TXNS_GRAPH_H
#define GRADING_LINEAR_TXNS_GRAPH_H

#include "grading/linear/txns/acts.h"
#include "grading/linear/txns/flaw.h"

enum {
    NONE = UINT32_MAX,   // no access, version, transaction or piece
    IS_OUT = UINT32_MAX, // in `waits`: already placed, or never took effect
};

// The edges of an access, or of a key's initial version.
struct link {
    uint32_t txn;     // index into the history's `ops`
    uint32_t found;   // the version that it read; NONE: unknown
    uint32_t after;   // the access that replaced this version
    uint32_t readers; // the first read-only access to this version
    uint32_t next;    // the next reader of the same version
};

struct moment {
    int64_t at;
    uint32_t txn;
};

struct piece {
    uint32_t key;
    uint32_t head;     // an access; NONE: the piece of the initial version
    uint32_t size;     // its members: accesses that read or wrote its versions
    bool shared;       // its members belong to several transactions
    uint32_t left;     // members not yet placed in the order
    uint32_t members;  // the first member; `member_next` links the rest
    uint32_t waiting;  // the first head that waits for this piece to end
    int64_t first_ret; // the earliest return of a member
    int64_t last_call; // the latest call of a member
    uint32_t returned; // the transactions of `first_ret` and `last_call`
    uint32_t called;
};

// A head that waits for a piece, because `returned` returned before `called`
// was called. Both are NONE for the piece of the initial version.
struct waiting {
    uint32_t txn;
    uint32_t next;
    uint32_t returned;
    uint32_t called;
};

// An entry of the undo log, for backtracking.
struct undo {
    uint32_t *at;
    uint32_t was;
};

struct graph {
    const struct linear_history *h;
    const struct linear_act *acts;
    size_t act_count;
    struct linear_act *own_acts; // owned; NULL if `acts` is the history's
    uint32_t *list_readers; // by key: the reader of its longest list; or NULL
    struct link *links;     // by version
    uint32_t *waits;        // by transaction: its unmet dependencies
    bool counted;           // `waits` already counts the dependencies on values
    uint32_t txn_count;     // transactions that took effect
    uint32_t *seen_by; // by transaction of unknown outcome that took effect: a
                       // transaction that read one of its writes
    struct flaw *flaw;

    struct moment *calls; // of transactions that took effect, by time
    struct moment *rets;
    uint32_t ret_count;
    uint32_t next_call; // earlier `calls` no longer wait for any return
    uint32_t next_ret;  // earlier `rets` belong to placed transactions

    uint32_t *order; // transactions; the first `done` are placed, and the
    uint32_t done;   // rest up to `ready` have no unmet dependencies
    uint32_t ready;

    // NULL unless there are heads.
    struct piece *pieces;
    size_t piece_count;
    size_t piece_room;
    uint32_t *piece_of;    // by access; NONE if its key has no heads
    uint32_t *member_next; // by access
    struct waiting *waiting;
    size_t waiting_count;
    size_t waiting_room;

    bool logs_undo; // changes are recorded in `undo`
    struct undo *undo;
    size_t undo_count;
    size_t undo_room;
};

static inline bool graph_is_first(const struct graph *g, uint32_t version)
{
    return version >= g->act_count; // the key's initial version
}

static inline const struct linear_op *graph_op(const struct graph *g,
                                               uint32_t txn)
{
    return &g->h->ops[txn];
}

// Prefetches a transaction and an access, if they exist. Always inline: gcc
// drops calls to a function that does nothing else.
__attribute__((always_inline)) static inline void
graph_prefetch(const struct graph *g, size_t txn, size_t act)
{
    if (txn < g->h->count)
        __builtin_prefetch(&g->h->ops[txn].first_act);
    if (act < g->act_count) {
        __builtin_prefetch(&g->acts[act]);
        __builtin_prefetch(&g->links[act]);
    }
}

// Whether the access changes its key, assuming that its transaction ran.
static inline bool graph_writes(const struct graph *g, uint32_t act)
{
    return g->acts[act].writes &&
           graph_op(g, g->links[act].txn)->outcome != LINEAR_NO;
}

// graph_set assigns to *at, and logs the old value if a search may backtrack.
void graph_remember(struct graph *g, uint32_t *at);
static inline void graph_set(struct graph *g, uint32_t *at, uint32_t value)
{
    if (g->logs_undo)
        graph_remember(g, at);
    *at = value;
}

// graph_follow calls `to` for each transaction that must come after `txn`
// because of a value that both read or wrote.
typedef void graph_visitor(void *arg, uint32_t txn, enum edge_why why,
                           uint32_t key);
static inline void graph_visit(const struct graph *g, uint32_t txn,
                               uint32_t act, enum edge_why why,
                               graph_visitor *to, void *arg)
{
    if (g->links[act].txn != txn) // ignore edges within one transaction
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

// elle.c: converts Elle's accesses to the form of txns.h. On a violation, sets
// *g->flaw and returns false.
bool graph_read_elle(struct graph *g);

// writers.c: links each read to its write, or sets *g->flaw and returns false.
bool graph_link(struct graph *g);

// pieces.c: builds the pieces and orders them by real time. Returns true if
// their order may still be open, so that graph_search() is needed.
bool graph_find_pieces(struct graph *g);

// sort.c: a topological sort. graph_begin counts the dependencies of every
// transaction that took effect, and leaves all of them unplaced.
void graph_begin(struct graph *g);
// Places order[done], the next transaction without unmet dependencies.
void graph_place(struct graph *g);
// Places as many as possible. Returns false if a cycle blocks the rest.
bool graph_sort(struct graph *g);

// search.c: sorts, searching for an order of the pieces. On failure returns
// false and sets *g->flaw; with `once`, never backtracks or sets a flaw.
bool graph_search(struct graph *g, const struct linear_options *o, bool once);

// cycle.c: stores a short cycle of unplaced transactions in *g->flaw.
void graph_find_cycle(struct graph *g);

#endif
