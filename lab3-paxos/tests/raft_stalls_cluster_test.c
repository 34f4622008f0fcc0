// Faults that Raft's given code must handle: leaders that cannot be called,
// proposals that arrive twice, followers that return under load, and disks that
// are larger or emptier than they should be.
#include <stdio.h>

#include "lab3-paxos/tests/raft_servers.h"

enum {
    CLIENTS = 8,
    BIG = 100 * 1000, // bytes of a value
    KEYS = 40,
    A_WHILE = 40, // ticks: longer than two election timeouts
};

static const char big_value[BIG];

// The servers of a cluster of three, by their roles.
struct roles {
    struct raft_view leader;
    char followers[2][NAME_SIZE];
};

static struct roles begin(struct cluster *c)
{
    start_on_raft(c, 3);
    struct roles r = {.leader = await_leader(c, NULL)};
    sscanf(others(r.leader.leader, 3), "%15s %15s", r.followers[0],
           r.followers[1]);
    return r;
}

static void delay_between_servers(struct cluster *c, int ticks)
{
    cluster_inject(c, &(struct cluster_rule){.at = "s1 s2 s3",
                                             .from = "s1 s2 s3",
                                             .delay_percent = 100,
                                             .delay_min_ticks = ticks,
                                             .delay_max_ticks = ticks});
}

// --- Leaders that cannot be called -----------------------------------------

static void a_leader_behind_a_one_way_partition_is_replaced(struct cluster *c)
{
    struct roles r = begin(c);
    start_clerks(c, "c1", r.followers[0]);
    kv_put(c, "c1", "k", "1");
    cluster_cut(c, others(r.leader.leader, 3), r.leader.leader, CUT_SILENT);
    kv_expect(c, "c1", "k", "1");
    kv_append(c, "c1", "k", "2");
    kv_expect(c, "c1", "k", "12");
}

static void one_follower_deposes_no_leader(struct cluster *c)
{
    struct roles r = begin(c);
    start_clerks(c, "c1", r.followers[0]);
    cluster_cut(c, r.followers[0], r.leader.leader, CUT_REFUSE);
    kv_begin_put(c, "c1", "k", "1");
    never(c, raft_view(c, r.leader.leader).leader[0] == '\0', 2 * A_WHILE,
          "%s steps down, although %s can call it", r.leader.leader,
          r.followers[1]);
    cluster_heal(c);
    kv_done(c, "c1");
    cluster_wait_ticks(c, A_WHILE);
    uint64_t probes = cluster_sent(c, NULL, NULL, "Raft.Probe").calls;
    cluster_expect_ge(c, probes, 1, "probes during the partition");
    never(c, cluster_sent(c, NULL, NULL, "Raft.Probe").calls > probes, A_WHILE,
          "followers still probe the leader after the partition");
}

// The followers cannot elect one another, so only the old leader could win.
static void a_deposed_leader_abstains(struct cluster *c)
{
    struct roles r = begin(c);
    const char *old = r.leader.leader;
    start_clerks(c, "c1", r.followers[0]);
    cluster_partition(c, r.followers[0], r.followers[1], CUT_REFUSE);
    cluster_hide_socket(c, old);
    kv_begin(c, "c1", KV__KIND__PUT, "k", slice_text("1"), 2 * KV_SOON);
    eventually(c, raft_view(c, old).leader[0] == '\0', SOON, "%s steps down",
               old);
    never(c, raft_view(c, old).term > r.leader.term, A_WHILE,
          "%s stands for election again at once", old);
    cluster_show_socket(c, old);
    cluster_heal(c);
    kv_done(c, "c1");
}

// --- Proposals that arrive twice -------------------------------------------

static void make_proposals_late(struct cluster *c, int ticks)
{
    cluster_inject(c, &(struct cluster_rule){.at = "s1 s2 s3",
                                             .method = "Raft.Propose",
                                             .late_percent = 100,
                                             .late_ticks = ticks});
}

// The log gets c, which skips a number and is refused; then b; then c again.
static void a_refused_copy_does_not_restart_an_append(struct cluster *c)
{
    struct roles r = begin(c);
    char list[3 * NAME_SIZE];
    snprintf(list, sizeof list, "%s,%s,%s", r.followers[0], r.followers[1],
             r.leader.leader);
    start_clerks(c, "c1 c2", list);
    kv_append(c, "c1", "k", "a");
    make_proposals_late(c, A_WHILE);
    kv_begin(c, "c1", KV__KIND__APPEND, "k", slice_text("b"), 3);
    kv_end(c, "c1");
    cluster_kill(c, r.followers[0]);
    kv_begin_append(c, "c1", "k", "c");
    eventually(c,
               cluster_sent(c, r.followers[1], NULL, "Raft.Propose").calls > 0,
               SOON, "%s proposes", r.followers[1]);
    cluster_wait_ticks(c, 1);
    cluster_clear(c);
    kv_end(c, "c1");
    cluster_wait_ticks(c, 2 * A_WHILE);
    kv_begin_get(c, "c2", "k");
    const Kv__Answer *answer = kv_done(c, "c2");
    int count = 0;
    for (size_t i = 0; i < answer->value.len; i++)
        count += answer->value.data[i] == 'c';
    cluster_expect_le(c, count, 1, "runs of the Append of c, in '%.*s'",
                      (int)answer->value.len, (const char *)answer->value.data);
}

