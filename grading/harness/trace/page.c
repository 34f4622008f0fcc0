// page.c - assembles the HTML page of a run: the test's failure message, a
// diagram of the nodes' messages, and a side panel for the selected event.
//
// A run is a list of *items*, the nodes' events and the test's actions
// (timeline.h). The user can switch between three *views*, which are SVG
// diagrams of more and more of these items. If the caller supplies a similar
// run that passes, a fourth view shows both runs side by side. That run has a
// `struct page` of its own, called `beside`.
//
// page_write, at the end of this file, analyzes the run and lays out the views.
// put_page then writes the parts, in this order:
//
//   1. The failure message and the side panel (page_header.c).
//   2. The first view (diagram.c), its events as JSON (page_data.c), and
//      page.js, which makes the page interactive.
//   3. The other views, and their events.
//   4. The faults that the user can add (steer.js), and the nodes' states
//      (states.js).
//
// So a browser can show the first view and respond to keys while it is still
// loading the rest.
#include "grading/harness/trace/page.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "grading/harness/trace/diagnosis.h"
#include "grading/harness/trace/page_private.h"

enum {
    PANEL_WIDTH = 417, // the side panel (page.css) and a scroll bar, in pixels
    HALVINGS = 10, // the most attempts to bring the page within its size limit
};

// The first view has the items that seem relevant to the failure (rank.h). The
// second leaves out only *polls*, calls that repeat the previous one and get
// the same reply.
static const struct {
    const char *name;
    size_t rows; // the most items that the view shows
} views[VIEWS] = {
    [VIEW_WHY] = {"what matters", 400},
    [VIEW_CALLS] = {"all but polls", 1200},
    [VIEW_ALL] = {"all events", 2000},
};

static const unsigned char page_css[] = {
#embed "page.css"
};
static const unsigned char page_js[] = {
#embed "page.js"
};
static const unsigned char states_js[] = {
#embed "states.js"
};
static const unsigned char steer_js[] = {
#embed "steer.js"
};

static void put_view(const struct page *page, int number)
{
    fprintf(page->out, "<section class=\"view v%d\">", number);
    diagram_put(page, number, &page->views[number]);
    fputs("</section>\n", page->out);
}

// Writes the fourth view, with this run on the left and the passing run on the
// right. The other views have the numbers below VIEWS, so this one has VIEWS.
static void put_both(const struct page *page, const struct page *beside)
{
    fprintf(page->out,
            "<section class=\"view v%d\"><div class=pair><div tabindex=0>"
            "<h2>this run</h2>",
            VIEWS);
    diagram_put(page, VIEWS, &page->views[VIEW_CALLS]);
    fputs("</div><div tabindex=0><h2>the nearest run that passes</h2>",
          page->out);
    diagram_put(beside, VIEWS, &beside->views[VIEW_CALLS]);
    fputs("</div></div></section>\n", page->out);
}

// --- The optional scripts ---------------------------------------------------

static void put_script(const struct page *page, struct slice script)
{
    fprintf(page->out, "<script>\n%.*s</script>\n", (int)script.size,
            (const char *)script.data);
}

// Writes the changes of the nodes' states, and the script that shows them. A
// graded run has no states, and its report would refuse to run that script.
static void put_states(const struct page *page, const char *dir)
{
    fputs("<script type=\"application/json\" id=changes>", page->out);
    state_log_print(page, dir);
    fputs("</script>\n", page->out);
    FILE *log = timeline_open(dir, "log/.states");
    if (log == NULL)
        return;
    fclose(log);
    put_script(page, slice_of(states_js, sizeof states_js));
}

// Writes a JSON object that maps each kind of fault to the text that offers it
// to the user, such as {"lose-reply":"lose the reply"}. plan_rows lists the
// kinds (common/runtime/events.c).
static void put_offer_texts(FILE *out)
{
    const char *separator = "{";
    for (int kind = 0; kind < PLAN_KINDS; kind++) {
        if (plan_rows[kind].offer == NULL)
            continue;
        fprintf(out, "%s\"%s\":", separator, plan_rows[kind].word);
        json_put(out, slice_text(plan_rows[kind].offer));
        separator = ",";
    }
    fputc('}', out);
}

