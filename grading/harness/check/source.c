#include "grading/harness/check/source.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/setting.h"

enum {
    LINES_AROUND = 1, // source lines shown around the first frame
    LINE_COLUMNS = 100,
    CONTEXT_COLUMNS = 64, // of those lines, so that they are not wrapped
    DIGEST_SIZE = 64,     // SHA-256 in hexadecimal
};

// --- Whose code -------------------------------------------------------------

static bool is_test(const struct symbol *at)
{
    return strstr(at->file, "/tests/") != NULL;
}

static bool is_lab(const struct symbol *at)
{
    return strstr(at->file, ".pb-c.") == NULL &&
           (strncmp(at->file, "lab", 3) == 0 || is_test(at));
}

static bool has_digest(const char *path, const char *digest)
{
    char *command = xasprintf("sha256sum '%s' 2>/dev/null", path);
    FILE *in = popen(command, "re");
    free(command);
    if (in == NULL)
        return false;
    char actual[DIGEST_SIZE + 1];
    bool is_equal = fgets(actual, sizeof actual, in) != NULL &&
                    strncmp(actual, digest, DIGEST_SIZE) == 0;
    pclose(in);
    return is_equal;
}

// A handout's MANIFEST has a line "locked DIGEST PATH" for each given file.
// Students change such files too, as lab 0 asks them to.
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
    found = found && has_digest(at->file, line + 7);
    free(line);
    fclose(manifest);
    return found;
}

static bool is_students(const struct symbol *at)
{
    return is_lab(at) && !is_test(at) && !is_given(at);
}

void source_mark(struct source_stack *s)
{
    s->first = s->count;
    s->is_students = false;
    for (size_t i = 0; i < s->count && !s->is_students; i++) {
        const struct symbol *at = &s->frames[i];
        if (!is_lab(at) || at->line == 0)
            continue;
        s->is_students = is_students(at);
        if (s->is_students || s->first == s->count)
            s->first = i;
    }
}

static size_t count_offsets(const uint32_t *offsets, size_t max)
{
    size_t count = 0;
    while (count < max && offsets[count] != 0)
        count++;
    return count;
}

// The note also has the inline functions of given headers.
static void find_recent(struct source_stack *s, const char *program,
                        const struct stack_note *note)
{
    size_t begin = count_offsets(note->frames, STACK_FRAMES - 1) + 1;
    size_t count = count_offsets(note->frames + begin, STACK_FRAMES - begin);
    struct symbol all[STACK_FRAMES];
    symbols_find(program, note->frames + begin, count, all);
    for (size_t i = 0; i < count && s->recent_count < SOURCE_RECENT; i++)
        if (is_students(&all[i]))
            s->recent[s->recent_count++] = all[i];
}

