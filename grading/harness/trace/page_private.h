// page_private.h - what the files that write the page share.
//
// All text from a node must be escaped with words_put or json_put.
#ifndef GRADING_TRACE_PAGE_PRIVATE_H
#define GRADING_TRACE_PAGE_PRIVATE_H

#include "common/runtime/symbols.h"
#include "grading/harness/trace/print.h"
#include "grading/harness/trace/view.h"

enum {
    VIEWS = 3,
};

// An item's text, formatted once for all views and the script.
struct words {
    char *time, *title;      // owned; NULL: not printed yet
    struct printing message; // with its fields
};

struct page {
    FILE *out;
    size_t offset;    // added to item numbers: 0 or BESIDE
    size_t different; // first item that differs between runs, or SCENE_NONE
    struct printer printer;
    struct scene scene;
    struct view views[VIEWS];
    struct words *words;         // each item's text; owned
    int places[FAULT_NODES_MAX]; // each node's index in the JSON, or -1
    char *lead;                  // the result of lead_text; owned
    uint32_t *offsets;           // distinct code locations; owned
    struct symbol *symbols;      // the symbol of each offset; owned
    size_t symbol_count;
};

// --- diagram.c ---
const struct words *diagram_words(const struct page *p, size_t item);
// Gives each row the height that its text needs.
void diagram_fit(const struct page *p, struct view *v);
void diagram_put(const struct page *p, int number, const struct view *v);
void diagram_put_legend(FILE *out); // with the shapes that diagrams refer to

// --- row_text.c ---
// Where the text of a row goes, in pixels.
struct text_box {
    FILE *out; // NULL: lines are only counted
    int x;
    int y; // of the next line
    int columns;
    int lines; // so far
};

enum {
    ROW_LINE = 15, // the height of a line of text
};

// Writes a title and the message of `item`, in as many lines as they need. The
// fields that differ from those of `before` (SCENE_NONE: none) are marked.
void row_text_put(const struct page *p, struct text_box *box, const char *title,
                  size_t item, size_t before);

// --- page_header.c ---
// Writes the document's head, the verdict and the test's whole report.
void page_put_header(const struct page *p, const char *folder,
                     struct slice style);
void page_put_explanation(const struct page *p); // the top of the side panel

#endif
