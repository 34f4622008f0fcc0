#include "grading/harness/runner/early.h"

#include <stdlib.h>

#include "common/runtime/clock.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/show.h"
#include "grading/harness/runner/test_jobs.h"

enum {
    SHORT_RUN_MS = 1000, // such a run needs only its last screen
};

void early_begin(struct run *run)
{
    if (show_chooses_failure(run))
        run->early.due_ms = clock_now_ms() + SHORT_RUN_MS;
}

static bool is_settled(const struct run *run, const struct test *test)
{
    return test_has_ended(test) && !order_awaits_more_basic(run, test);
}

static const struct test *first_failure(const struct test **order)
{
    while (*order != NULL && !test_has_failed(*order))
        order++;
    return *order;
}

static void tell(struct run *run, const struct test **order)
{
    struct early *e = &run->early;
    const struct test *failure = first_failure(order);
    if (failure != NULL && run->is_listed && !build_is_running(run) &&
        is_settled(run, failure)) {
        e->explained = failure;
        e->rows = show_early_failure(run, failure);
    } else if (!e->has_told_to_do && order[0] != NULL &&
               order[0]->to_do != NULL && is_settled(run, order[0])) {
        e->has_told_to_do = true;
        show_early_to_do(order[0]);
    }
}

void early_tell(struct run *run)
{
    const struct early *e = &run->early;
    if (e->due_ms == 0 || e->explained != NULL || clock_now_ms() < e->due_ms ||
        !order_has_unit_tests(run))
        return;
    const struct test **order = sum_order(run);
    tell(run, order);
    free(order);
}
