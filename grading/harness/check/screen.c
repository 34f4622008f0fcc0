#include "grading/harness/check/screen.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum {
    HANGING = 8, // the indentation of a line's further rows
    ROOM_MIN = 20,
    NUMBER_BYTES = 5,
};

void screen_add(struct screen *s, struct screen_entry entry)
{
    if (entry.text == NULL || entry.text[0] == '\0') {
        free(entry.text);
        return;
    }
    // Code under test may print anything, also what would control the terminal.
    for (char *at = entry.text; *at != '\0'; at++)
        if (iscntrl((unsigned char)*at) && *at != '\n')
            *at = *at == '\t' || *at == '\r' ? ' ' : '?';
    s->entries = xrealloc(s->entries, (s->count + 1) * sizeof *s->entries);
    s->entries[s->count++] = entry;
}

// --- Wrapping ---------------------------------------------------------------

// Such a word stays with the one before it, as in "term 5".
static bool is_short_number(const char *word)
{
    return isdigit((unsigned char)word[0]) &&
           strcspn(word, " \n") <= NUMBER_BYTES;
}

// Returns how many bytes of a line go into a row: whole words, at least one.
static size_t take_words(const char *line, size_t size, size_t room)
{
    if (size <= room)
        return size;
    size_t start = strspn(line, " ");
    for (size_t end = room; end > start; end--)
        if (line[end] == ' ' && !is_short_number(line + end + 1))
            return end;
    for (size_t end = room; end > start; end--) // the row has only numbers
        if (line[end] == ' ')
            return end;
    const char *blank = memchr(line + start, ' ', size - start);
    return blank != NULL ? (size_t)(blank - line) : size;
}

// These functions print, or only measure if `out` is NULL. They return the rows
// that a terminal needs.

static int put_line(FILE *out, int columns, const struct screen_entry *e,
                    const char *label, const char *line)
{
    size_t size = strcspn(line, "\n");
    int margin = SCREEN_INDENT + (e->label != NULL ? SCREEN_LABEL_COLUMNS : 0);
    int hanging = e->label != NULL || e->rank == SCREEN_ALWAYS ? 0 : HANGING;
    int rows = 0;
    for (int indent = margin; size > 0; indent = margin + hanging) {
        int room = columns - indent > ROOM_MIN ? columns - indent : ROOM_MIN;
        size_t taken =
            e->is_literal ? size : take_words(line, size, (size_t)room);
        if (out != NULL)
            fprintf(out, "%*s%-*s%.*s\n", SCREEN_INDENT, "",
                    indent - SCREEN_INDENT,
                    rows == 0 && label != NULL ? label : "", (int)taken, line);
        rows += 1 + (indent + (int)taken - 1) / columns;
        taken += strspn(line + taken, " ");
        line += taken;
        size -= taken;
    }
    return rows;
}

static bool follows_gap(const struct screen *s, const struct screen_entry *e)
{
    for (size_t i = (size_t)(e - s->entries); e->list != 0 && i-- > 0;)
        if (s->entries[i].list == e->list)
            return !s->entries[i].is_shown;
    return false;
}

static int put_entry(FILE *out, const struct screen *s,
                     const struct screen_entry *e)
{
    char *text = follows_gap(s, e)
                     ? xasprintf("... %s", e->text + strspn(e->text, ". "))
                     : xstrdup(e->text);
    int rows = 0;
    for (char *rest = text; rest != NULL;)
        rows += put_line(out, s->columns, e, rows == 0 ? e->label : NULL,
                         strsep(&rest, "\n"));
    free(text);
    return rows;
}

static int put_shown(FILE *out, const struct screen *s)
{
    int rows = 0;
    for (size_t i = 0; i < s->count; i++)
        if (s->entries[i].is_shown)
            rows += put_entry(out, s, &s->entries[i]);
    return rows;
}

// --- Choosing ---------------------------------------------------------------

// The best entry that is not shown and has a rank below `limit`, or NULL.
static struct screen_entry *find_next(const struct screen *s, int limit)
{
    struct screen_entry *best = NULL;
    for (size_t i = 0; i < s->count; i++) {
        struct screen_entry *e = &s->entries[i];
        if (!e->is_shown && e->rank < (best != NULL ? best->rank : limit))
            best = e;
    }
    return best;
}

static bool fits(const struct screen *s, int rank)
{
    int extra = rank < SCREEN_CAUSE ? SCREEN_EXTRA_ROWS : 0;
    return s->rows == 0 || rank < SCREEN_NEEDED ||
           put_shown(NULL, s) <= s->rows + extra;
}

// Leaves out an entry, and the rest of its list.
static void give_up(const struct screen *s, struct screen_entry *e)
{
    e->is_shown = false;
    for (struct screen_entry *o = s->entries; o < s->entries + s->count; o++)
        if (o == e || (e->list != 0 && o->list == e->list && !o->is_shown))
            o->rank = SCREEN_NEVER;
}

void screen_print(FILE *out, struct screen *s)
{
    int limit = s->rows > 0 ? SCREEN_WHOLE : SCREEN_NEVER;
    // Ends: each round shows an entry, or gives it up.
    for (struct screen_entry *e = find_next(s, limit); e != NULL;
         e = find_next(s, limit)) {
        e->is_shown = true;
        if (fits(s, e->rank))
            continue;
        limit = (e->rank / SCREEN_TIER + 1) * SCREEN_TIER;
        give_up(s, e);
    }
    put_shown(out, s);
    for (size_t i = 0; i < s->count; i++)
        free(s->entries[i].text);
    free(s->entries);
}
