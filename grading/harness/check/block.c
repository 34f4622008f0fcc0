// block.c - prints the report of a failed test. It says what went wrong and
// which rule the test checks, then lists the events that led there, and ends
// with the commands to type next.
#include "grading/harness/check/block.h"

#include <ctype.h>
#include <dirent.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/form.h"
#include "common/runtime/process.h"
#include "common/runtime/report_tags.h"
#include "grading/harness/check/again.h"
#include "grading/harness/check/crash.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/hint_lines.h"
#include "grading/harness/check/kept_age.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/screen.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/slow_network.h"
#include "grading/harness/check/source.h"
#include "grading/harness/check/step.h"
#include "grading/harness/check/term.h"
#include "grading/harness/check/tool_report.h"

enum {
    WIDE_COLUMNS = 100, // without a terminal
    LIST_LINES = 24,    // of a file
    HEAD_LINES = 2, // of a message's details, which then count from their end
    NEEDED_DETAILS = 14,
    NEEDED_HINTS = 2,
    CALLERS_SHOWN = 3, // of a waiting thread; more may not fit on the screen
    NEEDED_CALLS = 5,  // of a unit test
    NEEDED_SHRUNK_CALLS = 12,             // of a shrunk sequence
    AFTER_CALLS = SCREEN_CAUSE + 6,       // a rank behind a story's best calls
    AFTER_BEST_CALLS = SCREEN_NEEDED + 2, // the screen grows for it
    VERDICT_BYTES = 400,                  // on a terminal
    PRINTED_BYTES = 200,                  // of a line
    FILE_BYTES = 16384,                   // of the end of a file
    LOCK_LINES = 4,                       // of what nodes say of their locks
};

// The story's lists have the positive numbers.
enum list { DETAILS = -2, PRINTED = -1, STORY = 1 };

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
    return setting_is_simulated(b->program) && setting_has_nodes(b->program);
}

// --- Files ------------------------------------------------------------------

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
    for (size_t size = fread(text, 1, FILE_BYTES, file); size-- > 0;)
        if (text[size] == '\0')
            text[size] = '?';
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

static int count_lines(const char *text)
{
    int count = 0;
    for (; *text != '\0'; text++)
        count += *text != '\n' && (text[1] == '\n' || text[1] == '\0');
    return count;
}

// Adds each line of the entry's text, with the best rank for the last one.
static void add_last_lines(struct screen *s, struct screen_entry all)
{
    int later = count_lines(all.text);
    char *rest = all.text;
    for (char *line = strtok_r(rest, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest)) {
        struct screen_entry e = all;
        e.rank = --later < LIST_LINES ? all.rank + 2 * later : SCREEN_NEVER;
        e.text = xasprintf("%.*s%s", PRINTED_BYTES, line,
                           strlen(line) > PRINTED_BYTES ? "..." : "");
        screen_add(s, e);
    }
    free(all.text);
}

static void add_text(struct screen *s, int rank, const char *label, char *text)
{
    screen_add(
        s, (struct screen_entry){.text = text, .label = label, .rank = rank});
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

// --- What went wrong --------------------------------------------------------

// The lines of the lab's code that the failure leads to; owned. `verdict`
// stands above them.
static char *code_of(const struct block *b, const char *verdict)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    crash_print(out, 0, &b->trial->stack, verdict, b->kept);
    char *lead = read_kept(b, "lead");
    fputs(lead, out);
    free(lead);
    fclose(out);
    return text;
}

static bool has_crashed_node(const struct block *b)
{
    return b->trial->cause == CAUSE_CRASH && block_has_file(b, ".", "lead");
}

// The message's first line, and the place of the check; owned.
static char *verdict_of(const struct block *b)
{
    const struct trial *t = b->trial;
    int size = (int)strcspn(t->message, "\n");
    const char *where = t->where != NULL ? t->where : "";
    if (b->rows == 0 && t->where != NULL)
        return xasprintf("%.*s\nat %s%s%s", size, t->message,
                         t->behind ? "or after " : "", source_prefix(where),
                         where);
    if (b->rows > 0 && size > VERDICT_BYTES)
        return xasprintf("%.*s ... %.*s", VERDICT_BYTES / 2, t->message,
                         VERDICT_BYTES / 2,
                         t->message + size - VERDICT_BYTES / 2);
    if (t->where == NULL || has_crashed_node(b))
        return xasprintf("%.*s", size, t->message);
    return xasprintf("%.*s (%s%s)", size, t->message, t->behind ? "after " : "",
                     basename(where));
}

