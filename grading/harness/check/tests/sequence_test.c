// sequence_test.c - tests the engine of sequence.h on a counter with faults.
//
// The library Check can nest a test in a test only once, and the engine needs
// that itself. So each test here starts this program again, with the name of a
// fault as its argument. That process runs the engine, and prints the result.
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/process.h"
#include "common/runtime/sanitizer.h"
#include "common/runtime/unsolved.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/sequence.h"
#include "grading/harness/check/setting.h"
#include "grading/harness/check/shell.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/check/unit.h"

// --- A core: a counter that can add, and from step 2 on also double ----------

static const char *fault;
static unsigned counter, doublings;
static unsigned counters_made;

static bool has_fault(const char *name)
{
    return strcmp(fault, name) == 0;
}

static void counter_add(unsigned amount)
{
    if (has_fault("wrong"))
        printf("adding %u\n", amount);
    counter += amount;
    if (doublings < 2 || amount < 2)
        return;
    if (has_fault("wrong") || has_fault("answer"))
        counter++;
    if (has_fault("crash"))
        raise(SIGSEGV);
    if (has_fault("unwritten"))
        not_implemented("x counter_add");
    while (has_fault("loop")) // ends: at the limit of processor time
        getpid();
    while (has_fault("block")) // ends: at the time limit
        pause();
}

static void counter_double(void)
{
    counter *= 2;
    doublings++;
    if (has_fault("static") && counters_made > 5000)
        counter++;
    if (has_fault("killed") && !unit_is_recording() && counters_made > 100 &&
        unlink("fuse") == 0)
        raise(SIGKILL);
}

// --- Its rules and moves -----------------------------------------------------

static const struct rule_text EXACT = {"1.1", "The counter is exact."};
static unsigned expected;

static void check_counter(void)
{
    unit_count("counter", counter);
    // With this fault, a sequence with a lower sum fails in a cheaper way.
    if (has_fault("answer") && counter > 20)
        unit_answers_begin();
    rule_expect(&EXACT, counter == expected, "the counter is %u", counter);
    unit_answers_end();
}

static void begin(int step)
{
    unit_scenario("step %d", step);
    counter = expected = doublings = 0;
    counters_made++;
    if (has_fault("slow"))
        usleep(20 * 1000);
    if (has_fault("list"))
        dprintf(3, "\n");
}

static void end(void)
{
}

static bool add(void)
{
    unsigned amount =
        sequence_chance(30) ? sequence_pick(100) : sequence_pick(2);
    if (has_fault("list"))
        dprintf(3, "%u", amount);
    unit_call("add(%u)", amount);
    counter_add(amount);
    expected += amount;
    check_counter();
    return true;
}

static bool double_it(void)
{
    if (expected == 0)
        return false;
    if (has_fault("list"))
        dprintf(3, "d");
    unit_call("double()");
    counter_double();
    expected *= 2;
    check_counter();
    return true;
}

static void check_totals(void)
{
    if (has_fault("totals"))
        ck_abort_msg("too few");
}

static const struct sequence_move moves[] = {
    {add, .step = 1, .weight = 3},
    {double_it, .step = 2, .weight = 1},
    {.make = NULL},
};
static const struct sequence_core core = {begin, end, moves, check_totals};

// Prints the finding and the message, after what the test's process printed.
static int run_engine(int step, unsigned long_count)
{
    struct sequence_plan plan = {&core, step, 3, long_count, 200};
    const struct graded_test test = {.part = "x",
                                     .claim = "A claim.",
                                     .evidence = GRADED_SAME_PROCESS,
                                     .name = "a name",
                                     .run = sequence_test,
                                     .arg = &plan};
    const struct trial_options options = {
        .suite = "x",
        .fork = true,
        .limit_s = UNIT_LIMIT_S * setting_number("LAB_TIME_SCALE", 1)};
    struct trial trial;
    trial_run(&test, &options, &trial);
    printf("%s\n%s\n%s\n", finding_text(trial.finding),
           trial.message != NULL ? trial.message : "", trial.rule.sentence);
    trial_release(&trial);
    return 0;
}

// --- The tests ---------------------------------------------------------------

// Returns what the engine prints (owned). `arguments` are a fault, a step and
// the number of long sequences. The fault "list" writes all moves to "list".
static char *run(const char *arguments)
{
    char *program = process_own_path();
    char *script =
        xasprintf("'%s' %s 3>list >printed 2>&1", program, arguments);
    shell_folder();
    ck_assert_int_eq(shell_run(script), 0);
    free(script);
    free(program);
    return shell_read("printed", NULL);
}

static void expect_run(const char *arguments, const char *part)
{
    char *printed = run(arguments);
    ck_assert_msg(strstr(printed, part) != NULL, "it printed: %s", printed);
    free(printed);
}

#define SHORTEST                                                               \
    "the calls (step 2):\n"                                                    \
    "  add(1); now counter 1\n"                                                \
    "  double(); now counter 2\n"                                              \
    "  double(); now counter 4\n"                                              \
    "  add(2)"

