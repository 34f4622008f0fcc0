// screen.h - prints the entries of a failure that fit into a terminal.
//
// Each entry has a rank. Those with the lowest numbers are shown, in the order
// in which they were added. Once an entry does not fit, none of a later tier is
// shown.
#ifndef GRADING_CHECK_SCREEN_H
#define GRADING_CHECK_SCREEN_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>

enum {
    SCREEN_INDENT = 2,
    SCREEN_LABEL_COLUMNS = 7,
    SCREEN_EXTRA_ROWS = 7,
    SCREEN_TIER = 1000,
};

// A rank is one of these tiers, plus a number below SCREEN_TIER.
enum {
    SCREEN_ALWAYS = 0,
    SCREEN_NEEDED = SCREEN_TIER, // it may take SCREEN_EXTRA_ROWS
    SCREEN_CAUSE = 2 * SCREEN_TIER,
    SCREEN_ROUTINE = 3 * SCREEN_TIER,
    SCREEN_WHOLE = 4 * SCREEN_TIER, // only if the rows are not limited
    SCREEN_NEVER = 5 * SCREEN_TIER,
};

struct screen_entry {
    char *text;        // lines, not yet wrapped
    const char *label; // left of the text; NULL: none
    int rank;
    // Entries with the same number, other than 0, claim to be complete. So
    // "..." begins an entry if the one before it is missing.
    int list;
    bool is_literal; // commands and paths are not wrapped
    bool is_shown;   // private
};

struct screen {
    int columns;
    int rows;                     // 0: any number
    struct screen_entry *entries; // owned, with their texts
    size_t count;
};

// Takes ownership of the entry's text. Adds nothing if that is NULL or "".
void screen_add(struct screen *s, struct screen_entry entry);

// Prints the entries that fit, and frees all.
void screen_print(FILE *out, struct screen *s);

#endif
