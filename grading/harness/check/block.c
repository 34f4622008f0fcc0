// block.c - read at midnight, so: the reason first, one thing a paragraph, the
// commands last, where the eye is when it has read the rest.
#include "grading/harness/check/block.h"

#include <dirent.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/crash.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/term.h"

enum {
    INDENT = 4,
    LABEL_COLUMNS = 11,
    TEXT_COLUMNS = 78, // where text is wrapped
    STORY_LINES = 12,
    STORY_BYTES = 16384, // of the end of the file
    LOCK_LINES = 4,      // of what nodes say of their locks
    NAMES_MAX = 64,      // nodes of a test
};

void line_print(FILE *out, const char *head, int columns, const char *word,
                double seconds)
{
    int used = fprintf(out, "%s ", head);
    for (int i = used; i < columns || i < used + 3; i++)
        fputc('.', out);
    fprintf(out, " %-6s %6.1f s\n", word, seconds);
}

static void put_label(FILE *out, const char *label)
{
    fprintf(out, "%*s%-*s", INDENT, "", LABEL_COLUMNS, label);
}

// `size` bytes from column `indent` on, where the cursor stands, wrapped at
// blanks.
static void put_wrapped(FILE *out, int indent, const char *text, size_t size)
{
    const char *end = text + size;
    int column = indent;
    while (text < end) {
        int blanks = (int)strspn(text, " ");
        int word = blanks + (int)strcspn(text + blanks, " \n");
        if (text + word > end)
            word = (int)(end - text);
        if (column > indent && column + word > TEXT_COLUMNS) {
            fprintf(out, "\n%*s", indent, "");
            column = indent;
            text += blanks;
            word -= blanks;
        }
        column += fprintf(out, "%.*s", word, text);
        text += word;
    }
    fputc('\n', out);
}

// Text that has lines of its own keeps them.
static void put_message(FILE *out, const char *text)
{
    size_t left = strlen(text);
    while (left > 0 && text[left - 1] == '\n')
        left--;
    if (memchr(text, '\n', left) == NULL) {
        fprintf(out, "%*s", INDENT, "");
        put_wrapped(out, INDENT, text, left);
        return;
    }
    while (left > 0) {
        const char *end = memchr(text, '\n', left);
        size_t size = end != NULL ? (size_t)(end - text) : left;
        fprintf(out, "%*s%.*s\n", size > 0 ? INDENT : 0, "", (int)size, text);
        size += end != NULL;
        text += size;
        left -= size;
    }
}

// `text` as one word for the shell, `$` doubled if it goes through make.
static void put_quoted(FILE *out, const char *text, bool make)
{
    fputc('\'', out);
    for (; *text != '\0'; text++) {
        if (*text == '\'')
            fputs("'\\''", out);
        else if (*text == '$' && make)
            fputs("$$", out);
        else
            fputc(*text, out);
    }
    fputc('\'', out);
}

void block_print_replay(FILE *out, const char *folder)
{
    fputs("make replay FILE=", out);
    if (strpbrk(folder, " \t\n'\"`\\$&;|<>()*?[]{}!#~") != NULL)
        put_quoted(out, folder, true);
    else
        fputs(folder, out);
    fputs("/run.trace", out);
}

// A file that the program `trace` has written, as a paragraph.
static void put_file(FILE *out, const char *folder, const char *name)
{
    char *path = xasprintf("%s/%s", folder, name);
    FILE *file = fopen(path, "re");
    free(path);
    if (file == NULL)
        return;
    fputc('\n', out);
    char *line = NULL;
    size_t room = 0;
    while (getline(&line, &room, file) > 0)
        fprintf(out, "%*s%s", INDENT, "", line);
    free(line);
    fclose(file);
}

// Is there FOLDER/KIND/NAME?
static bool has(const char *folder, const char *kind, const char *name)
{
    char *path = xasprintf("%s/%s/%s", folder, kind, name);
    bool there = access(path, F_OK) == 0;
    free(path);
    return there;
}

// The lab's own lines come right after the first sentence.
static void put_reason(FILE *out, const struct block *b)
{
    const struct trial *t = b->trial;
    bool leads = t->stack.signal != 0 || has(b->folder, ".", "lead");
    size_t size = leads ? strcspn(t->message, "\n") : strlen(t->message);
    char *first = xasprintf("%.*s", (int)size, t->message);
    put_message(out, first);
    free(first);
    if (t->where != NULL)
        fprintf(out, "%*sat %s%s\n", INDENT, "", t->behind ? "or after " : "",
                t->where);
    crash_print(out, INDENT, &t->stack, t->message, b->kept);
    put_file(out, b->folder, "lead");
    if (t->message[size] != '\0' && t->message[size + 1] != '\0')
        put_message(out, t->message + size);
}

// Prints where the section is, and keeps its text for the page.
static void put_rule(FILE *out, const struct block *b, const char *section)
{
    char *rule = rule_read(b->program, b->test->part, section);
    if (rule == NULL)
        return;
    put_label(out, "rule");
    fprintf(out, "%.*s\n", (int)strcspn(rule, "\n"), rule);
    char *path = xasprintf("%s/rule", b->folder);
    FILE *file = b->kept ? fopen(path, "we") : NULL;
    if (file != NULL) {
        fputs(rule, file);
        fclose(file);
    }
    free(path);
    free(rule);
}

