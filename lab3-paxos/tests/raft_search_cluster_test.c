// Parts R1 to R3: searches all runs with one fault of small worlds on Raft
// (grading/search.h). `make search LAB=3 K=2 T=raft` allows two faults.
#include <string.h>

#include "grading/search.h"
#include "lab3-paxos/tests/raft_servers.h"

enum {
    ELECTION = 30, // ticks: no election timeout is longer
    PATIENCE = 20, // ticks that a client waits for an answer
    WRITTEN = 10,  // ticks: all servers have an entry on their disks
};

static const struct cluster_search faults = {
    .pause_ticks = {PATIENCE + 4},
    .late_ticks = PATIENCE / 2,
    .stall_ticks = 2,
};

// A server that restarts before part R3 has lost its vote and its log.
static struct cluster_search faults_with(enum cluster_crashes crashes)
{
    struct cluster_search chosen = faults;
    chosen.crashes = crashes;
    return chosen;
}

// Waits until all servers follow one leader. Fails if a term has two leaders.
static void watch_for_leader(struct terms *terms)
{
    char leader[NAME_SIZE];
    struct cluster_wait wait = cluster_wait_begin(
        terms->cluster, "all follow one leader", SOON, __FILE__, __LINE__);
    while (!have_leader(terms->cluster, NULL, leader)) {
        watch_terms(terms);
        cluster_wait_more(&wait);
    }
    watch_terms(terms);
}

// Clients would notice a diverged follower only once it leads, so the test
// compares the servers' states directly.
static bool have_same_state(struct cluster *c)
{
    Px__ServerStatusReply first = server_status(c, "s1");
    for (int i = 2; i <= 3; i++) {
        Px__ServerStatusReply other = server_status(c, i == 2 ? "s2" : "s3");
        if (other.next != first.next || other.keys != first.keys ||
            other.bytes != first.bytes)
            return false;
    }
    return true;
}

static void expect_same_state(struct cluster *c)
{
    eventually(c, have_same_state(c), SOON, "all servers have the same state");
}

// --- Elections -------------------------------------------------------------

// Both followers resume after their election timeouts have expired. Messages
// are so slow that each requests votes before the other's request arrives.
static void elect_one_of_two(struct cluster *c, struct cluster_search chosen)
{
    static const char *const names[] = {"s1", "s2", "s3"};
    static struct terms terms;
    terms = (struct terms){.cluster = c};
    start_on_raft(c, 3);
    struct raft_view before = await_leader(c, NULL);
    for (size_t i = 0; i < 3; i++)
        cluster_pause(c, names[i]);
    never(c, cluster_has_ended(c, "s1"), ELECTION, "s1 ends");
    cluster_inject(c, &(struct cluster_rule){.at = "s1 s2 s3",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 4,
                                             .delay_max_ticks = 4});
    cluster_search_begin(c, &chosen);
    for (size_t i = 0; i < 3; i++)
        if (strcmp(names[i], before.leader) != 0)
            cluster_resume(c, names[i]);
    watch_for_leader(&terms);
    cluster_resume(c, before.leader);
    cluster_search_end(c);
    cluster_clear(c);
    watch_for_leader(&terms);
    if (await_leader(c, NULL).term > before.term)
        cluster_mark(c, "a new term");
    if (await_leader(c, NULL).term > before.term + 1)
        cluster_mark(c, "a term without a leader");
}

static void two_servers_are_candidates_at_once(struct cluster *c)
{
    elect_one_of_two(c, faults_with(CRASHES_NONE));
}

static void one_of_two_candidates_restarts(struct cluster *c)
{
    elect_one_of_two(c, faults_with(CRASHES_RESTARTS)); // a quorum needs both
}

static void the_leader_restarts(struct cluster *c)
{
    static struct terms terms;
    terms = (struct terms){.cluster = c};
    begin_raft(c);
    struct raft_view before = await_leader(c, NULL);
    kv_append(c, "c1", "k", "1");
    never(c, cluster_has_ended(c, "s1"), WRITTEN, "s1 ends");
    cluster_search_begin(c, &faults);
    cluster_kill(c, before.leader);
    cluster_restart(c, before.leader, DISK_KEPT);
    watch_for_leader(&terms);
    cluster_search_end(c);
    kv_append(c, "c1", "k", "2");
    kv_expect(c, "c2", "k", "12");
    watch_terms(&terms);
    if (await_leader(c, NULL).term > before.term)
        cluster_mark(c, "a new term");
}

