// writers.c - links each read to the write that it saw: see graph.h.
//
// A table indexes all writes by key and value. Transactions with a known
// outcome are traced first. One of unknown outcome took effect if a traced
// transaction read its write. Otherwise it can be ignored: a later access to
// its keys would have seen its values.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/big.h"
#include "grading/linear/txns/graph.h"
#include "grading/linear/txns/table.h"

enum {
    AHEAD = 16,  // how many accesses ahead to prefetch
    LATER = 256, // most writers are in the table this many accesses later
};

struct writers {
    struct graph *g;
    struct table table;  // writes that may have happened
    struct table failed; // writes that certainly did not; built on demand
    size_t queued; // g->order queues the unknown outcomes that took effect
    size_t traced;
    // By access: the writer of the value it read; NONE: look it up in `table`.
    uint32_t *sources;
    // With begins_any, by key: 1 + the first access that read a value that no
    // transaction wrote. That value is taken as the key's initial value.
    uint32_t *beginnings;
};

static bool wrong(const struct writers *w, enum flaw_kind kind, uint32_t act,
                  uint32_t other)
{
    const struct linear_act *a = &w->g->acts[act];
    struct flaw *flaw = w->g->flaw;
    bool found = kind != FLAW_REPEATED;
    *flaw = (struct flaw){.kind = kind,
                          .key = a->key,
                          .value = found ? a->found : a->written,
                          .absent = found && a->seen == LINEAR_SAW_ABSENT};
    flaw->txns[flaw->count++] = w->g->links[act].txn;
    if (other != NONE)
        flaw->txns[flaw->count++] = w->g->links[other].txn;
    if (!found || kind == FLAW_LOST || !a->in_list || !a->writes)
        return false;
    // An append reads nothing: cite the list read that showed its predecessor.
    if (kind == FLAW_OWN) {
        flaw->kind = FLAW_SWAPPED;
        flaw->txns[flaw->count++] = flaw->txns[0];
    }
    flaw->txns[0] = w->g->list_readers[a->key];
    return false;
}

// --- Writes ------------------------------------------------------------------

static bool is_written(const struct graph *g, uint32_t act)
{
    return graph_writes(g, act) &&
           graph_op(g, g->links[act].txn)->outcome != LINEAR_FAILED;
}

// Cache misses dominate, so one pipelined pass does all work on an access's
// text: hash it, insert it AHEAD accesses later, and look it up LATER later.
static bool add_writes(struct writers *w)
{
    const struct graph *g = w->g;
    const struct linear_act *acts = g->acts;
    const size_t count = g->act_count;
    uint32_t written[AHEAD] = {}; // hashes
    uint32_t found[LATER] = {};
    table_init(&w->table, acts, count);
    w->sources = big_alloc(count + 1, sizeof w->sources[0]);
    for (uint32_t a = 0; a < count + LATER; a++) {
        uint32_t b = a - AHEAD;
        uint32_t other =
            a >= AHEAD && b < count && is_written(g, b)
                ? table_add_hashed(&w->table, b, written[b % AHEAD])
                : NONE;
        if (other != NONE)
            return wrong(w, FLAW_REPEATED, b, other);
        b = a - LATER;
        if (a >= LATER && acts[b].seen == LINEAR_SAW_VALUE)
            w->sources[b] = table_find_hashed(&w->table, acts[b].key,
                                              acts[b].found, found[b % LATER]);
        if (a + 4 * AHEAD < count) {
            __builtin_prefetch(&acts[a + 4 * AHEAD]);
            __builtin_prefetch(acts[a + AHEAD].found.data);
            __builtin_prefetch(graph_op(g, g->links[a].txn));
        }
        if (a < count && acts[a].writes)
            written[a % AHEAD] =
                table_prefetch(&w->table, acts[a].key, acts[a].written);
        if (a < count && acts[a].seen == LINEAR_SAW_VALUE)
            found[a % LATER] =
                table_prefetch(&w->table, acts[a].key, acts[a].found);
    }
    return true;
}

// --- Reads -------------------------------------------------------------------

// Reports a read of a value that no successful write produced. Returns false.
static bool miss(struct writers *w, uint32_t act)
{
    const struct graph *g = w->g;
    const struct linear_act *a = &g->acts[act];
    if (w->failed.slots == NULL) {
        table_init(&w->failed, g->acts, g->act_count);
        for (uint32_t i = 0; i < g->act_count; i++)
            if (g->acts[i].writes && !is_written(g, i))
                table_add(&w->failed, i);
    }
    uint32_t writer = a->seen == LINEAR_SAW_VALUE
                          ? table_find(&w->failed, a->key, a->found)
                          : NONE;
    if (writer != NONE)
        return wrong(w, FLAW_ABORTED, act, writer);
    if (w->beginnings != NULL && !a->in_list)
        return wrong(w, FLAW_BEGINS, act, w->beginnings[a->key] - 1);
    return wrong(w, FLAW_NOWHERE, act, NONE);
}

