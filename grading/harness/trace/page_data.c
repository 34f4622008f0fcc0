// page_data.c - writes a run's events as JSON into the run's HTML page, where
// page.js uses them to show the details of an event. page.c calls this file.
//
// The page has several diagrams, called *views*, each of which shows some of
// the run's *items*: the nodes' events and the test's actions. Each item that
// some view shows is written once, into one of two script elements:
//
//     id=data  {"nodes":["c1","s1"], "places":[...], "events":[...], ...}
//     id=more  [...]
//
// The first has the items of the first view, so that this view responds before
// the rest of the file has loaded. The second has all others.
//
// `places` lists the source lines that have sent messages. To save space, an
// event refers to its node and its place by their indexes in these lists.
#include <inttypes.h>
#include <stdlib.h>

#include "common/runtime/json.h"
#include "grading/harness/check/source.h"
#include "grading/harness/trace/page_private.h"

// Writes the event's vector clock, for the nodes that the page shows. The
// others have a negative json_nodes[i]. `places` is here the length of the
// recorded clock.
static void put_clock(const struct page *page, const struct trace_event *event)
{
    fputs(",\"clock\":[", page->out);
    const char *comma = "";
    for (uint32_t i = 0; i < FAULT_NODES_MAX; i++) {
        if (page->json_nodes[i] < 0)
            continue;
        fprintf(page->out, "%s%" PRIu32, comma,
                i < event->places ? event->clock[i] : 0);
        comma = ",";
    }
    fputc(']', page->out);
}

// Returns the index of `offset` in page->offsets, or symbol_count if it is not
// there.
static size_t symbol_of(const struct page *page, uint32_t offset)
{
    size_t i = 0;
    while (i < page->symbol_count && page->offsets[i] != offset)
        i++;
    return i;
}

// A trace records the code that has sent a message as an offset in the
// executable. This collects the distinct offsets, and translates each into a
// *symbol*, which has the file and the line.
void page_find_symbols(struct page *page)
{
    for (size_t i = 0; i < page->run.item_count && page->run.program != NULL;
         i++) {
        uint32_t offset = timeline_place(&page->run.items[i]);
        if (offset != 0 && page->symbol_count < SYMBOLS_MAX &&
            symbol_of(page, offset) == page->symbol_count)
            page->offsets[page->symbol_count++] = offset;
    }
    symbols_find(page->run.program, page->offsets, page->symbol_count,
                 page->symbols);
}

// Writes the elements of the list `places`, with "" for an unknown line.
static void put_places(const struct page *page)
{
    for (size_t i = 0; i < page->symbol_count; i++) {
        char *place = source_place(&page->symbols[i]);
        fputs(i > 0 ? "," : "", page->out);
        json_put(page->out, slice_text(page->symbols[i].line > 0 ? place : ""));
        free(place);
    }
}

// Returns the first view that has a row for the item, or VIEWS if none has.
int page_first_view(const struct page *page, size_t item)
{
    int view = 0;
    while (view < VIEWS && page->views[view].rows[item] == NO_ITEM)
        view++;
    return view;
}

// Returns whether the item's text can be omitted, which keeps the page small. A
// received message has the same text as the event that sent it (`from`). If the
// same view shows that event earlier, page.js copies the text from there.
static bool has_text_of_sender(const struct page *page, size_t i)
{
    const struct item *item = &page->run.items[i];
    enum trace_kind kind = timeline_kind(item);
    return (kind == TRACE_RECEIVE || kind == TRACE_ANSWER) && item->from < i &&
           page->views[page_first_view(page, i)].rows[item->from] != NO_ITEM;
}

