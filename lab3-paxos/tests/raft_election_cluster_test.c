// Part R1: servers of the key/value service elect a leader. No client sends
// anything, and no server has to remember anything after a crash.
#include <inttypes.h>
#include <string.h>

#include "common/runtime/clock.h"
#include "grading/nemesis.h"
#include "lab3-paxos/raft/tests/points.h"
#include "lab3-paxos/tests/raft_servers.h"

enum {
    WHILE = 40,      // ticks to watch for a forbidden event: over two
                     // election timeouts
    HEARTBEAT = 2,   // ticks between heartbeats
    ELECTION = 24,   // ticks: an election timeout, or an election
    IN_FLIGHT = 4,   // ticks: the last heartbeats of a leader arrive
    CONTESTS = 3,    // elections in which all are candidates
    ATTEMPTS = 3,    // elections that may fail before one succeeds
    LATE_BEATS = 10, // heartbeats in flight when counting starts or ends
};

static bool is_led_by(struct cluster *c, const char *name, const char *leader,
                      uint64_t term)
{
    struct raft_view v = raft_view(c, name);
    return v.term == term && strcmp(v.leader, leader) == 0;
}

static bool knows_no_leader(struct cluster *c, const char *name)
{
    return raft_view(c, name).leader[0] == '\0';
}

static void one_leader_is_elected(struct cluster *c)
{
    start_on_raft(c, 5);
    struct raft_view v = await_leader(c, NULL);
    cluster_expect_ge(c, v.term, 1, "term of the leader %s", v.leader);
    never(c, !is_led_by(c, "s1", v.leader, v.term), WHILE,
          "s1 no longer follows %s, the leader of term %" PRIu64, v.leader,
          v.term);
    struct raft_view last = raft_view(c, "s5");
    ck_assert_msg(last.term == v.term && strcmp(last.leader, v.leader) == 0,
                  "the leader at s5 is '%s' in term %" PRIu64
                  "; expected '%s' in term %" PRIu64,
                  last.leader, last.term, v.leader, v.term);
    cluster_kill(c, v.leader); // a fixed leader is not an elected one
    await_leader(c, NULL);
}

static void a_new_leader_follows_a_crash(struct cluster *c)
{
    start_on_raft(c, 5);
    struct raft_view first = await_leader(c, NULL);
    cluster_kill(c, first.leader);
    struct raft_view second = await_leader(c, NULL);
    cluster_expect_ge(c, second.term, first.term + 1,
                      "term of the new leader %s", second.leader);
    cluster_kill(c, second.leader);
    struct raft_view third = await_leader(c, NULL);
    cluster_expect_ge(c, third.term, second.term + 1,
                      "term of the new leader %s", third.leader);
    cluster_restart(c, first.leader, DISK_KEPT); // it follows the new one
    eventually(c, is_led_by(c, first.leader, third.leader, third.term), SOON,
               "%s follows %s, the leader of term %" PRIu64, first.leader,
               third.leader, third.term);
}

static void there_is_no_leader_without_a_quorum(struct cluster *c)
{
    start_on_raft(c, 3);
    struct raft_view v = await_leader(c, NULL);
    const char *last = strcmp(v.leader, "s1") == 0 ? "s2" : "s1";
    const char *other = strcmp(v.leader, "s3") == 0 ? "s2" : "s3";
    cluster_kill(c, v.leader);
    cluster_kill(c, other);
    eventually(c, knows_no_leader(c, last), SOON,
               "%s, which is alone, knows no leader", last);
    never(c, !knows_no_leader(c, last), WHILE,
          "%s, which is alone, knows a leader", last);
    cluster_restart(c, other, DISK_KEPT);
    await_leader(c, NULL);
}

static void an_old_leader_returns(struct cluster *c)
{
    start_on_raft(c, 3);
    struct raft_view old = await_leader(c, NULL);
    cluster_partition(c, old.leader, others(old.leader, 3), CUT_SILENT);
    struct raft_view now = await_leader(c, old.leader);
    cluster_expect_ge(c, now.term, old.term + 1, "term of the new leader %s",
                      now.leader);
    eventually(c, knows_no_leader(c, old.leader), SOON,
               "%s, which was cut off, no longer leads",
               old.leader); // it has resigned
    cluster_heal(c);
    eventually(c, is_led_by(c, old.leader, now.leader, now.term), SOON,
               "%s follows %s, the leader of term %" PRIu64, old.leader,
               now.leader, now.term);
    never(c, !is_led_by(c, now.leader, now.leader, now.term), WHILE,
          "%s no longer leads in term %" PRIu64, now.leader, now.term);
}

static void a_server_that_was_cut_off_deposes_no_leader(struct cluster *c)
{
    start_on_raft(c, 3);
    struct raft_view v = await_leader(c, NULL);
    const char *follower = strcmp(v.leader, "s1") == 0 ? "s2" : "s1";
    cluster_partition(c, follower, others(follower, 3), CUT_SILENT);
    never(c, raft_view(c, follower).term != v.term, ELECTION + WHILE,
          "%s, which was cut off, leaves term %" PRIu64, follower, v.term);
    cluster_heal(c);
    eventually(c, is_led_by(c, follower, v.leader, v.term), SOON,
               "%s follows %s again, the leader of term %" PRIu64, follower,
               v.leader, v.term);
}

// Fails the test if a term has two leaders.
static bool each_has_one(struct terms *terms)
{
    watch_terms(terms);
    return true;
}

