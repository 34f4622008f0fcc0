#include "grading/harness/check/source.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum {
    CALLERS_SHOWN = 2,
    LINES_AROUND = 2, // source lines shown around the first frame
    LINE_COLUMNS = 100,
};

static bool is_test(const struct symbol *at)
{
    return strstr(at->file, "/tests/") != NULL;
}

static bool is_lab(const struct symbol *at)
{
    return strstr(at->file, ".pb-c.") == NULL &&
           (strncmp(at->file, "lab", 3) == 0 || is_test(at));
}

// A handout's MANIFEST has a line "locked DIGEST PATH" for each given file.
static bool is_given(const struct symbol *at)
{
    FILE *manifest = fopen("MANIFEST", "re");
    if (manifest == NULL)
        return false;
    char *line = NULL;
    size_t room = 0;
    bool found = false;
    while (!found && getline(&line, &room, manifest) > 0) {
        line[strcspn(line, "\r\n")] = '\0';
        found = strncmp(line, "locked ", 7) == 0 &&
                strcmp(strrchr(line, ' ') + 1, at->file) == 0;
    }
    free(line);
    fclose(manifest);
    return found;
}

static size_t frame_to_mark(const struct source_stack *s)
{
    size_t first = s->count;
    for (size_t i = 0; i < s->count; i++) {
        const struct symbol *at = &s->frames[i];
        if (!is_lab(at) || at->line == 0)
            continue;
        if (!is_test(at) && !is_given(at))
            return i;
        if (first == s->count)
            first = i;
    }
    return first;
}

void source_find(struct source_stack *s, const char *program,
                 const struct stack_note *note)
{
    bool is_abandoned = note->holder == STACK_ABANDONED;
    const uint32_t *offsets = is_abandoned ? &note->locked_at : note->frames;
    size_t max = is_abandoned ? 1 : STACK_FRAMES;
    size_t count = 0;
    while (count < max && offsets[count] != 0)
        count++;
    s->count =
        symbols_find_stack(program, offsets, count, s->frames, SOURCE_FRAMES);
    s->first = frame_to_mark(s);
    s->has_crashed = !is_abandoned && note->signal != 0 &&
                     note->signal != SIGVTALRM && note->signal != SIGALRM;
    s->locked.line = 0;
    if (!is_abandoned && note->signal != 0 && note->locked_at != 0)
        symbols_find(program, &note->locked_at, 1, &s->locked);
}

bool source_is_in_lab(const struct source_stack *s)
{
    for (size_t i = 0; i < s->count; i++)
        if (is_lab(&s->frames[i]) && !is_test(&s->frames[i]))
            return true;
    return false;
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

static void print_place(FILE *out, int indent, const char *before,
                        const struct symbol *at, const char *after)
{
    char *place = source_place(at);
    fprintf(out, "%*s%s%s%s\n", indent, "", before, place, after);
    free(place);
}

// The function that the marked line called, or the innermost one if no line is
// marked. NULL if the crash is in the marked line itself.
static const struct symbol *crashed_frame(const struct source_stack *s)
{
    if (!s->has_crashed || s->first == 0)
        return NULL;
    const struct symbol *at =
        &s->frames[s->first < s->count ? s->first - 1 : 0];
    return strcmp(at->function, "__assert_fail") != 0 ? at : NULL;
}

// A recursion has many frames at one line.
static bool is_repeat(const struct source_stack *s, size_t frame)
{
    const struct symbol *at = &s->frames[frame];
    for (size_t i = s->first; i < frame; i++)
        if (s->frames[i].line == at->line &&
            strcmp(s->frames[i].file, at->file) == 0)
            return true;
    return false;
}

void source_print(FILE *out, int indent, const struct source_stack *s,
                  bool quotes)
{
    const struct symbol *crashed = crashed_frame(s);
    bool has_lock = s->locked.line != 0;
    if (s->first == s->count) {
        if (crashed != NULL)
            print_place(out, indent, "in ", crashed,
                        "; no lab code is on the stack, so try make asan");
        return;
    }
    if (crashed != NULL && !has_lock)
        print_place(out, indent, "in ", crashed, ", called from");
    print_place(out, indent, "", &s->frames[s->first], "");
    if (quotes)
        source_quote(out, indent, &s->frames[s->first], LINES_AROUND);
    int callers = has_lock ? CALLERS_SHOWN - 1 : CALLERS_SHOWN;
    for (size_t i = s->first + 1; i < s->count && callers > 0; i++) {
        if (!is_lab(&s->frames[i]) || s->frames[i].line == 0 || is_repeat(s, i))
            continue;
        print_place(out, indent, "from ", &s->frames[i], "");
        if (quotes)
            source_quote(out, indent, &s->frames[i], 0);
        callers--;
    }
    if (has_lock)
        print_place(out, indent, "the mutex was locked at ", &s->locked, "");
    if (has_lock && quotes)
        source_quote(out, indent, &s->locked, 0);
}
