#include "grading/harness/runner/grade.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/json.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/term.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/show.h"
#include "grading/harness/runner/test_jobs.h"

enum {
    // A failure that a busy machine can cause counts if so many of so many
    // repetitions fail too.
    AGAIN_FAILURES = 2,
    AGAIN_RUNS = 3,
    SLOWER = 3,               // time limits of searches, and with the sanitizer
    MEMORY_ERROR_STATUS = 99, // of ASAN_OPTIONS in the Makefile
};

struct grading {
    struct run *run;
    const char *sanitized;
    // For each of run->tests: the search or sanitized test that has cost its
    // points, or NULL.
    const struct test **lost_to;
};

// --- Kinds of tests ----------------------------------------------------------

static bool is_sanitized(const struct grading *g, const struct test *test)
{
    size_t size = strlen(g->sanitized);
    return strncmp(test->program, g->sanitized, size) == 0 &&
           test->program[size] == '/';
}

static bool is_graded(const struct grading *g, const struct test *test)
{
    return (test->about.hundredths > 0 || test->about.weight > 0) &&
           !is_sanitized(g, test);
}

static bool is_in_part(const struct test *test, const struct test *other)
{
    return strcmp(test->about.part, other->about.part) == 0;
}

static bool part_has_earned_points(const struct grading *g,
                                   const struct test *test)
{
    for (size_t i = 0; i < g->run->test_count; i++) {
        const struct test *other = g->run->tests[i];
        if (is_in_part(test, other) && is_graded(g, other) &&
            other->failed == 0)
            return true;
    }
    return false;
}

static bool is_search(const struct grading *g, const struct test *test)
{
    return test->about.is_search && !is_graded(g, test) &&
           !is_sanitized(g, test) && part_has_earned_points(g, test);
}

static bool has_published_seeds(const struct grading *g,
                                const struct test *test)
{
    return test->about.published_seeds > 0 &&
           setting_is_simulated(test->program) && !is_sanitized(g, test) &&
           term_wrong_answer_cap() < 100 && part_has_earned_points(g, test);
}

// The graded test with processes that has passed, and of which `test` is the
// sanitized twin; run->test_count if there is none.
static size_t twin_of(const struct grading *g, const struct test *test)
{
    size_t i = is_sanitized(g, test) ? 0 : g->run->test_count;
    for (; i < g->run->test_count; i++) {
        const struct test *other = g->run->tests[i];
        size_t size = strlen(other->about.suite);
        if (is_graded(g, other) && other->failed == 0 &&
            strncmp(other->about.suite, test->about.suite, size) == 0 &&
            strcmp(test->about.suite + size, " sim") == 0 &&
            strcmp(other->about.name, test->about.name) == 0)
            break;
    }
    return i;
}

static bool has_twin(const struct grading *g, const struct test *test)
{
    return twin_of(g, test) < g->run->test_count;
}

// --- Running some of them ----------------------------------------------------

// Calls `start` while these are all tests of the run.
static void run_only(struct run *run, struct test **tests, size_t count,
                     void (*start)(struct run *run))
{
    struct test **all = run->tests;
    size_t all_count = run->test_count;
    run->tests = tests;
    run->test_count = count;
    run->tests_ended = 0;
    start(run);
    run->tests = all;
    run->test_count = all_count;
}

static void run_step(struct grading *g, const char *what,
                     bool (*is_wanted)(const struct grading *g,
                                       const struct test *test),
                     void (*start)(struct run *run))
{
    struct run *run = g->run;
    struct test **some = xcalloc(run->test_count + 1, sizeof(struct test *));
    size_t count = 0;
    for (size_t i = 0; i < run->test_count; i++)
        if (is_wanted(g, run->tests[i]))
            some[count++] = run->tests[i];
    if (count > 0 && process_interrupted() == 0) {
        show_no_status();
        printf("running %s\n", what);
        run_only(run, some, count, start);
    }
    free(some);
}

static void run_once_and_slowly(struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++)
        run->tests[i]->about.repetitions = 1;
    run->time_scale *= SLOWER;
    test_jobs_run(run);
    run->time_scale /= SLOWER;
}

// Tests of safety wait, too, and a slow machine fails them so.
static bool may_be_the_machine(const struct grading *g, const struct test *test)
{
    if (!is_graded(g, test) || test->failed == 0 || test->wrong_answer ||
        test->to_do != NULL)
        return false;
    return !test->about.is_safety || !test->has_failed_check || test->waited;
}

// `again` counts the repetitions of a failure. A wrong answer decides at once.
static bool is_decided(const struct test *again)
{
    return again->wrong_answer || again->failed >= AGAIN_FAILURES ||
           again->ended - again->failed > AGAIN_RUNS - AGAIN_FAILURES;
}

