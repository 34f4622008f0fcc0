// points_test.c - tests what failures cost (points.h), and which runs of a
// graded test count (repeats.h).
//
// No process runs here. Each test builds a small lab in memory, makes up how
// the lab's tests end, and checks the points, which are in hundredths:
//
//     add_graded("a", 900);
//     add_graded("b", 100);
//     points_after("b", FINDING_WAITED);     // returns 900
//
// Here both graded tests pass with real processes, but b times out in the
// simulation, which costs b's points. A simulated test without points of its
// own is called a *check*. If no graded test has its name, a failed check caps
// the part at 95 %.
//
// A *finding* says how a run has ended. A timeout (FINDING_WAITED) or a crash
// costs one test. A wrong answer also caps the lab's part at 75 %. After
// FINDING_KILLED or FINDING_NOT_RUN there is no usable result, so the points
// are withheld.
#include "grading/harness/runner/points.h"

#include <check.h>
#include <stdlib.h>

#include "grading/harness/check/unit.h"
#include "grading/harness/runner/probes.h"
#include "grading/harness/runner/repeats.h"

enum { TESTS_MAX = 8 };

// The lab under test. Each test runs in a process of its own, and so starts
// with an empty lab. `has_all` says that no graded test is missing from it.
static struct test tests[TESTS_MAX];
static struct test *listed[TESTS_MAX]; // points into `tests`
static struct probes probes;
static struct run run = {
    .tests = listed,
    .probes = &probes,
    .has_all = true,
    .caps = {.wrong_answer = 75, .finding = 95, .safety = 100},
};

// Empties the lab, for a test with several cases.
static void reset_lab(void)
{
    for (size_t i = 0; i < run.test_count; i++)
        free(tests[i].message);
    run.test_count = 0;
    probes_release(&probes);
    probes = (struct probes){};
}

// Adds a test with processes to part A. It has passed, unless it is charged
// with a finding later.
static struct test *add_graded(char *name, int hundredths)
{
    struct test *test = &tests[run.test_count];
    listed[run.test_count++] = test;
    *test = (struct test){.program = "cluster_test", .ended = 1};
    test->about = (struct listing){.suite = "kv",
                                   .part = "A",
                                   .section = "1",
                                   .name = name,
                                   .hundredths = hundredths,
                                   .repetitions = 1};
    return test;
}

// Adds a test that shares the one point of its section.
static struct test *add_weighted(char *name, int weight)
{
    struct test *test = add_graded(name, 0);
    test->about.weight = weight;
    test->about.section_points = 1;
    return test;
}

// Adds a simulated test without points. If a graded test has the same name,
// this is its simulated form.
static struct test *add_simulated(char *name)
{
    struct test *test = add_graded(name, 0);
    test->about.suite = "kv sim";
    test->program = "cluster_test-sim";
    return test;
}

// Adds a check that ends in `finding`, and returns the points that part A has
// left.
static int points_after(char *name, enum finding finding)
{
    struct test *check = add_simulated(name);
    points_charge(check, finding);
    points_charge_twin(&run, check);
    return points_of_part(&run, "A").got;
}

// --- Points ------------------------------------------------------------------

// Three tests of equal weight share 100 hundredths. They are ordered by suite
// ("kv" before "log") and then by name, and the last one gets the remainder. If
// tests may be missing from the run, a share is unknown, and counts as 0.
START_TEST(a_section_is_divided_exactly)
{
    const struct test *last = add_weighted("a", 1);
    tests[0].about.suite = "log";
    const struct test *second = add_weighted("c", 1);
    const struct test *first = add_weighted("b", 1);
    add_weighted("of another part", 5)->about.part = "B";
    add_weighted("of another section", 5)->about.section = "2";
    ck_assert_int_eq(points_of_test(&run, first), 33);
    ck_assert_int_eq(points_of_test(&run, second), 33);
    ck_assert_int_eq(points_of_test(&run, last), 34);
    run.has_all = false;
    ck_assert_int_eq(points_of_test(&run, first), 0);
}
END_TEST

