// foreground.c - picks the one test that T selects, and runs a process in the
// user's terminal. gdb.c, saved.c and debug.c are the callers.
//
// T is the setting in `make gdb T='a name'`. The test programs list only the
// tests whose names contain T, so run->tests holds just the candidates. Many
// tests are listed twice: once with real processes, and once in their
// *simulated form*, the same scenario with all nodes in one process. Such a
// pair counts as one candidate.
#include "grading/harness/runner/foreground.h"

#include <signal.h>

#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/renamed.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/show.h"

enum { POLL_MS = 100 }; // how often the wait for a job looks for signals

// The matching tests of one form, real or simulated.
struct matches {
    size_t count;
    struct test *last;
};

// Returns whether `name` is the test's whole name, with or without its suite.
// An earlier name of a renamed test counts too. NULL matches every test.
static bool has_name(const struct test *test, const char *name)
{
    return name == NULL ||
           test_is_named(test->about.suite, test->about.name, name);
}

// Returns the only test that matches `name`, or NULL if there are none or
// several. A single real test decides, even if other simulated tests match too.
// Its simulated form is returned if there is one, because that run is
// repeatable.
static struct test *find_only_test(const struct run *run, const char *name)
{
    struct matches real = {};
    struct matches simulated = {};
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        if (!has_name(test, name))
            continue;
        struct matches *form =
            setting_is_simulated(test->program) ? &simulated : &real;
        form->count++;
        form->last = test;
    }
    if (real.count == 0)
        return simulated.count == 1 ? simulated.last : NULL;
    if (real.count > 1)
        return NULL;
    for (size_t i = 0; i < run->test_count; i++)
        if (has_name(run->tests[i], name) &&
            order_is_same_test(real.last, run->tests[i]))
            return run->tests[i];
    return real.last;
}

struct test *foreground_pick(const struct run *run)
{
    const char *name = setting("T");
    // A whole name wins, so T=put picks "put" even if "put twice" is listed.
    struct test *picked = name != NULL ? find_only_test(run, name) : NULL;
    if (picked == NULL)
        picked = find_only_test(run, NULL);
    if (picked != NULL)
        return picked;
    fprintf(stderr, "One test is needed, and T='%s' picks %zu:\n",
            name != NULL ? name : "", run->test_count);
    for (size_t i = 0; i < run->test_count; i++)
        fprintf(stderr, "    %s: %s (%s)\n", run->tests[i]->about.suite,
                run->tests[i]->about.name, run->tests[i]->program);
    return NULL;
}

// Waits for the job to exit. Ctrl-C is left to the job, which gets it from the
// terminal: gdb uses it to stop its program. SIGTERM and SIGHUP may reach only
// the runner, so they terminate the job.
static void await_exit(struct job *job)
{
    while (process_interrupted() != SIGTERM &&
           process_interrupted() != SIGHUP) {
        if (process_wait(job->process, clock_now_ms() + POLL_MS, &job->end) ==
            ERR_OK)
            return;
        if (job->activity != NULL)
            show_now_and_then(job->activity);
    }
    process_terminate(job->process);
    process_wait(job->process, CLOCK_NEVER, &job->end);
}

int foreground_run(struct job *job, const char *const *argv)
{
    struct process_spec spec = {.argv = argv,
                                .env = (const char *const *)job->settings,
                                .output = job->output,
                                .foreground = true};
    job->start_ms = clock_now_ms();
    job->start_err = process_spawn(&spec, &job->process);
    if (job->start_err == ERR_OK)
        await_exit(job);
    else
        fprintf(stderr, "%s cannot be started: %s\n", argv[0],
                err_text(job->start_err));
    job->took_ms = clock_now_ms() - job->start_ms;
    // Kills what the job has left running, such as the nodes after `quit`.
    char names[1]; // of the killed processes, which are not reported
    orphans_end(NULL, 0, 0, names, sizeof names);
    return job->end.exited ? job->end.code : 1;
}