// A signal's message has only its usual cause, and the stack has the real one.
static bool is_explained_by_code(const struct block *b)
{
    static const char by_signal[] = "Received signal"; // Check's words
    const struct trial *t = b->trial;
    const char *message = t->message;
    size_t prefix = strlen(TRIAL_ON_SLOW_NETWORK);
    if (strncmp(message, TRIAL_ON_SLOW_NETWORK, prefix) == 0)
        message += prefix;
    return strncmp(message, by_signal, strlen(by_signal)) == 0 &&
           (t->stack.cause[0] != '\0' || block_has_file(b, ".", "lead"));
}

static void add_verdict(struct screen *s, const struct block *b)
{
    char *verdict = verdict_of(b);
    bool is_replaced = b->rows > 0 && is_explained_by_code(b);
    char *code = code_of(b, is_replaced ? "" : verdict);
    add_text(s, is_replaced ? SCREEN_NEVER : SCREEN_ALWAYS, NULL, verdict);
    char *rest = code;
    for (char *line = strtok_r(rest, "\n", &rest); line != NULL;
         line = strtok_r(NULL, "\n", &rest))
        add_text(s, SCREEN_NEEDED, NULL, xstrdup(line));
    free(code);
}

// The rank of one of `count` lines in the first paragraph of the details.
static int rank_of_detail(const struct trial *t, int line, int count)
{
    if (line >= t->calls.first_line &&
        line - t->calls.first_line < t->calls.count) {
        int rank = t->calls.ranks[line - t->calls.first_line];
        bool is_needed = t->calls.is_whole
                             ? rank <= NEEDED_SHRUNK_CALLS
                             : rank <= NEEDED_CALLS && t->cause != CAUSE_CRASH;
        return rank + (is_needed ? SCREEN_NEEDED : SCREEN_CAUSE);
    }
    if (t->cause == CAUSE_WAIT) // they only say how the test has waited
        return SCREEN_ROUTINE + LIST_LINES;
    if (t->cause == CAUSE_CRASH) // a log, which may end with an assertion
        return line == 0 || line == count - 1 ? SCREEN_NEEDED
                                              : SCREEN_CAUSE + count - line;
    int later = line < HEAD_LINES ? 0 : count - line;
    return later <= NEEDED_DETAILS - HEAD_LINES ? SCREEN_NEEDED + later / 2
                                                : SCREEN_CAUSE + later;
}

// A terminal gets the first paragraph.
static void add_details(struct screen *s, const struct block *b, char *details)
{
    char *end = strstr(details, "\n\n");
    if (end == NULL || b->trial->calls.count > 0)
        end = strchr(details, '\0');
    char *notes = xstrdup(end);
    *end = '\0';
    int count = count_lines(details);
    strsep(&details, "\n"); // the end of the verdict's line
    for (int line = 0; details != NULL; line++)
        screen_add(s, (struct screen_entry){
                          .text = xstrdup(strsep(&details, "\n")),
                          .rank = rank_of_detail(b->trial, line, count),
                          .list = DETAILS});
    add_text(s, SCREEN_WHOLE, NULL, notes);
}

// Those of the test's own process, and then the nodes', which `trace` writes.
static void add_hints(struct screen *s, const struct block *b)
{
    char *program = process_own_path();
    char *own =
        hint_lines(program, &(const struct hint_table *){&b->trial->hints}, 1);
    char *of_nodes = read_kept(b, "hints");
    char *all = xasprintf("%s%s", own, of_nodes);
    char *rest = all;
    for (int i = 0; rest != NULL; i++)
        add_text(s, i < NEEDED_HINTS ? SCREEN_NEEDED : SCREEN_ROUTINE + i,
                 "hint", xstrdup(strsep(&rest, "\n")));
    free(all);
    free(of_nodes);
    free(own);
    free(program);
}

// --- The story --------------------------------------------------------------

// `trace` writes the story (trace/account.h), where that program exists.
static void add_story(struct screen *s, const struct block *b)
{
    char *path = xasprintf("%s/story", b->folder);
    FILE *file = fopen(path, "re");
    free(path);
    if (file == NULL) {
        add_last_lines(
            s, (struct screen_entry){.text = read_kept(b, "log/harness"),
                                     .rank = SCREEN_CAUSE,
                                     .list = STORY});
        return;
    }
    char *line = NULL;
    size_t room = 0;
    while (getline(&line, &room, file) > 0) {
        char *at = line;
        struct screen_entry e = {.rank = (int)strtol(at, &at, 10)};
        if (has_crashed_node(b) && e.rank < SCREEN_CAUSE)
            e.rank += SCREEN_TIER; // the stack has taken the extra rows
        int list = (int)strtol(at, &at, 10);
        e.is_event = list >= 0;
        e.list = e.is_event ? list : 0;
        e.text = xstrdup(at + (*at == ' '));
        screen_add(s, e);
    }
    free(line);
    fclose(file);
}

