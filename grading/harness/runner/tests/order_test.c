// order_test.c - which tests run first, and what a terminal learns when.
// The lab is that of fake_lab.h.
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/graded.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/tests/call.h"
#include "grading/harness/runner/tests/fake_lab.h"
#include "grading/harness/runner/tests/terminal.h"

static void expect_started(const char *titles)
{
    char text[OUTPUT_MAX];
    await_text("started", "\n", text);
    ck_assert_str_eq(text, titles);
}

// --- The order ---------------------------------------------------------------

#define CHEAP_A "core: one\nnodes sim: script\nnodes sim: crowd\n"
#define CHEAP_B "core: two\nnodes sim: later\n"
#define REAL_A "program: typed\nnodes: script\nnodes: crowd\n"

START_TEST(cheap_and_basic_tests_run_first)
{
    ck_assert_int_eq(run_piped("\"$RUN\" " PROGRAMS), 0);
    expect_started(CHEAP_A CHEAP_B REAL_A "nodes: later\n");
}
END_TEST

START_TEST(keep_needs_real_nodes)
{
    ck_assert_int_eq(run_piped("KEEP=1 T=script \"$RUN\" " PROGRAMS), 0);
    expect_started("nodes: script\nnodes sim: script\n");
}
END_TEST

START_TEST(failures_go_first_until_one_fails)
{
    const char *failing =
        "FAILS='nodes sim: later,nodes: later' \"$RUN\" -l last " PROGRAMS;
    ck_assert_int_eq(run_piped(failing), 1);
    ck_assert_int_eq(run_piped(failing), 1);
    expect_started("nodes sim: later\n" CHEAP_A "core: two\n" REAL_A
                   "nodes: later\n");

    // One passes, and the other is not forgotten.
    ck_assert_int_eq(run_piped("T='sim: later' \"$RUN\" -l last " PROGRAMS), 0);
    ck_assert_int_eq(run_piped("\"$RUN\" -l last " PROGRAMS), 0);
    expect_started("nodes: later\n" CHEAP_A CHEAP_B REAL_A);
}
END_TEST

// In the usual order, the two held tests would take both places.
static void expect_later_to_start(const char *variable)
{
    char *words = xasprintf("%s LAB_TIME_SCALE=1 "
                            "HELD='nodes: script,nodes: crowd' "
                            "\"$RUN\" -j 2 -e times ./cluster_test",
                            variable);
    struct terminal t;
    start_on_terminal(&t, words);
    char text[OUTPUT_MAX];
    await_text("started", "nodes: later", text);
    release_held();
    ck_assert_int_eq(terminal_end(&t), 0);
    terminal_release(&t);
    free(words);
}

START_TEST(a_long_test_does_not_start_last)
{
    char *times = in_tmp("times");
    append(times, "1 1 nodes: script\n1 1 nodes: crowd\n1 9 nodes: later");
    free(times);
    expect_later_to_start("");
}
END_TEST

START_TEST(a_declared_long_test_needs_no_earlier_run)
{
    expect_later_to_start("LATER_IS_LONG=1");
}
END_TEST

START_TEST(a_pipe_gets_a_line_while_a_test_runs_long)
{
    ck_assert_int_eq(
        run_piped(
            "LAB_TIME_SCALE=9 HELD='core: one' sh -c '\"$0\" ./core_test & "
            "until grep -q \"^0 of 2 done; one$\" output; do sleep 0.1; "
            "done; touch go; wait $!' \"$RUN\""),
        0);
}
END_TEST

// --- While the programs are built --------------------------------------------

// The build names core_test, and goes on when both its tests have started.
#define BUILD(rest)                                                            \
    "\"$RUN\" --build 'echo ./core_test >>$UNIT_BUILT; "                       \
    "until grep -qs two started; do sleep 0.02; done; " rest "' "

START_TEST(a_test_starts_when_its_program_is_ready)
{
    ck_assert_int_eq(
        run_piped(BUILD("echo ./cluster_test >>$UNIT_BUILT; sleep 0.5; "
                        "echo built >>started; echo forgeable it forges "
                        ">found") "-f found " PROGRAMS),
        0);
    expect_started("core: one\ncore: two\nbuilt\nnodes sim: script\n"
                   "nodes sim: crowd\nnodes sim: later\n" REAL_A
                   "nodes: later\n");
    char text[OUTPUT_MAX];
    await_text("output", "\n9 passed, 0 failed\n", text);
    assert_said(text, "it forges");
}
END_TEST

