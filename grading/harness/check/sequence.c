// sequence.c - finds a failing sequence, shrinks it, and lets the test fail.
//
// A broken rule, a crash and an endless loop all end the process in which they
// happen. So the work is divided among three levels of processes:
//
//     the test        waits, and then plays the shrunk sequence itself
//       the explorer  starts tries, and keeps the simplest failing sequence
//         a try       plays many sequences, until one of them fails
//
// A try notes each move in shared memory before making it. The verdict never
// comes from there: the test fails only by what happens in its own process.
// The explorer is a process of its own because the library Check forgets the
// settings of a test that runs other tests.
#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sanitizer.h"
#include "grading/harness/check/limit.h"
#include "grading/harness/check/scenario.h"
#include "grading/harness/check/sequence_private.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/check/usage.h"

enum {
    TOOL_SHARE = 10,   // under a tool, one in so many long sequences runs
    OWN_SEQUENCES = 5, // the test plays so many itself if none fails
    SHRINK_S = 2,      // of processor time, for all tries that shrink
    RENEWAL_S = 1,     // from one renewal of the time limit to the next
};

// While shrinking, a move that takes this long counts as an endless loop.
static const double SHRINKING_MOVE_S = 0.02;

// What the three levels share.
struct exploration {
    struct sequence_plan plan;
    // The explorer's result: FINDING_PASSED, or how `best` has failed.
    enum finding finding;
    struct sequence best;
    // The latest try's state.
    struct sequence played;
    uint64_t passed;    // how many generated sequences have passed
    bool has_tried_all; // it has come to the end of its work
    bool is_too_slow;   // it has used up SEQUENCE_LIMIT_S
    unsigned edit;      // the number of the edit of `best` that it plays
};

static double scaled(double seconds)
{
    return seconds * setting_number("LAB_TIME_SCALE", 1);
}

static void limit_moves(double seconds)
{
    trial_limit_stalls(usage_cpu_limit_s(scaled(seconds)));
}

// --- Tries -------------------------------------------------------------------

// A call that blocks must end the test as soon as any other unit test. But a
// slow design needs more time than that for all sequences together.
struct allowance {
    double renew_at_s; // on the monotonic clock
    double until_s;    // on that clock, less the time waited for a processor
};

static struct allowance allowance_begin(void)
{
    double now_s = limit_clock_s(CLOCK_MONOTONIC);
    double extra_s = scaled(SEQUENCE_LIMIT_S - UNIT_LIMIT_S);
    return (struct allowance){now_s, now_s - limit_waited_s() + extra_s};
}

// Counts a sequence that has passed, and renews the time limit now and then.
static void count_pass(struct exploration *e, struct allowance *allowance)
{
    e->passed++;
    double now_s = limit_clock_s(CLOCK_MONOTONIC);
    if (now_s < allowance->renew_at_s)
        return;
    allowance->renew_at_s = now_s + scaled(RENEWAL_S);
    e->is_too_slow = now_s - limit_waited_s() > allowance->until_s;
    if (!e->is_too_slow)
        limit_restart();
}

static void play_all(struct exploration *e)
{
    const struct sequence_plan *plan = &e->plan;
    struct allowance allowance = allowance_begin();
    limit_moves(RULE_NODE_S);
    e->passed = e->played.size = 0;
    while (sequence_play_next(plan, plan->short_size, &e->played))
        count_pass(e, &allowance);
    for (uint64_t number = 1; number <= plan->long_count; number++) {
        sequence_play_random(plan, number, &e->played);
        count_pass(e, &allowance);
    }
    e->played.size = 0; // no sequence is to blame for the totals
    unit_scenario_mute();
    if (plan->core->check_totals != NULL)
        plan->core->check_totals();
    e->has_tried_all = true;
}

static void try_all(void *exploration)
{
    scenario_set_detail(SCENARIO_OFF);
    play_all(exploration);
}

// Plays the edits of the best sequence, from e->edit on.
static void try_edits(void *exploration)
{
    static struct sequence script;
    struct exploration *e = exploration;
    limit_moves(SHRINKING_MOVE_S);
    scenario_set_detail(SCENARIO_OFF);
    for (; e->edit < sequence_edit_count(&e->best); e->edit++) {
        sequence_copy(&script, &e->best);
        if (sequence_edit(&e->plan, &script, e->edit))
            sequence_play(&e->plan, &script, &e->played);
    }
    e->has_tried_all = true;
}

// --- The explorer ------------------------------------------------------------