// Returns the first of the lines "s1 s2: STATE" that names a node which the
// focus has as `kind`, or NULL.
static const char *find_state(const char *lines, const struct focus *focus,
                              enum focus_kind kind)
{
    for (const char *line = lines; *line != '\0';
         line = strchrnul(line, '\n')) {
        line += *line == '\n';
        char *names = xasprintf("%.*s", (int)strcspn(line, ":\n"), line);
        bool found = false;
        for (char *rest = names; rest != NULL && !found;)
            found = focus_find(focus, kind, strsep(&rest, " ")) != NULL;
        free(names);
        if (found)
            return line;
    }
    return NULL;
}

// After a wait, the nodes' states are what has happened instead. That of a node
// which the check has asked ranks first, or else that of the failing call's
// server.
static void add_states(struct screen *s, const struct block *b, char *states)
{
    struct focus focus;
    focus_load(&focus, b->folder);
    const char *asked = find_state(states, &focus, FOCUS_NODE);
    if (asked == NULL)
        asked = find_state(states, &focus, FOCUS_SERVER);
    bool has_waited = b->trial->cause == CAUSE_WAIT;
    int first = has_waited ? SCREEN_NEEDED : SCREEN_CAUSE;
    int others =
        has_waited ? AFTER_CALLS + count_lines(states) : SCREEN_ROUTINE;
    for (char *line = strtok_r(states, "\n", &states); line != NULL;
         line = strtok_r(NULL, "\n", &states)) {
        add_text(s, line == asked ? first : others, NULL,
                 xasprintf(" at end %s", line));
        others -= has_waited; // labs describe their helper services first
    }
}

// `place` begins with "file:line".
static bool is_in_students_file(const char *place)
{
    struct symbol frame;
    return sscanf(place, "%127[^:]", frame.file) == 1 &&
           source_is_students(&frame);
}

// Below its heading, log/waits begins with a thread, and lists its callers if
// others wait for it. Returns that thread with the first callers that the
// student wrote (owned), or NULL if none of its code is the student's.
static char *awaited_thread(char *waits)
{
    strsep(&waits, "\n");
    const char *thread = strsep(&waits, "\n");
    const char *place = thread != NULL ? strstr(thread, ", at ") : NULL;
    if (place == NULL || waits == NULL ||
        strstr(waits, REPORT_TAG_CALLER) == NULL)
        return NULL;
    bool is_students = is_in_students_file(place + strlen(", at "));
    char *text = xstrdup(thread);
    for (int callers = 0; waits != NULL && callers < CALLERS_SHOWN;) {
        const char *line = strsep(&waits, "\n");
        size_t tag = strlen(REPORT_TAG_CALLER);
        if (strncmp(line, REPORT_TAG_CALLER, tag) != 0 ||
            !is_in_students_file(line + tag))
            continue;
        char *longer = xasprintf("%s, from %s", text, basename(line));
        free(text);
        text = longer;
        is_students = true;
        callers++;
    }
    if (is_students)
        return text;
    free(text);
    return NULL;
}

// A thread is a lead only if a client waits: idle threads wait in correct code.
static void add_threads(struct screen *s, const struct block *b)
{
    struct focus focus;
    focus_load(&focus, b->folder);
    bool is_lead = focus_find(&focus, FOCUS_OPERATION, NULL) != NULL &&
                   !block_has_file(b, ".", "lead");
    char *all = read_kept(b, "log/waits");
    if (b->rows > 0 && is_lead)
        add_text(s, AFTER_BEST_CALLS, NULL, awaited_thread(all));
    char *rest = all;
    for (int i = 0; b->rows == 0 && i < LIST_LINES && rest != NULL; i++)
        add_text(s, SCREEN_WHOLE, NULL, xstrdup(strsep(&rest, "\n")));
    free(all);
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
        if (!crash_is_about_mutex(line))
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
    // A service that makes no progress has not exceeded a limit on its costs.
    if (b->test->kind == GRADED_LIMIT && b->trial->cause == CAUSE_WAIT)
        return NULL;
    return has_failed_check(b) && rule_of(b) == NULL ? b->test->claim : NULL;
}

// These two take what rule_read has returned, which may be NULL.

