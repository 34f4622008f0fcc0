// terminal_test.c - runs the commands behind `make gdb`, `make trace` and `make
// hunt` in a terminal, on a test of lab 0 and on the sample tests ("victims")
// of grading/harness/seeds.
#include <check.h>
#include <glob.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/process.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/runner/tests/call.h"
#include "grading/harness/runner/tests/terminal.h"

enum {
    LIMIT_S = 60, // gdb reads symbols for seconds on a busy machine
};

// Returns the path build/debug/REST. Owned.
static char *built(const char *rest)
{
    char *own = process_own_path();
    *strstr(own, "/tests/grading-harness-runner/") = '\0';
    char *path = xasprintf("%s/%s", own, rest);
    free(own);
    return path;
}

// Starts run-tests on "a call is answered". `option` may be NULL.
static void start_runner_at(struct terminal *t, const char *option,
                            const char *value)
{
    char *runner = built("bin/run-tests");
    char *test = built("tests/lab0-echo/cluster_test");
    char *kept = in_tmp("failed");
    setenv("T", "lab0: a call is answered", 1);
    setenv("LAB_MACHINE_FACTOR", "1", 1);
    if (option != NULL && strcmp(option, "--gdb") == 0)
        unsetenv("LAB_TIME_SCALE");
    setenv("UNIT_FAILED", kept, 1);
    bool traces = option != NULL && strcmp(option, "--trace") == 0;
    const char *const with[] = {runner, option, value, traces ? NULL : test,
                                NULL};
    const char *const without[] = {runner, test, NULL};
    orphans_adopt(); // so that leftover processes become our children
    terminal_start(t, option != NULL ? with : without);
    free(kept);
    free(test);
    free(runner);
}

// Runs `node` in gdb up to the function `where`. Sets `folder` to the node's
// working directory.
static void run_in_gdb(struct terminal *t, const char *node, const char *where,
                       char folder[256])
{
    start_runner_at(t, "--gdb", node);
    terminal_await(t, "(gdb) ");
    terminal_type(t, "pwd\n");
    terminal_await(t, "Working directory ");
    ck_assert_int_eq(sscanf(t->said + t->seen, "%255[^\r\n]", folder), 1);
    folder[strlen(folder) - 1] = '\0'; // drops gdb's final period
    ck_assert_int_eq(access(folder, F_OK), 0);

    char *command = xasprintf("tbreak %s\n", where);
    terminal_type(t, command);
    free(command);
    terminal_await(t, "reakpoint 1 at ");
    terminal_type(t, "run\n");
    terminal_await(t, "reakpoint 1, ");
    terminal_await(t, "(gdb) ");
}

static void quit(struct terminal *t)
{
    terminal_type(t, "quit\n");
    terminal_await(t, "Quit anyway? (y or n) ");
    terminal_type(t, "y\n");
    ck_assert_int_eq(terminal_end(t), 0);
}

static void expect_no_process(struct terminal *t)
{
    pid_t pids[1];
    ck_assert_uint_eq(orphans_list(pids, 1), 0);
    terminal_release(t);
}

static void expect_nothing_left(struct terminal *t, const char *folder)
{
    ck_assert(folder == NULL || access(folder, F_OK) != 0);
    char *kept = in_tmp("failed");
    ck_assert_msg(access(kept, F_OK) != 0, "a test has failed:\n%s", t->said);
    free(kept);
    expect_no_process(t);
}

START_TEST(quit_ends_all)
{
    struct terminal t;
    char folder[256];
    run_in_gdb(&t, "s1", "echo_say", folder);
    terminal_type(&t, "\003"); // Ctrl-C must reach only gdb
    terminal_await(&t, "Quit");
    quit(&t);
    expect_nothing_left(&t, folder);
}
END_TEST

START_TEST(a_killed_gdb_ends_all)
{
    struct terminal t;
    char folder[256];
    run_in_gdb(&t, "s1", "echo_say", folder);
    terminal_type(&t, "shell kill -KILL $PPID\n");
    terminal_await(&t, "gdb has exited, so the test was stopped");
    ck_assert_int_eq(terminal_end(&t), 0);
    expect_nothing_left(&t, folder);
}
END_TEST

START_TEST(a_node_that_goes_on_passes)
{
    struct terminal t;
    char folder[256];
    run_in_gdb(&t, "s1", "echo_say", folder);
    terminal_type(&t, "continue\n");
    terminal_await(&t, "1 passed, 0 failed");
    ck_assert_int_eq(terminal_end(&t), 0);
    expect_nothing_left(&t, folder);
}
END_TEST

START_TEST(a_failure_is_reported_while_gdb_runs)
{
    struct terminal t;
    char folder[256];
    // Skips the handler, whose variables an optimized build may not have.
    run_in_gdb(&t, "s1", "*echo_say", folder);
    terminal_type(&t, "with confirm off -- return\ncontinue\n");
    terminal_await(&t, "the test has failed: the outcome of the Say of c1");
    terminal_type(&t, "\003");
    terminal_await(&t, "(gdb) ");
    quit(&t);
    expect_nothing_left(&t, folder);
}
END_TEST

START_TEST(interrupts_are_for_gdb)
{
    struct terminal t;
    char folder[256];
    run_in_gdb(&t, "", "cluster_start", folder);
    terminal_type(&t, "\003");
    terminal_await(&t, "Quit");
    quit(&t);
    expect_nothing_left(&t, NULL);
}
END_TEST