// --- Snapshots -------------------------------------------------------------

// For one tick.
static void keep_writing(struct cluster *c, unsigned *puts)
{
    for (int i = 1; i <= CLIENTS; i++) {
        char client[8], key[16];
        snprintf(client, sizeof client, "c%d", i);
        if (kv_runs(c, client))
            continue;
        snprintf(key, sizeof key, "k%u", (*puts)++ % KEYS);
        kv_begin(c, client, KV__KIND__PUT, key, slice_of(big_value, BIG),
                 KV_SOON);
    }
    cluster_wait_ticks(c, 1);
}

// During one transfer of the state, clients write more than the state holds.
static void a_follower_catches_up_under_load(struct cluster *c)
{
    struct roles r = begin(c);
    const char *leader = r.leader.leader, *follower = r.followers[0];
    unsigned puts = 0;
    start_clerks(c, "c1 c2 c3 c4 c5 c6 c7 c8", leader);
    cluster_kill(c, follower);
    while (puts < 2 * KEYS) // ends: at the test's time limit
        keep_writing(c, &puts);
    delay_between_servers(c, 1);
    cluster_restart(c, follower, DISK_KEPT);
    struct cluster_wait wait =
        CLUSTER_WAIT(c, "", 100, "%s is at most 4 entries behind", follower);
    while (raft_view(c, follower).commit_index + 4 <
           raft_view(c, leader).commit_index) {
        keep_writing(c, &puts);
        cluster_wait_more(&wait);
    }
    cluster_expect_ge(
        c, cluster_sent(c, NULL, follower, "Raft.InstallSnapshot").bytes,
        KEYS * BIG, "bytes of snapshots that %s got", follower);
}

static void the_disk_shrinks_with_the_store(struct cluster *c)
{
    struct roles r = begin(c);
    start_clerks(c, "c1", r.leader.leader);
    for (int i = 0; i < 2 * KEYS; i++) {
        char key[16];
        snprintf(key, sizeof key, "k%d", i % KEYS);
        kv_begin(c, "c1", KV__KIND__PUT, key,
                 slice_of(big_value, i < KEYS ? BIG : 1), KV_SOON);
        kv_done(c, "c1");
    }
    eventually(
        c, raft_view(c, "s1").disk_bytes < KEYS * BIG / 8, A_WHILE,
        "the disk of s1 has less than an eighth of the overwritten data");
}

// --- Restarts --------------------------------------------------------------

static void a_restart_before_the_first_election_loses_no_disk(struct cluster *c)
{
    cluster_partition(c, "s1 s2 s3", "s1 s2 s3", CUT_REFUSE);
    start_on_raft(c, 3);
    kill_all(c, 3);
    cluster_heal(c);
    start_on_raft_with(c, 3, " --start again");
    await_leader(c, NULL);
}

// --- The registry ----------------------------------------------------------

#define TEST(...)                                                              \
    CLUSTER_TEST("raft", 60, "s1 s2 s3 s4 s5 c1 c2 c3 c4 c5 c6 c7 c8", "raft", \
                 0, GRADED_PROGRESS, __VA_ARGS__, .hidden = true)

static const struct cluster_test tests[] = {
    TEST("a leader behind a one-way partition is replaced",
         a_leader_behind_a_one_way_partition_is_replaced,
         "A follower serves its clients, although it cannot call its leader at "
         "first."),
    TEST("one follower deposes no leader", one_follower_deposes_no_leader,
         "A leader that a majority can call stays, and probes end with the "
         "fault."),
    TEST("a deposed leader abstains", a_deposed_leader_abstains,
         "A leader that could not be called lets the others stand first."),
    TEST("a refused copy does not restart an Append",
         a_refused_copy_does_not_restart_an_append,
         "An Append runs once, although its batch is in the log twice."),
    TEST("a follower catches up under load", a_follower_catches_up_under_load,
         "One snapshot is enough, however much clients write meanwhile."),
    TEST("the disk shrinks with the store", the_disk_shrinks_with_the_store,
         "A snapshot is replaced when most of its data is gone."),
    TEST("a restart before the first election loses no disk",
         a_restart_before_the_first_election_loses_no_disk,
         "Servers may always be restarted with --start again."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "raft stalls", &lab3_on_raft, tests,
                        sizeof tests / sizeof tests[0]);
}
