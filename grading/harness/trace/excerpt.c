#include "grading/harness/trace/excerpt.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"

enum {
    CONTEXT = 4,       // rows before the first fault
    SLOW_NS = 5000000, // what takes longer ends in a row of its own
    TEXT_BYTES = 150,  // of a message that is shown
    WHOLE_BYTES = 2000,
    FOLDED_FROM = 3, // equal rows
};

struct row {
    char *json; // all fields but the time and `times`; owned. NULL: no row
    int64_t time_ns;
    size_t times;
    bool is_fault;
    bool is_step;
    bool is_message; // only these are folded
    bool is_kept;
};

// What a row says. NULL stands for "".
struct words {
    const char *kind;
    const char *source;
    const char *target;
    const char *text;
    const char *reply;
    const char *lost;
    bool is_fault;
};

struct excerpt {
    const struct scene *scene;
    const struct printer *printer;
    struct excerpt_choice choice;
    struct row *rows; // at first, one place for each item of the scene; owned
    size_t count;
};

// --- Choosing items ---------------------------------------------------------

// Returns an item's message or log line; owned.
static char *text_of(const struct excerpt *e, size_t item,
                     const char *const *hide, size_t max)
{
    struct printing contents;
    printing_init(&contents, max);
    contents.hidden = hide;
    contents.is_bare = true;
    print_contents(&contents, e->printer, e->scene->items[item].step);
    struct slice text = buf_slice(&contents.text);
    char *owned = xasprintf("%.*s", (int)text.size, (const char *)text.data);
    printing_release(&contents);
    return owned;
}

static bool contains(const struct excerpt *e, size_t item, const char *part)
{
    if (item == SCENE_NONE)
        return false;
    char *text = text_of(e, item, NULL, WHOLE_BYTES);
    bool found = strstr(text, part) != NULL;
    free(text);
    return found;
}

static bool matches(const struct excerpt *e, const struct scene_call *c,
                    const char *wanted)
{
    struct slice method = slice_of(wanted, strcspn(wanted, " "));
    if (!slice_equal(method, slice_text(scene_method(e->scene, c->send))) &&
        !slice_equal(method, slice_text(scene_short_method(e->scene, c->send))))
        return false;
    const char *part = wanted + method.size;
    return *part == '\0' || contains(e, c->send, part + 1) ||
           contains(e, scene_reply(c), part + 1);
}

static bool is_call_shown(const struct excerpt *e, const struct scene_call *c)
{
    const struct scene *s = e->scene;
    if (scene_has_injected(s, c))
        return true;
    for (const char *const *wanted = e->choice.show; *wanted != NULL; wanted++)
        if (matches(e, c, *wanted))
            return true;
    return e->choice.show[0] == NULL && s->items[c->send].matters;
}

static bool is_log_shown(const struct excerpt *e, size_t item)
{
    if (e->choice.show[0] == NULL)
        return e->scene->items[item].matters;
    char *line = text_of(e, item, NULL, WHOLE_BYTES);
    struct slice prefix = slice_of(line, strcspn(line, ":"));
    bool is_shown = false;
    for (const char *const *wanted = e->choice.show; *wanted != NULL; wanted++)
        is_shown = is_shown || slice_equal(prefix, slice_text(*wanted));
    free(line);
    return is_shown;
}

// Other steps only set the stage, or arm faults that have rows of their own.
static bool is_step_shown(const struct scene *s, size_t item)
{
    static const enum fact_kind effects[] = {FACT_FAULT,  FACT_ALIVE,
                                             FACT_DEAD,   FACT_RESUMED,
                                             FACT_HEALED, FACT_REPAIR};
    for (size_t i = 0; i < sizeof effects / sizeof effects[0]; i++)
        if (scene_fact(s, item, effects[i]) != NULL)
            return true;
    return false;
}

// --- Rows -------------------------------------------------------------------

static char *json_of(struct words w)
{
    const char *const fields[][2] = {{"kind", w.kind},     {"source", w.source},
                                     {"target", w.target}, {"text", w.text},
                                     {"reply", w.reply},   {"lost", w.lost}};
    char *json = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&json, &size);
    for (size_t i = 0; i < sizeof fields / sizeof fields[0]; i++) {
        fprintf(out, "\"%s\": ", fields[i][0]);
        json_put(out, slice_text(fields[i][1] != NULL ? fields[i][1] : ""));
        fputs(", ", out);
    }
    fprintf(out, "\"fault\": %s", w.is_fault ? "true" : "false");
    fclose(out);
    return json;
}

