#include "grading/harness/runner/foreground.h"

#include <signal.h>

#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/renamed.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/show.h"

struct matches {
    size_t count;
    struct test *last;
};

// `name` is a whole name, or NULL for any test.
static bool is_meant(const struct test *test, const char *name)
{
    return name == NULL ||
           test_is_named(test->about.suite, test->about.name, name);
}

static struct test *pick(const struct run *run, const char *name)
{
    struct matches real = {0};
    struct matches simulated = {0};
    for (size_t i = 0; i < run->test_count; i++) {
        struct test *test = run->tests[i];
        if (!is_meant(test, name))
            continue;
        struct matches *world =
            setting_is_simulated(test->program) ? &simulated : &real;
        world->count++;
        world->last = test;
    }
    if (real.count == 0)
        return simulated.count == 1 ? simulated.last : NULL;
    if (real.count > 1)
        return NULL;
    for (size_t i = 0; i < run->test_count; i++)
        if (is_meant(run->tests[i], name) &&
            tests_are_twins(real.last, run->tests[i]))
            return run->tests[i];
    return real.last;
}

struct test *foreground_pick(const struct run *run)
{
    const char *name = setting("T");
    struct test *one = name != NULL ? pick(run, name) : NULL;
    if (one == NULL)
        one = pick(run, NULL);
    if (one != NULL)
        return one;
    fprintf(stderr, "One test is needed, and T='%s' picks %zu:\n",
            name != NULL ? name : "", run->test_count);
    for (size_t i = 0; i < run->test_count; i++)
        fprintf(stderr, "    %s: %s (%s)\n", run->tests[i]->about.suite,
                run->tests[i]->about.name, run->tests[i]->program);
    return NULL;
}

// The terminal sends its signals to the job too, but SIGTERM and SIGHUP may
// reach us alone.
static void await_end(struct job *job)
{
    enum { POLL_MS = 100 };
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
        await_end(job);
    else
        fprintf(stderr, "%s cannot be started: %s\n", argv[0],
                err_text(job->start_err));
    job->took_ms = clock_now_ms() - job->start_ms;
    char names[1];
    orphans_end(NULL, 0, 0, names, sizeof names);
    return job->end.exited ? job->end.code : 1;
}