// The old leader does not know that it has been replaced. It must not answer,
// and its new entries must be overwritten.
static void the_leader_is_cut_off(struct cluster *c)
{
    const struct cluster_search no_crashes = faults_with(CRASHES_NONE);
    begin_raft(c);
    struct raft_view before = await_leader(c, NULL);
    start_direct(c, "d1", before.leader);
    kv_append(c, "c1", "k", "1");
    cluster_partition(c, before.leader, others(before.leader, 3), CUT_SILENT);
    kv_begin_append(c, "d1", "other", "x"); // it may run, later
    await_leader(c, before.leader);
    cluster_search_begin(c, &no_crashes);
    kv_append(c, "c2", "k", "2");
    kv_expect(c, "c1", "k", "12");
    cluster_heal(c);
    cluster_search_end(c);
    kv_append(c, "c1", "k", "3");
    kv_expect(c, "c2", "k", "123");
    expect_same_state(c);
    if (await_leader(c, NULL).term > before.term)
        cluster_mark(c, "a new term");
}

// One follower misses a committed entry, which the other two servers have on
// disk. The old leader restarts last. Messages are so slow that a Get reaches
// the new leader before it has committed anything.
static void the_power_fails(struct cluster *c)
{
    const struct cluster_search no_crashes = faults_with(CRASHES_NONE);
    static struct terms terms;
    terms = (struct terms){.cluster = c};
    begin_raft(c);
    struct raft_view before = await_leader(c, NULL);
    const char *behind = strcmp(before.leader, "s3") == 0 ? "s2" : "s3";
    watch_terms(&terms);
    kv_append(c, "c1", "k", "1");
    never(c, cluster_has_ended(c, "s1"), WRITTEN, "s1 ends");
    cluster_partition(c, behind, others(behind, 3), CUT_SILENT);
    kv_append(c, "c1", "k", "2");
    kill_all(c, 3);
    cluster_heal(c);
    cluster_inject(c, &(struct cluster_rule){.method = "Raft.AppendEntries",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 2,
                                             .delay_max_ticks = 2});
    cluster_search_begin(c, &no_crashes);
    for (int i = 1; i <= 3; i++) {
        const char *name = i == 1 ? "s1" : i == 2 ? "s2" : "s3";
        if (strcmp(name, before.leader) != 0)
            cluster_restart(c, name, DISK_KEPT);
    }
    kv_expect(c, "c2", "k", "12");
    cluster_search_end(c); // restarts the old leader
    watch_for_leader(&terms);
    kv_append(c, "c1", "k", "3");
    cluster_clear(c);
    kv_expect(c, "c2", "k", "123");
    expect_same_state(c);
}

// While the leader is paused, only `late` can call other servers. Returns when
// it has won its pre-vote, and cuts it off before its next requests arrive.
static void await_candidacy(struct cluster *c, int count,
                            const struct raft_view *before, const char *late)
{
    cluster_pause(c, before->leader);
    cluster_partition(c, late, before->leader, CUT_REFUSE);
    cluster_cut(c, others(late, count), "s1 s2 s3 s4", CUT_REFUSE);
    unsigned muted = cluster_last_fault(c);
    cluster_inject(c, &(struct cluster_rule){.method = "Raft.RequestVote",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 1,
                                             .delay_max_ticks = 1});
    eventually(c, raft_view(c, late).term > before->term, SOON,
               "%s wins a pre-vote", late);
    cluster_partition(c, late, others(late, count), CUT_REFUSE);
    cluster_clear(c);
    cluster_resume(c, before->leader);
    cluster_undo(c, muted);
}

