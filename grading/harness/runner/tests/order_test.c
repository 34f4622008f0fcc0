// order_test.c - tests the order in which the runner starts tests (order.h),
// and when it shows a failure on a terminal (early.h).
//
// Each test runs the real runner, "$RUN", on the PROGRAMS of a fake lab
// (fake_lab.h). That lab has nine tests, with titles such as "core: one":
//
//   suite      kind                      part a         part b
//   core       unit tests, 1 point       one            two
//   nodes sim  simulated                 script, crowd  later
//   program    real time                 typed
//   nodes      real time, 5 points       script, crowd  later
//
// A test is more *basic* than another if it is in an earlier part, or else
// higher in this table. A terminal gets only the most basic failure.
//
// The fake tests pass, unless a variable lists their titles:
//
//     FAILS='core: two'   fails with the message "the mistake in core: two"
//     HELD='core: two'    keeps running until fake_lab_release_held
//
// HANGS, CRASHES and TO_DO similarly give a timeout, a crash and an unwritten
// function. fake_lab_expect runs a command to its end, with its output in the
// file "output". fake_lab_start instead starts it on a terminal.
#include <check.h>

#include "common/runtime/clock.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/tests/call.h"
#include "grading/harness/runner/tests/fake_lab.h"

// Expects that exactly these tests started in the latest run, in this order.
// Each fake test appends its title to the file "started".
static void expect_started(const char *titles)
{
    ck_assert_str_eq(fake_lab_await("started", "\n"), titles);
}

// --- The order ---------------------------------------------------------------

// The usual order: the unit and simulated ("cheap") tests of parts a and b, and
// then the real-time tests of part a. Only "nodes: later" follows these.
#define CHEAP_A "core: one\nnodes sim: script\nnodes sim: crowd\n"
#define CHEAP_B "core: two\nnodes sim: later\n"
#define REAL_A "program: typed\nnodes: script\nnodes: crowd\n"

START_TEST(cheap_and_basic_tests_run_first)
{
    fake_lab_expect("\"$RUN\" " PROGRAMS, 0);
    expect_started(CHEAP_A CHEAP_B REAL_A "nodes: later\n");
}
END_TEST

// KEEP=1 leaves the processes of the first failed test running, for debugging.
// A simulation has none, so it must not be the first to fail.
START_TEST(with_keep_real_nodes_run_first)
{
    fake_lab_expect("KEEP=1 T=script \"$RUN\" " PROGRAMS, 0);
    expect_started("nodes: script\nnodes sim: script\n");
}
END_TEST

// With `-l last`, the runner remembers failed tests in the file "last". So the
// second run begins with "nodes sim: later". That test fails again, after which
// the other failed test, "nodes: later", keeps its usual place.
START_TEST(failures_go_first_until_one_fails)
{
    const char *failing =
        "FAILS='nodes sim: later,nodes: later' \"$RUN\" -l last " PROGRAMS;
    fake_lab_expect(failing, 1);
    fake_lab_expect(failing, 1);
    expect_started("nodes sim: later\n" CHEAP_A "core: two\n" REAL_A
                   "nodes: later\n");

    // Now only the first of the two runs, and passes. The runner must still
    // remember the second, and start it first in the next full run.
    fake_lab_expect("T='sim: later' \"$RUN\" -l last " PROGRAMS, 0);
    fake_lab_expect("\"$RUN\" -l last " PROGRAMS, 0);
    expect_started("nodes: later\n" CHEAP_A CHEAP_B REAL_A);
}
END_TEST

// Expects "nodes: later" to start ahead of its turn, with `variable` set. In
// the usual order it never would, because two held tests fill both job slots.
static void expect_later_to_start(const char *variable)
{
    fake_lab_start(unit_text("%s LAB_TIME_SCALE=1 "
                             "HELD='nodes: script,nodes: crowd' "
                             "\"$RUN\" -j 2 -e times ./cluster_test",
                             variable));
    fake_lab_await("started", "nodes: later");
    fake_lab_release_held();
    terminal_expect_exit(0);
}

START_TEST(a_long_test_does_not_start_last)
{
    // `-e times` reads how long each test took before. A line has a time scale,
    // the seconds, and a title, so "nodes: later" is by far the longest.
    append_line(tmp_path("times"),
                "1 1 nodes: script\n1 1 nodes: crowd\n1 9 nodes: later");
    expect_later_to_start("");
}
END_TEST

START_TEST(a_declared_long_test_needs_no_earlier_run)
{
    expect_later_to_start("LATER_IS_LONG=1");
}
END_TEST

