// unit.c - the main of all test programs: picks tests, runs them, reports.
//
// It has three ways of working. Started by hand it runs what T and PART leave.
// run-tests starts it with UNIT_LIST for the list of its tests (row.h),
// and then once for each test and repetition with UNIT_RUN.
#include "grading/harness/check/unit.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/file.h"
#include "common/runtime/output.h"
#include "common/runtime/process.h"
#include "grading/harness/check/again.h"
#include "grading/harness/check/block.h"
#include "grading/harness/check/crash.h"
#include "grading/harness/check/focus.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/kept_age.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/renamed.h"
#include "grading/harness/check/row.h"
#include "grading/harness/check/scratch.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/slow_network.h"
#include "grading/harness/check/standing.h"
#include "grading/harness/check/step.h"
#include "grading/harness/check/term.h"
#include "grading/harness/check/tool_report.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/seeds/races.h"
#include "grading/harness/seeds/states.h"

enum {
    PART_COLUMNS = 8,
    LINE_COLUMNS = 64,
    GRACE_MS = 500, // for what a test has killed but not waited for
};

struct run {
    const char *program;
    char *suite;
    const struct graded_test *tests;
    size_t count;
    uint64_t seed;
    double time_scale;
    double machine_factor;
    bool fork;          // false: CK_FORK=no
    bool keep;          // UNIT_KEEP=1
    bool is_under_tool; // UNIT_UNDER
    bool once;          // UNIT_ONCE
    bool saves_pass;    // UNIT_SAVE_PASS
    char *list;         // UNIT_LIST; NULL: not wanted
    char *one;          // UNIT_RUN; NULL: all that T and PART leave
    size_t index;       // its number
    char *result;       // UNIT_RESULT; NULL: not wanted
    int result_fd;      // what it names by fd:N; -1: it is a file
    int page_fd;        // UNIT_PAGE; -1: not wanted
    char *screen;       // UNIT_SCREEN; NULL: failures are printed whole
    char *noted;        // UNIT_NOTED; NULL: standard output
    char *kept;         // UNIT_FAILED; NULL: nothing is kept
    char *tmp;          // tests get their folders in it
    bool cannot_keep;   // there, so the test's own directory has to do
    int passed;
    int failed;
    char *to_do; // owned; what the last test found unsolved; NULL: nothing
    FILE *rows;  // writes to rows_text
    char *rows_text;
    size_t rows_size;
};

// Check's own signal handler passes SIGINT and SIGTERM on to this one when it
// has killed the test.
static volatile sig_atomic_t interrupted;

static void interrupt(int number)
{
    interrupted = number;
}

// --- which tests ---

// A student may have copied the entry of a graded test.
static void move_to_own_part(struct graded_test *test)
{
    test->part = OWN_PART;
    test->section = test->open.section = NULL;
    test->points = test->weight = test->open.points = test->open.weight = 0;
    test->published_seeds = 0;
}

bool graded_apply_form(struct graded_test *test)
{
    if (&course_has_own_tests != NULL || test->part == NULL)
        move_to_own_part(test);
    if (!form_is_open())
        return test->form != FORM_OPEN;
    if (test->open.points != 0 || test->open.weight != 0) {
        test->points = test->open.points == NO_POINTS ? 0 : test->open.points;
        test->weight = test->open.weight;
    }
    if (test->open.repetitions != 0)
        test->repetitions = test->open.repetitions;
    if (test->open.claim != NULL)
        test->claim = test->open.claim;
    if (test->open.section != NULL)
        test->section = test->open.section;
    if (test->open.marks != NULL)
        test->marks = test->open.marks;
    memset(&test->open, 0, sizeof test->open); // a second call changes nothing
    return test->form != FORM_GUIDED;
}

// "3a" picks the parts "3a" and "3a unit".
static bool part_matches(const char *part, const char *wanted)
{
    size_t size = strlen(wanted);
    return strncmp(part, wanted, size) == 0 &&
           (part[size] == '\0' || part[size] == ' ');
}

// `text` is T, or NULL.
static bool name_matches(const char *suite, const struct graded_test *test,
                         const char *text)
{
    if (text == NULL)
        return !test->retired;
    char *full = xasprintf("%s: %s", suite, test->name);
    bool found =
        test->retired ? test_title_is(full, text) : test_title_has(full, text);
    free(full);
    return found;
}

