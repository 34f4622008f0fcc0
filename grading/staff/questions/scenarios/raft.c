// Scenarios of Raft. Without a seed's disturbances, the first leader of three
// servers is s1, and that of five is s4.
#include "grading/staff/questions/scenarios/scenario.h"
#include "lab3-paxos/tests/raft_servers.h"

#define PART "R4"
#define NODES "s1 s2 s3 s4 s5 c1 c2 c3 d1"
#define SMALL_LOG " --log-bytes 200"

enum {
    ELECTION = 30, // ticks: no election timeout is longer
    PATIENCE = 20, // ticks that a client waits for an answer
    WRITTEN = 4,   // ticks: all servers have an entry on their disks
    MANY = 8,      // Puts that fill a small log
};

// c1 begins with s1, c2 with s2, and d1 asks only the leader. k is "1".
static void begin_with(struct cluster *c, int servers, const char *options)
{
    start_on_raft_with(c, servers, options);
    start_clerks(c, "c1", "s1,s2,s3");
    start_clerks(c, "c2 c3", "s2,s3,s1");
    const char *leader = servers == 3 ? "s1" : "s4";
    start_direct(c, "d1", leader);
    ck_assert_str_eq(await_leader(c, NULL).leader, leader);
    kv_put(c, "c1", "k", "1");
    cluster_wait_ticks(c, WRITTEN);
}

static void begin(struct cluster *c)
{
    begin_with(c, 3, "");
}

static void without_faults(struct cluster *c)
{
    begin_with(c, 3, SMALL_LOG);
    struct load *l = load_begin(
        c, &(struct load_spec){.clients = "c1 c2", .reader = "c3", .keys = 1});
    load_run(l, 40, KV_SOON);
    load_end(l);
}

// --- Elections -------------------------------------------------------------

static void the_leader_crashes(struct cluster *c)
{
    begin(c);
    cluster_kill(c, "s1");
    kv_expect(c, "c2", "k", "1");
}

static void the_leader_loses_its_socket(struct cluster *c)
{
    begin(c);
    cluster_delete_socket(c, "s1");
    kv_expect(c, "c2", "k", "1");
}

// Both followers resume after their election timeouts have expired. Messages
// are so slow that each requests votes before the other's request arrives.
static void two_servers_are_candidates_at_once(struct cluster *c)
{
    static struct terms terms;
    terms = (struct terms){.cluster = c};
    begin(c);
    cluster_pause(c, "s1");
    cluster_pause(c, "s2");
    cluster_pause(c, "s3");
    cluster_wait_ticks(c, ELECTION);
    cluster_inject(c, &(struct cluster_rule){.at = "s2 s3",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 4,
                                             .delay_max_ticks = 4});
    cluster_resume(c, "s2");
    cluster_resume(c, "s3");
    char leader[NAME_SIZE];
    eventually(c, (watch_terms(&terms), have_leader(c, "s1", leader)), SOON,
               "s2 and s3 have a leader");
}

static void a_follower_is_cut_off_and_returns(struct cluster *c)
{
    begin(c);
    uint64_t term = raft_view(c, "s1").term;
    cluster_partition(c, "s3", "s1 s2", CUT_SILENT);
    cluster_wait_ticks(c, 2 * ELECTION);
    cluster_heal(c);
    never(c, raft_view(c, "s1").term > term, ELECTION,
          "the healthy leader s1 is deposed");
}

// --- Replication -----------------------------------------------------------

// If d1's Put is answered, a later Get must see it.
static void put_in_a_minority(struct cluster *c, const char *some,
                              const char *others)
{
    cluster_partition(c, some, others, CUT_SILENT);
    kv_begin(c, "d1", KV__KIND__PUT, "k", slice_text("2"), PATIENCE);
    const char *value = kv_end(c, "d1") != NULL ? "2" : "1";
    await_leader(c, some);
    kv_expect(c, "c2", "k", value);
}

static void the_leader_is_cut_off(struct cluster *c)
{
    begin(c);
    put_in_a_minority(c, "s1", "s2 s3");
}