// Replaces the item's row, if it has one.
static void set_row(const struct excerpt *e, size_t item, struct words w)
{
    const struct scene_item *at = &e->scene->items[item];
    free(e->rows[item].json);
    e->rows[item] = (struct row){.json = json_of(w),
                                 .time_ns = at->time_ns,
                                 .times = 1,
                                 .is_fault = w.is_fault,
                                 .is_step = at->step == NULL,
                                 .is_message = scene_is_call(at)};
}

// "Put key: ..."; owned.
static char *request_text(const struct excerpt *e, const struct scene_call *c)
{
    char *fields = text_of(e, c->send, e->choice.hide, TEXT_BYTES);
    char *text = xasprintf("%s%s%s", scene_short_method(e->scene, c->send),
                           fields[0] != '\0' ? " " : "", fields);
    free(fields);
    return text;
}

static bool is_slow(const struct scene *s, const struct scene_call *c,
                    size_t item)
{
    return item != SCENE_NONE &&
           s->items[item].time_ns - scene_sent_ns(s, c) > SLOW_NS;
}

static void add_request(const struct excerpt *e, const struct scene_call *c)
{
    const struct scene *s = e->scene;
    char *text = request_text(e, c);
    struct words w = {.kind = is_slow(s, c, c->ran) ? "departure" : "request",
                      .source = print_node(e->printer, c->source),
                      .target = print_node(e->printer, c->target),
                      .text = text,
                      .lost = c->ran == SCENE_NONE ? "request" : NULL,
                      .is_fault = scene_is_injected(s, c->lost) ||
                                  scene_is_injected(s, c->arrived)};
    set_row(e, c->send, w);
    free(text);
    if (!is_slow(s, c, c->ran))
        return;
    w.kind = "arrival";
    w.text = scene_short_method(s, c->send);
    set_row(e, c->ran, w);
}

// Does the reply come soon, and has the server no row of a request before it?
static bool is_answered_at_once(const struct excerpt *e,
                                const struct scene_call *c)
{
    if (is_slow(e->scene, c, scene_reply(c)))
        return false;
    for (size_t i = c->send + 1; i < scene_reply(c); i++) {
        const struct scene_item *item = &e->scene->items[i];
        if (e->rows[i].is_message && item->step->node == c->target &&
            !trace_is_of_reply(scene_kind(item)))
            return false;
    }
    return true;
}

static void add_reply(const struct excerpt *e, const struct scene_call *c)
{
    char *request = request_text(e, c);
    char *reply = text_of(e, scene_reply(c), e->choice.hide, TEXT_BYTES);
    struct words w = {.kind = "reply",
                      .source = print_node(e->printer, c->source),
                      .target = print_node(e->printer, c->target),
                      .text = scene_short_method(e->scene, c->send),
                      .reply = reply[0] != '\0' ? reply : "(empty)",
                      .lost = c->lost_reply != SCENE_NONE ? "reply" : NULL,
                      .is_fault = scene_is_injected(e->scene, c->lost_reply)};
    size_t item = scene_reply(c);
    if (is_answered_at_once(e, c)) {
        item = c->send;
        w.kind = "call";
        w.text = request;
        w.is_fault = w.is_fault || e->rows[item].is_fault;
    }
    set_row(e, item, w);
    free(reply);
    free(request);
}

// A start is named by its node, without the command line.
static void add_step(const struct excerpt *e, size_t item)
{
    const struct scene *s = e->scene;
    const struct fact *alive = scene_fact(s, item, FACT_ALIVE);
    char *text =
        alive != NULL && scene_fact(s, item, FACT_START) != NULL
            ? xasprintf("start %s", print_node(e->printer, alive->node))
            : xstrdup(s->items[item].deed);
    bool is_fault = scene_fact(s, item, FACT_FAULT) != NULL;
    set_row(e, item,
            (struct words){.kind = "step", .text = text, .is_fault = is_fault});
    free(text);
}

static void add_log(const struct excerpt *e, size_t item)
{
    const char *node = print_node(e->printer, e->scene->items[item].step->node);
    char *line = text_of(e, item, NULL, WHOLE_BYTES);
    const char *colon = strstr(line, ": ");
    const char *text = colon != NULL ? colon + 2 : line;
    set_row(e, item,
            (struct words){.kind = "log", .source = node, .text = text});
    free(line);
}

