// Part 3a: the rules of the paper, one by one. A probe, which is not a peer,
// sends messages in the order for which a rule exists; partitions leave one
// quorum that can decide. The same tests run between processes and in
// simulation.
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "common/runtime/clock.h"
#include "grading/harness/check/rule.h"
#include "lab3-paxos/paxos.h"
#include "lab3-paxos/tests/peers.h"
#include "lab3-paxos/tests/points.h"

enum {
    WHILE = 24,                  // ticks: for what must not happen
    ROUNDS = 10,                 // of the same, one after the other
    PROBE = PAXOS_PEERS_MAX - 1, // its number, which no peer has
};

// The probe's ballots (acceptor.h).
static uint64_t ballot(uint64_t round)
{
    return round * PAXOS_PEERS_MAX + PROBE;
}

static struct peers *begin(struct cluster *c, unsigned count)
{
    struct peers *p = peers_begin(c, count);
    probe_begin(p);
    return p;
}

#define OK PX__PROBE_REPLY__VERDICT__OK
#define REJECTED PX__PROBE_REPLY__VERDICT__REJECTED
#define DECIDED PX__PROBE_REPLY__VERDICT__DECIDED

// --- Acceptors -------------------------------------------------------------

// An Accept arrives, although no ballot was prepared.
static void expect_accept_promises(struct cluster *c, struct peers *p,
                                   int64_t instance)
{
    probe_expect(p, probe_accept(p, "s1", instance, ballot(5), "a"), OK);
    const Px__ProbeReply *r = probe_prepare(p, "s1", instance, ballot(4));
    probe_expect(p, r, REJECTED);
    cluster_expect_eq(c, r->promised, ballot(5),
                      "s1's Prepare reply: promised");
    probe_expect(p, probe_accept(p, "s1", instance, ballot(3), "b"), REJECTED);
    r = probe_prepare(p, "s1", instance, ballot(9));
    probe_expect(p, r, OK);
    cluster_expect_eq(c, r->accepted, ballot(5),
                      "s1's Prepare reply: accepted");
    probe_expect_value(p, r, "a");
}

static void a_promise_is_kept(struct cluster *c)
{
    struct peers *p = begin(c, 3);
    probe_expect(p, probe_prepare(p, "s1", 0, ballot(5)), OK);
    const Px__ProbeReply *r = probe_prepare(p, "s1", 0, ballot(3));
    probe_expect(p, r, REJECTED);
    cluster_expect_eq(c, r->promised, ballot(5),
                      "s1's Prepare reply: promised");
    probe_expect(p, probe_prepare(p, "s1", 0, ballot(5)), REJECTED); // again
    r = probe_accept(p, "s1", 0, ballot(4), "old");
    probe_expect(p, r, REJECTED);
    cluster_expect_eq(c, r->promised, ballot(5), "s1's Accept reply: promised");
    probe_expect(p, probe_accept(p, "s1", 0, ballot(5), "new"), OK);
    r = probe_prepare(p, "s1", 0, ballot(6));
    probe_expect(p, r, OK);
    cluster_expect_eq(c, r->accepted, ballot(5),
                      "s1's Prepare reply: accepted");
    probe_expect_value(p, r, "new");
    expect_accept_promises(c, p, 1);
    peers_end(p);
}

// Each peer proposes once, for an instance of its own.
static void expect_own_ballots(struct cluster *c, struct peers *p)
{
    peers_start(p, "s1", 0, "a");
    peers_start(p, "s2", 1, "b");
    peers_start(p, "s3", 2, "c");
    for (int64_t i = 0; i < 3; i++)
        peers_await(p, "s1 s2 s3", i, SOON);
    uint64_t b1 = peers_status(p, "s1").ballot;
    uint64_t b2 = peers_status(p, "s2").ballot;
    uint64_t b3 = peers_status(p, "s3").ballot;
    ck_assert_msg(b1 != b2 && b1 != b3 && b2 != b3,
                  "the ballots are %u, %u and %u", (unsigned)b1, (unsigned)b2,
                  (unsigned)b3);
}

