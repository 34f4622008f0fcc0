// source.c - prints a stack so that it points at the student's own code.
//
// Failure reports use this file for crashes, timeouts and errors of sanitizers.
// The innermost frame is often in a library, so the output centers on the
// *marked frame*, the innermost one in a file that the student wrote:
//
//     in common/runtime/buf.c:40 (buf_append), called from    frames[first - 1]
//     lab6-locks/server.c:88 (grant)                          frames[first]
//       >  88  buf_append(&l->owner, client, size);
//     from lab6-locks/server.c:120 (acquire_lease)            frames[first + 1]
//
// The right column shows where a struct source_stack has these frames. If the
// student wrote none of them, the innermost frame in a test or in a lab's
// *given* code is marked: code from the handout that the student has not
// changed. If there is no such frame either, `first` equals `count`.
//
// source_find resolves the addresses that the runtime has recorded (struct
// stack_note) to files and lines, and source_print prints the result.
#include "grading/harness/check/source.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/setting.h"

enum {
    LINES_AROUND = 1,     // lines of context before and after the marked line
    QUOTED_CALLERS = 6,   // of a thread that waits
    LINE_COLUMNS = 100,   // the marked line is cut to this width
    CONTEXT_COLUMNS = 64, // context is cut to this width, so it is not wrapped
    DIGEST_SIZE = 64,     // SHA-256 in hexadecimal
};

// --- Who wrote a frame's code -----------------------------------------------

static bool is_test(const struct symbol *frame)
{
    return strstr(frame->file, "/tests/") != NULL;
}

// Code that protobuf-c has generated does not count, even in a lab's directory.
static bool is_lab_or_test(const struct symbol *frame)
{
    return strstr(frame->file, ".pb-c.") == NULL &&
           (strncmp(frame->file, "lab", 3) == 0 || is_test(frame));
}

static bool has_sha256(const char *path, const char *digest)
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

// A handout's MANIFEST has a line "locked DIGEST PATH" for each given file, and
// says "owned" instead for the files that students complete. The digest is
// compared because students may change a given file, as lab 0 asks them to. The
// file then counts as theirs.
static bool is_given(const struct symbol *frame)
{
    static const char locked[] = "locked ";
    FILE *manifest = fopen("MANIFEST", "re");
    if (manifest == NULL)
        return false;
    char *line = NULL;
    size_t size = 0;
    bool found = false;
    while (!found && getline(&line, &size, manifest) > 0) {
        line[strcspn(line, "\r\n")] = '\0';
        found = strncmp(line, locked, strlen(locked)) == 0 &&
                strcmp(strrchr(line, ' ') + 1, frame->file) == 0;
    }
    found = found && has_sha256(frame->file, line + strlen(locked));
    free(line);
    fclose(manifest);
    return found;
}

bool source_is_students(const struct symbol *frame)
{
    if (is_test(frame) && &course_has_own_tests == NULL)
        return false;
    return is_lab_or_test(frame) && !is_given(frame);
}

// --- Resolving a stack ------------------------------------------------------

// Goes outward from the innermost frame. The first frame of a lab or a test is
// marked as a fallback, until a frame of the student's replaces it.
void source_mark(struct source_stack *s)
{
    s->first = s->count;
    s->is_students = false;
    for (size_t i = 0; i < s->count && !s->is_students; i++) {
        const struct symbol *frame = &s->frames[i];
        if (!is_lab_or_test(frame) || frame->line == 0)
            continue;
        s->is_students = source_is_students(frame);
        if (s->is_students || s->first == s->count)
            s->first = i;
    }
}

// Returns the length of a list of code offsets that ends with 0 or at `limit`.
static size_t count_offsets(const uint32_t *offsets, size_t limit)
{
    size_t count = 0;
    while (count < limit && offsets[count] != 0)
        count++;
    return count;
}

// After a crash, the note's frames are followed by a 0 and a second list: the
// functions that returned last. Keeps those that the student wrote, since the
// list also has the inline functions of given headers.
void source_find_recent(struct source_stack *s, const char *program,
                        const struct stack_note *note)
{
    size_t start = count_offsets(note->frames, STACK_FRAMES - 1) + 1;
    size_t count = count_offsets(note->frames + start, STACK_FRAMES - start);
    struct symbol functions[STACK_FRAMES];
    symbols_find(program, note->frames + start, count, functions);
    for (size_t i = 0; i < count && s->recent_count < SOURCE_RECENT; i++)
        if (source_is_students(&functions[i]))
            s->recent[s->recent_count++] = functions[i];
}