// The shell releases the held test, by creating "go", only after the progress
// line has appeared. That takes 20 seconds.
START_TEST(a_pipe_gets_a_line_while_a_test_runs_long)
{
    fake_lab_expect(
        "LAB_TIME_SCALE=9 HELD='core: one' sh -c '\"$0\" ./core_test & "
        "until grep -q \"^0 of 2 done; one$\" output; do sleep 0.1; "
        "done; touch go; wait $!' \"$RUN\"",
        0);
}
END_TEST

// --- While the programs are built --------------------------------------------

// Runs the runner with a fake build. A build reports each finished program in
// the file $UNIT_BUILT. This one reports core_test, waits until both of its
// tests have started, and then runs the shell commands `rest`.
#define RUN_WITH_BUILD(rest)                                                   \
    "\"$RUN\" --build 'echo ./core_test >>$UNIT_BUILT; "                       \
    "until grep -qs two started; do sleep 0.02; done; " rest "' "

// The build also reports cluster_test early, but real-time tests must wait for
// its end, which it marks with "built". Only then does it write its complaints
// about the code to the file "found" (-f), and the runner must still show them.
START_TEST(a_test_starts_when_its_program_is_ready)
{
    fake_lab_expect(
        RUN_WITH_BUILD("echo ./cluster_test >>$UNIT_BUILT; sleep 0.5; "
                       "echo built >>started; echo forgeable it forges "
                       ">found") "-f found " PROGRAMS,
        0);
    expect_started("core: one\ncore: two\nbuilt\nnodes sim: script\n"
                   "nodes sim: crowd\nnodes sim: later\n" REAL_A
                   "nodes: later\n");
    assert_said(fake_lab_await("output", "\n9 passed, 0 failed\n"),
                "it forges");
}
END_TEST

START_TEST(a_failed_build_has_no_result)
{
    fake_lab_expect(
        "HELD='core: two' " RUN_WITH_BUILD("echo an error; false") PROGRAMS, 2);
    assert_last_line(
        fake_lab_await("output", "an error\n"),
        "\nrun-tests: the build has failed, so there is no result\n");
    fake_lab_expect("\"$SIM\" --build false " PROGRAMS, 2);
    fake_lab_await("output", "the build has failed");
}
END_TEST

// The build never ends on its own. Ctrl-C must give it the chance to clean up.
START_TEST(unwritten_code_is_named_during_the_build)
{
    fake_lab_start("TO_DO='core: one' " RUN_WITH_BUILD(
        "trap \"echo cleaned up; exit\" TERM; "
        "sleep 100 & wait") PROGRAMS);
    terminal_await("to do   a    core_step; ");
    terminal_await("Ctrl-C is safe");
    terminal_type(CTRL_C);
    terminal_await("cleaned up");
    terminal_expect_exit(130);
}
END_TEST

// --- A terminal --------------------------------------------------------------

// Two held tests keep the run going, so the explanation must come before its
// end. The summary must not explain the failure again: the command that
// reproduces it appears only once.
START_TEST(a_failure_is_explained_while_tests_run)
{
    fake_lab_start("TERM=xterm FAILS='nodes sim: crowd,core: two' "
                   "HELD='nodes: script,nodes sim: later' "
                   "\"$RUN\" -j 4 " PROGRAMS);
    terminal_await("the mistake in nodes sim: crowd");
    terminal_await("Ctrl-C is safe");
    fake_lab_release_held();
    terminal_await("7 passed, 2 failed (V=1 shows all)\r\n");
    terminal_expect_exit(1);
    ck_assert_int_eq(count_of(terminal_output(), "again  make test "), 1);
}
END_TEST

// With V=1, a test and its simulated form may run at the same time.
START_TEST(the_progress_line_names_a_test_once)
{
    fake_lab_start("TERM=xterm V=1 HELD='nodes: script,nodes sim: script' "
                   "\"$RUN\" -j 4 ./cluster_test ./cluster_test-sim");
    terminal_await("4 of 6 done; script");
    fake_lab_release_held();
    terminal_expect_exit(0);
    assert_not_said(terminal_output(), "script, script");
}
END_TEST

// "core: two" of part b fails at once, while a test of part a is still held.
// The runner must wait for that test, and show its failure instead.
START_TEST(a_more_basic_test_is_awaited)
{
    fake_lab_start("FAILS='nodes sim: script,core: two' "
                   "HELD='nodes sim: script' \"$RUN\" -j 4 " PROGRAMS);
    clock_sleep_ms(1500); // early.c prints nothing in the first second
    fake_lab_release_held();
    terminal_expect_exit(1);
    assert_said(terminal_output(), "the mistake in nodes sim: script");
    assert_not_said(terminal_output(), "the mistake in core: two");
}
END_TEST

