#include "grading/harness/check/screen.h"

#include <assert.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum {
    HANGING = 4, // further indentation of what belongs to the line above
    ROOM_MIN = 20,
    PROSE_COLUMNS = 78,
};

struct entry {
    const char *text; // borrowed from the section
    size_t size;      // with the last newline, if there is one
    int rows;
    bool is_shown;
};

// A section, and which of its entries are shown.
struct layout {
    const struct screen_section *section;
    struct entry *entries; // owned
    size_t count;
    size_t shown;
    int rows;     // of those that are shown
    bool is_full; // its next entry does not fit
};

static int margin_of(const struct screen_section *section)
{
    return SCREEN_INDENT + (section->label != NULL ? SCREEN_LABEL_COLUMNS : 0);
}

// --- Wrapping ---------------------------------------------------------------

// Returns how many bytes of a line go into a row: whole words, at least one.
static size_t take_words(const char *line, size_t size, size_t room)
{
    if (size <= room)
        return size;
    size_t start = strspn(line, " ");
    for (size_t end = room; end > start; end--)
        if (line[end] == ' ')
            return end;
    const char *blank = memchr(line + start, ' ', size - start);
    return blank != NULL ? (size_t)(blank - line) : size;
}

// Prints a line after `label` (NULL: after blanks), or only measures it if
// `out` is NULL. Returns the rows that a terminal needs for it.
static int put_line(FILE *out, int columns, const struct screen_section *s,
                    const char *label, const char *line, size_t size)
{
    int margin = margin_of(s);
    size_t own = strspn(line, " ");
    int hanging = s->is_prose || own >= size ? 0 : (int)own + 2;
    int width =
        s->is_prose && columns > PROSE_COLUMNS ? PROSE_COLUMNS : columns;
    int rows = 0;
    for (int indent = margin; rows == 0 || size > 0;
         indent = margin + hanging) {
        int room = width - indent > ROOM_MIN ? width - indent : ROOM_MIN;
        size_t taken =
            s->is_literal ? size : take_words(line, size, (size_t)room);
        if (out != NULL && taken > 0)
            fprintf(out, "%*s%-*s%.*s", SCREEN_INDENT, "",
                    indent - SCREEN_INDENT,
                    rows == 0 && label != NULL ? label : "", (int)taken, line);
        if (out != NULL)
            fputc('\n', out);
        rows += 1 + (indent + (int)taken - 1) / columns;
        while (taken < size && line[taken] == ' ')
            taken++;
        line += taken;
        size -= taken;
    }
    return rows;
}

static int put_entry(FILE *out, int columns, const struct screen_section *s,
                     const char *label, const struct entry *e)
{
    int rows = 0;
    for (const char *line = e->text; line < e->text + e->size;) {
        size_t size = strcspn(line, "\n");
        rows += put_line(out, columns, s, rows == 0 ? label : NULL, line, size);
        line += size + 1;
    }
    return rows;
}

// --- Entries ----------------------------------------------------------------

static const char *next_line(const char *line)
{
    const char *end = strchrnul(line, '\n');
    return end + (*end != '\0');
}

static const char *end_of_entry(const char *line)
{
    const char *next = next_line(line);
    if (*next != '\0' && next - line > 1 && next[-2] == ':')
        return end_of_entry(next);
    size_t indent = strspn(line, " ");
    while (*next != '\0' && strspn(next, " ") >= indent + HANGING)
        next = next_line(next);
    return next;
}

static void layout_init(struct layout *l, const struct screen_section *section,
                        int columns)
{
    *l = (struct layout){.section = section};
    const char *at = section->text != NULL ? section->text : "";
    at += strspn(at, "\n");
    while (at[strspn(at, "\n")] != '\0') {
        l->entries = xrealloc(l->entries, (l->count + 1) * sizeof *l->entries);
        struct entry *e = &l->entries[l->count++];
        bool is_line = section->is_by_line || section->ranks != NULL;
        const char *end = is_line ? next_line(at) : end_of_entry(at);
        *e = (struct entry){.text = at, .size = (size_t)(end - at)};
        e->rows = put_entry(NULL, columns, section, NULL, e);
        at += e->size;
    }
}

static bool can_grow(const struct layout *l)
{
    size_t max = l->section->entries_max;
    return l->shown < l->count && (max == 0 || l->shown < max);
}