// `line` is from steps.txt: a text, as for T, or the name of a whole part.
static bool line_matches(const char *suite, const struct graded_test *test,
                         const char *line)
{
    if (strncmp(line, WHOLE_PART, strlen(WHOLE_PART)) == 0)
        return part_matches(test->part, line + strlen(WHOLE_PART));
    return name_matches(suite, test, line);
}

// A test must match one of the lines of UNIT_ONLY. Returns the first such line,
// from 0, or -1. Without a step, returns 0.
static int line_in_step(const char *suite, const struct graded_test *test)
{
    const char *rest = setting("UNIT_ONLY");
    if (rest == NULL)
        return 0;
    for (int line = 0; *rest != '\0'; line++) {
        int size = (int)strcspn(rest, "\n");
        char *text = xasprintf("%.*s", size, rest);
        bool found = size > 0 && line_matches(suite, test, text);
        free(text);
        if (found)
            return line;
        rest += size + (rest[size] == '\n');
    }
    return -1;
}

static struct rank rank_of(const struct run *run,
                           const struct graded_test *test, enum cause cause,
                           struct run_conditions conditions)
{
    return rank_make(run->program, test,
                     (unsigned)line_in_step(run->suite, test),
                     (size_t)(test - run->tests), cause, conditions);
}

static bool wanted(const struct run *run, const struct graded_test *test)
{
    const char *part = setting("PART");
    const char *name = setting("T");
    return !term_drops(run->suite, test) &&
           (part == NULL || part_matches(test->part, part)) &&
           name_matches(run->suite, test, name) &&
           line_in_step(run->suite, test) >= 0;
}

static int repetitions(const struct run *run, const struct graded_test *test)
{
    return test->repetitions > 0 && !run->once ? test->repetitions : 1;
}

// --- one test ---

static void print_line(const struct graded_test *test, const struct trial *t)
{
    char *head = xasprintf("%-*s %s", PART_COLUMNS, test->part, test->name);
    line_print(stdout, head, LINE_COLUMNS,
               t->verdict == VERDICT_PASS ? "ok" : "FAILED", t->seconds);
    free(head);
}

static void fit_to_screen(const struct run *run, struct block *block)
{
    char *path = NULL;
    block->rows = (int)strtol(run->screen, &path, 10);
    block->columns = (int)strtol(path, &path, 10);
    block->output = path + 1;
}

// A terminal gets the block in so many rows. What the test has printed becomes
// a part of it, unless the user has picked the test and no tool has
// reported there.
static void print_on_screen(const struct run *run, struct block block)
{
    fit_to_screen(run, &block);
    char *report = tool_report_find(block.folder, block.output, false);
    block.follows_output = setting("T") != NULL && report == NULL;
    free(report);
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    fflush(stdout);
    block_print(out, &block);
    fclose(out);
    if (!block.follows_output && ftruncate(STDOUT_FILENO, 0) == 0)
        rewind(stdout);
    fputs(text, stdout);
    free(text);
}

// The block goes to people and, with its title, to what is kept. The page shows
// the block, and the block then names the page.
static void tell_failure(const struct run *run, const struct block *block)
{
    if (block->kept || run->cannot_keep || run->page_fd >= 0) {
        block_save(block);
        kept_draw(run->program, block->folder, NULL, block->kept);
        block_save(block);
    }
    if (run->page_fd >= 0)
        kept_send_page(block->folder, run->page_fd);
    if (run->screen != NULL)
        print_on_screen(run, *block);
    else
        block_print(stdout, block);
}

static void add_row(struct run *run, const struct graded_test *test,
                    const struct trial *t, struct row_end *end)
{
    end->finding = t->finding;
    end->verdict = t->verdict;
    end->cause = t->cause;
    end->seconds = t->seconds;
    end->scale = run->time_scale;
    end->machine_factor = run->machine_factor;
    end->message = t->message;
    end->where = t->where;
    end->wrong_answer = t->wrong_answer;
    end->waited = t->waited;
    end->exit_status = t->exit_status;
    end->rank = rank_of(run, test, end->cause, t->conditions);
    char *about = row_about(run->suite, run->program, test);
    char *row = row_make(about, end);
    fputs(row, run->rows);
    free(row);
    free(about);
}

// Only programs that are linked with the simulation have these.
#pragma weak states_add_to_test
#pragma weak races_watch
#pragma weak races_report_test
#pragma weak race_report_release

