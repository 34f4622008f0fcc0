#include "grading/harness/trace/chain.h"

#include "grading/harness/trace/node_faults.h"
#include "grading/harness/trace/streams.h"

enum {
    EACH_MAX = 3,   // calls of the first nodes; one less with each step
    DEPTH_MAX = 3,  // steps
    FAILED_MIN = 3, // calls that show that something is wrong
    ANY = -1,       // node
};

static const int64_t RECENT_NS = 1000000000; // before the failure

struct search {
    struct scene *s;
    struct streams streams;
    bool named;   // the first nodes are those that the failure names
    bool repeats; // calls count that go well, and are repeated
    bool callers; // so do those of others to the first node
    bool visited[FAULT_NODES_MAX];
};

static bool is_gone(const struct scene *s, int node)
{
    return node >= 0 && (fate_at_end(s, BAND_DEAD, node) != SCENE_NONE ||
                         fate_at_end(s, BAND_PAUSED, node) != SCENE_NONE);
}

static int64_t begin_of(const struct scene *s, const struct stream *t)
{
    const struct scene_call *first = t->failed > 0 ? t->first : t->last->first;
    return s->items[first->send].time_ns;
}

// The order in which a node's calls are shown. Those that fail come first: the
// most frequent failures before others, and calls to a dead or paused node
// after all of these. If none fails, the call that began last comes first: it
// is the least likely to go on all the time.
static bool is_before(const struct scene *s, const struct stream *a,
                      const struct stream *b)
{
    if (b == NULL)
        return true;
    bool cut = fate_is_cut(s, a->source, a->target);
    if (cut != fate_is_cut(s, b->source, b->target))
        return !cut; // the test has made these fail
    if (a->failed == 0 || b->failed == 0)
        return a->failed > 0 ||
               (b->failed == 0 && begin_of(s, a) > begin_of(s, b));
    bool gone = is_gone(s, a->target);
    if (gone != is_gone(s, b->target))
        return !gone;
    return a->failed > b->failed;
}

// May the node have waited for these calls? If no caller is named, a few
// failures say little.
static bool counts(const struct search *x, const struct stream *t, int depth,
                   int64_t since_ns)
{
    size_t repeated = 0;
    if (t->used || t->last == NULL || t->active_ns < since_ns ||
        (t->source >= 0 &&
         fate_at_end(x->s, BAND_DEAD, t->source) != SCENE_NONE))
        return false;
    if (t->failed > 0)
        return depth > 0 || x->named || t->failed >= FAILED_MIN ||
               t->last->end == SCENE_NONE;
    if (!stream_repeats(t, &repeated))
        return false;
    return depth > 0 ? depth == 1 && begin_of(x->s, t) >= since_ns : x->repeats;
}

// The next thing that the node waited for since then; NULL: there is none.
static struct stream *next_of(struct search *x, int node, int depth,
                              int64_t since_ns)
{
    struct stream *best = NULL;
    for (size_t i = 0; i < x->streams.count; i++) {
        struct stream *t = &x->streams.all[i];
        bool is_its = t->source == node ||
                      (x->callers && depth == 0 && t->target == node);
        if (is_its && counts(x, t, depth, since_ns) && is_before(x->s, t, best))
            best = t;
    }
    return best;
}

// Its last call since then, however that went.
static struct stream *last_of(struct search *x, int node, int64_t since_ns)
{
    struct stream *latest = NULL;
    for (size_t i = 0; i < x->streams.count; i++) {
        struct stream *t = &x->streams.all[i];
        if ((t->source == node || node == ANY) && !t->used && t->last != NULL &&
            t->active_ns >= since_ns &&
            (latest == NULL || t->active_ns > latest->active_ns))
            latest = t;
    }
    return latest;
}

static void add_link(struct search *x, struct stream *t, int depth, bool beside)
{
    struct scene *s = x->s;
    size_t repeated = 0;
    if (s->link_count == SCENE_LINKS_MAX)
        return;
    t->used = true;
    struct scene_link link = {.depth = depth,
                              .beside = beside,
                              .first = t->last,
                              .last = t->last,
                              .count = 1};
    if (t->failed > 0) {
        link.first = t->first;
        link.count = t->failed;
        link.failed = true;
        link.unanswered = t->unanswered;
    } else if (stream_repeats(t, &repeated)) {
        link.first = t->last->first;
        link.count = repeated;
    }
    s->links[s->link_count++] = link;
}

