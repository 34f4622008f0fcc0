// expect_test.c - tests the messages of failed assertions (expect.h), and the
// list of calls that follows them (scenario.h).
//
// A failed assertion ends its test. So each case is an *inner test*, a function
// that fails on purpose. expect_message runs it in a child process, just as the
// harness runs a student's test, and compares the whole message.
#include <signal.h>
#include <stdint.h>
#include <string.h>

#include "grading/harness/check/expect.h"
#include "grading/harness/check/trial.h"
#include "grading/harness/check/unit.h"

enum light { LIGHT_RED = 4, LIGHT_GREEN };

// The harness passes a test one argument. Here it points to the inner test.
static void call_inner_test(void *inner_test)
{
    (*(void (**)(void))inner_test)();
}

// Runs the inner test, and expects it to fail with `message`. If `message` is
// NULL, expects it to pass. trial_run makes one run of a test. If that fails
// and the test has called unit_observes, trial_add_changes makes a second run,
// which records changes of state.
static void expect_message(void (*inner_test)(void), const char *message)
{
    const struct graded_test test = {
        .part = "x", .name = "x", .run = call_inner_test, .arg = &inner_test};
    const struct trial_options options = {.suite = "x",
                                          .fork = true,
                                          .limit_s = UNIT_LIMIT_S,
                                          .own_fds = {-1, -1}};
    struct trial trial;
    trial_run(&test, &options, &trial);
    trial_add_changes(&test, &options, &trial);
    ck_assert_pstr_eq(trial.verdict == VERDICT_PASS ? NULL : trial.message,
                      message);
    trial_release(&trial);
}

// --- Values ----------------------------------------------------------------

static const char *light_name(int light)
{
    return UNIT_ENUM(light, LIGHT_RED, LIGHT_GREEN);
}

static void passes_all_assertions(void)
{
    int calls = 0;
    expect_eq(++calls, 1, "calls"); // a value is evaluated only once
    expect_ne(UINT64_MAX, -1, "the largest number");
    expect_le(calls, 1, "calls");
    expect_ge(calls, 1, "calls");
    expect_lt(-1, 0U, "a negative number");
    expect_gt(calls, 0, "calls");
    expect_text(NULL, NULL, "no text");
    expect_part("abc", "b", "a text");
    expect_bool(2, true, "a flag");
}

static void exceeds_a_bound(void)
{
    expect_lt(UINT64_MAX, UINT64_MAX, "size(%d)", 7);
}

static void has_other_bytes(void)
{
    expect_bytes(slice_of("a\0", 2), slice_text("a"), "value");
}

static void has_other_long_bytes(void)
{
    char got[200], wanted[200];
    memset(got, 'a', sizeof got);
    memset(wanted, 'a', sizeof wanted);
    got[150] = 'b';
    expect_bytes(slice_of(got, 200), slice_of(wanted, 200), "value");
}

static void lacks_a_text(void)
{
    expect_text(NULL, "", "value");
}

static void has_other_enumerator(void)
{
    expect_enum(light_name, LIGHT_GREEN, LIGHT_RED, "light");
}

static void has_no_enumerator(void)
{
    expect_enum(light_name, 0, LIGHT_RED, "light");
}

START_TEST(values_are_shown)
{
    expect_message(passes_all_assertions, NULL);
    expect_message(exceeds_a_bound,
                   "size(7) is 18446744073709551615; expected less "
                   "than 18446744073709551615");
    expect_message(has_other_bytes,
                   "value is \"a\\x00\" (2 bytes); expected \"a\"");
    expect_message(
        has_other_long_bytes,
        "value is \"aaaaaaaaaaaa\"... (200 bytes); expected "
        "\"aaaaaaaaaaaa\"... (200 bytes), which differs from offset 150 on");
    expect_message(lacks_a_text, "value is absent; expected \"\"");
    expect_message(has_other_enumerator,
                   "light is LIGHT_GREEN; expected LIGHT_RED");
    expect_message(has_no_enumerator, "light is 0; expected LIGHT_RED");
}
END_TEST

// --- Calls -----------------------------------------------------------------

// Stands for a test's helper, which records its call of the code under test. It
// returns true after 100 ms.
static bool tick(int ms)
{
    unit_call("tick(%d)", ms);
    return unit_truth(ms > 100);
}

// This helper forgets to record its call.
static bool silent_helper(void)
{
    return true;
}

// The list must omit the call before the scenario, merge the three equal calls,
// and show the group as one line.
static void fails_after_a_group(void)
{
    tick(1);
    unit_scenario("a job");
    for (int i = 0; i < 3; i++)
        tick(2);
    unit_calls_begin("many ticks");
    tick(3);
    tick(4);
    unit_calls_end();
    unit_effect("idle %d", 1);
    expect_true(tick(101));
    expect_true(tick(100));
}

