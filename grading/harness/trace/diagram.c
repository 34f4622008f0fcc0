// diagram.c - draws a view, with its rows' text, as SVG that needs no script.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/words.h"
#include "grading/harness/trace/page_private.h"

enum {
    TEXT_BYTES = 1200, // limit on an event's text for page.js
    // In pixels: what a window of 1366 has beside the panel, the width of ten
    // characters, and the space around a row's text.
    DIAGRAM_WIDTH = 945,
    TEN_CHARACTERS = 73,
    GAP = 8,
    COLUMNS_MIN = 44,
    ROW_ITEMS = 4,
};

// --- What an item says ------------------------------------------------------

static const char *short_method(const struct page *p,
                                const struct story_step *step)
{
    const char *name = print_method(&p->printer, step);
    const char *dot = strchr(name, '.');
    return dot != NULL ? dot + 1 : name;
}

// Returns the failure message's label for the call's operation, or "".
static const char *label_of(const struct scene *s,
                            const struct scene_item *item)
{
    const struct scene_item *sent =
        item->begin != SCENE_NONE ? &s->items[item->begin] : item;
    const char *caller = s->story->nodes[sent->step->node].name;
    for (size_t i = 1; i < s->focus.count; i++) {
        const struct subject *op = &s->focus.all[i - 1];
        if (op[1].kind == FOCUS_LABEL && strcmp(op->text, caller) == 0 &&
            op->from_ns <= sent->time_ns && sent->time_ns < op->until_ns)
            return op[1].text;
    }
    return "";
}

// "Get #154"; owned.
static char *name_of(const struct page *p, const struct scene_item *item)
{
    const char *label = label_of(&p->scene, item);
    return xasprintf("%s%s%s", short_method(p, item->step),
                     label[0] != '\0' ? " " : "", label);
}

// Fills in a trace_row's sentence; owned.
static char *sentence_of(const char *pattern, const char *caller,
                         const char *server, const char *name)
{
    const struct {
        const char *field;
        const char *text;
    } fields[] = {{"{caller}", caller}, {"{server}", server}, {"{call}", name}};
    char *sentence = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&sentence, &size);
    for (const char *at = pattern; *at != '\0'; at++) {
        if (*at != '{') {
            fputc(*at, out);
            continue;
        }
        for (size_t i = 0; i < sizeof fields / sizeof *fields; i++)
            if (strncmp(at, fields[i].field, strlen(fields[i].field)) == 0)
                fputs(fields[i].text, out);
        at = strchr(at, '}'); // events_test.c checks each field
    }
    fclose(out);
    return sentence;
}

// "c1 asks s1: Put", without the message's fields; owned.
static char *title_of(const struct page *p, const struct scene_item *item)
{
    if (item->step == NULL)
        return xstrdup(item->deed);
    const struct trace_head *head = &item->step->event->head;
    if (!scene_is_call(item))
        return xasprintf("%s %s", print_node(&p->printer, item->step->node),
                         scene_row(item)->word);
    char same[64] = "";
    if (item->same > 1)
        snprintf(same, sizeof same, "(%zu times since %.0f ms) ",
                 item->same + 1,
                 (double)(item->since_ns - p->printer.first_ns) / 1e6);
    char *name = name_of(p, item);
    char *sentence = sentence_of(scene_row(item)->sentence,
                                 print_node(&p->printer, head->source),
                                 print_node(&p->printer, head->target), name);
    char *title = xasprintf("%s%s%s", same, sentence,
                            item->again && item->same <= 1 ? " again" : "");
    free(sentence);
    free(name);
    return title;
}

const struct words *diagram_words(const struct page *p, size_t i)
{
    const struct scene_item *item = &p->scene.items[i];
    struct words *w = &p->words[i];
    if (w->time != NULL)
        return w;
    int64_t us = (item->time_ns - p->printer.first_ns) / 1000;
    w->time = xasprintf("%.2f", (double)us / 1000);
    w->title = title_of(p, item);
    printing_init(&w->message, TEXT_BYTES);
    w->message.lists_fields = true;
    if (item->step != NULL)
        print_contents(&w->message, &p->printer, item->step);
    return w;
}

