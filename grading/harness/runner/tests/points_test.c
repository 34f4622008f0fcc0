// points_test.c - what findings cost, and which runs of a test count.
//
// No process runs here: each test describes a small lab, and makes up the
// findings of its runs. Points are in hundredths.
#include "grading/harness/runner/points.h"

#include <check.h>
#include <stdlib.h>

#include "grading/harness/check/unit.h"
#include "grading/harness/runner/probes.h"
#include "grading/harness/runner/repeats.h"

enum { TESTS_MAX = 8 };

struct lab {
    struct run run;
    struct probes probes;
    struct test tests[TESTS_MAX];
    struct test *listed[TESTS_MAX];
};

static void lab_init(struct lab *lab)
{
    *lab = (struct lab){0};
    lab->run.tests = lab->listed;
    lab->run.probes = &lab->probes;
    lab->run.has_all = true;
}

static void lab_release(struct lab *lab)
{
    for (size_t i = 0; i < lab->run.test_count; i++)
        free(lab->tests[i].message);
    probes_release(&lab->probes);
}

// Adds a test with processes to part A. It has passed.
static struct test *add_graded(struct lab *lab, char *name, int hundredths)
{
    struct test *test = &lab->tests[lab->run.test_count];
    lab->listed[lab->run.test_count++] = test;
    test->about = (struct listing){.suite = "kv",
                                   .part = "A",
                                   .section = "1",
                                   .name = name,
                                   .hundredths = hundredths,
                                   .repetitions = 1};
    test->program = "cluster_test";
    test->ended = 1;
    return test;
}

// Adds a test that shares the one point of its section.
static struct test *add_weighted(struct lab *lab, char *name, int weight)
{
    struct test *test = add_graded(lab, name, 0);
    test->about.weight = weight;
    test->about.section_points = 1;
    return test;
}

// Adds a simulated test, which is the twin of a graded one with this name.
static struct test *add_simulated(struct lab *lab, char *name)
{
    struct test *test = add_graded(lab, name, 0);
    test->about.suite = "kv sim";
    test->program = "cluster_test-sim";
    return test;
}

// Lets a simulated test end in a finding, and returns the points of part A.
static int points_after(struct lab *lab, char *name, enum finding finding)
{
    struct test *check = add_simulated(lab, name);
    points_charge(check, finding);
    points_deduct(&lab->run, check);
    return points_of_part(&lab->run, "A").got;
}

// --- Points ------------------------------------------------------------------

START_TEST(a_section_is_divided_exactly)
{
    struct lab lab;
    lab_init(&lab);
    const struct test *last = add_weighted(&lab, "a", 1);
    lab.tests[0].about.suite = "log";
    const struct test *second = add_weighted(&lab, "c", 1);
    const struct test *first = add_weighted(&lab, "b", 1);
    add_weighted(&lab, "of another part", 5)->about.part = "B";
    add_weighted(&lab, "of another section", 5)->about.section = "2";
    ck_assert_int_eq(points_of_test(&lab.run, first), 33);
    ck_assert_int_eq(points_of_test(&lab.run, second), 33);
    ck_assert_int_eq(points_of_test(&lab.run, last), 34);
    lab.run.has_all = false;
    ck_assert_int_eq(points_of_test(&lab.run, first), 0);
}
END_TEST

START_TEST(a_tests_program_and_points_decide_its_step)
{
    struct lab lab;
    lab_init(&lab);
    struct test *graded = add_graded(&lab, "a", 0);
    ck_assert_int_eq(test_step(graded), STEP_TEST);
    ck_assert(test_starts_nodes(graded));
    graded->program = "core_test";
    ck_assert(!test_starts_nodes(graded));

    struct test *simulated = add_simulated(&lab, "a");
    ck_assert(!test_starts_nodes(simulated));
    ck_assert_int_eq(test_step(simulated), STEP_SEEDS);
    simulated->about.faults = 1;
    ck_assert_int_eq(test_step(simulated), STEP_SEARCH);
    simulated->about.hundredths = 1;
    ck_assert_int_eq(test_step(simulated), STEP_TEST);
    simulated->is_sanitized = true;
    ck_assert_int_eq(test_step(simulated), STEP_MEMORY);
}
END_TEST

