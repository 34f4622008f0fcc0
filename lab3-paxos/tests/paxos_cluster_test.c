// Part 3a: agreement between peers that are connected, sooner or later. The
// same tests run between processes and in simulation.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/expect.h"
#include "lab3-paxos/paxos.h"
#include "lab3-paxos/tests/peers.h"
#include "lab3-paxos/tests/points.h"

enum {
    WHILE = 40,    // ticks: for what must not happen
    MIB = 1 << 20, // bytes
    MANY = 30,     // instances
    CROWD = 500,   // of them, all at once
};

// --- Who proposes ----------------------------------------------------------

static const char *fate_name(int fate)
{
    return UNIT_ENUM(fate, FATE_PENDING, FATE_DECIDED, FATE_FORGOTTEN);
}

static void one_proposes_all_learn(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    peers_start(p, "s1", 0, "hello");
    peers_await(p, "s1 s2 s3", 0, SOON);
    peers_expect(p, 0, "hello");
    peers_start(p, "s1 s2 s3", 1, "same"); // or all propose it
    peers_await(p, "s1 s2 s3", 1, SOON);
    peers_expect(p, 1, "same");
    peers_expect_fate(p, "s1 s2 s3", 2, FATE_PENDING);
    peers_end(p);
}

static void let_all_propose(struct peers *p, int64_t first, int64_t count)
{
    for (int64_t i = first; i < first + count; i++)
        for (unsigned k = 0; k < 5; k++)
            peers_start(p, peer_name(k), i, peer_name(k));
    for (int64_t i = first; i < first + count; i++)
        peers_await(p, "s1 s2 s3 s4 s5", i, SOON);
}

// s1 has often sent Decide before the others start. So in the second part
// Decide is lost, and the others cannot ask s1: they have to find its value
// among the accepted ones.
static void all_propose_different_values(struct cluster *c)
{
    struct peers *p = peers_begin(c, 5);
    let_all_propose(p, 0, MANY);
    cluster_lose(c, "s1 s2 s3 s4 s5", "Paxos.Decide", 100, 0);
    cluster_cut(c, "s2 s3 s4 s5", "s1", CUT_REFUSE);
    let_all_propose(p, MANY, MANY / 2);
    peers_end(p);
}

static void instances_start_in_any_order(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_expect_eq(c, peers_max(p, "s1"), -1, "Max at s1");
    peers_start(p, "s1", 7, "7");
    peers_start(p, "s1", 6, "6");
    peers_start(p, "s2", 5, "5");
    peers_await(p, "s1 s2 s3", 7, SOON);
    peers_start(p, "s1", 4, "4");
    peers_start(p, "s2", 3, "3");
    for (int64_t i = 3; i <= 7; i++)
        peers_await(p, "s1 s2 s3", i, SOON);
    peers_expect_fate(p, "s1", 2, FATE_PENDING);
    for (unsigned k = 0; k < 3; k++)
        cluster_expect_eq(c, peers_max(p, peer_name(k)), 7, "Max at s%u",
                          k + 1);
    peers_end(p);
}

// --- Values ----------------------------------------------------------------

static void any_bytes_are_a_value(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    unsigned char *bytes = malloc(MIB);
    for (size_t i = 0; i < MIB; i++)
        bytes[i] = (unsigned char)(i * 7 + i / 256);
    peers_start_value(p, "s1", 0, slice_of(bytes, MIB));
    peers_start_value(p, "s2", 1, slice_of(bytes, 256));
    peers_start_value(p, "s3", 2, slice_of(NULL, 0));
    peers_start_value(p, "s3", 3, slice_of("", 1));
    for (int64_t i = 0; i < 4; i++) {
        eventually(c, peers_know(p, "s1 s2 s3", i) > 0, SOON,
                   "a peer knows the value of instance %" PRId64, i);
        peers_ask(p, "s1 s2 s3", i);
        peers_await(p, "s1 s2 s3", i, SOON);
    }
    free(bytes);
    peers_end(p);
}

// --- Waiting ---------------------------------------------------------------

