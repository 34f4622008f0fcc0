// repeats.c - finds the calls that a node repeats without making progress.
#include <string.h>

#include "common/rpc/rpc.h"
#include "grading/harness/trace/node_faults.h"
#include "grading/harness/trace/streams.h"

enum {
    REPEATS_MIN = 5,
    RECENT_NS = 1500000000, // before the failure
};

// Stronger evidence has a higher value.
enum evidence_of_livelock {
    HEALTHY,
    SAME_DATA,   // the same payload is sent and accepted again and again
    DEAD_TARGET, // the caller tries no other node
    REJECTED,    // the server rejects the request
    CANNOT_WORK, // the method is unknown, or a message is invalid
};

static size_t repeats_of(const struct stream *t)
{
    return t->failed > t->last->same ? t->failed : t->last->same + 1;
}

static bool is_recent(const struct streams *x, const struct stream *t)
{
    return t->last != NULL && x->end_ns - t->active_ns <= RECENT_NS;
}

static bool has_alternative(const struct streams *x, const struct stream *t)
{
    for (size_t i = 0; i < x->count; i++) {
        const struct stream *o = &x->all[i];
        if (o != t && o->source == t->source && is_recent(x, o) &&
            o->last->method == t->last->method)
            return true;
    }
    return false;
}

// Replies to clients are only symptoms, so they do not count.
static enum evidence_of_livelock judge(const struct streams *x,
                                       const struct stream *t)
{
    const struct scene *s = x->scene;
    if (t->used || !is_recent(x, t) || t->last->end == SCENE_NONE ||
        (unsigned)t->source >= FAULT_NODES_MAX || repeats_of(t) < REPEATS_MIN)
        return HEALTHY;
    const struct trace_head *end = &s->items[t->last->end].step->event->head;
    if (end->kind == TRACE_ANSWER && s->is_client[t->source])
        return HEALTHY;
    if (end->kind == TRACE_ANSWER && t->failed > 0)
        return REJECTED;
    if (end->kind == TRACE_ANSWER)
        return streams_has_data(x, t->last) ? SAME_DATA : HEALTHY;
    if (end->reason == RPC_REASON_NO_METHOD ||
        end->reason == RPC_REASON_MALFORMED ||
        end->reason == RPC_REASON_TOO_LARGE)
        return CANNOT_WORK;
    return fate_at_end(s, BAND_DEAD, t->target) != SCENE_NONE &&
                   !has_alternative(x, t)
               ? DEAD_TARGET
               : HEALTHY;
}

void scene_find_repeats(struct scene *s)
{
    struct streams x;
    streams_init(&x, s);
    while (s->repeat_count < SCENE_REPEATS_MAX) {
        const struct stream *best = NULL;
        for (size_t i = 0; i < x.count; i++) {
            const struct stream *t = &x.all[i];
            if (judge(&x, t) > (best != NULL ? judge(&x, best) : HEALTHY))
                best = t;
        }
        if (best == NULL)
            break;
        s->repeats[s->repeat_count++] = (struct scene_link){
            .first = best->failed > 0 ? best->first : best->last->first,
            .last = best->last,
            .count = repeats_of(best)};
        for (size_t k = 0; k < x.count; k++) {
            struct stream *t = &x.all[k];
            t->used |= t->last != NULL &&
                       strcmp(scene_method(s, t->last->send),
                              scene_method(s, best->last->send)) == 0;
        }
    }
    streams_release(&x);
}