// Prints what the race check has found in the last run, and returns it.
static enum finding tell_races(const struct run *run,
                               const struct graded_test *test, uint64_t seed,
                               const char *folder)
{
    struct race_report report =
        races_report_test(test, seed, folder, run->kept != NULL);
    if (report.finding == FINDING_PASSED)
        return FINDING_PASSED;
    struct block block = {.suite = run->suite,
                          .test = test,
                          .program = run->program,
                          .seed = seed};
    if (run->screen != NULL)
        fit_to_screen(run, &block);
    FILE *file = run->noted != NULL ? fopen(run->noted, "we") : NULL;
    block_print_noted(file != NULL ? file : stdout, &block, report.finding,
                      report.text);
    if (file != NULL)
        fclose(file);
    race_report_release(&report);
    return report.finding;
}

static void note_pass(const struct run *run, const struct graded_test *test,
                      uint64_t seed)
{
    char *name = kept_name_of_test(run->kept, run->suite, test->name);
    char *folder = kept_place(run->kept, run->suite, name);
    kept_age_note_pass(folder, seed);
    free(folder);
    free(name);
}

static char *keep(struct run *run, const struct graded_test *test,
                  const struct trial *t, uint64_t seed, const char *folder)
{
    char *name = kept_name_of_test(run->kept, run->suite, test->name);
    char *kept = NULL;
    // TMPDIR is different for each start of run-tests or of this program.
    if (kept_claim(run->kept, run->suite, name, run->tmp, t->wrong_answer)) {
        if (states_add_to_test != NULL && run->fork)
            states_add_to_test(test, t, seed, folder);
        kept = kept_copy(run->kept, run->suite, name, folder);
        run->cannot_keep = kept == NULL;
    }
    free(name);
    return kept;
}

// The user has asked to see this run.
static void save_pass(const struct run *run, const struct block *block)
{
    struct focus focus = {.count = 0};
    focus_add(&focus, FOCUS_SHOWN, slice_text(""));
    focus_add(&focus, FOCUS_PASSED, slice_text(""));
    focus_save(&focus, block->folder);
    block_save(block);
    again_save_shown(block, NULL);
    kept_draw(run->program, block->folder, NULL, block->kept);
}

static void report(struct run *run, const struct graded_test *test,
                   const struct trial *t, const char *folder,
                   struct row_end *end)
{
    bool passed = t->verdict == VERDICT_PASS;
    if (t->to_do != NULL) {
        free(run->to_do);
        run->to_do = xstrdup(t->to_do);
    }
    run->passed += passed;
    run->failed += !passed;
    if (run->one == NULL || run->result == NULL) // else run-tests prints it
        print_line(test, t);
    if (passed && run->kept != NULL)
        note_pass(run, test, end->seed);
    char *kept = NULL;
    if (!passed || run->saves_pass) {
        if (run->kept != NULL)
            kept = keep(run, test, t, end->seed, folder);
        struct block block = {
            .suite = run->suite,
            .test = test,
            .trial = t,
            .program = run->program,
            .folder = kept != NULL ? kept : folder,
            .kept = kept != NULL,
            .seed = end->seed,
        };
        if (passed)
            save_pass(run, &block);
        else
            tell_failure(run, &block);
    }
    kept_release();
    end->folder = kept;
    add_row(run, test, t, end);
    free(kept);
}

// Closes the file. False if it could not be written.
static bool print_result(struct run *run, FILE *file)
{
    if (file == NULL)
        return false;
    fflush(run->rows);
    fprintf(file, "%d %d%s%s\n%s", run->passed, run->failed,
            run->to_do != NULL ? " " : "", run->to_do != NULL ? run->to_do : "",
            run->rows_text);
    return fclose(file) == 0;
}

// The empty draft shows run-tests that the program has come as far as its
// tests.
static void begin_result(const struct run *run)
{
    if (run->result == NULL || run->result_fd >= 0)
        return;
    char *draft = xasprintf("%s" UNIT_DRAFT, run->result);
    FILE *file = fopen(draft, "we");
    if (file != NULL)
        fclose(file);
    free(draft);
}

// False if it cannot be written. A process that waits for the file sees it
// whole.
static bool write_result(struct run *run)
{
    if (run->result == NULL)
        return true;
    if (run->result_fd >= 0)
        return print_result(run, fdopen(run->result_fd, "w"));
    char *draft = xasprintf("%s" UNIT_DRAFT, run->result);
    bool ok = print_result(run, fopen(draft, "we")) &&
              rename(draft, run->result) == 0;
    free(draft);
    return ok;
}