// One wait and one round after a partition, however many have failed before.
// s1 has already decided the instance MANY.
static void expect_decisions_after_a_partition(struct cluster *c,
                                               struct peers *p)
{
    enum { ROUNDS = 60 }; // ticks for several of them
    cluster_partition(c, "s1", "s2 s3", CUT_SILENT);
    for (int64_t i = 0; i < MANY; i++)
        peers_start(p, "s1", i, "soon");
    peers_expect_none(p, "s1", 0, ROUNDS);
    cluster_heal(c);
    eventually(c, peers_status(p, "s1").decided == 1 + MANY, SOON / 8,
               "s1 has decided all instances soon after the partition");
}

static void decisions_follow_soon_after_a_partition(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    peers_decide(p, "s1", MANY, "before", SOON);
    expect_decisions_after_a_partition(c, p);
    peers_end(p);
}

// The same without paxos_propose, which belongs to a later step.
static void started_instances_resume_after_a_partition(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    peers_start(p, "s1", MANY, "before");
    peers_await(p, "s1", MANY, SOON);
    expect_decisions_after_a_partition(c, p);
    peers_end(p);
}

static void start_returns_at_once(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_partition(c, "s1", "s2 s3", CUT_SILENT);
    for (int64_t i = 0; i < 2 * MANY; i++)
        peers_start(p, "s1", i, i == 1 ? "" : "first"); // each returns at once
    peers_expect_fate(p, "s1", 0, FATE_PENDING);
    cluster_expect_eq(c, peers_max(p, "s1"), 2 * MANY - 1, "Max at s1");
    // A second Start changes nothing, whether or not a round is running.
    for (int64_t i = 0; i < 2 * MANY; i++) {
        peers_start(p, "s1", i, "second");
        cluster_wait_ticks(c, 1);
    }
    cluster_heal(c);
    for (int64_t i = 0; i < 2 * MANY; i++) {
        peers_await(p, "s1 s2 s3", i, SOON);
        peers_expect(p, i, i == 1 ? "" : "first");
    }
    peers_start(p, "s1 s2", 0, "third");                // too late
    peers_start_value(p, "s3", 0, slice_text("third")); // but not forgotten
    never(c, !peers_all_know(p, "s1 s2 s3", 0), WHILE / 4,
          "a peer no longer knows the value of instance 0");
    peers_end(p);
}

// A thread that proposes gives up. Another one has come meanwhile, or a Start:
// they go on.
static void expect_others_to_take_over(struct cluster *c, struct peers *p,
                                       int64_t instance)
{
    enum { SHORT = 30 }; // ticks
    cluster_partition(c, "s1", "s2 s3", CUT_SILENT);
    peers_begin_propose(p, "s1", instance, "a", SHORT);
    peers_begin_propose(p, "s1", instance + 1, "a", SHORT);
    peers_begin_propose(p, "s1", instance, "b", SOON);
    peers_start(p, "s1", instance + 1, "b");
    peers_expect_none(p, "s1", instance, SHORT / 2);
    cluster_heal(c);
    peers_await(p, "s1", instance, SOON);
    peers_await(p, "s1", instance + 1, SOON);
}

// The decision of another instance does not end a wait.
static void expect_a_wait_to_go_on(struct cluster *c, struct peers *p)
{
    cluster_inject(c, &(struct cluster_rule){.delay_percent = 100,
                                             .delay_min_ticks = 3,
                                             .delay_max_ticks = 3});
    peers_start(p, "s2", 7, "another");
    int64_t begun_ms = clock_now_ms();
    expect_enum(fate_name, peers_wait(p, "s2", 8, WHILE / 2), FATE_PENDING,
                "paxos_wait at s2 for the unstarted instance 8");
    if (clock_now_ms() - begun_ms < (WHILE / 2 - 1) * cluster_tick_ms())
        cluster_fail(c, "s2 waits for instance 8 and learns the value of "
                        "instance 7: paxos_wait returns before its deadline");
    cluster_clear(c);
}