// --- The diagram ------------------------------------------------------------

static bool is_bad(const struct scene_item *item)
{
    return scene_row(item)->is_fault || scene_row(item)->is_failure;
}

static void put_mark(FILE *out, enum trace_shape shape, int x, int y)
{
    switch (shape) {
    case TRACE_SHAPE_DOT:
        fprintf(out, "<circle class=dot cx=%d cy=%d r=4 />", x, y);
        return;
    case TRACE_SHAPE_RING:
        fprintf(out, "<circle class=ring cx=%d cy=%d r=3.5 />", x, y);
        return;
    case TRACE_SHAPE_CROSS:
        fprintf(out, "<path class=cross d=\"M%d %dl8 8m0 -8l-8 8\" />", x - 4,
                y - 4);
        return;
    case TRACE_SHAPE_TRIANGLE:
        fprintf(out, "<path class=dot d=\"M%d %dl5 9h-10z\" />", x, y - 5);
        return;
    case TRACE_SHAPE_SQUARE:
        fprintf(out, "<rect class=log x=%d y=%d width=6 height=6 />", x - 3,
                y - 3);
        return;
    }
}

// The items in a row, in their order; returns how many.
static size_t items_in(const struct view *v, size_t row, size_t *items)
{
    const struct scene_item *all = v->scene->items;
    size_t own = v->items[row];
    size_t end = all[own].end;
    const size_t others[ROW_ITEMS] = {
        all[own].begin, own, end != SCENE_NONE ? all[end].from : end, end};
    size_t count = 0;
    for (size_t i = 0; i < ROW_ITEMS; i++)
        if (others[i] != SCENE_NONE && v->rows[others[i]] == row &&
            (count == 0 || others[i] > items[count - 1]))
            items[count++] = others[i];
    return count;
}

static int columns_of(const struct view *v)
{
    int columns = (DIAGRAM_WIDTH - view_width(v) - GAP) * 10 / TEN_CHARACTERS;
    return columns > COLUMNS_MIN ? columns : COLUMNS_MIN;
}

static int width_of(const struct view *v)
{
    return view_width(v) + GAP + columns_of(v) * TEN_CHARACTERS / 10;
}

static void put_message(const struct page *p, struct text_box *box, size_t i,
                        bool is_reply)
{
    const struct scene_item *item = &p->scene.items[i];
    char title[64] = "  reply:";
    if (is_reply && item->same > 1)
        snprintf(title, sizeof title, "  reply, %zu times:", item->same + 1);
    bool is_request = item->begin != SCENE_NONE &&
                      scene_row(item)->phase != TRACE_PHASE_NO_REPLY &&
                      !trace_is_of_reply(scene_kind(item)) &&
                      !scene_row(item)->is_lost;
    row_text_put(p, box, is_reply ? title : diagram_words(p, i)->title, i,
                 is_request ? p->scene.items[item->begin].retries : SCENE_NONE);
}

// Writes a row's text to `out`, unless that is NULL, and returns its lines. A
// message's send and receipt share one text.
static int put_text(const struct page *p, FILE *out, const struct view *v,
                    size_t row)
{
    size_t items[ROW_ITEMS] = {v->items[row]};
    size_t count = items_in(v, row, items);
    count += count == 0;
    const struct scene_item *last = &p->scene.items[items[count - 1]];
    bool is_one = count == 1 || (count == 2 && !is_bad(last));
    bool is_centered = out != NULL && put_text(p, NULL, v, row) == 1;
    struct text_box box = {.out = out,
                           .x = view_width(v) + GAP,
                           .y = view_y(v, row) + (is_centered ? 4 : -3),
                           .columns = columns_of(v)};
    put_message(p, &box, items[is_one && last->same > 1 ? count - 1 : 0],
                false);
    if (!is_one)
        put_message(p, &box, items[count - 1], count == ROW_ITEMS);
    return box.lines;
}

void diagram_fit(const struct page *p, struct view *v)
{
    for (size_t row = 0; row < v->count; row++) {
        int lines = put_text(p, NULL, v, row);
        view_set_height(v, row, lines * ROW_LINE + (lines > 2 ? GAP : 0));
    }
}