static void ballots_are_unique_numbers(struct cluster *c)
{
    struct peers *p = begin(c, 3);
    expect_own_ballots(c, p);
    char s[] = "s1"; // and s2
    static const uint64_t rounds[] = {9, 10, 99, 100, 127, 128, 4000};
    for (size_t i = 0; i < sizeof rounds / sizeof *rounds; i++) {
        for (s[1] = '1'; s[1] <= '2'; s[1]++) {
            probe_expect(p, probe_prepare(p, s, 3, ballot(rounds[i])), OK);
            probe_expect(p, probe_prepare(p, s, 3, ballot(rounds[i]) - 1),
                         REJECTED);
        }
    }
    peers_start(p, "s3", 3, "above"); // of ballots that it has not seen
    peers_await(p, "s1 s2 s3", 3, SOON);
    peers_end(p);
}

static void a_decision_is_permanent(struct cluster *c)
{
    struct peers *p = begin(c, 3);
    peers_start(p, "s1", 0, "value");
    peers_await(p, "s1 s2 s3", 0, SOON);
    const Px__ProbeReply *r = probe_prepare(p, "s2", 0, ballot(100));
    probe_expect(p, r, DECIDED);
    probe_expect_value(p, r, "value");
    r = probe_accept(p, "s2", 0, ballot(101), "other");
    probe_expect(p, r, DECIDED);
    probe_expect_value(p, r, "value");
    probe_decide(p, "s2", 0, "other"); // no peer may send that
    never(c, !peers_all_know(p, "s1 s2 s3", 0), WHILE / 4,
          "a peer no longer knows the value of instance 0");
    peers_expect(p, 0, "value");
    peers_end(p);
}

// --- Proposers -------------------------------------------------------------

// The only quorum is s1, s2 and s3, which have accepted different values.
static void the_highest_accepted_value_is_adopted(struct cluster *c)
{
    struct peers *p = begin(c, 5);
    cluster_kill(c, "s4");
    cluster_kill(c, "s5");
    probe_expect(p, probe_accept(p, "s1", 0, ballot(2), "old"), OK);
    probe_expect(p, probe_accept(p, "s2", 0, ballot(3), "new"), OK);
    probe_expect(p, probe_accept(p, "s1", 1, ballot(3), "new"), OK);
    probe_expect(p, probe_accept(p, "s2", 1, ballot(2), "old"), OK);
    probe_expect(p, probe_accept(p, "s3", 2, ballot(3), "new"), OK);
    probe_expect(p, probe_accept(p, "s2", 2, ballot(2), "old"), OK);
    probe_expect(p, probe_accept(p, "s1", 3, ballot(9), "new"), OK);
    probe_expect(p, probe_accept(p, "s2", 3, ballot(10), "newer"), OK);
    for (int64_t i = 0; i < 4; i++) {
        peers_start(p, "s3", i, "own");
        peers_await(p, "s1 s2 s3", i, SOON);
        peers_expect(p, i, i < 3 ? "new" : "newer");
    }
    peers_end(p);
}

// s2 and s3 accept the value of s1, which crashes before it receives their
// votes.
static void expect_it_outlives_s1(struct cluster *c, struct peers *p,
                                  int64_t instance)
{
    cluster_hold_at(c, "s2", CRASH_BEFORE_REPLY, "Paxos.Accept", 1);
    cluster_hold_at(c, "s3", CRASH_BEFORE_REPLY, "Paxos.Accept", 1);
    peers_start(p, "s1", instance, "chosen");
    eventually(c, cluster_is_held(c, "s2") && cluster_is_held(c, "s3"), SOON,
               "s2 and s3 come to the point where the test holds them");
    cluster_kill(c, "s1");
    cluster_release(c, "s2");
    cluster_release(c, "s3");
    peers_start(p, "s2", instance, "own");
    peers_await(p, "s2 s3", instance, SOON);
    peers_expect(p, instance, "chosen");
}

// A value is chosen, and its proposer is gone: no peer knows it. Or it was left
// at one peer, which proposes next.
static void a_value_that_a_quorum_accepted_stays(struct cluster *c)
{
    struct peers *p = begin(c, 3);
    for (int64_t i = 0; i < ROUNDS; i++) {
        probe_expect(p, probe_accept(p, "s1", i, ballot(1), "chosen"), OK);
        probe_expect(p, probe_accept(p, "s2", i, ballot(1), "chosen"), OK);
        peers_start(p, "s3", i, "own");
        peers_await(p, "s1 s2 s3", i, SOON);
        peers_expect(p, i, "chosen");
    }
    for (int64_t i = ROUNDS; i < 2 * ROUNDS; i++) {
        probe_expect(p, probe_accept(p, "s2", i, ballot(2), "left"), OK);
        peers_start(p, "s2", i, "own");
        peers_await(p, "s1 s2 s3", i, SOON);
        peers_expect(p, i, "left"); // from its own acceptor
    }
    expect_it_outlives_s1(c, p, 2 * ROUNDS);
    peers_end(p);
}

