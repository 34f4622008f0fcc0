// tool_report.c - shortens a report of valgrind or a sanitizer for the screen.
//
// These tools write long reports into a node's log or the test's output. All of
// them have the same shape: a first line that names the error, and then stacks,
// each below a heading that says what happened there. This file finds the first
// report, and keeps its first stacks, reduced to the frames in the student's
// code (source.h). tool_report.h shows the result. It is only shown to people,
// so no verdict depends on this parsing. A report begins like this:
//
//     ==71==ERROR: AddressSanitizer: heap-use-after-free on address 0x6020...
//     READ of size 8 at 0x6020... thread T1                   (a heading)
//         #0 0x55d1c2 in grant lab6-locks/server.c:88         (a frame)
//
// valgrind writes a frame as "==71==   at 0x10A2: grant (server.c:88)".
#include "grading/harness/check/tool_report.h"

#include <dirent.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sanitizer.h"
#include "grading/harness/check/source.h"

enum {
    // The first stack is the error. The second is the free, the allocation or
    // the other access of a race.
    STACKS_SHOWN = 2,
    LEAK_CALLERS = 5, // the function that should free is often far up the stack
    INDENT = 2,
    LINE_BYTES = 4200,
};

// How to recognize each tool's report.
static const struct tool {
    const char *name;
    const char *mark;   // in a report's first line, before the kind of error
    bool reports_leaks; // only the largest one is shown
} tools[] = {
    {"valgrind", "VALGRIND-BEGIN", false},
    {"AddressSanitizer", "ERROR: AddressSanitizer: ", false},
    {"LeakSanitizer", "ERROR: LeakSanitizer: ", true},
    {"ThreadSanitizer", "WARNING: ThreadSanitizer: ", false},
    {"ThreadSanitizer", "ERROR: ThreadSanitizer: ", false},
    {"UndefinedBehaviorSanitizer", ": runtime error: ", false},
};

// These are extended regular expressions. The first two match the beginning of
// any line of a report, and of a line that is a frame of a stack.
static const char MARGIN[] = "^(==[0-9]+==)? *";
static const char FRAME[] = "^(#[0-9]+ (0x[0-9a-f]+ in )?|(at|by) 0x[^ ]+ )";
// The node's other threads keep logging while a report is printed.
static const char LOG_LINE[] = "^ *[0-9]+\\.[0-9]{3} ";
// Nothing after such a line is of interest.
static const char END[] = "^(VALGRIND-END|SUMMARY: |Thread T.* created by)"
                          "|can not provide additional info";
// Addresses, registers and process ids mean nothing to a student. Small
// addresses, such as NULL, are kept.
static const char NOISE[] = "( at| on| on address)? 0x[[:xdigit:]]{5,}"
                            "|( at | \\()pc .*| \\(pid=.*";

// --- Lines ------------------------------------------------------------------

// Removes the first match of `pattern`; returns false if there is no match.
static bool remove_match(char *text, const char *pattern)
{
    regex_t compiled;
    regmatch_t match;
    if (regcomp(&compiled, pattern, REG_EXTENDED) != 0)
        abort();
    bool is_found = regexec(&compiled, text, 1, &match, 0) == 0;
    regfree(&compiled);
    if (is_found)
        memmove(text + match.rm_so, text + match.rm_eo,
                strlen(text + match.rm_eo) + 1);
    return is_found;
}

// Reads the report's next line, without its margin, and skips lines of the
// node's log. Returns false at the end of the report.
static bool read_line(FILE *in, char line[LINE_BYTES])
{
    do {
        if (fgets(line, LINE_BYTES, in) == NULL)
            return false;
    } while (remove_match(line, LOG_LINE));
    line[strcspn(line, "\n")] = '\0';
    remove_match(line, MARGIN);
    return !remove_match(line, END);
}

static const char *without_noise(char *text)
{
    while (remove_match(text, NOISE)) // ends: the text gets shorter
        continue;
    return text;
}

// --- Stacks -----------------------------------------------------------------

// `text` is "FUNCTION FILE:LINE" or "FUNCTION (FILE:LINE)". The format skips
// the blank and any parenthesis after the function, and reads the path up to
// the colon. Frames outside of the course's tree, as in the tool and the
// system's libraries, are left out.
static void add_frame(struct source_stack *stack, const char *text)
{
    struct symbol frame;
    char path[LINE_BYTES];
    if (stack->count == SOURCE_FRAMES ||
        sscanf(text, "%63s%*[ (]%4096[^:]:%d", frame.function, path,
               &frame.line) != 3)
        return;
    snprintf(frame.file, sizeof frame.file, "%.127s", symbols_from_root(path));
    if (symbols_is_in_tree(frame.file))
        stack->frames[stack->count++] = frame;
}