static void two_of_five_servers_are_cut_off(struct cluster *c)
{
    begin_with(c, 5, "");
    put_in_a_minority(c, "s4 s5", "s1 s2 s3");
}

static void an_old_leader_returns(struct cluster *c)
{
    begin(c);
    cluster_partition(c, "s1", "s2 s3", CUT_SILENT);
    kv_begin(c, "d1", KV__KIND__PUT, "other", slice_text("x"), 2);
    kv_end(c, "d1");
    await_leader(c, "s1");
    kv_put(c, "c2", "k", "2");
    cluster_heal(c);
    await_leader(c, NULL);
    kv_expect(c, "d1", "other", NULL);
}

static void an_old_leader_returns_and_restarts(struct cluster *c)
{
    an_old_leader_returns(c);
    cluster_wait_ticks(c, WRITTEN);
    cluster_fail_power(c, "s1");
    cluster_restart(c, "s1", DISK_KEPT);
    cluster_wait_ticks(c, ELECTION);
    kv_expect(c, "d1", "other", NULL);
    kv_expect(c, "d1", "k", "2");
}

static void a_follower_misses_entries(struct cluster *c)
{
    begin(c);
    cluster_partition(c, "s3", "s1 s2", CUT_SILENT);
    kv_put(c, "c1", "k", "2");
    kv_put(c, "c1", "k", "3");
    cluster_wait_ticks(c, 8);
    cluster_heal(c);
    cluster_wait_ticks(c, 8);
    cluster_kill(c, "s2");
    kv_put(c, "c1", "k", "4");
}

// --- Disks and snapshots ---------------------------------------------------

static void the_power_fails_while_disks_are_slow(struct cluster *c)
{
    begin(c);
    cluster_hold_at(c, "s2", CRASH_BEFORE_PUT, NULL, 1);
    cluster_hold_at(c, "s3", CRASH_BEFORE_PUT, NULL, 1);
    kv_begin(c, "d1", KV__KIND__PUT, "k", slice_text("2"), WRITTEN);
    const char *value = kv_end(c, "d1") != NULL ? "2" : "1";
    kill_all(c, 3);
    cluster_disarm(c, "s2");
    cluster_disarm(c, "s3");
    cluster_restart(c, "s2", DISK_KEPT);
    cluster_restart(c, "s3", DISK_KEPT);
    kv_expect(c, "c2", "k", value);
}

// The leader has replaced the entries that s3 needs.
static void a_follower_needs_a_snapshot(struct cluster *c)
{
    begin_with(c, 3, SMALL_LOG);
    cluster_partition(c, "s3", "s1 s2", CUT_SILENT);
    for (int i = 0; i < MANY; i++)
        kv_put(c, "c1", "k", "2");
    cluster_wait_ticks(c, ELECTION);
    cluster_heal(c);
    eventually(c, has_caught_up(c, "s3", "s1"), SOON, "s3 catches up");
}

static const struct cluster_test tests[] = {
    SCRIPT("without faults", without_faults),
    SCRIPT("the leader crashes", the_leader_crashes),
    SCRIPT("the leader loses its socket", the_leader_loses_its_socket),
    SCRIPT("two servers are candidates at once",
           two_servers_are_candidates_at_once),
    SCRIPT("a follower is cut off and returns",
           a_follower_is_cut_off_and_returns),
    SCRIPT("the leader is cut off", the_leader_is_cut_off),
    SCRIPT("two of five servers are cut off", two_of_five_servers_are_cut_off),
    SCRIPT("an old leader returns", an_old_leader_returns),
    SCRIPT("a follower misses entries", a_follower_misses_entries),
    SCRIPT("the power fails while disks are slow",
           the_power_fails_while_disks_are_slow),
    SCRIPT("an old leader returns and restarts",
           an_old_leader_returns_and_restarts),
    SCRIPT("a follower needs a snapshot", a_follower_needs_a_snapshot),
};

SCENARIOS_MAIN(lab3_on_raft, tests)
