// Part R2: the key/value service on Raft, while servers crash, pause and are
// partitioned, and none restarts.
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/expect.h"
#include "grading/nemesis.h"
#include "lab3-paxos/raft/tests/points.h"
#include "lab3-paxos/tests/raft_servers.h"

enum {
    SOME = 60,        // operations that must be answered in a phase
    MANY = 40,        // entries that a server has missed
    SHORT = 20,       // ticks of a fault
    WHILE = 30,       // ticks to watch for a forbidden event
    PUTS = 20,        // Puts whose messages are counted
    VALUES = 10,      // values whose traffic is measured
    SIZE = 20 * 1000, // bytes each: too small for a snapshot
    EXTRA = 5000,     // bytes of overhead allowed per value
};

static bool has_committed(struct cluster *c, const char *name, uint64_t index)
{
    return raft_view(c, name).commit_index >= index;
}

// --- One client at a time --------------------------------------------------

static void any_server_answers_clients(struct cluster *c)
{
    begin_raft(c);
    start_direct(c, "d1", "s1");
    start_direct(c, "d2", "s2");
    start_direct(c, "d3", "s3");
    await_leader(c, NULL);
    kv_append(c, "d1", "a", "1");
    kv_expect(c, "c1", "b", NULL);
    kv_append(c, "d2", "a", "2");
    kv_append(c, "d3", "a", "3");
    kv_expect(c, "d1", "a", "123");
    kv_put(c, "c2", "b", "");
    kv_expect(c, "d2", "b", "");
    kv_expect(c, "d3", "a", "123");
}

// A leader that is cut off gives no answer rather than a stale one.
static void a_minority_gives_no_answers(struct cluster *c)
{
    begin_raft(c);
    kv_put(c, "c1", "a", "1");
    struct raft_view old = await_leader(c, NULL);
    start_direct(c, "d1", old.leader);
    start_direct(c, "d2", old.leader);
    cluster_partition(c, old.leader, others(old.leader, 3), CUT_SILENT);
    kv_begin_get(c, "d1", "a");
    kv_begin_put(c, "d2", "b", "lost, perhaps");
    kv_put(c, "c2", "a", "2");
    kv_expect_waiting(c, "d1 d2", WHILE);
    cluster_heal(c);
    kv_expect_answer(c, kv_end(c, "d1"), "2");
}

static void the_leader_crashes(struct cluster *c)
{
    start_on_raft(c, 5);
    start_clerks(c, "c1", "s1,s2,s3,s4,s5");
    start_clerks(c, "c2", "s5,s4,s3,s2,s1");
    kv_append(c, "c1", "a", "1");
    kv_begin_append(c, "c2", "a", "2");
    cluster_kill(c, await_leader(c, NULL).leader);
    kv_done(c, "c2");
    kv_append(c, "c1", "a", "3");
    cluster_kill(c, await_leader(c, NULL).leader);
    kv_append(c, "c2", "a", "4");
    kv_expect(c, "c1", "a", "1234");
}

// The follower has missed many entries. Without it there is no majority later.
// Its heartbeats still arrive. The client knows only one follower.
static void the_leader_loses_its_socket(struct cluster *c)
{
    start_on_raft(c, 3);
    start_clerks(c, "c3", "s1,s2,s3");
    kv_append(c, "c3", "a", "1");
    struct raft_view old = await_leader(c, NULL);
    start_clerks(c, "c1", strcmp(old.leader, "s1") == 0 ? "s2" : "s1");
    cluster_delete_socket(c, old.leader);
    kv_append(c, "c1", "a", "2");
    kv_expect(c, "c1", "a", "12");
}

