// swarm_test.c - tests the fault generator (grading/swarm.h) in the simulation.
//
// The generator injects the faults that a *fault model* (ALLOW_...) permits,
// and checks the test's *promise*: that clients are answered while enough
// servers are healthy. The service here consists of lab 0's echo servers s1 to
// s4. The client c1 calls only s1, so its answers depend on s1 alone.
//
// Some tests make a promise that this service keeps, run the generator, and
// check the cluster afterward.
//
// Other tests check that the generator fails a bad service, so they need a test
// that fails. These inner tests are the *victims*, in a second table. For
// example:
//
//     expect_failure("stalls", "this fault lasts: pause s1");
//
// This runs the program again with SWARM_VICTIMS set, selects the victim with
// "stalls" in its name, and expects it to fail with that message. A few victims
// pass, and only serve to count faults over many seeds.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "common/runtime/alloc.h"
#include "common/runtime/process.h"
#include "common/runtime/sanitizer.h"
#include "grading/harness/check/expect.h"
#include "grading/swarm.h"
#include "lab0-echo/api.pb-c.h"

enum {
    SEEDS = 40,
    FEW_SEEDS = 6,
    MANY_SEEDS = 150,
    CALL_TICKS = 8, // the timeout of one call
    SOON = 100,     // the ticks in which an answer is promised
    CALLS_IN_A_TICK = 20,
    OPERATIONS = 100, // the budget of a phase
    OUTPUT_MAX = 1 << 16,

    // Two fault models. In the first, a crashed server never restarts.
    FAIL_STOP =
        ALLOW_KILL | ALLOW_PAUSE | ALLOW_CUT | ALLOW_LOSS | ALLOW_SOCKET,
    EVERYTHING = FAIL_STOP | ALLOW_RESTART | ALLOW_RESTART_EMPTY | ALLOW_DISK |
                 ALLOW_CLOCK,
};

// Each test sets the fault model of the servers, roles[0], through `start`.
static struct cluster_role roles[] = {
    {.name = "server", .serves = true},
    {.name = "clerks",
     .allows = ALLOW_KILL | ALLOW_PAUSE | ALLOW_RESTART_EMPTY,
     .clerks = true},
    {.name = NULL},
};

// The service keeps this promise, which demands answers only while s1 is
// healthy.
static const struct swarm_promise kept_promise = {
    .groups = {{"s1", SWARM_ALL}, {"s2 s3 s4", SWARM_MAJORITY}},
    .clients = "c1",
    .answer_ticks = SOON,
};

// --- The workload: the functions of a struct swarm_work ----------------------

// The state of one client, which the callbacks get as `arg`.
struct caller {
    struct cluster *c;
    const char *name;
    bool is_calling; // it has begun a call whose result is not counted yet
    uint64_t answered;
};

// Returns whether the client's call has ended, and counts it if it succeeded.
static bool is_idle(void *arg, const char *client)
{
    struct caller *caller = arg;
    const ProtobufCMessage *reply = NULL;
    if (client_result(caller->c, client, &reply) == CLIENT_RUNNING)
        return false;
    if (caller->is_calling && reply != NULL &&
        ((const Echo__ClerkSaid *)reply)->outcome ==
            ECHO__CLERK_SAID__OUTCOME__OK)
        caller->answered++;
    caller->is_calling = false;
    return true;
}

// Begins a call. It ignores `ticks`: an echo clerk does not retry, so a long
// deadline would be useless.
static bool begin(void *arg, const char *client, [[maybe_unused]] int ticks)
{
    static const struct rpc_method say = {&echo__clerk__descriptor, "Say"};
    struct caller *caller = arg;
    Echo__ClerkSay request = ECHO__CLERK_SAY__INIT;
    request.text = "hello";
    request.timeout_ms = (uint32_t)(CALL_TICKS * cluster_tick_ms());
    client_begin(caller->c, client, &say, &request.base);
    caller->is_calling = true;
    return true;
}

// The generator calls this in each tick. It keeps one call in progress.
static void step(void *arg)
{
    const struct caller *caller = arg;
    if (is_idle(arg, caller->name))
        begin(arg, caller->name, CALL_TICKS);
}

static uint64_t answered(void *arg, [[maybe_unused]] const char *client)
{
    return ((const struct caller *)arg)->answered;
}