static void repeat_failures(struct run *run)
{
    size_t count = run->test_count;
    struct test *again = xcalloc(count, sizeof *again);
    struct test **open = xcalloc(count, sizeof(struct test *));
    for (size_t i = 0; i < count; i++)
        again[i] = (struct test){.about = run->tests[i]->about,
                                 .program = run->tests[i]->program,
                                 .has_own_seed = true,
                                 .seed = run->tests[i]->seed};
    for (int round = 1; round <= AGAIN_RUNS; round++) {
        size_t open_count = 0;
        for (size_t i = 0; i < count; i++) {
            again[i].about.repetitions = round;
            if (!is_decided(&again[i]))
                open[open_count++] = &again[i];
        }
        run_only(run, open, open_count, test_jobs_run);
    }
    for (size_t i = 0; i < count; i++) {
        run->tests[i]->wrong_answer = again[i].wrong_answer;
        if (again[i].failed < AGAIN_FAILURES && !again[i].wrong_answer)
            run->tests[i]->failed = 0;
        test_release(&again[i]);
    }
    free(open);
    free(again);
}

// --- Published seeds ---------------------------------------------------------

static struct job *next_published(struct run *run)
{
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        if (test->started++ > 0)
            continue;
        struct job *job = job_new(run, test->program, test);
        job->output = xasprintf("%s.out", job->result);
        job_set(job, xasprintf("SIM_PUBLISHED=%zu", test->about.index));
        job_set(job, xasprintf("SIM_OUT=%s", job->result));
        job_set(job, xasprintf("LAB_TIME_SCALE=%g", run->time_scale));
        return job;
    }
    return NULL;
}

// Keeps the seed of a wrong answer, or else of the first other failure.
static void end_published(struct run *run, struct job *job)
{
    struct test *test = job->test;
    FILE *in = fopen(job->result, "re");
    char *row = NULL;
    size_t room = 0;
    while (in != NULL && getline(&row, &room, in) > 0) {
        test->ended++;
        if (slice_equal(json_field(row, "verdict"), slice_text("pass")))
            continue;
        test->wrong_answer = row_has_wrong_answer(row);
        if (test->failed++ == 0 || test->wrong_answer)
            test->seed = (uint64_t)test->ended;
    }
    free(row);
    if (in != NULL)
        fclose(in);
    run->tests_ended++;
}

static void run_published(struct run *run)
{
    pool_run(run, run->parallel, 0, next_published, end_published);
}

// --- Deductions --------------------------------------------------------------

static bool part_has_lost_to(const struct grading *g, const struct test *test,
                             bool sanitizer)
{
    for (size_t i = 0; i < g->run->test_count; i++)
        if (g->lost_to[i] != NULL && is_in_part(g->lost_to[i], test) &&
            is_sanitized(g, g->lost_to[i]) == sanitizer)
            return true;
    return false;
}

static void deduct(struct grading *g, size_t i, const struct test *cause)
{
    g->run->tests[i]->failed = 1;
    g->lost_to[i] = cause;
}

// The part's cheapest safety test pays, unless one has failed already.
static void deduct_for_search(struct grading *g, const struct test *search)
{
    const struct run *run = g->run;
    size_t cheapest = run->test_count;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        if (!is_graded(g, test) || !test->about.is_safety ||
            !is_in_part(test, search))
            continue;
        if (test->failed > 0)
            return;
        if (cheapest == run->test_count ||
            points_of_test(run, test) <
                points_of_test(run, run->tests[cheapest]))
            cheapest = i;
    }
    if (cheapest < run->test_count)
        deduct(g, cheapest, search);
}

// Simulated nodes share one process and its limits, so a failure that these can
// cause is excused. So is code that cannot be simulated.
static bool is_violation(const struct test *search)
{
    static const char *const excuses[] = {
        " cannot be started: ",  " cannot be simulated: ",
        ": Received signal 7 ",  ": Received signal 11 ",
        ": Received signal 25 ", "passes when it runs alone",
    };
    static const char violated[] = "violated";
    if (search->failed == 0 || search->message == NULL ||
        strncmp(search->message, violated, strlen(violated)) != 0)
        return false;
    for (size_t i = 0; i < sizeof excuses / sizeof excuses[0]; i++)
        if (strstr(search->message, excuses[i]) != NULL)
            return false;
    return true;
}

static void deduct_for_searches(struct grading *g)
{
    for (size_t i = 0; i < g->run->test_count; i++) {
        const struct test *test = g->run->tests[i];
        if (test->about.is_search && !is_graded(g, test) && is_violation(test))
            deduct_for_search(g, test);
    }
}

