#include "grading/harness/runner/show.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/block.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/points.h"

enum {
    LINE_COLUMNS = 62, // where dots end, at least: "ok" and the time follow
    SUITE_MAX = 18,    // columns; what is longer is out of line
    PART_MAX = 8,
    NAME_MAX_COLUMNS = 60,
    HEAD_MAX_COLUMNS = 60, // before the dots, in a terminal's row
    GAP = 2,
    OUTPUT_MAX = 64 << 10, // bytes that are shown of what a test printed
    SILENCE_MS = 20000,    // after which a pipe gets the line of progress
    BUILD_COLUMNS = 39,    // of the build's line of progress: rules.mk
    COUNT_COLUMNS = 20,    // of the text beside it
    // On a quiet terminal:
    BLOCK_ROWS = 17, // 20 with the title, the count of tests and make's error
    OFFER_ROWS = 2,  // of the command for valgrind
    LISTED_MAX = 12, // a step, or so few tests, name those that pass
};

enum color { PLAIN = 0, RED = 31, GREEN = 32, YELLOW = 33 };

// 0: there is no terminal.
static int screen_columns(void)
{
    struct winsize size;
    const char *kind = setting("TERM");
    if (!isatty(STDOUT_FILENO) || kind == NULL || strcmp(kind, "dumb") == 0 ||
        ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0)
        return 0;
    int columns = size.ws_col > 0 ? size.ws_col : 80;
    return columns < SCREEN_COLUMNS_MAX ? columns : SCREEN_COLUMNS_MAX - 1;
}

static bool is_verbose(void)
{
    return setting("V") != NULL && strcmp(setting("V"), "0") != 0;
}

bool show_is_quiet(void)
{
    return isatty(STDOUT_FILENO) && !is_verbose();
}

char *show_screen_setting(const struct run *run, const char *output)
{
    if (!run->holds_failures)
        return xstrdup("UNIT_SCREEN=");
    int columns = screen_columns();
    return xasprintf("UNIT_SCREEN=%d %d %s", BLOCK_ROWS,
                     columns > 0 ? columns : 80, output);
}

static void set_color(enum color color)
{
    if (screen_columns() > 0 && setting("NO_COLOR") == NULL)
        printf("\033[%dm", (int)color);
}

void show_scale(const struct run *run)
{
    if (run->holds_failures ||
        (run->time_scale == 1 && run->machine_factor == 1))
        return;
    printf("time limits are %.3g times the usual", run->time_scale);
    if (run->machine_factor != 1)
        printf(" (%.3g because this machine is slow)", run->machine_factor);
    printf("\n");
}

// --- tests ---

static int at_most(size_t size, int max)
{
    return size < (size_t)max ? (int)size : max;
}

static int larger(int a, int b)
{
    return a > b ? a : b;
}

// How wide the columns are that all tests of this run fit into.
struct columns {
    int suite;
    int part;
    int name;
    int line;
};

static struct columns measure(const struct run *run)
{
    // Each test is measured once, and not again for every line.
    static struct columns c = {.line = LINE_COLUMNS};
    static size_t measured;
    for (; measured < run->test_count; measured++) {
        const struct listing *about = &run->tests[measured]->about;
        c.suite = larger(c.suite, at_most(strlen(about->suite), SUITE_MAX));
        c.part = larger(c.part, at_most(strlen(about->part), PART_MAX));
        c.name = larger(c.name, at_most(strlen(about->name), NAME_MAX_COLUMNS));
    }
    c.line = larger(c.line, c.suite + c.part + c.name + 2 * GAP + 4);
    return c;
}

static const char *result_word(const struct test *test)
{
    if (test->to_do != NULL)
        return "to do";
    if (test->found_in != NULL && test->failed == 0)
        return "warning";
    return test->failed > 0 ? "FAILED" : "ok";
}

static enum color color_of(const struct test *test)
{
    if (test_has_failed(test))
        return RED;
    return test->failed > 0 || test->found_in != NULL ? YELLOW : GREEN;
}

// A finding has a line besides that of its test, which may have passed.
static const char *check_prefix(const struct test *test)
{
    if (test->found_in == NULL || !finding_is_of_tool(test->finding))
        return "";
    return test->is_sanitized ? "memory check: " : "race check: ";
}

