// page.c - the page has, in order: the test's failure message; three views
// (relevant items, all but polls, all events), each as SVG that needs no
// script; and the events as JSON, for page.js.
#include "grading/harness/trace/page.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/json.h"
#include "common/runtime/words.h"
#include "grading/harness/check/source.h"
#include "grading/harness/trace/lead.h"
#include "grading/harness/trace/page_private.h"
#include "grading/harness/trace/state_log.h"

enum {
    HALVINGS = 10,
    SHOWN_TIMES = 10, // multiplies the row and byte limits for `make show`
    SYMBOLS_MAX = 256,
};

static const struct {
    enum view_kind kind;
    const char *name;
    size_t rows; // at most
} views[VIEWS] = {
    {VIEW_WHY, "what matters", 400},
    {VIEW_CALLS, "all but polls", 1200},
    {VIEW_ALL, "all events", 2000},
};

// The style sheet and the scripts, which the linker embeds.
#define LINKED(name)                                                           \
    extern const char name##_start[] __asm__(                                  \
        "_binary_grading_harness_trace_" #name "_start");                      \
    extern const char name##_end[] __asm__(                                    \
        "_binary_grading_harness_trace_" #name "_end")
#define TEXT_OF(name)                                                          \
    slice_of(name##_start, (size_t)(name##_end - name##_start))
LINKED(page_css);
LINKED(page_js);
LINKED(states_js);
LINKED(steer_js);

// Added to the item numbers of the passing run, to keep them distinct.
static const size_t BESIDE = 1000000;

static bool has(const struct page *p, enum focus_kind kind)
{
    return focus_find(&p->scene.focus, kind, NULL) != NULL;
}

static size_t scaled(const struct page *p, size_t limit)
{
    return has(p, FOCUS_SHOWN) ? SHOWN_TIMES * limit : limit;
}

static void put_view(const struct page *p, int number)
{
    fprintf(p->out, "<section class=\"view v%d\">", number);
    diagram_put(p, number, &p->views[number]);
    fputs("</section>\n", p->out);
}

// This run on the left, and on the right the nearest one that passes.
static void put_both(const struct page *p, const struct page *beside)
{
    fprintf(p->out,
            "<section class=\"view v%d\"><div class=pair><div tabindex=0>"
            "<h2>this run</h2>",
            VIEWS);
    diagram_put(p, VIEWS, &p->views[VIEW_CALLS]);
    fputs("</div><div tabindex=0><h2>the nearest run that passes</h2>", p->out);
    diagram_put(beside, VIEWS, &beside->views[VIEW_CALLS]);
    fputs("</div></div></section>\n", p->out);
}

// --- Data for the script ----------------------------------------------------

static void put_clock(const struct page *p, const struct trace_event *e)
{
    fputs(",\"clock\":[", p->out);
    const char *comma = "";
    for (uint32_t i = 0; i < FAULT_NODES_MAX; i++) {
        if (p->places[i] < 0)
            continue;
        fprintf(p->out, "%s%" PRIu32, comma, i < e->places ? e->clock[i] : 0);
        comma = ",";
    }
    fputc(']', p->out);
}

static size_t symbol_of(const struct page *p, uint32_t offset)
{
    size_t i = 0;
    while (i < p->symbol_count && p->offsets[i] != offset)
        i++;
    return i;
}

static void find_symbols(struct page *p)
{
    p->offsets = xcalloc(SYMBOLS_MAX, sizeof *p->offsets);
    p->symbols = xcalloc(SYMBOLS_MAX, sizeof *p->symbols);
    for (size_t i = 0; i < p->scene.count && p->scene.program != NULL; i++) {
        uint32_t offset = scene_place(&p->scene.items[i]);
        if (offset != 0 && p->symbol_count < SYMBOLS_MAX &&
            symbol_of(p, offset) == p->symbol_count)
            p->offsets[p->symbol_count++] = offset;
    }
    symbols_find(p->scene.program, p->offsets, p->symbol_count, p->symbols);
}

static void put_places(const struct page *p)
{
    for (size_t i = 0; i < p->symbol_count; i++) {
        char *place = source_place(&p->symbols[i]);
        fputs(i > 0 ? "," : "", p->out);
        json_put(p->out, slice_text(p->symbols[i].line > 0 ? place : ""));
        free(place);
    }
}

// page.js copies a message from the event of its sender, if that comes first.
static bool has_text_of_sender(const struct page *p,
                               const struct scene_item *item)
{
    enum trace_kind kind = scene_kind(item);
    size_t i = (size_t)(item - p->scene.items);
    int view = 0;
    while (view < VIEWS - 1 && p->views[view].rows[i] == SCENE_NONE)
        view++;
    return (kind == TRACE_RECEIVE || kind == TRACE_ANSWER) && item->from < i &&
           p->views[view].rows[item->from] != SCENE_NONE;
}

static void put_event(const struct page *p, size_t i)
{
    const struct scene_item *item = &p->scene.items[i];
    const struct words *w = diagram_words(p, i);
    fprintf(p->out, "{\"i\":%zu,\"time\":\"%s\",\"title\":", i + p->offset,
            w->time);
    json_put(p->out, slice_text(w->title));
    if (!has_text_of_sender(p, item)) {
        fputs(",\"text\":", p->out);
        json_put(p->out, buf_slice(&w->message.text));
        fputs(",\"fields\":", p->out);
        printing_put_fields(p->out, &w->message);
    }
    size_t symbol = symbol_of(p, scene_place(item));
    if (symbol < p->symbol_count && p->offset == 0)
        fprintf(p->out, ",\"place\":%zu", symbol);
    if (item->step != NULL) {
        fprintf(p->out, ",\"node\":%d,\"kind\":\"%s\"",
                p->places[item->step->node], scene_row(item)->word);
        put_clock(p, item->step->event);
    }
    if (item->step != NULL && scene_is_call(item)) {
        fprintf(p->out, ",\"bytes\":%" PRIu32 ",\"method\":",
                item->step->event->head.length);
        json_put(p->out, slice_text(print_method(&p->printer, item->step)));
    }
    if (has(p, FOCUS_SHOWN))
        fprintf(p->out, ",\"us\":%" PRId64,
                (item->time_ns - p->printer.first_ns) / 1000);
    if (has(p, FOCUS_SHOWN) && item->step != NULL &&
        item->begin != SCENE_NONE) {
        fprintf(p->out, ",\"call\":%zu,\"to\":", item->begin);
        json_put(p->out, slice_text(print_node(
                             &p->printer, item->step->event->head.target)));
    }
    if (item->from != SCENE_NONE)
        fprintf(p->out, ",\"from\":%zu", item->from + p->offset);
    fputc('}', p->out);
}

// Is the first view that shows the item in the range `first` to `last`?
static bool is_shown(const struct page *p, size_t item, int first, int last)
{
    for (int i = 0; i <= last; i++)
        if (p->views[i].rows[item] != SCENE_NONE)
            return i >= first;
    return false;
}

static void put_events(const struct page *p, int first, int last,
                       const char **comma)
{
    for (size_t i = 0; i < p->scene.count; i++) {
        if (!is_shown(p, i, first, last))
            continue;
        fputs(*comma, p->out);
        put_event(p, i);
        *comma = ",\n";
    }
}

// Writes the first view's data, so the page responds while it is still loading.
static void put_data(const struct page *p)
{
    fputs("<script type=\"application/json\" id=data>{\"nodes\":[", p->out);
    const char *comma = "";
    for (int i = 0; i < FAULT_NODES_MAX; i++) {
        if (p->places[i] < 0)
            continue;
        fputs(comma, p->out);
        json_put(p->out, slice_text(print_node(&p->printer, i)));
        comma = ",";
    }
    fputs("],\"places\":[", p->out);
    put_places(p);
    fprintf(p->out, "],\"failure\":%zu,\"beside\":%zu,\"events\":[\n",
            p->scene.failure != SCENE_NONE ? p->scene.failure : 0, BESIDE);
    put_events(p, 0, 0, &(const char *){""});
    fputs("]}</script>\n", p->out);
}

static void put_more_data(const struct page *p, const struct page *beside)
{
    const char *comma = "";
    fputs("<script type=\"application/json\" id=more>[\n", p->out);
    put_events(p, 1, VIEWS - 1, &comma);
    if (beside != NULL)
        put_events(beside, 0, VIEWS - 1, &comma);
    fputs("]</script>\n", p->out);
}

static void put_script(const struct page *p, struct slice script)
{
    fprintf(p->out, "<script>\n%.*s</script>\n", (int)script.size,
            (const char *)script.data);
}

static void put_states(const struct page *p, const char *folder)
{
    bool *shown = xcalloc(p->scene.count + 1, sizeof shown[0]);
    for (size_t i = 0; i < p->scene.count; i++)
        shown[i] = is_shown(p, i, 0, VIEWS - 1);
    fputs("<script type=\"application/json\" id=changes>", p->out);
    state_log_print(p->out, &p->scene, shown, folder);
    fputs("</script>\n", p->out);
    put_script(p, TEXT_OF(states_js));
    free(shown);
}

// Writes an object with the offer of each kind of fault that has one.
static void put_offer_texts(FILE *out)
{
    const char *before = "{";
    for (int kind = 0; kind < PLAN_KINDS; kind++) {
        if (plan_rows[kind].offer == NULL)
            continue;
        fprintf(out, "%s\"%s\":", before, plan_rows[kind].word);
        json_put(out, slice_text(plan_rows[kind].offer));
        before = ",";
    }
    fputc('}', out);
}

// Writes the faults that can be added to a small world, and the run's trace.
static void put_offers(const struct page *p, const char *folder)
{
    char *offers = scene_read_file(folder, "log/.offers");
    char *trace = scene_read_file(folder, "run.trace");
    if (offers[0] != '\0') {
        fputs("<script type=\"application/json\" id=offered>[", p->out);
        json_put(p->out, slice_text(offers));
        fputc(',', p->out);
        json_put(p->out, slice_text(trace));
        fputc(',', p->out);
        put_offer_texts(p->out);
        fputs("]</script>\n", p->out);
        put_script(p, TEXT_OF(steer_js));
    }
    free(trace);
    free(offers);
}

// --- The page around --------------------------------------------------------

static void put_bar(const struct page *p, const struct page *beside)
{
    for (int i = 0; i < VIEWS + (beside != NULL); i++)
        fprintf(p->out,
                "<input type=radio class=pick name=view id=w%d value=%d%s "
                "autocomplete=off>",
                i, i,
                i == (has(p, FOCUS_PASSED) ? VIEW_CALLS : VIEW_WHY) ? " checked"
                                                                    : "");
    fputs("\n<div class=bar>", p->out);
    for (int i = 0; i < VIEWS; i++)
        fprintf(p->out, "<label for=w%d>%s (%zu)</label>", i, views[i].name,
                p->views[i].count);
    if (beside != NULL)
        fprintf(p->out, "<label for=w%d>beside one that passes</label>", VIEWS);
    fputs("<select id=node aria-label=node><option value=\"\">all nodes"
          "</option></select>"
          "<select id=method aria-label=method><option value=\"\">all methods"
          "</option></select>"
          "<input type=search id=text placeholder=filter aria-label=filter>"
          "<label class=\"dim keys\"><input type=checkbox id=letters checked>"
          "keys: n next, p previous, m other end, f failure, / filter</label>"
          "</div>\n",
          p->out);
}

static void put_page(const struct page *p, const struct page *beside,
                     const char *folder)
{
    page_put_header(p, folder, TEXT_OF(page_css));
    put_bar(p, beside);
    fputs("<main><aside tabindex=0 aria-label=details>", p->out);
    page_put_explanation(p);
    fputs("<div id=panel></div>", p->out);
    diagram_put_legend(p->out);
    fputs("</aside><div id=spoken role=status></div>"
          "<div tabindex=0 role=region aria-label=events id=views>\n",
          p->out);
    put_view(p, 0);
    put_data(p);
    put_script(p, TEXT_OF(page_js));
    for (int i = 1; i < VIEWS; i++)
        put_view(p, i);
    if (beside != NULL)
        put_both(p, beside);
    fputs("</div></main>\n", p->out);
    put_more_data(p, beside);
    put_offers(p, folder);
    put_states(p, folder);
    fputs("</body></html>\n", p->out);
}

static void choose_views(struct page *p, int halvings)
{
    for (int i = 0; i < VIEWS; i++) {
        view_init(&p->views[i], &p->scene, views[i].kind,
                  (scaled(p, views[i].rows) >> halvings) + 1);
        diagram_fit(p, &p->views[i]);
    }
}

static void release_views(struct page *p)
{
    for (int i = 0; i < VIEWS; i++)
        view_release(&p->views[i]);
}

// Nodes have the same numbers in both runs.
static void choose_places(struct page *p, struct page *beside)
{
    int place = 0;
    for (int i = 0; i < FAULT_NODES_MAX; i++) {
        bool shown = false;
        for (int k = 0; k < VIEWS; k++)
            shown = shown || p->views[k].lanes[i] >= 0 ||
                    (beside != NULL && beside->views[k].lanes[i] >= 0);
        p->places[i] = shown ? place++ : -1;
        if (beside != NULL)
            beside->places[i] = p->places[i];
    }
}

static size_t next_event(const struct scene *s, size_t from)
{
    while (from < s->count && s->items[from].step == NULL)
        from++;
    return from;
}

static bool is_same(const struct trace_event *a, const struct trace_event *b)
{
    return a->head.kind == b->head.kind && a->head.source == b->head.source &&
           a->head.target == b->head.target && a->kept == b->kept &&
           memcmp(a->bytes, b->bytes, a->kept) == 0;
}

// Finds, in each run, the first event that differs from the other run.
static void find_difference(struct page *a, struct page *b)
{
    size_t i = next_event(&a->scene, 0);
    size_t k = next_event(&b->scene, 0);
    while (
        i < a->scene.count && k < b->scene.count &&
        a->scene.items[i].step->node == b->scene.items[k].step->node &&
        is_same(a->scene.items[i].step->event, b->scene.items[k].step->event)) {
        i = next_event(&a->scene, i + 1);
        k = next_event(&b->scene, k + 1);
    }
    a->different = i;
    b->different = k;
}

static void page_init(struct page *p, const struct story *s, const char *folder)
{
    *p = (struct page){.different = SCENE_NONE};
    scene_init(&p->scene, s, folder);
    printer_init(&p->printer, NULL, s, p->scene.steps, p->scene.step_count);
    p->words = xcalloc(p->scene.count + 1, sizeof p->words[0]);
    p->lead = lead_text(&p->scene, &p->printer, s->quotes);
    find_symbols(p);
}

static void page_release(struct page *p)
{
    for (size_t i = 0; i < p->scene.count; i++) {
        free(p->words[i].time);
        free(p->words[i].title);
        printing_release(&p->words[i].message);
    }
    free(p->lead);
    free(p->offsets);
    free(p->symbols);
    free(p->words);
    scene_release(&p->scene);
}

void page_write(FILE *out, const struct story *s, const char *folder,
                const struct story *passes, const char *passes_folder)
{
    struct page p;
    struct page other;
    struct page *beside = passes != NULL ? &other : NULL;
    page_init(&p, s, folder);
    if (beside != NULL) {
        page_init(&other, passes, passes_folder);
        other.offset = BESIDE;
        find_difference(&p, &other);
    }
    char *text = NULL;
    size_t size = SIZE_MAX;
    for (int i = 0; i < HALVINGS && size > scaled(&p, PAGE_BYTES); i++) {
        free(text);
        p.out = open_memstream(&text, &size);
        choose_views(&p, i);
        if (beside != NULL) {
            other.out = p.out;
            choose_views(&other, i);
        }
        choose_places(&p, beside);
        put_page(&p, beside, folder);
        fclose(p.out);
        release_views(&p);
        if (beside != NULL)
            release_views(&other);
    }
    fwrite(text, 1, size, out);
    free(text);
    page_release(&p);
    if (beside != NULL)
        page_release(&other);
}
