// screen.c - prints as much of a failure report as fits into a terminal.
//
// A report is a sequence of entries, each with a rank: the lower the rank, the
// more important the entry. Suppose that five entries have one row each, and
// the screen has three:
//
//     the test has failed   SCREEN_ALWAYS
//     s1 starts             SCREEN_ROUTINE
//     s1 is killed          SCREEN_CAUSE
//     c1 gets no reply      SCREEN_CAUSE
//     s2 sends a ping       SCREEN_ROUTINE
//
// Then the output is:
//
//     the test has failed
//     ... s1 is killed
//     c1 gets no reply
//
// The four events have the same `list` number, so "..." shows that the event
// before "s1 is killed" is left out. Each SCREEN_ rank begins a *tier* of
// SCREEN_TIER ranks, by which a caller can order entries more finely.
//
// screen_print, at the end, is greedy. It marks the most important remaining
// entry as shown, measures the whole report, and takes the entry back if the
// report has become too long. Measuring is printing with `out` set to NULL, so
// the two always agree about how lines are wrapped.
#include "grading/harness/check/screen.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum {
    HANGING_INDENT = 8, // extra blanks before the later rows of a wrapped line
    MIN_WIDTH = 20,     // text gets this many columns on any terminal
    SHORT_NUMBER_MAX = 5, // bytes; see is_short_number
};

void screen_add(struct screen *s, struct screen_entry entry)
{
    if (entry.text == NULL || entry.text[0] == '\0') {
        free(entry.text);
        return;
    }
    // The code under test may print anything, including escape sequences that
    // would control the terminal.
    for (char *at = entry.text; *at != '\0'; at++)
        if (iscntrl((unsigned char)*at) && *at != '\n')
            *at = *at == '\t' || *at == '\r' ? ' ' : '?';
    s->entries = xrealloc(s->entries, (s->count + 1) * sizeof entry);
    s->entries[s->count++] = entry;
}

// --- Wrapping ---------------------------------------------------------------

// A short number stays in the row of the word before it, as in "term 5".
static bool is_short_number(const char *word)
{
    return isdigit((unsigned char)word[0]) &&
           strcspn(word, " \n") <= SHORT_NUMBER_MAX;
}

// Returns how many of the line's `size` bytes go into a row of `width` columns.
// The row has whole words only, and at least one, even if that is too wide.
static size_t find_break(const char *line, size_t size, size_t width)
{
    if (size <= width)
        return size;
    size_t start = strspn(line, " ");
    for (size_t end = width; end > start; end--)
        if (line[end] == ' ' && !is_short_number(line + end + 1))
            return end;
    for (size_t end = width; end > start; end--) // only numbers follow blanks
        if (line[end] == ' ')
            return end;
    const char *blank = memchr(line + start, ' ', size - start);
    return blank != NULL ? (size_t)(blank - line) : size;
}

// --- Printing and measuring -------------------------------------------------
// The print_ functions return how many rows of the terminal their text takes.
// If `out` is NULL, they only count.

// Prints one line of an entry's text, wrapped into rows, with `label` before
// the first row. An entry that `is_literal`, such as a command to copy, is not
// wrapped.
static int print_line(FILE *out, int columns, const struct screen_entry *entry,
                      const char *label, const char *line)
{
    bool has_label = entry->label != NULL;
    int margin = SCREEN_INDENT + (has_label ? SCREEN_LABEL_COLUMNS : 0);
    int hanging =
        has_label || entry->rank == SCREEN_ALWAYS ? 0 : HANGING_INDENT;
    size_t size = strlen(line);
    int rows = 0;
    for (int indent = margin; size > 0; indent = margin + hanging) {
        int width = columns - indent > MIN_WIDTH ? columns - indent : MIN_WIDTH;
        size_t taken =
            entry->is_literal ? size : find_break(line, size, (size_t)width);
        if (out != NULL)
            fprintf(out, "%*s%-*s%.*s\n", SCREEN_INDENT, "",
                    indent - SCREEN_INDENT,
                    rows == 0 && label != NULL ? label : "", (int)taken, line);
        // The terminal itself wraps a row that is still too wide.
        rows += 1 + (indent + (int)taken - 1) / columns;
        taken += strspn(line + taken, " ");
        line += taken;
        size -= taken;
    }
    return rows;
}