// Whether the value read, which no transaction wrote, is the key's initial one.
static bool is_beginning(struct writers *w, const struct linear_act *act)
{
    const struct linear_history *h = w->g->h;
    bool absent = act->seen == LINEAR_SAW_ABSENT;
    if (w->beginnings == NULL || act->in_list) // lists begin empty
        return absent ? h->begins_absent
                      : !h->begins_absent && slice_equal(act->found, h->init);
    if (w->beginnings[act->key] == 0)
        w->beginnings[act->key] = (uint32_t)(act - w->g->acts) + 1;
    const struct linear_act *first = &w->g->acts[w->beginnings[act->key] - 1];
    return act->seen == first->seen &&
           (absent || slice_equal(act->found, first->found));
}

// Returns the version that the access read, or NONE.
static uint32_t version_of(struct writers *w, const struct linear_act *act)
{
    bool saw = act->seen == LINEAR_SAW_VALUE;
    uint32_t writer = saw ? w->sources[act - w->g->acts] : NONE;
    if (saw && writer == NONE)
        writer = table_find(&w->table, act->key, act->found);
    return writer == NONE && is_beginning(w, act)
               ? (uint32_t)w->g->act_count + act->key
               : writer;
}

// Counts the edges of graph_follow() while the data is in cache: an access
// follows the version's writer, and the replacing write follows its readers.
static void count_waits(struct graph *g, uint32_t act, uint32_t version)
{
    const struct link *link = &g->links[version];
    uint32_t txn = g->links[act].txn;
    g->waits[txn] += !graph_is_first(g, version) && link->txn != txn;
    if (!graph_writes(g, act)) {
        if (link->after != NONE && g->links[link->after].txn != txn)
            g->waits[g->links[link->after].txn]++;
        return;
    }
    for (uint32_t r = link->readers; r != NONE; r = g->links[r].next)
        g->waits[txn] += g->links[r].txn != txn;
}

// Links an access that took effect to its version, whose writer then did too.
static bool trace_act(struct writers *w, uint32_t a)
{
    struct graph *g = w->g;
    const struct linear_act *act = &g->acts[a];
    if (act->seen == LINEAR_SAW_UNKNOWN)
        return true;
    uint32_t version = version_of(w, act);
    if (version == NONE)
        return miss(w, a);
    struct link *link = &g->links[version];
    if (!graph_is_first(g, version) && version >= a &&
        link->txn == g->links[a].txn)
        return wrong(w, FLAW_OWN, a, NONE);
    if (!graph_is_first(g, version) && g->waits[link->txn] == IS_OUT) {
        g->waits[link->txn] = 0;
        g->seen_by[link->txn] = g->links[a].txn;
        g->order[w->queued++] = link->txn;
    }
    g->links[a].found = version;
    count_waits(g, a, version);
    if (graph_writes(g, a)) {
        if (link->after != NONE)
            return wrong(w, FLAW_LOST, a, link->after);
        link->after = a;
    } else {
        g->links[a].next = link->readers;
        link->readers = a;
    }
    return true;
}

// Prefetches the memory that later accesses will need.
__attribute__((always_inline)) static inline void
prefetch(const struct writers *w, uint32_t act)
{
    const struct graph *g = w->g;
    uint32_t soon = act + AHEAD;
    graph_prefetch(g, g->links[act].txn + 2 * AHEAD, act + 4 * AHEAD);
    if (soon < g->act_count && g->acts[soon].seen == LINEAR_SAW_VALUE &&
        w->sources[soon] != NONE)
        __builtin_prefetch(&g->links[w->sources[soon]], 1);
}

static bool trace_txn(struct writers *w, uint32_t txn)
{
    const struct linear_op *op = graph_op(w->g, txn);
    w->g->txn_count++;
    bool fine = true;
    for (uint32_t i = 0; i < op->act_count && fine; i++) {
        prefetch(w, op->first_act + i);
        fine = trace_act(w, op->first_act + i);
    }
    return fine;
}

static bool trace_all(struct writers *w)
{
    struct graph *g = w->g;
    bool fine = true;
    for (uint32_t t = 0; t < g->h->count; t++) {
        uint8_t outcome = graph_op(g, t)->outcome;
        bool ended = outcome == LINEAR_OK || outcome == LINEAR_NO;
        g->waits[t] = ended ? 0 : IS_OUT;
    }
    for (uint32_t t = 0; t < g->h->count && fine; t++)
        if (graph_op(g, t)->outcome == LINEAR_OK ||
            graph_op(g, t)->outcome == LINEAR_NO)
            fine = trace_txn(w, t);
    while (w->traced < w->queued && fine)
        fine = trace_txn(w, g->order[w->traced++]);
    return fine;
}

bool graph_link(struct graph *g)
{
    struct writers w = {.g = g};
    size_t versions = g->act_count + g->h->keys.count;
    g->links = big_alloc(versions + 1, sizeof g->links[0]);
    memset(g->links, 0xff, versions * sizeof g->links[0]); // NONE
    for (uint32_t t = 0; t < g->h->count; t++)
        for (uint32_t i = 0; i < graph_op(g, t)->act_count; i++)
            g->links[graph_op(g, t)->first_act + i].txn = t;
    if (g->h->begins_any)
        w.beginnings = xcalloc(g->h->keys.count + 1, sizeof w.beginnings[0]);
    bool fine = add_writes(&w) && trace_all(&w);
    free(w.beginnings);
    free(w.sources);
    table_release(&w.table);
    table_release(&w.failed);
    g->counted = true;
    return fine;
}
