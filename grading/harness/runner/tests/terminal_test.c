// terminal_test.c - tests the interactive commands: `make gdb`, `make trace`
// and `make hunt`.
//
// Each test starts the runner in a pseudo-terminal (terminal.h), types what a
// user would, and waits for the expected output. Most also check that no
// process or file is left behind. gdb and the trace printer work on a real test
// of lab 0, whose server s1 has the handler echo_say.
//
// A *hunt* runs a simulated test under many seeds, until one fails. Hunts work
// on the sample tests ("victims") of grading/harness/seeds, which VICTIMS=1
// turns on: "right" always passes, and "race" fails under some seeds.
//
// The runner reads from the environment which test to run (T), where to save
// failures (UNIT_FAILED), and where the nodes' programs are (LAB_BIN).
#include <check.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/tests/call.h"
#include "grading/harness/runner/tests/terminal.h"

enum { LIMIT_S = 60 }; // gdb reads symbols for seconds on a busy machine

// The working directory of the node under gdb, or "" if there is none.
static char node_folder[256];

// Starts run-tests on lab 0's test "a call is answered", with one option and
// its value. Failures are saved in "failed".
static void start_on_lab0(const char *option, const char *value)
{
    const char *runner = build_path("bin/run-tests");
    const char *test = build_path("tests/lab0-echo/cluster_test");
    setenv("T", "lab0: a call is answered", 1);
    setenv("LAB_MACHINE_FACTOR", "1", 1);
    // Without a time scale, --gdb chooses very long timeouts of its own.
    if (strcmp(option, "--gdb") == 0)
        unsetenv("LAB_TIME_SCALE");
    setenv("UNIT_FAILED", tmp_path("failed"), 1);
    // --trace reads a saved failure, and takes no test program.
    bool traces = strcmp(option, "--trace") == 0;
    const char *const argv[] = {runner, option, value, traces ? NULL : test,
                                NULL};
    orphans_adopt(); // so that leftover processes become our children
    terminal_start(argv);
}

// Runs `node` in gdb up to a breakpoint at `where`, and sets node_folder. If
// `node` is "", gdb runs the test itself.
static void run_in_gdb(const char *node, const char *where)
{
    start_on_lab0("--gdb", node);
    terminal_await("(gdb) ");
    if (node[0] != '\0') {
        terminal_type("pwd\n");
        const char *path = terminal_await("Working directory ");
        ck_assert_int_eq(sscanf(path, "%255[^\r\n]", node_folder), 1);
        node_folder[strlen(node_folder) - 1] = '\0'; // drops gdb's final period
        ck_assert_int_eq(access(node_folder, F_OK), 0);
    }
    terminal_type(unit_text("tbreak %s\n", where));
    // This matches both "Breakpoint" and "Temporary breakpoint".
    terminal_await("reakpoint 1 at ");
    terminal_type("run\n");
    terminal_await("reakpoint 1, ");
    terminal_await("(gdb) ");
}

// Quits gdb while its program is stopped, and expects the runner to succeed.
static void quit_gdb(void)
{
    terminal_type("quit\n");
    terminal_await("Quit anyway? (y or n) ");
    terminal_type("y\n");
    terminal_expect_exit(0);
}

// Expects that the runner has left no process behind.
static void expect_no_process(void)
{
    pid_t pids[1];
    ck_assert_uint_eq(orphans_list(pids, 1), 0);
}

// Expects that no process is left, that no failure was saved, and that
// node_folder is gone.
static void expect_nothing_left(void)
{
    ck_assert_int_ne(access(node_folder, F_OK), 0);
    ck_assert_msg(access(tmp_path("failed"), F_OK) != 0,
                  "a test has failed:\n%s", terminal_output());
    expect_no_process();
}

START_TEST(quitting_gdb_ends_the_test)
{
    run_in_gdb("s1", "echo_say");
    terminal_type(CTRL_C); // Ctrl-C must reach only gdb
    terminal_await("Quit");
    quit_gdb();
    expect_nothing_left();
}
END_TEST

START_TEST(killing_gdb_ends_the_test)
{
    run_in_gdb("s1", "echo_say");
    terminal_type("shell kill -KILL $PPID\n");
    terminal_await("gdb has exited, so the test was stopped");
    terminal_expect_exit(0);
    expect_nothing_left();
}
END_TEST

START_TEST(a_continued_node_passes)
{
    run_in_gdb("s1", "echo_say");
    terminal_type("continue\n");
    terminal_await("1 passed, 0 failed");
    terminal_expect_exit(0);
    expect_nothing_left();
}
END_TEST

START_TEST(a_failure_is_reported_while_gdb_runs)
{
    // Returning from the handler's first instruction fails the call. Changing a
    // variable would too, but an optimized build may not have one.
    run_in_gdb("s1", "*echo_say");
    terminal_type("with confirm off -- return\ncontinue\n");
    terminal_await("the test has failed: the outcome of the Say of c1");
    terminal_type(CTRL_C);
    terminal_await("(gdb) ");
    quit_gdb();
    expect_nothing_left();
}
END_TEST

