// early.c - decides when a terminal gets a failure ahead of the summary.
//
// A student should see one failure as soon as possible: the most *basic* one,
// that of the simplest test in the earliest part of the lab (order.h). The
// first test to fail is often not that one. So a failure waits for the more
// basic tests that still run, and for the *memory check*, a rerun with
// sanitizers (checks.h) that may find its cause. Both waits have deadlines, so
// that a slow test cannot hide the failure. Only a random test's failure waits
// for all scripted tests, since those name the mistake far better.
//
// All this applies only if run->holds_failures is set, as on a terminal.
// Elsewhere each result is printed when its test ends.
#include "grading/harness/runner/early.h"

#include "common/runtime/clock.h"
#include "grading/harness/runner/order.h"
#include "grading/harness/runner/show.h"

enum {
    SHORT_RUN_MS = 1000,  // a run that ends this soon needs only its summary
    TESTS_WAIT_MS = 3000, // the longest wait for more basic tests
    // The longest wait for the memory check, on top of the time that the failed
    // test itself may take with sanitizers.
    CHECKS_WAIT_MS = 5000,
};

void early_begin(struct run *run)
{
    if (run->holds_failures)
        run->early.due_ms = clock_now_ms() + SHORT_RUN_MS;
}

// Returns whether the test has ended, along with all more basic unit and
// simulated tests.
static bool is_settled(const struct run *run, const struct test *test)
{
    return test_has_ended(test) && !order_awaits_more_basic(run, test);
}

// Prints the failure unless it still has to wait. Each deadline is set once,
// and stays if a more basic failure takes this one's place. The memory check
// can start only when all programs are built and have listed their tests, so
// its deadline counts from then. A test may take RULE_SLOWER times as long
// there.
static void print_failure_if_due(struct run *run, const struct test *failure)
{
    struct early *early = &run->early;
    if (early->tests_deadline_ms == 0)
        early->tests_deadline_ms = clock_now_ms() + TESTS_WAIT_MS;
    if (!run->is_listed || build_is_running(run) ||
        order_awaits_scripted(run, failure))
        return;
    if (early->checks_deadline_ms == 0)
        early->checks_deadline_ms =
            clock_now_ms() + CHECKS_WAIT_MS + RULE_SLOWER * failure->took_ms;
    if (checks_may_precede(run, failure) &&
        clock_now_ms() < early->checks_deadline_ms)
        return;
    if (is_settled(run, failure) ||
        clock_now_ms() >= early->tests_deadline_ms) {
        early->explained = failure;
        show_result(run, failure);
    }
}

// If the student's next step is to write a missing function, prints its name.
// `to_do` is set in a test that has stopped at such a function.
static void print_to_do_if_due(struct run *run)
{
    const struct test *next = order_next_step(run);
    if (next == NULL || next->to_do == NULL || !is_settled(run, next))
        return;
    run->early.has_shown_to_do = true;
    show_early_to_do(next);
}

void early_print(struct run *run)
{
    const struct early *early = &run->early;
    // Until all unit tests are listed, the most basic test may be unknown.
    if (early->due_ms == 0 || early->explained != NULL ||
        clock_now_ms() < early->due_ms || !order_has_unit_tests(run))
        return;
    const struct test *failure = order_first_failure(run);
    if (failure != NULL)
        print_failure_if_due(run, failure);
    if (early->explained == NULL && !early->has_shown_to_do)
        print_to_do_if_due(run);
}
