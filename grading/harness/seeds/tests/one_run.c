// one_run.c - runs a program from nodes/ in the simulator.
//
// libc_test.c, plain_test.c and race_test.c use this. simulate() wraps a
// *body*, a function that starts nodes and waits for them, in a test of its
// own, and runs that in a child process as the harness would run one seed. So a
// node may crash or hang without ending the calling test, which then finds the
// output and the failure in last_run.
#include "grading/harness/seeds/tests/one_run.h"

#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/sim/snapshot.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/seeds/races.h"

struct one_run last_run;

void use_nodes(const char *name, const char *options)
{
    if (last_run.folder == NULL)
        last_run.folder = xstrdup(getenv("TMPDIR"));
    // The node's source only includes that file. It is built as
    // TMPDIR/sim/node.so, which the simulator loads when start_node starts
    // TMPDIR/bin/node.
    const char *code =
        unit_text("#include \"grading/harness/seeds/tests/nodes/%s.c\"", name);
    compile_node_with("node", code, options);
}

void simulate(void (*body)(void *function), char *function, uint64_t seed)
{
    struct graded_test test = {.part = "plain",
                               .name = function,
                               .limit_s = 30,
                               .run = body,
                               .arg = function};
    char *output_path = xasprintf("%s/nodes.out", last_run.folder);
    struct seeds s;
    struct trial trial;
    victim_begin(&s, RIGHT); // default settings; the test is replaced below
    unlink(output_path);     // a run appends to it
    s.test = &test;
    s.nodes = output_path; // gets all that the run prints
    s.races = RACE_DETECT; // turns the race check on
    seeds_run(&s, seed, &trial, NULL, NULL);

    struct race_report races = races_report(&s, seed, false);
    last_run.race_finding = races.finding;
    snprintf(last_run.race_report, sizeof last_run.race_report, "%s",
             races.text != NULL ? races.text : "");
    race_report_release(&races);

    setenv("TMPDIR", last_run.folder, 1); // each run changes it
    read_text(output_path, last_run.output);
    snprintf(last_run.failure, sizeof last_run.failure, "%s",
             trial.verdict == VERDICT_PASS ? "" : trial.message);
    last_run.finding = trial.finding;
    last_run.calls = s.record->calls;
    last_run.hash = s.record->hash;
    trial_release(&trial);
    victim_end(&s);
    free(output_path);
}

void expect_pass(void (*body)(void *function), char *function)
{
    simulate(body, function, 1);
    ck_assert_msg(last_run.failure[0] == '\0', "%s\n%s", last_run.failure,
                  last_run.output);
}

struct process *start_node(const char *function)
{
    const char *program = unit_text("%s/bin/node", last_run.folder);
    const char *argv[] = {program, function, NULL};
    struct process_spec spec = {.argv = argv, .folder = last_run.folder};
    struct process *node = NULL;
    ck_assert_int_eq(process_spawn(&spec, &node), ERR_OK);
    return node;
}

void await_success(struct process *node)
{
    struct process_end end;
    ck_assert_int_eq(process_wait(node, CLOCK_NEVER, &end), ERR_OK);
    ck_assert(end.exited && end.code == 0);
}

void one_node(void *function)
{
    await_success(start_node(function));
}

// Controls the runs from the snapshot, a copy of the process's memory. Each
// sim_snapshot_run restores it, continues in from_a_snapshot, and returns at
// sim_snapshot_leave. The exit status, which SNAPSHOTS_PASSED names, shows that
// all runs have ended properly.
static void run_three_times(void *)
{
    for (int i = 0; i < 3; i++)
        sim_snapshot_run();
    _exit(42);
}

void from_a_snapshot(void *function)
{
    struct process *node = start_node(function);
    clock_sleep_ms(1);
    prctl(PR_SET_DUMPABLE, 1); // a snapshot must read /proc/self/pagemap
    sim_snapshot_take(run_three_times, NULL); // returns in each run
    await_success(node);
    sim_snapshot_leave();
}
