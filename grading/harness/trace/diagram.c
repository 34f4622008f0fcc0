// diagram.c - draws a space-time diagram of a run as SVG, for the run's HTML
// page.
//
// Time runs downward in rows. Each node has a vertical *lane*, messages are
// arrows between lanes, and each row has its text on the right:
//
//             c1      s1      s2
//     12 ms   o------>|       |     the request, and below it the reply
//     15 ms   |       o--x    #     a lost request
//             |       |       #     (# is a *band*: s2 is dead meanwhile)
//
// view.c has already chosen the events and assigned them to rows, in a `struct
// view`. page.c calls diagram_fit to set the rows' heights, and then
// diagram_put to write the SVG. page.css styles the classes that are named
// here.
//
// An *item* is an index into run->items, the nodes' events and the test's
// actions (timeline.h). An action has no `step`. Several items can share a row:
//
//     v->rows[item]   the item's row, or NO_ITEM if it is not shown
//     v->items[row]   one of the row's items
//     v->tops[row]    the row's upper edge, in pixels
#include <stdlib.h>

#include "common/runtime/words.h"
#include "grading/harness/trace/page_private.h"

enum {
    // These four are in pixels. The diagram fits beside the side panel in a
    // window that is 1,280 pixels wide, unless it has very many lanes.
    DIAGRAM_WIDTH = 860,
    TEN_CHARACTERS = 73, // the width of ten characters of text
    GAP = 8,             // between the lanes and the text
    MARGIN = 16, // after the text, whose bold titles may be wider than counted
    COLUMNS_MIN = 44, // of text, however many lanes there are
    ROW_ITEMS = 4,    // the most items that share a row
};

// Returns whether the item is an injected fault or a failure, which the page
// highlights. timeline_traits has the properties of each kind of event.
static bool is_bad(const struct item *item)
{
    return timeline_traits(item)->is_fault || timeline_traits(item)->is_failure;
}

// Draws an event's symbol on a lane, centered at (x, y).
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

// Stores the items that share a row in `items`, in order, and returns their
// number. These are at most the four events of one call: its request is sent
// and received, and its reply is sent and received.
static size_t items_in(const struct view *v, size_t row, size_t *items)
{
    const struct item *all = v->run->items;
    size_t own = v->items[row];
    size_t end = all[own].end;
    // An item's `begin` is the sending of its call's request, and its `end` is
    // the outcome at the caller. That outcome's `from` is the sending of the
    // reply. These may coincide with `own`, so the loop takes a candidate only
    // if it is later than the one before.
    const size_t candidates[ROW_ITEMS] = {
        all[own].begin, own, end != NO_ITEM ? all[end].from : end, end};
    size_t count = 0;
    for (size_t i = 0; i < ROW_ITEMS; i++)
        if (candidates[i] != NO_ITEM && v->rows[candidates[i]] == row &&
            (count == 0 || candidates[i] > items[count - 1]))
            items[count++] = candidates[i];
    return count;
}

// Returns how many characters fit to the right of the lanes.
static int columns_of(const struct view *v)
{
    int room = DIAGRAM_WIDTH - view_width(v) - GAP - MARGIN;
    int columns = room * 10 / TEN_CHARACTERS;
    return columns > COLUMNS_MIN ? columns : COLUMNS_MIN;
}

int diagram_width(const struct view *v)
{
    return view_width(v) + GAP + columns_of(v) * TEN_CHARACTERS / 10 + MARGIN;
}

// Writes the title and the message of item `i` into `box`. `is_reply` means a
// reply below its request in the same row, which needs only a short title.
static void put_message(const struct page *page, struct text_box *box, size_t i,
                        bool is_reply)
{
    const struct item *item = &page->run.items[i];
    char title[64] = "  reply:";
    // `repeats` counts the equal calls before this one.
    if (is_reply && item->repeats > 1)
        snprintf(title, sizeof title, "  reply, %zu times:", item->repeats + 1);
    // A request may retry a failed one, which `retries` then names.
    // row_text_put highlights the fields in which the two differ.
    bool is_request = item->begin != NO_ITEM &&
                      timeline_traits(item)->phase != TRACE_PHASE_NO_REPLY &&
                      !trace_is_of_reply(timeline_kind(item)) &&
                      !timeline_traits(item)->is_lost;
    row_text_put(page, box, is_reply ? title : item_text_of(page, i)->title, i,
                 is_request ? page->run.items[item->begin].retries : NO_ITEM);
}