static void propose_waits_for_the_decision(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    peers_decide(p, "s1", 0, "a", SOON);
    peers_expect(p, 0, "a");
    peers_expect_fate(p, "s1", 0, FATE_DECIDED);
    peers_decide(p, "s2", 0, "b", SOON); // returns another's value
    peers_expect(p, 0, "a");
    peers_start(p, "s3", 1, "c");
    peers_decide(p, "s3", 1, "d", SOON); // both at the same peer

    // The wait begins before s2 hears of the instance.
    cluster_inject(c, &(struct cluster_rule){.at = "s2",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 3,
                                             .delay_max_ticks = 3});
    peers_start(p, "s1", 2, "e");
    expect_enum(fate_name, peers_wait_for_end(p, "s2", 2, SOON), FATE_DECIDED,
                "after s1 has started instance 2, paxos_wait at s2");
    cluster_clear(c);
    expect_others_to_take_over(c, p, 3);
    expect_a_wait_to_go_on(c, p);
    peers_begin_wait(p, "s2", 9, 100 * SOON); // until s2 is stopped
    peers_end(p);
}

static void expect_no_change(struct cluster *c, struct peers *p,
                             const char *call)
{
    cluster_expect_eq(c, peers_max(p, "s1"), -1, "Max at s1 after %s", call);
    cluster_expect_eq(c, cluster_sent(c, "s1", NULL, NULL).calls, 0,
                      "calls of s1 after %s", call);
}

static void status_changes_nothing(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    peers_expect_fate(p, "s1", 5, FATE_PENDING);
    expect_no_change(c, p, "paxos_status for the unstarted instance 5");
    peers_end(p);
}

// Part 3b takes a Max beyond its log for a gap, and would fill it.
static void status_and_wait_change_nothing(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    peers_expect_fate(p, "s1", 5, FATE_PENDING);
    expect_no_change(c, p, "paxos_status for the unstarted instance 5");
    expect_enum(fate_name, peers_wait(p, "s1", 5, 4), FATE_PENDING,
                "paxos_wait at s1 for the unstarted instance 5");
    expect_no_change(c, p, "paxos_wait for the unstarted instance 5");
    peers_start(p, "s1", 5, "first");
    peers_await(p, "s1 s2 s3", 5, SOON);
    peers_expect(p, 5, "first");
    peers_end(p);
}

// A worker runs a round for the same instance, which lasts longer.
static void expect_no_wait_for_others(struct cluster *c, struct peers *p,
                                      int64_t instance)
{
    enum { SHORT = 4, LIMIT = 24 }; // ticks
    peers_start(p, "s1", instance, "started");
    eventually(c, peers_status(p, "s1").ballot > 0, SOON,
               "s1 begins its first round");
    int64_t begun_ms = clock_now_ms();
    peers_fail_to_decide(p, "s1", instance, "a", SHORT);
    int64_t took = (clock_now_ms() - begun_ms) / cluster_tick_ms();
    ck_assert_msg(took < LIMIT,
                  "Propose had a deadline after %d ticks, and returned after "
                  "%d; a worker was at work on the same instance",
                  SHORT, (int)took);
}

// After many failed rounds the next one begins much later than the deadline.
static void expect_short_waits(struct cluster *c, struct peers *p,
                               int64_t instance)
{
    enum { TIMES = 20, SHORT = 2, LIMIT = 8 }; // ticks for each
    int64_t begun_ms = clock_now_ms();
    for (int i = 0; i < TIMES; i++)
        peers_fail_to_decide(p, "s1", instance, "a", SHORT);
    int64_t took = (clock_now_ms() - begun_ms) / cluster_tick_ms();
    ck_assert_msg(took < (int64_t)TIMES * LIMIT,
                  "%d times, Propose had a deadline after %d ticks; together "
                  "they took %d ticks",
                  TIMES, SHORT, (int)took);
}

// The votes of one phase never arrive.
static void expect_phase_ends(struct cluster *c, struct peers *p,
                              int64_t instance, const char *phase)
{
    int64_t begun_ms = clock_now_ms();
    peers_fail_to_decide(p, "s1", instance, "a", WHILE / 4);
    peers_fail_to_decide(p, "s1", instance, "b", WHILE / 4);
    int64_t took = (clock_now_ms() - begun_ms) / cluster_tick_ms();
    ck_assert_msg(took < 3 * WHILE / 2,
                  "twice, Propose had a deadline after %d ticks, and got no "
                  "answer to %s; together they took %d ticks",
                  WHILE / 4, phase, (int)took);
    peers_expect_fate(p, "s1", instance, FATE_PENDING);
}

