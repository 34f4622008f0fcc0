#include "grading/harness/runner/order.h"

#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/setting.h"

enum { LONG_S = 10 }; // expected of a long test, until it has been timed here

// --- Worlds and twins --------------------------------------------------------

static bool is_followed_by(const char *text, const char *begin, const char *end)
{
    size_t size = strlen(begin);
    return strncmp(text, begin, size) == 0 && strcmp(text + size, end) == 0;
}

// A test that is simulated too has timeouts, even if it has no nodes.
static enum test_world world_of(const struct run *run, const char *program)
{
    for (size_t i = 0; i < run->program_count; i++)
        if (is_followed_by(run->programs[i], program, "-sim"))
            return TEST_REAL_TIME;
    return rank_world_of(program);
}

bool tests_are_twins(const struct test *real, const struct test *simulated)
{
    return is_followed_by(simulated->about.suite, real->about.suite, " sim") &&
           strcmp(real->about.name, simulated->about.name) == 0;
}

static void find_twin(const struct run *run, struct test *test)
{
    for (size_t i = 0; i < run->test_count && test->twin == NULL; i++)
        if (run->tests[i]->found_in == NULL &&
            tests_are_twins(test, run->tests[i]))
            test->twin = run->tests[i];
}

// --- Which is more basic -----------------------------------------------------

int order_by_part(const char *a, const char *b)
{
    size_t of_a = strcspn(a, " ");
    size_t of_b = strcspn(b, " ");
    int order = strncmp(a, b, of_a < of_b ? of_a : of_b);
    return order != 0 ? order : (of_a > of_b) - (of_a < of_b);
}

int order_compare_basic(const struct test *a, const struct test *b)
{
    int order = order_by_part(a->about.part, b->about.part);
    return order != 0 ? order : strcmp(a->about.rank.text, b->about.rank.text);
}

static const char *part_of(const struct test *test)
{
    return test->to_do != NULL ? test->to_do : test->about.part;
}

static int compare_failures(const struct test *a, const struct test *b)
{
    int order = order_by_part(part_of(a), part_of(b));
    if (order == 0)
        order = test_has_failed(b) - test_has_failed(a);
    return order != 0 ? order : strcmp(a->rank.text, b->rank.text);
}

static const struct test *find_first(const struct run *run, bool with_to_do)
{
    const struct test *first = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        bool counts = with_to_do ? test->failed > 0 : test_has_failed(test);
        if (counts && (first == NULL || compare_failures(test, first) < 0))
            first = test;
    }
    return first;
}

const struct test *order_first_failure(const struct run *run)
{
    return find_first(run, false);
}

const struct test *order_next_step(const struct run *run)
{
    return find_first(run, true);
}

bool order_awaits_more_basic(const struct run *run, const struct test *test)
{
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *other = run->tests[i];
        if (other->world != TEST_REAL_TIME && !other->about.alone &&
            !test_has_ended(other) && order_compare_basic(other, test) < 0)
            return true;
    }
    return false;
}

bool order_has_unit_tests(const struct run *run)
{
    for (size_t i = run->asked; i < run->program_count; i++)
        if (world_of(run, run->programs[i]) == TEST_UNIT &&
            !setting_is_simulated(run->programs[i]))
            return false;
    return !run_is_listing(run);
}

// --- Which runs next ---------------------------------------------------------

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
            find_twin(run, run->tests[i]);
    qsort_r(run->tests, run->test_count, sizeof(struct test *), compare_starts,
            run);
}

static bool may_start(const struct run *run, const struct test *test)
{
    if (test->started == test->about.repetitions)
        return false;
    if (test->world != TEST_REAL_TIME && !run->keep)
        return true;
    // If the twin hangs, this test is left out.
    bool awaits_twin = run->holds_failures && test->twin != NULL &&
                       test->twin->started > test->twin->ended;
    return run->is_listed && !build_is_running(run) && !awaits_twin;
}

static bool runs_in_real_time(const struct run *run)
{
    for (size_t i = 0; i < run->job_count; i++)
        if (run->jobs[i]->test->world == TEST_REAL_TIME)
            return true;
    return false;
}

// O2.
static bool goes_ahead(const struct run *run, const struct test *test)
{
    return test->failed_last_time &&
           (test->world != TEST_REAL_TIME || !runs_in_real_time(run));
}

// O4. Returns NULL if the other tests outlast even the longest one.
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

struct test *order_next(const struct run *run, bool alone)
{
    bool looks_back = !run->keep && run_count_failures(run) == 0;
    struct test *first = NULL;
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        if (test->about.alone != alone || !may_start(run, test))
            continue;
        if (!looks_back || goes_ahead(run, test))
            return test;
        if (first == NULL)
            first = test;
    }
    if (first == NULL || first->world != TEST_REAL_TIME || alone)
        return first;
    struct test *straggler = find_straggler(run);
    return straggler != NULL ? straggler : first;
}