// Starts the servers with this fault model, and c1. Returns a workload in which
// c1 calls s1 continuously.
static struct swarm_work start(struct cluster *c, unsigned model)
{
    static const char *const names[] = {"s1", "s2", "s3", "s4"};
    static struct caller c1;
    roles[0].allows = model;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        cluster_start(c, names[i], "server");
    cluster_start_clerks(c, "c1", "--server s1");
    c1 = (struct caller){.c = c, .name = "c1"};
    return (struct swarm_work){.arg = &c1, .step = step, .answered = answered};
}

// Starts the nodes with `start`, and returns a workload in which the generator
// *plays* c1: it decides when each call begins.
static struct swarm_work start_played(struct cluster *c, unsigned model)
{
    struct swarm_work work = start(c, model);
    work.is_idle = is_idle;
    work.begin = begin;
    work.operations = OPERATIONS;
    return work;
}

// Returns how many servers of the majority group are down.
static int count_down(struct cluster *c)
{
    return cluster_has_ended(c, "s2") + cluster_has_ended(c, "s3") +
           cluster_has_ended(c, "s4");
}

// --- Promises that are kept --------------------------------------------------

// After a run that allows every kind of fault, the flags of the network must be
// reset, and all servers must be running again.
static void all_faults_end(struct cluster *c)
{
    swarm_run(c, &kept_promise, start(c, EVERYTHING));
    ck_assert_uint_eq(cluster_last_flags(c), 0);
    ck_assert_msg(count_down(c) == 0, "a server was not restarted");
}

// If the generator plays c1, it may also kill or pause c1, and must undo that.
static void played_faults_end(struct cluster *c)
{
    swarm_run(c, &kept_promise, start_played(c, EVERYTHING));
    ck_assert(!cluster_has_ended(c, "c1") && !cluster_is_paused(c, "c1"));
}

// swarm_recover restarts the victims of faults, but must leave out a group that
// the test has stopped on purpose.
static void a_stopped_group_stays_down(struct cluster *c)
{
    struct swarm *s =
        swarm_begin(c, &kept_promise, start_played(c, EVERYTHING));
    swarm_storm(s);
    swarm_stop_group(s, "s2 s3 s4");
    swarm_pass(s, SOON);
    swarm_recover(s);
    ck_assert_int_eq(count_down(c), 3);
    ck_assert_str_eq(swarm_healthy(s), "s1");
    ck_assert(swarm_restart_group(s, "s2 s3 s4"));
    ck_assert_str_eq(swarm_healthy(s), "s1 s2 s3 s4");
    ck_assert(!cluster_has_ended(c, "s3"));
    swarm_end(s);
}

// Returns whether `fault` is given as the reason why `node` may not have
// reached s1 recently. A test for NULL would not do, since a stalled thread is
// an excuse too, and can occur in any run.
static bool is_excused_by(struct swarm *s, const char *node, const char *fault)
{
    const char *excuse = swarm_excuse(s, node, "s1", CALL_TICKS);
    return excuse != NULL && strcmp(excuse, fault) == 0;
}

// An *excuse* is a fault that may explain a stall. The model allows only
// pauses, so swarm_silence must pause s2. That excuse outlives the pause by the
// CALL_TICKS that is_excused_by looks back.
static void an_excuse_names_its_fault(struct cluster *c)
{
    struct swarm *s = swarm_begin(c, &kept_promise, start(c, ALLOW_PAUSE));
    swarm_silence(s, "s2");
    ck_assert(is_excused_by(s, "s2", "pause s2"));
    ck_assert(!is_excused_by(s, "s3", "pause s2"));
    swarm_heal(s);
    ck_assert(is_excused_by(s, "s2", "pause s2"));
    swarm_pass(s, 2 * CALL_TICKS);
    ck_assert(!is_excused_by(s, "s2", "pause s2"));
    swarm_end(s);
}

// Passing is most of the check, since the harness fails any test that injects a
// fault which the role forbids.
static void only_faults_of_the_role_occur(struct cluster *c)
{
    swarm_run(c, &kept_promise, start(c, ALLOW_PAUSE));
    ck_assert_uint_eq(cluster_starts(c, "s2"), 1);
}