// Five peers promise, and s1 alone accepts: a promise that arrives late is not
// an acceptance.
static void expect_no_mixed_votes(struct cluster *c, struct peers *p,
                                  int64_t instance)
{
    cluster_lose(c, "s2 s3 s4 s5", "Paxos.Accept", 100, 0);
    peers_start(p, "s1", instance, "promised");
    eventually(c,
               cluster_sent(c, "s1", "s2", "Paxos.Accept").calls > 1 ||
                   peers_know(p, "s1", instance) > 0,
               SOON, "s1 sends s2 an Accept in a second round, or decides");
    peers_expect_fate(p, "s1", instance, FATE_PENDING);
    cluster_clear(c);
    peers_await(p, "s1 s2 s3 s4 s5", instance, SOON);
}

// Then a round of s1 reaches s2 alone, and a later one s3 alone.
static void votes_of_two_rounds_do_not_add_up(struct cluster *c)
{
    struct peers *p = peers_begin(c, 5);
    expect_no_mixed_votes(c, p, 1);
    uint64_t accepts = cluster_ran(c, NULL, "s3", "Paxos.Accept");
    cluster_partition(c, "s1", "s3 s4 s5", CUT_SILENT);
    uint64_t before = cluster_ran(c, "s1", "s2", NULL);
    peers_start(p, "s1", 0, "a");
    eventually(c, cluster_ran(c, "s1", "s2", NULL) > before + 1, SOON,
               "a new round of s1 comes to s2");
    cluster_pause(c, "s1"); // or it might reach all for a moment
    cluster_heal(c);
    cluster_partition(c, "s1", "s2 s4 s5", CUT_SILENT);
    cluster_resume(c, "s1");
    before = cluster_ran(c, "s1", "s3", NULL);
    eventually(c, cluster_ran(c, "s1", "s3", NULL) > before + 1, SOON,
               "a new round of s1 comes to s3");
    cluster_expect_eq(c, cluster_ran(c, NULL, "s3", "Paxos.Accept") - accepts,
                      0, "Accept calls to s3 without a quorum of promises");
    peers_expect_fate(p, "s1", 0, FATE_PENDING);
    cluster_heal(c);
    peers_await(p, "s1 s2 s3 s4 s5", 0, SOON);
    peers_end(p);
}

// s3 proposes "a", and s2 is held when it has voted, before its reply: in the
// phase of `method`. Meanwhile s1 proposes "b", and reaches s3 alone. Each has
// a quorum with the acceptor of s3, which must therefore know of both rounds.
static void expect_one_value(struct cluster *c, struct peers *p,
                             int64_t instance, const char *method)
{
    cluster_hold_at(c, "s2", CRASH_BEFORE_REPLY, method, 1);
    peers_start(p, "s3", instance, "a");
    eventually(c, cluster_is_held(c, "s2"), SOON,
               "s2 comes to the point where the test holds it");
    peers_start(p, "s1", instance, "b");
    eventually(c, peers_know(p, "s1", instance) > 0, SOON,
               "s1 knows the value of instance %" PRId64, instance);
    cluster_release(c, "s2");
    eventually(c, peers_know(p, "s3", instance) > 0, SOON,
               "s3 knows the value of instance %" PRId64,
               instance); // the same value
}

static void a_proposer_asks_its_own_acceptor(struct cluster *c)
{
    struct peers *p = peers_begin_patient(c, 3, 16);
    cluster_partition(c, "s1", "s2", CUT_REFUSE);
    cluster_cut(c, "s3", "s1", CUT_REFUSE);
    cluster_lose(c, "s3", "Paxos.Decide", 100, 0); // s3 decides by itself
    expect_one_value(c, p, 0, "Paxos.Prepare");
    expect_one_value(c, p, 1, "Paxos.Accept");
    peers_end(p);
}

