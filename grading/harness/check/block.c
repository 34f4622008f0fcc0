// block.c - read at midnight, so: the reason first, one thing a paragraph, the
// commands last, where the eye is when it has read the rest.
#include "grading/harness/check/block.h"

#include <ctype.h>
#include <dirent.h>
#include <inttypes.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/again.h"
#include "grading/harness/check/crash.h"
#include "grading/harness/check/kept_age.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/screen.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/term.h"

enum {
    WIDE_COLUMNS = 100, // without a terminal
    STORY_LINES = 24,
    THREAD_LINES = 24,
    VERDICT_BYTES = 400, // on a terminal
    PRINTED_BYTES = 200, // of a line
    FILE_BYTES = 16384,  // of the end of a file
    LOCK_LINES = 4,      // of what nodes say of their locks
};

void line_print(FILE *out, const char *head, int columns, const char *word,
                double seconds)
{
    int used = fprintf(out, "%s ", head);
    for (int i = used; i < columns || i < used + 3; i++)
        fputc('.', out);
    fprintf(out, " %-6s %6.1f s\n", word, seconds);
}

bool block_has_file(const struct block *b, const char *kind, const char *name)
{
    char *path = xasprintf("%s/%s/%s", b->folder, kind, name);
    bool there = access(path, F_OK) == 0;
    free(path);
    return there;
}

bool block_is_simulated_cluster(const struct block *b)
{
    return setting_is_simulated(b->program) &&
           strstr(b->program, "cluster_test") != NULL;
}

// --- Files ------------------------------------------------------------------

// Code under test may print anything, also what would control the terminal.
static void make_printable(char *text, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if (iscntrl((unsigned char)text[i]) && text[i] != '\n')
            text[i] = text[i] == '\t' || text[i] == '\r' ? ' ' : '?';
}

// The end of a file, after a line "..." if there is more. Owned, and "" if
// there is no file.
static char *read_end(const char *path)
{
    static const char gap[] = "...\n";
    char *text = xcalloc(FILE_BYTES + 1, 1);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return text;
    bool is_long = fseek(file, -FILE_BYTES, SEEK_END) == 0;
    if (!is_long)
        rewind(file);
    make_printable(text, fread(text, 1, FILE_BYTES, file));
    fclose(file);
    if (is_long)
        memcpy(text, gap, sizeof gap - 1);
    return text;
}

static char *read_kept(const struct block *b, const char *name)
{
    char *path = xasprintf("%s/%s", b->folder, name);
    char *text = read_end(path);
    free(path);
    return text;
}

// A text whose lines have ranks (screen.h); both are owned.
struct ranked {
    char *text;
    int *ranks; // NULL: the file is missing or empty
};

// Reads a file of trace/account.h.
static struct ranked read_ranked(const struct block *b, const char *name)
{
    struct ranked r = {.ranks = NULL};
    size_t size = 0;
    FILE *out = open_memstream(&r.text, &size);
    char *path = xasprintf("%s/%s", b->folder, name);
    FILE *file = fopen(path, "re");
    free(path);
    char *line = NULL;
    size_t room = 0;
    size_t count = 0;
    while (file != NULL && getline(&line, &room, file) > 0) {
        char *text = NULL;
        long rank = strtol(line, &text, 10);
        int length = (int)strcspn(text, "\n");
        if (text == line || length <= 1)
            continue;
        r.ranks = xrealloc(r.ranks, (count + 1) * sizeof *r.ranks);
        r.ranks[count++] = (int)rank;
        fprintf(out, "%.*s\n", length - 1, text + 1);
    }
    free(line);
    if (file != NULL)
        fclose(file);
    fclose(out);
    make_printable(r.text, size);
    return r;
}

// Leaves the first `head` and the last `tail` lines of `text`, which is owned.
static char *shorten(char *text, int head, int tail)
{
    char *from = text;
    for (int i = 0; i < head && *from != '\0'; i++)
        from += strcspn(from, "\n") + (strchr(from, '\n') != NULL);
    char *to = from + strlen(from);
    for (int i = 0; i < tail && to > from; i++) {
        char *end = memrchr(from, '\n', (size_t)(to - from) - 1);
        to = end != NULL ? end + 1 : from;
    }
    if (to == from)
        return text;
    char *shorter = xasprintf("%.*s...\n%s", (int)(from - text), text, to);
    free(text);
    return shorter;
}