void source_find(struct source_stack *s, const char *program,
                 const struct stack_note *note)
{
    *s = (struct source_stack){.count = 0};
    if (program == NULL)
        return;
    // A thread or handler that ended with a mutex locked has no stack any more.
    // The place where it locked that mutex serves as its only frame.
    bool is_abandoned = note->holder == STACK_ABANDONED;
    const uint32_t *offsets = is_abandoned ? &note->locked_at : note->frames;
    size_t count = count_offsets(offsets, is_abandoned ? 1 : STACK_FRAMES);
    s->count =
        symbols_find_stack(program, offsets, count, s->frames, SOURCE_FRAMES);
    source_mark(s);
    // A signal means a crash, except for the two alarms, which only interrupt a
    // thread that waits or loops.
    s->has_crashed = !is_abandoned && note->signal != 0 &&
                     note->signal != SIGVTALRM && note->signal != SIGALRM;
    s->is_waiting =
        note->waits_for[0] != '\0' && strcmp(note->waits_for, STACK_SPINS) != 0;
    if (s->has_crashed && !s->is_students)
        source_find_recent(s, program, note);
    // If a mutex is involved, also resolve the place where it was locked.
    if (!is_abandoned && note->signal != 0 && note->locked_at != 0)
        symbols_find(program, &note->locked_at, 1, &s->locked);
}

bool source_is_in_lab(const struct source_stack *s)
{
    for (size_t i = 0; i < s->count; i++)
        if (is_lab_or_test(&s->frames[i]) && !is_test(&s->frames[i]))
            return true;
    return false;
}

// --- Printing ---------------------------------------------------------------

// make sets COURSE_TOP to "../" if the user has typed it in a lab's directory.
const char *source_prefix(const char *path)
{
    const char *top = setting("COURSE_TOP");
    bool is_in_tree = path[0] != '/' && path[0] != '.' && strchr(path, '/');
    return top != NULL && is_in_tree ? top : "";
}

char *source_place(const struct symbol *frame)
{
    return xasprintf("%s%s:%d (%s)", source_prefix(frame->file), frame->file,
                     frame->line, frame->function);
}

// Returns the indentation that the lines `first` to `last` have in common, not
// counting empty lines. Rewinds the file.
static size_t common_indentation(FILE *file, int first, int last)
{
    size_t margin = SIZE_MAX;
    char *line = NULL;
    size_t size = 0;
    for (int n = 1; n <= last && getline(&line, &size, file) > 0; n++) {
        size_t blanks = strspn(line, " \t");
        if (n >= first && blanks < strcspn(line, "\r\n") && blanks < margin)
            margin = blanks;
    }
    free(line);
    fseek(file, 0, SEEK_SET);
    return margin;
}

void source_quote(FILE *out, int indent, const struct symbol *frame, int around)
{
    FILE *file = is_lab_or_test(frame) ? fopen(frame->file, "re") : NULL;
    if (file == NULL)
        return;
    int first = frame->line - around;
    int last = frame->line + around;
    size_t margin = common_indentation(file, first, last);
    char *line = NULL;
    size_t size = 0;
    for (int n = 1; n <= last && getline(&line, &size, file) > 0; n++) {
        line[strcspn(line, "\r\n")] = '\0';
        if (n < first || strlen(line) <= margin)
            continue;
        int columns = n == frame->line ? LINE_COLUMNS : CONTEXT_COLUMNS;
        fprintf(out, "%*s  %c%4d  %.*s%s\n", indent, "",
                n == frame->line ? '>' : ' ', n, columns, line + margin,
                strlen(line + margin) > (size_t)columns ? "..." : "");
    }
    free(line);
    fclose(file);
}

// Prints a line with the place of the frame between two texts.
static void print_place(FILE *out, int indent, const char *before,
                        const struct symbol *frame, const char *after)
{
    char *place = source_place(frame);
    fprintf(out, "%*s%s%s%s\n", indent, "", before, place, after);
    free(place);
}