// During its phase 1, s1 promises a higher ballot that no other peer knows of.
// So the others may accept its value, while its own acceptor rejects it.
static void a_quorum_may_leave_out_its_proposer(struct cluster *c)
{
    struct peers *p = peers_begin_patient(c, 5, 16);
    probe_begin(p);
    for (unsigned i = 1; i < 5; i++)
        cluster_hold_at(c, peer_name(i), CRASH_BEFORE_HANDLER, "Paxos.Prepare",
                        1);
    peers_start(p, "s1", 0, "own");
    eventually(c, cluster_is_held(c, "s2"), SOON, "s2 gets the Prepare of s1");
    probe_prepare(p, "s1", 0, ballot(9));
    for (unsigned i = 1; i < 5; i++)
        cluster_release(c, peer_name(i));
    peers_await(p, "s1", 0, SOON);
    peers_end(p);
}

// The requests of one phase, and then of both, take longer than a proposer
// waits for votes at first.
static void expect_a_decision_of_slow_peers(struct cluster *c, struct peers *p,
                                            int64_t instance)
{
    static const char *const methods[] = {"Paxos.Accept", "Paxos.Prepare",
                                          NULL};
    for (int i = 0; i < 3; i++) {
        cluster_clear(c);
        cluster_inject(c, &(struct cluster_rule){.method = methods[i],
                                                 .delay_percent = 100,
                                                 .delay_min_ticks = 6,
                                                 .delay_max_ticks = 6});
        peers_start(p, "s1", instance + i, "slow");
        peers_await(p, "s1", instance + i, SOON);
    }
}

enum {
    REJECTED_INSTANCES = 20,
    REJECTED_TICKS = 3 * REJECTED_INSTANCES, // for all of them
};

// Returns the ticks that s1 needs for instances in which three of five peers
// reject its first round.
static int time_rejected_rounds(struct peers *p, int64_t first)
{
    static const char *const names[] = {"s2", "s3", "s4"};
    for (int64_t i = first; i < first + REJECTED_INSTANCES; i++)
        for (size_t k = 0; k < 3; k++)
            probe_expect(p, probe_prepare(p, names[k], i, ballot(9)), OK);
    int64_t begun_ms = clock_now_ms();
    for (int64_t i = first; i < first + REJECTED_INSTANCES; i++)
        peers_decide(p, "s1", i, "own", SOON);
    return (int)((clock_now_ms() - begun_ms) / cluster_tick_ms());
}

// s5 hangs, but a round that three peers have rejected has failed: s1 need not
// wait for s5.
static void expect_failed_rounds_to_end(struct cluster *c, struct peers *p,
                                        int64_t first)
{
    cluster_clear(c);
    cluster_pause(c, "s5");
    int took = time_rejected_rounds(p, first);
    cluster_resume(c, "s5");
    if (took < REJECTED_TICKS)
        return;
    // The same with s5 running tells a wait for its vote from a pause.
    int with_s5 = time_rejected_rounds(p, first + REJECTED_INSTANCES);
    bool waits_for_s5 = 2 * with_s5 < took;
    if (waits_for_s5)
        unit_rule(
            "1.9",
            "A round has failed as soon as a quorum is no longer possible.");
    ck_abort_msg("%d instances whose first round is rejected took %d ticks "
                 "(limit: below %d) while s5 was paused, and %d while it ran: "
                 "%s",
                 REJECTED_INSTANCES, took, REJECTED_TICKS, with_s5,
                 waits_for_s5
                     ? "s1 waits for s5 although a quorum is no longer possible"
                     : "s1 pauses too long before its next round");
}

// Each request is delayed by a tick: proposers that try again at once reject
// each other again, a livelock.
// Returns the first instance that it has not used.
static int64_t expect_backoff(struct cluster *c, struct peers *p)
{
    enum { INSTANCES = 5, PEERS = 5, MOST = 60 }; // messages
    cluster_inject(c, &(struct cluster_rule){.delay_percent = 100,
                                             .delay_min_ticks = 1,
                                             .delay_max_ticks = 1});
    for (int64_t i = 0; i < INSTANCES; i++)
        for (unsigned k = 0; k < PEERS; k++)
            peers_start(p, peer_name(k), i, peer_name(k));
    for (int64_t i = 0; i < INSTANCES; i++)
        peers_await(p, "s1 s2 s3 s4 s5", i, SOON);
    cluster_expect_le(c, cluster_sent(c, NULL, NULL, NULL).calls,
                      INSTANCES * PEERS * MOST, "calls of competing peers");
    unit_rule("1.9", "A proposer decides even if all votes are slow: it waits "
                     "longer where rounds take longer.");
    expect_a_decision_of_slow_peers(c, p, 100);
    unit_rule_end();
    return INSTANCES + 1;
}