static int is_log(const struct dirent *e)
{
    return e->d_name[0] != '.';
}

static FILE *create_in(const char *folder, const char *name)
{
    char *path = xasprintf("%s/%s", folder, name);
    FILE *file = fopen(path, "we");
    free(path);
    return file;
}

// --- The reason: each function returns a section's text, owned --------------

static char *verdict_of(const struct block *b)
{
    const struct trial *t = b->trial;
    // After a signal's name comes its usual cause; the lead has the real one.
    bool is_explained =
        t->behind && t->cause == CAUSE_CRASH && block_has_file(b, ".", "lead");
    size_t size = strcspn(t->message, is_explained ? ":\n" : "\n");
    bool is_cut = b->rows > 0 && size > VERDICT_BYTES;
    char *text = xasprintf("%.*s%s%s%s%s", is_cut ? VERDICT_BYTES : (int)size,
                           t->message, is_cut ? "..." : "",
                           t->where != NULL ? "\nat " : "",
                           t->where != NULL && t->behind ? "or after " : "",
                           t->where != NULL ? t->where : "");
    make_printable(text, strlen(text));
    return text;
}

// The lines of the lab's code that the failure leads to.
static char *code_of(const struct block *b)
{
    const struct trial *t = b->trial;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    crash_print(out, 0, &t->stack, t->message, b->kept);
    char *lead = read_kept(b, "lead");
    fputs(lead, out);
    free(lead);
    fclose(out);
    return text;
}

// The message after its first line; on a terminal, only one paragraph of that.
static char *details_of(const struct block *b)
{
    const char *rest = strchrnul(b->trial->message, '\n');
    rest += strspn(rest, "\n");
    const char *end = b->rows > 0 ? strstr(rest, "\n\n") : NULL;
    char *text = end != NULL ? xasprintf("%.*s", (int)(end - rest), rest)
                             : xstrdup(rest);
    make_printable(text, strlen(text));
    return text;
}

// The test's output, in lines that are short and each an entry of the screen.
// If all of it stands above the block, only a sanitizer's summary is repeated.
static char *printed_of(const struct block *b)
{
    if (b->output == NULL)
        return NULL;
    char *all = read_end(b->output);
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    char *rest = all;
    for (char *line = strtok_r(all, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest))
        if (!b->follows_output || strncmp(line, "SUMMARY: ", 9) == 0)
            fprintf(out, "%.*s%s\n", PRINTED_BYTES, line,
                    strlen(line) > PRINTED_BYTES ? "..." : "");
    fclose(out);
    free(all);
    return text;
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
        fprintf(out, "%s: %.*s\n", node, (int)strcspn(line, "\n"), line);
        shown++;
    }
    free(line);
    if (file != NULL)
        fclose(file);
    return shown;
}

static char *locks_of(const struct block *b)
{
    if (block_has_file(b, ".", "lead"))
        return NULL;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    char *path = xasprintf("%s/log", b->folder);
    struct dirent **logs = NULL;
    int count = scandir(path, &logs, is_log, alphasort);
    int shown = 0;
    for (int i = 0; i < count; i++) {
        shown = put_locks_of(out, b->folder, logs[i]->d_name, shown);
        free(logs[i]);
    }
    free(logs);
    free(path);
    fclose(out);
    return text;
}

// `trace` writes the story from its first fault on, where that program exists.
static struct ranked story_of(const struct block *b)
{
    if (block_has_file(b, ".", "story"))
        return read_ranked(b, "story");
    return (struct ranked){
        .text = shorten(read_kept(b, "log/harness"), 1, STORY_LINES - 1)};
}

// --- The rule ---------------------------------------------------------------

// A crash, or a failure of the harness, says nothing about any rule.
static bool has_failed_check(const struct block *b)
{
    return b->trial->cause == CAUSE_CHECK || b->trial->cause == CAUSE_WAIT;
}

// The rule that the failed check has declared (rule.h); NULL: none.
static const char *rule_of(const struct block *b)
{
    const char *sentence = b->trial->rule.sentence;
    return has_failed_check(b) && sentence[0] != '\0' ? sentence : NULL;
}