static struct entry *next_entry(const struct layout *l)
{
    const int *ranks = l->section->ranks;
    if (ranks == NULL) {
        bool from_end = l->section->keeps_end && l->shown > 0;
        return &l->entries[from_end ? l->count - l->shown : l->shown];
    }
    size_t best = 0;
    for (size_t i = 0; i < l->count; i++)
        if (l->entries[best].is_shown ||
            (!l->entries[i].is_shown && ranks[i] < ranks[best]))
            best = i;
    return &l->entries[best];
}

// Does "..." stand for entry `i`, and those that are missing after it?
static bool begins_gap(const struct layout *l, size_t i)
{
    return i > 0 && !l->entries[i].is_shown && l->entries[i - 1].is_shown &&
           !l->section->hides_gaps;
}

static int rows_of(const struct layout *l)
{
    int rows = l->shown > 0 && !l->section->is_attached;
    for (size_t i = 0; i < l->count; i++)
        rows += l->entries[i].is_shown ? l->entries[i].rows : begins_gap(l, i);
    return rows;
}

static struct entry *show_next(struct layout *l)
{
    struct entry *next = next_entry(l);
    next->is_shown = true;
    l->shown++;
    return next;
}

// Shows the next entry if it fits, with the empty line and "...", into *left
// rows, and takes those.
static bool grow(struct layout *l, int *left)
{
    size_t shown = l->shown;
    struct entry *first = show_next(l);
    bool is_heading = shown == 0 && l->section->has_heading && can_grow(l);
    struct entry *last = is_heading ? show_next(l) : first;
    int rows = rows_of(l);
    if (rows - l->rows > *left) {
        first->is_shown = last->is_shown = false;
        l->shown = shown;
        return false;
    }
    *left -= rows - l->rows;
    l->rows = rows;
    return true;
}

// The rank of the entry that grow would show last; 0 without ranks.
static int next_rank(const struct layout *l)
{
    const int *ranks = l->section->ranks;
    if (ranks == NULL)
        return 0;
    if (l->shown > 0 || !l->section->has_heading)
        return ranks[next_entry(l) - l->entries];
    int best = INT_MAX;
    for (size_t i = 1; i < l->count; i++)
        best = ranks[i] < best ? ranks[i] : best;
    return best;
}

// The section that has the fewest rows for its weight; NULL: none can grow by
// an entry of at most this rank.
static struct layout *find_poorest(struct layout *all, size_t count, int rank)
{
    struct layout *poorest = NULL;
    for (struct layout *l = all; l < all + count; l++) {
        if (!can_grow(l) || l->is_full || next_rank(l) > rank)
            continue;
        if (poorest == NULL || (l->rows + 1) * poorest->section->weight <
                                   (poorest->rows + 1) * l->section->weight)
            poorest = l;
    }
    return poorest;
}

static void share_rows(struct layout *all, size_t count, int rows)
{
    int unlimited = INT_MAX;
    for (struct layout *l = all; l < all + count; l++)
        while ((rows == 0 || l->section->weight == 0) && can_grow(l))
            grow(l, &unlimited);
    int left = rows - (INT_MAX - unlimited);
    static const int ranks[] = {SCREEN_SPARE_RANK - 1, INT_MAX};
    for (size_t i = 0; i < sizeof ranks / sizeof *ranks; i++)
        // Ends: each round shows an entry, or marks a section as full.
        for (struct layout *l = find_poorest(all, count, ranks[i]); l != NULL;
             l = find_poorest(all, count, ranks[i]))
            l->is_full = !grow(l, &left);
}

static void put_section(FILE *out, int columns, const struct layout *l)
{
    const struct screen_section *s = l->section;
    if (l->shown == 0)
        return;
    if (!s->is_attached)
        fputc('\n', out);
    const char *label = s->label;
    for (size_t i = 0; i < l->count; i++) {
        if (l->entries[i].is_shown) {
            put_entry(out, columns, s, label, &l->entries[i]);
            label = NULL;
        } else if (begins_gap(l, i)) {
            fprintf(out, "%*s...\n", margin_of(s), "");
        }
    }
}

bool screen_print(FILE *out, struct screen screen,
                  const struct screen_section *sections, size_t count)
{
    assert(count <= SCREEN_SECTIONS_MAX);
    struct layout all[SCREEN_SECTIONS_MAX];
    for (size_t i = 0; i < count; i++)
        layout_init(&all[i], &sections[i], screen.columns);
    share_rows(all, count, screen.rows);
    bool is_whole = true;
    for (size_t i = 0; i < count; i++) {
        put_section(out, screen.columns, &all[i]);
        is_whole = is_whole && !can_grow(&all[i]);
        free(all[i].entries);
    }
    return is_whole;
}