static void stand(struct run *run, const char *folder)
{
    standing_print(stdout, folder);
    write_result(run);
    standing_wait();
    char names[1];
    orphans_end(NULL, 0, 0, names, sizeof names);
}

// One run of a test, which has ended.
struct attempt {
    struct scratch folder;
    struct trial trial;
    struct row_end end;
};

static void attempt_run(struct attempt *a, const struct run *run,
                        const struct graded_test *test, uint64_t seed)
{
    if (!scratch_make(run->tmp, &a->folder))
        abort();
    setenv("TMPDIR", a->folder.path, 1);
    setenv("TEMP", a->folder.path, 1); // Check's own
    char *text = xasprintf("%" PRIu64, seed);
    setenv("LAB_SEED", text, 1);
    free(text);

    double limit_s = test->limit_s > 0 ? test->limit_s : UNIT_LIMIT_S;
    struct trial_options options = {
        .suite = run->suite,
        .fork = run->fork,
        .limit_s = limit_s * run->time_scale,
        .grace_ms = (int)(GRACE_MS * run->time_scale),
        .keep = run->keep,
        .own_fds = {run->result_fd, run->page_fd},
    };
    a->end = (struct row_end){.seed = seed};
    bool finds_races = races_watch != NULL && test->run != NULL &&
                       setting_has_nodes(run->program) && races_watch(test);
    trial_run(test, &options, &a->trial);
    if (finds_races && interrupted == 0)
        a->end.noted = tell_races(run, test, seed, a->folder.path);
    if (!run->is_under_tool && interrupted == 0)
        trial_add_changes(test, &options, &a->trial);
}

static void attempt_release(struct attempt *a)
{
    scratch_remove(&a->folder);
    trial_release(&a->trial);
}

static bool is_clean(const struct attempt *a)
{
    return a->trial.verdict == VERDICT_PASS && a->end.noted == FINDING_PASSED;
}

// With a debugger, a sanitizer or valgrind, only the given seed runs.
static bool needs_slow_run(const struct run *run,
                           const struct graded_test *test, uint64_t seed)
{
    bool is_watched = !run->fork || run->is_under_tool || crash_is_sanitized();
    return test->has_slow_run && !slow_network_applies(test, seed) &&
           !is_watched && interrupted == 0;
}

// Replaces the attempt if the slow network shows more than it does.
static void try_slow_network(struct attempt *a, const struct run *run,
                             const struct graded_test *test)
{
    struct attempt slow;
    attempt_run(&slow, run, test, SLOW_NETWORK_SEED);
    if (is_clean(&slow)) {
        attempt_release(&slow);
        return;
    }
    attempt_release(a);
    *a = slow;
}

static void run_test(struct run *run, const struct graded_test *test,
                     int repetition, uint64_t seed)
{
    struct attempt a;
    attempt_run(&a, run, test, seed);
    if (repetition == 1 && is_clean(&a) && needs_slow_run(run, test, seed))
        try_slow_network(&a, run, test);
    a.end.repetition = repetition;
    if (interrupted == 0)
        report(run, test, &a.trial, a.folder.path, &a.end);
    if (interrupted == 0 && run->keep && a.trial.verdict != VERDICT_PASS)
        stand(run, a.folder.path);
    fflush(stdout);
    attempt_release(&a);
}

// --- the program ---

// What we inherit may be anything: Check hangs if SIGCHLD is ignored, and
// picks tests by variables of its own.
static void reset_process(void)
{
    static const char *const names[] = {
        "CK_RUN_SUITE",         "CK_RUN_CASE",           "CK_INCLUDE_TAGS",
        "CK_EXCLUDE_TAGS",      "CK_LOG_FILE_NAME",      "CK_TAP_LOG_FILE_NAME",
        "CK_XML_LOG_FILE_NAME", "CK_DEFAULT_TIMEOUT",    "CK_MAX_MSG_SIZE",
        "CK_VERBOSITY",         "CK_TIMEOUT_MULTIPLIER",
    };
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        unsetenv(names[i]);

    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    signal(SIGCHLD, SIG_DFL);
    signal(SIGPIPE, SIG_DFL);
    signal(SIGHUP, SIG_DFL);
    signal(SIGALRM, SIG_DFL);
    signal(SIGINT, interrupt);
    signal(SIGTERM, interrupt);
    umask(022);
    setvbuf(stdout, NULL, _IOLBF, BUFSIZ);
    orphans_adopt();
}

