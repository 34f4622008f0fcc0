#include "grading/harness/trace/chain.h"

#include <string.h>

#include "grading/harness/trace/node_faults.h"
#include "grading/harness/trace/streams.h"

enum {
    EACH_MAX = 3,  // links per node at depth 0; one fewer per level
    DEPTH_MAX = 3, // levels in the chain
    ANY = -1,      // matches any node
    // A stream keeps failing after so many calls. A client that the test waits
    // for has no other traffic, and spreads its calls over the servers.
    FAILED_MIN = 3,
    AWAITED_FAILED_MIN = 2,
};

static const int64_t RECENT_NS = 1500000000; // before the failure
static const int64_t LASTING_NS = 100000000; // shorter series are contention

struct search {
    struct scene *s;
    struct streams streams;
    bool visited[FAULT_NODES_MAX];
};

static bool is_gone(const struct scene *s, int node)
{
    return node >= 0 && (fate_at_end(s, BAND_DEAD, node) != SCENE_NONE ||
                         fate_at_end(s, BAND_PAUSED, node) != SCENE_NONE);
}

// Do the test's own faults explain why the stream fails?
static bool is_expected(const struct scene *s, const struct stream *t)
{
    return fate_is_cut(s, t->source, t->target) || is_gone(s, t->target);
}

// Returns the failed calls at the end of a stream, from `since_ns` on.
static struct scene_link link_of(const struct search *x, const struct stream *t,
                                 int64_t since_ns)
{
    struct scene_link link = {.last = t->last};
    for (const struct scene_call *c = t->first; t->failed > 0 && c <= t->last;
         c++) {
        if (c->send == SCENE_NONE || c->source != t->source ||
            c->target != t->target || c->method != t->last->method ||
            scene_sent_ns(x->s, c) < since_ns ||
            streams_is_well(&x->streams, c))
            continue;
        if (link.count++ == 0)
            link.first = c;
        link.changes |= !scene_is_same_message(x->s, c->send, t->last->send);
        link.unanswered += !streams_is_answered(&x->streams, c);
    }
    return link;
}

static bool is_same_request(const struct scene *s, const struct scene_call *a,
                            const struct scene_call *b)
{
    return a->source == b->source && b->send != SCENE_NONE &&
           s->items[a->send].step->event->head.id ==
               s->items[b->send].step->event->head.id;
}

// Did the request go to several servers, of which half have accepted it? With
// the caller's own vote, that is a quorum.
static bool has_quorum(const struct search *x, const struct scene_call *c)
{
    const struct scene *s = x->s;
    size_t asked = 0;
    size_t accepted = 0;
    for (const struct scene_call *o = s->calls; o < s->calls + s->call_count;
         o++) {
        if (!is_same_request(s, c, o))
            continue;
        asked++;
        accepted += streams_is_answered(&x->streams, o) &&
                    streams_is_well(&x->streams, o);
    }
    return 2 * accepted >= asked;
}

// Is the stream's last call outstanding, or does the stream keep failing?
static bool is_failing(const struct search *x, const struct stream *t,
                       int64_t since_ns, bool is_awaited)
{
    bool is_recent = x->streams.end_ns - t->active_ns <= RECENT_NS;
    if (t->failed == 0 || is_gone(x->s, t->source) || t->active_ns < since_ns ||
        (!is_awaited && !is_recent))
        return false;
    struct scene_link link = link_of(x, t, is_awaited ? since_ns : 0);
    if (link.count == 0)
        return false;
    if (is_recent && streams_is_outstanding(&x->streams, t->last))
        return true;
    if (is_awaited)
        return link.count >= AWAITED_FAILED_MIN;
    return link.count >= FAILED_MIN &&
           t->active_ns - scene_sent_ns(x->s, link.first) >= LASTING_NS;
}

