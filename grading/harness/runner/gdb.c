// gdb.c - starts a test under gdb, and tells the user what to expect there.
//
//     make gdb T='lost reply' NODE=s1
//
// For this command, the runner calls gdb_test, at the end of this file, with
// the node "s1". Without NODE, `node` is "". There are three kinds of tests:
//
//   - A simulated test has all its nodes in one process, which gdb runs.
//   - A search scenario is a simulated test that tries all combinations of a
//     few faults. The search runs first, and gdb gets the run that fails.
//   - Any other test runs in real time, with very long timeouts. gdb runs the
//     test program, or the test program starts the one node under gdb.
//
// A test program takes its instructions from environment variables. So each
// case builds a `struct job`, which describes one process of the program, adds
// variables with job_set, and starts it on the terminal with foreground_run.
#include "grading/harness/runner/gdb.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/folder.h"
#include "grading/harness/check/again.h"
#include "grading/harness/check/kept.h"
#include "grading/harness/check/program_kind.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/foreground.h"
#include "grading/harness/runner/judge.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/show.h"

enum {
    // Stretches the timeouts of a test with processes, so that the other nodes
    // do not give up on one that is stopped. LAB_TIME_SCALE overrides it.
    GDB_TIME_SCALE = 1000,
    GDB_ARGS_MAX = 16, // including the final NULL
    EXIT_USAGE = 2,    // there is no such test or node
};

// --- In the simulation -------------------------------------------------------

// Returns whether the test has this node. Only the test program knows, so it is
// started with SIM_GDB_CHECK just to check. It prints the valid names if `node`
// is not one.
static bool has_node(struct job *job, const char *node)
{
    if (node[0] == '\0')
        return true;
    setenv("SIM_GDB_CHECK", "1", 1);
    int status = foreground_run(job, (const char *const[]){job->program, NULL});
    unsetenv("SIM_GDB_CHECK");
    process_free(job->process);
    job->process = NULL; // the job runs again, under gdb
    return status == 0;
}

static void explain_simulation(const char *node, bool stops_at_call)
{
    if (node[0] != '\0')
        printf("Breakpoints in the lab's code stop only in %s (clerks that "
               "start together are\none node); gdb has no symbols of other "
               "nodes. Breakpoints in common/rpc and\ncommon/runtime stop in "
               "every node.\n",
               node);
    else
        printf("Breakpoints stop in every node, and the nodes share their "
               "global variables.\nNODE=s1 stops only in s1, and gives each "
               "node its own.\n");
    printf("Type `break FUNCTION`, then `%s`; `quit` ends the test.\n",
           stops_at_call ? "continue" : "run");
    fflush(stdout);
}

// Runs the job of a simulated test under gdb. Frees the job, and returns the
// exit status.
//
// The simulator counts the nodes' calls of the runtime (common/runtime), so a
// number identifies a moment of the run. `call` is such a number, as text, and
// gdb runs the test up to there. If it is NULL, gdb waits for the user's `run`.
static int debug_simulation(struct job *job, const char *call, const char *node)
{
    // SIM_STOP=N calls the function sim_reached at call N. It also keeps the
    // test from forking, so it is always set.
    job_set(job, xasprintf("SIM_STOP=%s", call != NULL ? call : "1"));
    // The nodes load their code from its file, where gdb finds the symbols, and
    // so share it. With a `node`, each gets its own file (cluster/in_gdb.c).
    job_set(job, xstrdup("SIM_ONE_COPY=1"));
    // SIM_GDB names the one node to debug, or is "" for all nodes.
    job_set(job, xasprintf("SIM_GDB=%s", node));
    const char *argv[GDB_ARGS_MAX] = {"/usr/bin/env", "gdb", "-q"};
    size_t count = 3;
    argv[count++] = "-ex=set breakpoint pending on"; // nodes are loaded later
    if (call != NULL) {
        argv[count++] = "-ex=break sim_reached";
        argv[count++] = "-ex=with print frame-info short-location -- run";
        argv[count++] = "-ex=up 3"; // out of the simulator's own frames
    }
    argv[count] = job->program;
    bool can_start = has_node(job, node);
    if (can_start) {
        explain_simulation(node, call != NULL);
        foreground_run(job, argv);
    }
    job_free(job);
    return can_start ? 0 : EXIT_USAGE;
}