START_TEST(ctrl_c_reaches_only_gdb)
{
    run_in_gdb("", "cluster_start");
    terminal_type(CTRL_C);
    terminal_await("Quit");
    quit_gdb();
    expect_nothing_left();
}
END_TEST

// Makes lab 0's test fail: a wrapper around the lab's program sends the clients
// to a server that does not exist.
static void misdirect_clients(void)
{
    ck_assert_int_eq(mkdir(tmp_path("bin"), 0755), 0);
    const char *body = unit_text(
        "exec \"%s\" $(echo \"$*\" | sed 's/--server s1/--server s2/')\n",
        build_path("bin/lab0"));
    write_program("bin/lab0", body);
    setenv("LAB_BIN", tmp_path("bin"), 1);
}

START_TEST(a_failure_names_its_trace)
{
    misdirect_clients();
    start_on_lab0("-j", "1");
    terminal_await("again  make test ");
    terminal_await(" T='lab0: a call is answered'");
    terminal_await("0 passed, 1 failed");
    terminal_expect_exit(1);
    start_on_lab0("--trace", build_path("bin/trace"));
    terminal_await("Echo.Say");
    terminal_expect_exit(0);
    expect_no_process();
}
END_TEST

// Starts `sim --hunt` on one of the sample tests, with one more option.
static void start_hunt(const char *victim, const char *option,
                       const char *value)
{
    const char *sim = build_path("bin/sim");
    const char *victims =
        build_path("tests/grading-harness-seeds/seeds_test-sim");
    const char *kept = tmp_path("failed");
    setenv("VICTIMS", "1", 1);
    setenv("SEED", "1", 1);
    setenv("T", victim, 1);
    // The progress line needs xterm, but gdb would print colors on it.
    const char *term =
        strcmp(option, "--gdb") == 0 ? "TERM=dumb" : "TERM=xterm";
    const char *const argv[] = {"/usr/bin/env", term,   sim,   "--hunt", "-k",
                                kept,           option, value, victims,  NULL};
    orphans_adopt();
    terminal_start(argv);
}

START_TEST(a_hunt_ends_with_its_failure)
{
    start_hunt("race", "-n", "1000000");
    terminal_await("FAILED  victims sim: race, seed ");
    terminal_await("make replay FILE=");
    terminal_await(" failed\r\n");
    terminal_expect_exit(1);
    expect_no_process();
}
END_TEST

START_TEST(ctrl_c_ends_a_hunt)
{
    start_hunt("right", "-n", "1000000000");
    // "\033[K" erases the progress line, in whose place the estimate appears.
    terminal_await("\033[K1000000000 seeds: about ");
    terminal_await(" takes about a minute");
    terminal_await(" seeds, 0 failed; about ");
    terminal_type(CTRL_C);
    terminal_await("interrupted");
    terminal_expect_exit(130);
    expect_no_process();
}
END_TEST

START_TEST(gdb_in_a_simulation_leaves_nothing)
{
    start_hunt("right", "--gdb", "1");
    terminal_await("with all its nodes in one process");
    terminal_await("reakpoint 1, ");
    terminal_await("(gdb) ");
    quit_gdb();
    expect_no_process();
    // The harness names its temporary directories lab-XXXXXX.
    glob_t left = {};
    ck_assert_int_eq(glob(tmp_path("lab-*"), 0, NULL, &left), GLOB_NOMATCH);
}
END_TEST

// A script named gdb, first in PATH, prints the arguments that it gets.
START_TEST(a_node_runs_under_the_gdb_in_path)
{
    write_program("gdb", "echo \"our gdb: $*\"");
    char *path = xasprintf("%s:%s", getenv("TMPDIR"), getenv("PATH"));
    setenv("PATH", path, 1);
    free(path);
    start_on_lab0("--gdb", "s1");
    terminal_await("our gdb: -q --args ");
    terminal_end();
    expect_no_process();
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"runner", "quit in gdb ends the test and its nodes",
         quitting_gdb_ends_the_test, LIMIT_S},
        {"runner", "a killed gdb ends the test and its nodes",
         killing_gdb_ends_the_test, LIMIT_S},
        {"runner", "a node that is continued in gdb passes its test",
         a_continued_node_passes, LIMIT_S},
        {"runner", "a node runs under the gdb in PATH",
         a_node_runs_under_the_gdb_in_path, LIMIT_S},
        {"runner", "a failure is reported while gdb runs",
         a_failure_is_reported_while_gdb_runs, LIMIT_S},
        {"runner", "Ctrl-C reaches gdb, and does not end the test",
         ctrl_c_reaches_only_gdb, LIMIT_S},
        {"runner", "the trace of a failure shows the call",
         a_failure_names_its_trace, LIMIT_S},
        {"runner", "a hunt ends with its failure", a_hunt_ends_with_its_failure,
         LIMIT_S},
        {"runner", "a long hunt shows an estimate, and Ctrl-C ends it",
         ctrl_c_ends_a_hunt, LIMIT_S},
        {"runner", "gdb in a simulation leaves nothing",
         gdb_in_a_simulation_leaves_nothing, LIMIT_S},
    };
    return unit_main(argc, argv, "terminal", tests,
                     sizeof tests / sizeof tests[0]);
}