// Writes the *offers*, which are the faults that a user can add to a simulated
// run, and their script. The script gets a JSON array of three: the offers, the
// file run.trace, with which a user can replay the run, and the offers' texts.
// Writes nothing unless seeds/show.c has listed offers in log/.offers.
static void put_offers(const struct page *page, const char *dir)
{
    char *offers = timeline_read_file(dir, "log/.offers");
    char *trace = timeline_read_file(dir, "run.trace");
    if (offers[0] != '\0') {
        fputs("<script type=\"application/json\" id=offered>[", page->out);
        json_put(page->out, slice_text(offers));
        fputc(',', page->out);
        json_put(page->out, slice_text(trace));
        fputc(',', page->out);
        put_offer_texts(page->out);
        fputs("]</script>\n", page->out);
        put_script(page, slice_of(steer_js, sizeof steer_js));
    }
    free(trace);
    free(offers);
}

// --- The whole page ---------------------------------------------------------

// Writes the toolbar. Radio buttons choose the view, so that this works without
// a script. A passing run opens with its calls, since it has no failure to
// explain.
static void put_bar(const struct page *page, const struct page *beside)
{
    int first = timeline_has(&page->run, FOCUS_PASSED) ? VIEW_CALLS : VIEW_WHY;
    for (int i = 0; i < VIEWS + (beside != NULL); i++)
        fprintf(page->out,
                "<input type=radio class=pick name=view id=w%d value=%d%s "
                "autocomplete=off>",
                i, i, i == first ? " checked" : "");
    fputs("\n<div class=bar>", page->out);
    for (int i = 0; i < VIEWS; i++)
        fprintf(page->out, "<label for=w%d>%s (%zu)</label>", i, views[i].name,
                page->views[i].count);
    if (beside != NULL)
        fprintf(page->out, "<label for=w%d>beside one that passes</label>",
                VIEWS);
    fputs("<select id=node aria-label=node><option value=\"\">all nodes"
          "</option></select>"
          "<select id=method aria-label=method><option value=\"\">all methods"
          "</option></select>"
          "<input type=search id=text placeholder=filter aria-label=filter>"
          "<label class=\"dim keys\"><input type=checkbox id=letters checked>"
          "keys: n next, p previous, m other end, f failure, / filter</label>"
          "</div>\n",
          page->out);
}

// Moves the side panel below the diagram if the window is too narrow for both.
// This rule cannot be in page.css, because the limit depends on the run.
static void put_layout(const struct page *page)
{
    int width = 0;
    for (int i = 0; i < VIEWS; i++)
        if (diagram_width(&page->views[i]) > width)
            width = diagram_width(&page->views[i]);
    fprintf(page->out,
            "<style media=\"screen and (max-width: %dpx)\">"
            "main { grid-template: minmax(0, 3fr) minmax(0, 2fr) / 100%%; }"
            "aside { border: 0; border-top: 2px solid var(--line); }</style>",
            width + PANEL_WIDTH);
}

// Writes the whole page. `beside` is the nearest passing run, or NULL.
static void put_page(const struct page *page, const struct page *beside,
                     const char *dir)
{
    page_put_header(page, dir, slice_of(page_css, sizeof page_css));
    put_layout(page);
    put_bar(page, beside);
    fputs("<main><aside tabindex=0 aria-label=details>", page->out);
    page_put_explanation(page);
    fputs("<div id=panel></div>", page->out);
    diagram_put_legend(page->out);
    fputs("</aside><div id=spoken role=status></div>"
          "<div tabindex=0 role=region aria-label=events id=views>\n",
          page->out);
    put_view(page, 0);
    page_put_data(page);
    put_script(page, slice_of(page_js, sizeof page_js));
    for (int i = 1; i < VIEWS; i++)
        put_view(page, i);
    if (beside != NULL)
        put_both(page, beside);
    fputs("</div></main>\n", page->out);
    page_put_more_data(page, beside);
    put_offers(page, dir);
    put_states(page, dir);
    fputs("</body></html>\n", page->out);
}

// Replaces the layout of the views, with their row limits halved `halvings`
// times.
static void choose_views(struct page *page, int halvings)
{
    for (int i = 0; i < VIEWS; i++) {
        view_release(&page->views[i]);
        view_init(&page->views[i], &page->run, (enum view_kind)i,
                  (views[i].rows >> halvings) + 1);
        // Make each row as high as its wrapped text.
        diagram_fit(page, &page->views[i]);
    }
}

