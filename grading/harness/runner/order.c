// order.c - sorts the tests, picks the next one to start, and finds the failure
// that the student should look at first.
//
// Simple tests come first, because their failures are the easiest to debug. Of
// two tests, the more *basic* one is in the earlier part of the lab, or else
// has the lower rank (check/rank.h). Tests start in that order, with four
// exceptions:
//
//   O1. Real-time tests, which wait for real timeouts, are slow. They start
//       after all unit and simulated tests, and after the build.
//   O2. Tests that failed last time start first, until a test fails.
//   O3. KEEP=1 (run->keep) stops at the first failure, and leaves its nodes
//       running. Simulated tests have no nodes to look at, so they come last.
//   O4. Until a test fails, a long real-time test starts early if it would
//       otherwise end last.
//
// So a usual run of two parts starts its tests in this order:
//
//     3a unit, 3a simulated, 3b unit, 3b simulated, 3a real-time, 3b real-time
//
// order_update keeps run->tests sorted by the rules that do not change during a
// run, O1 and O3. order_next walks that list whenever another test can start,
// and applies O2 and O4.
#include "grading/harness/runner/order.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/buf.h"
#include "grading/harness/check/setting.h"

// The expected duration of a long test, until estimate.c has a measured one.
enum { LONG_S = 10 };

// --- Real-time tests and their simulated forms -------------------------------

// Returns whether `text` is exactly `prefix` followed by `suffix`.
static bool is_concatenation(const char *text, const char *prefix,
                             const char *suffix)
{
    size_t size = strlen(prefix);
    return strncmp(text, prefix, size) == 0 && strcmp(text + size, suffix) == 0;
}

// Returns where the program's tests run: as unit tests, in the simulation, or
// in real time. If there is also a program NAME-sim, which simulates the same
// tests, then they use timeouts. So they count as real-time even if they start
// no nodes.
static enum test_world world_of(const struct run *run, const char *program)
{
    for (size_t i = 0; i < run->program_count; i++)
        if (is_concatenation(run->programs[i], program, "-sim"))
            return TEST_REAL_TIME;
    return rank_world_of(program);
}

// A simulated form has the same name, but the suite "lab2" becomes "lab2 sim".
bool order_is_same_test(const struct test *real, const struct test *simulated)
{
    return is_concatenation(simulated->about.suite, real->about.suite,
                            " sim") &&
           strcmp(real->about.name, simulated->about.name) == 0 &&
           strcmp(real->about.part, simulated->about.part) == 0;
}

// Sets test->simulated_form, if that test is known yet. An entry with
// `found_in` is not a test: it is a report that has copied a test's name
// (part_findings.h).
static void link_simulated_form(const struct run *run, struct test *test)
{
    for (size_t i = 0; i < run->test_count && test->simulated_form == NULL; i++)
        if (run->tests[i]->found_in == NULL &&
            order_is_same_test(test, run->tests[i]))
            test->simulated_form = run->tests[i];
}

// --- Which is more basic -----------------------------------------------------

// A part may be followed by more words: "3a unit" equals "3a". A prefix sorts
// before the longer name.
int order_by_part(const char *a, const char *b)
{
    return slice_compare(slice_of(a, strcspn(a, " ")),
                         slice_of(b, strcspn(b, " ")));
}

int order_compare_basic(const struct test *a, const struct test *b)
{
    int order = order_by_part(a->about.part, b->about.part);
    return order != 0 ? order : strcmp(a->about.rank.text, b->about.rank.text);
}

// Returns the part in which the student has work to do. `to_do` names an
// unwritten function and begins with its part, as in "2a view_ping".
static const char *part_of(const struct test *test)
{
    return test->to_do != NULL ? test->to_do : test->about.part;
}

// Compares two tests that have not passed. Within a part, a real failure comes
// before an unwritten function. This uses `rank`, which also depends on the
// cause of the failure, and not the test's fixed about.rank.
int order_compare_failures(const struct test *a, const struct test *b)
{
    int order = order_by_part(part_of(a), part_of(b));
    if (order == 0)
        order = test_has_failed(b) - test_has_failed(a);
    return order != 0 ? order : strcmp(a->rank.text, b->rank.text);
}

// Returns the most basic failure, or NULL. With `with_to_do`, a test that
// stopped at an unwritten function counts as well.
static const struct test *find_most_basic(const struct run *run,
                                          bool with_to_do)
{
    const struct test *first = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        // `failed` includes runs that stopped at an unwritten function, and
        // test_has_failed does not.
        bool counts = with_to_do ? test->failed > 0 : test_has_failed(test);
        if (counts &&
            (first == NULL || order_compare_failures(test, first) < 0))
            first = test;
    }
    return first;
}

const struct test *order_first_failure(const struct run *run)
{
    return find_most_basic(run, false);
}

const struct test *order_next_step(const struct run *run)
{
    return find_most_basic(run, true);
}

// Returns whether the test has yet to end. Real-time tests do not count, since
// they are slow. Nor do those that need the machine to themselves
// (about.alone), since they start last.
static bool is_awaited(const struct test *test)
{
    return test->world != TEST_REAL_TIME && !test->about.alone &&
           !test_has_ended(test) && !test->is_not_run;
}