// A caller with a quorum may have gone on, which the record does not show.
static bool is_stuck(const struct search *x, const struct stream *t,
                     int64_t since_ns, bool is_awaited)
{
    return !t->used && is_failing(x, t, since_ns, is_awaited) &&
           !has_quorum(x, t->last);
}

// Streams that no fault explains come first, then those with more failures.
static bool is_before(const struct scene *s, const struct stream *a,
                      const struct stream *b)
{
    if (b == NULL)
        return true;
    if (is_expected(s, a) != is_expected(s, b))
        return is_expected(s, b);
    return a->failed > b->failed;
}

static struct stream *next_of(struct search *x, int node, int64_t since_ns,
                              bool is_awaited)
{
    struct stream *best = NULL;
    for (size_t i = 0; i < x->streams.count; i++) {
        struct stream *t = &x->streams.all[i];
        if ((t->source == node || node == ANY) && is_before(x->s, t, best) &&
            is_stuck(x, t, since_ns, is_awaited))
            best = t;
    }
    return best;
}

// Adds the stream, and the others that are stuck with the same request.
static void add_links(struct search *x, struct stream *t, int depth,
                      int64_t since_ns)
{
    struct scene *s = x->s;
    bool is_awaited = depth == 0 && s->is_awaited;
    bool beside = false;
    const struct scene_call *last = t->last;
    for (size_t i = 0; i < x->streams.count; i++) {
        struct stream *o = &x->streams.all[i];
        if (s->link_count == SCENE_LINKS_MAX ||
            !is_stuck(x, o, since_ns, is_awaited))
            continue;
        if (!is_same_request(s, last, o->last) &&
            !(is_awaited && o->source == last->source &&
              scene_is_same_message(s, last->send, o->last->send)))
            continue;
        struct scene_link link = link_of(x, o, is_awaited ? since_ns : 0);
        link.depth = depth;
        link.beside = beside;
        s->links[s->link_count++] = link;
        o->used = beside = true;
    }
}

// Adds the node's stuck streams, and below each those of its servers. Ends:
// each node is visited once.
static void follow(struct search *x, int node, int depth, int64_t since_ns)
{
    struct scene *s = x->s;
    if (node >= FAULT_NODES_MAX || depth == DEPTH_MAX ||
        (node != ANY && x->visited[node]))
        return;
    if (node != ANY)
        x->visited[node] = true;
    for (int i = 0; i < EACH_MAX - depth; i++) {
        struct stream *t =
            next_of(x, node, since_ns, depth == 0 && s->is_awaited);
        if (t == NULL)
            return;
        size_t first = s->link_count;
        add_links(x, t, depth, since_ns);
        for (size_t k = first, end = s->link_count; k < end; k++)
            if (s->links[k].last->arrived != SCENE_NONE &&
                s->links[k].last->target >= 0)
                follow(x, s->links[k].last->target, depth + 1,
                       scene_sent_ns(s, s->links[k].first));
    }
}

// Follows the client if the subject says that the test waited for it.
static void follow_awaited(struct search *x, const struct subject *subject)
{
    const struct story *story = x->s->story;
    if (subject->kind != FOCUS_OPERATION && subject->kind != FOCUS_NODE)
        return;
    for (size_t i = 0; i < story->node_count; i++)
        if (x->s->is_client[i] &&
            strcmp(story->nodes[i].name, subject->text) == 0)
            follow(x, (int)i, 0, subject->from_ns);
}

void chain_find(struct scene *s)
{
    struct search x = {.s = s};
    streams_init(&x.streams, s);
    s->is_awaited = true;
    for (size_t i = 0; i < s->focus.count; i++)
        follow_awaited(&x, &s->focus.all[i]);
    s->is_awaited = s->link_count > 0;
    if (!s->is_awaited)
        follow(&x, ANY, 0, 0);
    for (size_t i = 0; i < x.streams.count && s->link_count == 0; i++)
        s->has_stuck_minority |= is_failing(&x, &x.streams.all[i], 0, false);
    streams_release(&x.streams);
}