// Keeps the rule's text for the page. Returns the assignment's path (owned), or
// NULL.
static char *keep_rule(const struct block *b, const char *rule)
{
    if (rule == NULL)
        return NULL;
    FILE *file = b->kept ? create_in(b->folder, "rule") : NULL;
    if (file != NULL) {
        fputs(rule, file);
        fclose(file);
    }
    char *name = xasprintf("%.*s", (int)strcspn(rule, "\n"), rule);
    char *path = xasprintf("%s%s", source_prefix(name), name);
    free(name);
    return path;
}

// Returns `text` with the test's step and the place of its rule (owned). The
// assignment may state the rule in an earlier step than that of the test.
static char *cite(const struct block *b, const char *text, const char *section,
                  const char *rule)
{
    int step = step_of_test((struct step_query){
        b->program, form_is_open(), b->test->part, b->suite, b->test->name});
    char of_step[32] = "";
    if (step > 0 && !b->test->hidden)
        snprintf(of_step, sizeof of_step, "step %d; ", step);
    const char *heading = rule != NULL ? strchr(rule, '\n') + 1 : section;
    if (isdigit((unsigned char)heading[0]))
        return xasprintf("%s (%ssection %s)", text, of_step, section);
    return xasprintf("%s (%ssee %.*s)", text, of_step,
                     (int)strcspn(heading, "\n"), heading);
}

static void add_rule(struct screen *s, const struct block *b)
{
    bool is_rule = rule_of(b) != NULL;
    const char *label = is_rule ? "rule" : "aim";
    const char *text = is_rule ? rule_of(b) : aim_of(b);
    const char *section = is_rule ? b->trial->rule.section : b->test->section;
    if (text == NULL)
        return;
    bool is_numbered = section != NULL && isdigit((unsigned char)section[0]);
    char *rule = rule_read(b->program, b->test->part, section);
    char *cited = is_numbered ? cite(b, text, section, rule) : xstrdup(text);
    add_text(s, SCREEN_ALWAYS, label,
             xasprintf("%s%s", is_rule ? "" : "(not a diagnosis) ", cited));
    free(cited);
    add_text(s, SCREEN_WHOLE, "", keep_rule(b, rule));
    free(rule);
}

static char *cost_of_tool(const struct block *b, enum finding finding)
{
    if (graded_is_own(b->test))
        return NULL;
    if (finding == FINDING_LOCK_CYCLE)
        return xstrdup("no points, unless a run deadlocks");
    if (finding_price(finding, STEP_MEMORY) == PRICE_FREE)
        return xstrdup("no points, unless it makes a test fail");
    return xasprintf("the tests that this makes fail; caps its part at %d %%, "
                     "if `make points` finds this too",
                     term_caps().finding);
}

