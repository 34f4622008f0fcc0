// screen.h - prints the sections of a failure, within so many rows.
//
// A section consists of entries, which are never split: a line, and the lines
// below it that are indented by four or more further columns. A line that ends
// in a colon stays with the next entry. If not all entries fit, the sections
// share the rows by weight, and "..." stands where entries are missing.
#ifndef GRADING_CHECK_SCREEN_H
#define GRADING_CHECK_SCREEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

enum {
    SCREEN_INDENT = 4,
    SCREEN_LABEL_COLUMNS = 11,
    SCREEN_SECTIONS_MAX = 16,
};

struct screen_section {
    const char *label; // at most 10 columns, left of the text; NULL: none
    char *text;        // lines, not yet wrapped; NULL or "": no such section
    int weight;        // 0: the section is never shortened
    bool keeps_end;    // if shortened, it has its first entry and the last ones
    bool is_by_line;   // each line is an entry
    bool is_attached;  // no empty line comes before it
    bool is_literal;   // commands and paths: lines are not wrapped
    bool is_prose;     // it stays narrow, also on a wide screen
};

struct screen {
    int columns;
    int rows; // 0: any number
};

// Returns whether all entries were printed.
bool screen_print(FILE *out, struct screen screen,
                  const struct screen_section *sections, size_t count);

#endif