static void competing_proposers_decide(struct cluster *c)
{
    struct peers *p = begin(c, 5);
    int64_t next = expect_backoff(c, p);
    expect_failed_rounds_to_end(c, p, next);
    peers_end(p);
}

// This test and the next need no paxos_propose, which belongs to a later step.
static void started_rounds_back_off(struct cluster *c)
{
    struct peers *p = peers_begin(c, 5);
    expect_backoff(c, p);
    peers_end(p);
}

// Three of five peers reject the first round, and s5 hangs. A wait for s5 would
// take twice the time allowed, and the backoff takes an eighth at most.
static void a_failed_round_waits_for_no_further_vote(struct cluster *c)
{
    struct peers *p = peers_begin_patient(c, 5, SOON / 4);
    probe_begin(p);
    for (unsigned k = 1; k <= 3; k++)
        for (int64_t i = 0; i < 2; i++)
            probe_expect(p, probe_prepare(p, peer_name(k), i, ballot(9)), OK);
    cluster_pause(c, "s5");
    peers_start(p, "s1", 0, "own");
    peers_await(p, "s1", 0, SOON / 2);
    cluster_flags(c, FAULT_FAST_LOSS); // a call that fails is a vote less, too
    cluster_lose(c, "s2", NULL, 100, 0);
    peers_start(p, "s1", 1, "own");
    peers_await(p, "s1", 1, SOON / 2);
    cluster_clear(c);
    cluster_resume(c, "s5");
    peers_end(p);
}

// Each peer starts while the values of others are being sent, which takes
// longer than proposers of small values wait after a failure.
static void large_competing_values_are_decided(struct cluster *c)
{
    enum { LARGE = 1 << 20, LARGE_TICKS = 16, INSTANCES = 6 };
    struct peers *p = peers_begin(c, 3);
    cluster_inject(c, &(struct cluster_rule){.method = "Paxos.Accept",
                                             .delay_percent = 100,
                                             .delay_min_ticks = LARGE_TICKS,
                                             .delay_max_ticks = LARGE_TICKS});
    char *value = calloc(1, LARGE);
    for (unsigned k = 0; k < 3; k++) {
        value[0] = (char)('a' + k);
        for (int64_t i = 0; i < INSTANCES; i++)
            peers_start_value(p, peer_name(k), i, slice_of(value, LARGE));
        never(c, false, LARGE_TICKS / 4);
    }
    free(value);
    for (int64_t i = 0; i < INSTANCES; i++)
        eventually(c, peers_know(p, "s1 s2 s3", i) > 0, SOON,
                   "a peer knows the value of instance %" PRId64, i);
    peers_end(p);
}

// --- Quorums ---------------------------------------------------------------

static void no_decision_without_a_quorum(struct cluster *c)
{
    struct peers *p = peers_begin(c, 5);
    cluster_partition(c, "s1 s3", "s2 s4 s5", CUT_SILENT);
    cluster_partition(c, "s2 s4", "s5", CUT_SILENT);
    peers_start(p, "s2", 1, "111");
    peers_expect_none(p, "s1 s2 s3 s4 s5", 1, WHILE);
    cluster_pause(c, "s2"); // or it might reach all for a moment
    cluster_heal(c);
    cluster_partition(c, "s1 s5", "s2 s3 s4", CUT_SILENT);
    cluster_resume(c, "s2");
    peers_await(p, "s2 s3 s4", 1, SOON);
    ck_assert_msg(peers_know(p, "s1 s5", 1) == 0,
                  "s1 or s5 has decided instance 1 in a minority");
    peers_start(p, "s1", 1, "1000");
    peers_start(p, "s5", 1, "1001");
    peers_expect_none(p, "s1 s5", 1, WHILE / 2);
    cluster_heal(c);
    peers_await(p, "s1 s2 s3 s4 s5", 1, SOON);
    peers_expect(p, 1, "111");
    peers_end(p);
}