START_TEST(a_twin_gets_the_largest_number_of_seeds)
{
    struct lab lab;
    lab_init(&lab);
    struct test *graded = add_graded(&lab, "a", 100);
    struct test *twin = add_simulated(&lab, "a");
    ck_assert_int_eq(test_published_seeds(&lab.run, twin), RULE_TWIN_SEEDS);
    graded->about.repetitions = 7;
    ck_assert_int_eq(test_published_seeds(&lab.run, twin), 7);
    twin->about.published_seeds = 9;
    ck_assert_int_eq(test_published_seeds(&lab.run, twin), 9);
    graded->program = "core_test";
    ck_assert_ptr_null(test_find_graded(&lab.run, twin));
    const struct test *single = add_simulated(&lab, "b");
    ck_assert_int_eq(test_published_seeds(&lab.run, single), 0);
}
END_TEST

START_TEST(the_first_of_the_worst_findings_is_shown)
{
    struct lab lab;
    lab_init(&lab);
    struct test *test = add_graded(&lab, "a", 100);
    ck_assert(points_charge(test, FINDING_HIDES_ERRORS));
    ck_assert(points_charge(test, FINDING_CRASHED));
    ck_assert(!points_charge(test, FINDING_WAITED));
    ck_assert_int_eq(test->priced, FINDING_CRASHED);
    ck_assert(points_charge(test, FINDING_KILLED));
    ck_assert_ptr_eq(points_of_part(&lab.run, "A").withheld_by, test);
    ck_assert(points_charge(test, FINDING_WRONG_ANSWER));
    ck_assert_ptr_null(points_of_part(&lab.run, "A").withheld_by);
}
END_TEST

START_TEST(a_finding_of_the_build_replaces_runs_that_it_spoils)
{
    struct lab lab;
    lab_init(&lab);
    struct build_finding built[] = {{.finding = FINDING_HIDES_ERRORS},
                                    {.finding = FINDING_FORGEABLE}};
    lab.run.built = built;
    lab.run.built_count = 2;
    struct test *test = add_graded(&lab, "a", 100);
    ck_assert_ptr_null(points_find_build(&lab.run, test));
    test->program = "core_test";
    ck_assert_ptr_eq(points_find_build(&lab.run, test), &built[1]);
    struct test *simulated = add_simulated(&lab, "a");
    ck_assert_ptr_null(points_find_build(&lab.run, simulated));
    simulated->is_sanitized = true;
    ck_assert_ptr_eq(points_find_build(&lab.run, simulated), &built[0]);
}
END_TEST

START_TEST(only_judged_tests_earn_points)
{
    struct lab lab;
    lab_init(&lab);
    add_graded(&lab, "passed", 100);
    add_graded(&lab, "still running", 200)->ended = 0;
    struct test *killed = add_graded(&lab, "killed", 400);
    points_charge(killed, FINDING_KILLED);
    struct test *left_out = add_graded(&lab, "left out", 800);
    left_out->ended = 0;
    left_out->is_not_run = true;
    points_charge(left_out, FINDING_NOT_RUN);
    struct points points = points_of_part(&lab.run, "A");
    ck_assert_int_eq(points.got, 100);
    ck_assert_int_eq(points.of, 1300);
    ck_assert_ptr_eq(points.withheld_by, killed);
}
END_TEST

START_TEST(a_cap_needs_all_tests)
{
    struct lab lab;
    lab_init(&lab);
    add_graded(&lab, "a", 800);
    struct test *first = add_graded(&lab, "b", 100);
    points_charge(first, FINDING_WRONG_ANSWER);
    points_charge(add_graded(&lab, "c", 100), FINDING_WRONG_ANSWER);
    ck_assert_int_eq(points_of_part(&lab.run, "A").got, 750);
    ck_assert_ptr_eq(points_of_part(&lab.run, "A").capped_by, first);
    lab.run.stop = true;
    ck_assert_int_eq(points_of_part(&lab.run, "A").got, 800);
    lab.run.stop = lab.run.has_all = false;
    ck_assert_int_eq(points_of_part(&lab.run, "A").got, 800);
}
END_TEST