// Votes would be waited for much longer than for a deadline. And no thread
// continues what Propose has given up.
static void propose_ends_at_its_deadline(struct cluster *c)
{
    struct peers *p = peers_begin_patient(c, 3, 8);
    cluster_partition(c, "s1", "s2 s3", CUT_SILENT);
    expect_no_wait_for_others(c, p, 2);
    expect_phase_ends(c, p, 0, "Prepare");
    cluster_heal(c);
    peers_decide(p, "s1", 0, "c", SOON); // and nothing is stuck
    peers_expect(p, 0, "c"); // "a" and "b" had no quorum of promises
    peers_await(p, "s1 s2 s3", 0, SOON);
    peers_await(p, "s1 s2 s3", 2, SOON);

    cluster_lose(c, "s2 s3", "Paxos.Accept", 100, 0);
    expect_phase_ends(c, p, 3, "Accept");

    cluster_flags(c, FAULT_FAST_LOSS);
    cluster_lose(c, "s2 s3", NULL, 100, 0);
    peers_fail_to_decide(p, "s1", 1, "a", 4);
    expect_short_waits(c, p, 1);
    cluster_clear(c);
    uint64_t before = cluster_sent(c, NULL, NULL, NULL).calls;
    peers_expect_none(p, "s1 s2 s3", 1, WHILE / 2);
    cluster_expect_eq(c, cluster_sent(c, NULL, NULL, NULL).calls - before, 0,
                      "calls after the Propose at s1 has timed out");
    peers_end(p);
}

// Each round fails at once. The rounds of another thread, for another instance,
// do not cut a wait short.
static void propose_waits_after_a_failed_round(struct cluster *c)
{
    enum { TICKS = 40, ROUNDS_MAX = 4 * TICKS };
    struct peers *p = peers_begin_patient(c, 3, 8);
    cluster_flags(c, FAULT_FAST_LOSS);
    cluster_lose(c, "s2 s3", NULL, 100, 0);
    peers_begin_propose(p, "s1", 1, "b", 3 * TICKS / 4);
    peers_fail_to_decide(p, "s1", 0, "a", TICKS);
    cluster_expect_le(c, cluster_sent(c, "s1", "s2", "Paxos.Prepare").calls,
                      ROUNDS_MAX, "rounds of two Proposes at s1 in %d ticks",
                      TICKS);
    cluster_clear(c);
    peers_decide(p, "s1", 2, "c", SOON);
    peers_await(p, "s1 s2 s3", 2, SOON);
    peers_end(p);
}

// --- Some peers are unavailable --------------------------------------------

static void unreachable_peers_learn_by_proposing(struct cluster *c)
{
    struct peers *p = peers_begin(c, 5);
    peers_start(p, "s1", 0, "all");
    peers_await(p, "s1 s2 s3 s4 s5", 0, SOON);
    cluster_hide_socket(c, "s1");
    cluster_hide_socket(c, "s5");
    peers_start(p, "s2", 1, "goodbye");
    peers_await(p, "s2 s3 s4", 1, SOON);
    peers_expect_none(p, "s1 s5", 1, WHILE / 4);
    peers_start(p, "s1", 1, "unheard");
    peers_await(p, "s1 s2 s3 s4", 1, SOON);
    peers_expect_none(p, "s5", 1, WHILE / 4);
    peers_start(p, "s5", 1, "unheard, too");
    peers_await(p, "s1 s2 s3 s4 s5", 1, SOON);
    peers_expect(p, 1, "goodbye");
    peers_end(p);
}

// s3 misses the decision, and learns it from the votes for its own proposal.
static void only_the_deciding_proposer_sends_decide(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_hide_socket(c, "s3");
    peers_start(p, "s1", 0, "first");
    peers_await(p, "s1 s2", 0, SOON);
    peers_start(p, "s3", 0, "second");
    peers_await(p, "s3", 0, SOON);
    never(c, cluster_sent(c, "s3", NULL, "Paxos.Decide").calls != 0, WHILE / 4,
          "s3 sends a decision that others have made");
    peers_end(p);
}

// A one-way partition: s1 receives requests, and its own are lost.
static void peers_that_cannot_send_still_learn(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_cut(c, "s1", "s2 s3", CUT_SILENT);
    peers_start(p, "s1", 0, "unheard");
    peers_expect_none(p, "s1 s2 s3", 0, WHILE / 4);
    peers_start(p, "s2", 0, "heard");
    peers_await(p, "s1 s2 s3", 0, SOON);
    cluster_kill(c, "s3");
    peers_start(p, "s2", 1, "with its vote");
    peers_await(p, "s1 s2", 1, SOON);
    peers_end(p);
}