// The candidate's log was up to date at its pre-vote, and is not at its vote,
// which comes at least `ticks` after the commit.
static void commit_before_the_vote(struct cluster *c, int count, int ticks)
{
    start_on_raft(c, count);
    struct raft_view before = await_leader(c, NULL);
    const char *late = strcmp(before.leader, "s3") == 0 ? "s2" : "s3";
    start_clerks(c, "c1", before.leader);
    start_clerks(c, "c2", late);
    kv_put(c, "c1", "k", "old");
    cluster_wait_ticks(c, WRITTEN / 2);
    await_candidacy(c, count, &before, late);
    kv_put(c, "c1", "k", "new");
    cluster_wait_ticks(c, ticks);
    cluster_heal(c);
    cluster_partition(c, before.leader, others(before.leader, count),
                      CUT_SILENT);
    cluster_search_begin(
        c, &(struct cluster_search){.crashes = CRASHES_NONE,
                                    .late_ticks = faults.late_ticks,
                                    .spared = before.leader});
    kv_expect(c, "c2", "k", "new");
    cluster_search_end(c);
}

static void three_servers_commit_before_the_vote(struct cluster *c)
{
    commit_before_the_vote(c, 3, 0);
}

// By then the voters know that the entry is committed.
static void four_servers_commit_before_the_vote(struct cluster *c)
{
    commit_before_the_vote(c, 4, WRITTEN / 2);
}

// --- The key/value service -------------------------------------------------

static void start(struct cluster *c)
{
    start_on_raft(c, 3);
    start_clerks(c, "c1", "s1,s2,s3");
    start_clerks(c, "c2 c3", "s2,s3,s1");
    await_leader(c, NULL);
}

static void one_client_after_the_other(struct cluster *c)
{
    start(c);
    uint64_t term = raft_view(c, "s1").term;
    search_in_turns(c, &faults);
    if (await_leader(c, NULL).term > term)
        cluster_mark(c, "a new term");
}

static void two_clients_at_once(struct cluster *c)
{
    const struct cluster_search no_crashes = faults_with(CRASHES_NONE);
    start(c);
    search_at_once(c, &no_crashes);
}

// --- The registry ----------------------------------------------------------

#define WORLD(part, section, name, run, claim, reached)                        \
    CLUSTER_TEST(part, 120, "s1 s2 s3 s4 s5 c1 c2 c3 d1", section, 0,          \
                 GRADED_SAFETY, name, run, claim, .faults = 1,                 \
                 .marks = (reached))

static const struct cluster_test tests[] = {
    WORLD("R1", "1.3", "two servers are candidates at once",
          two_servers_are_candidates_at_once,
          "No term has two leaders, whatever fault occurs.", "a new term"),
    WORLD("R3", "1.3", "one of two candidates restarts",
          one_of_two_candidates_restarts,
          "No term has two leaders, whenever a server restarts.", "a new term"),
    WORLD("R3", "1.3", "the leader restarts", the_leader_restarts,
          "A server that restarts votes once in a term, and keeps its log.",
          "a new term"),
    WORLD("R3", "3.1", "the power fails", the_power_fails,
          "Committed entries and votes survive on the disks.",
          "lose-reply Raft.RequestVote"),
    WORLD("R2", "1.5", "the leader is cut off", the_leader_is_cut_off,
          "A replaced leader answers no client, whatever fault occurs.",
          "a new term"),
    WORLD("R2", "1.3", "three servers commit between pre-vote and vote",
          three_servers_commit_before_the_vote,
          "A candidate that lacks a committed entry gets no majority.",
          "lose-reply Raft.RequestVote"),
    WORLD("R2", "1.3", "four servers commit between pre-vote and vote",
          four_servers_commit_before_the_vote,
          "A candidate that lacks a committed entry gets no majority.",
          "lose-reply Raft.RequestVote"),
    WORLD("R3", "3.1", "one client after the other", one_client_after_the_other,
          "Each client sees all earlier writes, whatever fault occurs.",
          "a new term"),
    WORLD("R2", "2.2", "two clients at once", two_clients_at_once,
          "The service is linearizable, whatever fault occurs.",
          "lose-reply Raft.AppendEntries"),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "raft search", &lab3_on_raft, tests,
                        sizeof tests / sizeof tests[0]);
}