// Crashes are permanent here. So the generator must spare s1, which the promise
// needs, and may kill only one of the group of three.
static void enough_servers_survive(struct cluster *c)
{
    swarm_run(c, &kept_promise, start(c, FAIL_STOP));
    ck_assert(!cluster_has_ended(c, "s1"));
    ck_assert_int_le(count_down(c), 1);
}

// A draw depends only on the seed and its name, so "size" gives the same number
// again after 200 other draws. Small and large numbers must both be common.
static void draws_are_independent_and_spread(struct cluster *c)
{
    enum { DRAWS = 200, MOST = 1000000, SMALL = 100, LARGE = 10000 };
    int first = swarm_draw(c, "size", 1, MOST);
    int small = 0;
    int large = 0;
    for (int i = 0; i < DRAWS; i++) {
        int drawn = swarm_draw(c, unit_text("size %d", i), 1, MOST);
        ck_assert(drawn >= 1 && drawn <= MOST);
        small += drawn < SMALL;
        large += drawn > LARGE;
    }
    ck_assert_int_eq(swarm_draw(c, "size", 1, MOST), first);
    // Each end has a third of the orders of magnitude. Expect half of that.
    ck_assert_int_ge(small, DRAWS / 6);
    ck_assert_int_ge(large, DRAWS / 6);
}

// --- The victims -------------------------------------------------------------

// Promises that any majority can serve, although c1 depends on s1.
static void victim_stalls(struct cluster *c)
{
    struct swarm_promise promise = kept_promise;
    promise.groups[0] = (struct swarm_group){"s1 s2 s3 s4", SWARM_MAJORITY};
    promise.groups[1] = (struct swarm_group){};
    swarm_run(c, &promise, start(c, ALLOW_PAUSE));
}

static void victim_fails(struct cluster *c)
{
    cluster_fail(c, "the victim ran");
}

// Promises that a server needs only one byte of memory.
static void victim_needs_memory(struct cluster *c)
{
    struct swarm_promise promise = kept_promise;
    promise.bounds.memory_bytes = 1;
    swarm_run(c, &promise, start(c, ALLOW_PAUSE));
}

// Makes up to CALLS_IN_A_TICK calls, one after the other.
static void call_often(void *arg)
{
    struct caller *caller = arg;
    for (int i = 0; i < CALLS_IN_A_TICK && is_idle(arg, caller->name); i++) {
        begin(caller, caller->name, CALL_TICKS);
        client_wait(caller->c, caller->name, SOON);
    }
}

// Promises that a server makes at most 2 calls to each node for each tick and
// operation. The client c2 poses as a server, and makes far more.
static void victim_sends_too_much(struct cluster *c)
{
    struct caller c2 = {.c = c, .name = "c2"};
    struct swarm_work work = start(c, ALLOW_CLOCK);
    cluster_start_clerks(c, "c2", "--server s1");
    work.on_tick = call_often;
    work.test = &c2;
    struct swarm_promise promise = kept_promise;
    promise.groups[0].nodes = "s1 c2";
    promise.bounds.calls = 2;
    swarm_run(c, &promise, work);
}

// A fake service for c1 and c2, with an array entry for each. It answers each
// operation at once, until it *fades*. From then on, it answers only one in
// `rarity` operations of each client.
struct fading {
    uint64_t rarity[2], begun[2], answered[2];
    bool has_faded;
};

static bool is_always_idle(void *, [[maybe_unused]] const char *client)
{
    return true;
}

static bool begin_fading(void *arg, const char *client,
                         [[maybe_unused]] int ticks)
{
    struct fading *service = arg;
    int i = client[1] - '1'; // "c1" is 0, and "c2" is 1
    if (!service->has_faded || ++service->begun[i] % service->rarity[i] == 0)
        service->answered[i]++;
    return true;
}

static uint64_t answered_fading(void *arg, const char *client)
{
    return ((const struct fading *)arg)->answered[client[1] - '1'];
}

