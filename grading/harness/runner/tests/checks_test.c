// checks_test.c - the further runs of `make test`, and how their findings are
// counted and shown. The lab is that of fake_lab.h.
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "grading/harness/check/setting.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/tests/call.h"
#include "grading/harness/runner/tests/fake_lab.h"

#define CHECKING "\"$RUN\" -a -o rows --check ./checked " PROGRAMS

static char text[OUTPUT_MAX];

static const char *file(const char *name)
{
    await_text(name, "\n", text);
    return text;
}

// Returns the exit status; `text` has what the terminal has shown.
static int run_on_terminal(const char *words)
{
    struct terminal t;
    start_on_terminal(&t, words);
    int status = terminal_end(&t);
    snprintf(text, sizeof text, "%s", t.said);
    terminal_release(&t);
    return status;
}

START_TEST(unit_and_scripted_tests_are_checked)
{
    ck_assert_int_eq(run_piped(CHECKING), 0);
    assert_last_line(file("output"), "9 passed, 0 failed\n");
    ck_assert_int_eq(count_of(file("rows"), "\n"), 9);
    ck_assert_int_eq(count_of(file("started"), "checked "), 4);
    assert_not_said(text, "checked nodes sim: crowd");
    assert_not_said(text, "checked nodes:");
}
END_TEST

START_TEST(a_memory_error_fails_once_and_costs_the_cheapest_test)
{
    ck_assert_int_eq(run_piped("MISUSES='checked nodes sim: script' " CHECKING),
                     1);
    assert_last_line(file("output"), "9 passed, 1 failed\n");
    assert_said(text, "points  a      10 of 11\n");
    ck_assert_int_eq(count_of(file("rows"), "\"memory_error\""), 1);
}
END_TEST

START_TEST(a_finding_is_shown_in_place_of_the_failure)
{
    ck_assert_int_eq(
        run_on_terminal("FAILS='nodes: crowd' "
                        "MISUSES='checked nodes sim: crowd' " CHECKING),
        1);
    assert_said(text, "the mistake in checked nodes sim: crowd");
    assert_not_said(text, "the mistake in nodes: crowd");
}
END_TEST

START_TEST(a_failure_in_both_builds_counts_once)
{
    ck_assert_int_eq(run_piped("FAILS='core: one,checked core: one' " CHECKING),
                     1);
    assert_last_line(file("output"), "8 passed, 1 failed\n");
    assert_not_said(text, "make valgrind");
}
END_TEST

START_TEST(an_unexplained_crash_offers_valgrind)
{
    ck_assert_int_eq(run_on_terminal("CRASHES='core: one' " CHECKING), 1);
    assert_said(text, "make valgrind T='core: one'");
}
END_TEST

START_TEST(a_leak_is_a_warning)
{
    ck_assert_int_eq(run_on_terminal("LEAKS='checked core: one' " CHECKING), 0);
    assert_said(text, "the mistake in checked core: one");
    assert_said(text, "no points");
    assert_said(text, "9 passed, 0 failed");
}
END_TEST

START_TEST(a_leak_may_explain_its_own_test)
{
    ck_assert_int_eq(run_on_terminal("FAILS='nodes sim: crowd' LEAKS='checked "
                                     "nodes sim: crowd' " CHECKING),
                     1);
    assert_said(text, "the mistake in checked nodes sim: crowd");
}
END_TEST

START_TEST(a_race_fails_once_in_its_most_basic_test)
{
    ck_assert_int_eq(
        run_on_terminal("RACES='script,crowd' \"$RUN\" -a -j 4 " PROGRAMS), 1);
    assert_said(text, "a race in script");
    assert_not_said(text, "a race in crowd");
    assert_said(text, "9 passed, 1 failed");
    assert_said(text, "a 10 of 11");
}
END_TEST

START_TEST(generated_faults_get_a_few_published_seeds)
{
    ck_assert_int_eq(run_piped("CROWD_IS_GENERATED=1 " CHECKING), 0);
    ck_assert_int_eq(count_of(file("started"), "nodes sim: crowd"), 1 + 10);
    ck_assert_int_eq(
        run_piped("CROWD_IS_GENERATED=1 RACES=crowd RACE_SEED=7 " CHECKING), 1);
    assert_said(file("output"), "SEED=7 SIM=1");
}
END_TEST

START_TEST(a_broken_checked_build_is_no_verdict)
{
    char *directory = in_tmp("broken");
    ck_assert_int_eq(mkdir(directory, 0777), 0);
    free(directory);
    write_program("broken/core_test", "exit 1");
    ck_assert_int_eq(run_piped("\"$RUN\" --check ./broken " PROGRAMS), 0);
    assert_said(file("output"), "not checked: some memory errors");
}
END_TEST

int main(int argc, char **argv)
{
    if (setting("ORDER_FOLDER") != NULL)
        return lab_main(argc, argv);
    const struct unit_test tests[] = {
        {"runner", "unit and scripted tests run again, and count once",
         unit_and_scripted_tests_are_checked, 0},
        {"runner", "a memory error fails once, and costs the cheapest test",
         a_memory_error_fails_once_and_costs_the_cheapest_test, 0},
        {"runner",
         "a finding is shown in place of the failure that it explains",
         a_finding_is_shown_in_place_of_the_failure, 0},
        {"runner", "a test that fails in both builds counts once",
         a_failure_in_both_builds_counts_once, 0},
        {"runner", "a crash without a finding offers valgrind",
         an_unexplained_crash_offers_valgrind, 0},
        {"runner", "a leak is shown, but fails nothing", a_leak_is_a_warning,
         0},
        {"runner", "a leak is shown in place of its own test's failure",
         a_leak_may_explain_its_own_test, 0},
        {"runner", "a race fails once, in its most basic test",
         a_race_fails_once_in_its_most_basic_test, 0},
        {"runner", "a test with generated faults runs a few published seeds",
         generated_faults_get_a_few_published_seeds, 0},
        {"runner", "a checked build that cannot start fails no test",
         a_broken_checked_build_is_no_verdict, 0},
    };
    return unit_main(argc, argv, "checks", tests,
                     sizeof tests / sizeof tests[0]);
}