// That wait has a limit. Here the test of part a is released only after the
// failure in part b has been shown.
START_TEST(a_slow_basic_test_is_not_awaited)
{
    fake_lab_start("FAILS='core: two' HELD='nodes sim: crowd' "
                   "\"$RUN\" -j 4 " PROGRAMS);
    terminal_await("the mistake in core: two");
    fake_lab_release_held();
    terminal_await("8 passed, 1 failed");
    terminal_expect_exit(1);
}
END_TEST

// A random test's failure has no such limit, while a scripted test still runs.
START_TEST(a_scripted_test_is_awaited)
{
    fake_lab_start("FAILS='nodes sim: script,nodes sim: crowd' "
                   "HELD='nodes sim: script' \"$RUN\" -j 4 " PROGRAMS);
    clock_sleep_ms(5000); // longer than early.c waits for other tests
    fake_lab_release_held();
    terminal_expect_exit(1);
    assert_said(terminal_output(), "the mistake in nodes sim: script");
    assert_not_said(terminal_output(), "the mistake in nodes sim: crowd");
}
END_TEST

// "script" has not declared that it is random. It then counts as much as
// "crowd", whose crash is the better explanation.
START_TEST(a_test_that_draws_is_not_scripted)
{
    fake_lab_start("DRAWS='nodes sim: script' FAILS='nodes sim: script' "
                   "CRASHES='nodes sim: crowd' \"$RUN\" ./cluster_test-sim");
    terminal_expect_exit(1);
    assert_said(terminal_output(), "T='nodes sim: crowd'");
}
END_TEST

// The failure in part b is shown early. A more basic test fails afterward, so
// the runner must explain that one too.
START_TEST(the_last_screen_has_the_most_basic_failure)
{
    fake_lab_start("FAILS='nodes: script,core: two' "
                   "HELD='nodes: script' \"$RUN\" -j 4 " PROGRAMS);
    terminal_await("the mistake in core: two");
    fake_lab_release_held();
    terminal_await("the mistake in nodes: script");
    terminal_expect_exit(1);
}
END_TEST

// A simulated test hangs in part a, and another fails in part b. The option -a
// shows points, and -o writes a line of JSON for each test.
//
// On a terminal, the runner then leaves out "nodes: script" (S2 of skips.h),
// "program: typed" and both forms of "crowd" (S3), so part a gets 1 of 11. The
// failure in part b would cost the 5 points of "nodes: later". That would take
// the part below its cap of 75 %, so the part gets the cap instead, 4.5 of 6.
#define RUN_WITH_HANG                                                          \
    "HANGS='nodes sim: script' FAILS='nodes sim: later' \"$RUN\" -a -o "       \
    "rows " PROGRAMS

START_TEST(a_terminal_skips_tests_that_would_stall)
{
    fake_lab_start(RUN_WITH_HANG);
    terminal_await("\npoints  a 1 of 11, b 4.5 of 6 (capped); not final\r\n"
                   "3 passed, 2 failed, 4 not run (likely to stall; V=1 runs "
                   "all)\r\n");
    terminal_expect_exit(1);
    expect_started("core: one\nnodes sim: script\n" CHEAP_B "nodes: later\n");
    const char *rows = fake_lab_await("rows", "\n");
    ck_assert_int_eq(count_of(rows, "\"finding\": \"not_run\""), 4);
    ck_assert_int_eq(count_of(rows, "\"verdict\": \"pass\""), 3);

    // In a pipe, nothing is skipped.
    fake_lab_expect(RUN_WITH_HANG, 1);
    fake_lab_await("output", "\n7 passed, 2 failed\n");
}
END_TEST

// "nodes: script" is graded, and its own simulated form has passed.
START_TEST(a_crash_counts_as_a_stall)
{
    fake_lab_start("CRASHES='nodes sim: crowd' \"$RUN\" " PROGRAMS);
    terminal_expect_exit(1);
    expect_started(CHEAP_A CHEAP_B "nodes: script\nnodes: later\n");
}
END_TEST

// With more copies of the unit tests, only one in five tests of part a fails.
START_TEST(a_rare_stall_spares_only_its_own_test)
{
    fake_lab_start("CRASHES='nodes sim: crowd' \"$RUN\" "
                   "./core_test ./core_test " PROGRAMS);
    terminal_await("11 passed, 1 failed, 1 not run");
    terminal_expect_exit(1);
}
END_TEST

