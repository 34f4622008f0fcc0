// window.c - see window.h. Each check parses the whole text again, so the
// window is independent of the format: it only deletes events from the text.
#include "grading/linear/watch/window.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/read/spelling.h"
#include "grading/linear/txns/acts.h"
#include "grading/linear/watch/forget.h"
#include "grading/linear/watch/past.h"

enum {
    LINE = 64,  // the approximate bytes per event
    RECENT = 4, // the latest w->lines / RECENT operations are always kept
    PREAMBLE_MAX = 4 << 20, // the most bytes before the first event
};

// The window's text, as parsed by one check.
struct view {
    struct linear_history recent;
    struct linear_events events;
    struct linear_history h; // the past, and then `recent`
    int64_t cut;             // in `h`: where the most recent operations begin
};

void window_init(struct window *w, struct linear_reading how,
                 struct linear_options options, size_t lines)
{
    *w = (struct window){
        .how = how, .options = options, .lines = lines, .full = lines * LINE};
    w->how.threads = 1;
    if (how.nil == LINEAR_NIL_FORMAT) // use the stricter reading of nil
        w->how.nil = LINEAR_NIL_ABSENT;
    buf_init(&w->text, SIZE_MAX / 2);
    linear_history_init(&w->past);
}

void window_release(struct window *w)
{
    buf_release(&w->text);
    linear_history_release(&w->past);
    free(w->doubt);
    free(w->ops);
    free(w->keys);
}

size_t window_room(const struct window *w)
{
    return w->text.size < w->full ? w->full - w->text.size : 0;
}

enum window_finding window_doubt(struct window *w, enum window_finding finding,
                                 const char *why)
{
    free(w->doubt);
    w->doubt = xstrdup(why);
    return finding;
}

// --- Reading -----------------------------------------------------------------

// Whether too little has arrived to recognize the format.
static bool is_preamble(const struct window *w)
{
    return w->how.format == LINEAR_ANY && w->text.size < PREAMBLE_MAX &&
           (w->how.is == LINEAR_ANY ||
            (w->how.is == LINEAR_LINES &&
             memchr(w->text.data, '}', w->text.size) == NULL));
}

static enum window_finding read_text(struct window *w, struct view *v,
                                     bool ended)
{
    unsigned spelling = spelling_version(&w->how);
    if (linear_is_encoded(buf_slice(&w->text)))
        return window_doubt(w, WINDOW_LOST,
                            "the history is compressed or in UTF-16");
    w->how.growing = !ended;
    w->how.events = &v->events;
    char *bad = linear_read_bytes("", buf_slice(&w->text), &w->how, &v->recent);
    w->how.events = NULL;
    bool malformed = bad != NULL && (ended || !is_preamble(w));
    if (malformed)
        window_doubt(w, WINDOW_SUSPECT, strchr(bad, ' ') + 1); // skips ":LINE:"
    free(bad);
    if (malformed)
        return WINDOW_SUSPECT;
    if (v->recent.count > 0)
        w->how.format = w->how.is;
    if (v->events.count < w->event_count || v->recent.count < w->op_count ||
        (w->forgotten > 0 && spelling != spelling_version(&w->how)))
        return window_doubt(w, WINDOW_SUSPECT,
                            "new lines change the meaning of earlier ones");
    return w->how.skipped > 0
               ? window_doubt(w, WINDOW_FINE, "lines were skipped")
               : WINDOW_FINE;
}