// Returns the columns before the test's name, which the caller frees. If the
// longest name of the run does not fit a terminal's row beside its suite, all
// rows omit the suite, and only say whether the test is simulated.
static char *columns_of(struct columns c, const struct test *test)
{
    const struct listing *about = &test->about;
    int width = c.suite + c.part + 2 * GAP + c.name;
    width += (int)strlen(check_prefix(test));
    if (show_is_quiet() && width > HEAD_MAX_COLUMNS)
        return xasprintf("%-*s %-3s%*s", c.part, about->part,
                         setting_is_simulated(test->program) ? "sim" : "", GAP,
                         "");
    return xasprintf("%-*s%*s%-*s%*s", c.suite, about->suite, GAP, "", c.part,
                     about->part, GAP, "");
}

// Prints the words of `head` that fit into a row. Returns the others, after
// `indent` blanks, and frees `head`.
static char *print_first_row(char *head, int indent)
{
    const char *blank = memrchr(head, ' ', HEAD_MAX_COLUMNS + 1);
    if (blank == NULL || blank < head + indent)
        return head;
    printf("%.*s\n", (int)(blank - head), head);
    char *rest = xasprintf("%*s%s", indent, "", blank + 1);
    free(head);
    return rest;
}

static void print_test_line(const struct run *run, const struct test *test)
{
    struct columns c = measure(run);
    const struct listing *about = &test->about;
    char *columns = columns_of(c, test);
    char *head = xasprintf("%s%s%s", columns, check_prefix(test), about->name);
    set_color(color_of(test));
    if (show_is_quiet() && strlen(head) > HEAD_MAX_COLUMNS)
        head = print_first_row(head, (int)strlen(columns));
    free(columns);
    const char *end = result_word(test);
    char *word = about->repetitions > 1 && test->failed == 0
                     ? xasprintf("%s x%d", end, about->repetitions)
                     : xstrdup(end);
    line_print(stdout, head, show_is_quiet() ? LINE_COLUMNS : c.line, word,
               (double)test->took_ms / 1e3);
    set_color(PLAIN);
    free(head);
    free(word);
}

// The end of a file, OUTPUT_MAX bytes at most.
static void show_file(const char *path)
{
    FILE *file = path != NULL ? fopen(path, "re") : NULL;
    if (file == NULL)
        return;
    fseek(file, 0, SEEK_END);
    long size = ftell(file);
    long skipped = size > OUTPUT_MAX ? size - OUTPUT_MAX : 0;
    if (skipped > 0)
        printf("(%ld bytes come before this)\n", skipped);
    fseek(file, skipped, SEEK_SET);
    char bytes[4096];
    for (size_t n = 1; n > 0;) {
        n = fread(bytes, 1, sizeof bytes, file);
        fwrite(bytes, 1, n, stdout);
    }
    fclose(file);
}

static void print_complaint(const char *program, const char *complaint)
{
    if (complaint != NULL)
        printf("FAILED %s: it %s\n", program, complaint);
}

// Counts the rows that a file takes on the terminal.
static int count_rows(const char *path)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return 0;
    int columns = screen_columns() > 0 ? screen_columns() : 80;
    int rows = 0;
    int column = 0;
    for (int c = getc(file); c != EOF; c = getc(file)) {
        rows += column % columns == 0 && (column == 0 || c != '\n');
        column = c == '\n' ? 0 : column + 1;
    }
    fclose(file);
    return rows;
}

// Valgrind sees values that were never initialized, and names their origin.
// With T, the test's own output stands above its failure, and may fill the
// screen.
static void offer_valgrind(const struct run *run, const struct test *test)
{
    if (run->holds_failures && setting("T") != NULL &&
        count_rows(test->output) + OFFER_ROWS > BLOCK_ROWS)
        return;
    printf("  memory the sanitizers found nothing; valgrind tracks origins:\n");
    show_again(test, "make valgrind");
}

void show_result(const struct run *run, const struct test *test)
{
    show_no_status();
    print_test_line(run, test);
    // A person who picks a test wants to see its output, even if it passes.
    if (test_has_failed(test) || test->found_in != NULL || is_verbose() ||
        (run->keep && test->failed > 0) ||
        (setting("T") != NULL && (test->to_do == NULL || run->test_count == 1)))
        show_file(test->output);
    print_complaint(test->program, test->complaint);
    if (test->more != NULL && test->to_do == NULL && !run->holds_failures)
        printf("%s\n", test->more);
    if (checks_suspect_memory(test))
        offer_valgrind(run, test);
    fflush(stdout);
}