// Each part loses its first test with a memory error.
static void deduct_for_memory(struct grading *g)
{
    for (size_t i = 0; i < g->run->test_count; i++) {
        struct test *test = g->run->tests[i];
        if (!is_sanitized(g, test))
            continue;
        test->wrong_answer = false; // this step's seed is secret
        if (test->exit_status == MEMORY_ERROR_STATUS &&
            !part_has_lost_to(g, test, true))
            deduct(g, twin_of(g, test), test);
    }
}

// --- The result --------------------------------------------------------------

static void print_title(const char *label, const struct test *test)
{
    printf("%-7s %-4s %s: %s\n", label, test->about.part, test->about.suite,
           test->about.name);
}

static void print_deduction(const struct grading *g, size_t i)
{
    const struct test *test = g->run->tests[i];
    const struct test *cause = g->lost_to[i];
    char label[32];
    snprintf(label, sizeof label, "-%g", points_of_test(g->run, test) / 100.0);
    print_title(label, test);
    if (cause == NULL) {
        show_again(test, NULL);
    } else if (is_sanitized(g, cause)) {
        printf("    it passes, but has a memory error in the simulation\n");
        show_again(cause, "make asan");
    } else {
        printf("    it passes, but pays for a violation in a search\n");
        show_again(cause, NULL);
    }
}

// Failures without a deduction are still bugs, and may hide a wrong answer.
static void print_finding(const struct grading *g, const struct test *test)
{
    if (is_graded(g, test) || is_sanitized(g, test) || test->failed == 0 ||
        test->wrong_answer || test->to_do != NULL)
        return;
    for (size_t i = 0; i < g->run->test_count; i++)
        if (g->lost_to[i] == test)
            return;
    print_title("failed", test);
    printf("    nothing is deducted for this failure\n");
    show_again(test, NULL);
}

// After the rows of the runs comes one for each part.
static void write_parts(const struct grading *g)
{
    const struct run *run = g->run;
    for (size_t i = 0; i < run->test_count && run->rows != NULL; i++) {
        size_t first = 0;
        while (!is_in_part(run->tests[first], run->tests[i]))
            first++;
        const char *part = run->tests[i]->about.part;
        struct points p = points_of_part(run, part);
        if (first < i || p.of == 0)
            continue;
        fputs("{\"part\": ", run->rows);
        json_put(run->rows, slice_text(part));
        fprintf(run->rows, ", \"got\": %.2f, \"of\": %.2f}\n", p.got / 100.0,
                p.of / 100.0);
    }
}

// Returns the exit status.
static int print_result(const struct grading *g)
{
    const struct run *run = g->run;
    bool is_full = true;
    show_no_status();
    for (size_t i = 0; i < run->test_count; i++)
        print_finding(g, run->tests[i]);
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        bool has_lost = is_graded(g, test) && test->failed > 0;
        is_full = is_full && !has_lost;
        if (has_lost && test->to_do == NULL)
            print_deduction(g, i);
    }
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        if (!test->wrong_answer ||
            points_of_part(run, test->about.part).capped_by != test)
            continue;
        is_full = false;
        print_title("cap", test);
        printf("    a client got a wrong answer\n");
        show_again(test, NULL);
    }
    write_parts(g);
    if (sum_parts(stdout, run, true))
        return is_full ? 0 : 1;
    printf("no test has points");
    show_selection();
    printf("\n");
    return 2;
}

static int compare_tests(const void *a, const void *b)
{
    const struct test *first = *(const struct test *const *)a;
    const struct test *second = *(const struct test *const *)b;
    int order = strcmp(first->program, second->program);
    if (order != 0)
        return order;
    return first->about.index < second->about.index ? -1 : 1;
}

int grade_run(struct run *run, const char *sanitized)
{
    if (run->failed > 0) // a program has not listed its tests, and that is said
        return 2;
    struct grading g = {run, sanitized,
                        xcalloc(run->test_count + 1, sizeof(struct test *))};
    if (run->test_count > 0)
        qsort(run->tests, run->test_count, sizeof(struct test *),
              compare_tests);
    for (size_t i = 0; i < run->test_count; i++)
        if (is_sanitized(&g, run->tests[i]))
            run->tests[i]->about.weight = run->tests[i]->about.hundredths = 0;
    run->is_brief = true;
    show_scale(run);
    run_step(&g, "the graded tests", is_graded, test_jobs_run);
    run_step(&g, "failed tests again, since the machine may have been busy",
             may_be_the_machine, repeat_failures);
    run_step(&g, "the searches", is_search, run_once_and_slowly);
    run_step(&g, "the published seeds", has_published_seeds, run_published);
    deduct_for_searches(&g);
    run_step(&g, "the passed tests under AddressSanitizer", has_twin,
             run_once_and_slowly);
    deduct_for_memory(&g);
    int status = process_interrupted() == 0 ? print_result(&g) : 1;
    free(g.lost_to);
    return status;
}
