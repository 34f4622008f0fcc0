// screen.h - prints as much of a failure report as fits into a terminal.
//
// The caller adds all entries of the report in reading order, and gives each a
// rank: the lower the number, the more important the entry. screen_print then
// chooses entries, the most important first, until the screen is full, and
// prints them in their original order.
//
// Ranks are grouped into tiers. If an entry does not fit, a shorter one of the
// same tier may still be chosen, but none of a later tier. So routine lines
// never fill the space that was too small for the cause of the failure.
#ifndef GRADING_CHECK_SCREEN_H
#define GRADING_CHECK_SCREEN_H

#include <stddef.h>
#include <stdio.h>

enum {
    SCREEN_INDENT = 2,        // blanks before each row
    SCREEN_LABEL_COLUMNS = 7, // the width of a label
    SCREEN_EXTRA_ROWS = 7,    // see SCREEN_NEEDED
    SCREEN_TIER = 1000,       // ranks in each tier
};

// The first rank of each tier. To order the entries of one tier, add a number
// below SCREEN_TIER: SCREEN_CAUSE + 1 is chosen before SCREEN_CAUSE + 2.
enum {
    // The entry is shown even if it does not fit.
    SCREEN_ALWAYS = 0,
    // It is shown even if that takes up to SCREEN_EXTRA_ROWS too many.
    SCREEN_NEEDED = SCREEN_TIER,
    // It may explain the failure, and is shown if it fits.
    SCREEN_CAUSE = 2 * SCREEN_TIER,
    // It is background, and is shown if room is left.
    SCREEN_ROUTINE = 3 * SCREEN_TIER,
    // It is shown only if the rows are not limited, as in a saved report.
    SCREEN_WHOLE = 4 * SCREEN_TIER,
    SCREEN_NEVER = 5 * SCREEN_TIER,
};

// A piece of the report, which is shown either completely or not at all.
struct screen_entry {
    char *text;        // one or more lines, not yet wrapped
    const char *label; // a word to the left of the text, or NULL; borrowed
    int rank;
    // Entries with the same number, other than 0, form a list, such as the
    // faults of a run. If one is left out, the next one begins with "...".
    int list;
    // The events of a run share their dots, whichever lists they are in. A row
    // of dots follows the last one that is shown, if later ones are left out.
    bool is_event;
    bool is_literal; // do not wrap it, so that a command or path can be copied
    bool is_shown;   // only screen.c uses this
};

// Set `columns` and `rows`, and zero the rest.
struct screen {
    int columns;
    int rows;                     // 0 means that there is no limit
    struct screen_entry *entries; // owned, with their texts
    size_t count;
};

// Adds an entry, and takes ownership of its text. Ignores an entry whose text
// is NULL or "".
void screen_add(struct screen *screen, struct screen_entry entry);

// Prints the entries that fit, and frees all entries.
void screen_print(FILE *out, struct screen *screen);

#endif