// s3 belongs to the quorum that decides, and then to another one. Messages are
// lost while the first one decides.
static void the_next_quorum_decides_the_same(struct cluster *c)
{
    struct peers *p = peers_begin(c, 5);
    for (int64_t i = 0; i < ROUNDS / 2; i++) {
        cluster_inject(c, &(struct cluster_rule){.lose_request_percent = 10,
                                                 .lose_reply_percent = 20});
        cluster_partition(c, "s1 s2 s3", "s4 s5", CUT_SILENT);
        for (unsigned k = 0; k < 5; k++)
            peers_start(p, peer_name(k), i, peer_name(k));
        peers_await(p, "s1 s2 s3", i, SOON);
        ck_assert_msg(peers_know(p, "s4 s5", i) == 0,
                      "s4 or s5 has decided instance %d in a minority", (int)i);
        cluster_clear(c);
        cluster_heal(c);
        cluster_partition(c, "s1 s2", "s3 s4 s5", CUT_SILENT);
        peers_await(p, "s1 s2 s3 s4 s5", i, SOON);
        cluster_heal(c);
    }
    peers_end(p);
}

// --- The registry ----------------------------------------------------------

#define TEST(...)                                                              \
    WEIGHTED_CLUSTER_TEST("3a", 40, "s1 s2 s3 s4 s5 p1", __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST("1.5", 1, GRADED_SAFETY, "a promise is kept", a_promise_is_kept,
         "An acceptor that has promised a ballot promises and accepts none "
         "below it. Accepting a ballot promises it."),
    TEST("1.6", 1, GRADED_SAFETY, "ballots are unique numbers",
         ballots_are_unique_numbers,
         "No two peers use the same ballot, ballots are compared as numbers, "
         "and a proposer goes above those that it has seen."),
    TEST("1.5", 1, GRADED_SAFETY, "a decision is permanent",
         a_decision_is_permanent,
         "An acceptor that knows the decision answers with it, and keeps "
         "it."),
    TEST("1.7", 1, GRADED_SAFETY, "the highest accepted value is adopted",
         the_highest_accepted_value_is_adopted,
         "A proposer adopts the value with the highest ballot of those that "
         "its promises carry."),
    TEST("1.7", 1, GRADED_SAFETY, "a value that a quorum accepted stays",
         a_value_that_a_quorum_accepted_stays,
         "A value that a quorum has accepted is decided, even if its proposer "
         "has crashed and no peer knows it yet."),
    TEST("1.6", 1, GRADED_SAFETY, "votes of two rounds do not add up",
         votes_of_two_rounds_do_not_add_up,
         "Promises and acceptances count in their own round and phase only."),
    TEST("1.6", 1, GRADED_SAFETY, "a proposer asks its own acceptor",
         a_proposer_asks_its_own_acceptor,
         "A proposer counts a vote of its own only if its acceptor has given "
         "it, in both phases."),
    TEST("1.9", 1, GRADED_PROGRESS, "competing proposers decide",
         competing_proposers_decide,
         "Peers that propose at the same time wait for random times, and one "
         "succeeds, after few messages.",
         .fast_only = "it times rounds"),
    TEST("1.9", 0, GRADED_PROGRESS, "started rounds back off",
         started_rounds_back_off,
         "After a failed round, a peer waits for a random time, and gives the "
         "next round a longer timeout.",
         .fast_only = "it counts the calls of competing rounds"),
    TEST("1.9", 0, GRADED_PROGRESS, "a failed round waits for no further vote",
         a_failed_round_waits_for_no_further_vote,
         "A phase ends as soon as a quorum is impossible."),
    TEST("1.9", 1, GRADED_PROGRESS, "large competing values are decided",
         large_competing_values_are_decided,
         "The longer a round takes, the longer proposers that rejected "
         "each other wait."),
    TEST("1.6", 1, GRADED_SAFETY, "no decision without a quorum",
         no_decision_without_a_quorum,
         "Only a quorum can decide, and peers without one learn nothing."),
    TEST("1.7", 1, GRADED_SAFETY, "the next quorum decides the same",
         the_next_quorum_decides_the_same,
         "What one quorum has decided the next one decides as well, even if "
         "messages are lost.",
         .marks = "lose-request Paxos.Accept;lose-reply Paxos.Accept"),
    CLUSTER_TEST("3a", 40, "s1 s2 s3 s4 s5 p1", "1.7", 0, GRADED_SAFETY,
                 "a quorum may leave out its proposer",
                 a_quorum_may_leave_out_its_proposer,
                 "A proposer decides the value that a quorum has accepted, "
                 "even if its own acceptor has rejected it.",
                 .published_seeds = 1),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab3 safety", &lab3, tests,
                        sizeof tests / sizeof tests[0]);
}