START_TEST(a_part_at_its_cap_loses_no_more)
{
    struct lab lab;
    lab_init(&lab);
    add_graded(&lab, "a", 300);
    points_charge(add_graded(&lab, "b", 100), FINDING_WRONG_ANSWER);
    ck_assert_ptr_null(points_of_part(&lab.run, "A").capped_by);
    ck_assert(!points_are_at_stake(&lab.run, "A", STEP_SEEDS));
    ck_assert_int_eq(points_after(&lab, "a", FINDING_WAITED), 300);
    const struct test *check = &lab.tests[2];
    ck_assert_uint_eq(check->price & PRICE_CAP, 0);
    ck_assert(!points_are_at_stake(&lab.run, "A", STEP_TEST));
}
END_TEST

START_TEST(checks_cost_the_cheapest_test_once)
{
    struct lab lab;
    lab_init(&lab);
    add_graded(&lab, "of another part", 50)->about.part = "B";
    add_graded(&lab, "a", 1000);
    const struct test *first = add_graded(&lab, "b", 100);
    add_graded(&lab, "c", 100);
    ck_assert_int_eq(points_after(&lab, "x", FINDING_PASSED), 1200);
    ck_assert_int_eq(points_after(&lab, "y", FINDING_WAITED), 1100);
    ck_assert(points_are_lost(first));
    ck_assert_int_eq(points_after(&lab, "z", FINDING_WAITED), 1100);
    ck_assert(points_are_at_stake(&lab.run, "A", STEP_SEARCH));
    ck_assert(!points_are_at_stake(&lab.run, "no such part", STEP_SEARCH));
}
END_TEST

START_TEST(a_cap_that_costs_the_cheapest_tests_points_is_enough)
{
    struct lab lab;
    lab_init(&lab);
    add_graded(&lab, "a", 300);
    const struct test *cheapest = add_graded(&lab, "b", 100);
    ck_assert_int_eq(points_after(&lab, "x", FINDING_WRONG_ANSWER), 300);
    ck_assert(!points_are_lost(cheapest));
}
END_TEST

START_TEST(a_cap_that_costs_less_than_any_test_is_not_enough)
{
    struct lab lab;
    lab_init(&lab);
    add_graded(&lab, "a", 300);
    add_graded(&lab, "b", 200);
    points_charge(add_simulated(&lab, "x"), FINDING_WRONG_ANSWER);
    ck_assert(points_are_at_stake(&lab.run, "A", STEP_SEARCH));
    ck_assert_int_eq(points_after(&lab, "y", FINDING_WAITED), 300);
}
END_TEST

START_TEST(twins_cost_their_tests_down_to_the_cap)
{
    struct lab lab;
    lab_init(&lab);
    add_graded(&lab, "a", 900);
    add_graded(&lab, "b", 200);
    const struct test *last = add_graded(&lab, "c", 100);
    ck_assert_int_eq(points_after(&lab, "b", FINDING_PASSED), 1200);
    ck_assert_int_eq(points_after(&lab, "b", FINDING_WAITED), 1000);
    ck_assert_int_eq(points_after(&lab, "b", FINDING_WAITED), 1000);
    ck_assert_int_eq(points_after(&lab, "c", FINDING_WAITED), 900);
    ck_assert(points_are_lost(last));
}
END_TEST

START_TEST(an_expensive_twin_costs_the_cap)
{
    struct lab lab;
    lab_init(&lab);
    add_graded(&lab, "a", 1100);
    add_graded(&lab, "b", 100);
    ck_assert_int_eq(points_after(&lab, "a", FINDING_WAITED), 900);
}
END_TEST

// --- Repeats -----------------------------------------------------------------

