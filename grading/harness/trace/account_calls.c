#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/trace/account.h"
#include "grading/harness/trace/call_text.h"
#include "grading/harness/trace/evidence.h"
#include "grading/harness/trace/relevance.h"
#include "grading/harness/trace/streams.h"

enum {
    ATTEMPTS_SHOWN = 4, // besides the last one
    LAST_CALLS = 5,
};

// Prints a call's line without its end, and frees `request`.
static void print_call(const struct scene *s, const struct printer *p,
                       const struct scene_call *c, char *request)
{
    char *outcome = call_text_outcome(s, p, c);
    fprintf(p->out, "  %.0f ms: %s asks %s: %s %s -> %s",
            call_text_ms(p, scene_sent_ns(s, c)), print_node(p, c->source),
            print_node(p, c->target), scene_method(s, c->send), request,
            outcome);
    free(outcome);
    free(request);
}

// --- The attempts of an operation -------------------------------------------

static bool is_in_chain(const struct scene *s, const struct scene_call *c)
{
    for (size_t i = 0; i < s->link_count; i++)
        if (s->links[i].last->source == c->source &&
            s->links[i].last->method == c->method)
            return true;
    return false;
}

// An operation also has other calls, such as those that look for its server.
// Returns its last call with a key of the focus, or else its last one; NULL if
// the record has none.
static const struct scene_call *last_attempt(const struct scene *s,
                                             const struct subject *op)
{
    struct evidence keys = {.value_count = 0};
    for (size_t i = 0; i < s->focus.count; i++)
        if (s->focus.all[i].kind == FOCUS_KEY && s->focus.all[i].text[0] != 0)
            keys.values[keys.value_count++] = slice_text(s->focus.all[i].text);
    const struct scene_call *last = NULL;
    for (size_t i = s->call_count; i-- > 0;) {
        const struct scene_call *c = &s->calls[i];
        if (!scene_is_of_operation(s, c, op))
            continue;
        if (evidence_has(&keys, s->items[c->send].step->event))
            return c;
        last = last != NULL ? last : c;
    }
    return last;
}

static bool is_attempt(const struct scene *s, const struct scene_call *c,
                       const struct subject *op, const struct scene_call *last)
{
    return scene_is_of_operation(s, c, op) && c->method == last->method;
}

// The attempt after `c`, which is not the last one.
static const struct scene_call *next_attempt(const struct scene *s,
                                             const struct scene_call *c,
                                             const struct subject *op,
                                             const struct scene_call *last)
{
    do
        c++;
    while (!is_attempt(s, c, op, last));
    return c;
}

// May the attempt have run without its client's knowledge, or did the client
// change its request afterward?
static bool is_telling(const struct scene *s, const struct scene_call *c,
                       const struct scene_call *next)
{
    return (c->ran != SCENE_NONE && !scene_is_answered(s, c)) ||
           !scene_is_same_message(s, c->send, next->send);
}

static bool has_changed(const struct scene *s, const struct subject *op,
                        const struct scene_call *last)
{
    for (const struct scene_call *c = s->calls; c < last; c++)
        if (is_attempt(s, c, op, last) &&
            !scene_is_same_message(s, c->send, last->send))
            return true;
    return false;
}

static void print_attempts(const struct scene *s, const struct printer *p,
                           const struct subject *op,
                           const struct scene_call *last)
{
    const struct scene_call *shown[ATTEMPTS_SHOWN + 1];
    size_t shown_count = 0;
    size_t count = 1;
    for (const struct scene_call *c = s->calls; c < last; c++) {
        if (!is_attempt(s, c, op, last))
            continue;
        count++;
        if (shown_count < ATTEMPTS_SHOWN &&
            is_telling(s, c, next_attempt(s, c, op, last)))
            shown[shown_count++] = c;
    }
    shown[shown_count++] = last;
    const struct story_node *client =
        &s->story->nodes[s->items[last->send].step->node];
    bool is_whole =
        client->gone == 0 || client->events[0].time_ns < op->from_ns;
    fprintf(p->out, "%s's %s has %s%zu attempt%s%s:\n", op->text,
            op->kind == FOCUS_RERUN ? "Append" : "operation",
            is_whole ? "" : "at least ", count, count > 1 ? "s" : "",
            count > shown_count ? ", among them" : "");
    for (size_t i = 0; i < shown_count; i++) {
        size_t send = shown[i]->send;
        print_call(s, p, shown[i],
                   i > 0 ? call_text_changes(s, p, shown[i - 1]->send, send)
                         : call_text_message(s, p, send));
        fputc('\n', p->out);
    }
}

// --- The last calls ---------------------------------------------------------

// Calls are taken in this order.
enum relevance {
    FOR_THE_ATTEMPT, // its server made them while it handled the last attempt
    EVENTFUL,        // their methods are not mainly polled
    POLLED,
};

struct last_calls {
    const struct subject *op;      // NULL, with the next: there is none
    const struct scene_call *last; // its last attempt
    const char *log;               // of matters_find_log_beneath
    int64_t end_ns;
    const struct scene_call *all[LAST_CALLS];
    size_t count;
};

static bool is_same_method(const struct scene *s, const struct scene_call *a,
                           const struct scene_call *b)
{
    return b->send != SCENE_NONE &&
           strcmp(scene_method(s, a->send), scene_method(s, b->send)) == 0;
}