static void add_rows(const struct excerpt *e)
{
    const struct scene *s = e->scene;
    const struct scene_call *end = s->calls + s->call_count;
    for (const struct scene_call *c = s->calls; c < end; c++)
        if (c->send != SCENE_NONE && is_call_shown(e, c))
            add_request(e, c);
    for (const struct scene_call *c = s->calls; c < end; c++)
        if (c->send != SCENE_NONE && e->rows[c->send].json != NULL &&
            scene_reply(c) != SCENE_NONE)
            add_reply(e, c);
    bool has_begun = false; // until then, nodes start without a row
    for (size_t i = 0; i < s->count; i++) {
        if (scene_kind(&s->items[i]) == TRACE_LOG && is_log_shown(e, i))
            add_log(e, i);
        if (s->items[i].step == NULL && is_step_shown(s, i) &&
            (has_begun || scene_fact(s, i, FACT_START) == NULL))
            add_step(e, i);
        has_begun = has_begun || e->rows[i].json != NULL;
    }
}

// --- Making it short --------------------------------------------------------

static void remove_empty(struct excerpt *e)
{
    size_t kept = 0;
    for (size_t i = 0; i < e->count; i++)
        if (e->rows[i].json != NULL)
            e->rows[kept++] = e->rows[i];
    e->count = kept;
}

static bool is_repeat(const struct row *first, const struct row *later)
{
    return later->json != NULL && strcmp(first->json, later->json) == 0;
}

// Lets a row stand for its repeats, up to the next step or log line.
static void fold(const struct excerpt *e, struct row *first)
{
    size_t times = 0;
    struct row *end = first;
    for (; end < e->rows + e->count && end->is_message; end++)
        times += is_repeat(first, end);
    if (times < FOLDED_FROM)
        return;
    first->times = times;
    for (struct row *later = first + 1; later < end; later++)
        if (is_repeat(first, later)) {
            free(later->json);
            later->json = NULL;
        }
}

static bool is_anchor(const struct excerpt *e, size_t fault, size_t row)
{
    return row < e->count &&
           (row == fault || row == e->count - 1 || e->rows[row].is_step);
}

// Marks the rows to print, and returns the first that may be.
static size_t keep_nearest(const struct excerpt *e)
{
    size_t fault = 0;
    while (fault < e->count && !e->rows[fault].is_fault)
        fault++;
    size_t first = fault < e->count && fault > CONTEXT ? fault - CONTEXT : 0;
    size_t room = EXCERPT_ROWS;
    for (size_t distance = 0; distance < e->count && room > 0; distance++)
        for (size_t i = first; i < e->count && room > 0; i++) {
            bool is_near =
                is_anchor(e, fault, i + distance) ||
                (i >= first + distance && is_anchor(e, fault, i - distance));
            if (is_near && !e->rows[i].is_kept) {
                e->rows[i].is_kept = true;
                room--;
            }
        }
    return first;
}

static void print_row(const struct printer *p, int64_t time_ns,
                      const char *json, size_t times)
{
    fprintf(p->out, "{\"ms\": %.1f, %s, \"times\": %zu}\n",
            (double)(time_ns - p->first_ns) / 1e6, json, times);
}

void excerpt_print(const struct scene *s, const struct printer *p,
                   struct excerpt_choice choice)
{
    struct excerpt e = {.scene = s,
                        .printer = p,
                        .choice = choice,
                        .rows = xcalloc(s->count + 1, sizeof e.rows[0]),
                        .count = s->count};
    add_rows(&e);
    remove_empty(&e);
    for (size_t i = 0; i < e.count; i++)
        if (e.rows[i].json != NULL)
            fold(&e, &e.rows[i]);
    remove_empty(&e);

    char *gap = json_of((struct words){.kind = "gap"});
    for (size_t i = keep_nearest(&e); i < e.count; i++) {
        const struct row *row = &e.rows[i];
        if (row->is_kept)
            print_row(p, row->time_ns, row->json, row->times);
        else if (i > 0 && e.rows[i - 1].is_kept)
            print_row(p, row->time_ns, gap, 1);
    }
    free(gap);
    for (size_t i = 0; i < e.count; i++)
        free(e.rows[i].json);
    free(e.rows);
}