static enum window_finding note_event(struct window *w, const struct view *v,
                                      const struct linear_event *e)
{
    const struct linear_op *op = &v->recent.ops[e->op];
    bool interval = e->calls && e->returns;
    if (e->calls)
        w->ops[w->op_count++] = (struct window_op){
            .number = w->counts.ops++, .mark = interval ? op->call : e->mark};
    w->ops[e->op].open = !e->returns;
    w->counts.failed += e->returns && op->outcome == LINEAR_FAILED;
    w->succeeded =
        w->succeeded || op->outcome == LINEAR_OK || op->outcome == LINEAR_NO;
    w->unmarked = w->unmarked || (!interval && e->mark < 0);
    w->unordered =
        w->unordered || interval || (e->mark >= 0 && e->mark < w->last_mark);
    w->last_mark = e->mark > w->last_mark ? e->mark : w->last_mark;
    if (op->call > INT64_MAX / 2 || op->ret > INT64_MAX / 2)
        return window_doubt(w, WINDOW_LOST, "a timestamp exceeds 2^62");
    if ((e->mark >= 0 && e->mark < w->horizon) ||
        (w->unordered && w->unmarked)) // W1
        return window_doubt(w, WINDOW_LOST,
                            "the lines are not in chronological order");
    if (w->ops[e->op].forgotten && op->outcome != LINEAR_MAYBE)
        return window_doubt(w, WINDOW_SUSPECT,
                            "a call returned after leaving the window");
    return WINDOW_FINE;
}

static enum window_finding note_events(struct window *w, const struct view *v)
{
    enum window_finding finding = WINDOW_FINE;
    w->ops = xrealloc(w->ops, (v->recent.count + 1) * sizeof w->ops[0]);
    while (w->event_count < v->events.count && finding == WINDOW_FINE)
        finding = note_event(w, v, &v->events.at[w->event_count++]);
    return finding;
}

// --- The history that is checked ---------------------------------------------

// Parsers reject a key with two types, but cannot see forgotten operations.
static bool has_one_type(struct window_key *key, const struct linear_op *op)
{
    unsigned plain = 1U << LINEAR_PUT | 1U << LINEAR_APPEND | 1U << LINEAR_CAS;
    key->kinds |= 1U << op->kind;
    for (unsigned kind = 0; kind <= LINEAR_TXN; kind++)
        if ((key->kinds >> kind & 1) != 0 &&
            linear_type_of((uint8_t)kind) != linear_type_of(op->kind))
            return false;
    return (key->kinds >> LINEAR_VPUT & 1) == 0 || (key->kinds & plain) == 0;
}

static int32_t lower_version(int32_t version, int32_t by)
{
    return version == LINEAR_NO_VERSION ? version
           : version > by               ? version - by
                                        : 0;
}

// Renumbers versions to match the past. Returns false if a key has two types.
static bool fit_to_past(struct window *w, struct linear_history *h)
{
    bool fine = true;
    for (size_t i = w->past.count; i < h->count && !is_txns(h); i++) {
        struct linear_op *op = &h->ops[i];
        struct window_key *key = &w->keys[op->key];
        op->wanted = lower_version(op->wanted, key->skipped);
        op->version = lower_version(op->version, key->skipped);
        fine = fine && has_one_type(key, op);
    }
    return fine;
}

static void hide_outcome(struct linear_op *op, enum linear_outcome outcome)
{
    op->outcome = (uint8_t)outcome;
    op->seen = LINEAR_SAW_UNKNOWN;
    if (op->kind != LINEAR_TXN)
        op->version = LINEAR_NO_VERSION;
}

// Joins the past and the recent operations. If lines are not in time order,
// hides the latest results: the writes that they saw may not have arrived yet.
static void join(struct window *w, struct view *v, bool ended)
{
    past_join(&w->past, &v->recent, &v->h);
    w->keys = xrealloc(w->keys, (v->h.keys.count + 1) * sizeof w->keys[0]);
    for (size_t i = w->counts.keys; i <= v->h.keys.count; i++)
        w->keys[i] = (struct window_key){};
    w->counts.keys = v->h.keys.count;
    w->counts.txns = is_txns(&v->h);
    size_t recent = w->lines / RECENT + 1;
    v->cut = w->op_count > recent ? v->h.ops[v->h.count - recent].call : 0;
    for (size_t i = 0; i < w->op_count; i++) {
        struct linear_op *op = &v->h.ops[w->past.count + i];
        bool waits = w->unordered && !ended;
        if (w->ops[i].forgotten || w->keys[op->key].undecided ||
            (waits && op->call >= v->cut))
            hide_outcome(op, LINEAR_FAILED);
        else if (waits && op->ret >= v->cut)
            hide_outcome(op,
                         linear_op_writes(op) ? LINEAR_MAYBE : LINEAR_FAILED);
    }
}