START_TEST(a_failed_build_has_no_result)
{
    ck_assert_int_eq(
        run_piped("HELD='core: two' " BUILD("echo an error; false") PROGRAMS),
        2);
    char text[OUTPUT_MAX];
    await_text("output", "an error\n", text);
    assert_last_line(
        text, "\nrun-tests: the build has failed, so there is no result\n");
    ck_assert_int_eq(run_piped("\"$SIM\" --build false " PROGRAMS), 2);
    await_text("output", "the build has failed", text);
}
END_TEST

START_TEST(what_is_to_do_is_told_during_the_build)
{
    struct terminal t;
    start_on_terminal(
        &t, "TO_DO='core: one' " BUILD("trap \"echo cleaned up; exit\" TERM; "
                                       "sleep 100 & wait") PROGRAMS);
    terminal_await(&t, "to do   a    core_step; ");
    terminal_await(&t, "Ctrl-C is safe");
    terminal_type(&t, "\003");
    terminal_await(&t, "cleaned up");
    ck_assert_int_eq(terminal_end(&t), 130);
    terminal_release(&t);
}
END_TEST

// --- A terminal --------------------------------------------------------------

START_TEST(a_failure_is_explained_while_tests_run)
{
    struct terminal t;
    start_on_terminal(&t, "TERM=xterm FAILS='nodes sim: crowd,core: two' "
                          "HELD='nodes: script,nodes sim: later' "
                          "\"$RUN\" -j 4 " PROGRAMS);
    terminal_await(&t, "the mistake in nodes sim: crowd");
    terminal_await(&t, "Ctrl-C is safe");
    release_held();
    terminal_await(&t, "7 passed, 2 failed (V=1 shows all)\r\n");
    ck_assert_int_eq(terminal_end(&t), 1);
    ck_assert_int_eq(count_of(t.said, "again  make test "), 1);
    terminal_release(&t);
}
END_TEST

START_TEST(a_more_basic_test_is_awaited)
{
    struct terminal t;
    start_on_terminal(&t, "FAILS='nodes sim: script,core: two' "
                          "HELD='nodes sim: script' \"$RUN\" -j 4 " PROGRAMS);
    clock_sleep_ms(1500); // longer than a short run: early.c
    release_held();
    ck_assert_int_eq(terminal_end(&t), 1);
    assert_said(t.said, "the mistake in nodes sim: script");
    assert_not_said(t.said, "the mistake in core: two");
    terminal_release(&t);
}
END_TEST

START_TEST(a_slow_basic_test_is_not_awaited)
{
    struct terminal t;
    start_on_terminal(&t, "FAILS='core: two' HELD='nodes sim: crowd' "
                          "\"$RUN\" -j 4 " PROGRAMS);
    terminal_await(&t, "the mistake in core: two");
    release_held();
    terminal_await(&t, "8 passed, 1 failed");
    ck_assert_int_eq(terminal_end(&t), 1);
    terminal_release(&t);
}
END_TEST

START_TEST(the_last_screen_has_the_most_basic_failure)
{
    struct terminal t;
    start_on_terminal(&t, "FAILS='nodes: script,core: two' "
                          "HELD='nodes: script' \"$RUN\" -j 4 " PROGRAMS);
    terminal_await(&t, "the mistake in core: two");
    release_held();
    terminal_await(&t, "the mistake in nodes: script");
    ck_assert_int_eq(terminal_end(&t), 1);
    terminal_release(&t);
}
END_TEST

START_TEST(a_crash_counts_as_a_hang_beside_one)
{
    struct terminal t;
    start_on_terminal(&t, "HANGS='nodes sim: script' "
                          "CRASHES='nodes sim: crowd,nodes sim: later' "
                          "\"$RUN\" " PROGRAMS);
    ck_assert_int_eq(terminal_end(&t), 1);
    terminal_release(&t);
    expect_started(CHEAP_A CHEAP_B "nodes: later\n");
}
END_TEST

#define HUNG                                                                   \
    "HANGS='nodes sim: script' FAILS='nodes sim: later' \"$RUN\" -a -o "       \
    "rows " PROGRAMS