bool order_awaits_more_basic(const struct run *run, const struct test *test)
{
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *other = run->tests[i];
        if (is_awaited(other) && order_compare_basic(other, test) < 0)
            return true;
    }
    return false;
}

bool order_awaits_scripted(const struct run *run, const struct test *failure)
{
    if (failure->found_in != NULL || rank_is_scripted(&failure->rank))
        return false;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *other = run->tests[i];
        if (is_awaited(other) && other->world <= failure->world &&
            other != failure && rank_is_scripted(&other->about.rank) &&
            order_by_part(other->about.part, failure->about.part) <= 0)
            return true;
    }
    return false;
}

// Returns whether the runner knows all unit tests by now.
bool order_has_unit_tests(const struct run *run)
{
    // The programs from run->asked on have not been asked for their tests yet.
    for (size_t i = run->asked; i < run->program_count; i++)
        if (world_of(run, run->programs[i]) == TEST_UNIT &&
            !setting_is_simulated(run->programs[i]))
            return false;
    return !run_is_listing(run);
}

// --- Which runs next ---------------------------------------------------------

// Orders tests by when they start, for qsort_r. `arg` is the run.
static int compare_starts(const void *left, const void *right, void *arg)
{
    const struct test *a = *(const struct test *const *)left;
    const struct test *b = *(const struct test *const *)right;
    const struct run *run = arg;
    int order = 0;
    if (run->keep) // O3
        order =
            setting_is_simulated(a->program) - setting_is_simulated(b->program);
    if (order == 0) // O1
        order = (a->world == TEST_REAL_TIME) - (b->world == TEST_REAL_TIME);
    return order != 0 ? order : order_compare_basic(a, b);
}

void order_update(struct run *run)
{
    // The tests from run->ordered on have been added since the last call.
    if (run->ordered == run->test_count)
        return;
    for (; run->ordered < run->test_count; run->ordered++) {
        struct test *test = run->tests[run->ordered];
        test->world = world_of(run, test->program);
        bool is_long = test->about.is_long || test->about.generated;
        if (is_long && test->world == TEST_REAL_TIME)
            test->expected_s = LONG_S;
    }
    for (size_t i = 0; i < run->test_count; i++)
        if (run->tests[i]->world == TEST_REAL_TIME)
            link_simulated_form(run, run->tests[i]);
    qsort_r(run->tests, run->test_count, sizeof(struct test *), compare_starts,
            run);
}

// Returns whether the test has a repetition left that may start now. (`started`
// and `ended` count repetitions.) Real-time tests wait until all programs are
// built and have listed their tests (O1). With KEEP=1 all tests do, because the
// run stops at the first failure.
static bool may_start(const struct run *run, const struct test *test)
{
    if (test->started == test->about.repetitions)
        return false;
    if (test->world != TEST_REAL_TIME && !run->keep)
        return true;
    // On a terminal (holds_failures), this test is left out if its simulated
    // form stalls (skips.h). So it waits while that form runs.
    const struct test *simulated = test->simulated_form;
    bool awaits_simulation = run->holds_failures && simulated != NULL &&
                             !simulated->is_not_run &&
                             simulated->started > simulated->ended;
    return run->is_listed && !build_is_running(run) && !awaits_simulation;
}

static bool has_real_time_job(const struct run *run)
{
    for (size_t i = 0; i < run->job_count; i++)
        if (run->jobs[i]->test->world == TEST_REAL_TIME)
            return true;
    return false;
}

// Returns whether the test goes ahead because it failed last time (O2). Only
// one real-time test at a time may do so.
static bool is_retried_first(const struct run *run, const struct test *test)
{
    return test->failed_last_time &&
           (test->world != TEST_REAL_TIME || !has_real_time_job(run));
}

// Returns the longest test that may start, if it would outlast all the
// remaining work spread over the parallel jobs (O4). Otherwise returns NULL.
// With 4 jobs and 30 s of work left, that is a test of more than 7.5 s.
static struct test *find_straggler(const struct run *run)
{
    struct test *longest = NULL;
    double left_s = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        if (test->about.alone || !may_start(run, test))
            continue;
        left_s += test->expected_s * (test->about.repetitions - test->started);
        if (longest == NULL || test->expected_s > longest->expected_s)
            longest = test;
    }
    int at_a_time = run->parallel + run->extra;
    if (longest == NULL || longest->expected_s * at_a_time <= left_s)
        return NULL;
    return longest;
}

// With `alone`, chooses among the tests that need the machine to themselves,
// and otherwise among the others.
struct test *order_next(const struct run *run, bool alone)
{
    bool may_reorder = !run->keep && run_count_failures(run) == 0; // O2, O4
    struct test *first = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        if (test->about.alone != alone || !may_start(run, test))
            continue;
        if (!may_reorder || is_retried_first(run, test))
            return test;
        if (first == NULL)
            first = test;
    }
    if (first == NULL || first->world != TEST_REAL_TIME || alone)
        return first;
    struct test *straggler = find_straggler(run);
    return straggler != NULL ? straggler : first;
}