// Numbers the nodes for the JSON, in json_nodes. A node gets -1 if no view has
// a *lane*, a vertical line, for it. A node has the same number in both runs.
static void number_nodes(struct page *page, struct page *beside)
{
    int next = 0;
    for (int node = 0; node < FAULT_NODES_MAX; node++) {
        bool shown = false;
        for (int k = 0; k < VIEWS; k++)
            shown = shown || page->views[k].lanes[node] >= 0 ||
                    (beside != NULL && beside->views[k].lanes[node] >= 0);
        page->json_nodes[node] = shown ? next++ : -1;
        if (beside != NULL)
            beside->json_nodes[node] = page->json_nodes[node];
    }
}

// Returns the first item from `from` on that is a node's event, not an action.
static size_t next_event(const struct timeline *run, size_t from)
{
    while (from < run->item_count && run->items[from].step == NULL)
        from++;
    return from;
}

// Compares two events, with the `kept` bytes that were recorded of their
// messages.
static bool is_same_event(const struct trace_event *a,
                          const struct trace_event *b)
{
    return a->head.kind == b->head.kind && a->head.source == b->head.source &&
           a->head.target == b->head.target && a->kept == b->kept &&
           memcmp(a->bytes, b->bytes, a->kept) == 0;
}

// Finds, in each run, the first event that differs from the other run. Sets
// `different` to that item, or to the item count if the run ends first.
static void find_difference(struct page *a, struct page *b)
{
    size_t i = next_event(&a->run, 0);
    size_t k = next_event(&b->run, 0);
    while (i < a->run.item_count && k < b->run.item_count &&
           a->run.items[i].step->node == b->run.items[k].step->node &&
           is_same_event(a->run.items[i].step->event,
                         b->run.items[k].step->event)) {
        i = next_event(&a->run, i + 1);
        k = next_event(&b->run, k + 1);
    }
    a->different = i;
    b->different = k;
}

// Analyzes the run in `dir`, and looks up the source lines that the page names.
// The views are laid out later, because they depend on the size limit.
static void page_init(struct page *page, const struct story *story,
                      const char *dir)
{
    *page = (struct page){.different = NO_ITEM};
    timeline_init(&page->run, story, dir);
    printer_init(&page->printer, NULL, story, page->run.steps,
                 page->run.step_count);
    page->texts = xcalloc(page->run.item_count + 1, sizeof page->texts[0]);
    page->diagnosis = diagnosis_text(&page->run, &page->printer, story->quotes);
    page_find_symbols(page);
}

static void page_release(struct page *page)
{
    for (size_t i = 0; i < page->run.item_count; i++) {
        free(page->texts[i].time);
        free(page->texts[i].title);
        printing_release(&page->texts[i].message);
    }
    for (int i = 0; i < VIEWS; i++)
        view_release(&page->views[i]);
    free(page->diagnosis);
    free(page->texts);
    timeline_release(&page->run);
}

// The page's size is known only once it is written. It is therefore written to
// memory, with ever fewer rows until it fits.
void page_write(FILE *out, const struct story *story, const char *dir,
                const struct story *passes, const char *passes_dir)
{
    struct page page;
    struct page passing;
    struct page *beside = passes != NULL ? &passing : NULL;
    page_init(&page, story, dir);
    if (beside != NULL) {
        page_init(&passing, passes, passes_dir);
        // The offset keeps the two runs' item numbers distinct in the HTML.
        passing.offset = BESIDE;
        find_difference(&page, &passing);
    }
    char *text = NULL;
    size_t size = SIZE_MAX;
    for (int i = 0; i < HALVINGS && size > PAGE_BYTES; i++) {
        free(text);
        page.out = open_memstream(&text, &size);
        choose_views(&page, i);
        if (beside != NULL) {
            passing.out = page.out;
            choose_views(&passing, i);
        }
        number_nodes(&page, beside);
        put_page(&page, beside, dir);
        fclose(page.out);
    }
    fwrite(text, 1, size, out);
    free(text);
    page_release(&page);
    if (beside != NULL)
        page_release(&passing);
}
