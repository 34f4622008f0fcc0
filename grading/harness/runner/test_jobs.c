#include "grading/harness/runner/test_jobs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/runner/estimate.h"
#include "grading/harness/runner/idle.h"
#include "grading/harness/runner/judge.h"
#include "grading/harness/runner/last_failures.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/points.h"
#include "grading/harness/runner/pool.h"
#include "grading/harness/runner/show.h"

static struct job *new_job(struct run *run, const char *program,
                           struct test *test, uint64_t seed)
{
    struct job *job = job_new(run, program, test);
    job->seed = seed;
    job->output = xasprintf("%s.out", job->result);
    job_set(job, xasprintf("UNIT_RESULT=%s", job->result));
    job_set(job, xasprintf("UNIT_KEEP=%s", run->keep ? "1" : ""));
    job_set(job, xasprintf("SEED=%" PRIu64, seed));
    job_set(job, xasprintf("LAB_TIME_SCALE=%g", run->time_scale));
    job_set(job, xasprintf("LAB_MACHINE_FACTOR=%g", run->machine_factor));
    return job;
}

// Asks the next program for its tests.
static struct job *next_program(struct run *run)
{
    if (run->stop || run->asked == run->program_count - run->build.unready)
        return NULL;
    struct job *job =
        new_job(run, run->programs[run->asked++], NULL, run->seed);
    job->list = xasprintf("%s.list", job->result);
    job_set(job, xasprintf("UNIT_LIST=%s", job->list));
    return job;
}

static bool is_known_to_loop(const struct run *run, const char *part)
{
    int loops = 0;
    for (size_t i = 0; i < run->test_count; i++)
        loops += run->tests[i]->has_looped && test_is_graded(run->tests[i]) &&
                 test_is_in_part(run->tests[i], part);
    return loops >= RULE_LOOPS_KNOWN;
}

struct job *test_job_new(struct run *run, struct test *test, int repetition,
                         uint64_t seed)
{
    struct job *job = new_job(run, test->program, test, seed);
    job->repetition = repetition;
    job_set(job, xasprintf("UNIT_LIST="));
    job_set(job, xasprintf("UNIT_RUN=%zu", test->about.index));
    job_set(job, xasprintf("UNIT_REPETITION=%d", repetition));
    job_set(job, show_screen_setting(run, job->output));
    job_set(job, xasprintf("UNIT_UNDER=%s", run->under_count > 0 ? "1" : ""));
    if (test->world == TEST_SIMULATED && run->sanitized == NULL)
        checks_set_race_options(run, job);
    if (is_known_to_loop(run, test->about.part))
        job_set(job, xasprintf("LAB_LOOP_SCALE=%g",
                               RULE_LOOPS_KNOWN_PERCENT / 100.0));
    return job;
}

static bool has_hung(const struct test *test)
{
    return test_has_failed(test) && (test->finding == FINDING_WAITED ||
                                     test->finding == FINDING_ENDLESS_LOOP);
}

static bool has_hung_in_part(const struct run *run, const char *part)
{
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *test = run->tests[i];
        if (test->world == TEST_SIMULATED && test->found_in == NULL &&
            test_is_in_part(test, part) && has_hung(test))
            return true;
    }
    return false;
}

static void leave_out(struct run *run, struct test *test)
{
    test->is_not_run = true;
    test->started = test->about.repetitions;
    points_charge(test, FINDING_NOT_RUN);
    run->not_run++;
    run->tests_ended++;
    if (run->rows == NULL)
        return;
    struct row_end end = {
        .repetition = 1,
        .finding = FINDING_NOT_RUN,
        .verdict = VERDICT_ERROR,
        .cause = CAUSE_OTHER,
        .seed = run->seed,
        .scale = run->time_scale,
        .machine_factor = run->machine_factor,
        .message = "not run, since the code has hung in the simulation",
    };
    char *row = row_make(test->about.about, &end);
    fputs(row, run->rows);
    free(row);
}

// Once a part's simulation has hung, two further kinds of its tests would wait:
// those whose twin has lost a node, since nodes exit when they give up; and the
// ungraded ones without a twin, which use the command line.
static bool is_known_to_hang(const struct run *run, const struct test *test)
{
    if (!run->holds_failures || test->world != TEST_REAL_TIME ||
        test->started > 0)
        return false;
    const struct test *twin = test->twin;
    if (twin != NULL && has_hung(twin))
        return true;
    bool would_wait =
        twin != NULL ? twin->finding == FINDING_CRASHED : !test_is_graded(test);
    return would_wait && has_hung_in_part(run, test->about.part);
}