// Writes a row's text to `out`, and returns its number of lines. If `out` is
// NULL, the lines are only counted. A message that is sent and received in the
// same row is written once.
static int put_text(const struct page *page, FILE *out, const struct view *v,
                    size_t row)
{
    size_t items[ROW_ITEMS] = {v->items[row]};
    size_t count = items_in(v, row, items);
    size_t last = items[count > 0 ? count - 1 : 0];
    const struct item *last_item = &page->run.items[last];
    // Two items are the two ends of one message, unless the second is a fault
    // or a failure. In that case, and with more items, the last gets its own
    // text.
    bool is_one_message = count <= 1 || (count == 2 && !is_bad(last_item));
    // A single line is level with the row's mark. A dry run counts the lines.
    bool is_centered = out != NULL && put_text(page, NULL, v, row) == 1;
    struct text_box box = {.out = out,
                           .x = view_width(v) + GAP,
                           .y = view_y(v, row) + (is_centered ? 4 : -3),
                           .columns = columns_of(v)};
    // Only the last item of a repeated call knows how often it was repeated.
    bool shows_repeats = is_one_message && last_item->repeats > 1;
    put_message(page, &box, shows_repeats ? last : items[0], false);
    if (!is_one_message)
        put_message(page, &box, last, count == ROW_ITEMS);
    return box.lines;
}

// Gives each row the height that its text needs.
void diagram_fit(const struct page *page, struct view *v)
{
    for (size_t row = 0; row < v->count; row++) {
        int lines = put_text(page, NULL, v, row);
        view_set_height(v, row, lines * ROW_LINE + (lines > 2 ? GAP : 0));
    }
}

// Writes a row as an SVG group: its background, its time, its mark on the lane,
// and its text. page.js expects the background as the group's first child, and
// the mark as its third. `view_number` makes the row's id unique in the page.
//
// A page may show a passing run beside the failed one. page->different is then
// the first item at which they diverge, and page->offset keeps their item
// numbers distinct.
static void put_row(const struct page *page, int view_number,
                    const struct view *v, size_t row)
{
    size_t index = v->items[row];
    size_t items[ROW_ITEMS] = {index};
    size_t count = items_in(v, row, items);
    const struct item *item = &page->run.items[index];
    int y = view_y(v, row);
    int width = view_width(v);
    bool differs = page->different < page->run.item_count &&
                   v->rows[page->different] == row;
    bool fails =
        page->run.failure != NO_ITEM && v->rows[page->run.failure] == row;
    fprintf(page->out, "<g id=v%d-%zu class=\"r%s%s%s%s\" data-items=\"",
            view_number, index + page->offset, differs ? " diff" : "",
            item->step == NULL ? " action" : "", is_bad(item) ? " bad" : "",
            fails ? " fail" : "");
    for (size_t k = 0; k < count; k++)
        fprintf(page->out, "%s%zu", k > 0 ? " " : "", items[k] + page->offset);
    fprintf(page->out, "\"><rect class=bg x=1 y=%d width=%d height=%d />",
            v->tops[row], diagram_width(v) - 1,
            v->tops[row + 1] - v->tops[row]);
    fprintf(page->out, "<text class=time x=%d y=%d>%s</text>", VIEW_LEFT - 4,
            y + 4, item_text_of(page, index)->time);
    const struct item *first = &page->run.items[items[0]];
    if (item->step == NULL) // a test action is a line across all lanes
        fprintf(page->out, "<line x1=%d x2=%d y1=%d y2=%d />", VIEW_LEFT, width,
                y, y);
    else
        put_mark(page->out, timeline_traits(first)->shape,
                 view_x(v, first->step->node), y);
    put_text(page, page->out, v, row);
    fputs("</g>\n", page->out);
}