static char *cost_of(const struct block *b)
{
    enum finding finding = b->trial->finding;
    if (finding_is_of_tool(finding))
        return cost_of_tool(b, finding);
    if (finding_whose(finding) == WHOSE_MACHINE)
        return xasprintf("none, since %s: run the test again",
                         finding_text(finding));
    enum step step = setting_is_simulated(b->program) ? STEP_SEEDS : STEP_TEST;
    if ((finding_price(finding, step) & PRICE_CAP) == 0 ||
        term_caps().wrong_answer == 100 || graded_is_own(b->test))
        return NULL;
    // The finding's text speaks of a client, which not every test has.
    return xasprintf("caps its part at %d %%: %s", term_caps().wrong_answer,
                     finding == FINDING_WRONG_ANSWER
                         ? "this counts as a wrong answer"
                         : finding_text(finding));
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

// A path must stay one line to be copied. A long one is moved to the right, so
// that the terminal wraps it after a slash.
static void put_page(FILE *out, const struct block *b)
{
    char *path = xasprintf("%s/page.html", b->folder);
    int room = b->columns - SCREEN_INDENT - SCREEN_LABEL_COLUMNS;
    bool wraps = b->rows > 0 && room > 0 && (int)strlen(path) > room;
    const char *slash = wraps ? memrchr(path, '/', (size_t)room) : NULL;
    int blanks = slash != NULL ? room - (int)(slash + 1 - path) : 0;
    put_labeled(out, "page", xasprintf("%*s%s", blanks, "", path));
    free(path);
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
        put_command(out, b, SCREEN_INDENT, "gdb",
                    xasprintf("%s GDB=1", replay));
        free(replay);
    } else if (is_search) {
        put_command(out, b, SCREEN_INDENT, "search", again_search(b));
    } else {
        put_command(out, b, SCREEN_INDENT, "gdb", again_gdb(b));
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
    if (b->kept && block_has_file(b, ".", "page.html"))
        put_page(out, b);
    if (b->kept && block_has_file(b, ".", "prints"))
        put_labeled(out, "prints",
                    xstrdup("are on that page, in log/ beside it, and in "
                            "make trace with LOG=1"));
    put_command(out, b, SCREEN_INDENT, "again",
                is_saved ? again_replay(b) : again_test(b));
    if (b->rows == 0) {
        if (is_saved && !is_search)
            put_command(out, b, SCREEN_INDENT, "whole", again_test(b));
        if (b->kept && block_has_file(b, "cnt", ""))
            put_command(out, b, SCREEN_INDENT, "trace", again_trace(b));
        put_debugger(out, b, is_saved, is_search);
        put_labeled(out, "seed", xasprintf("%" PRIu64, b->seed));
        if (b->kept)
            put_logs(out, b);
    }
    fclose(out);
    return text;
}

// --- All of it --------------------------------------------------------------

// What the test has printed, without a crash report that the verdict repeats;
// owned.
static char *output_of(const struct block *b)
{
    char *text = read_end(b->output);
    if (b->rows == 0 || !is_explained_by_code(b))
        return text;
    char *lines = xstrdup(text);
    for (char *rest = lines; rest != NULL;) {
        const char *line = strsep(&rest, "\n");
        if (crash_begins_report(line, false))
            text[line - lines] = '\0';
    }
    free(lines);
    return text;
}

static void add_explanation(struct screen *s, const struct block *b)
{
    char *details = xstrdup(strchrnul(b->trial->message, '\n'));
    char *states = strstr(details, BLOCK_STATES);
    if (states != NULL)
        *states = '\0';
    add_verdict(s, b);
    if (slow_network_applies(b->test, b->seed) &&
        b->trial->verdict != VERDICT_UNSOLVED)
        add_text(
            s, SCREEN_ALWAYS, "slow",
            xasprintf(
                "each call takes %d ticks with this seed%s", RULE_SLOW_TICKS,
                b->trial->cause == CAUSE_CRASH
                    ? ""
                    : "; are your timeouts long enough, and in milliseconds?"));
    add_hints(s, b);
    // The rule comes before the events. Details continue the message, unless
    // they are a unit test's list of calls.
    bool lists_calls = b->trial->calls.count > 0;
    if (lists_calls)
        add_rule(s, b);
    add_details(s, b, details);
    if (!lists_calls)
        add_rule(s, b);
    add_text(s, SCREEN_NEEDED, "locks", locks_of(b));
    add_story(s, b);
    if (states != NULL)
        add_states(s, b, states + strlen(BLOCK_STATES));
    add_text(s, SCREEN_WHOLE, NULL, read_kept(b, "waits"));
    add_threads(s, b);
    if (b->output != NULL && !b->follows_output)
        add_last_lines(s, (struct screen_entry){.text = output_of(b),
                                                .label = "output",
                                                .rank = SCREEN_CAUSE,
                                                .list = PRINTED});
    free(details);
}

void block_print(FILE *out, const struct block *b)
{
    struct screen s = {.columns = b->rows > 0 ? b->columns : WIDE_COLUMNS,
                       .rows = b->rows};
    // After a failed check, the test's own leaks must not hide the verdict.
    const char *output = b->trial->exit_status != 0 ? b->output : NULL;
    char *report = tool_report_find(b->folder, output, b->kept);
    bool says_all = report != NULL && b->rows > 0;
    add_text(&s, SCREEN_ALWAYS, NULL, report);
    if (says_all)
        add_hints(&s, b);
    else
        add_explanation(&s, b);
    add_text(&s, SCREEN_ALWAYS, "cost", cost_of(b));
    screen_add(
        &s, (struct screen_entry){.text = commands_of(b), .is_literal = true});
    screen_print(out, &s);
    if (b->rows == 0)
        fputc('\n', out);
}

void block_print_noted(FILE *out, const struct block *b, enum finding finding,
                       const char *report)
{
    struct screen s = {.columns = b->rows > 0 ? b->columns : WIDE_COLUMNS};
    add_text(&s, SCREEN_ALWAYS, NULL, xstrdup(report));
    add_text(&s, SCREEN_ALWAYS, "cost", cost_of_tool(b, finding));
    screen_print(out, &s);
    block_print_again(out, b);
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
    kept_age_note_run(b->folder, b->program, b->seed, passes);
    file = create_in(b->folder, "failure");
    if (file == NULL)
        return;
    fprintf(file, "%s: %s\n", b->suite, b->test->name);
    if (!passes)
        block_print(file, b);
    fclose(file);
}