static enum window_finding judge(struct window *w, struct view *v)
{
    struct linear_history *h = &v->h;
    enum window_finding finding = WINDOW_FINE;
    enum window_finding wrong = w->unordered ? WINDOW_LOST : WINDOW_SUSPECT;
    if (!fit_to_past(w, h))
        return window_doubt(w, wrong,
                            "a key has operations of different types");
    if (h->begins_any && !is_txns(h) && h->model == NULL)
        linear_find_begins(h, &w->options);
    struct linear_report *reports = linear_check_keys(h, &w->options);
    for (size_t i = 0; i < h->keys.count && finding == WINDOW_FINE; i++) {
        struct linear_explanation e;
        if (reports[i].verdict == LINEAR_YES)
            continue;
        bool unknown = reports[i].verdict == LINEAR_UNKNOWN;
        linear_explain(h, &w->options, &reports[i], &e);
        char *why = xasprintf(
            "%s%s",
            unknown ? "" : "the latest operations look wrong: ", e.sentence);
        finding = window_doubt(w, unknown ? WINDOW_FINE : wrong, why); // W3
        w->keys[i].undecided = true;
        free(why);
        linear_explanation_release(&e);
    }
    free(reports);
    return finding;
}

// --- Making room -------------------------------------------------------------

// The first operation stays, since parsers infer the file's style from it,
// except for a lock, where it would be an unreleased Acquire. The last event
// stays, since the text after it may be the start of the next event.
static bool needs_text(const struct window *w, const struct view *v, size_t op)
{
    return !w->ops[op].forgotten || w->ops[op].open ||
           op == v->events.at[v->events.count - 1].op ||
           (op == 0 && linear_type_of(v->recent.ops[0].kind) != LINEAR_LOCK);
}

// Deletes the text of unneeded events, each up to the start of the next event.
static void cut_text(struct window *w, const struct view *v)
{
    const struct linear_event *events = v->events.at;
    const unsigned char *end = w->text.data + w->text.size;
    w->text.size = (size_t)(events[0].at - w->text.data);
    w->event_count = 0;
    for (size_t i = 0; i < v->events.count; i++) {
        const unsigned char *next =
            i + 1 < v->events.count ? events[i + 1].at : end;
        size_t size = (size_t)(next - events[i].at);
        if (!needs_text(w, v, events[i].op))
            continue;
        memmove(w->text.data + w->text.size, events[i].at, size);
        w->text.size += size;
        w->event_count++;
    }
    w->op_count = 0;
    for (size_t i = 0; i < v->recent.count; i++)
        if (needs_text(w, v, i))
            w->ops[w->op_count++] = w->ops[i];
}

// Leaves as much free room as text remains, so total checking time is linear.
static void make_room(struct window *w, const struct view *v)
{
    if (v->recent.count > 0) {
        struct linear_history next;
        forget_before(w, &v->h, v->cut, &next);
        linear_history_release(&w->past);
        w->past = next;
        cut_text(w, v);
    }
    w->full = 2 * w->text.size + (w->past.count + w->past.keys.count) * LINE;
    if (w->full < w->lines * LINE)
        w->full = w->lines * LINE;
}

enum window_finding window_check(struct window *w, bool ended)
{
    struct view v = {.cut = 0};
    linear_history_init(&v.recent);
    linear_history_init(&v.h);
    enum window_finding finding = read_text(w, &v, ended);
    if (finding == WINDOW_FINE)
        finding = note_events(w, &v);
    if (finding == WINDOW_FINE && v.recent.count > 0) {
        join(w, &v, ended);
        finding = judge(w, &v);
    }
    if (finding == WINDOW_FINE && ended && !w->succeeded)
        window_doubt(w, finding, "no operation has succeeded");
    if (finding == WINDOW_FINE && !ended && window_room(w) == 0)
        make_room(w, &v);
    linear_history_release(&v.h);
    linear_history_release(&v.recent);
    free(v.events.at);
    return finding;
}