// The same tests in a simulation are a suite of their own.
static char *suite_name(const char *suite, const char *program)
{
    return xasprintf("%s%s", suite,
                     setting_is_simulated(program) ? " sim" : "");
}

// Tests do not pass descriptors on to the programs that they start (trial.c).
// From now on these cannot reach one through /proc or ptrace either.
static int seal_descriptor(const char *text)
{
    int fd = -1;
    if (text == NULL || sscanf(text, "fd:%d", &fd) != 1 || fd < 0)
        return -1;
    prctl(PR_SET_DUMPABLE, 0);
    return fd;
}

// What was said to us is not for the programs that tests start.
static void read_settings(struct run *run)
{
    run->seed = setting_seed();
    run->time_scale = setting_number("LAB_TIME_SCALE", 1);
    run->machine_factor = setting_number("LAB_MACHINE_FACTOR", 1);
    const char *fork = setting("CK_FORK");
    run->fork = fork == NULL || strcmp(fork, "no") != 0;
    const char *keep = setting("UNIT_KEEP");
    run->keep = keep != NULL && strcmp(keep, "1") == 0;
    char *once = setting_take("UNIT_ONCE");
    run->once = once != NULL;
    free(once);
    char *saves_pass = setting_take("UNIT_SAVE_PASS");
    run->saves_pass = saves_pass != NULL;
    free(saves_pass);
    run->list = setting_take("UNIT_LIST");
    run->one = setting_take("UNIT_RUN");
    run->result = setting_take("UNIT_RESULT");
    run->result_fd = seal_descriptor(run->result);
    char *page = setting_take("UNIT_PAGE");
    run->page_fd = seal_descriptor(page);
    free(page);
    run->screen = setting_take("UNIT_SCREEN");
    run->noted = setting_take("UNIT_NOTED");
    char *under = setting_take("UNIT_UNDER");
    run->is_under_tool = under != NULL;
    free(under);
    run->kept = setting_take("UNIT_FAILED");
    const char *tmp = setting("TMPDIR");
    run->tmp = tmp != NULL ? xstrdup(tmp) : NULL; // each test changes TMPDIR
}

static int write_list(const struct run *run)
{
    FILE *file = fopen(run->list, "we");
    if (file == NULL) {
        fprintf(stderr, "UNIT_LIST: cannot write %s\n", run->list);
        return 2;
    }
    for (size_t i = 0; i < run->count; i++)
        if (wanted(run, &run->tests[i]))
            listing_write(file, i, run->suite, run->program, &run->tests[i],
                          rank_of(run, &run->tests[i], CAUSE_OTHER,
                                  (struct run_conditions){}));
    return fclose(file) == 0 ? 0 : 1;
}

// False, and a sentence, if UNIT_RUN makes no sense.
static bool parse_one(struct run *run)
{
    char *end = NULL;
    run->index = strtoul(run->one, &end, 10);
    if (end != run->one && *end == '\0' && run->index < run->count)
        return true;
    fprintf(stderr, "UNIT_RUN is \"%s\": a number below %zu is needed\n",
            run->one, run->count);
    return false;
}

// One test, once. SEED is that of this repetition.
static void run_one(struct run *run)
{
    if (run->keep) // who started us may be killed, and what we keep lives on
        prctl(PR_SET_PDEATHSIG, SIGTERM);
    int repetition = (int)setting_number("UNIT_REPETITION", 1);
    unsetenv("UNIT_REPETITION");
    run_test(run, &run->tests[run->index], repetition, run->seed);
}

static void run_picked(struct run *run)
{
    bool stop = false;
    for (size_t i = 0; i < run->count; i++) {
        const struct graded_test *test = &run->tests[i];
        if (!wanted(run, test))
            continue;
        for (int k = 1; k <= repetitions(run, test) && !stop; k++) {
            if (run->passed + run->failed == 0)
                printf("-- %s (%s)%s\n", run->suite, run->program,
                       run->fork ? "" : ", in one process, no time limits");
            run_test(run, test, k, setting_seed_of(run->seed, k));
            stop = interrupted != 0 || (run->keep && run->failed > 0);
        }
    }
}

// What run-tests would do: a folder for all, which the next one sweeps away
// should we be killed.
static void run_in_folder(struct run *run, void (*tests)(struct run *run))
{
    struct scratch outer;
    if (!scratch_make_locked(run->tmp, &outer))
        abort();
    free(run->tmp);
    run->tmp = xstrdup(outer.path);
    tests(run);
    scratch_remove(&outer);
}