// A test's runs in the order in which they are needed, and what they come to.
static const struct story {
    bool has_twin;
    int repetitions;
    size_t run_count;
    enum finding runs[8];
    enum finding priced;
    bool is_lost;
} stories[] = {
#define PASSED FINDING_PASSED
#define CRASHED FINDING_CRASHED
#define WAITED FINDING_WAITED
#define WRONG FINDING_WRONG_ANSWER
    {true, 3, 3, {PASSED, PASSED, PASSED}, PASSED, false},
    {true, 3, 1, {WRONG}, WRONG, true},
    {true, 2, 2, {PASSED, WRONG}, WRONG, true},
    // A failure counts if all repeats fail.
    {false, 2, 4, {WAITED, CRASHED, WAITED, WAITED}, WAITED, true},
    {false, 1, 4, {WAITED, WAITED, WAITED, PASSED}, WAITED, false},
    {false, 2, 3, {WAITED, PASSED, PASSED}, WAITED, false},
    // A repeat may end in something worse.
    {false, 1, 2, {WAITED, WRONG}, WRONG, true},
    {false, 2, 3, {WAITED, FINDING_KILLED, PASSED}, FINDING_KILLED, false},
    // The twin runs before any repeat, if it can confirm the failure.
    {true, 1, 2, {WAITED, CRASHED}, WAITED, true},
    {true, 1, 3, {WAITED, PASSED, PASSED}, WAITED, false},
    {true, 1, 2, {FINDING_UNFINISHED, PASSED}, FINDING_UNFINISHED, false},
    // A lost test is not repeated, but may still give a wrong answer.
    {true, 3, 4, {CRASHED, CRASHED, CRASHED, PASSED}, CRASHED, true},
    {true, 2, 3, {CRASHED, CRASHED, WRONG}, WRONG, true},
    {false, 2, 5, {CRASHED, CRASHED, CRASHED, CRASHED, WRONG}, WRONG, true},
};

static void expect_story(const struct story *story)
{
    struct lab lab;
    lab_init(&lab);
    struct test *test = add_graded(&lab, "a", 100);
    test->about.repetitions = story->repetitions;
    test->ended = 0;
    struct test *twin = story->has_twin ? add_simulated(&lab, "a") : NULL;
    repeats_decide(&lab.run, test, twin);
    ck_assert_uint_eq(lab.probes.count, 1);
    for (size_t i = 0; i < story->run_count; i++) {
        ck_assert_uint_gt(lab.probes.count, i);
        struct probe *probe = lab.probes.all[i];
        if (probe->test == twin)
            ck_assert(probe->kind == PROBE_SEEDS && probe->repetition == 1);
        probe->finding = story->runs[i];
        probe->is_wanted = false;
        repeats_decide(&lab.run, test, twin);
    }
    ck_assert_uint_eq(lab.probes.count, story->run_count);
    ck_assert_int_eq(test->priced, story->priced);
    ck_assert_int_eq(points_are_lost(test), story->is_lost);
    ck_assert_int_eq(points_of_part(&lab.run, "A").of, 100);
    lab_release(&lab);
}

START_TEST(only_the_runs_that_can_decide_are_made)
{
    for (size_t i = 0; i < sizeof stories / sizeof stories[0]; i++)
        expect_story(&stories[i]);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"points", "a section's points are divided by weight, exactly",
         a_section_is_divided_exactly, 0},
        {"points", "a test's program and points decide its step",
         a_tests_program_and_points_decide_its_step, 0},
        {"points", "a twin gets the largest of three numbers of seeds",
         a_twin_gets_the_largest_number_of_seeds, 0},
        {"points", "the first of the most expensive findings is shown",
         the_first_of_the_worst_findings_is_shown, 0},
        {"points", "a finding of the build replaces the runs that it spoils",
         a_finding_of_the_build_replaces_runs_that_it_spoils, 0},
        {"points", "only judged tests earn points",
         only_judged_tests_earn_points, 0},
        {"points", "a cap applies only if all tests have run",
         a_cap_needs_all_tests, 0},
        {"points", "a part at its cap loses nothing to a check",
         a_part_at_its_cap_loses_no_more, 0},
        {"points", "failed checks cost the cheapest test, once",
         checks_cost_the_cheapest_test_once, 0},
        {"points", "a cap that costs as much as the cheapest test spares it",
         a_cap_that_costs_the_cheapest_tests_points_is_enough, 0},
        {"points", "a cap that costs less than any test also costs a test",
         a_cap_that_costs_less_than_any_test_is_not_enough, 0},
        {"points", "failed twins cost their tests, down to the cap",
         twins_cost_their_tests_down_to_the_cap, 0},
        {"points", "the twin of an expensive test costs only the cap",
         an_expensive_twin_costs_the_cap, 0},
        {"repeats", "only the runs that can decide a test are made",
         only_the_runs_that_can_decide_are_made, 0},
    };
    return unit_main(argc, argv, "points", tests,
                     sizeof tests / sizeof tests[0]);
}
