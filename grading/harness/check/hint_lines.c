// hint_lines.c - turns recorded hints into lines for a failure report.
//
// When the runtime notices something that looks like a mistake, it records a
// *hint* (common/runtime/hint.h): a text, and the stack at that moment. If the
// test fails, block.c or trace/diagnosis.c calls hint_lines, which prints each
// text after the line of the student's code that led to it:
//
//     clerk.c:31 (put): Request.key has the len 3, but its data is NULL
//
// All nodes run the same code, so most hints are duplicates. add_hint prints a
// mistake only once for each line of source.
#include "grading/harness/check/hint_lines.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/source.h"

// A hint whose stack has been resolved.
struct entry {
    const struct hint *hint;
    char *place; // "file:line (function)", or "" if it is unknown; owned
};

// The hints that have been resolved so far.
struct hint_list {
    const char *program; // the file that the stacks refer to, or NULL
    FILE *out;
    struct entry entries[HINTS_MAX]; // few, since each runs addr2line
    size_t count;
};

// Returns the place to show for the hint, or "" if its stack has no frame in a
// lab or a test. The caller frees the result.
static char *place_of(const char *program, const struct hint *hint)
{
    struct stack_note note = {};
    struct source_stack stack;
    memcpy(note.frames, hint->frames, sizeof note.frames);
    source_find(&stack, program, &note);
    // `first` is the innermost frame in the student's code, or else in any file
    // of a lab or a test. It equals `count` if there is no such frame.
    return stack.first < stack.count ? source_place(&stack.frames[stack.first])
                                     : xstrdup("");
}

// The text comes from a node's memory, which a bug may have overwritten. So it
// may lack its NUL, or contain control characters.
static void print_entry(FILE *out, const struct entry *entry)
{
    fprintf(out, "%s%s", entry->place, entry->place[0] != '\0' ? ": " : "");
    const char *text = entry->hint->text;
    for (size_t i = 0; i < HINT_TEXT_MAX && text[i] != '\0'; i++)
        fputc(isprint((unsigned char)text[i]) ? text[i] : '?', out);
    fputc('\n', out);
}

// Prints the hint, unless it is a duplicate or an unused slot of its table.
static void add_hint(struct hint_list *list, const struct hint *hint)
{
    if (hint->text[0] == '\0' || list->count == HINTS_MAX)
        return;
    // Resolving a stack is slow, so look for an exact duplicate first. Hints
    // with the same `key` have the same printf format and the same stack.
    for (size_t i = 0; i < list->count; i++)
        if (list->entries[i].hint->key == hint->key)
            return;
    struct entry *added = &list->entries[list->count++];
    *added = (struct entry){hint, place_of(list->program, hint)};
    // Different stacks may still lead to the same line. Hints with the same
    // `kind` have the same format, and so describe the same mistake.
    for (const struct entry *old = list->entries; old < added; old++)
        if (old->hint->kind == hint->kind &&
            strcmp(old->place, added->place) == 0)
            return;
    print_entry(list->out, added);
}

// `tables` has the hints of each of `count` nodes. The caller frees the result.
char *hint_lines(const char *program, const struct hint_table *const *tables,
                 size_t count)
{
    char *text = NULL;
    size_t size = 0;
    struct hint_list list = {.program = program,
                             .out = open_memstream(&text, &size)};
    // The nodes take turns, so that one of them cannot fill the list alone.
    for (size_t i = 0; i < HINTS_MAX; i++)
        for (size_t node = 0; node < count; node++)
            add_hint(&list, &tables[node]->all[i]);
    fclose(list.out);
    for (size_t i = 0; i < list.count; i++)
        free(list.entries[i].place);
    return text;
}