static int finish(struct run *run)
{
    if (interrupted != 0)
        return 128 + interrupted;
    if (!write_result(run))
        return 1;
    bool managed = run->result != NULL; // others sum up then
    if (!managed && run->passed + run->failed == 0)
        printf("no test of \"%s\" matches T and PART\n", run->suite);
    if (!managed)
        printf("%d passed, %d failed\n", run->passed, run->failed);
    return run->failed > 0 || (!managed && run->passed == 0);
}

static void release(struct run *run)
{
    fclose(run->rows);
    free(run->rows_text);
    free(run->to_do);
    free(run->suite);
    free(run->list);
    free(run->one);
    free(run->result);
    free(run->screen);
    free(run->noted);
    free(run->kept);
    free(run->tmp);
}

// False, and a sentence, if a test has a weight and nothing to share.
static bool check_weights(const struct run *run)
{
    for (size_t i = 0; i < run->count; i++) {
        const struct graded_test *test = &run->tests[i];
        const char *mistake = row_weight_mistake(test);
        if (mistake != NULL) {
            fprintf(stderr, "\"%s: %s\" (part %s, section %s) %s\n", run->suite,
                    test->name, test->part, test->section, mistake);
            return false;
        }
    }
    return true;
}

// write_result replaces the file by renaming another one.
static bool check_result_file(const struct run *run)
{
    if (run->result == NULL || run->result_fd >= 0 ||
        !file_is_special(AT_FDCWD, run->result))
        return true;
    fprintf(stderr,
            "UNIT_RESULT is \"%s\": expected a regular file, or fd:N for an "
            "open descriptor\n",
            run->result);
    return false;
}

static int run_program(struct run *run)
{
    if (!check_weights(run) || !check_result_file(run))
        return 2;
    if (run->list != NULL)
        return write_list(run);
    if (run->one != NULL && !parse_one(run))
        return 2;
    begin_result(run);
    void (*tests)(struct run * run) = run->one != NULL ? run_one : run_picked;
    if (run->result != NULL) // who reads it has made a folder
        tests(run);
    else
        run_in_folder(run, tests);
    return finish(run);
}

int graded_main(int argc, char **argv, const char *suite,
                const struct graded_test *tests, size_t count)
{
    if (argc > 1) {
        fprintf(stderr,
                "%s: what is '%s'? Tests are picked by the environment: T, "
                "PART, SEED\n",
                argv[0], argv[1]);
        return 2;
    }
    struct graded_test *mine = xcalloc(count + 1, sizeof *mine);
    struct run run = {.program = argc > 0 ? argv[0] : "?", .tests = mine};
    for (size_t i = 0; i < count; i++) {
        mine[run.count] = tests[i];
        run.count += graded_apply_form(&mine[run.count]);
    }
    run.suite = suite_name(suite, run.program);
    run.rows = open_memstream(&run.rows_text, &run.rows_size);
    process_keep_memory();
    reset_process();
    read_settings(&run);

    int status = run_program(&run);
    release(&run);
    free(mine);
    return status;
}

int unit_main(int argc, char **argv, const char *suite,
              const struct unit_test *tests, size_t count)
{
    struct graded_test *all = xcalloc(count, sizeof *all);
    for (size_t i = 0; i < count; i++)
        all[i] = (struct graded_test){
            .part = tests[i].part,
            .name = tests[i].name,
            .kind = GRADED_SAFETY,
            .evidence = GRADED_SAME_PROCESS,
            .limit_s = tests[i].limit_s,
            .test = tests[i].test,
        };
    int status = graded_main(argc, argv, suite, all, count);
    free(all);
    return status;
}

void unit_unsolved(const char *what)
{
    trial_unsolved(what);
}

void unit_step(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    crash_step(format, arguments);
    va_end(arguments);
}

void unit_fail_at(const char *file, int line, char *text)
{
    _ck_assert_failed(file, line, text, NULL);
    abort(); // not reached: the line above ends the test
}

// assert() calls this function of the C library, and in a test program this one
// instead. It prints the same line.
// NOLINTNEXTLINE(bugprone-reserved-identifier)
void __assert_fail(const char *condition, const char *file, unsigned line,
                   const char *function)
{
    crash_assertion(condition, file, line, function);
    fprintf(output_reports(), "%s: %s:%u: %s: Assertion `%s' failed.\n",
            program_invocation_short_name, file, line, function, condition);
    abort();
}