static void a_server_that_was_cut_off_catches_up(struct cluster *c)
{
    begin_raft(c);
    struct raft_view v = await_leader(c, NULL);
    const char *follower = strcmp(v.leader, "s1") == 0 ? "s2" : "s1";
    const char *other = strcmp(v.leader, "s3") == 0 ? "s2" : "s3";
    cluster_partition(c, follower, others(follower, 3), CUT_SILENT);
    for (int i = 0; i < MANY; i++)
        kv_append(c, "c1", "a", "x");
    uint64_t index = raft_view(c, v.leader).commit_index;
    expect_lt(raft_view(c, follower).commit_index, index,
              "commit_index of %s, which is cut off,", follower);
    cluster_heal(c);
    eventually(c, has_committed(c, follower, index), SOON,
               "%s has committed entry %" PRIu64, follower, index);
    cluster_kill(c, other);
    kv_put(c, "c2", "a", "y");
    kv_expect(c, "c1", "a", "y");
}

// --- Many clients ----------------------------------------------------------

static void leaders_crash_under_load(struct cluster *c)
{
    struct load *l = begin_load_without_snapshots(c, 5);
    load_run(l, 2 * SOME, KV_SOON);
    cluster_kill(c, await_leader(c, NULL).leader);
    load_run(l, SOME, KV_SOON);
    cluster_kill(c, await_leader(c, NULL).leader);
    load_run(l, SOME, KV_SOON);
    load_end(l);
}

static void messages_are_lost_and_late(struct cluster *c)
{
    struct load *l = begin_load_without_snapshots(c, 3);
    cluster_inject(c, &(struct cluster_rule){.at = "s1 s2 s3",
                                             .lose_request_percent = 10,
                                             .lose_reply_percent = 10,
                                             .late_percent = 5,
                                             .late_ticks = SHORT});
    load_run(l, SOME, 4 * KV_SOON);
    cluster_clear(c);
    load_run(l, SOME, KV_SOON);
    load_end(l);
}

// A client's Put reaches a leader that is cut off with one other server, while
// the rest elect another leader. The Put is answered when the network has
// healed.
static void cut_off_two(struct cluster *c, struct load *l)
{
    static const char *const names[] = {"s1", "s2", "s3", "s4", "s5"};
    struct raft_view v = await_leader(c, NULL);
    char two[2 * NAME_SIZE];
    snprintf(two, sizeof two, "%s %s", v.leader,
             strcmp(v.leader, "s1") == 0 ? "s2" : "s1");
    start_direct(c, "d1", v.leader);
    kv_put(c, "d1", "other", "old");
    for (size_t i = 0; i < 5; i++)
        if (strstr(two, names[i]) == NULL)
            cluster_partition(c, names[i], two, CUT_SILENT);
    kv_begin_put(c, "d1", "other", "new");
    start_direct(c, "d2", await_leader(c, two).leader);
    load_run(l, SOME, KV_SOON);
    cluster_heal(c);
    kv_done(c, "d1");
    kv_expect(c, "d2", "other", "new");
}

static void servers_pause_and_are_partitioned(struct cluster *c)
{
    static const struct nemesis_spec faults = {
        .servers = "s1 s2 s3 s4 s5",
        .clients = RAFT_CLIENTS,
        .allows = ALLOW_PAUSE | ALLOW_CUT,
        .gap = SHORT,
        .lasts = SHORT,
        .every_kind = true,
    };
    struct load *l = begin_load_without_snapshots(c, 5);
    cut_off_two(c, l);
    load_shorten_deadlines(l, "c3");
    nemesis_run(c, l, &faults);
    nemesis_mend(c, &faults);
    load_run(l, SOME, KV_SOON);
    load_end(l);
}

// --- Costs -----------------------------------------------------------------

// Starts d1, which calls the leader directly, and completes one Put.
static struct raft_view begin_at_leader(struct cluster *c)
{
    start_on_raft(c, 3);
    struct raft_view v = await_leader(c, NULL);
    start_direct(c, "d1", v.leader);
    kv_put(c, "d1", "a", "0");
    return v;
}