int gdb_replay(struct run *run, const char *program, const char *trace,
               const char *call, const char *node)
{
    struct job *job = job_new(run, program, NULL);
    job_set(job, xasprintf("SIM_REPLAY=%s", trace));
    return debug_simulation(job, call, node);
}

int gdb_seed(struct run *run, struct test *test, const char *call,
             const char *node)
{
    struct job *job = job_new(run, test->program, test);
    // SIM_RUN is "TEST-INDEX FIRST-SEED STEP COUNT", here for a single seed.
    job_set(job, xasprintf("SIM_RUN=%zu %" PRIu64 " 1 1", test->about.index,
                           run->seed));
    printf("%s: %s, with all its nodes in one process\n", test->about.suite,
           test->about.name);
    return debug_simulation(job, call, node);
}

// Debugs a search scenario. It usually fails only under the faults that its
// search finds, whatever the seed. So the search runs first and saves the
// failing run in a temporary directory, for gdb to replay.
static int debug_scenario(struct run *run, struct test *test, const char *node)
{
    const struct listing *about = &test->about;
    struct job *job = job_new(run, test->program, test);
    char *saved_runs = xasprintf("%s/violation", run->tmp.path);
    // T selects the scenario. SIM_SEARCH has the most faults in a run and the
    // number of processes, and SIM_KEPT says where to save a failing run.
    job_set(job, xasprintf("T=%s: %s", about->suite, about->name));
    job_set(job, xasprintf("SIM_SEARCH=%d %d", about->faults, run->parallel));
    job_set(job, xasprintf("SIM_KEPT=%s", saved_runs));
    job->output = xstrdup("/dev/null"); // its report names temporary files
    printf("searching for a run that fails\n");
    foreground_run(job, (const char *const[]){test->program, NULL});
    job_free(job);

    // The search has left run.trace in the test's directory if a run failed.
    char *directory = kept_place(saved_runs, about->suite, about->name);
    char *trace = xasprintf("%s/run.trace", directory);
    int status = 0;
    if (process_interrupted() != 0) {
        status = 128 + process_interrupted();
    } else if (access(trace, F_OK) == 0) {
        printf("%s: %s, in the run that fails\n", about->suite, about->name);
        status = gdb_replay(run, test->program, trace, NULL, node);
    } else {
        printf("no run fails, so SEED chooses the faults\n");
        status = gdb_seed(run, test, NULL, node);
    }
    free(trace);
    free(directory);
    free(saved_runs);
    return status;
}

// --- With processes ----------------------------------------------------------

// Warns of the stretched timeouts, and prints the command that debugs the
// simulated form of the test instead.
static void explain_time_scale(const struct run *run, const struct test *test,
                               const char *node, double scale)
{
    printf("Timers and the test's waits take %g times as long, so that the "
           "other nodes wait\nfor you.",
           scale);
    if (scale == GDB_TIME_SCALE)
        printf(" So the test may need many minutes to reach your breakpoint.\n"
               "LAB_TIME_SCALE=1 avoids that, but the test may fail while you "
               "look.");
    // again_gdb_in builds its command from a failure report (struct block), so
    // this makes one up for the simulated form, whose suite is "SUITE sim".
    char *suite = xasprintf("%s sim", test->about.suite);
    struct block simulated = {
        .suite = suite,
        .test = &(struct graded_test){.name = test->about.name},
        .program = test->program,
        .seed = run->seed,
        .is_open = test->about.is_open,
    };
    char *command = again_gdb_in(&simulated, node);
    printf("\nThe simulation has neither problem:\n    %s\n", command);
    free(command);
    free(suite);
}