void show_test(struct run *run, struct test *test)
{
    bool is_short = !run->is_earlier && (run->test_count <= LISTED_MAX ||
                                         setting("UNIT_ONLY") != NULL);
    bool is_wanted = test->failed == 0 && run->is_listed && is_short &&
                     run->early.explained == NULL;
    if (is_wanted || !run->holds_failures)
        show_result(run, test);
    if (!run->keep && !test_has_failed(test))
        unlink(test->output);
}

void show_listed(struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (run->holds_failures && test_has_ended(run->tests[i]) &&
            run->tests[i]->found_in == NULL)
            show_test(run, run->tests[i]);
}

void show_early_to_do(const struct test *test)
{
    int part = (int)strcspn(test->to_do, " ");
    show_no_status();
    set_color(YELLOW);
    printf("to do   %-4.*s%s; ", part, test->to_do, test->to_do + part);
    set_color(PLAIN);
    printf("the other tests go on; Ctrl-C is safe\n");
    fflush(stdout);
}

void show_program_end(const struct job *job, const char *complaint)
{
    show_no_status();
    show_file(job->output);
    print_complaint(job->program, complaint);
    fflush(stdout);
}

// --- the line at the bottom ---

static int64_t printed_ms; // 0: nothing has been printed yet

void show_now_and_then(const char *text)
{
    if (printed_ms == 0)
        printed_ms = clock_now_ms();
    if (clock_now_ms() - printed_ms < SILENCE_MS)
        return;
    printf("%s\n", text);
    printed_ms = clock_now_ms();
}

void show_progress(const char *text)
{
    int columns = screen_columns();
    if (columns == 0) {
        show_now_and_then(text);
        return;
    }
    // One column is left free: a full line would scroll.
    printf("\r%.*s\033[K", columns - 1, text);
    fflush(stdout);
}

// A test's repetitions, its seeds and its simulated form all have one name, and
// may run at the same time.
static bool is_first_with_its_name(const struct run *run, size_t job)
{
    const char *name = run->jobs[job]->test->about.name;
    for (size_t i = 0; i < job; i++)
        if (strcmp(run->jobs[i]->test->about.name, name) == 0)
            return false;
    return true;
}

void show_status(const struct run *run)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    size_t due = run->tests_due > 0 ? run->tests_due : run->test_count;
    fprintf(out, "%zu of %zu done", run->tests_ended, due);
    if (run->estimate_min > 0)
        fprintf(out, " (about %d min in all)", run->estimate_min);
    if (run_count_failures(run) > 0)
        fprintf(out, ", %zu failed", run_count_failures(run));
    if (run->early.explained != NULL)
        fputs("; Ctrl-C is safe", out);
    for (size_t i = 0; i < run->job_count; i++)
        if (is_first_with_its_name(run, i))
            fprintf(out, "%s%s", i > 0 ? ", " : "; ",
                    run->jobs[i]->test->about.name);
    fclose(out);
    show_progress(text);
    free(text);
}

void show_beside_build(const struct run *run)
{
    if (run->passed == 0 || screen_columns() < BUILD_COLUMNS + COUNT_COLUMNS)
        return;
    printf("\r\033[%dC%d passed so far\r", BUILD_COLUMNS, run->passed);
    fflush(stdout);
}

void show_no_status(void)
{
    printed_ms = clock_now_ms();
    if (screen_columns() > 0)
        printf("\r\033[K");
}

// --- the end ---

void show_held_failure(const struct run *run)
{
    const struct test *first = order_first_failure(run);
    show_no_status();
    if (run->holds_failures && first != NULL && first != run->early.explained)
        show_result(run, first);
    if (run->holds_failures && first == NULL &&
        checks_first_warning(run) != NULL)
        show_result(run, checks_first_warning(run));
}

void show_again(const struct test *test, const char *command)
{
    block_print_again(
        stdout, &(struct block){
                    .suite = test->about.suite,
                    .test = &(struct graded_test){.name = test->about.name},
                    .program = test->program,
                    .seed = test->seed,
                    .is_open = test->about.is_open,
                    .command = command,
                    .columns = screen_columns(),
                });
}

