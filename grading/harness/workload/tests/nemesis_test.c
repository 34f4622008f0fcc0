// nemesis_test.c - tests which faults the nemesis injects and undoes, and the
// functions of cluster.h that it relies on.
//
// The *nemesis* (grading/nemesis.h) injects random faults while a test runs. A
// test describes the faults that it wants in a `struct nemesis_spec`.
// nemesis_run injects them, and nemesis_mend ends all that remain.
//
// Each test here simulates four of lab 0's echo servers, and one client:
//
//     s1 s2 s3   the servers that suffer the faults
//     center     stands for a node that all servers need, like a view service
//     c1         calls only s1, so its answer shows whether it can reach s1
//
// A kill, a pause or a partition must be allowed twice, by ALLOW_ flags: in the
// servers' *fault model*, which a lab would define, and in spec.allows. Lost
// and delayed messages need only ALLOW_LOSS in the fault model. Each seed
// selects a few of the allowed kinds, so every test runs with many seeds. With
// spec.every_kind, nemesis_run ends with one fault of each kind that the seed
// has left out.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "grading/nemesis.h"
#include "lab0-echo/api.pb-c.h"

enum {
    SEEDS = 24,
    CALL_TICKS = 8, // the timeout of c1's call
    SOON = 100,     // the ticks after which c1 must have reported a result
    FAULTS = ALLOW_KILL | ALLOW_PAUSE | ALLOW_CUT,
};

// Each test sets the fault model of the servers, roles[0], through start_nodes.
static struct cluster_role roles[] = {
    {.name = "server", .serves = true},
    {.name = "clerks", .clerks = true},
    {.name = NULL},
};