static void put_row(const struct page *p, int number, const struct view *v,
                    size_t row)
{
    size_t i = v->items[row];
    size_t items[ROW_ITEMS] = {i};
    size_t count = items_in(v, row, items);
    const struct scene_item *item = &p->scene.items[i];
    int y = view_y(v, row);
    int width = view_width(v);
    bool differs =
        p->different < p->scene.count && v->rows[p->different] == row;
    bool fails =
        p->scene.failure != SCENE_NONE && v->rows[p->scene.failure] == row;
    fprintf(p->out, "<g id=v%d-%zu class=\"r%s%s%s%s\" data-items=\"", number,
            i + p->offset, differs ? " diff" : "",
            item->step == NULL ? " deed" : "", is_bad(item) ? " bad" : "",
            fails ? " fail" : "");
    for (size_t k = 0; k < count; k++)
        fprintf(p->out, "%s%zu", k > 0 ? " " : "", items[k] + p->offset);
    fprintf(p->out, "\"><rect class=bg x=1 y=%d width=%d height=%d />",
            v->tops[row], width_of(v) - 1, v->tops[row + 1] - v->tops[row]);
    fprintf(p->out, "<text class=time x=%d y=%d>%s</text>", VIEW_LEFT - 4,
            y + 4, diagram_words(p, i)->time);
    const struct scene_item *first = &p->scene.items[items[0]];
    if (item->step == NULL)
        fprintf(p->out, "<line x1=%d x2=%d y1=%d y2=%d />", VIEW_LEFT, width, y,
                y);
    else
        put_mark(p->out, scene_row(first)->shape, view_x(v, first->step->node),
                 y);
    put_text(p, p->out, v, row);
    fputs("</g>\n", p->out);
}

static void put_band(const struct page *p, const struct view *v,
                     const struct band *b)
{
    static const struct {
        const char *style;
        const char *name;
        int width;
    } kinds[] = {
        [BAND_DEAD] = {"dead", "dead", 14},
        [BAND_PAUSED] = {"paused", "paused", 14},
        [BAND_CUT] = {"cut", "cut off", 22},
        [BAND_OPERATION] = {"op", "", 14},
    };
    int x = view_x(v, b->node) - kinds[b->kind].width / 2;
    int y = v->tops[b->first] + 1;
    int height = v->tops[b->last + 1] - y - 1;
    fprintf(p->out,
            "<rect class=\"band %s\" x=%d y=%d width=%d height=%d rx=3 />",
            kinds[b->kind].style, x, y, kinds[b->kind].width, height);
    if (b->kind != BAND_OPERATION)
        fprintf(p->out, "<text class=tag x=%d y=%d>%s</text>",
                x + kinds[b->kind].width + 2, y + 9, kinds[b->kind].name);
}

static void put_arrows(const struct page *p, const struct view *v)
{
    for (size_t i = 0; i < p->scene.count; i++) {
        struct arrow a;
        if (v->rows[i] == SCENE_NONE || !view_arrow(v, i, &a))
            continue;
        fprintf(p->out, "<path class=\"a%s%s%s%s\" d=\"M%d %dL%d %d\" />",
                a.reply ? " reply" : "", a.late ? " late" : "",
                a.again ? " again" : "", a.lost ? " lost" : "", a.from_x,
                a.from_y, a.to_x, a.to_y);
        if (a.reply)
            continue;
        char *name = name_of(p, &p->scene.items[i]);
        fprintf(p->out, "<text class=label x=%d y=%d>", (a.from_x + a.to_x) / 2,
                (a.from_y + a.to_y) / 2 - 4);
        words_put(p->out, slice_text(name), 24);
        fputs("</text>", p->out);
        free(name);
    }
}

static void put_names(const struct page *p, const struct view *v)
{
    fputs("<div class=names>", p->out);
    for (int i = 0; i < FAULT_NODES_MAX; i++) {
        if (v->lanes[i] < 0)
            continue;
        fprintf(p->out, "<span style=\"left:%dpx\">", view_x(v, i));
        words_put(p->out, slice_text(print_node(&p->printer, i)), 16);
        fputs("</span>", p->out);
    }
    fputs("</div>\n", p->out);
}