static const char *claim_of(const struct block *b, const char **section)
{
    const struct trial_rule *own = &b->trial->rule;
    bool has_own = own->sentence[0] != '\0';
    *section = has_own ? own->section : b->test->section;
    return has_own ? own->sentence : b->test->claim;
}

static void put_claim(FILE *out, const struct block *b)
{
    const char *section = NULL;
    const char *claim = claim_of(b, &section);
    if (claim == NULL)
        return;
    char *text = section != NULL
                     ? xasprintf("%s (handout section %s)", claim, section)
                     : xstrdup(claim);
    fputc('\n', out);
    put_label(out, "must hold");
    put_wrapped(out, INDENT + LABEL_COLUMNS, text, strlen(text));
    free(text);
    put_rule(out, b, section);
}

// The last lines of a file: a pointer into `text`.
static char *last_lines(const char *path, char text[STORY_BYTES])
{
    text[0] = '\0';
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return text;
    if (fseek(file, -(STORY_BYTES - 1), SEEK_END) != 0)
        rewind(file); // it is shorter than that
    size_t size = fread(text, 1, STORY_BYTES - 1, file);
    fclose(file);
    while (size > 0 && text[size - 1] == '\n')
        size--;
    text[size] = '\0';

    char *start = text + size;
    for (int lines = 0; start > text; start--) {
        lines += start[-1] == '\n';
        if (lines == STORY_LINES)
            break;
    }
    return start;
}

static void put_story(FILE *out, const char *folder)
{
    char *path = xasprintf("%s/log/harness", folder);
    char *text = xmalloc(STORY_BYTES);
    char *rest = last_lines(path, text);
    bool any = *rest != '\0';
    if (any) {
        fputc('\n', out);
        put_label(out, "story");
    }
    bool first = true;
    for (char *line = strsep(&rest, "\n"); any && line != NULL;
         line = strsep(&rest, "\n")) {
        fprintf(out, "%*s", first ? 0 : INDENT + LABEL_COLUMNS, "");
        put_wrapped(out, INDENT + LABEL_COLUMNS, line, strlen(line));
        first = false;
    }
    free(text);
    free(path);
}

static int is_log(const struct dirent *e)
{
    return e->d_name[0] != '.';
}

// What a node has said of a lock that nobody gives back (mutex.h): the reason
// for most of what follows, and in no assertion. Returns how many lines.
static int put_locks_of(FILE *out, const char *folder, const char *node,
                        int shown)
{
    char *path = xasprintf("%s/log/%s", folder, node);
    FILE *file = fopen(path, "re");
    free(path);
    char *line = NULL;
    size_t room = 0;
    while (file != NULL && shown < LOCK_LINES &&
           getline(&line, &room, file) > 0) {
        if (strncmp(line, "mutex ", 6) != 0)
            continue;
        if (shown++ == 0)
            fputc('\n', out);
        put_label(out, shown == 1 ? "locks" : "");
        char *said = xasprintf("%s: %s", node, line);
        put_wrapped(out, INDENT + LABEL_COLUMNS, said, strcspn(said, "\n"));
        free(said);
    }
    free(line);
    if (file != NULL)
        fclose(file);
    return shown;
}

static void put_locks(FILE *out, const char *folder)
{
    char *path = xasprintf("%s/log", folder);
    struct dirent **logs = NULL;
    int count = scandir(path, &logs, is_log, alphasort);
    int shown = 0;
    for (int i = 0; i < count; i++) {
        shown = put_locks_of(out, folder, logs[i]->d_name, shown);
        free(logs[i]);
    }
    free(logs);
    free(path);
}

static void put_logs(FILE *out, const struct block *b)
{
    char *path = xasprintf("%s/log", b->folder);
    struct dirent **logs = NULL;
    int count = scandir(path, &logs, is_log, alphasort);
    if (count > 0) {
        put_label(out, "logs");
        fprintf(out, "%s/\n%*s", path, INDENT + LABEL_COLUMNS, "");
    }
    size_t used = 0;
    char names[1024] = "";
    for (int i = 0; i < count; i++) {
        const char *name = logs[i]->d_name;
        if (used < sizeof names)
            used += (size_t)snprintf(names + used, sizeof names - used, "%s%s",
                                     i > 0 ? " " : "", name);
        free(logs[i]);
    }
    if (count > 0)
        put_wrapped(out, INDENT + LABEL_COLUMNS, names, strlen(names));
    free(logs);
    free(path);
}

// Such a test has nodes, and run-tests deals seeds to it. Other simulated tests
// run in one process, as those that are not simulated.
static bool is_simulated_cluster(const struct block *b)
{
    return setting_is_simulated(b->program) &&
           strstr(b->program, "cluster_test") != NULL;
}