START_TEST(a_broken_rule_is_shrunk)
{
    char *printed = run("wrong 2 100");
    ck_assert_str_eq(printed, "adding 1\nadding 2\n"
                              "something is not as the test expects\n"
                              "add(2): the counter is 7\n" SHORTEST
                              "; now counter 7\nThe counter is exact.\n");
    free(printed);
}
END_TEST

START_TEST(a_crash_is_shrunk)
{
    expect_run("crash 2 100", SHORTEST "\n");
}
END_TEST

START_TEST(an_endless_loop_is_shrunk)
{
    setenv("LAB_LOOP_SCALE", "0.1", 1); // the first and the last try loop less
    expect_run("loop 2 100", "(an endless loop?)\n" SHORTEST "\n");
}
END_TEST

// In the next two tests, the limit of a unit test is half a second.
START_TEST(a_blocked_call_is_listed)
{
    setenv("LAB_TIME_SCALE", "0.05", 1);
    expect_run("block 2 100", "not done after 0.5 s, its limit\nthe calls");
}
END_TEST

START_TEST(slow_calls_get_more_time)
{
    setenv("LAB_TIME_SCALE", "0.05", 1);
    expect_run("slow 2 100000", "the calls are too slow");
    char *printed = shell_read("printed", NULL);
    const char *count = strstr(printed, "after ") + strlen("after ");
    ck_assert_int_gt(strtol(count, NULL, 10), 25); // of 20 ms each
    free(printed);
}
END_TEST

START_TEST(shrinking_keeps_the_finding)
{
    expect_run("answer 2 100", "a client got a wrong answer\n");
}
END_TEST

START_TEST(a_stub_is_named)
{
    expect_run("unwritten 2 100", "not implemented: x counter_add\n");
}
END_TEST

START_TEST(later_moves_are_left_out)
{
    expect_run("crash 1 100", "it passes\n");
}
END_TEST

START_TEST(all_short_sequences_run)
{
    expect_run("list 2 0", "it passes\n");
    char *list = shell_read("list", NULL);
#ifdef WITH_SANITIZER
    ck_assert_str_eq(list, "\n00\n01\n0\n10\n11\n1d\n");
#else
    // A sequence is cut short where `double` is impossible.
    ck_assert_str_eq(list, "\n000\n001\n00\n010\n011\n01d\n0\n100\n101\n10d"
                           "\n110\n111\n11d\n1d0\n1d1\n1dd\n");
#endif
    free(list);
}
END_TEST

START_TEST(sequences_ignore_the_seed)
{
    setenv("LAB_SEED", "1", 1);
    free(run("list 2 20"));
    char *first = shell_read("list", NULL);
    setenv("LAB_SEED", "2", 1);
    free(run("list 2 20"));
    char *second = shell_read("list", NULL);
    ck_assert(strlen(first) > 400 && strcmp(first, second) == 0);
    free(second);
    free(first);
}
END_TEST

START_TEST(static_state_still_fails)
{
    expect_run("static 2 60000", "static variable?)\nthe calls (step 2):");
}
END_TEST

START_TEST(a_killed_try_is_no_verdict)
{
    shell_folder();
    ck_assert_int_eq(shell_run("touch fuse"), 0);
    expect_run("killed 2 2000", "it passes\n");
    ck_assert_int_eq(shell_run("test -e fuse"), 1);
}
END_TEST

START_TEST(totals_are_checked)
{
    expect_run("totals 2 10", "expects\ntoo few\n");
}
END_TEST

int main(int argc, char **argv)
{
    if (argc == 4) {
        fault = argv[1];
        setvbuf(stdout, NULL, _IOLBF, BUFSIZ);
        return run_engine((int)strtol(argv[2], NULL, 10),
                          (unsigned)strtoul(argv[3], NULL, 10));
    }
    const struct unit_test tests[] = {
        {"check", "a broken rule is cited with the shortest sequence",
         a_broken_rule_is_shrunk, 0},
        {"check", "a sequence that crashes is shrunk", a_crash_is_shrunk, 0},
        {"check", "a sequence that loops is shrunk", an_endless_loop_is_shrunk,
         30},
        {"check", "a call that blocks is listed, within the usual limit",
         a_blocked_call_is_listed, 0},
        {"check", "slow calls get more than the usual limit, but not endlessly",
         slow_calls_get_more_time, 30},
        {"check", "a wrong answer stays one when it is shrunk",
         shrinking_keeps_the_finding, 0},
        {"check", "a sequence that reaches a stub names it", a_stub_is_named,
         0},
        {"check", "the moves of later steps are left out",
         later_moves_are_left_out, 0},
        {"check", "each short sequence runs once", all_short_sequences_run, 0},
        {"check", "the sequences do not depend on the seed",
         sequences_ignore_the_seed, 0},
        {"check", "a failure that needs earlier sequences has its calls",
         static_state_still_fails, 30},
        {"check", "a try that is killed from outside fails no test",
         a_killed_try_is_no_verdict, 0},
        {"check", "a core can check the totals of its sequences",
         totals_are_checked, 0},
    };
    return unit_main(argc, argv, "sequences", tests,
                     sizeof tests / sizeof *tests);
}
