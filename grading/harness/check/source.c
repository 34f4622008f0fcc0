#include "grading/harness/check/source.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum {
    FRAMES_SHOWN = 4,
    LINES_AROUND = 2, // source lines shown around the first frame
    LINE_COLUMNS = 100,
};

static bool is_lab(const struct symbol *at)
{
    return strstr(at->file, ".pb-c.") == NULL &&
           (strncmp(at->file, "lab", 3) == 0 ||
            strstr(at->file, "/tests/") != NULL);
}

void source_find(struct source_stack *s, const char *program,
                 const struct stack_note *note)
{
    s->count = s->first = 0;
    while (s->count < STACK_FRAMES && note->frames[s->count] != 0)
        s->count++;
    symbols_find(program, note->frames, s->count, s->frames);
    while (s->first < s->count && !is_lab(&s->frames[s->first]))
        s->first++;
}

char *source_place(const struct symbol *at)
{
    return xasprintf("%s:%d (%s)", at->file, at->line, at->function);
}

void source_quote(FILE *out, int indent, const struct symbol *at, int around)
{
    FILE *file = is_lab(at) ? fopen(at->file, "re") : NULL;
    if (file == NULL)
        return;
    char *line = NULL;
    size_t room = 0;
    for (int n = 1; n - around <= at->line && getline(&line, &room, file) > 0;
         n++) {
        size_t size = strcspn(line, "\r\n");
        if (n + around >= at->line && size > 0)
            fprintf(out, "%*s  %c%4d  %.*s\n", indent, "",
                    n == at->line ? '>' : ' ', n,
                    size < LINE_COLUMNS ? (int)size : LINE_COLUMNS, line);
    }
    free(line);
    fclose(file);
}

void source_print(FILE *out, int indent, const struct source_stack *s,
                  bool quotes)
{
    int shown = 0;
    for (size_t i = s->first; i < s->count && shown < FRAMES_SHOWN; i++) {
        if (!is_lab(&s->frames[i]))
            continue;
        char *place = source_place(&s->frames[i]);
        fprintf(out, "%*s%s%s\n", indent, "", shown > 0 ? "from " : "", place);
        free(place);
        if (quotes)
            source_quote(out, indent, &s->frames[i],
                         shown == 0 ? LINES_AROUND : 0);
        shown++;
    }
}
