// limit_test.c - tests that time limits are fair on busy and on slow machines.
//
// A limit must stop an endless loop, but must not fail correct code that merely
// waits for a processor. The three sections test the limit of a search, the
// timer of one test (limit.h), and the settings that stretch limits on a slow
// machine.
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "grading/harness/check/limit.h"
#include "grading/harness/check/orphans.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/check/usage.h"

// --- The limit of a search --------------------------------------------------
//
// A search is a test that runs another test many times, once for each
// combination of faults. Its limit applies to the processor time of these runs.
// The two searches here have a single run each, which sleeps or spins.

static const double SEARCH_LIMIT_S = 0.25;

// Sleeps past the limit without using processor time.
static void sleeps(void *)
{
    usleep((useconds_t)(2e6 * SEARCH_LIMIT_S));
}

static void spins(void *)
{
    for (;;) // ends: at the limit
        getpid();
}

// The body of a search. trial_run executes the test `run` in a child process,
// and puts the result into a struct trial. The run's own limit is long, so that
// the search's limit is reached first.
static void search(void *run)
{
    const struct trial_options options = {
        .suite = "s", .fork = true, .limit_s = 60};
    struct trial trial;
    trial_run(run, &options, &trial);
    trial_release(&trial);
}

// main runs these two searches before the tests begin. A search nests a test in
// a test already, and the library Check allows no deeper nesting.
static struct trial sleeping_search, spinning_search;

// Runs a search whose single run executes `body`, and stores its result. A
// nonzero `faults` makes the harness treat a test as a search.
static void run_search(void (*body)(void *), struct trial *trial)
{
    struct graded_test run = {.name = "run", .run = body};
    const struct graded_test whole_search = {
        .name = "world", .faults = 1, .run = search, .arg = &run};
    const struct trial_options options = {
        .suite = "s", .fork = true, .limit_s = SEARCH_LIMIT_S, .grace_ms = 500};
    trial_run(&whole_search, &options, trial);
}

// Both searches outlast the limit, but only the spinning one uses it up.
START_TEST(a_search_ends_at_its_limit)
{
    ck_assert_int_eq(sleeping_search.verdict, VERDICT_PASS);
    ck_assert_str_eq(spinning_search.message,
                     "the search is not done after 0.25 s, its limit");
    // The harness kills the search, which must not look like a crash.
    ck_assert_int_eq(spinning_search.signal, 0);
}
END_TEST

// --- The timer of one test --------------------------------------------------

static volatile sig_atomic_t has_timed_out;

static void note_timeout(void)
{
    has_timed_out = true;
}

// Loops until the timer fires. The exit status is the processor time that the
// loop got, in tenths of its limit, so 10 means exactly the limit.
static void spin_until_timeout(void)
{
    static const double limit_s = 0.05;
    limit_start(limit_s, note_timeout);
    clock_t start = clock();
    while (!has_timed_out)
        getpid();
    _exit((int)(10 * (double)(clock() - start) / CLOCKS_PER_SEC / limit_s));
}

// Four endless loops share one processor, so each mostly waits. The timer makes
// up for the waiting, but no loop may get 1.5 times its limit in processor
// time. Otherwise the timeout of the test library Check could end a loop first,
// and record no stack.
START_TEST(waiting_earns_no_processor_time)
{
    enum { LOOPS = 4, TOO_MANY_TENTHS = 15 };
    cpu_set_t one_processor;
    CPU_ZERO(&one_processor);
    CPU_SET((size_t)sched_getcpu(), &one_processor);
    ck_assert_int_eq(sched_setaffinity(0, sizeof one_processor, &one_processor),
                     0);
    for (int i = 0; i < LOOPS; i++)
        if (fork() == 0)
            spin_until_timeout();
    for (int i = 0; i < LOOPS; i++) {
        int status = 0;
        ck_assert(wait(&status) > 0 && WIFEXITED(status));
        ck_assert_int_lt(WEXITSTATUS(status), TOO_MANY_TENTHS);
    }
}
END_TEST

// --- Slow machines ----------------------------------------------------------

// Returns what becomes of a tick of 5 ms, a client's unit of waiting, if all
// time limits are stretched by `scale`.
static int64_t tick_at_scale(const char *scale)
{
    setenv("LAB_TIME_SCALE", scale, 1);
    return setting_tick_ms(5);
}

// A tick never shrinks, and grows at most 20 times.
START_TEST(a_tick_grows_up_to_a_limit)
{
    ck_assert_int_eq(tick_at_scale("0.1"), 5);
    ck_assert_int_eq(tick_at_scale("3"), 15);
    ck_assert_int_eq(tick_at_scale("1000"), 100);
}
END_TEST

// usage_cpu_limit_s turns a limit of elapsed time into one of processor time.
// Here LAB_TIME_SCALE has stretched a limit of 2 s to 2,000 s. The part of that
// stretch that is due to a slow machine is in LAB_MACHINE_FACTOR. A further
// factor, LAB_LOOP_SCALE, is kept at 1.
START_TEST(processor_time_grows_only_with_a_slow_processor)
{
    setenv("LAB_LOOP_SCALE", "1", 1);
    setenv("LAB_TIME_SCALE", "1000", 1);
    // The user has asked for the stretch, so all of it is granted.
    setenv("LAB_MACHINE_FACTOR", "1", 1);
    ck_assert_double_eq(usage_cpu_limit_s(2000), 2000);
    // The machine is the reason, so only the speed of its processor counts. No
    // processor is a thousand times too slow.
    setenv("LAB_MACHINE_FACTOR", "1000", 1);
    ck_assert_double_ge(usage_cpu_limit_s(2000), 2);
    ck_assert_double_lt(usage_cpu_limit_s(2000), 2000);
}
END_TEST

int main(int argc, char **argv)
{
    if (setting("UNIT_LIST") == NULL) { // else the tests are only being listed
        orphans_adopt(); // a run that outlives its search becomes our child
        run_search(sleeps, &sleeping_search);
        run_search(spins, &spinning_search);
    }
    // Each row has a part, a name, a test, and a time limit in seconds.
    const struct unit_test tests[] = {
        {"check", "a search ends at its limit", a_search_ends_at_its_limit, 30},
        {"check", "waiting earns no processor time",
         waiting_earns_no_processor_time, 30},
        {"check", "a tick grows up to a limit", a_tick_grows_up_to_a_limit, 30},
        {"check", "processor time grows only with a slow processor",
         processor_time_grows_only_with_a_slow_processor, 30},
    };
    return unit_main(argc, argv, "limit", tests, sizeof tests / sizeof *tests);
}
