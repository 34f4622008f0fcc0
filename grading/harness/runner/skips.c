// skips.c - decides which tests `make test` leaves out, and records them.
// skips.h has the rules S1 to S4.
#include "grading/harness/runner/skips.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/points.h"

// Scripts can ask for a row of JSON for each result (check/row.h).
static void write_row(struct run *run, const struct test *test)
{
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
        .message = "not run, since another test has shown that it would wait",
    };
    char *row = row_make(test->about.about, &end);
    fputs(row, run->rows);
    free(row);
}

static void leave_out(struct run *run, struct test *test)
{
    test->is_not_run = true;
    // With all repetitions started, order_next no longer returns the test.
    test->started = test->about.repetitions;
    run->tests_ended++;
    write_row(run, test);
}

static void mark_not_run(struct run *run, struct test *test)
{
    if (test_is_graded(test))
        points_charge(test, FINDING_NOT_RUN);
    run->not_run++;
    leave_out(run, test);
}

static void mark_to_do(struct run *run, struct test *test)
{
    test->to_do = xstrdup(test->simulated_form->to_do);
    test->rank = test->about.rank;
    test->ended = test->failed = test->about.repetitions;
    points_charge(test, FINDING_UNWRITTEN);
    run->failed++;
    leave_out(run, test);
}

static bool has_stalled(const struct test *test)
{
    return test_has_failed(test) && (test->finding == FINDING_WAITED ||
                                     test->finding == FINDING_UNFINISHED ||
                                     test->finding == FINDING_ENDLESS_LOOP ||
                                     test->finding == FINDING_CRASHED);
}

static bool is_slow(const struct test *test)
{
    if (test->about.alone ||
        (test->world == TEST_REAL_TIME && !test_is_graded(test)))
        return true;
    return test->world != TEST_UNIT && !rank_is_scripted(&test->about.rank);
}

// Returns whether the more basic tests of the part show a stall that is not
// just a rare case. An entry with `found_in` is the result of an extra run.
static bool follows_stall(const struct run *run, const struct test *test)
{
    bool has_stall = false;
    int ended = 0;
    int failed = 0;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *other = run->tests[i];
        if (other->ended == 0 || other->found_in != NULL ||
            !test_is_in_part(other, test->about.part) ||
            order_compare_basic(other, test) >= 0)
            continue;
        has_stall |= has_stalled(other);
        ended++;
        failed += other->failed > 0;
    }
    return has_stall && 4 * failed >= ended;
}

static bool would_stall(const struct run *run, const struct test *test)
{
    const struct test *simulated = test->simulated_form;
    if (simulated != NULL && (has_stalled(simulated) || simulated->is_not_run))
        return true;                                  // S2
    return is_slow(test) && follows_stall(run, test); // S3
}

bool skips_try(struct run *run, struct test *test)
{
    if (!run->holds_failures || test->started > 0)
        return false;
    const struct test *simulated = test->simulated_form;
    if (simulated != NULL && simulated->finding == FINDING_UNWRITTEN) // S1
        mark_to_do(run, test);
    else if (would_stall(run, test))
        mark_not_run(run, test);
    return test->is_not_run;
}

// Returns whether the job has run as long as a test of its program that has
// exceeded its limit.
static bool is_blocked_too(const struct run *run, const struct job *job)
{
    int64_t running_ms = clock_now_ms() - job->start_ms;
    for (size_t i = 0; i < run->test_count; i++) {
        const struct test *other = run->tests[i];
        if (other->finding == FINDING_UNFINISHED && test_has_failed(other) &&
            other->program == job->program && other->took_ms <= running_ms)
            return true;
    }
    return false;
}

void skips_stop_blocked(struct run *run)
{
    for (size_t i = 0; i < run->job_count && run->holds_failures; i++) {
        struct job *job = run->jobs[i];
        struct test *test = job->test;
        if (test == NULL || test->world != TEST_UNIT || test->ended > 0 ||
            test->is_not_run || !is_blocked_too(run, job))
            continue;
        mark_not_run(run, test); // S4
        // A program that is just starting its test would outlast a SIGTERM.
        process_kill(job->process);
    }
}