// A test's *step* of grading decides which prices apply to its findings. There
// are five: the graded tests, unit tests without points, simulated tests with
// fixed seeds, searches over faults, and the memory check with sanitizers.
START_TEST(a_tests_program_and_points_decide_its_step)
{
    struct test *graded = add_graded("a", 0);
    ck_assert_int_eq(test_step(graded), STEP_TEST);
    ck_assert(test_starts_nodes(graded));
    graded->program = "core_test";
    ck_assert(!test_starts_nodes(graded));
    ck_assert_int_eq(test_step(graded), STEP_UNIT);
    ck_assert(test_is_check(&run, graded));
    graded->program = "restart_program_test";
    ck_assert(!test_is_check(&run, graded));

    struct test *simulated = add_simulated("a");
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

// The number of seeds is the largest of RULE_TWIN_SEEDS, the graded test's
// repetitions, and the number that the simulated test asks for. A unit test
// (core_test) has no simulated form.
START_TEST(a_simulated_form_gets_the_largest_number_of_seeds)
{
    struct test *graded = add_graded("a", 100);
    struct test *simulated = add_simulated("a");
    ck_assert_int_eq(test_published_seeds(&run, simulated), RULE_TWIN_SEEDS);
    graded->about.repetitions = 7;
    ck_assert_int_eq(test_published_seeds(&run, simulated), 7);
    simulated->about.published_seeds = 9;
    ck_assert_int_eq(test_published_seeds(&run, simulated), 9);
    graded->program = "core_test";
    ck_assert_ptr_null(test_find_graded(&run, simulated));
}
END_TEST

// Grading leaves out a test that students lack, an optional one with generated
// faults, and the simulated form of a unit test. `make test` may run all three.
START_TEST(a_test_that_grading_leaves_out_caps_nothing)
{
    add_graded("a", 1000);
    struct test *test = add_simulated("b");
    points_charge(test, FINDING_DATA_RACE);
    ck_assert_int_eq(points_of_part(&run, "A").got, 950);
    test->about.hidden = true;
    ck_assert_int_eq(points_of_part(&run, "A").got, 1000);
    test->about.hidden = false;
    test->about.generated = true;
    ck_assert_int_eq(points_of_part(&run, "A").got, 1000);
    test->about.published_seeds = 1;
    ck_assert_int_eq(points_of_part(&run, "A").got, 950);
    struct test *unit = add_simulated("c");
    unit->program = "rsm_test-sim";
    ck_assert(!test_is_check(&run, unit));
}
END_TEST

// From cheap to expensive: a free finding, the loss of the test, no usable
// result (killed), and a wrong answer. points_charge returns true for a new
// worst.
START_TEST(the_first_of_the_worst_findings_is_shown)
{
    struct test *test = add_graded("a", 100);
    ck_assert(points_charge(test, FINDING_HIDES_ERRORS));
    struct probe probe = {.test = test, .message = "it crashed"};
    probe.finding = FINDING_CRASHED;
    probe_charge(&probe);
    probe.finding = FINDING_WAITED;
    probe.message = "it waited";
    probe_charge(&probe);
    ck_assert_int_eq(test->priced, FINDING_CRASHED);
    ck_assert_str_eq(test->message, "it crashed");
    ck_assert(points_charge(test, FINDING_KILLED));
    ck_assert_ptr_eq(points_of_part(&run, "A").withheld_by, test);
    ck_assert(points_charge(test, FINDING_WRONG_ANSWER));
    ck_assert_ptr_null(points_of_part(&run, "A").withheld_by);
}
END_TEST

// Code that could forge results invalidates unit tests, and code that hides
// errors invalidates the memory check. Tests with processes are immune to both.
START_TEST(a_build_finding_replaces_the_runs_it_invalidates)
{
    struct build_finding built[] = {{.finding = FINDING_HIDES_ERRORS},
                                    {.finding = FINDING_FORGEABLE}};
    run.built = built;
    run.built_count = 2;
    struct test *test = add_graded("a", 100);
    ck_assert_ptr_null(points_find_build(&run, test));
    test->program = "core_test";
    ck_assert_ptr_eq(points_find_build(&run, test), &built[1]);
    struct test *simulated = add_simulated("a");
    ck_assert_ptr_null(points_find_build(&run, simulated));
    simulated->is_sanitized = true;
    ck_assert_ptr_eq(points_find_build(&run, simulated), &built[0]);
}
END_TEST

// The maximum, 1300, counts all but the test that is still running. The killed
// and the skipped test earn nothing, and the first of them is named as the
// reason why the points are not final.
START_TEST(only_judged_tests_earn_points)
{
    add_graded("passed", 100);
    add_graded("still running", 200)->ended = 0;
    struct test *killed = add_graded("killed", 400);
    points_charge(killed, FINDING_KILLED);
    struct test *left_out = add_graded("left out", 800);
    left_out->ended = 0;
    left_out->is_not_run = true;
    points_charge(left_out, FINDING_NOT_RUN);
    struct points points = points_of_part(&run, "A");
    ck_assert_int_eq(points.got, 100);
    ck_assert_int_eq(points.of, 1300);
    ck_assert_ptr_eq(points.withheld_by, killed);
}
END_TEST

// Losing b and c leaves 800 of 1000, and the cap lowers that to 750. It does
// not if the runner has stopped early, or if tests may be missing.
START_TEST(a_cap_needs_all_tests)
{
    add_graded("a", 800);
    struct test *first = add_graded("b", 100);
    points_charge(first, FINDING_WRONG_ANSWER);
    points_charge(add_graded("c", 100), FINDING_WRONG_ANSWER);
    ck_assert_int_eq(points_of_part(&run, "A").got, 750);
    ck_assert_ptr_eq(points_of_part(&run, "A").capped_by, first);
    run.stop = true;
    ck_assert_int_eq(points_of_part(&run, "A").got, 800);
    run.stop = run.has_all = false;
    ck_assert_int_eq(points_of_part(&run, "A").got, 800);
}
END_TEST

// The wrong answer leaves 300 of 400, which is exactly the cap.
START_TEST(a_part_at_its_cap_loses_no_more)
{
    add_graded("a", 300);
    points_charge(add_graded("b", 100), FINDING_WRONG_ANSWER);
    ck_assert_ptr_null(points_of_part(&run, "A").capped_by);
    ck_assert(!points_are_at_stake(&run, "A", STEP_SEEDS));
    ck_assert_int_eq(points_after("a", FINDING_WAITED), 300);
    ck_assert(!points_are_lost(&tests[0]));
    ck_assert(!points_are_at_stake(&run, "A", STEP_TEST));
}
END_TEST

// The checks x, y and z are not the simulated form of any graded test. So y
// caps the part, and z costs nothing more.
START_TEST(failed_checks_cap_their_part_once)
{
    add_graded("of another part", 50)->about.part = "B";
    add_graded("a", 1200);
    ck_assert_int_eq(points_after("x", FINDING_LATER_STUB), 1200);
    ck_assert_int_eq(points_after("y", FINDING_WAITED), 1140);
    ck_assert_int_eq(points_after("z", FINDING_DATA_RACE), 1140);
    ck_assert_ptr_eq(points_of_part(&run, "A").capped_by, &tests[3]);
    ck_assert_int_eq(points_of_part(&run, "B").got, 50);
    ck_assert(points_are_at_stake(&run, "A", STEP_SEARCH));
    ck_assert(!points_are_at_stake(&run, "no such part", STEP_SEARCH));
}
END_TEST

// The finding cap is 950. Only the lost tests count once they cost more.
START_TEST(the_finding_cap_does_not_add_to_lost_tests)
{
    add_graded("a", 890);
    add_graded("b", 100);
    add_graded("c", 10);
    ck_assert_int_eq(points_after("c", FINDING_WAITED), 990);
    ck_assert_int_eq(points_after("a", FINDING_DATA_RACE), 950);
    ck_assert_int_eq(points_after("b", FINDING_WAITED), 890);
}
END_TEST

START_TEST(without_the_cap_the_finding_cap_applies)
{
    run.caps.wrong_answer = 100;
    add_graded("a", 1000);
    ck_assert_int_eq(points_after("a", FINDING_WAITED), 950);
    ck_assert(!points_are_at_stake(&run, "A", STEP_SEARCH));
}
END_TEST

// A timeout is not a violation, and only a test of safety can find one.
START_TEST(a_failed_safety_test_has_the_terms_cap)
{
    run.caps.safety = 50;
    add_graded("a", 800);
    points_charge(add_graded("of progress", 100), FINDING_FAILED_CHECK);
    struct test *safety = add_graded("of safety", 100);
    safety->about.is_safety = true;
    points_charge(safety, FINDING_WAITED);
    ck_assert_int_eq(points_of_part(&run, "A").got, 800);
    points_charge(safety, FINDING_FAILED_CHECK);
    ck_assert_int_eq(points_of_part(&run, "A").got, 500);
}
END_TEST

// The cap is 900 of 1200. Each graded test can be lost only once.
START_TEST(simulated_failures_cost_tests_down_to_the_cap)
{
    add_graded("a", 900);
    add_graded("b", 200);
    const struct test *last = add_graded("c", 100);
    ck_assert_int_eq(points_after("b", FINDING_PASSED), 1200);
    ck_assert_int_eq(points_after("b", FINDING_WAITED), 1000);
    ck_assert_int_eq(points_after("b", FINDING_WAITED), 1000);
    ck_assert_int_eq(points_after("c", FINDING_WAITED), 900);
    ck_assert(points_are_lost(last));
}
END_TEST

// Losing test a would leave 100 of 1200, so the cap applies instead.
START_TEST(a_simulated_failure_costs_at_most_the_cap)
{
    add_graded("a", 1100);
    add_graded("b", 100);
    ck_assert_int_eq(points_after("a", FINDING_WAITED), 900);
}
END_TEST

// --- Repeats -----------------------------------------------------------------

// Each case gives the findings of all runs that repeats_decide should ask for,
// in order, and the verdict that it should reach. A failure is repeated up to
// three times, unless the simulated form confirms it. For example,
//
//   {false, 2, 3, {WAITED, PASSED, PASSED}, WAITED, false}
//
// is a test without a simulated form, with 2 repetitions, that needs 3 runs:
// the first repetition times out, its repeat passes, and so does the second
// repetition. The timeout is reported, but the test keeps its points.
static const struct repeat_case {
    bool has_simulated_form;
    int repetitions;
    size_t run_count;
    enum finding runs[8]; // of repetitions, repeats and the simulated form
    enum finding priced;  // the finding that the test is reported with
    bool is_lost;         // the test loses its points
} repeat_cases[] = {
#define PASSED FINDING_PASSED
#define CRASHED FINDING_CRASHED
#define WAITED FINDING_WAITED
#define WRONG FINDING_WRONG_ANSWER
    // Neither a pass nor a wrong answer needs to be confirmed.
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
    // The simulated form runs before any repeat, if it can confirm the failure.
    {true, 1, 2, {WAITED, CRASHED}, WAITED, true},
    {true, 1, 3, {WAITED, PASSED, PASSED}, WAITED, false},
    {true, 1, 2, {FINDING_UNFINISHED, PASSED}, FINDING_UNFINISHED, false},
    // A lost test is not repeated, but may still give a wrong answer.
    {true, 3, 4, {CRASHED, CRASHED, CRASHED, PASSED}, CRASHED, true},
    {true, 2, 3, {CRASHED, CRASHED, WRONG}, WRONG, true},
    {false, 2, 5, {CRASHED, CRASHED, CRASHED, CRASHED, WRONG}, WRONG, true},
};

// Plays the part of grade.c: answers each requested run (a *probe*) with the
// case's next finding, and lets repeats_decide look again.
static void expect_case(const struct repeat_case *expected)
{
    struct test *test = add_graded("a", 100);
    test->about.repetitions = expected->repetitions;
    test->ended = 0;
    struct test *simulated =
        expected->has_simulated_form ? add_simulated("a") : NULL;
    repeats_decide(&run, test, simulated);
    ck_assert_uint_eq(probes.count, 1);
    for (size_t i = 0; i < expected->run_count; i++) {
        ck_assert_uint_gt(probes.count, i);
        struct probe *probe = probes.all[i];
        if (probe->test == simulated)
            ck_assert(probe->kind == PROBE_SEEDS && probe->repetition == 1);
        probe->finding = expected->runs[i];
        probe->is_wanted = false;
        repeats_decide(&run, test, simulated);
    }
    ck_assert_uint_eq(probes.count, expected->run_count);
    ck_assert_int_eq(test->priced, expected->priced);
    ck_assert_int_eq(points_are_lost(test), expected->is_lost);
    ck_assert_int_eq(points_of_part(&run, "A").of, 100);
    reset_lab();
}

START_TEST(only_the_runs_that_can_decide_are_made)
{
    for (size_t i = 0; i < sizeof repeat_cases / sizeof repeat_cases[0]; i++)
        expect_case(&repeat_cases[i]);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test unit_tests[] = {
        {"points", "a section's points are divided by weight, exactly",
         a_section_is_divided_exactly, 0},
        {"points", "a test's program and points decide its step",
         a_tests_program_and_points_decide_its_step, 0},
        {"points",
         "a simulated form gets the largest of three numbers of seeds",
         a_simulated_form_gets_the_largest_number_of_seeds, 0},
        {"points", "the first of the most expensive findings is shown",
         the_first_of_the_worst_findings_is_shown, 0},
        {"points", "a finding of the build replaces the runs it invalidates",
         a_build_finding_replaces_the_runs_it_invalidates, 0},
        {"points", "only judged tests earn points",
         only_judged_tests_earn_points, 0},
        {"points", "a cap applies only if all tests have run",
         a_cap_needs_all_tests, 0},
        {"points", "a part at its cap loses nothing to a check",
         a_part_at_its_cap_loses_no_more, 0},
        {"points", "a test that grading leaves out caps nothing",
         a_test_that_grading_leaves_out_caps_nothing, 0},
        {"points", "failed checks cap their part, once",
         failed_checks_cap_their_part_once, 0},
        {"points", "the finding cap does not add to lost tests",
         the_finding_cap_does_not_add_to_lost_tests, 0},
        {"points", "without the cap, the finding cap applies",
         without_the_cap_the_finding_cap_applies, 0},
        {"points", "a failed safety test has the term's cap",
         a_failed_safety_test_has_the_terms_cap, 0},
        {"points", "simulated failures cost their tests, down to the cap",
         simulated_failures_cost_tests_down_to_the_cap, 0},
        {"points", "a simulated failure of a large test costs only the cap",
         a_simulated_failure_costs_at_most_the_cap, 0},
        {"repeats", "only the runs that can decide a test are made",
         only_the_runs_that_can_decide_are_made, 0},
    };
    return unit_main(argc, argv, "points", unit_tests,
                     sizeof unit_tests / sizeof unit_tests[0]);
}