// Starts the nodes, with `model` as the servers' fault model. With `majority`,
// more than half of them must survive. Returns a spec for faults that are at
// most 2 ticks apart, and last at most 4.
static struct nemesis_spec start_nodes(struct cluster *c, unsigned model,
                                       bool majority)
{
    roles[0].allows = model;
    roles[0].majority = majority;
    static const char *const names[] = {"s1", "s2", "s3", "center"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        cluster_start(c, names[i], "server");
    cluster_start_clerks(c, "c1", "--server s1");
    return (struct nemesis_spec){.servers = "s1 s2 s3",
                                 .center = "center",
                                 .clients = "c1",
                                 .allows = FAULTS,
                                 .gap = 2,
                                 .lasts = 4};
}

// Has c1 call s1 once, and returns whether the call succeeded.
static bool is_answered(struct cluster *c)
{
    static const struct rpc_method say = {&echo__clerk__descriptor, "Say"};
    Echo__ClerkSay request = ECHO__CLERK_SAY__INIT;
    request.timeout_ms = (uint32_t)(CALL_TICKS * cluster_tick_ms());
    client_begin(c, "c1", &say, &request.base);
    ck_assert_int_eq(client_wait(c, "c1", SOON), CLIENT_OK);
    const ProtobufCMessage *reply = NULL;
    client_result(c, "c1", &reply);
    return ((const Echo__ClerkSaid *)reply)->outcome ==
           ECHO__CLERK_SAID__OUTCOME__OK;
}

// Takes a void pointer, so that it can be a callback of the nemesis.
static void expect_no_answer(void *cluster)
{
    ck_assert_msg(!is_answered(cluster), "c1 has reached s1");
}

// Returns the number of lines in the test's event log that contain `text`.
static int count_logged(const char *text)
{
    FILE *event_log = fopen("log/harness", "re");
    ck_assert_ptr_nonnull(event_log);
    int count = 0;
    char line[256];
    while (fgets(line, sizeof line, event_log) != NULL)
        count += strstr(line, text) != NULL;
    fclose(event_log);
    return count;
}

// --- Every kind --------------------------------------------------------------

// With every fault allowed, the event log must mention each kind. Afterward, no
// fault may be left.
static void every_kind_occurs(struct cluster *c)
{
    // These are parts of the log lines for a crash, a pause and a held thread;
    // for a server that is cut off from another one, from the center, from
    // both, and from the client; and for lost requests, lost replies, late
    // requests and delayed calls. A final "s" begins a server's name.
    static const char *const expected[] = {
        " crash s",   " pause s",     " hold s",  " to s",
        " to center", "and center s", "and c1",   "% of requests,",
        " replies",   " ms late",     "calls by "};
    struct nemesis_spec spec =
        start_nodes(c, FAULTS | ALLOW_LOSS | ALLOW_RESTART, false);
    spec.allows |= ALLOW_RESTART;
    spec.every_kind = true;
    nemesis_run(c, NULL, &spec);
    for (size_t i = 0; i < sizeof expected / sizeof *expected; i++)
        ck_assert_msg(count_logged(expected[i]) > 0, "no step has '%s'",
                      expected[i]);
    // Each crash is followed by a restart. So are at least two kills: an
    // ordinary one, and one whose server restarts at once.
    ck_assert_int_ge(count_logged(" restart "), count_logged(" crash s") + 2);
    ck_assert(is_answered(c));
    // The nemesis has also reset the network's flags (enum fault_flag).
    ck_assert_uint_eq(cluster_last_flags(c), 0);
}

static int count_dead(struct cluster *c)
{
    return cluster_has_ended(c, "s1") + cluster_has_ended(c, "s2") +
           cluster_has_ended(c, "s3");
}

// A *kill* stops a server at once, and a *crash* stops it at a point in a call.
// The model has no restarts, so both are permanent.
static void two_deaths_are_of_two_kinds(struct cluster *c)
{
    struct nemesis_spec spec = start_nodes(c, FAULTS, false);
    spec.may_die = 2;
    spec.every_kind = true;
    nemesis_run(c, NULL, &spec);
    ck_assert_int_eq(count_dead(c), 2);
    ck_assert_int_eq(count_logged(" crash s"), 1);
}

// --- Undoing a fault leaves other faults in place ---------------------------

// The caller has injected a fault of its own between c1 and s1, which the
// nemesis must not undo together with its own. Checks that c1 gets no answer
// until nemesis_mend. The nemesis calls spec.add_work before each fault that
// spec.every_kind adds, so that callback checks it in between.
static void expect_fault_to_stay(struct cluster *c, struct nemesis_spec spec)
{
    spec.allows = ALLOW_PAUSE | ALLOW_CUT;
    spec.every_kind = true;
    spec.add_work = expect_no_answer;
    spec.arg = c;
    nemesis_run(c, NULL, &spec);
    expect_no_answer(c);
    nemesis_mend(c, &spec);
    ck_assert(is_answered(c));
}

static void the_tests_partition_stays(struct cluster *c)
{
    struct nemesis_spec spec = start_nodes(c, FAULTS | ALLOW_LOSS, false);
    cluster_cut(c, "c1", "s1", CUT_SILENT);
    expect_fault_to_stay(c, spec);
}

static void the_tests_loss_rule_stays(struct cluster *c)
{
    struct nemesis_spec spec = start_nodes(c, FAULTS | ALLOW_LOSS, false);
    cluster_lose(c, "s1", NULL, 100, 0);
    expect_fault_to_stay(c, spec);
}

static void the_tests_pause_stays(struct cluster *c)
{
    struct nemesis_spec spec = start_nodes(c, FAULTS | ALLOW_LOSS, false);
    cluster_pause(c, "s1");
    expect_fault_to_stay(c, spec);
}

// A *hold* suspends one thread at a point in its code: here, the one that
// handles c1's next call. The nemesis's own pauses and holds of s1 must not
// release it. The nemesis must also keep a flag that the test has set for the
// network; FAULT_NO_REFUSED serves as an example.
static void the_tests_hold_and_flags_stay(struct cluster *c)
{
    struct nemesis_spec spec = start_nodes(c, FAULTS | ALLOW_LOSS, false);
    cluster_flags(c, FAULT_NO_REFUSED);
    cluster_hold_at(c, "s1", CRASH_BEFORE_HANDLER, NULL, 1);
    expect_no_answer(c);
    spec.servers = "s1";
    spec.allows = ALLOW_PAUSE;
    nemesis_run(c, NULL, &spec);
    never(c, !cluster_is_held(c, "s1"), 2, "the thread is released");
    ck_assert_uint_eq(cluster_last_flags(c), FAULT_NO_REFUSED);
}

// cluster_undo(c, n) must end fault number n, and no other. cluster_last_fault
// returns the number of the latest fault.
static void overlapping_faults_end_one_by_one(struct cluster *c)
{
    enum { COUNT = 4 };
    start_nodes(c, FAULTS | ALLOW_LOSS, false);

    // Undoing a hold releases its thread, and undoing a crash point disarms it.
    cluster_hold_at(c, "s1", CRASH_BEFORE_HANDLER, NULL, 1);
    expect_no_answer(c);
    cluster_undo(c, cluster_last_fault(c));
    eventually(c, !cluster_is_held(c, "s1"), 2, "the thread is released");
    cluster_crash_at(c, "s1", CRASH_BEFORE_HANDLER, NULL, 1);
    cluster_undo(c, cluster_last_fault(c));

    // Each of these faults alone blocks c1; cluster_lose takes the percentages
    // of lost requests and of lost replies. The cluster numbers the faults
    // consecutively, and the seed decides which ends first.
    unsigned first = cluster_last_fault(c) + 1;
    cluster_cut(c, "c1", "s1", CUT_SILENT);
    cluster_lose(c, "s1", NULL, 100, 0);
    cluster_partition(c, "s1 s2", "c1", CUT_REFUSE);
    cluster_lose(c, "s1", NULL, 0, 100);
    for (unsigned i = 0; i < COUNT; i++) {
        expect_no_answer(c);
        unsigned fault = first + (unsigned)((cluster_seed(c) + i) % COUNT);
        cluster_undo(c, fault);
        cluster_undo(c, fault); // a second undo does nothing
    }
    ck_assert(is_answered(c));
}

// --- The fault model --------------------------------------------------------

// Passing is most of the check, since the harness fails any test that injects a
// fault which the role forbids.
static void only_faults_of_the_role_occur(struct cluster *c)
{
    struct nemesis_spec spec = start_nodes(c, ALLOW_PAUSE, false);
    nemesis_run(c, NULL, &spec);
    // A fault of messages is logged with its share, which every_kind_occurs
    // checks, as in "lose 40 % of requests".
    ck_assert_int_eq(count_logged("% of "), 0);
    ck_assert_int_eq(count_dead(c), 0);
}

// The spec permits three deaths, but the role needs two of the three servers.
static void a_majority_survives(struct cluster *c)
{
    struct nemesis_spec spec = start_nodes(c, FAULTS | ALLOW_LOSS, true);
    spec.allows = ALLOW_KILL | ALLOW_RESTART; // the role has no restarts
    spec.may_die = 3;
    spec.every_kind = true;
    nemesis_run(c, NULL, &spec);
    nemesis_mend(c, &spec);
    ck_assert_int_eq(count_dead(c), 1);
}

// A rule that loses all requests from a list of callers blocks c1 only if the
// list names it.
static void a_rule_takes_several_callers(struct cluster *c)
{
    start_nodes(c, ALLOW_LOSS, false);
    struct cluster_rule rule = {.from = "s2 s3", .lose_request_percent = 100};
    cluster_inject(c, &rule);
    ck_assert(is_answered(c));
    rule.from = "s2 c1 s3";
    cluster_inject(c, &rule);
    expect_no_answer(c);
    cluster_undo(c, cluster_last_fault(c));
    ck_assert(is_answered(c));
}

// Compares the wall clock of s1, which is set back and then drifts at several
// rates, with the untouched one of s2. At a drift of 25 percent, s1's clock
// must gain 25 ms for every 100 ms of s2's.
static void wall_clocks_step_and_drift(struct cluster *c)
{
    cluster_step_clock(c, "s1", -5000);
    start_nodes(c, ALLOW_CLOCK, false);
    int64_t skew_ms = -5000;
    for (int percent = -100; percent <= 100; percent += 25) {
        int64_t from_ms = cluster_wall_ms(c, "s2");
        cluster_drift_clock(c, "s1", percent);
        cluster_wait_ticks(c, 1 + (int)cluster_random(c, 9));
        int64_t now_ms = cluster_wall_ms(c, "s2");
        int64_t expected_ms = skew_ms + (now_ms - from_ms) * percent / 100;
        skew_ms = cluster_wall_ms(c, "s1") - now_ms;
        ck_assert_int_le(llabs(skew_ms - expected_ms), 1); // rounding
    }
}

// All tests belong to the part "harness", have 30 seconds and these nodes, and
// have no section of an assignment, no points and no claim.
#define TEST(name, run)                                                        \
    CLUSTER_TEST("harness", 30, "s1 s2 s3 center c1", NULL, 0, GRADED_SAFETY,  \
                 name, run, NULL, .repetitions = SEEDS)

static const struct cluster_test tests[] = {
    TEST("every kind of fault occurs", every_kind_occurs),
    TEST("two deaths include a kill and a crash", two_deaths_are_of_two_kinds),
    TEST("the test's own partition stays", the_tests_partition_stays),
    TEST("the test's own loss rule stays", the_tests_loss_rule_stays),
    TEST("the test's own pause stays", the_tests_pause_stays),
    TEST("the test's own hold and flags stay", the_tests_hold_and_flags_stay),
    TEST("overlapping faults end one by one",
         overlapping_faults_end_one_by_one),
    TEST("only faults that the role allows occur",
         only_faults_of_the_role_occur),
    TEST("a majority survives", a_majority_survives),
    TEST("a rule can name several callers", a_rule_takes_several_callers),
    TEST("wall clocks step and drift", wall_clocks_step_and_drift),
};

int main(int argc, char **argv)
{
    static const struct cluster_lab lab = {"lab0", "lab0", roles,
                                           "each test has its own"};
    return cluster_main(argc, argv, "nemesis", &lab, tests,
                        sizeof tests / sizeof tests[0]);
}
