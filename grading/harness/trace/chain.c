#include "grading/harness/trace/chain.h"

#include "grading/harness/trace/node_faults.h"
#include "grading/harness/trace/streams.h"

enum {
    EACH_MAX = 3,   // links per node at depth 0; one fewer per level
    DEPTH_MAX = 3,  // levels in the chain
    FAILED_MIN = 3, // failed calls needed to indicate a problem
    ANY = -1,       // matches any node
};

static const int64_t RECENT_NS = 1000000000; // before the failure

struct search {
    struct scene *s;
    struct streams streams;
    bool named;   // start at the nodes that the failed check names
    bool repeats; // include repeated successful calls
    bool callers; // include other nodes' calls to the starting node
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

// Orders a node's streams for display. Failing streams come first, by number of
// failures, with those to a dead or paused node last among them. Of the other
// streams, the newest comes first: it is least likely to be periodic background
// traffic.
static bool is_before(const struct scene *s, const struct stream *a,
                      const struct stream *b)
{
    if (b == NULL)
        return true;
    bool cut = fate_is_cut(s, a->source, a->target);
    if (cut != fate_is_cut(s, b->source, b->target))
        return !cut; // a cut link's failures are expected
    if (a->failed == 0 || b->failed == 0)
        return a->failed > 0 ||
               (b->failed == 0 && begin_of(s, a) > begin_of(s, b));
    bool gone = is_gone(s, a->target);
    if (gone != is_gone(s, b->target))
        return !gone;
    return a->failed > b->failed;
}

// Could this stream have blocked the node? Unless the failed check names the
// caller, a few failures are not enough evidence.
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

// Returns the next stream that blocked the node since `since_ns`, or NULL.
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

// Returns the node's latest unused stream since `since_ns`, failing or not.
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

// Adds the other streams that carried the same request: their replies show
// which answers the caller still lacks.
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

// Adds the stream, and the calls that blocked its servers meanwhile.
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

// Adds the streams that blocked the node since `since_ns`, or else, if it has
// not replied, its last call. Ends: each node is visited once.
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

// If no call failed, a dead or paused client may be blocking the others.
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

// Adds the run's last calls, for when no node waited for another.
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
    // The groups of nodes that may have been blocked, most likely first.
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
