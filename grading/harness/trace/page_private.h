// page_private.h - declares what the files that write a run's HTML page share.
//
// The page shows a test's failure message, and diagrams of the messages between
// its nodes. page.c fills in a struct page, and calls the functions below to
// write the HTML. Each section names the file that defines its functions.
//
// A diagram has rows of *items*: the nodes' events and the test's actions,
// numbered in order (timeline.h). The reader switches between three diagrams,
// the *views*: the items that explain the failure, all but repeated calls, and
// all items (view.h). A script shows the details of an item, from JSON data.
//
// The page may also show a similar run that passes, next to the failing one.
// That run has a struct page of its own, which functions receive as `beside`.
//
// Text from a node is untrusted. Always escape it with words_put or json_put.
#ifndef GRADING_TRACE_PAGE_PRIVATE_H
#define GRADING_TRACE_PAGE_PRIVATE_H

#include "common/runtime/symbols.h"
#include "grading/harness/trace/print.h"
#include "grading/harness/trace/view.h"

enum {
    VIEWS = 3, // one for each `enum view_kind`
    // This is added to the passing run's item numbers, to keep them distinct.
    BESIDE = 1000000,
    SYMBOLS_MAX = 256, // the most source lines that the page names
};

// An item's text, which is formatted once for all views and for the script.
struct item_text {
    char *time, *title;      // owned; NULL until the item is formatted
    struct printing message; // the message, and where its fields are
};

// One run, and all that is needed to write it into the page.
struct page {
    FILE *out;
    size_t offset;    // added to item numbers: 0, or BESIDE in the passing run
    size_t different; // the first item that differs between runs, or NO_ITEM
    struct printer printer; // formats messages and node names
    struct timeline run;
    struct view views[VIEWS];
    struct item_text *texts;         // each item's text; owned
    int json_nodes[FAULT_NODES_MAX]; // each node's index in the JSON, or -1
    char *diagnosis;                 // where to look in the code; owned
    // The places in the nodes' program that have sent messages, and the
    // function, file and line of each. page_find_symbols fills them in.
    uint32_t offsets[SYMBOLS_MAX];
    struct symbol symbols[SYMBOLS_MAX];
    size_t symbol_count;
};

// --- item_text.c ---
// Returns a call's method and label, such as "Get #154". The caller frees it.
char *item_text_call(const struct page *page, const struct item *item);
// Returns an item's text, and formats it on first use. The page owns it.
const struct item_text *item_text_of(const struct page *page, size_t item);

// --- diagram.c ---
// Returns the width of a view with its text, in pixels.
int diagram_width(const struct view *v);
// Gives each row the height that its text needs.
void diagram_fit(const struct page *page, struct view *v);
// Writes a view. `number` makes its row ids unique within the page.
void diagram_put(const struct page *page, int number, const struct view *v);
// Writes the legend, and the SVG markers and patterns that diagrams refer to.
void diagram_put_legend(FILE *out);

// --- row_text.c ---
// The place of a row's text, which advances as lines are written.
struct text_box {
    FILE *out; // NULL if lines are only counted
    int x;
    int y; // the baseline of the next line, in pixels
    int columns;
    int lines; // the number of lines so far
};

enum {
    ROW_LINE = 15, // the height of a line of text, in pixels
};

// Writes a title and the message of `item`, wrapped into at most seven lines.
// Unless `before` is NO_ITEM, marks the fields that differ from that item's.
void row_text_put(const struct page *page, struct text_box *box,
                  const char *title, size_t item, size_t before);

// --- page_data.c ---
// Translates the code locations that have sent messages into source lines.
void page_find_symbols(struct page *page);
// Returns the number of the first view that shows the item, or VIEWS if none
// does.
int page_first_view(const struct page *page, size_t item);
// Writes the nodes, the source lines and the first view's events as JSON.
void page_put_data(const struct page *page);
// Writes the events that only later views show, and those of the passing run
// unless `beside` is NULL.
void page_put_more_data(const struct page *page, const struct page *beside);

// --- page_header.c ---
// Writes the document's head with the style sheet `style`, why the test failed,
// and its whole report. `dir` is the directory of the saved run.
void page_put_header(const struct page *page, const char *dir,
                     struct slice style);
// Writes the top of the side panel: the diagnosis, the hints, what the test
// saw, and the calls that it waited for.
void page_put_explanation(const struct page *page);

// --- state_log.c ---
// Writes the changes of the nodes' states as a JSON array. `dir` is the
// directory of the saved run.
void state_log_print(const struct page *page, const char *dir);

#endif
