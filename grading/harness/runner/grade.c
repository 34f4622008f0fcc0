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

static struct test *find_simulated(const struct run *run,
                                   const struct test *graded)
{
    if (!test_starts_nodes(graded)) // a unit test has no published seeds
        return NULL;
    for (size_t i = 0; i < run->test_count; i++)
        if (!run->tests[i]->is_sanitized &&
            tests_are_twins(graded, run->tests[i]))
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

// The checks, in their order. Twins come first, because the others cost a part
// nothing once it has lost a test.
static const struct check {
    enum step step;
    bool is_of_graded; // its tests are the twins of those with points
    const char *name;
} checks[] = {
    {STEP_SEEDS, true, "the graded tests in the simulation"},
    {STEP_SEARCH, false, "the searches"},
    {STEP_SEEDS, false, "the other published seeds"},
    {STEP_MEMORY, true, "the passed tests in the checked build"},
};

static bool is_of_check(const struct run *run, const struct test *test,
                        const struct check *check)
{
    if (test_step(test) != check->step)
        return false;
    const struct test *graded = test_find_graded(run, test);
    if ((graded != NULL) != check->is_of_graded)
        return false;
    if (check->step == STEP_SEEDS)
        return test_published_seeds(run, test) > 0;
    return graded == NULL || !points_are_lost(graded);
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

// Returns the probe of a test that the check needs now, or NULL.
static const struct probe *ask(struct run *run, struct test *test,
                               const struct check *check)
{
    const char *part = test->about.part;
    enum step step = check->step;
    if (!is_of_check(run, test, check) || is_stopped(run, part, step))
        return NULL;
    if (points_of_part(run, part).withheld_by != NULL ||
        !points_are_at_stake(run, part, step)) {
        test->is_left_out = true;
        return NULL;
    }
    return probes_ask(run, test, step == STEP_SEEDS ? PROBE_SEEDS : PROBE_SLOW,
                      1, 0);
}

// A finding such as a race costs nothing once the part has lost a test. So it
// waits for the check's other runs, which may cost their own tests.
static bool waits_for_twins(const struct test *test)
{
    return test_step(test) == STEP_SEEDS && test->price == PRICE_NOT_FULL;
}

// The runs go side by side. Their findings count in the order of the tests, as
// if each had waited for the one before.
static void run_check(struct run *run, const struct check *check)
{
    probes_begin_check(run);
    for (size_t i = 0; i < run->test_count; i++)
        ask(run, run->tests[i], check);
    run_asked(run, check->name);
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        const struct probe *probe = ask(run, test, check);
        if (probe == NULL)
            continue;
        probe_charge(probe, test);
        if (!waits_for_twins(test))
            points_deduct(run, test);
    }
    for (size_t i = 0; i < run->test_count; i++)
        if (is_of_check(run, run->tests[i], check) &&
            waits_for_twins(run->tests[i]))
            points_deduct(run, run->tests[i]);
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
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++)
        if (checks[i].step != STEP_MEMORY || !run->sanitizer_fails)
            run_check(run, &checks[i]);
    int status = process_interrupted() == 0 ? receipt_print(run) : 1;
    probes_release(&probes);
    run->probes = NULL;
    return status;
}