// Otherwise the test's claim, which that check need not be about; or NULL.
static const char *aim_of(const struct block *b)
{
    return has_failed_check(b) && rule_of(b) == NULL ? b->test->claim : NULL;
}

static char *copy_of(const char *text)
{
    return text != NULL ? xstrdup(text) : NULL;
}

// Returns the section of the rule or the aim and where it is, and keeps its
// text for the page.
static char *section_of(const struct block *b)
{
    const char *section =
        rule_of(b) != NULL ? b->trial->rule.section : b->test->section;
    if ((rule_of(b) == NULL && aim_of(b) == NULL) || section == NULL)
        return NULL;
    char *rule = rule_read(b->program, b->test->part, section);
    if (rule == NULL)
        return isdigit((unsigned char)section[0]) ? xstrdup(section) : NULL;
    FILE *file = b->kept ? create_in(b->folder, "rule") : NULL;
    if (file != NULL) {
        fputs(rule, file);
        fclose(file);
    }
    char *text =
        xasprintf("%s, at %.*s", section, (int)strcspn(rule, "\n"), rule);
    free(rule);
    return text;
}

static char *cost_of(const struct block *b)
{
    enum finding finding = b->trial->finding;
    if (finding_whose(finding) == WHOSE_MACHINE)
        return xasprintf("none, since %s: run the test again",
                         finding_text(finding));
    enum step step =
        setting_is_simulated(b->program) ? STEP_SEEDS : STEP_OTHER_TEST;
    if ((finding_price(finding, step) & PRICE_CAP) == 0 ||
        term_wrong_answer_cap() == 100)
        return NULL;
    return xasprintf("caps its part at %d %%: %s", term_wrong_answer_cap(),
                     finding_text(finding));
}

// --- The commands -----------------------------------------------------------

// Prints a line, and frees its text.
static void put_labeled(FILE *out, const char *label, char *text)
{
    fprintf(out, "%-*s%s\n", SCREEN_LABEL_COLUMNS, label, text);
    free(text);
}

// `margin`: the blanks that screen_print will add to each line.
static void put_command(FILE *out, const struct block *b, int margin,
                        const char *label, char *command)
{
    fprintf(out, "%*s%-*s", SCREEN_INDENT - margin, "", SCREEN_LABEL_COLUMNS,
            label);
    again_print(out, command, SCREEN_INDENT + SCREEN_LABEL_COLUMNS, margin,
                b->columns);
    free(command);
}

static void put_logs(FILE *out, const struct block *b)
{
    char *path = xasprintf("%s/log", b->folder);
    struct dirent **logs = NULL;
    int count = scandir(path, &logs, is_log, alphasort);
    if (count > 0) {
        put_labeled(out, "logs", xasprintf("%s/", path));
        fprintf(out, "%*s", SCREEN_LABEL_COLUMNS, "");
    }
    for (int i = 0; i < count; i++) {
        fprintf(out, "%s%c", logs[i]->d_name, i + 1 < count ? ' ' : '\n');
        free(logs[i]);
    }
    free(logs);
    free(path);
}

static void put_debugger(FILE *out, const struct block *b, bool is_saved,
                         bool is_search)
{
    if (is_saved) {
        char *replay = again_replay(b);
        put_command(out, b, SCREEN_INDENT, "in gdb",
                    xasprintf("%s GDB=1", replay));
        free(replay);
    } else if (is_search) {
        put_command(out, b, SCREEN_INDENT, "to replay", again_search(b));
    } else {
        put_command(out, b, SCREEN_INDENT, "in gdb", again_gdb(b));
    }
}

// A search or a hunt saves its run as a trace, whose faults the seed alone does
// not repeat.
static char *commands_of(const struct block *b)
{
    bool is_saved = b->kept && block_has_file(b, ".", "run.trace");
    bool is_search = b->test->faults > 0 && block_is_simulated_cluster(b);
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    if (b->kept && b->rows == 0)
        put_logs(out, b);
    if (b->rows == 0)
        put_labeled(out, "seed", xasprintf("%" PRIu64, b->seed));
    put_command(out, b, SCREEN_INDENT, "again",
                is_saved ? again_replay(b) : again_test(b));
    if (is_saved && !is_search)
        put_command(out, b, SCREEN_INDENT, "whole run", again_test(b));
    if (b->kept && block_has_file(b, ".", "page.html"))
        put_labeled(out, "page", xasprintf("%s/page.html", b->folder));
    // A terminal has room for one tool: gdb for a crash, else the trace.
    bool has_trace = b->kept && block_has_file(b, "cnt", "") &&
                     (b->rows == 0 || b->trial->cause != CAUSE_CRASH);
    if (has_trace)
        put_command(out, b, SCREEN_INDENT, "trace", again_trace(b));
    if (!has_trace || b->rows == 0)
        put_debugger(out, b, is_saved, is_search);
    fclose(out);
    return text;
}

