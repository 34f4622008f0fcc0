// node_faults.c - finds a run's *outages*: the intervals in which a node was
// dead, paused or partitioned. Diagrams draw each as a band (BAND_DEAD,
// BAND_PAUSED or BAND_CUT), and the explanation of a timeout names them.
//
// node_outages_find makes one pass over the run's *items*, which are the nodes'
// events and the test's actions (timeline.h). For example, if item 10 kills s1
// and item 25 starts it again, the outage is {BAND_DEAD, s1, 10, 25}.
//
// The pass does not parse an action's text. The fault log (fault_log.h) records
// each action's *effects* as a `struct fact`, such as FACT_DEAD for s1.
#include "grading/harness/trace/node_faults.h"

#include "common/runtime/alloc.h"

// The state of the faults at the item that the pass has reached.
struct finder {
    struct timeline *run;
    // open[kind][node] is 1 + the index of the node's current outage of that
    // kind, or 0 if it has none. The kinds of outages are those before
    // BAND_OPERATION.
    size_t open[BAND_OPERATION][FAULT_NODES_MAX];
    uint64_t cut[FAULT_NODES_MAX]; // bit b of cut[a]: a's calls to b are cut
};

// Begins (`on`) or ends a node's outage at `item`, unless the node already has
// that state. A new outage lasts to the end of the run, until a later call ends
// it.
static void set_outage(struct finder *f, enum band_kind kind, int node, bool on,
                       size_t item)
{
    struct timeline *run = f->run;
    size_t *open = &f->open[kind][node];
    if (on && *open == 0) {
        run->outages = xrealloc(run->outages,
                                (run->outage_count + 1) * sizeof *run->outages);
        run->outages[run->outage_count++] =
            (struct outage){kind, node, item, run->item_count};
        *open = run->outage_count;
    } else if (!on && *open != 0) {
        run->outages[*open - 1].end = item;
        *open = 0;
    }
}

// Recomputes which nodes are partitioned. A cut link has two ends, and the one
// with more cut links is blamed, so that only the smaller side of a partition
// is drawn as cut off. In a tie, both are. For example, if s3 is cut off from
// s1 and s2, it has two cut links and they have one each, so only s3 is
// partitioned.
static void mark_cut_off(struct finder *f, size_t item)
{
    int count = (int)f->run->story->node_count;
    // Bit b of ends[a] is set if the link between a and b is cut in either
    // direction, so the number of set bits is the number of a's cut links.
    uint64_t ends[FAULT_NODES_MAX] = {};
    for (int a = 0; a < count; a++)
        for (int b = 0; b < count; b++)
            ends[a] |= ((f->cut[a] >> b | f->cut[b] >> a) & 1) << b;
    for (int a = 0; a < count; a++) {
        bool off = false;
        for (int b = 0; b < count; b++)
            off |= (ends[a] >> b & 1) && __builtin_popcountll(ends[a]) >=
                                             __builtin_popcountll(ends[b]);
        set_outage(f, BAND_CUT, a, off, item);
    }
}

// Applies one effect of a test action. Returns whether it cuts or heals a link.
static bool apply(struct finder *f, const struct fact *fact, size_t item)
{
    enum fact_kind kind = fact->kind;
    if (kind == FACT_DEAD || kind == FACT_ALIVE)
        set_outage(f, BAND_DEAD, fact->node, kind == FACT_DEAD, item);
    // A node's death also ends its pause.
    if (kind == FACT_PAUSED || kind == FACT_RESUMED || kind == FACT_DEAD)
        set_outage(f, BAND_PAUSED, fact->node, kind == FACT_PAUSED, item);
    if (kind != FACT_CUT && kind != FACT_HEALED)
        return false;
    // The link leads from `node` to `other`. The remainder keeps the shift in
    // range, whatever number the log has.
    uint64_t link = (uint64_t)1 << ((uint64_t)fact->other % FAULT_NODES_MAX);
    f->cut[fact->node] &= ~link;
    f->cut[fact->node] |= kind == FACT_CUT ? link : 0;
    return true;
}

void node_outages_find(struct timeline *run)
{
    struct finder f = {.run = run};
    const struct facts *facts = &run->story->facts;
    size_t next = 0;
    for (size_t i = 0; i < run->item_count; i++) {
        enum trace_kind kind = timeline_kind(&run->items[i]);
        // A node records its own crash or start as an event.
        if (kind == TRACE_CRASH || kind == TRACE_START)
            set_outage(&f, BAND_DEAD, run->items[i].step->node,
                       kind == TRACE_CRASH, i);
        // If the item is an action, apply its effects. The log is in the order
        // of the items, and entry_items gives the item of each entry.
        bool links_changed = false;
        for (; next < facts->count && run->entry_items[next] <= i; next++)
            links_changed |= apply(&f, &facts->all[next], i);
        if (links_changed)
            mark_cut_off(&f, i);
    }
}

size_t node_outage_at_end(const struct timeline *run, enum band_kind kind,
                          int node)
{
    for (size_t i = 0; i < run->outage_count; i++) {
        const struct outage *outage = &run->outages[i];
        if (outage->kind == kind && outage->node == node &&
            outage->end == run->item_count)
            return outage->first;
    }
    return NO_ITEM;
}

bool node_outage_has_died(const struct timeline *run, int node, size_t item)
{
    for (size_t i = 0; i < run->outage_count; i++) {
        const struct outage *outage = &run->outages[i];
        if (outage->kind == BAND_DEAD && outage->node == node &&
            outage->first > item)
            return true;
    }
    return false;
}