// Draws a band on its lane. A band spans the rows of a client's operation, or
// those in which a node is dead, paused or cut off. The last three get a label.
static void put_band(const struct page *page, const struct view *v,
                     const struct band *band)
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
    int x = view_x(v, band->node) - kinds[band->kind].width / 2;
    int y = v->tops[band->first] + 1;
    int height = v->tops[band->last + 1] - y - 1;
    fprintf(page->out,
            "<rect class=\"band %s\" x=%d y=%d width=%d height=%d rx=3 />",
            kinds[band->kind].style, x, y, kinds[band->kind].width, height);
    if (band->kind != BAND_OPERATION)
        fprintf(page->out, "<text class=tag x=%d y=%d>%s</text>",
                x + kinds[band->kind].width + 2, y + 9, kinds[band->kind].name);
}

// Draws each message's arrow, and labels a request with its method.
static void put_arrows(const struct page *page, const struct view *v)
{
    for (size_t i = 0; i < page->run.item_count; i++) {
        struct arrow a;
        if (v->rows[i] == NO_ITEM || !view_arrow(v, i, &a))
            continue;
        fprintf(page->out, "<path class=\"a%s%s%s%s\" d=\"M%d %dL%d %d\" />",
                a.reply ? " reply" : "", a.late ? " late" : "",
                a.again ? " again" : "", a.lost ? " lost" : "", a.from_x,
                a.from_y, a.to_x, a.to_y);
        if (a.reply)
            continue;
        char *name = item_text_call(page, &page->run.items[i]);
        fprintf(page->out, "<text class=label x=%d y=%d>",
                (a.from_x + a.to_x) / 2, (a.from_y + a.to_y) / 2 - 4);
        words_put(page->out, slice_text(name), 24);
        fputs("</text>", page->out);
        free(name);
    }
}

// Writes the nodes' names above the lanes. They are HTML, not SVG, so that they
// can stay in place while the diagram scrolls.
static void put_names(const struct page *page, const struct view *v)
{
    fputs("<div class=names>", page->out);
    for (int i = 0; i < FAULT_NODES_MAX; i++) {
        if (v->lanes[i] < 0)
            continue;
        fprintf(page->out, "<span style=\"left:%dpx\">", view_x(v, i));
        words_put(page->out, slice_text(print_node(&page->printer, i)), 16);
        fputs("</span>", page->out);
    }
    fputs("</div>\n", page->out);
}

static void put_lanes(const struct page *page, const struct view *v)
{
    for (int i = 0; i < FAULT_NODES_MAX; i++)
        if (v->lanes[i] >= 0)
            fprintf(page->out, "<line class=life x1=%d x2=%d y1=0 y2=%d />",
                    view_x(v, i), view_x(v, i), view_height(v));
    for (size_t i = 0; i < v->band_count; i++)
        put_band(page, v, &v->bands[i]);
}

// Writes a whole diagram. SVG paints in order, so the arrows come last, on top.
void diagram_put(const struct page *page, int number, const struct view *v)
{
    if (v->left_out > 0)
        fprintf(page->out,
                "<p class=dim>%zu earlier events are left out; <code>make "
                "trace</code> with this run's T and SEED prints them</p>",
                v->left_out);
    put_names(page, v);
    int width = diagram_width(v);
    fprintf(page->out,
            "<svg width=%d height=%d viewBox=\"0 0 %d %d\" role=group "
            "aria-label=\"space-time diagram\">\n",
            width, view_height(v) + 8, width, view_height(v) + 8);
    put_lanes(page, v);
    for (size_t row = 0; row < v->count; row++)
        put_row(page, number, v, row);
    // A screen reader reads the rows, whose text says what the arrows show.
    fputs("<g aria-hidden=true>", page->out);
    put_arrows(page, v);
    fputs("</g></svg>\n", page->out);
}

// Writes the legend, once for each page. An entry is a symbol and its meaning.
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
    // page.css refers to these arrowheads and fill patterns by their ids.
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
