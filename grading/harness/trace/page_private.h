// page_private.h - what page.c, page_header.c and diagram.c share.
//
// Whatever comes from a node goes through words_put or json_put.
#ifndef GRADING_TRACE_PAGE_PRIVATE_H
#define GRADING_TRACE_PAGE_PRIVATE_H

#include "common/runtime/symbols.h"
#include "grading/harness/trace/print.h"
#include "grading/harness/trace/view.h"

enum {
    VIEWS = 3,
};

// What an item says, printed once for all views and the script.
struct words {
    char *time, *title; // owned; NULL: not printed yet
    struct buf text;
    char *fields; // as in struct printing; owned
};

struct page {
    FILE *out;
    size_t offset;    // 0 or BESIDE
    size_t different; // the first item that the other run has not; SCENE_NONE
    struct printer printer;
    struct scene scene;
    struct view views[VIEWS];
    struct words *words;         // of each item; owned
    int places[FAULT_NODES_MAX]; // of nodes in the JSON; -1: not in it
    char *lead;                  // owned
    uint32_t *offsets;           // of places in the code; owned
    struct symbol *symbols;      // of each; owned
    size_t symbol_count;
};

// --- diagram.c ---
const struct words *diagram_words(const struct page *p, size_t item);
void diagram_put(const struct page *p, int number, const struct view *v);
void diagram_put_legend(FILE *out); // with the shapes that diagrams refer to

// --- page_header.c ---
// The head of the document, the verdict, and all that the test says.
void page_put_header(const struct page *p, const char *folder,
                     struct slice style);
void page_put_explanation(const struct page *p); // the top of the side panel

#endif