static void put_lanes(const struct page *p, const struct view *v)
{
    for (int i = 0; i < FAULT_NODES_MAX; i++)
        if (v->lanes[i] >= 0)
            fprintf(p->out, "<line class=life x1=%d x2=%d y1=0 y2=%d />",
                    view_x(v, i), view_x(v, i), view_height(v));
    for (size_t i = 0; i < v->band_count; i++)
        put_band(p, v, &v->bands[i]);
}

void diagram_put(const struct page *p, int number, const struct view *v)
{
    if (v->left_out > 0)
        fprintf(p->out, "<p class=dim>%zu earlier events are left out</p>",
                v->left_out);
    put_names(p, v);
    int width = width_of(v);
    fprintf(p->out,
            "<svg width=%d height=%d viewBox=\"0 0 %d %d\" role=group "
            "aria-label=\"space-time diagram\">\n",
            width, view_height(v) + 8, width, view_height(v) + 8);
    put_lanes(p, v);
    for (size_t row = 0; row < v->count; row++)
        put_row(p, number, v, row);
    // A screen reader reads the rows, whose text says what the arrows show.
    fputs("<g aria-hidden=true>", p->out);
    put_arrows(p, v);
    fputs("</g></svg>\n", p->out);
}

void diagram_put_legend(FILE *out)
{
    static const char *const entries[][2] = {
        {"<path class=a d=\"M2 7h26\" />", "request"},
        {"<path class=\"a reply\" d=\"M28 7h-26\" />", "reply"},
        {"<path class=\"a again\" d=\"M2 7h26\" />", "retry"},
        {"<text class=changed y=11>7</text>", "changed since a failed call"},
        {"<path class=\"a late\" d=\"M2 7h26\" />", "late"},
        {"<path class=\"a lost\" d=\"M2 7h20\" />", "lost or refused"},
        {"<path class=cross d=\"M11 3l8 8m0 -8l-8 8\" />", "crash, no outcome"},
        {"<rect class=log x=12 y=4 width=6 height=6 />", "log line"},
        {"<rect class=\"band op\" x=8 width=14 height=14 />", "operation"},
        {"<rect class=\"band dead\" x=8 width=14 height=14 />", "dead"},
        {"<rect class=\"band paused\" x=8 width=14 height=14 />", "paused"},
        {"<rect class=\"band cut\" x=8 width=14 height=14 />", "cut off"},
        {"<rect class=cause width=30 height=14 />", "possible cause"},
        {"<rect class=effect width=30 height=14 />", "possible effect"},
    };
    fputs("<svg width=0 height=0 aria-hidden=true><defs>"
          "<marker id=tip viewBox=\"0 0 8 8\" refX=8 refY=4 markerWidth=9 "
          "markerHeight=9 markerUnits=userSpaceOnUse orient=auto>"
          "<path d=\"M0 0L8 4L0 8z\" class=dot /></marker>"
          "<marker id=lost viewBox=\"0 0 10 10\" refX=5 refY=5 markerWidth=11 "
          "markerHeight=11 markerUnits=userSpaceOnUse>"
          "<path d=\"M1 1L9 9M9 1L1 9\" class=cross /></marker>"
          "<pattern id=hatch width=5 height=5 patternUnits=userSpaceOnUse "
          "patternTransform=\"rotate(45)\"><rect width=2 height=5 "
          "fill=\"#888\" /></pattern>"
          "<pattern id=bars width=4 height=6 patternUnits=userSpaceOnUse>"
          "<rect width=4 height=2 fill=\"#888\" /></pattern></defs></svg>\n"
          "<div class=symbols>",
          out);
    for (size_t i = 0; i < sizeof entries / sizeof *entries; i++)
        fprintf(
            out,
            "<span><svg width=30 height=14 aria-hidden=true>%s</svg>%s</span>",
            entries[i][0], entries[i][1]);
    fputs("</div>\n", out);
}