// s2 crashes when it has promised, s3 when it has accepted: s1 gets no votes.
static void peers_crash_in_the_middle_of_a_round(struct cluster *c)
{
    struct peers *p = peers_begin(c, 5);
    cluster_crash_at(c, "s2", CRASH_BEFORE_REPLY, "Paxos.Prepare", 1);
    cluster_crash_at(c, "s3", CRASH_BEFORE_REPLY, "Paxos.Accept", 1);
    peers_start(p, "s1", 0, "a");
    cluster_expect_crash(c, "s2", SOON);
    cluster_expect_crash(c, "s3", SOON);
    peers_await(p, "s1 s4 s5", 0, SOON);
    peers_start(p, "s4", 1, "b");
    peers_await(p, "s1 s4 s5", 1, SOON);
    peers_end(p);
}

// Proposes for the next instance. True: that was the last one.
static bool proposes_the_last(struct peers *p, int64_t *next)
{
    peers_decide(p, "s2", *next, "go", SOON);
    return ++*next > 2 * MANY;
}

static void a_hung_peer_delays_no_round(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    peers_decide(p, "s2", 0, "awake", SOON);
    cluster_pause(c, "s1"); // the first in each peer's list
    int64_t next = 1;
    // Waiting a tick for s1 in each phase would take longer than that.
    eventually(c, proposes_the_last(p, &next), 2 * MANY,
               "s2 decides %d instances, one after the other", 2 * MANY);
    cluster_resume(c, "s1");
    peers_await(p, "s2 s3", 2 * MANY, SOON);
    peers_end(p);
}

// s1 sends s3 each decision, and s3 does not answer. If a worker of s1 waited
// for each answer, it would decide the last instances much later. The timeouts
// are so long that no wait ends while all is started.
static void a_hung_peer_delays_no_decision(struct cluster *c)
{
    struct peers *p = peers_begin_patient(c, 3, 8);
    cluster_pause(c, "s3");
    for (int64_t i = 0; i < CROWD; i++)
        peers_start(p, "s1", i, "one of many");
    eventually(c, peers_status(p, "s2").decided == CROWD, MANY,
               "s2 knows the values of all %d instances", CROWD);
    cluster_resume(c, "s3");
    peers_end(p);
}

// s1 waits for votes that never arrive, in many instances at once. s2 has no
// quorum without it.
static void a_waiting_peer_still_votes(struct cluster *c)
{
    struct peers *p = peers_begin(c, 3);
    cluster_kill(c, "s3");
    cluster_cut(c, "s1", "s2", CUT_SILENT);
    for (int64_t i = 100; i < 100 + MANY; i++)
        peers_start(p, "s1", i, "stuck");
    int64_t next = 0;
    eventually(c, proposes_the_last(p, &next), 2 * MANY,
               "s2 decides %d instances, one after the other", 2 * MANY);
    peers_await(p, "s1 s2", 2 * MANY, SOON);
    peers_end(p);
}

// --- Instances are independent ---------------------------------------------

// Instance 0 cannot be decided for now: s2 is slow with its Prepare, and the
// timeouts of s1 are longer than the test.
static void instances_do_not_wait_for_each_other(struct cluster *c)
{
    struct peers *p = peers_begin_patient(c, 2, SOON);
    cluster_hold_at(c, "s2", CRASH_BEFORE_HANDLER, "Paxos.Prepare", 1);
    peers_start(p, "s1", 0, "stuck");
    eventually(c, cluster_is_held(c, "s2"), SOON,
               "s2 gets a message Prepare from s1");
    for (int64_t i = 1; i <= MANY; i++)
        peers_start(p, "s1", i, "free");
    for (int64_t i = 1; i <= MANY; i++)
        peers_await(p, "s1 s2", i, SOON);
    cluster_release(c, "s2");
    peers_await(p, "s1 s2", 0, SOON);
    peers_end(p);
}

// --- The registry ----------------------------------------------------------

