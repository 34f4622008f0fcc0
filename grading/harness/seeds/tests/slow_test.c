// slow_test.c - stories run again on a slow network (check/slow_network.h), and
// a simulated test that waits forever ends with its cause.
//
// With VICTIMS set in the environment, this program runs the *victims*, sample
// tests on a cluster of lab 0, instead of its own tests.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/clock.h"
#include "grading/cluster.h"
#include "grading/harness/check/crash.h"
#include "grading/harness/check/scenario.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/tests/tools.h"
#include "lab0-echo/api.pb-c.h"

// --- Victims ----------------------------------------------------------------

static void begin_say(struct cluster *c, uint32_t timeout_ms)
{
    static const struct rpc_method say = {&echo__clerk__descriptor, "Say"};
    cluster_start(c, "s1", "server");
    cluster_start_clerks(c, "c1", "--server s1");
    Echo__ClerkSay request = ECHO__CLERK_SAY__INIT;
    request.text = "hello";
    request.timeout_ms = timeout_ms;
    client_begin(c, "c1", &say, &request.base);
}

static bool was_answered(struct cluster *c)
{
    const ProtobufCMessage *reply = NULL;
    return client_result(c, "c1", &reply) == CLIENT_OK &&
           ((const Echo__ClerkSaid *)reply)->outcome ==
               ECHO__CLERK_SAID__OUTCOME__OK;
}

// The timeout is in ticks, and should be in milliseconds.
static void has_a_wrong_timeout(struct cluster *c)
{
    begin_say(c, 40);
    eventually(c, was_answered(c), 400, "c1 gets an answer");
}

static void judges_speed(struct cluster *c)
{
    begin_say(c, 1000);
    eventually(c, was_answered(c), 1, "c1 gets an answer");
}

static void loops(struct cluster *c)
{
    for (;;)
        cluster_wait_ticks(c, 100);
}

static void polls(void *)
{
    unit_scenario("of a mock");
    unit_call("wait(forever)");
    for (;;)
        clock_sleep_ms(1);
}

#define VICTIM(kind, name, run, ...)                                           \
    CLUSTER_TEST("0", 5, "s1 c1", "1", 0, GRADED_##kind, name, run, "",        \
                 __VA_ARGS__)

static int cluster_victims_main(int argc, char **argv)
{
    static const struct cluster_role roles[] = {
        {.name = "server", .allows = ALLOW_SLOW, .serves = true},
        {.name = "clerks", .clerks = true},
        {.name = NULL}};
    static const struct cluster_lab lab = {"lab0", "lab0", roles, ""};
    static const struct cluster_test all[] = {
        VICTIM(PROGRESS, "wrong timeout", has_a_wrong_timeout, ),
        VICTIM(PROGRESS, "passes: speed", judges_speed, ),
        VICTIM(LIMIT, "passes: limit", has_a_wrong_timeout, ),
        VICTIM(PROGRESS, "passes: exempt", has_a_wrong_timeout,
               .fast_only = "it is a victim"),
        VICTIM(PROGRESS, "loops", loops, ),
    };
    return cluster_main(argc, argv, "victims", &lab, all,
                        sizeof all / sizeof *all);
}

static int unit_victim_main(int argc, char **argv)
{
    const struct graded_test victim =
        GRADED_TEST("0", "1", 0, GRADED_PROGRESS, "polls", polls, "");
    return graded_main(argc, argv, "victims", &victim, 1);
}

// --- Tests ------------------------------------------------------------------

static char output[TEXT_MAX]; // of the last command

// Returns the exit status.
static int run_victims(const char *settings)
{
    return shellf(output, "env -u PART -u T VICTIMS=cluster SEED=1 %s \"%s\"",
                  settings, own_program());
}

START_TEST(a_wrong_timeout_fails)
{
    // With a sanitizer, only the given seed runs.
    const char *settings = crash_is_sanitized()
                               ? "T='wrong timeout' SEED=9000000002"
                               : "T='wrong timeout'";
    ck_assert_int_eq(run_victims(settings), 1);
    assert_said(output, "on a slow network: not within 1200 ticks");
    assert_said(output, "SEED=9000000002");
}
END_TEST

START_TEST(the_seed_selects_the_network)
{
    ck_assert_int_eq(run_victims("SIM_RUN='0 8999999999 1 2'"), 0);
    char *second = strchr(output, '\n');
    ck_assert_ptr_nonnull(second);
    *second++ = '\0';
    assert_said(output, "\"finding\": \"passed\"");
    assert_said(second, "\"message\": \"on a slow network: ");
}
END_TEST

START_TEST(grading_ends_with_the_slow_run)
{
    ck_assert_int_eq(run_victims("SIM_PUBLISHED='0 2' 2>&1"), 0);
    char *second = strchr(output, '\n');
    ck_assert_ptr_nonnull(second);
    *second++ = '\0';
    assert_said(output, "\"finding\": \"passed\"");
    assert_said(second, "\"finding\": \"waited\"");
    assert_said(second, "\"slow_seed\": 9000000002");
    ck_assert_str_eq(strchr(second, '\n'), "\n");
}
END_TEST

START_TEST(speed_is_not_judged)
{
    ck_assert_int_eq(run_victims("T=passes"), 0);
    assert_said(output, "3 passed, 0 failed");
}
END_TEST

START_TEST(an_endless_wait_ends)
{
    ck_assert_int_eq(run_victims("T=loops"), 1);
    assert_said(output, "still waits after 100 simulated seconds");
    assert_said(output, "slow_test.c:");
    ck_assert_int_eq(run_victims("VICTIMS=unit"), 1);
    assert_said(output, "the test still waits after");
    assert_said(output, "wait(forever)");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"seeds", "a timeout in ticks fails on the slow network",
         a_wrong_timeout_fails, 30},
        {"seeds", "the seed selects the network", the_seed_selects_the_network,
         30},
        {"seeds", "the slow run replaces a story's second published seed",
         grading_ends_with_the_slow_run, 30},
        {"seeds", "the slow network does not judge speed", speed_is_not_judged,
         30},
        {"seeds", "a test that waits forever ends with its cause",
         an_endless_wait_ends, 60},
    };
    const char *kind = getenv("VICTIMS");
    if (kind == NULL)
        return unit_main(argc, argv, "slow network", tests,
                         sizeof tests / sizeof *tests);
    return strcmp(kind, "unit") == 0 ? unit_victim_main(argc, argv)
                                     : cluster_victims_main(argc, argv);
}