// Prints the first stacks of the report that `in` is positioned in, each with
// the last nonempty line before it as its heading. `line` always holds the next
// unprocessed line. Testing it for FRAME also strips that prefix, which leaves
// the text that add_frame expects.
static void print_stacks(FILE *out, FILE *in, const struct tool *tool,
                         bool quotes)
{
    int stacks = tool->reports_leaks ? 1 : STACKS_SHOWN;
    int callers = tool->reports_leaks ? LEAK_CALLERS : 1;
    char line[LINE_BYTES];
    bool has_line = read_line(in, line);
    for (int i = 0; i < stacks && has_line; i++) {
        char heading[LINE_BYTES] = "";
        while (has_line && !remove_match(line, FRAME)) {
            if (line[0] != '\0')
                snprintf(heading, sizeof heading, "%s", line);
            has_line = read_line(in, line);
        }
        if (heading[0] != '\0')
            fprintf(out, "%s\n", without_noise(heading));

        // Two whole stacks would not fit on the screen.
        struct source_stack stack = {.has_crashed = i == 0, .is_brief = true};
        bool is_frame = has_line;
        while (is_frame) {
            add_frame(&stack, line);
            has_line = read_line(in, line);
            is_frame = has_line && remove_match(line, FRAME);
        }
        // These two choose the student's frame, and print it with its callers.
        source_mark(&stack);
        source_print_callers(out, INDENT, &stack, callers, quotes);
    }
}

// --- Reports ----------------------------------------------------------------

// Reads until `line` is the first line of a report, and returns the tool that
// wrote it. Returns NULL if the file has no report.
static const struct tool *skip_to_report(FILE *in, char line[LINE_BYTES])
{
    while (fgets(line, LINE_BYTES, in) != NULL)
        for (size_t i = 0; i < sizeof tools / sizeof *tools; i++)
            if (strstr(line, tools[i].mark) != NULL)
                return &tools[i];
    return NULL;
}

// Returns the short form of the first report in the file, or NULL if it has
// none. The caller frees it. `node` names the log, or is NULL for the test's
// output. `is_kept` says that the reader has the run's files, so the text may
// name their paths and quote source code.
static char *shorten(const char *path, const char *node, bool is_kept)
{
    FILE *in = fopen(path, "re");
    if (in == NULL)
        return NULL;
    char line[LINE_BYTES];
    const struct tool *tool = skip_to_report(in, line);
    if (tool == NULL) {
        fclose(in);
        return NULL;
    }
    char *kind = strstr(line, tool->mark) + strlen(tool->mark);
    kind[strcspn(kind, "\n")] = '\0';

    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    fprintf(out, "%s found an error", tool->name);
    if (node != NULL)
        fprintf(out, " in %s", node);
    if (kind[0] != '\0')
        fprintf(out, ": %s", without_noise(kind));
    fputc('\n', out);
    print_stacks(out, in, tool, is_kept);
    if (node == NULL)
        fputs("whole report: add V=1\n", out);
    else if (is_kept)
        fprintf(out, "whole report: %s\n", path);
    fclose(out);
    fclose(in);
    return text;
}

// Shortens the first report in the nodes' logs, taken in alphabetical order.
static char *find_in_logs(const char *directory, bool is_kept)
{
    char *log_directory = xasprintf("%s/log", directory);
    struct dirent **logs = NULL;
    int count = scandir(log_directory, &logs, NULL, alphasort);
    char *text = NULL;
    for (int i = 0; i < count; i++) {
        char *path = xasprintf("%s/%s", log_directory, logs[i]->d_name);
        if (text == NULL)
            text = shorten(path, logs[i]->d_name, is_kept);
        free(path);
        free(logs[i]);
    }
    free(logs);
    free(log_directory);
    return text;
}

char *tool_report_find(const char *directory, const char *output, bool is_kept)
{
#ifndef WITH_SANITIZER
    if (!RUNNING_ON_VALGRIND)
        return NULL;
#endif
    char *text = find_in_logs(directory, is_kept);
    if (text == NULL && output != NULL)
        text = shorten(output, NULL, is_kept);
    return text;
}