// " LAB=3" of build/debug/tests/lab3-paxos/rsm_test: without it, make builds
// the tests of all labs.
static void put_lab(FILE *out, const struct block *b)
{
    static const char folder[] = "/tests/lab";
    const char *at = strstr(b->program, folder);
    size_t digits = at != NULL ? strspn(at + strlen(folder), "0123456789") : 0;
    if (digits > 0)
        fprintf(out, " LAB=%.*s%s", (int)digits, at + strlen(folder),
                b->is_open || form_is_open() ? "-open" : "");
}

// `command`, and what picks this test among all: its lab and its full name.
static void put_command(FILE *out, const char *label, const char *command,
                        const struct block *b)
{
    put_label(out, label);
    fputs(command, out);
    put_lab(out, b);
    fputs(" T=", out);
    char *name = b->suite != NULL ? xasprintf("%s: %s", b->suite, b->test->name)
                                  : xstrdup(b->test->name);
    put_quoted(out, name, true);
    free(name);
}

// "make test VARIANT=asan" with another target: "make gdb VARIANT=asan".
static void put_make(FILE *out, const char *label, const char *target,
                     const struct block *b)
{
    static const char test[] = "make test";
    const char *command = setting("UNIT_COMMAND");
    const char *flags = "";
    if (command != NULL && strncmp(command, test, strlen(test)) == 0)
        flags = command + strlen(test);
    char *whole = xasprintf("make %s%s", target, flags);
    put_command(out, label, whole, b);
    free(whole);
}

// The faults of a search are in its trace, not in the seed. `make search`
// writes that trace; `make test` does not.
static void put_search(FILE *out, const struct block *b)
{
    if (b->kept && has(b->folder, ".", "run.trace")) {
        put_label(out, "in gdb");
        block_print_replay(out, b->folder);
        fputs(" GDB=1", out);
        put_lab(out, b);
    } else {
        char *command = xasprintf("make search K=%d", b->test->faults);
        put_command(out, "to replay", command, b);
        free(command);
    }
    fputc('\n', out);
}

static void put_gdb(FILE *out, const struct block *b)
{
    struct focus focus;
    focus_load(&focus, b->folder);
    const struct subject *node = focus_find(&focus, FOCUS_NODE, NULL);
    if (node == NULL)
        node = focus_find(&focus, FOCUS_SERVER, NULL);
    put_make(out, "in gdb", "gdb", b);
    fprintf(out, " SEED=%" PRIu64, b->seed);
    // Simulated nodes are no processes: gdb gets them all.
    if (node != NULL && has(b->folder, "cnt", node->text) &&
        !is_simulated_cluster(b))
        fprintf(out, " NODE=%s", node->text);
    fputc('\n', out);
}

void block_print_again(FILE *out, const struct block *b)
{
    const char *command =
        b->command != NULL ? b->command : setting("UNIT_COMMAND");
    put_command(out, "again", command != NULL ? command : "make test", b);
    fprintf(out, " SEED=%" PRIu64 "%s\n", b->seed,
            is_simulated_cluster(b) ? " SIM=1" : "");
}

static void put_cost(FILE *out, const struct block *b)
{
    if (!b->trial->wrong_answer || term_wrong_answer_cap() == 100)
        return;
    put_label(out, "cost");
    fprintf(out, "in grading, a wrong answer caps its part at %d %%\n",
            term_wrong_answer_cap());
}

void block_print(FILE *out, const struct block *b)
{
    fputc('\n', out);
    put_reason(out, b);
    put_file(out, b->folder, "waits");
    put_claim(out, b);
    put_cost(out, b);
    put_story(out, b->folder);
    if (!has(b->folder, ".", "lead"))
        put_locks(out, b->folder);
    fputc('\n', out);
    if (b->kept)
        put_logs(out, b);
    put_label(out, "seed");
    fprintf(out, "%" PRIu64 "\n", b->seed);

    block_print_again(out, b);
    if (b->kept && has(b->folder, ".", "page.html")) {
        put_label(out, "page");
        fprintf(out, "%s/page.html (open it in a browser)\n", b->folder);
    }
    if (b->kept && has(b->folder, "cnt", "")) {
        put_make(out, "trace", "trace", b);
        fputc('\n', out);
    }
    if (b->test->faults > 0 && is_simulated_cluster(b))
        put_search(out, b);
    else
        put_gdb(out, b);
    fputc('\n', out);
}

static FILE *create_in(const char *folder, const char *name)
{
    char *path = xasprintf("%s/%s", folder, name);
    FILE *file = fopen(path, "we");
    free(path);
    return file;
}

void block_save(const struct block *b)
{
    const char *section = NULL;
    const char *claim = claim_of(b, &section);
    bool passes = b->trial->verdict == VERDICT_PASS;
    FILE *file = create_in(b->folder, "verdict");
    if (file != NULL) {
        fprintf(file, "%s: %s%c%s%c%s%c", b->suite, b->test->name, 0,
                passes ? "This run passes." : b->trial->message, 0,
                claim != NULL ? claim : "", 0);
        fclose(file);
    }
    file = create_in(b->folder, "failure");
    if (file == NULL)
        return;
    fprintf(file, "%s: %s\n", b->suite, b->test->name);
    if (!passes)
        block_print(file, b);
    fclose(file);
}
