// elle.c - interprets Elle's transactions: [[:r x nil] [:append x 1]].
//
// They may access a key several times, and writes do not report the value they
// replaced. For a list, the longest read gives the order of the items; items
// that no read saw were appended later. For a register, a write replaces the
// value that its transaction read earlier. The order of other writes follows
// from real time, or is searched for (pieces.c).
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/txns/graph.h"
#include "grading/linear/txns/table.h"

// The longest list that was read from a key.
struct longest {
    struct slice text;
    uint32_t txn;
};

struct elle {
    struct graph *g;
    const struct linear_act *raw;
    bool *lists;              // by key: it holds a list, not a register; owned
    struct linear_act *acts;  // the accesses derived from `raw`
    struct longest *longest;  // by key; owned
    struct linear_act *items; // the items of all longest lists; owned
    size_t item_count;
    size_t item_room;
    struct table table; // indexes `items`
};

static bool wrong(const struct elle *l, enum flaw_kind kind, uint32_t key,
                  struct slice value, uint32_t txn, uint32_t other)
{
    *l->g->flaw = (struct flaw){.kind = kind,
                                .key = key,
                                .value = value,
                                .absent = value.size == 0,
                                .txns = {txn, other},
                                .count = txn == other ? 1 : 2};
    return false;
}

// --- Lists -------------------------------------------------------------------

static bool is_between(unsigned char c)
{
    return c == ' ' || c == ',' || (c >= '\t' && c <= '\r');
}

bool acts_take_item(struct slice *list, struct slice *item)
{
    *item = slice_of(NULL, 0);
    if (list->size == 0)
        return false;
    const unsigned char *at = list->data;
    const unsigned char *end = at + list->size;
    while (at < end && is_between(*at))
        at++;
    bool quoted = at < end && *at == '"';
    const unsigned char *from = at;
    at += quoted;
    while (at < end && (quoted ? *at != '"' : !is_between(*at)))
        at++;
    at += quoted && at < end;
    *item = slice_of(from, (size_t)(at - from));
    *list = slice_of(at, (size_t)(end - at));
    return item->size > 0;
}

// Like acts_take_item, but removes the last item.
static bool take_last(struct slice *list, struct slice *item)
{
    *item = slice_of(NULL, 0);
    if (list->size == 0)
        return false;
    const unsigned char *begin = list->data;
    const unsigned char *at = begin + list->size;
    while (at > begin && is_between(at[-1]))
        at--;
    bool quoted = at > begin && at[-1] == '"';
    const unsigned char *end = at;
    at -= quoted;
    while (at > begin && (quoted ? at[-1] != '"' : !is_between(at[-1])))
        at--;
    at -= quoted && at > begin;
    *item = slice_of(at, (size_t)(end - at));
    *list = slice_of(begin, (size_t)(at - begin));
    return item->size > 0;
}

// Whether `list` is a prefix of `longer`.
static bool begins_with(struct slice longer, struct slice list)
{
    struct slice a;
    struct slice b;
    while (acts_take_item(&list, &b)) // ends: the list gets shorter
        if (!acts_take_item(&longer, &a) || !slice_equal(a, b))
            return false;
    return true;
}

static bool is_read(const struct elle *l, uint32_t txn, uint32_t act)
{
    return graph_op(l->g, txn)->outcome == LINEAR_OK && !l->raw[act].writes &&
           l->raw[act].seen == LINEAR_SAW_VALUE && l->raw[act].in_list;
}

static bool compare_list(struct elle *l, uint32_t txn, uint32_t act)
{
    struct longest *longest = &l->longest[l->raw[act].key];
    struct slice list = l->raw[act].found;
    struct slice other = longest->text;
    if (!is_read(l, txn, act) || begins_with(other, list))
        return true;
    if (begins_with(list, other)) {
        *longest = (struct longest){list, txn};
        return true;
    }
    return wrong(l, FLAW_LISTS, l->raw[act].key, list, txn, longest->txn);
}

static void add_items(struct elle *l, uint32_t key)
{
    struct slice list = l->longest[key].text;
    struct slice item;
    l->g->list_readers[key] = l->longest[key].txn;
    while (acts_take_item(&list, &item)) { // ends: the list gets shorter
        if (l->item_count == l->item_room) {
            l->item_room = 2 * l->item_room + 64;
            l->items = xrealloc(l->items, l->item_room * sizeof l->items[0]);
        }
        l->items[l->item_count++] =
            (struct linear_act){.key = key, .written = item};
    }
}

static bool find_items(struct elle *l)
{
    const struct graph *g = l->g;
    for (uint32_t t = 0; t < g->h->count; t++)
        for (uint32_t i = 0; i < graph_op(g, t)->act_count; i++)
            if (!compare_list(l, t, graph_op(g, t)->first_act + i))
                return false;
    for (uint32_t key = 0; key < g->h->keys.count; key++)
        add_items(l, key);
    table_init(&l->table, l->items, l->item_count);
    for (uint32_t i = 0; i < l->item_count; i++)
        if (table_add(&l->table, i) != NONE) {
            uint32_t reader = l->longest[l->items[i].key].txn;
            return wrong(l, FLAW_TWICE, l->items[i].key, l->items[i].written,
                         reader, reader);
        }
    return true;
}

// If some read saw the appended item, records the item before it as replaced.
static void set_before(const struct elle *l, struct linear_act *act)
{
    uint32_t item = table_find(&l->table, act->key, act->written);
    if (item == NONE)
        return;
    bool first = item == 0 || l->items[item - 1].key != act->key;
    act->seen = first ? LINEAR_SAW_ABSENT : LINEAR_SAW_VALUE;
    act->found = first ? slice_of(NULL, 0) : l->items[item - 1].written;
}