// "nodes: script" would need the same function (S1).
START_TEST(unwritten_code_is_not_tried_again_in_real_time)
{
    fake_lab_start("TO_DO='nodes sim: script' \"$RUN\" -a " PROGRAMS);
    terminal_await("core_step (2 tests)");
    terminal_await("6 of 11\r\n");
    terminal_await("7 passed, 0 failed, 2 to do\r\n");
    terminal_expect_exit(1);
    expect_started(CHEAP_A CHEAP_B
                   "program: typed\nnodes: crowd\nnodes: later\n");
}
END_TEST

// Both forms of "later" would run last, one at a time (S3).
START_TEST(no_limit_is_measured_after_a_stall)
{
    fake_lab_start("LATER_IS_LIMIT=1 EXPIRES='core: two' \"$RUN\" " PROGRAMS);
    terminal_expect_exit(1);
    assert_not_said(fake_lab_await("started", "\n"), "nodes: later");
}
END_TEST

// "core: one" is never released (S4).
START_TEST(a_blocked_unit_test_is_stopped_after_another)
{
    fake_lab_start("EXPIRES='core: two' HELD='core: one' "
                   "\"$RUN\" -j 2 ./core_test");
    terminal_await("the mistake in core: two");
    terminal_await("0 passed, 1 failed, 1 not run");
    terminal_expect_exit(1);
}
END_TEST

START_TEST(a_long_command_is_folded_between_words)
{
    fake_lab_start("FAILS='nodes: script' UNIT_COMMAND='make test "
                   "VARIANT=release CC=gcc17' SEED=12345678901234 "
                   "\"$RUN\" " PROGRAMS);
    terminal_await("\n  again  make test VARIANT=release CC=gcc17 "
                   "SEED=12345678901234 \\\r\n"
                   "         T='nodes: script'\r\n");
    terminal_expect_exit(1);
}
END_TEST

// --- Hunts -------------------------------------------------------------------

// Starts a *hunt*: "$SIM" runs seeds until one fails, and then reduces that run
// to the faults that it needs. In the fake lab, seed 1 fails and everything
// else runs forever. Types Ctrl-C once `when` is printed, and expects the seed
// to be named exactly once.
static void interrupt_hunt(const char *command, const char *when)
{
    fake_lab_start(command);
    terminal_await(when);
    terminal_type(CTRL_C);
    terminal_expect_exit(130);
    assert_said(terminal_output(),
                "seed 1 fails in nodes sim: later\r\n    a stale value");
    ck_assert_int_eq(count_of(terminal_output(), "T='nodes sim: later' SEED=1"),
                     1);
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
    if (setting("FAKE_LAB") != NULL)
        return fake_lab_main(argc, argv);
    const struct unit_test tests[] = {
        {"runner", "cheap and basic tests run first",
         cheap_and_basic_tests_run_first, 0},
        {"runner", "with KEEP, tests with processes run first",
         with_keep_real_nodes_run_first, 0},
        {"runner", "tests that failed last time run first, until one fails",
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
        {"runner", "an unwritten function is named during the build",
         unwritten_code_is_named_during_the_build, 0},
        {"runner", "a failure is explained while tests run",
         a_failure_is_explained_while_tests_run, 0},
        {"runner", "the progress line names a test once",
         the_progress_line_names_a_test_once, 0},
        {"runner", "an explanation waits for more basic tests",
         a_more_basic_test_is_awaited, 0},
        {"runner", "the last screen has the most basic failure",
         the_last_screen_has_the_most_basic_failure, 0},
        {"runner", "an explanation does not wait for a slow basic test",
         a_slow_basic_test_is_not_awaited, 0},
        {"runner", "a random test's failure waits for the scripted tests",
         a_scripted_test_is_awaited, 0},
        {"runner",
         "a test that draws random numbers does not count as scripted",
         a_test_that_draws_is_not_scripted, 0},
        {"runner", "only a terminal leaves out tests that would stall",
         a_terminal_skips_tests_that_would_stall, 0},
        {"runner", "a crash counts as a stall", a_crash_counts_as_a_stall, 0},
        {"runner", "a rare stall leaves out only its own test",
         a_rare_stall_spares_only_its_own_test, 0},
        {"runner", "an unwritten function is not tried again in real time",
         unwritten_code_is_not_tried_again_in_real_time, 0},
        {"runner", "no limit is measured after a stall",
         no_limit_is_measured_after_a_stall, 0},
        {"runner", "a blocked unit test is stopped after another has expired",
         a_blocked_unit_test_is_stopped_after_another, 0},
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