// Returns whether the marked frame has called this function directly.
static bool has_called(const struct source_stack *s, const char *function)
{
    return s->first > 0 &&
           strcmp(s->frames[s->first - 1].function, function) == 0;
}

// After a crash, prints the function that the marked frame has called, unless
// that function only reports the failure: __assert_fail does so for assert(),
// and postmortem_abort for an assertion with a message in given code.
static void print_callee(FILE *out, int indent, const struct source_stack *s)
{
    if (s->has_crashed && s->first > 0 && !has_called(s, "__assert_fail") &&
        !has_called(s, "postmortem_abort"))
        print_place(out, indent, "in ", &s->frames[s->first - 1],
                    ", called from");
}

// Returns whether a frame repeats an inner one, as happens in a recursion.
static bool is_repeat(const struct source_stack *s, size_t index)
{
    const struct symbol *frame = &s->frames[index];
    for (size_t i = s->first; i < index; i++)
        if (s->frames[i].line == frame->line &&
            strcmp(s->frames[i].file, frame->file) == 0)
            return true;
    return false;
}

// Prints the callers of the marked frame: all that the student wrote, since the
// mistake may be in any of them, and those of the first `limit` that are in a
// lab or a test. The first `quoted` callers get their lines of source.
static void print_callers(FILE *out, int indent, const struct source_stack *s,
                          int limit, int quoted)
{
    int shown = 0;
    for (size_t i = s->first + 1; i < s->count; i++) {
        const struct symbol *frame = &s->frames[i];
        if (!is_lab_or_test(frame) || frame->line == 0 || is_repeat(s, i) ||
            (shown >= limit && (s->is_brief || !source_is_students(frame))))
            continue;
        print_place(out, indent, "from ", frame, "");
        if (shown < quoted)
            source_quote(out, indent, frame, 0);
        shown++;
    }
}

// Prints the student's functions that returned last, if any were recorded.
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

void source_print_callers(FILE *out, int indent, const struct source_stack *s,
                          int callers, bool quotes)
{
    if (s->has_crashed && !s->is_students && s->count > 0)
        fprintf(out, "%*s%s\n", indent, "",
                "this stack has only provided code; look at what your code did "
                "earlier");
    if (s->first < s->count) {
        print_callee(out, indent, s);
        print_place(out, indent, "", &s->frames[s->first], "");
        if (quotes)
            source_quote(out, indent, &s->frames[s->first], 0);
        print_callers(out, indent, s, callers,
                      quotes && s->is_students ? 1 : 0);
    } else if (s->count > 0) {
        print_place(out, indent, "in ", &s->frames[0], "");
    }
    print_recent(out, indent, s);
}

// Chooses one of four forms. The longer ones are shortened if the output also
// has to show where a mutex was locked (`has_lock`).
void source_print(FILE *out, int indent, const struct source_stack *s,
                  bool quotes)
{
    bool has_lock = s->locked.line != 0;
    if (has_called(s, "postmortem_abort")) {
        // An assertion with a message has failed. Its line of source would only
        // repeat that message, which is printed already.
        source_print_callers(out, indent, s, 1, false);
    } else if (s->has_crashed && !s->is_students) {
        // Given code has crashed, but the mistake is probably elsewhere.
        source_print_callers(out, indent, s, 1, quotes && !has_lock);
    } else if (s->is_waiting && s->first < s->count) {
        // Any caller may have chosen the deadline, or hold the mutex. So each
        // gets its line, and the innermost one no more than that.
        print_place(out, indent, "", &s->frames[s->first], "");
        if (quotes)
            source_quote(out, indent, &s->frames[s->first], 0);
        print_callers(out, indent, s, 1, quotes ? QUOTED_CALLERS : 0);
    } else if (s->first < s->count) {
        // This is the usual form, with the lines around the marked one.
        if (!has_lock)
            print_callee(out, indent, s);
        print_place(out, indent, "", &s->frames[s->first], "");
        if (quotes)
            source_quote(out, indent, &s->frames[s->first], LINES_AROUND);
        print_callers(out, indent, s, has_lock ? 1 : 2, quotes ? 1 : 0);
    }
    if (has_lock)
        print_place(out, indent, "the mutex was locked at ", &s->locked, "");
    if (has_lock && quotes)
        source_quote(out, indent, &s->locked, 0);
}
