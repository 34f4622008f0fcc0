#include "grading/harness/runner/show.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/block.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/test_jobs.h"

enum {
    LINE_COLUMNS = 62, // where dots end, at least: "ok" and the time follow
    SUITE_MAX = 18,    // columns; what is longer is out of line
    PART_MAX = 8,
    NAME_MAX_COLUMNS = 60,
    GAP = 2,
    OUTPUT_MAX = 64 << 10, // bytes that are shown of what a test printed
    SCREEN_COLUMNS_MAX = 512,
    // On a quiet terminal:
    FAILURE_ROWS = 40, // of the failure that is shown, with its title
    LISTED_MAX = 12,   // names of tests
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

static bool is_quiet(void)
{
    return isatty(STDOUT_FILENO) && !is_verbose();
}

bool show_chooses_failure(const struct run *run)
{
    return is_quiet() && !run->keep;
}

char *show_screen_setting(const struct run *run, const char *output)
{
    if (!show_chooses_failure(run))
        return xstrdup("UNIT_SCREEN=");
    int columns = screen_columns();
    // The title may need two rows, and other repetitions one.
    return xasprintf("UNIT_SCREEN=%d %d %s", FAILURE_ROWS - 3,
                     columns > 0 ? columns : 80, output);
}

static void set_color(enum color color)
{
    if (screen_columns() > 0 && setting("NO_COLOR") == NULL)
        printf("\033[%dm", (int)color);
}

static size_t count_failures(const struct run *run)
{
    size_t count = 0;
    for (size_t i = 0; i < run->test_count; i++)
        count += test_has_failed(run->tests[i]);
    return count;
}

void show_scale(const struct run *run)
{
    if (run->time_scale == 1 && run->machine_factor == 1)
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
    int line;
};

static struct columns measure(const struct run *run)
{
    // Each test is measured once, and not again for every line.
    static struct columns c = {.line = LINE_COLUMNS};
    static int name;
    static size_t measured;
    for (; measured < run->test_count; measured++) {
        const struct listing *about = &run->tests[measured]->about;
        c.suite = larger(c.suite, at_most(strlen(about->suite), SUITE_MAX));
        c.part = larger(c.part, at_most(strlen(about->part), PART_MAX));
        name = larger(name, at_most(strlen(about->name), NAME_MAX_COLUMNS));
    }
    c.line = larger(c.line, c.suite + c.part + name + 2 * GAP + 4);
    return c;
}

static void print_test_line(const struct run *run, const struct test *test)
{
    struct columns c = measure(run);
    const struct listing *about = &test->about;
    char *head = xasprintf("%-*s%*s%-*s%*s%s", c.suite, about->suite, GAP, "",
                           c.part, about->part, GAP, "", about->name);
    const char *end = test->to_do != NULL ? "to do"
                      : test->failed > 0  ? "FAILED"
                                          : "ok";
    char *word = about->repetitions > 1 && test->failed == 0
                     ? xasprintf("%s x%d", end, about->repetitions)
                     : xstrdup(end);
    set_color(test_has_failed(test) ? RED : test->failed > 0 ? YELLOW : GREEN);
    line_print(stdout, head, is_quiet() ? LINE_COLUMNS : c.line, word,
               (double)test->took_ms / 1e3);
    set_color(PLAIN);
    free(head);
    free(word);
}

// The end of a file, OUTPUT_MAX bytes at most. Returns the number of lines.
static int show_file(const char *path)
{
    FILE *file = path != NULL ? fopen(path, "re") : NULL;
    if (file == NULL)
        return 0;
    fseek(file, 0, SEEK_END);
    long size = ftell(file);
    long skipped = size > OUTPUT_MAX ? size - OUTPUT_MAX : 0;
    if (skipped > 0)
        printf("(%ld bytes come before this)\n", skipped);
    fseek(file, skipped, SEEK_SET);
    char bytes[4096];
    int lines = 0;
    for (size_t n = 1; n > 0;) {
        n = fread(bytes, 1, sizeof bytes, file);
        fwrite(bytes, 1, n, stdout);
        for (size_t i = 0; i < n; i++)
            lines += bytes[i] == '\n';
    }
    fclose(file);
    return lines;
}

// Returns the rows of the test's line and of its output.
static int print_test(const struct run *run, const struct test *test)
{
    show_no_status();
    print_test_line(run, test);
    int rows = 1;
    // A person who picks a test wants to see its output, even if it passes.
    if (test_has_failed(test) || is_verbose() ||
        (run->keep && test->failed > 0) ||
        (setting("T") != NULL && (test->to_do == NULL || run->test_count == 1)))
        rows += show_file(test->output);
    if (test->complaint != NULL)
        printf("FAILED %s: it %s\n", test->program, test->complaint);
    if (test->more != NULL && test->to_do == NULL)
        printf("%s\n", test->more);
    fflush(stdout);
    return rows;
}

// For the one failure that a terminal gets. Returns its rows.
static int print_failure(const struct run *run, const struct test *test)
{
    int rows = print_test(run, test);
    return rows + sum_passed_units(stdout, run, test);
}

void show_test(struct run *run, struct test *test)
{
    bool is_wanted =
        test->failed == 0 && run->is_listed && run->test_count <= LISTED_MAX;
    if (is_wanted || !show_chooses_failure(run))
        run->early.rows += print_test(run, test);
    if (!run->keep && !test_has_failed(test))
        unlink(test->output);
}

void show_listed(struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (show_chooses_failure(run) && test_has_ended(run->tests[i]))
            show_test(run, run->tests[i]);
}

static void print_going_on(void)
{
    printf("the other tests go on; Ctrl-C is safe\n");
    fflush(stdout);
}

int show_early_failure(const struct run *run, const struct test *test)
{
    int rows = print_failure(run, test);
    print_going_on();
    return rows;
}

void show_early_to_do(const struct test *test)
{
    int part = (int)strcspn(test->to_do, " ");
    show_no_status();
    set_color(YELLOW);
    printf("to do   %-4.*s%s; ", part, test->to_do, test->to_do + part);
    set_color(PLAIN);
    print_going_on();
}

void show_program_end(const struct job *job, const char *complaint)
{
    show_no_status();
    show_file(job->output);
    if (complaint != NULL)
        printf("FAILED %s: it %s\n", job->program, complaint);
    fflush(stdout);
}

// --- the line at the bottom ---

static void put_status(char *text, size_t size, const struct run *run)
{
    if (run->deal.seeds > 0) {
        tally_status(run, text, size);
        return;
    }
    size_t due = run->tests_due > 0 ? run->tests_due : run->test_count;
    size_t used =
        (size_t)snprintf(text, size, "%zu of %zu done", run->tests_ended, due);
    if (count_failures(run) > 0)
        used += (size_t)snprintf(
            text + used, size - used, ", %zu failed%s", count_failures(run),
            show_chooses_failure(run) && !run->is_brief ? " (Ctrl-C shows one)"
                                                        : "");
    for (size_t i = 0; i < run->job_count && used < size; i++)
        used += (size_t)snprintf(text + used, size - used, "%s%s",
                                 i > 0 ? ", " : "; ",
                                 run->jobs[i]->test->about.name);
}

void show_status(const struct run *run)
{
    int columns = screen_columns();
    if (columns == 0 || run->stop)
        return; // the user looks at a failure, or a hunt shrinks one
    char text[SCREEN_COLUMNS_MAX];
    put_status(text, sizeof text, run);
    // One column is left free: a full line would scroll.
    printf("\r%.*s\033[K", columns - 1, text);
    fflush(stdout);
}

void show_no_status(void)
{
    if (screen_columns() > 0)
        printf("\r\033[K");
}

// --- the end ---

// Lists the failures in `order`, except for the one that is shown. Returns
// the number of rows.
static int list_failures(const struct test **order, const struct test *shown)
{
    size_t count = 0;
    for (; *order != NULL; order++) {
        const struct test *test = *order;
        if (!test_has_failed(test) || test == shown || ++count > LISTED_MAX)
            continue;
        set_color(RED);
        printf("failed  ");
        set_color(PLAIN);
        printf("%-4s %s: %s\n", test->about.part, test->about.suite,
               test->about.name);
    }
    if (count > LISTED_MAX)
        printf("        and %zu more; V=1 prints all\n", count - LISTED_MAX);
    return at_most(count, LISTED_MAX + 1);
}

static void show_failures(const struct run *run, const struct test **order)
{
    while (*order != NULL && !test_has_failed(*order))
        order++;
    const struct test *shown = show_chooses_failure(run) ? *order : NULL;
    int rows = run->early.rows + list_failures(order, shown);
    bool is_in_sight = shown == run->early.explained && rows <= FAILURE_ROWS;
    if (shown != NULL && !is_in_sight)
        print_failure(run, shown);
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
    if (next->to_do != NULL) {
        printf("next    write part %.*s, following the steps in your "
               "assignment.md\n",
               (int)strcspn(next->to_do, " "), next->to_do);
    } else if (run->test_count > 1 && show_chooses_failure(run)) {
        printf("next    look into the failure above; `again` repeats it\n");
    } else if (run->test_count > 1) {
        printf("next    look into this failure:\n");
        show_again(next, NULL);
    }
}

void show_selection(void)
{
    const char *name = setting("T");
    const char *part = setting("PART");
    if (name != NULL)
        printf(" with T='%s'", name);
    if (part != NULL)
        printf(" %s PART='%s'", name != NULL ? "and" : "with", part);
}

void show_interrupted(const struct run *run)
{
    const struct test **order = sum_order(run);
    show_no_status();
    if (show_chooses_failure(run) && !run->is_brief)
        show_failures(run, order);
    free(order);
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

void show_sum(const struct run *run)
{
    show_no_status();
    const struct test **order = sum_order(run);
    if (isatty(STDOUT_FILENO))
        show_failures(run, order);
    if (run->not_run > 0)
        printf("not run %d test%s in real time, as the simulation hung; "
               "V=1 runs all\n",
               run->not_run, run->not_run > 1 ? "s" : "");
    bool has_points = sum_parts(stdout, run, is_quiet());
    if (has_points)
        printf("not checked: %smemory errors, published seeds%s; `make points` "
               "grades all\n",
               has_simulated(run) ? "" : "searches, ",
               has_doubted_failure(run) ? ", repeats of failures" : "");
    if (isatty(STDOUT_FILENO))
        show_next(run, order[0]);
    free(order);
    if (run->passed + run->failed == 0) {
        printf("No test was executed: none of these %zu programs has one",
               run->program_count);
        show_selection();
        printf(".\n");
    }
    printf("%d passed, %d failed", run->passed, run->failed);
    if (run->not_run > 0)
        printf(", %d not run", run->not_run);
    printf("\n");
    fflush(stdout);
}
