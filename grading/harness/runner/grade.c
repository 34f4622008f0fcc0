#include "grading/harness/runner/grade.h"

#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/setting.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/probes.h"
#include "grading/harness/runner/receipt.h"
#include "grading/harness/runner/repeats.h"
#include "grading/harness/runner/show.h"

// --- Twins -------------------------------------------------------------------

static bool are_twins(const struct test *graded, const struct test *simulated)
{
    return test_is_graded(graded) && tests_are_twins(graded, simulated);
}

static struct test *find_simulated(const struct run *run,
                                   const struct test *graded)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (!run->tests[i]->is_sanitized && are_twins(graded, run->tests[i]))
            return run->tests[i];
    return NULL;
}

static struct test *find_graded(const struct run *run,
                                const struct test *simulated)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (are_twins(run->tests[i], simulated))
            return run->tests[i];
    return NULL;
}

// --- The steps ---------------------------------------------------------------

static void run_asked(struct run *run, const char *what)
{
    if (what != NULL && probes_are_wanted(run) && process_interrupted() == 0) {
        show_no_status();
        printf("running %s\n", what);
    }
    probes_run(run);
}

static void run_graded(struct run *run)
{
    for (int round = 0; process_interrupted() == 0; round++) {
        for (size_t i = 0; i < run->test_count; i++)
            if (test_is_graded(run->tests[i]))
                repeats_decide(run, run->tests[i],
                               find_simulated(run, run->tests[i]));
        if (!probes_are_wanted(run))
            return;
        static const char *const names[] = {
            "the graded tests",
            "further repetitions, and failed tests again, since the machine "
            "may have been busy"};
        run_asked(run, round < 2 ? names[round] : NULL);
    }
}

static bool is_of_step(const struct run *run, const struct test *test,
                       enum step step)
{
    if (test_step(test) != step)
        return false;
    if (step == STEP_SEEDS)
        return test->about.published_seeds > 0;
    const struct test *graded = find_graded(run, test);
    return step != STEP_MEMORY || (graded != NULL && !points_are_lost(graded));
}

static bool is_stopped(const struct run *run, const char *part, enum step step)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (test_step(run->tests[i]) == step &&
            test_is_in_part(run->tests[i], part) &&
            (run->tests[i]->price & PRICE_STOP) != 0)
            return true;
    return false;
}

// Returns the probe of a test that the step needs now, or NULL.
static const struct probe *ask(struct run *run, struct test *test,
                               enum step step)
{
    const char *part = test->about.part;
    if (!is_of_step(run, test, step) || is_stopped(run, part, step))
        return NULL;
    if (points_of_part(run, part).withheld_by != NULL ||
        !points_are_at_stake(run, part, step)) {
        test->is_left_out = true;
        return NULL;
    }
    return probes_ask(run, test, step == STEP_SEEDS ? PROBE_SEEDS : PROBE_SLOW,
                      1, 0);
}

// The runs go side by side. Their findings count in the order of the tests, as
// if each had waited for the one before.
static void run_check(struct run *run, enum step step, const char *what)
{
    for (size_t i = 0; i < run->test_count; i++)
        ask(run, run->tests[i], step);
    run_asked(run, what);
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        const struct probe *probe = ask(run, test, step);
        if (probe == NULL)
            continue;
        probe_charge(probe, test);
        points_deduct(run, test);
    }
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

int grade_run(struct run *run)
{
    if (run->failed > 0) // a program has not listed its tests, and that is said
        return 2;
    struct probes probes = {0};
    run->probes = &probes;
    if (run->test_count > 0)
        qsort(run->tests, run->test_count, sizeof(struct test *),
              compare_tests);
    show_scale(run);
    run_graded(run);
    run_check(run, STEP_SEARCH, "the searches");
    run_check(run, STEP_SEEDS, "the published seeds");
    if (!run->sanitizer_fails)
        run_check(run, STEP_MEMORY, "the passed tests under AddressSanitizer");
    int status = process_interrupted() == 0 ? receipt_print(run) : 1;
    probes_release(&probes);
    run->probes = NULL;
    return status;
}
