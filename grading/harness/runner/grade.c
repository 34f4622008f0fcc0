// grade.c - runs the steps of `make points`, in the grader's order.
//
// First the *graded* tests run, those with points. Then come the *checks*:
// further runs that earn no points, but can cost some (see `checks` below).
// Last, receipt.c prints the result. For example, run->tests may have the
// scenario "a lost reply" three times:
//
//   1. The graded test runs its nodes as processes. It passes, and earns its
//      points.
//   2. Its *simulated form* runs with the seeds 1 to N, which are published. If
//      a client gets a wrong answer, the graded test loses those points.
//   3. Otherwise that form runs once more, built with sanitizers.
//
// One run of a test is called a *probe* (probes.h). Each step first requests
// the probes that it needs, and then runs them all in parallel. A probe ends in
// a *finding*, such as "passed" or "data race". The finding's *price*, a set of
// PRICE_* flags, says what it costs (check/finding.h).
//
// The grader has the same steps in grading/grader/judging/tally.py.
#include "grading/harness/runner/grade.h"

#include <stdlib.h>
#include <string.h>

#include "grading/harness/runner/order.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/probes.h"
#include "grading/harness/runner/repeats.h"
#include "grading/harness/runner/show.h"

// --- The graded tests --------------------------------------------------------

// Returns the simulated form of a graded test, built without sanitizers, or
// NULL.
static struct test *find_simulated(const struct run *run,
                                   const struct test *graded)
{
    if (!test_starts_nodes(graded)) // a unit test has no published seeds
        return NULL;
    for (size_t i = 0; i < run->test_count; i++)
        if (!run->tests[i]->is_sanitized &&
            order_is_same_test(graded, run->tests[i]))
            return run->tests[i];
    return NULL;
}

// Runs the probes that have been requested. Announces them as `what`, unless
// that is NULL or there are none.
static void run_probes(struct run *run, const char *what)
{
    if (what != NULL && probes_count_wanted(run) > 0 &&
        process_interrupted() == 0) {
        show_no_status();
        printf("running %s\n", what);
    }
    probes_run(run);
}

// Runs the graded tests in rounds. In each, repeats_decide looks at the results
// so far, and requests a test's next repetitions, or the reruns that confirm a
// failure. The rounds end when no test requests anything.
static void run_graded(struct run *run)
{
    static const char *const announcements[] = {
        "the graded tests",
        "further repetitions, and any failed test again, in case the machine "
        "was busy"};
    for (int round = 0; process_interrupted() == 0; round++) {
        for (size_t i = 0; i < run->test_count; i++)
            if (test_is_graded(run->tests[i]))
                repeats_decide(run, run->tests[i],
                               find_simulated(run, run->tests[i]));
        if (probes_count_wanted(run) == 0)
            return;
        run_probes(run, round < 2 ? announcements[round] : NULL);
    }
}

// --- The checks --------------------------------------------------------------

// The checks, in the order in which they run. The cheap ones come first, since
// a cap may make the others unnecessary. A *search* tries all combinations of a
// few faults in one scenario. The *checked build*, which the memory check uses,
// is the one with sanitizers.
static const struct check {
    enum step step;     // decides the prices of the check's findings
    bool covers_graded; // it runs the simulated forms of graded tests
    const char *name;   // follows "running" in the announcement
} checks[] = {
    {STEP_UNIT, false, "the unit tests without points"},
    {STEP_SEEDS, true, "the graded tests in the simulation"},
    {STEP_SEARCH, false, "the searches"},
    {STEP_SEEDS, false, "the other published seeds"},
    {STEP_MEMORY, true, "the passed tests in the checked build"},
};

// Returns whether the check covers this test. The memory check leaves out a
// test that has already lost its points.
static bool belongs_to_check(const struct run *run, const struct test *test,
                             const struct check *check)
{
    if (test_step(test) != check->step || !test_is_check(run, test))
        return false;
    const struct test *graded = test_find_graded(run, test);
    if ((graded != NULL) != check->covers_graded)
        return false;
    return check->step != STEP_MEMORY || !points_are_lost(graded);
}

// Returns whether a finding in this step has canceled the other runs of this
// part of the lab.
static bool is_stopped(const struct run *run, const char *part, enum step step)
{
    for (size_t i = 0; i < run->test_count; i++)
        if (test_step(run->tests[i]) == step &&
            test_is_in_part(run->tests[i], part) &&
            (run->tests[i]->price & PRICE_STOP) != 0)
            return true;
    return false;
}

// Returns the probe with which the check runs this test, and requests it if it
// is new. Returns NULL if the check does not need the test. If that is because
// the part's points cannot change, the test is marked for the receipt.
static const struct probe *request_probe(struct run *run, struct test *test,
                                         const struct check *check)
{
    const char *part = test->about.part;
    enum step step = check->step;
    if (!belongs_to_check(run, test, check) || is_stopped(run, part, step))
        return NULL;
    // `withheld_by` is a test without a usable result, which already keeps the
    // part's points from being final.
    if (points_of_part(run, part).withheld_by != NULL ||
        !points_are_at_stake(run, part, step)) {
        test->is_left_out = true;
        return NULL;
    }
    // A check needs only repetition 1, in its first attempt, 0. But a unit test
    // runs in real time, so its failure must recur.
    if (step == STEP_UNIT)
        return repeats_confirm(run, probes_ask(run, test, PROBE_TEST, 1, 0));
    enum probe_kind kind = step == STEP_SEEDS ? PROBE_SEEDS : PROBE_SLOW;
    return probes_ask(run, test, kind, 1, 0);
}

// Requests the probes that the check needs next. Returns whether there are any.
static bool request_probes(struct run *run, const struct check *check)
{
    for (size_t i = 0; i < run->test_count; i++)
        request_probe(run, run->tests[i], check);
    return probes_count_wanted(run) > 0 && process_interrupted() == 0;
}

// Runs one check. All its probes run in parallel, but their findings count in
// the order of the tests, as in the grader. So each probe is requested a second
// time before it counts: an earlier finding may have made it unnecessary.
static void run_check(struct run *run, const struct check *check)
{
    // The new number groups this check's probes, so that one can cancel others.
    run->probes->check++;
    for (int round = 0; request_probes(run, check); round++)
        run_probes(run, round == 0 ? check->name : NULL);
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        const struct probe *probe = request_probe(run, test, check);
        if (probe == NULL)
            continue;
        probe_charge(probe);
        points_charge_twin(run, test);
    }
}

// Orders tests by program and position, for qsort. The programs list their
// tests in parallel, and the points must not depend on which one finished
// first.
static int compare_by_program(const void *a, const void *b)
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
    if (run->failed > 0) // a program could not list its tests; see its message
        return 2;
    struct probes probes = {};
    run->probes = &probes;
    if (run->test_count > 0)
        qsort(run->tests, run->test_count, sizeof(struct test *),
              compare_by_program);
    show_scale(run);
    run_graded(run);
    for (size_t i = 0; i < sizeof checks / sizeof *checks; i++)
        if (checks[i].step != STEP_MEMORY ||
            !unchecked_has_memory(&run->unchecked))
            run_check(run, &checks[i]);
    int status = process_interrupted() == 0 ? receipt_print(run) : 1;
    probes_release(&probes);
    run->probes = NULL;
    return status;
}