// Measures the rate of the fake service, lets it fade, and expects it to
// recover.
static void fade(struct cluster *c, struct fading service)
{
    struct swarm_promise promise = kept_promise;
    promise.clients = "c1 c2";
    start(c, ALLOW_PAUSE);
    cluster_start_clerks(c, "c2", "--server s1");
    struct swarm *s =
        swarm_begin(c, &promise,
                    (struct swarm_work){.arg = &service,
                                        .answered = answered_fading,
                                        .is_idle = is_always_idle,
                                        .begin = begin_fading,
                                        .operations = OPERATIONS});
    swarm_measure(s);
    service.has_faded = true;
    swarm_expect_recovery(s);
    swarm_end(s);
}

// Both clients keep only 5 % of their rate, which is far from a recovery.
static void victim_stays_slow(struct cluster *c)
{
    fade(c, (struct fading){.rarity = {20, 20}});
}

// c1 keeps its full rate, so the total is high enough. But c2 gets no answer.
static void victim_starves(struct cluster *c)
{
    fade(c, (struct fading){.rarity = {1, UINT64_MAX}});
}

// Declares two guarantees that some seeds must check, and checks only one.
static void victim_skips_a_check(struct cluster *)
{
    swarm_demands("one bound");
    swarm_demands("another bound");
    swarm_has_checked("one bound");
}

// --- Running the victims -----------------------------------------------------