static bool are_listed_together(const struct screen_entry *a,
                                const struct screen_entry *b)
{
    if (a->is_event || b->is_event)
        return a->is_event && b->is_event;
    return a->list != 0 && a->list == b->list;
}

// Returns whether the previous entry of the same list is left out.
static bool follows_gap(const struct screen *s, size_t index)
{
    for (size_t i = index; i-- > 0;)
        if (are_listed_together(&s->entries[i], &s->entries[index]))
            return !s->entries[i].is_shown;
    return false;
}

// Returns whether the entry is the first of the events that are left out at the
// end of a run.
static bool begins_last_gap(const struct screen *s, size_t index)
{
    if (!s->entries[index].is_event || follows_gap(s, index))
        return false;
    for (size_t i = index; i < s->count; i++)
        if (s->entries[i].is_event && s->entries[i].is_shown)
            return false;
    return true;
}

static int print_entry(FILE *out, const struct screen *s, size_t index)
{
    const struct screen_entry *entry = &s->entries[index];
    // The dots for a gap replace the entry's own indentation or dots.
    char *text =
        follows_gap(s, index)
            ? xasprintf("... %s", entry->text + strspn(entry->text, ". "))
            : xstrdup(entry->text);
    int rows = 0;
    for (char *rest = text; rest != NULL;)
        rows +=
            print_line(out, s->columns, entry, rows == 0 ? entry->label : NULL,
                       strsep(&rest, "\n"));
    free(text);
    return rows;
}

static int print_shown(FILE *out, const struct screen *s)
{
    int rows = 0;
    for (size_t i = 0; i < s->count; i++) {
        if (s->entries[i].is_shown)
            rows += print_entry(out, s, i);
        else if (begins_last_gap(s, i))
            rows += print_line(out, s->columns, &s->entries[i], NULL, "...");
    }
    return rows;
}

// --- Choosing ---------------------------------------------------------------

// Returns the most important entry that is not shown yet and has a rank below
// `cutoff`, or NULL. Among equal ranks, the first entry wins.
static struct screen_entry *next_candidate(const struct screen *s, int cutoff)
{
    struct screen_entry *best = NULL;
    for (size_t i = 0; i < s->count; i++) {
        struct screen_entry *entry = &s->entries[i];
        if (!entry->is_shown &&
            entry->rank < (best != NULL ? best->rank : cutoff))
            best = entry;
    }
    return best;
}

// Returns whether the shown entries fit, after one of this rank was added. A
// screen with 0 rows has no limit. The tier SCREEN_ALWAYS always fits, and the
// tier SCREEN_NEEDED may exceed the screen by a few rows.
static bool fits(const struct screen *s, int rank)
{
    if (s->rows == 0 || rank < SCREEN_NEEDED)
        return true;
    int extra_rows = rank < SCREEN_CAUSE ? SCREEN_EXTRA_ROWS : 0;
    return print_shown(NULL, s) <= s->rows + extra_rows;
}

// Leaves out an entry permanently. The entries of its list that are not shown
// yet are less important, and must not take its place, so they go too.
static void drop(const struct screen *s, struct screen_entry *dropped)
{
    dropped->is_shown = false;
    dropped->rank = SCREEN_NEVER;
    for (size_t i = 0; dropped->list != 0 && i < s->count; i++)
        if (s->entries[i].list == dropped->list && !s->entries[i].is_shown)
            s->entries[i].rank = SCREEN_NEVER;
}

void screen_print(FILE *out, struct screen *s)
{
    // Entries of the tier SCREEN_WHOLE appear only if the rows are unlimited.
    int cutoff = s->rows > 0 ? SCREEN_WHOLE : SCREEN_NEVER;
    struct screen_entry *entry = NULL;
    // ends: each round shows an entry or drops it
    while ((entry = next_candidate(s, cutoff)) != NULL) {
        entry->is_shown = true;
        if (fits(s, entry->rank))
            continue;
        // A shorter entry of the same tier may still fit. Later tiers are cut
        // off, so that routine lines do not take the place of a cause.
        cutoff = (entry->rank / SCREEN_TIER + 1) * SCREEN_TIER;
        drop(s, entry);
    }
    print_shown(out, s);
    for (size_t i = 0; i < s->count; i++)
        free(s->entries[i].text);
    free(s->entries);
}