// --- Transactions ------------------------------------------------------------

// Finds the transaction's previous access to the key of `act`, or NONE.
static uint32_t before(const struct elle *l, const struct linear_op *op,
                       uint32_t act)
{
    for (uint32_t a = act; a-- > op->first_act;)
        if (l->raw[a].key == l->raw[act].key &&
            (l->raw[a].writes || l->raw[a].seen != LINEAR_SAW_UNKNOWN))
            return a;
    return NONE;
}

// Strips from *list the items that the transaction appended before `act`.
// Returns false if the list does not end with them.
static bool take_own(const struct elle *l, const struct linear_op *op,
                     uint32_t act, struct slice *list)
{
    struct slice item;
    for (uint32_t a = act; a-- > op->first_act;)
        if (l->raw[a].writes && l->raw[a].key == l->raw[act].key &&
            (!take_last(list, &item) || !slice_equal(item, l->raw[a].written)))
            return false;
    return true;
}

static bool same_lists(struct slice a, struct slice b)
{
    return begins_with(a, b) && begins_with(b, a);
}

// Reduces a read of a list to a read of its last item from before the
// transaction. A repeated read is only checked against the first.
static bool read_list(const struct elle *l, uint32_t txn, uint32_t act)
{
    const struct linear_op *op = graph_op(l->g, txn);
    struct linear_act *to = &l->acts[act];
    struct slice list = to->found;
    if (!take_own(l, op, act, &list))
        return wrong(l, FLAW_INSIDE, to->key, to->found, txn, txn);
    for (uint32_t a = op->first_act; a < act; a++) {
        struct slice other = l->raw[a].found;
        if (l->raw[a].writes || l->raw[a].key != to->key ||
            l->raw[a].seen == LINEAR_SAW_UNKNOWN)
            continue;
        to->seen = LINEAR_SAW_UNKNOWN;
        return (take_own(l, op, a, &other) && same_lists(list, other)) ||
               wrong(l, FLAW_INSIDE, to->key, to->found, txn, txn);
    }
    to->seen =
        take_last(&list, &to->found) ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT;
    return true;
}

static bool read_register(const struct elle *l, uint32_t txn, uint32_t act)
{
    struct linear_act *to = &l->acts[act];
    uint32_t last = before(l, graph_op(l->g, txn), act);
    if (last == NONE)
        return true;
    const struct linear_act *own = &l->raw[last];
    bool absent = !own->writes && own->seen == LINEAR_SAW_ABSENT;
    to->seen = LINEAR_SAW_UNKNOWN;
    if (absent == (l->raw[act].seen == LINEAR_SAW_ABSENT) &&
        (absent ||
         slice_equal(to->found, own->writes ? own->written : own->found)))
        return true;
    return wrong(l, FLAW_INSIDE, to->key, to->found, txn, txn);
}

// Infers the value that a write replaced: the transaction's previous write to
// the key, or else its first read of the key.
static void find_replaced(const struct elle *l, uint32_t txn, uint32_t act)
{
    uint32_t first = graph_op(l->g, txn)->first_act;
    struct linear_act *to = &l->acts[act];
    to->seen = LINEAR_SAW_UNKNOWN;
    for (uint32_t a = first; a < act; a++) {
        if (l->raw[a].key != to->key)
            continue;
        if (l->raw[a].writes) {
            to->seen = LINEAR_SAW_VALUE;
            to->found = l->raw[a].written;
        } else if (to->seen == LINEAR_SAW_UNKNOWN) {
            to->seen = l->acts[a].seen;
            to->found = l->acts[a].found;
        }
    }
    if (to->in_list)
        set_before(l, to);
}

static bool read_txn(const struct elle *l, uint32_t txn)
{
    const struct linear_op *op = graph_op(l->g, txn);
    for (uint32_t a = op->first_act; a < op->first_act + op->act_count; a++) {
        const struct linear_act *act = &l->raw[a];
        if (act->writes)
            find_replaced(l, txn, a);
        else if (act->seen != LINEAR_SAW_UNKNOWN &&
                 !(!l->lists[act->key] ? read_register(l, txn, a)
                                       : read_list(l, txn, a)))
            return false;
    }
    return true;
}

static bool *find_lists(const struct graph *g)
{
    bool *lists = xcalloc(g->h->keys.count + 1, sizeof lists[0]);
    for (const struct linear_act *a = g->acts; a < g->acts + g->act_count; a++)
        if (a->in_list && (a->writes || a->seen == LINEAR_SAW_VALUE))
            lists[a->key] = true;
    return lists;
}

bool graph_read_elle(struct graph *g)
{
    struct elle l = {.g = g, .raw = g->acts};
    if (g->act_count == 0)
        return true;
    l.acts = xmalloc((g->act_count + 1) * sizeof l.acts[0]);
    memcpy(l.acts, g->acts, g->act_count * sizeof l.acts[0]);
    l.longest = xcalloc(g->h->keys.count + 1, sizeof l.longest[0]);
    l.lists = find_lists(g);
    g->list_readers = xcalloc(g->h->keys.count + 1, sizeof g->list_readers[0]);
    bool fine = find_items(&l);
    for (uint32_t t = 0; t < g->h->count && fine; t++)
        fine = read_txn(&l, t);
    g->acts = g->own_acts = l.acts;
    free(l.longest);
    free(l.items);
    free(l.lists);
    table_release(&l.table);
    return fine;
}