// The limit allows two calls per Put, plus occasional heartbeats.
static void a_put_takes_one_round_of_messages(struct cluster *c)
{
    begin_at_leader(c);
    uint64_t before = cluster_sent(c, NULL, NULL, "Raft.AppendEntries").calls;
    for (int i = 0; i < PUTS; i++)
        kv_put(c, "d1", "a", "1");
    uint64_t calls =
        cluster_sent(c, NULL, NULL, "Raft.AppendEntries").calls - before;
    cluster_expect_ge(c, calls, PUTS, "AppendEntries calls for %d Puts", PUTS);
    cluster_expect_le(c, calls, 3 * PUTS, "AppendEntries calls for %d Puts",
                      PUTS);
}

static bool have_committed(struct cluster *c, uint64_t index)
{
    return has_committed(c, "s1", index) && has_committed(c, "s2", index) &&
           has_committed(c, "s3", index);
}

static void a_value_is_sent_once_to_each_server(struct cluster *c)
{
    struct raft_view v = begin_at_leader(c);
    uint64_t before = cluster_sent(c, NULL, NULL, NULL).bytes;
    char *value = calloc(1, SIZE);
    for (int i = 0; i < VALUES; i++) {
        kv_begin(c, "d1", KV__KIND__PUT, "a", slice_of(value, SIZE), KV_SOON);
        kv_done(c, "d1");
        uint64_t index = raft_view(c, v.leader).commit_index;
        eventually(c, have_committed(c, index), SOON,
                   "s1, s2 and s3 have committed entry %" PRIu64, index);
    }
    free(value);
    uint64_t bytes = cluster_sent(c, NULL, NULL, NULL).bytes - before;
    cluster_expect_le(c, bytes, VALUES * (3 * SIZE + EXTRA),
                      "bytes of all calls for %d Puts of %d bytes", VALUES,
                      SIZE);
}

// --- The registry ----------------------------------------------------------

#define TEST(...)                                                              \
    WEIGHTED_CLUSTER_TEST(                                                     \
        "R2", 60, "s1 s2 s3 s4 s5 d1 d2 d3 " RAFT_CLIENTS " " RAFT_READER,     \
        __VA_ARGS__)

static const struct cluster_test tests[] = {
    TEST("2.1", 3, GRADED_SAFETY, "any server answers clients",
         any_server_answers_clients,
         "Any server answers, and each sees what the others have written."),
    TEST("2.4", 4, GRADED_SAFETY, "a minority gives no answers",
         a_minority_gives_no_answers,
         "A leader that is cut off answers neither a Get nor a Put."),
    TEST("2.4", 3, GRADED_PROGRESS, "the leader crashes", the_leader_crashes,
         "With the next leader the service continues, and no operation runs "
         "twice."),
    TEST("1.5", 1, GRADED_PROGRESS, "the leader loses its socket",
         the_leader_loses_its_socket,
         "A leader that no server can call steps down, and the others serve."),
    TEST("2.3", 4, GRADED_PROGRESS, "a server that was cut off catches up",
         a_server_that_was_cut_off_catches_up,
         "A follower gets the entries that it has missed."),
    TEST("2.4", 4, GRADED_SAFETY, "leaders crash under load",
         leaders_crash_under_load,
         "The next leader has all committed entries: the history is "
         "linearizable.",
         .load = true),
    TEST("2.2", 4, GRADED_SAFETY, "messages are lost and late",
         messages_are_lost_and_late,
         "The history is linearizable although messages are lost and late.",
         .load = true),
    TEST("2.4", 4, GRADED_SAFETY, "servers pause and are partitioned",
         servers_pause_and_are_partitioned,
         "The history is linearizable while leaders come and go.",
         .load = true),
    TEST("2.6", 1, GRADED_LIMIT, "a Put takes one round of messages",
         a_put_takes_one_round_of_messages,
         "Each other server gets one request for an entry."),
    TEST("2.6", 1, GRADED_LIMIT, "a value is sent once to each server",
         a_value_is_sent_once_to_each_server,
         "A leader sends an entry again only if an answer was lost."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab3 raft", &lab3_on_raft, tests,
                        sizeof tests / sizeof tests[0]);
}
