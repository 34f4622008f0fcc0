#include "grading/harness/check/hint_lines.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/source.h"

// A hint with a stack that no earlier one has.
struct entry {
    const struct hint *hint;
    char *place; // owned; "": unknown
};

struct hint_list {
    const char *program;
    FILE *out;
    struct entry entries[HINTS_MAX]; // each costs a run of addr2line
    size_t count;
};

static char *place_of(const char *program, const struct hint *hint)
{
    struct stack_note note = {0};
    struct source_stack stack = {.count = 0};
    memcpy(note.frames, hint->frames, sizeof note.frames);
    if (program != NULL)
        source_find(&stack, program, &note);
    return stack.first < stack.count ? source_place(&stack.frames[stack.first])
                                     : xstrdup("");
}

// A node may have written anything into its table.
static void print_entry(FILE *out, const struct entry *e)
{
    fprintf(out, "%s%s", e->place, e->place[0] != '\0' ? ": " : "");
    const char *text = e->hint->text;
    for (size_t i = 0; i < HINT_TEXT_MAX && text[i] != '\0'; i++)
        fputc(isprint((unsigned char)text[i]) ? text[i] : '?', out);
    fputc('\n', out);
}

static void add_hint(struct hint_list *l, const struct hint *hint)
{
    if (hint->text[0] == '\0' || l->count == HINTS_MAX)
        return;
    for (size_t i = 0; i < l->count; i++)
        if (l->entries[i].hint->key == hint->key)
            return;
    struct entry *added = &l->entries[l->count++];
    *added = (struct entry){hint, place_of(l->program, hint)};
    for (const struct entry *e = l->entries; e < added; e++)
        if (e->hint->kind == hint->kind && strcmp(e->place, added->place) == 0)
            return;
    print_entry(l->out, added);
}

char *hint_lines(const char *program, const struct hint_table *const *tables,
                 size_t count)
{
    char *text = NULL;
    size_t size = 0;
    struct hint_list l = {.program = program,
                          .out = open_memstream(&text, &size)};
    for (size_t i = 0; i < HINTS_MAX; i++)
        for (size_t node = 0; node < count; node++)
            add_hint(&l, &tables[node]->all[i]);
    fclose(l.out);
    for (size_t i = 0; i < l.count; i++)
        free(l.entries[i].place);
    return text;
}