START_TEST(what_has_hung_is_not_run_on_a_terminal)
{
    struct terminal t;
    start_on_terminal(&t, HUNG);
    terminal_await(&t, "\npoints  a 6 of 11, b 4.5 of 6 (capped); not final\r\n"
                       "5 passed, 2 failed, 2 not run (V=1 shows all)\r\n");
    ck_assert_int_eq(terminal_end(&t), 1);
    terminal_release(&t);
    expect_started(CHEAP_A CHEAP_B "nodes: crowd\nnodes: later\n");
    char text[OUTPUT_MAX];
    await_text("rows", "\n", text);
    ck_assert_int_eq(count_of(text, "\"finding\": \"not_run\""), 2);
    ck_assert_int_eq(count_of(text, "\"verdict\": \"pass\""), 5);

    ck_assert_int_eq(run_piped(HUNG), 1);
    await_text("output", "\n7 passed, 2 failed\n", text);
}
END_TEST

START_TEST(a_long_command_is_folded_between_words)
{
    struct terminal t;
    start_on_terminal(&t, "FAILS='nodes: script' UNIT_COMMAND='make test "
                          "VARIANT=release CC=clang' SEED=12345678901234 "
                          "\"$RUN\" " PROGRAMS);
    terminal_await(&t, "\n  again  make test VARIANT=release CC=clang "
                       "SEED=12345678901234 \\\r\n"
                       "         T='nodes: script'\r\n");
    ck_assert_int_eq(terminal_end(&t), 1);
    terminal_release(&t);
}
END_TEST

// --- Hunts -------------------------------------------------------------------

static void interrupt_hunt(const char *words, const char *when)
{
    struct terminal t;
    start_on_terminal(&t, words);
    terminal_await(&t, when);
    terminal_type(&t, "\003");
    ck_assert_int_eq(terminal_end(&t), 130);
    assert_said(t.said,
                "seed 1 fails in nodes sim: later\r\n    a stale value");
    ck_assert_int_eq(count_of(t.said, "T='nodes sim: later' SEED=1"), 1);
    terminal_release(&t);
}

START_TEST(a_hunt_prints_the_seed_before_shrinking)
{
    interrupt_hunt("\"$SIM\" --hunt -k kept -n 1 ./cluster_test-sim",
                   "Ctrl-C is safe");
}
END_TEST

START_TEST(an_interrupted_hunt_names_its_seed)
{
    interrupt_hunt("TERM=xterm \"$SIM\" --hunt -n 9 ./cluster_test-sim",
                   " seeds, 1 failed");
}
END_TEST

int main(int argc, char **argv)
{
    if (setting("ORDER_FOLDER") != NULL)
        return lab_main(argc, argv);
    const struct unit_test tests[] = {
        {"runner", "cheap and basic tests run first",
         cheap_and_basic_tests_run_first, 0},
        {"runner", "with KEEP, tests with processes run first",
         keep_needs_real_nodes, 0},
        {"runner", "what failed last time runs first, until a test fails",
         failures_go_first_until_one_fails, 0},
        {"runner", "a long test does not start last",
         a_long_test_does_not_start_last, 0},
        {"runner", "a test that is declared long starts early in a first run",
         a_declared_long_test_needs_no_earlier_run, 0},
        {"runner", "a pipe gets a line of progress while a test runs long",
         a_pipe_gets_a_line_while_a_test_runs_long, 40},
        {"runner", "a test starts when its program is ready",
         a_test_starts_when_its_program_is_ready, 0},
        {"runner", "a failed build has no result", a_failed_build_has_no_result,
         0},
        {"runner", "what is to do is told during the build",
         what_is_to_do_is_told_during_the_build, 0},
        {"runner", "a failure is explained while tests run",
         a_failure_is_explained_while_tests_run, 0},
        {"runner", "an explanation waits for more basic tests",
         a_more_basic_test_is_awaited, 0},
        {"runner", "the last screen has the most basic failure",
         the_last_screen_has_the_most_basic_failure, 0},
        {"runner", "an explanation does not wait long for them",
         a_slow_basic_test_is_not_awaited, 0},
        {"runner", "what has hung is not run again, on a terminal only",
         what_has_hung_is_not_run_on_a_terminal, 0},
        {"runner", "a crash counts as a hang in a part that has hung",
         a_crash_counts_as_a_hang_beside_one, 0},
        {"runner", "a long command is folded between words",
         a_long_command_is_folded_between_words, 0},
        {"runner", "a hunt names its seed before it shrinks the run",
         a_hunt_prints_the_seed_before_shrinking, 0},
        {"runner", "an interrupted hunt names its seed",
         an_interrupted_hunt_names_its_seed, 0},
    };
    return unit_main(argc, argv, "order", tests,
                     sizeof tests / sizeof tests[0]);
}
