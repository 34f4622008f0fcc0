#include "grading/harness/runner/early.h"

#include "common/runtime/clock.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/show.h"

enum {
    SHORT_RUN_MS = 1000, // such a run needs only its last screen
    AWAIT_MS = 3000, // the longest that a failure waits for more basic tests
    CHECK_MS = 5000, // the same for the memory check, beyond its own run there
};

void early_begin(struct run *run)
{
    if (run->holds_failures)
        run->early.due_ms = clock_now_ms() + SHORT_RUN_MS;
}

static bool is_settled(const struct run *run, const struct test *test)
{
    return test_has_ended(test) && !order_awaits_more_basic(run, test);
}

static void tell_failure(struct run *run, const struct test *failure)
{
    struct early *e = &run->early;
    if (e->awaited_until_ms == 0)
        e->awaited_until_ms = clock_now_ms() + AWAIT_MS;
    if (!run->is_listed || build_is_running(run))
        return;
    if (e->checked_until_ms == 0)
        e->checked_until_ms =
            clock_now_ms() + CHECK_MS + RULE_SLOWER * failure->took_ms;
    if (checks_may_precede(run, failure) &&
        clock_now_ms() < e->checked_until_ms)
        return;
    if (is_settled(run, failure) || clock_now_ms() >= e->awaited_until_ms) {
        e->explained = failure;
        show_result(run, failure);
    }
}

static void tell_to_do(struct run *run)
{
    const struct test *next = order_next_step(run);
    if (next == NULL || next->to_do == NULL || !is_settled(run, next))
        return;
    run->early.has_told_to_do = true;
    show_early_to_do(next);
}

void early_tell(struct run *run)
{
    const struct early *e = &run->early;
    if (e->due_ms == 0 || e->explained != NULL || clock_now_ms() < e->due_ms ||
        !order_has_unit_tests(run))
        return;
    const struct test *failure = order_first_failure(run);
    if (failure != NULL)
        tell_failure(run, failure);
    if (e->explained == NULL && !e->has_told_to_do)
        tell_to_do(run);
}
