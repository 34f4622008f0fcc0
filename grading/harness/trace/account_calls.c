#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/screen.h"
#include "grading/harness/trace/account.h"
#include "grading/harness/trace/call_text.h"
#include "grading/harness/trace/telling.h"

enum {
    SHORT_BYTES = 70, // such a request is easier to read than to look up
};

static double sent_ms(const struct scene *s, const struct printer *p,
                      const struct scene_call *c)
{
    return call_text_ms(p, scene_sent_ns(s, c));
}

static void print_nodes(const struct printer *p, uint64_t nodes)
{
    for (int node = 0; node < FAULT_NODES_MAX; node++)
        if ((nodes >> node & 1) != 0)
            fprintf(p->out, " %s", print_node(p, node));
}

// A name does not show a node's role: c1 is a server in lab 4.
static void print_heading(const struct scene *s, const struct printer *p,
                          const struct telling *t)
{
    uint64_t clients = 0;
    for (size_t i = 0; i < t->count; i++) {
        int node = s->items[t->all[i].first->send].step->node;
        clients |= (uint64_t)s->is_client[node] << node;
    }
    fprintf(p->out, "0 some calls, by time%s",
            clients != 0 ? " (clients:" : "");
    print_nodes(p, clients);
    fputs(clients != 0 ? "):\n" : ":\n", p->out);
}

static bool is_like(const struct telling_series *a,
                    const struct telling_series *b)
{
    return a->first->source == b->first->source &&
           a->first->method == b->first->method;
}

// Does the time of `series` tell its request from the others that are printed?
static bool has_own_time(const struct scene *s, const struct printer *p,
                         const struct telling *t,
                         const struct telling_series *series)
{
    for (const struct telling_series *o = t->all; o < t->all + t->count; o++)
        if (is_like(o, series) &&
            sent_ms(s, p, o->first) == sent_ms(s, p, series->first) &&
            !scene_is_same_message(s, o->first->send, series->first->send))
            return false;
    return true;
}

// The shortest way to put the request; owned. It may refer to an earlier line
// that ranks higher, since a screen that has this line also has that one.
static char *request_text(const struct scene *s, const struct printer *p,
                          const struct telling *t,
                          const struct telling_series *series)
{
    size_t send = series->first->send;
    char *text = call_text_fitted(s, p, send, series->is_central);
    bool is_long = strlen(text) > SHORT_BYTES;
    for (const struct telling_series *o = t->all; o < series; o++) {
        bool is_retry = o->op != NULL && o->op == series->op;
        if (o->rank >= series->rank || !is_like(o, series) ||
            !(is_long || is_retry) || !has_own_time(s, p, t, o))
            continue;
        char *changes = call_text_changes(s, p, o->first->send, send);
        if (changes != NULL && strlen(changes) < strlen(text)) {
            free(text);
            text = changes;
        } else {
            free(changes);
        }
    }
    return text;
}

static void print_series(const struct scene *s, const struct printer *p,
                         const struct telling *t,
                         const struct telling_series *series)
{
    const struct scene_call *c = series->first;
    fprintf(p->out, "%d   %.0f ms: %s asks",
            series->rank + (series->is_minor ? SCREEN_SPARE_RANK : 0),
            sent_ms(s, p, c), print_node(p, c->source));
    print_nodes(p, series->targets);
    if (series->targets == 0)
        fputs(" " CALL_TEXT_NO_NODE, p->out);
    if (series->attempts == 1)
        fputs(" (only attempt)", p->out);
    else if (series->attempts > 1)
        fprintf(p->out, " (last of %zu attempts)", series->attempts);
    char *request = request_text(s, p, t, series);
    char *outcome = call_text_outcome(s, p, c, series->is_central);
    fprintf(p->out, ": %s %s -> %s", scene_short_method(s, c->send), request,
            outcome);
    free(outcome);
    free(request);
    if (scene_is_answered(s, c) && scene_is_slow(s, c))
        fprintf(p->out, " at %.0f ms",
                call_text_ms(p, s->items[c->end].time_ns));
    if (series->is_answered_alone)
        fprintf(p->out, "; %s made no call meanwhile",
                print_node(p, c->target));
    // An outcome that names a time is true only of the first call.
    bool has_time =
        scene_is_answered(s, c) ? scene_is_slow(s, c) : c->reply != SCENE_NONE;
    bool is_broadcast =
        !has_time &&
        series->count == (size_t)__builtin_popcountll(series->targets) &&
        sent_ms(s, p, series->last) == sent_ms(s, p, c);
    if (series->count > 1 && !is_broadcast)
        fprintf(p->out, "; %zu such calls, up to %.0f ms", series->count,
                sent_ms(s, p, series->last));
    fputc('\n', p->out);
}

void account_print_calls(const struct scene *s, const struct printer *p)
{
    struct telling t;
    telling_find(&t, s);
    if (t.count > 0)
        print_heading(s, p, &t);
    for (size_t i = 0; i < t.count; i++)
        print_series(s, p, &t, &t.all[i]);
}