// The list must show the group, and only the last of its calls.
static void fails_inside_a_group(void)
{
    unit_calls_begin("many ticks");
    for (int ms = 0; ms < 200; ms++)
        expect_false(tick(ms));
}

// The only call that changes state must be listed, although 100 polls follow
// it.
static void fails_after_many_polls(void)
{
    tick(0);
    unit_effect("idle %d", 1);
    for (int i = 0; i < 100; i++)
        tick(1 + i % 2);
    expect_false(tick(101));
}

// The accused call changes nothing, and 100 polls follow it.
static void fails_long_after_the_accused_call(void)
{
    tick(7);
    for (int i = 0; i < 100; i++)
        tick(1 + i % 2);
    unit_accuse("tick(%d)", 7);
    expect_false(tick(101));
}

static void fails_while_muted(void)
{
    tick(1);
    unit_scenario_mute();
    expect_eq(tick(2), 1, "ticks");
}

static void dies_in_a_call(void)
{
    unit_call("tick(1)");
    raise(SIGKILL);
}

static void uses_a_silent_helper(void)
{
    tick(101);
    expect_true(silent_helper());
}

// A failure lists at most 20 calls. For fails_after_many_polls, these are the
// first call, the last 18 polls, and the failed call.
#define FOUR_POLLS                                                             \
    "  tick(1) -> false\n  tick(2) -> false\n"                                 \
    "  tick(1) -> false\n  tick(2) -> false\n"

START_TEST(calls_are_listed)
{
    expect_message(fails_after_a_group, "tick(100) is false; expected true\n"
                                        "the calls (a job):\n"
                                        "  tick(2) -> false (3 times)\n"
                                        "  many ticks; now idle 1\n"
                                        "  tick(101) -> true\n"
                                        "  tick(100) -> false");
    expect_message(fails_inside_a_group,
                   "tick(101) is true; expected false\n"
                   "the calls:\n  many ticks\n  tick(101) -> true");
    expect_message(
        fails_after_many_polls,
        "tick(101) is true; expected false\nthe calls:\n"
        "  tick(0) -> false; now idle 1\n"
        "... tick(1) -> false\n  tick(2) -> false\n" FOUR_POLLS FOUR_POLLS
            FOUR_POLLS FOUR_POLLS "  tick(101) -> true");
    expect_message(
        fails_long_after_the_accused_call,
        "tick(101) is true; expected false\nthe calls:\n"
        "  tick(7) -> false\n"
        "... tick(1) -> false\n  tick(2) -> false\n" FOUR_POLLS FOUR_POLLS
            FOUR_POLLS FOUR_POLLS "  tick(101) -> true");
    expect_message(fails_while_muted, "ticks is 0; expected 1");
    expect_message(dies_in_a_call,
                   "Received signal 9 (Killed)\nthe calls:\n  tick(1)");
}
END_TEST

START_TEST(a_helper_must_name_its_call)
{
    expect_message(
        uses_a_silent_helper,
        "a mistake in the test: its helper must name the call and its result "
        "(unit_call, unit_result)\nthe calls:\n  tick(101) -> true");
}
END_TEST

// --- Changes of state ------------------------------------------------------

// Adds 0 and 1, and then fails. The harness runs it a second time, in which
// unit_observes is true, to collect the changes of state with `observe`.
static void add_twice(void (*observe)(uint64_t sum))
{
    uint64_t sum = 0;
    for (uint64_t step = 0; step < 2; step++) {
        unit_call("add(%d)", (int)step);
        sum += step;
        if (unit_observes())
            observe(sum);
    }
    expect_eq(sum, 2, "the sum");
}

static void record_sum(uint64_t sum)
{
    unit_count("sum", sum);
}

static void die([[maybe_unused]] uint64_t sum)
{
    raise(SIGKILL);
}

static void records_changes(void)
{
    add_twice(record_sum);
}

static void dies_if_observed(void)
{
    add_twice(die);
}

START_TEST(changes_are_added_and_decide_nothing)
{
    expect_message(
        records_changes,
        "the sum is 1; expected 2\nthe calls:\n  add(0)\n  add(1); now sum 1");
    // If the second run ends differently, the first run's message stands.
    expect_message(dies_if_observed,
                   "the sum is 1; expected 2\nthe calls:\n  add(0)\n  add(1)");
}
END_TEST

int main(int argc, char **argv)
{
    // Each row has a part, a name, a test, and a time limit (0: the default).
    const struct unit_test tests[] = {
        {"check", "a failure shows both values", values_are_shown, 0},
        {"check", "a failure lists the last calls", calls_are_listed, 0},
        {"check", "a helper's truth value alone never passes",
         a_helper_must_name_its_call, 0},
        {"check",
         "a failure shows changes of state, which never alter the verdict",
         changes_are_added_and_decide_nothing, 0},
    };
    return unit_main(argc, argv, "expect", tests,
                     sizeof tests / sizeof tests[0]);
}