static void each_but(struct cluster *c, const char *one,
                     void (*change)(struct cluster *c, const char *name))
{
    static const char *const names[] = {"s1", "s2", "s3", "s4", "s5"};
    for (size_t i = 0; i < 5; i++)
        if (strcmp(names[i], one) != 0)
            change(c, names[i]);
}

// All followers resume after their election timeouts have expired. Messages are
// so slow that each starts a pre-vote before another's request arrives. The
// first candidate may still stop the others with its higher term. With
// `two_rivals`, no call reaches two of the servers: both become candidates of
// the same term, and ask the same voters.
static void let_all_compete(struct terms *terms, bool two_rivals)
{
    struct cluster *c = terms->cluster;
    struct raft_view old = await_leader(c, NULL);
    cluster_pause(c, old.leader);
    never(c, !each_has_one(terms), IN_FLIGHT, "a term has two leaders");
    each_but(c, old.leader, cluster_pause);
    never(c, !each_has_one(terms), ELECTION, "a term has two leaders");
    cluster_inject(c, &(struct cluster_rule){.at = "s1 s2 s3 s4 s5",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 4,
                                             .delay_max_ticks = 4});
    if (two_rivals)
        cluster_cut(c, "s1 s2 s3 s4 s5",
                    strcmp(old.leader, "s3") < 0 ? "s4 s5" : "s1 s2",
                    CUT_SILENT);
    each_but(c, old.leader, cluster_resume);
    never(c, !each_has_one(terms), ELECTION, "a term has two leaders");
    cluster_resume(c, old.leader);
    cluster_clear(c);
    cluster_heal(c);
}

static void each_term_has_one_leader(struct cluster *c)
{
    static struct terms terms;
    terms = (struct terms){.cluster = c};
    const struct nemesis_spec faults = {
        .servers = "s1 s2 s3 s4 s5",
        .allows = ALLOW_PAUSE | ALLOW_CUT,
        .deeds = 6,
        .lasts = WHILE,
        .work = watch_terms,
        .arg = &terms,
        .every_kind = true,
    };
    start_on_raft(c, 5);
    await_leader(c, NULL);
    nemesis_run(c, NULL, &faults);
    nemesis_mend(c, &faults);
    let_all_compete(&terms, true);
    for (int i = 0; i < CONTESTS; i++)
        let_all_compete(&terms, false);
    struct raft_view last = await_leader(c, NULL);
    watch_terms(&terms);
    cluster_kill(c, last.leader); // a fixed leader never has a rival
    await_leader(c, NULL);
    watch_terms(&terms);
    cluster_expect_ge(c, terms.seen, 1, "terms in which a server was leader");
}

static uint64_t calls_of(struct cluster *c, const char *method)
{
    return cluster_sent(c, NULL, NULL, method).calls;
}

// A pre-vote and an election ask each server once, and again in each tick if it
// does not answer.
static void elections_take_few_messages(struct cluster *c)
{
    start_on_raft(c, 3);
    struct raft_view v = await_leader(c, NULL);
    cluster_expect_le(c, calls_of(c, "Raft.RequestVote"), 12 * ATTEMPTS,
                      "RequestVote calls until %s leads", v.leader);
    uint64_t votes = calls_of(c, "Raft.RequestVote");
    int64_t begun_ms = clock_now_ms();
    uint64_t beats = calls_of(c, "Raft.AppendEntries");
    never(c, !is_led_by(c, "s1", v.leader, v.term), 2 * WHILE,
          "s1 no longer follows %s, the leader of term %" PRIu64, v.leader,
          v.term);
    cluster_expect_eq(c, calls_of(c, "Raft.RequestVote") - votes, 0,
                      "RequestVote calls while %s leads", v.leader);
    beats = calls_of(c, "Raft.AppendEntries") - beats;
    uint64_t ticks =
        (uint64_t)((clock_now_ms() - begun_ms) / cluster_tick_ms());
    uint64_t most = 2 * (ticks / HEARTBEAT) + LATE_BEATS;
    cluster_expect_le(c, beats, most, "heartbeats of %s in %" PRIu64 " ticks",
                      v.leader, ticks);
}

// --- The registry ----------------------------------------------------------

#define TEST(...) WEIGHTED_CLUSTER_TEST("R1", 40, "s1 s2 s3 s4 s5", __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST("1.2", 4, GRADED_PROGRESS, "one leader is elected",
         one_leader_is_elected,
         "All servers follow one leader, which stays while nothing fails."),
    TEST("1.2", 3, GRADED_PROGRESS, "a new leader follows a crash",
         a_new_leader_follows_a_crash,
         "When the leader has crashed, the others elect another one."),
    TEST("1.2", 3, GRADED_SAFETY, "there is no leader without a quorum",
         there_is_no_leader_without_a_quorum,
         "Without a majority, no server is the leader or follows one."),
    TEST("1.3", 6, GRADED_SAFETY, "each term has one leader",
         each_term_has_one_leader,
         "While servers pause and are partitioned, no term has two leaders.",
         .load = true, .is_long = true),
    TEST("1.5", 2, GRADED_PROGRESS, "an old leader returns",
         an_old_leader_returns,
         "A leader that was cut off resigns, and then follows the new one."),
    TEST("1.5", 2, GRADED_PROGRESS,
         "a server that was cut off deposes no leader",
         a_server_that_was_cut_off_deposes_no_leader,
         "A partitioned server does not raise its term."),
    TEST("1.6", 1, GRADED_LIMIT, "elections take few messages",
         elections_take_few_messages,
         "An election asks each server once, and an idle leader sends only "
         "heartbeats."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "raft leader", &lab3_on_raft, tests,
                        sizeof tests / sizeof tests[0]);
}
