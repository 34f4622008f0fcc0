// limit_test.c - a search's limit applies to the processor time of its runs,
// a busy machine gives a loop no more of it, and a slow one stretches ticks.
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

static const double SEARCH_S = 0.25;

// Sleeps past the limit without using processor time.
static void waits(void *arg)
{
    (void)arg;
    usleep((useconds_t)(2e6 * SEARCH_S));
}

static void spins(void *arg)
{
    (void)arg;
    for (;;) // ends: at the limit
        getpid();
}

static void search(void *run)
{
    const struct trial_options o = {.suite = "s", .fork = true, .limit_s = 60};
    struct trial t;
    trial_run(run, &o, &t);
    trial_release(&t);
}

// These run before unit_main, since Check allows only one level of nesting.
static struct trial waited, spun;

static void try_search(void (*each)(void *), struct trial *t)
{
    struct graded_test run = {.name = "run", .run = each};
    const struct graded_test world = {
        .name = "world", .faults = 1, .run = search, .arg = &run};
    const struct trial_options o = {
        .suite = "s", .fork = true, .limit_s = SEARCH_S, .grace_ms = 500};
    trial_run(&world, &o, t);
}

START_TEST(a_search_ends_at_its_limit)
{
    ck_assert_int_eq(waited.verdict, VERDICT_PASS);
    ck_assert_str_eq(spun.message,
                     "the search is not done after 0.25 s, its limit");
}
END_TEST

static volatile sig_atomic_t is_late;

static void note_late(void)
{
    is_late = true;
}

// Exits with the processor time that the loop got, in tenths of its limit.
static void spin_until_late(void)
{
    static const double limit_s = 0.05;
    limit_start(limit_s, note_late);
    clock_t begun = clock();
    while (!is_late)
        getpid();
    _exit((int)(10 * (double)(clock() - begun) / CLOCKS_PER_SEC / limit_s));
}

// Otherwise Check's timeout may end the loop first, and record no stack.
START_TEST(waiting_earns_no_processor_time)
{
    enum { LOOPS = 4 };
    cpu_set_t one;
    CPU_ZERO(&one);
    CPU_SET((size_t)sched_getcpu(), &one);
    ck_assert_int_eq(sched_setaffinity(0, sizeof one, &one), 0);
    for (int i = 0; i < LOOPS; i++)
        if (fork() == 0)
            spin_until_late();
    for (int i = 0; i < LOOPS; i++) {
        int status = 0;
        ck_assert(wait(&status) > 0 && WIFEXITED(status));
        ck_assert_int_lt(WEXITSTATUS(status), 15);
    }
}
END_TEST

static int64_t tick_at(const char *scale)
{
    setenv("LAB_TIME_SCALE", scale, 1);
    return setting_tick_ms(5);
}

START_TEST(a_tick_grows_up_to_a_limit)
{
    ck_assert_int_eq(tick_at("0.1"), 5);
    ck_assert_int_eq(tick_at("3"), 15);
    ck_assert_int_eq(tick_at("1000"), 100);
}
END_TEST

// No processor is a thousand times slower than ours.
START_TEST(processor_time_grows_only_with_a_slow_processor)
{
    setenv("LAB_LOOP_SCALE", "1", 1);
    setenv("LAB_TIME_SCALE", "1000", 1);
    setenv("LAB_MACHINE_FACTOR", "1", 1);
    ck_assert_double_eq(usage_cpu_limit_s(2000), 2000);
    setenv("LAB_MACHINE_FACTOR", "1000", 1);
    ck_assert_double_ge(usage_cpu_limit_s(2000), 2);
    ck_assert_double_lt(usage_cpu_limit_s(2000), 2000);
}
END_TEST

int main(int argc, char **argv)
{
    if (setting("UNIT_LIST") == NULL) {
        orphans_adopt();
        try_search(waits, &waited);
        try_search(spins, &spun);
    }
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