// Writes one item as a JSON object. It omits the keys that do not apply:
//
//     i, time, title   the item's number, time in ms, and heading
//     text, fields     its message, and where each field lies in that text
//     place, node      indexes into the two lists
//     kind, clock      a name such as "send", and the vector clock
//     bytes, method    the message's size, and the call's method
//     from             the item that sent the message received here
//     us, call, to     time in microseconds; the call's first item and server
//
// Only a page of `make show` (FOCUS_SHOWN) has the last three. steer.js uses
// them to match events with the faults that it offers.
static void put_event(const struct page *page, size_t i)
{
    const struct item *item = &page->run.items[i];
    const struct item_text *text = item_text_of(page, i);
    fprintf(page->out,
            "{\"i\":%zu,\"time\":\"%s\",\"title\":", i + page->offset,
            text->time);
    json_put(page->out, slice_text(text->title));
    if (!has_text_of_sender(page, i)) {
        fputs(",\"text\":", page->out);
        json_put(page->out, buf_slice(&text->message.text));
        fputs(",\"fields\":", page->out);
        printing_put_fields(page->out, &text->message);
    }
    size_t symbol = symbol_of(page, timeline_place(item));
    // The page may also show a passing run for comparison. Only that run has a
    // page->offset, which keeps its item numbers distinct. Its places are not
    // listed.
    if (symbol < page->symbol_count && page->offset == 0)
        fprintf(page->out, ",\"place\":%zu", symbol);
    if (item->step != NULL) {
        fprintf(page->out, ",\"node\":%d,\"kind\":\"%s\"",
                page->json_nodes[item->step->node],
                timeline_traits(item)->name);
        put_clock(page, item->step->event);
    }
    if (item->step != NULL && timeline_is_call(item)) {
        fprintf(page->out, ",\"bytes\":%" PRIu32 ",\"method\":",
                item->step->event->head.length);
        json_put(page->out,
                 slice_text(print_method(&page->printer, item->step)));
    }
    if (timeline_has(&page->run, FOCUS_SHOWN))
        fprintf(page->out, ",\"us\":%" PRId64,
                (item->time_ns - page->printer.first_ns) / 1000);
    if (timeline_has(&page->run, FOCUS_SHOWN) && item->step != NULL &&
        item->begin != NO_ITEM) {
        fprintf(page->out, ",\"call\":%zu,\"to\":", item->begin);
        json_put(page->out,
                 slice_text(print_node(&page->printer,
                                       item->step->event->head.target)));
    }
    if (item->from != NO_ITEM)
        fprintf(page->out, ",\"from\":%zu", item->from + page->offset);
    fputc('}', page->out);
}

// Writes the items that first appear in the views `first` to `last`. *comma is
// the separator to write before the next one.
static void put_events(const struct page *page, int first, int last,
                       const char **comma)
{
    for (size_t i = 0; i < page->run.item_count; i++) {
        int view = page_first_view(page, i);
        if (view < first || view > last)
            continue;
        fputs(*comma, page->out);
        put_event(page, i);
        *comma = ",\n";
    }
}

// Writes the element "data". Its `failure` is the item at which the page opens,
// and the item numbers of a passing run begin at `beside`.
void page_put_data(const struct page *page)
{
    fputs("<script type=\"application/json\" id=data>{\"nodes\":[", page->out);
    const char *comma = "";
    for (int i = 0; i < FAULT_NODES_MAX; i++) {
        if (page->json_nodes[i] < 0)
            continue;
        fputs(comma, page->out);
        json_put(page->out, slice_text(print_node(&page->printer, i)));
        comma = ",";
    }
    fputs("],\"places\":[", page->out);
    put_places(page);
    fprintf(page->out, "],\"failure\":%zu,\"beside\":%d,\"events\":[\n",
            page->run.failure != NO_ITEM ? page->run.failure : 0, BESIDE);
    // The last argument is a temporary separator, which starts out empty.
    put_events(page, 0, 0, &(const char *){""});
    fputs("]}</script>\n", page->out);
}

// Writes the element "more". `beside` is the passing run, or NULL.
void page_put_more_data(const struct page *page, const struct page *beside)
{
    const char *comma = "";
    fputs("<script type=\"application/json\" id=more>[\n", page->out);
    put_events(page, 1, VIEWS - 1, &comma);
    if (beside != NULL)
        put_events(beside, 0, VIEWS - 1, &comma);
    fputs("]</script>\n", page->out);
}