void source_find(struct source_stack *s, const char *program,
                 const struct stack_note *note)
{
    bool is_abandoned = note->holder == STACK_ABANDONED;
    const uint32_t *offsets = is_abandoned ? &note->locked_at : note->frames;
    size_t count = count_offsets(offsets, is_abandoned ? 1 : STACK_FRAMES);
    s->count =
        symbols_find_stack(program, offsets, count, s->frames, SOURCE_FRAMES);
    source_mark(s);
    s->has_crashed = !is_abandoned && note->signal != 0 &&
                     note->signal != SIGVTALRM && note->signal != SIGALRM;
    s->recent_count = 0;
    if (s->has_crashed && !s->is_students)
        find_recent(s, program, note);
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

// --- Printing ---------------------------------------------------------------

const char *source_prefix(const char *path)
{
    const char *top = setting("COURSE_TOP");
    bool is_in_tree = path[0] != '/' && path[0] != '.' && strchr(path, '/');
    return top != NULL && is_in_tree ? top : "";
}

char *source_place(const struct symbol *at)
{
    return xasprintf("%s%s:%d (%s)", source_prefix(at->file), at->file,
                     at->line, at->function);
}

// Returns the indentation that the lines `first` to `last` have in common.
static size_t find_margin(FILE *file, int first, int last)
{
    size_t margin = SIZE_MAX;
    char *line = NULL;
    size_t room = 0;
    for (int n = 1; n <= last && getline(&line, &room, file) > 0; n++) {
        size_t blanks = strspn(line, " \t");
        if (n >= first && blanks < strcspn(line, "\r\n") && blanks < margin)
            margin = blanks;
    }
    free(line);
    rewind(file);
    return margin;
}

void source_quote(FILE *out, int indent, const struct symbol *at, int around)
{
    FILE *file = is_lab(at) ? fopen(at->file, "re") : NULL;
    if (file == NULL)
        return;
    int first = at->line - around;
    int last = at->line + around;
    size_t margin = find_margin(file, first, last);
    char *line = NULL;
    size_t room = 0;
    for (int n = 1; n <= last && getline(&line, &room, file) > 0; n++) {
        line[strcspn(line, "\r\n")] = '\0';
        if (n < first || strlen(line) <= margin)
            continue;
        int columns = n == at->line ? LINE_COLUMNS : CONTEXT_COLUMNS;
        fprintf(out, "%*s  %c%4d  %.*s%s\n", indent, "",
                n == at->line ? '>' : ' ', n, columns, line + margin,
                strlen(line + margin) > (size_t)columns ? "..." : "");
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

// Whether the marked line has called this function.
static bool has_called(const struct source_stack *s, const char *function)
{
    return s->first > 0 &&
           strcmp(s->frames[s->first - 1].function, function) == 0;
}

// A function that only reports a failed assertion is not worth a line.
static void print_callee(FILE *out, int indent, const struct source_stack *s)
{
    if (s->has_crashed && s->first > 0 && !has_called(s, "__assert_fail") &&
        !has_called(s, "postmortem_abort"))
        print_place(out, indent, "in ", &s->frames[s->first - 1],
                    ", called from");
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

// Quotes at most the first of them.
static void print_callers(FILE *out, int indent, const struct source_stack *s,
                          int max, bool quotes)
{
    int shown = 0;
    for (size_t i = s->first + 1; i < s->count && shown < max; i++) {
        if (!is_lab(&s->frames[i]) || s->frames[i].line == 0 || is_repeat(s, i))
            continue;
        print_place(out, indent, "from ", &s->frames[i], "");
        if (quotes && shown == 0)
            source_quote(out, indent, &s->frames[i], 0);
        shown++;
    }
}

static void print_recent(FILE *out, int indent, const struct source_stack *s)
{
    if (s->recent_count == 0)
        return;
    print_place(out, indent, "last to run in your files: ", &s->recent[0], "");
    if (s->recent_count == 1)
        return;
    fprintf(out, "%*sbefore that: %s", indent, "", s->recent[1].function);
    for (size_t i = 2; i < s->recent_count; i++)
        fprintf(out, ", %s", s->recent[i].function);
    fputc('\n', out);
}

void source_print_short(FILE *out, int indent, const struct source_stack *s,
                        bool quotes)
{
    source_print_callers(out, indent, s, 1, quotes);
}

void source_print_callers(FILE *out, int indent, const struct source_stack *s,
                          int callers, bool quotes)
{
    if (s->has_crashed && !s->is_students && s->count > 0)
        fprintf(
            out,
            "%*sthis stack has only provided code; look at what your code did "
            "earlier\n",
            indent, "");
    if (s->first < s->count) {
        print_callee(out, indent, s);
        print_place(out, indent, "", &s->frames[s->first], "");
        if (quotes)
            source_quote(out, indent, &s->frames[s->first], 0);
        print_callers(out, indent, s, callers, quotes && s->is_students);
    } else if (s->count > 0) {
        print_place(out, indent, "in ", &s->frames[0], "");
    }
    print_recent(out, indent, s);
}

void source_print(FILE *out, int indent, const struct source_stack *s,
                  bool quotes)
{
    bool has_lock = s->locked.line != 0;
    if (has_called(s, "postmortem_abort")) { // its line would repeat the cause
        source_print_short(out, indent, s, false);
    } else if (s->has_crashed && !s->is_students) {
        source_print_short(out, indent, s, quotes && !has_lock);
    } else if (s->first < s->count) {
        if (!has_lock)
            print_callee(out, indent, s);
        print_place(out, indent, "", &s->frames[s->first], "");
        if (quotes)
            source_quote(out, indent, &s->frames[s->first], LINES_AROUND);
        print_callers(out, indent, s, has_lock ? 1 : 2, quotes);
    }
    if (has_lock)
        print_place(out, indent, "the mutex was locked at ", &s->locked, "");
    if (has_lock && quotes)
        source_quote(out, indent, &s->locked, 0);
}