#define TEST(...)                                                              \
    WEIGHTED_CLUSTER_TEST("3a", 30, "s1 s2 s3 s4 s5 p1", __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST("1.1", 1, GRADED_PROGRESS, "one proposes, all learn",
         one_proposes_all_learn,
         "The value that one peer proposes is decided, and all peers "
         "learn it."),
    TEST("1.1", 1, GRADED_SAFETY, "all propose different values",
         all_propose_different_values,
         "Peers that propose different values decide one of them."),
    TEST("1.1", 1, GRADED_PROGRESS, "instances start in any order",
         instances_start_in_any_order,
         "Instances are decided in whatever order they are started; Max "
         "is the highest."),
    TEST("1.2", 1, GRADED_SAFETY, "any bytes are a value",
         any_bytes_are_a_value,
         "Any bytes are a value, and so is an empty one."),
    TEST("1.2", 1, GRADED_PROGRESS, "Start returns at once",
         start_returns_at_once,
         "Start returns at once, whether other peers answer or not. A peer "
         "proposes the value of its first Start."),
    TEST("1.2", 1, GRADED_PROGRESS, "Propose waits for the decision",
         propose_waits_for_the_decision,
         "Propose returns when the instance is decided, with its value. If "
         "one thread gives up, another one that proposes goes on. A peer that "
         "is stopped ends all waits."),
    TEST("1.2", 1, GRADED_PROGRESS, "Propose ends at its deadline",
         propose_ends_at_its_deadline,
         "Propose gives up at its deadline, and no thread continues for it. "
         "It can be called again."),
    TEST("1.2", 1, GRADED_SAFETY, "Status and Wait change nothing",
         status_and_wait_change_nothing,
         "paxos_status and paxos_wait only read: they send no message, and do "
         "not raise Max."),
    TEST(
        "1.9", 1, GRADED_LIMIT, "Propose waits after a failed round",
        propose_waits_after_a_failed_round,
        "After each round that has failed, Propose waits before the next one."),
    TEST("1.9", 1, GRADED_PROGRESS, "decisions follow soon after a partition",
         decisions_follow_soon_after_a_partition,
         "When a quorum is connected again, a proposer decides after one wait "
         "and one round."),
    TEST("1.9", 0, GRADED_PROGRESS,
         "started instances resume after a partition",
         started_instances_resume_after_a_partition,
         "Rounds that time out in a partition do not lengthen the wait for "
         "the next round."),
    TEST("1.2", 0, GRADED_SAFETY, "Status changes nothing",
         status_changes_nothing,
         "paxos_status sends no message, and does not raise Max."),
    TEST("1.8", 1, GRADED_LIMIT, "only the deciding proposer sends Decide",
         only_the_deciding_proposer_sends_decide,
         "A peer that has learned a value from others does not send Decide."),
    TEST("1.3", 1, GRADED_PROGRESS, "unreachable peers learn by proposing",
         unreachable_peers_learn_by_proposing,
         "A peer that no other can reach still proposes, and so learns "
         "what was decided."),
    TEST("1.3", 1, GRADED_PROGRESS, "peers that cannot send still learn",
         peers_that_cannot_send_still_learn,
         "A peer whose requests are lost votes, and learns what is "
         "decided."),
    TEST("1.3", 1, GRADED_PROGRESS, "peers crash in the middle of a round",
         peers_crash_in_the_middle_of_a_round,
         "Instances are decided as long as a majority is up, at whatever "
         "point the others crash."),
    TEST("1.4", 1, GRADED_PROGRESS, "a hung peer delays no round",
         a_hung_peer_delays_no_round,
         "A round takes no longer because a minority does not answer."),
    TEST("1.8", 1, GRADED_PROGRESS, "a hung peer delays no decision",
         a_hung_peer_delays_no_decision,
         "A hung peer delays no decision, however many there are to "
         "send."),
    TEST("1.4", 1, GRADED_PROGRESS, "a waiting peer still votes",
         a_waiting_peer_still_votes,
         "A peer that waits for votes answers other peers meanwhile."),
    TEST("1.4", 1, GRADED_PROGRESS, "instances do not wait for each other",
         instances_do_not_wait_for_each_other,
         "An instance that cannot be decided delays no other."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab3 paxos", &lab3, tests,
                        sizeof tests / sizeof tests[0]);
}