// --- All of it --------------------------------------------------------------

// They have the end of a node's log, or the operations that contradict each
// other, or else only the nodes' states.
static int weight_of_details(const struct trial *t)
{
    if (t->cause == CAUSE_CRASH)
        return 12;
    return t->wrong_answer ? 8 : 4;
}

void block_print(FILE *out, const struct block *b)
{
    bool has_waits = block_has_file(b, ".", "waits");
    struct ranked calls = read_ranked(b, "calls");
    struct ranked story = story_of(b);
    struct screen_section sections[] = {
        {.text = verdict_of(b), .is_prose = true},
        {.text = details_of(b),
         .weight = weight_of_details(b->trial),
         .is_attached = true},
        {.text = code_of(b), .weight = 12, .has_heading = true},
        {.label = "locks", .text = locks_of(b), .weight = 4, .is_prose = true},
        {.text = read_kept(b, "waits"), .weight = 8},
        {.text = calls.text,
         .ranks = calls.ranks,
         .has_heading = true,
         .hides_gaps = true,
         .weight = has_waits ? 5 : 12,
         .is_attached = has_waits},
        {.text = shorten(read_kept(b, "log/waits"), THREAD_LINES, 0),
         .weight = 3},
        {.label = "printed",
         .text = printed_of(b),
         .is_by_line = true,
         .weight = 2,
         .keeps_end = true},
        {.label = "must hold", .text = copy_of(rule_of(b)), .is_prose = true},
        {.label = "test's aim", .text = copy_of(aim_of(b)), .is_prose = true},
        {.label = "section", .text = section_of(b), .is_attached = true},
        {.label = "cost", .text = cost_of(b), .is_attached = true},
        {.label = "test steps",
         .text = story.text,
         .ranks = story.ranks,
         .entries_max = story.ranks != NULL ? STORY_LINES : 0,
         .weight = 3,
         .keeps_end = true,
         .is_attached = b->rows > 0},
        {.text = commands_of(b),
         .is_literal = true,
         .is_attached = b->rows > 0},
    };
    size_t count = sizeof sections / sizeof *sections;
    struct screen screen = {.columns = b->rows > 0 ? b->columns : WIDE_COLUMNS,
                            .rows = b->rows > 0 ? b->rows - 1 : 0};
    if (!screen_print(out, screen, sections, count))
        fprintf(out, "%*s%-*sV=1 prints all of this failure", SCREEN_INDENT, "",
                SCREEN_LABEL_COLUMNS, "more");
    fputc('\n', out);
    for (size_t i = 0; i < count; i++)
        free(sections[i].text);
    free(calls.ranks);
    free(story.ranks);
}

void block_print_again(FILE *out, const struct block *b)
{
    put_command(out, b, 0, "again", again_test(b));
}

void block_save(const struct block *b)
{
    bool passes = b->trial->verdict == VERDICT_PASS;
    const char *rule = passes ? NULL : rule_of(b);
    const char *aim = passes ? b->test->claim : aim_of(b);
    FILE *file = create_in(b->folder, "verdict");
    if (file != NULL) {
        fprintf(file, "%s: %s%c%s%c%s%c%s%c", b->suite, b->test->name, 0,
                passes ? "This run passes." : b->trial->message, 0,
                rule != NULL ? rule : "", 0, aim != NULL ? aim : "", 0);
        fclose(file);
    }
    kept_age_note_failure(b->folder);
    file = create_in(b->folder, "failure");
    if (file == NULL)
        return;
    fprintf(file, "%s: %s\n", b->suite, b->test->name);
    if (!passes)
        block_print(file, b);
    fclose(file);
}