static bool has_method(const struct scene *s, const struct last_calls *l,
                       const struct scene_call *c)
{
    for (size_t i = 0; i < l->count; i++)
        if (is_same_method(s, l->all[i], c))
            return true;
    return false;
}

// Do the callers of this method mostly repeat their previous call?
static bool is_polled(const struct scene *s, const struct scene_call *c)
{
    long balance = 0;
    for (size_t i = 0; i < s->call_count; i++)
        if (is_same_method(s, c, &s->calls[i]))
            balance += s->calls[i].same > 0 ? 1 : -1;
    return balance > 0;
}

static bool is_for_the_attempt(const struct last_calls *l,
                               const struct scene_call *c)
{
    return l->last != NULL && c->source == l->last->target &&
           c->send > l->last->ran && c->send < l->last->reply &&
           l->last->reply != SCENE_NONE;
}

// A series of equal calls counts as its first one.
static bool may_be_shown(const struct scene *s, const struct last_calls *l,
                         const struct scene_call *c)
{
    bool is_cut_short = s->crash != NULL && c->ran != SCENE_NONE;
    return c->send != SCENE_NONE && (c->end != SCENE_NONE || is_cut_short) &&
           scene_sent_ns(s, c) <= l->end_ns &&
           (is_for_the_attempt(l, c) ||
            (c->same == 0 && (s->items[c->send].matters || s->has_waited))) &&
           !scene_is_of_operation(s, c, l->op) && !is_in_chain(s, c) &&
           !matters_is_of_service(s, c->send, l->log);
}

// Of the calls of c's method that may be shown, the one that was handled last.
// A late request may have been sent long before.
static const struct scene_call *handled_last(const struct scene *s,
                                             const struct last_calls *l,
                                             const struct scene_call *c)
{
    const struct scene_call *last = c;
    for (const struct scene_call *o = s->calls; o < c; o++)
        if (o->reply != SCENE_NONE && last->reply != SCENE_NONE &&
            o->reply > last->reply && s->items[o->reply].time_ns <= l->end_ns &&
            is_same_method(s, c, o) && may_be_shown(s, l, o))
            last = o;
    return last;
}

// Takes the last call of each method; of a polled one, after the others.
static void find_last_calls(const struct scene *s, struct last_calls *l)
{
    struct last_calls polled = {.count = 0};
    for (int pass = FOR_THE_ATTEMPT; pass < POLLED; pass++)
        for (size_t i = s->call_count; i-- > 0 && l->count < LAST_CALLS;) {
            const struct scene_call *c = &s->calls[i];
            if ((pass == FOR_THE_ATTEMPT && !is_for_the_attempt(l, c)) ||
                !may_be_shown(s, l, c) || has_method(s, l, c) ||
                has_method(s, &polled, c))
                continue;
            if (!is_polled(s, c))
                l->all[l->count++] =
                    pass == EVENTFUL ? handled_last(s, l, c) : c;
            else if (pass == EVENTFUL && polled.count < LAST_CALLS)
                polled.all[polled.count++] = c;
        }
    for (size_t i = 0; i < polled.count && l->count < LAST_CALLS; i++)
        l->all[l->count++] = polled.all[i];
}

// Prints a call, and how often its caller has repeated it since.
static void print_series(const struct scene *s, const struct printer *p,
                         const struct scene_call *c)
{
    const struct scene_call *last = s->calls + s->call_count - 1;
    while (last > c && last->first != c->first)
        last--;
    print_call(s, p, c, call_text_message(s, p, c->send));
    if (last->same > c->same + 1)
        fprintf(p->out, "; %s %zu more times, up to %.0f ms",
                scene_is_whole(s, c->send) && scene_is_whole(s, c->end)
                    ? "the same"
                    : "the like",
                last->same - c->same, call_text_ms(p, scene_sent_ns(s, last)));
    fputc('\n', p->out);
}

// The operation whose attempts explain the failure, or NULL. A wait that has
// timed out was not for an operation that has a result.
static const struct subject *find_operation(const struct scene *s)
{
    const struct subject *op = focus_find(&s->focus, FOCUS_RERUN, NULL);
    if (op != NULL)
        return op;
    op = focus_find(&s->focus, FOCUS_OPERATION, NULL);
    const struct scene_call *last = last_attempt(s, op);
    if (last == NULL || !s->has_waited || op->until_ns == INT64_MAX)
        return op;
    struct streams x = {.scene = s, .end_ns = INT64_MAX};
    return streams_is_well(&x, last) ? NULL : op;
}

void account_print_calls(const struct scene *s, const struct printer *p)
{
    const struct subject *end = focus_find(&s->focus, FOCUS_END, NULL);
    struct last_calls l = {.op = find_operation(s),
                           .log = matters_find_log_beneath(s),
                           .end_ns = end != NULL ? end->until_ns : INT64_MAX};
    l.last = last_attempt(s, l.op);
    if (l.last != NULL &&
        (!is_in_chain(s, l.last) || has_changed(s, l.op, l.last)))
        print_attempts(s, p, l.op, l.last);
    find_last_calls(s, &l);
    if (l.count > 0)
        fputs("some calls, one for each method:\n", p->out);
    for (size_t i = 0; i < l.count; i++)
        print_series(s, p, l.all[i]);
}