// The same request went to other nodes as well: how they answered tells what
// the caller still lacks.
static void add_beside(struct search *x, const struct stream *t, int depth)
{
    const struct scene_item *items = x->s->items;
    uint64_t id = items[t->last->send].step->event->head.id;
    for (size_t i = 0; i < x->streams.count; i++) {
        struct stream *o = &x->streams.all[i];
        if (o->source == t->source && !o->used && o->last != NULL &&
            items[o->last->send].step->event->head.id == id)
            add_link(x, o, depth, true);
    }
}

static void follow(struct search *x, int node, int depth, int64_t since_ns,
                   bool answered);

// Adds the calls, and what their servers waited for meanwhile.
static void add_calls(struct search *x, struct stream *t, int depth)
{
    struct scene *s = x->s;
    size_t first = s->link_count;
    add_link(x, t, depth, false);
    add_beside(x, t, depth);
    for (size_t k = first, end = s->link_count; k < end; k++) {
        const struct scene_link link = s->links[k];
        bool is_over = streams_is_well(&x->streams, link.last) &&
                       (link.beside || (depth == 0 && link.count == 1));
        if (link.last->arrived != SCENE_NONE && !is_over)
            follow(x, link.last->target, depth + 1,
                   s->items[link.first->send].time_ns,
                   link.last->reply != SCENE_NONE);
    }
}

// Adds what the node has waited for since then; or its last call, if it has not
// answered and nothing shows why. Ends: each node has its turn once.
static void follow(struct search *x, int node, int depth, int64_t since_ns,
                   bool answered)
{
    if (node < 0 || node >= FAULT_NODES_MAX || x->visited[node] ||
        depth == DEPTH_MAX)
        return;
    x->visited[node] = true;
    bool failed = false;
    for (int i = 0; i < EACH_MAX - depth; i++) {
        struct stream *t = next_of(x, node, depth, since_ns);
        if (t == NULL && i == 0 && !answered)
            t = last_of(x, node, depth > 0 ? since_ns : 0);
        if (t == NULL || (failed && t->failed == 0))
            return;
        failed = t->failed > 0;
        add_calls(x, t, depth);
    }
}

// Where nothing has failed, a client that hangs may have what others wait for.
static void add_gone(struct search *x)
{
    struct scene *s = x->s;
    for (size_t i = 0; i < s->link_count; i++)
        if (!streams_is_well(&x->streams, s->links[i].last))
            return;
    for (int i = 0; i < FAULT_NODES_MAX; i++) {
        struct stream *t =
            s->is_client[i] && is_gone(s, i) ? last_of(x, i, 0) : NULL;
        if (t != NULL)
            add_link(x, t, 0, false);
    }
}

// If no node waited for another: the last calls.
static void add_last(struct search *x)
{
    for (int i = 0; i < EACH_MAX; i++) {
        struct stream *t = last_of(x, ANY, 0);
        if (t == NULL)
            break;
        add_link(x, t, 0, false);
        add_beside(x, t, 0);
    }
    x->s->is_idle = x->s->link_count > 0;
}

void chain_find(struct scene *s, const bool *named)
{
    // Who may have waited, from the most likely on.
    static const struct {
        bool clients;
        bool named;
        bool repeats;
    } turns[] = {{true, true, true},   {true, false, false},
                 {false, true, false}, {false, false, false},
                 {false, true, true},  {false, false, true}};
    struct search x = {.s = s};
    streams_init(&x.streams, s);
    for (size_t k = 0; k < sizeof turns / sizeof turns[0]; k++) {
        x.named = turns[k].named;
        x.repeats = turns[k].repeats;
        x.callers = !turns[k].clients && turns[k].named;
        memset(x.visited, 0, sizeof x.visited);
        for (int i = 0; i < FAULT_NODES_MAX; i++)
            if (s->is_client[i] == turns[k].clients &&
                (named[i] || !turns[k].named))
                follow(&x, i, 0, x.streams.end_ns - RECENT_NS,
                       !(turns[k].clients && turns[k].named));
        if (s->link_count > 0)
            break;
    }
    if (s->link_count == 0)
        add_last(&x);
    else
        add_gone(&x);
    streams_release(&x.streams);
}
