#include "grading/harness/seeds/tests/one_run.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/sim/snapshot.h"
#include "grading/harness/seeds/races.h"

struct one_run last_run;

void use_nodes(const char *name, const char *options)
{
    if (last_run.folder == NULL)
        last_run.folder = xstrdup(getenv("TMPDIR"));
    char *code =
        xasprintf("#include \"grading/harness/seeds/tests/nodes/%s.c\"", name);
    compile_node_with("node", code, options);
    free(code);
}

void simulate(void (*body)(void *function), char *function, uint64_t seed)
{
    struct graded_test test = {.part = "plain",
                               .name = function,
                               .limit_s = 30,
                               .run = body,
                               .arg = function};
    char *nodes = xasprintf("%s/nodes.out", last_run.folder);
    struct seeds s;
    struct trial t;
    victim_begin(&s, RIGHT);
    unlink(nodes); // a run appends to it
    s.test = &test;
    s.nodes = nodes;
    s.races = RACE_DETECT;
    seeds_run(&s, seed, &t, NULL, NULL);
    struct race_report races = races_report(&s, seed, false);
    last_run.noted = races.finding;
    snprintf(last_run.report, sizeof last_run.report, "%s",
             races.text != NULL ? races.text : "");
    race_report_release(&races);
    setenv("TMPDIR", last_run.folder, 1);
    read_text(nodes, last_run.output);
    snprintf(last_run.failure, sizeof last_run.failure, "%s",
             t.verdict == VERDICT_PASS ? "" : t.message);
    last_run.finding = t.finding;
    last_run.calls = s.record->calls;
    last_run.hash = s.record->hash;
    trial_release(&t);
    victim_end(&s);
    free(nodes);
}

void passes(void (*body)(void *function), char *function)
{
    simulate(body, function, 1);
    ck_assert_msg(last_run.failure[0] == '\0', "%s\n%s", last_run.failure,
                  last_run.output);
}

struct process *start_node(const char *function)
{
    char *program = xasprintf("%s/bin/node", last_run.folder);
    const char *argv[] = {program, function, NULL};
    struct process_spec spec = {.argv = argv, .folder = last_run.folder};
    struct process *p = NULL;
    ck_assert_int_eq(process_spawn(&spec, &p), ERR_OK);
    free(program);
    return p;
}

void await_success(struct process *p)
{
    struct process_end end;
    ck_assert_int_eq(process_wait(p, CLOCK_NEVER, &end), ERR_OK);
    ck_assert(end.exited && end.code == 0);
}

void one_life(void *function)
{
    await_success(start_node(function));
}

static void run_thrice(void *arg)
{
    (void)arg;
    for (int i = 0; i < 3; i++)
        sim_snapshot_run();
    _exit(42);
}

void from_a_snapshot(void *function)
{
    struct process *p = start_node(function);
    clock_sleep_ms(1);
    prctl(PR_SET_DUMPABLE, 1);
    sim_snapshot_take(run_thrice, NULL);
    await_success(p);
    sim_snapshot_leave();
}