// Runs the victims that have `name` in their names, and returns the exit
// status. `tool` is a shell command that gets this program's path as its last
// argument, or "" to run the program directly.
static int run_victims(const char *tool, const char *name,
                       char output[OUTPUT_MAX])
{
    char *self = process_own_path();
    // The child gets a clean environment, so that this run's settings do not
    // reach it. T selects tests by name, and `tool` can use $self.
    char *command = xasprintf(
        "self=\"%s\"; env -i PATH=\"$PATH\" TMPDIR=\"$TMPDIR\" SWARM_VICTIMS=1 "
        "LAB_TIME_SCALE=\"$LAB_TIME_SCALE\" SEED=1 T='%s' %s \"$self\" 2>&1",
        self, name, tool);
    FILE *in = popen(command, "re");
    ck_assert_ptr_nonnull(in);
    output[fread(output, 1, OUTPUT_MAX - 1, in)] = '\0';
    int status = pclose(in);
    free(command);
    free(self);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

// Runs a victim, and checks the exit status and a part of the output.
static void expect_run(const char *tool, const char *name, int wanted,
                       const char *message)
{
    static char output[OUTPUT_MAX];
    int status = run_victims(tool, name, output);
    ck_assert_msg(status == wanted && strstr(output, message) != NULL,
                  "expected status %d and '%s'; got %d and:\n%.2000s", wanted,
                  message, status, output);
}

static void expect_failure(const char *name, const char *message)
{
    expect_run("", name, 1, message);
}

// Runs a victim with so many seeds under bin/sim, and checks the exit status
// and a part of the output. bin/sim is in the same build directory as tests/.
static void expect_of_seeds(int seeds, const char *name, int wanted,
                            const char *message)
{
    const char *tool = unit_text("\"${self%%/tests/*}/bin/sim\" -n %d", seeds);
    expect_run(tool, name, wanted, message);
}

// The two victims list each kind of fault in their `marks`, where "deed kill"
// means that a run has killed a node. bin/sim runs a test with many seeds, and
// fails it if no seed reaches one of its marks.
static void every_kind_occurs(struct cluster *)
{
    expect_of_seeds(MANY_SEEDS, "meets every kind", 0, "0 failed");
    expect_of_seeds(SEEDS, "meets the extra kinds", 0, "0 failed");
}

// Pins the total number of faults in the *published* seeds, which grading uses.
// bin/sim prints it as "deed". Almost any change of a kind's weight, or of the
// order of draws, changes it.
static void published_seeds_stay(struct cluster *)
{
    expect_of_seeds(SEEDS, "is published", 0, " 5102 deed,");
}

// bin/sim reports an unchecked guarantee as a failure only from 150 seeds on.
static void a_missed_check_fails(struct cluster *)
{
    expect_of_seeds(MANY_SEEDS, "skips a check", 1,
                    "150 of 150 seeds checked: one bound\nFAILED     0 of 150 "
                    "seeds checked: another bound");
}

static void a_low_rate_fails(struct cluster *)
{
    expect_failure("stays slow", "the rate has not recovered");
    expect_failure("starves", "c2 starves");
}

static void a_stall_fails(struct cluster *)
{
    expect_failure("stalls", "this fault lasts: pause s1");
}

static void too_much_traffic_fails(struct cluster *)
{
    expect_failure("sends too much", "calls from c2 to s1");
}

#ifndef WITH_SANITIZER // with one, memory is not measured
static void too_much_memory_fails(struct cluster *)
{
    expect_failure("needs memory", "in memory");
}
#endif

// A *retired* test has been replaced, and stays only for its saved traces.
static void a_retired_test_needs_its_whole_name(struct cluster *)
{
    static char output[OUTPUT_MAX];
    run_victims("", "is retired", output);
    ck_assert_msg(strstr(output, "the victim ran") == NULL, "%.2000s", output);
    expect_failure("a victim is retired", "the victim ran");
}

// TEST(name, function, claim, further fields of struct graded_test). All tests
// belong to the part "harness", have 60 seconds and these nodes, and have no
// section of an assignment and no points. None needs a claim, so that is NULL.
#define TEST(...)                                                              \
    CLUSTER_TEST("harness", 60, "s1 s2 s3 s4 c1 c2", NULL, 0, GRADED_SAFETY,   \
                 __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST("all faults end", all_faults_end, NULL, .repetitions = SEEDS),
    TEST("only faults that the role allows occur",
         only_faults_of_the_role_occur, NULL, .repetitions = SEEDS),
    TEST("enough servers survive", enough_servers_survive, NULL,
         .repetitions = SEEDS),
    TEST("draws are independent, and of all sizes",
         draws_are_independent_and_spread, NULL),
    TEST("every kind of fault occurs", every_kind_occurs, NULL),
    TEST("a new kind changes no published seed", published_seeds_stay, NULL),
    TEST("a stopped group stays down until it is restarted",
         a_stopped_group_stays_down, NULL, .repetitions = FEW_SEEDS),
    TEST("an excuse names a recent fault of that node",
         an_excuse_names_its_fault, NULL),
    TEST("a demand that no seed checks fails", a_missed_check_fails, NULL),
    TEST("a low rate fails, and so does a client that starves",
         a_low_rate_fails, NULL),
    TEST("a stall fails, and names the fault that lasts", a_stall_fails, NULL),
    TEST("too much traffic fails", too_much_traffic_fails, NULL),
#ifndef WITH_SANITIZER
    TEST("too much memory fails", too_much_memory_fails, NULL),
#endif
    TEST("a retired test runs only by its whole name",
         a_retired_test_needs_its_whole_name, NULL),
};

static const struct cluster_test victims[] = {
    TEST("a victim meets every kind", all_faults_end, NULL, .generated = true,
         .marks = "deed kill;deed power;deed wipe;deed crash;deed disk;"
                  "deed pause;deed hold;deed hide;deed delete;deed cut;"
                  "deed split;deed lose;deed lose-replies;deed late;"
                  "deed delay;deed clock"),
    TEST("a victim meets the extra kinds", played_faults_end, NULL,
         .generated = true,
         .marks = "deed hang;deed block;deed block-replies;deed narrow;deed "
                  "kill-clients;deed pause-clients"),
    TEST("a victim is published", played_faults_end, NULL, .generated = true,
         .published_seeds = SEEDS),
    TEST("a victim skips a check", victim_skips_a_check, NULL),
    TEST("a victim stays slow", victim_stays_slow, NULL),
    TEST("a victim starves", victim_starves, NULL),
    TEST("a victim stalls", victim_stalls, NULL, .repetitions = SEEDS),
    TEST("a victim needs memory", victim_needs_memory, NULL),
    TEST("a victim sends too much", victim_sends_too_much, NULL,
         .repetitions = FEW_SEEDS),
    TEST("a victim is retired", victim_fails, NULL, .retired = true),
};

int main(int argc, char **argv)
{
    static const struct cluster_lab lab = {"lab0", "lab0", roles,
                                           "each test has its own"};
    if (getenv("SWARM_VICTIMS") != NULL)
        return cluster_main(argc, argv, "swarm victims", &lab, victims,
                            sizeof victims / sizeof *victims);
    return cluster_main(argc, argv, "swarm", &lab, tests,
                        sizeof tests / sizeof *tests);
}