// Goes through the edits once, and returns whether the best sequence has
// changed. It must keep its finding, since that decides the price. An edit that
// blocks takes a whole time limit, so it ends the shrinking.
static bool shrink_once(struct exploration *e, double until_s)
{
    bool has_shrunk = false;
    e->has_tried_all = false;
    e->edit = 0;
    while (limit_cpu_s(RUSAGE_CHILDREN) < until_s) {
        enum finding finding = trial_try(try_edits, e);
        if (e->has_tried_all || finding_whose(finding) == WHOSE_MACHINE)
            return has_shrunk;
        if (finding == FINDING_UNFINISHED)
            return false;
        if (finding == e->finding &&
            sequence_is_simpler(&e->played, &e->best)) {
            sequence_copy(&e->best, &e->played);
            has_shrunk = true;
        } else {
            e->edit++;
        }
    }
    return false;
}

static bool is_worth_shrinking(const struct exploration *e)
{
    return e->best.size > 0 && finding_whose(e->finding) == WHOSE_STUDENT &&
           !finding_is_stub(e->finding) && e->finding != FINDING_UNFINISHED;
}

static void explore(struct exploration *e)
{
    enum finding finding = trial_try(try_all, e);
    // With `make asan`, a try that was complete can still fail by a leak. The
    // test's own sequences will show that.
    e->finding = e->has_tried_all ? FINDING_PASSED : finding;
    sequence_copy(&e->best, &e->played);
    if (!is_worth_shrinking(e))
        return;
    double until_s = limit_cpu_s(RUSAGE_CHILDREN) + scaled(SHRINK_S);
    while (shrink_once(e, until_s)) // ends: each round simplifies `best`
        continue;
}

// If the explorer cannot start or is killed, e->best may stay empty.
static void run_explorer(struct exploration *e)
{
    e->finding = FINDING_NOT_RUN;
    fflush(NULL);
    pid_t explorer = fork();
    if (explorer == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (setting("CK_FORK") != NULL) // the scale is that of `make gdb`
            unsetenv("LAB_TIME_SCALE");
        trial_discard_output();
        explore(e);
        _exit(0);
    }
    limit_pause(); // each try has the test's limit to itself
    while (explorer > 0 && waitpid(explorer, NULL, 0) < 0 && errno == EINTR)
        continue;
    limit_restart();
}

// --- The test ----------------------------------------------------------------

static bool is_under_tool(void)
{
#ifdef WITH_SANITIZER
    return true;
#else
    return RUNNING_ON_VALGRIND;
#endif
}

static struct exploration *exploration_new(const struct sequence_plan *plan)
{
    struct exploration *e = mmap(NULL, sizeof *e, PROT_READ | PROT_WRITE,
                                 MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert(e != MAP_FAILED);
    e->plan = *plan;
    if (is_under_tool()) {
        e->plan.short_size -= plan->short_size > 0;
        e->plan.long_count = (plan->long_count + TOOL_SHARE - 1) / TOOL_SHARE;
    }
    return e;
}

[[noreturn]] static void fail_as_too_slow(const struct exploration *e)
{
    trial_declare(FINDING_UNFINISHED);
    trial_cause(CAUSE_OTHER);
    unit_fail_at(__FILE__, 0,
                 xasprintf("the time limit was reached after %" PRIu64
                           " sequences of calls: the calls are too slow",
                           e->passed));
}

// If the shrunk sequence passes here, the machine has ended a try, or the
// failure needs what earlier sequences have left behind. Then all sequences run
// again. The function returns if they pass.
static void repeat_failure(struct exploration *e)
{
    if (e->finding == FINDING_UNFINISHED && e->is_too_slow)
        fail_as_too_slow(e);
    if (e->best.size > 0 && finding_whose(e->finding) == WHOSE_STUDENT) {
        limit_moves(RULE_NODE_S);
        scenario_set_detail(SCENARIO_WHOLE);
        sequence_play(&e->plan, &e->best, &e->played);
        unit_step("a sequence that passes alone (is there state in a static "
                  "variable?)");
    }
    scenario_set_detail(SCENARIO_EXCERPT);
    play_all(e);
}

void sequence_test(void *plan)
{
    struct exploration *e = exploration_new(plan);
    run_explorer(e);
    if (e->finding != FINDING_PASSED)
        repeat_failure(e);
    // These are for a debugger's breakpoints, and for the check of leaks.
    for (uint64_t n = 1; n <= OWN_SEQUENCES && n <= e->plan.long_count; n++)
        sequence_run_random(plan, n);
    munmap(e, sizeof *e);
}

void sequence_run_random(const struct sequence_plan *plan, uint64_t number)
{
    static struct sequence played;
    scenario_set_detail(SCENARIO_EXCERPT);
    sequence_play_random(plan, number, &played);
}