// Makes the clients call a server that does not exist.
static void spoil_clients(void)
{
    char *bin = in_tmp("bin");
    char *real = built("bin/lab0");
    ck_assert_int_eq(mkdir(bin, 0755), 0);
    char *body = xasprintf(
        "exec \"%s\" $(echo \"$*\" | sed 's/--server s1/--server s2/')\n",
        real);
    write_program("bin/lab0", body);
    setenv("LAB_BIN", bin, 1);
    free(body);
    free(real);
    free(bin);
}

START_TEST(a_failure_names_its_trace)
{
    spoil_clients();
    struct terminal t;
    start_runner_at(&t, NULL, NULL);
    terminal_await(&t, "again  make test ");
    terminal_await(&t, " T='lab0: a call is answered'");
    terminal_await(&t, "0 passed, 1 failed");
    ck_assert_int_eq(terminal_end(&t), 1);
    terminal_release(&t);
    char *trace = built("bin/trace");
    start_runner_at(&t, "--trace", trace);
    free(trace);
    terminal_await(&t, "Echo.Say");
    ck_assert_int_eq(terminal_end(&t), 0);
    expect_no_process(&t);
}
END_TEST

// Starts sim in a terminal on one victim test, with one extra option.
static void start_sim(struct terminal *t, const char *victim,
                      const char *option, const char *value)
{
    char *sim = built("bin/sim");
    char *victims = built("tests/grading-harness-seeds/seeds_test-sim");
    char *kept = in_tmp("failed");
    setenv("VICTIMS", "1", 1);
    setenv("SEED", "1", 1);
    setenv("T", victim, 1);
    // The progress line needs xterm, but gdb would print colors on it.
    const char *term =
        strcmp(option, "--gdb") == 0 ? "TERM=dumb" : "TERM=xterm";
    const char *const argv[] = {"/usr/bin/env", term,   sim,   "--hunt", "-k",
                                kept,           option, value, victims,  NULL};
    orphans_adopt();
    terminal_start(t, argv);
    free(kept);
    free(victims);
    free(sim);
}

START_TEST(a_hunt_ends_with_its_failure)
{
    struct terminal t;
    start_sim(&t, "race", "-n", "1000000");
    terminal_await(&t, "FAILED  victims sim: race, seed ");
    terminal_await(&t, "make replay FILE=");
    terminal_await(&t, " failed\r\n");
    ck_assert_int_eq(terminal_end(&t), 1);
    expect_no_process(&t);
}
END_TEST

START_TEST(interrupts_end_a_hunt)
{
    struct terminal t;
    start_sim(&t, "right", "-n", "1000000000");
    terminal_await(&t, "\033[K1000000000 seeds: about ");
    terminal_await(&t, " takes about a minute");
    terminal_await(&t, " seeds, 0 failed; about ");
    terminal_type(&t, "\003");
    terminal_await(&t, "interrupted");
    ck_assert_int_eq(terminal_end(&t), 130);
    expect_no_process(&t);
}
END_TEST

START_TEST(gdb_in_a_simulation_leaves_nothing)
{
    struct terminal t;
    start_sim(&t, "right", "--gdb", "1");
    terminal_await(&t, "with all its nodes in one process");
    terminal_await(&t, "reakpoint 1, ");
    terminal_await(&t, "(gdb) ");
    quit(&t);
    expect_no_process(&t);
    char *pattern = in_tmp("lab-*");
    glob_t left = {0};
    ck_assert_int_eq(glob(pattern, 0, NULL, &left), GLOB_NOMATCH);
    free(pattern);
}
END_TEST

START_TEST(a_node_runs_under_the_gdb_in_path)
{
    write_program("gdb", "echo \"our gdb: $*\"");
    char *path = xasprintf("%s:%s", getenv("TMPDIR"), getenv("PATH"));
    setenv("PATH", path, 1);
    free(path);
    struct terminal t;
    start_runner_at(&t, "--gdb", "s1");
    terminal_await(&t, "our gdb: -q --args ");
    terminal_end(&t);
    expect_no_process(&t);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"runner", "quit in gdb ends the test and its nodes", quit_ends_all,
         LIMIT_S},
        {"runner", "a killed gdb ends the test and its nodes",
         a_killed_gdb_ends_all, LIMIT_S},
        {"runner", "a node that goes on in gdb passes its test",
         a_node_that_goes_on_passes, LIMIT_S},
        {"runner", "a node runs under the gdb in PATH",
         a_node_runs_under_the_gdb_in_path, LIMIT_S},
        {"runner", "a failure is reported while gdb runs",
         a_failure_is_reported_while_gdb_runs, LIMIT_S},
        {"runner", "Ctrl-C reaches gdb, and does not end the test",
         interrupts_are_for_gdb, LIMIT_S},
        {"runner", "the trace of a failure shows the call",
         a_failure_names_its_trace, LIMIT_S},
        {"runner", "a hunt ends with its failure", a_hunt_ends_with_its_failure,
         LIMIT_S},
        {"runner", "a long hunt shows an estimate, and Ctrl-C ends it",
         interrupts_end_a_hunt, LIMIT_S},
        {"runner", "gdb in a simulation leaves nothing",
         gdb_in_a_simulation_leaves_nothing, LIMIT_S},
    };
    return unit_main(argc, argv, "terminal", tests,
                     sizeof tests / sizeof tests[0]);
}