// The next repetition of those tests that run alone, or of the others.
static struct job *next_test(struct run *run, bool alone)
{
    if (run->stop)
        return NULL;
    struct test *test = order_next(run, alone);
    for (; test != NULL && is_known_to_hang(run, test);
         test = order_next(run, alone))
        leave_out(run, test);
    if (test == NULL)
        return NULL;
    int repetition = ++test->started;
    return test_job_new(run, test, repetition,
                        setting_seed_of(run->seed, repetition));
}

static long count_checks(const struct run *run)
{
    long count = 0;
    for (size_t i = 0; i < run->job_count; i++)
        count += run->jobs[i]->purpose != PURPOSE_TEST;
    return count;
}

// Checks use the processors that tests in real time leave idle. While such
// tests run, one processor stays free for them.
static struct job *next_check(struct run *run, const struct test *next)
{
    long processors = sysconf(_SC_NPROCESSORS_ONLN);
    long checks = count_checks(run);
    bool has_tests = next != NULL || (size_t)checks < run->job_count;
    long most = has_tests && processors > 1 ? processors - 1 : processors;
    bool has_room =
        checks < most && (next == NULL || next->world == TEST_REAL_TIME);
    return checks_next(run, !has_room);
}

// A list may have more basic tests, so none starts while one is being made.
static struct job *next_beside(struct run *run)
{
    struct job *listing = next_program(run);
    if (listing != NULL || run_is_listing(run))
        return listing;
    struct job *check = next_check(run, order_next(run, false));
    return check != NULL ? check : next_test(run, false);
}

static struct job *next_alone(struct run *run)
{
    struct job *check = checks_next(run, true);
    return check != NULL ? check : next_test(run, true);
}

static bool go_on(const struct run *run)
{
    return !run->stop && !run->build.has_failed && process_interrupted() == 0;
}

static int extra_tests(const struct run *run)
{
    struct rlimit threads = {0};
    getrlimit(RLIMIT_NPROC, &threads);
    bool has_room = threads.rlim_cur / 2 >= THREADS_LEAST && idle_is_usable();
    return has_room && !run->keep ? run->extra : 0;
}

static void end_listing(struct run *run, struct job *job)
{
    char *complaint = NULL;
    if (judge_listing(run, job, &complaint))
        show_program_end(job, complaint);
    unlink(job->output);
    free(complaint);
}

static void end_test(struct run *run, struct job *job)
{
    struct test *found = job->told ? NULL : checks_take(run, job);
    if (found != NULL && !run->holds_failures)
        show_result(run, found);
    if (job->purpose == PURPOSE_TEST && judge_test(run, job))
        show_test(run, job->test);
}

// With KEEP=1, a test is judged as soon as it has reported a failure. Its
// processes go on until the user has looked at them.
static void look_for_report(struct run *run, struct job *job)
{
    if (!run->keep || job->told || !judge_sees_failure(job))
        return;
    end_test(run, job);
    job->told = true;
}

static void tick(struct run *run)
{
    for (size_t i = 0; i < run->job_count; i++)
        look_for_report(run, run->jobs[i]);
    early_tell(run);
    if (run->stop)
        return;
    if (build_is_running(run))
        show_beside_build(run);
    else if (!run_is_listing(run))
        show_status(run);
}

void test_jobs_list(struct run *run, int parallel)
{
    pool_run(run, parallel, 0, next_program, end_listing, tick);
}

void test_jobs_pool(struct run *run, struct job *(*beside)(struct run *run),
                    struct job *(*alone)(struct run *run),
                    void (*done)(struct run *run, struct job *job))
{
    if (go_on(run))
        pool_run(run, run->parallel, extra_tests(run), beside, done, tick);
    if (go_on(run))
        pool_run(run, POOL_LIMITS, extra_tests(run), alone, done, tick);
}

// Takes in new lists, once no further one is being made.
static void take_lists(struct run *run)
{
    if (run_is_listing(run) ||
        run->asked < run->program_count - run->build.unready)
        return;
    order_update(run);
    if (run->last_failures != NULL)
        last_failures_mark(run, run->last_failures);
    if (run->asked < run->program_count)
        return;
    run->is_listed = true;
    if (run->times != NULL)
        estimate_make(run, run->times);
    show_listed(run);
}

static void end_job(struct run *run, struct job *job)
{
    if (job->test != NULL) {
        end_test(run, job);
        return;
    }
    end_listing(run, job);
    take_lists(run);
}

void test_jobs_run(struct run *run)
{
    early_begin(run);
    take_lists(run);
    test_jobs_pool(run, next_beside, next_alone, end_job);
    build_stop(run);   // Ctrl-C may have come before the pool began
    order_update(run); // or between two lists
}