// Returns a job that runs the test once (UNIT_RUN), with `node` under gdb
// (UNIT_GDB), and writes its result to a file (UNIT_RESULT). The Check library
// normally forks for each test, which would hide the test from gdb, so CK_FORK
// turns that off.
static struct job *new_unforked_job(struct run *run, struct test *test,
                                    const char *node, double scale)
{
    struct job *job = job_new(run, test->program, test);
    job->repetition = 1;
    job->seed = run->seed;
    job_set(job, xasprintf("UNIT_RUN=%zu", test->about.index));
    job_set(job, xasprintf("SEED=%" PRIu64, job->seed));
    job_set(job, xasprintf("UNIT_GDB=%s", node));
    job_set(job, xasprintf("UNIT_RESULT=%s", job->result));
    job_set(job, xstrdup("CK_FORK=no"));
    job_set(job, xasprintf("LAB_TIME_SCALE=%g", scale));
    job_set(job, xstrdup("LAB_MACHINE_FACTOR=1"));
    job_set(job, xstrdup("UNIT_KEEP="));
    // UNIT_FAILED says where to save a failure. The path must be absolute,
    // because the test changes its directory.
    if (setting("UNIT_FAILED") != NULL) {
        char *kept = folder_absolute(NULL, setting("UNIT_FAILED"));
        job_set(job, xasprintf("UNIT_FAILED=%s", kept));
        free(kept);
    }
    return job;
}

// Debugs a test that is not simulated. If the test runs to its end, its result
// is printed as usual. Returns the exit status.
static int debug_processes(struct run *run, struct test *test, const char *node)
{
    const char *const in_gdb[] = {"/usr/bin/env", "gdb",         "-q",
                                  "--args",       test->program, NULL};
    const char *const plain[] = {test->program, NULL};
    bool in_node = node[0] != '\0'; // then the test program starts gdb
    double scale = setting_number("LAB_TIME_SCALE", GDB_TIME_SCALE);
    printf("%s: %s, with %s under gdb\n", test->about.suite, test->about.name,
           in_node ? node : "the test itself");
    if (setting_has_nodes(test->program) && !in_node)
        printf("Your code runs in other processes: to stop there, add "
               "NODE=s1 or the like.\n");
    if (setting_has_nodes(test->program) && scale > 1)
        explain_time_scale(run, test, node, scale);
    printf("Type `break FUNCTION`, then `run`; `quit` ends the test.\n");
    fflush(stdout);

    struct job *job = new_unforked_job(run, test, node, scale);
    int status = foreground_run(job, in_node ? plain : in_gdb);
    // There is no result if the user quit gdb, or the test has no such node.
    bool has_no_result =
        (status == 0 || status == EXIT_USAGE) && access(job->result, F_OK) != 0;
    if (!has_no_result) {
        // judge_test reads the result, and expects the name of an output file.
        // None exists, since the test has printed to the terminal.
        job->output = xasprintf("%s.out", job->result);
        if (judge_test(run, job))
            show_test(run, job->test);
        show_sum(run);
        status = run->failed > 0;
    }
    job_free(job);
    return status;
}

int gdb_test(struct run *run, const char *node)
{
    struct test *test = foreground_pick(run);
    if (test == NULL)
        return EXIT_USAGE;
    struct program_kind kind = program_kind_of(test->program);
    // A program NAME_plot-sim, as for `make throughput`, simulates nodes too.
    bool has_nodes =
        kind.tests == PROGRAM_CLUSTER || kind.tests == PROGRAM_PLOT;
    // Only in a lab does a program's name show whether it has nodes. The
    // harness's own tests start nodes from programs of any name.
    if (node[0] != '\0' && !has_nodes && kind.is_of_lab) {
        fprintf(stderr,
                "NODE=%s: '%s: %s' has no nodes; without NODE, gdb runs the "
                "test itself\n",
                node, test->about.suite, test->about.name);
        return EXIT_USAGE;
    }
    if (!has_nodes || !kind.is_simulated)
        return debug_processes(run, test, node);
    if (test->about.faults > 0) // only a search scenario has this limit
        return debug_scenario(run, test, node);
    return gdb_seed(run, test, NULL, node);
}
