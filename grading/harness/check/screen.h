// screen.h - prints the sections of a failure, within so many rows.
//
// A section consists of entries, which are never split: a line, and the lines
// below it that are indented by four or more further columns. A line that ends
// in a colon stays with the next entry. If not all entries fit, the sections
// share the rows by weight, and "..." stands where entries are missing.
//
// A section is shortened from its end, unless it has ranks. Then each line is
// an entry, and those with the lowest numbers are shown, in the order of the
// text.
#ifndef GRADING_CHECK_SCREEN_H
#define GRADING_CHECK_SCREEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

enum {
    SCREEN_INDENT = 4,
    SCREEN_LABEL_COLUMNS = 11,
    SCREEN_SECTIONS_MAX = 16,
    // Lines from this rank on get only rows that no other entry can use.
    SCREEN_SPARE_RANK = 1000,
};

struct screen_section {
    const char *label;  // at most 10 columns, left of the text; NULL: none
    char *text;         // lines, not yet wrapped; NULL or "": no such section
    const int *ranks;   // one for each line, none of them empty; NULL: none
    size_t entries_max; // that are shown, whatever the rows; 0: all
    int weight;         // 0: the section is never shortened
    bool has_heading;   // its first entry is not shown without the next one
    bool hides_gaps;    // it does not claim to be whole, so it needs no "..."
    bool keeps_end;   // if shortened, it has its first entry and the last ones
    bool is_by_line;  // each line is an entry
    bool is_attached; // no empty line comes before it
    bool is_literal;  // commands and paths: lines are not wrapped
    bool is_prose;    // it stays narrow, also on a wide screen
};

struct screen {
    int columns;
    int rows; // 0: any number
};

// Returns whether the rows were enough.
bool screen_print(FILE *out, struct screen screen,
                  const struct screen_section *sections, size_t count);

#endif
