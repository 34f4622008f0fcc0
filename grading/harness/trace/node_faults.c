#include "grading/harness/trace/node_faults.h"

#include "common/runtime/alloc.h"

struct finder {
    struct scene *s;
    size_t open[BAND_OPERATION][FAULT_NODES_MAX]; // 1 + index in s->fates; or 0
};

static void set_fate(struct finder *f, enum band_kind kind, int node, bool on,
                     size_t item)
{
    struct scene *s = f->s;
    size_t *open = &f->open[kind][node];
    if (on && *open == 0) {
        s->fates = xrealloc(s->fates, (s->fate_count + 1) * sizeof *s->fates);
        s->fates[s->fate_count++] = (struct fate){kind, node, item, s->count};
        *open = s->fate_count;
    } else if (!on && *open != 0) {
        s->fates[*open - 1].behind = item;
        *open = 0;
    }
}

static void mark_cut_off(struct finder *f, size_t item)
{
    int count = (int)f->s->story->node_count;
    uint64_t ends[FAULT_NODES_MAX] = {0};
    for (int a = 0; a < count; a++)
        for (int b = 0; b < count; b++)
            ends[a] |= ((f->s->cut[a] >> b | f->s->cut[b] >> a) & 1) << b;
    for (int a = 0; a < count; a++) {
        bool off = false;
        for (int b = 0; b < count; b++)
            off |= (ends[a] >> b & 1) && __builtin_popcountll(ends[a]) >=
                                             __builtin_popcountll(ends[b]);
        set_fate(f, BAND_CUT, a, off, item);
    }
}

// Returns whether a link has changed.
static bool apply(struct finder *f, const struct fact *fact, size_t item)
{
    enum fact_kind kind = fact->kind;
    if (kind == FACT_DEAD || kind == FACT_ALIVE)
        set_fate(f, BAND_DEAD, fact->node, kind == FACT_DEAD, item);
    if (kind == FACT_PAUSED || kind == FACT_RESUMED || kind == FACT_DEAD)
        set_fate(f, BAND_PAUSED, fact->node, kind == FACT_PAUSED, item);
    if (kind != FACT_CUT && kind != FACT_HEALED)
        return false;
    uint64_t link = (uint64_t)1 << ((uint64_t)fact->other % FAULT_NODES_MAX);
    f->s->cut[fact->node] &= ~link;
    f->s->cut[fact->node] |= kind == FACT_CUT ? link : 0;
    return true;
}

void fates_find(struct scene *s)
{
    struct finder f = {.s = s};
    const struct facts *facts = &s->story->facts;
    size_t next = 0;
    for (size_t i = 0; i < s->count; i++) {
        enum trace_kind kind = scene_kind(&s->items[i]);
        if (kind == TRACE_CRASH || kind == TRACE_START)
            set_fate(&f, BAND_DEAD, s->items[i].step->node, kind == TRACE_CRASH,
                     i);
        bool changed = false;
        for (; next < facts->count && s->fact_items[next] <= i; next++)
            changed |= apply(&f, &facts->all[next], i);
        if (changed)
            mark_cut_off(&f, i);
    }
}

size_t fate_at_end(const struct scene *s, enum band_kind kind, int node)
{
    for (size_t i = 0; i < s->fate_count; i++) {
        const struct fate *f = &s->fates[i];
        if (f->kind == kind && f->node == node && f->behind == s->count)
            return f->first;
    }
    return SCENE_NONE;
}

bool fate_is_cut(const struct scene *s, int from, int to)
{
    return (unsigned)from < FAULT_NODES_MAX && (unsigned)to < FAULT_NODES_MAX &&
           (s->cut[from] >> to & 1) != 0;
}

bool fate_has_died(const struct scene *s, int node, size_t item)
{
    for (size_t i = 0; i < s->fate_count; i++) {
        const struct fate *f = &s->fates[i];
        if (f->kind == BAND_DEAD && f->node == node && f->first > item)
            return true;
    }
    return false;
}