static void show_next(const struct run *run, const struct test *next)
{
    if (next == NULL)
        return;
    if (next->to_do != NULL && setting("STEP") != NULL) {
        printf("next    write the code marked \"Your code here\", up to step "
               "%s\n",
               setting("STEP"));
    } else if (next->to_do != NULL) {
        printf("next    write part %.*s, following the steps in your "
               "assignment.md\n",
               (int)strcspn(next->to_do, " "), next->to_do);
    } else if (run->test_count > 1) {
        printf("next    look into this failure:\n");
        show_again(next, NULL);
    }
}

void show_selection(void)
{
    const char *name = setting("T");
    const char *part = setting("PART");
    if (setting("UNIT_ONLY") != NULL)
        printf(" in this step");
    if (name != NULL)
        printf(" with T='%s'", name);
    if (part != NULL)
        printf(" %s PART='%s'", name != NULL ? "and" : "with", part);
}

static bool has_simulated(const struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (test_step(run->tests[i]) == STEP_SEARCH ||
            test_step(run->tests[i]) == STEP_SEEDS)
            return true;
    return false;
}

static bool has_doubted_failure(const struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (test_is_graded(run->tests[i]) &&
            (run->tests[i]->price & PRICE_REPEAT) != 0)
            return true;
    return false;
}

static void print_details(const struct run *run)
{
    bool has_points = sum_parts(stdout, run, show_is_quiet());
    if (has_points)
        printf("not checked: %s%s%s%spublished seeds%s; `make points` grades "
               "all\n",
               has_simulated(run) ? "" : "searches, ",
               run->checked != NULL && has_simulated(run) ? "" : "races, ",
               run->checked != NULL ? "" : "memory errors, ",
               run->checked != NULL && has_simulated(run) ? "most " : "",
               has_doubted_failure(run) ? ", repeats of failures" : "");
    unchecked_print_memory(&run->unchecked);
    unchecked_print_leaks(&run->unchecked);
    if (isatty(STDOUT_FILENO))
        show_next(run, order_next_step(run));
    if (run->passed + run->failed == 0) {
        printf("No test was executed: there is none");
        show_selection();
        printf(".\n");
        if (setting_is_on("SIM"))
            printf("SIM=1 leaves out the unit tests; try without it.\n");
    }
}

// Tools read the count in a pipe, where tests that are to do count as failed.
static void print_count(const struct run *run)
{
    int to_do = 0;
    for (size_t i = 0; i < run->test_count && isatty(STDOUT_FILENO); i++)
        to_do += run->tests[i]->failed > 0 && run->tests[i]->to_do != NULL &&
                 test_has_ended(run->tests[i]);
    printf("%d passed, %d failed", run->passed, run->failed - to_do);
    if (to_do > 0)
        printf(", %d to do", to_do);
    if (run->not_run > 0)
        printf(", %d not run (likely to stall; V=1 runs all)", run->not_run);
    else if (run->holds_failures && run_count_failures(run) > 1)
        printf(" (V=1 shows all)");
}

void show_lines(const char *path, size_t lines)
{
    FILE *in = fopen(path, "re");
    if (in == NULL)
        return;
    char line[1024];
    size_t count = 0;
    while (fgets(line, sizeof line, in) != NULL)
        if (count++ < lines)
            fputs(line, stdout);
    if (count > lines)
        printf("... and %zu more lines in %s\n", count - lines, path);
    fclose(in);
}

// `next` is the earlier steps' test to work on, or NULL if all have passed.
static void print_undone_step(const struct test *next)
{
    if (next == NULL)
        return;
    printf("step %s is not done, since a test of step %d ", setting("STEP"),
           test_assignment_step(next));
    if (next->to_do != NULL)
        printf("needs %s\n", next->to_do + strcspn(next->to_do, " ") + 1);
    else
        printf("has failed\n");
}

void show_sum(const struct run *run)
{
    show_held_failure(run);
    const struct test *next = order_next_step(run);
    bool follows_failure =
        run->holds_failures && next != NULL && test_has_failed(next);
    if (run->is_earlier) {
        print_undone_step(next);
    } else if (follows_failure) {
        sum_below_failure(stdout, run);
        unchecked_print_memory(&run->unchecked);
    } else {
        print_details(run);
    }
    print_count(run);
    printf("\n");
    fflush(stdout);
}
