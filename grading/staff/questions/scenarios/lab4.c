// Scenarios of lab 4, for both forms: the masters alone, and a shard that moves
// from group a to group b.
#include "grading/staff/questions/scenarios/scenario.h"
#include "grading/workload.h"
#include "lab4-shardkv/tests/groups.h"
#include "lab4-shardkv/tests/masters.h"

#define PART "4b"
#define NODES MASTERS " m4 m5 " GROUP_A " " GROUP_B " " GROUP_C " adm k1 k2 d1"

enum {
    PATIENCE = 20, // ticks that a client waits for an answer
    OUTLAST = 60,  // ticks: more than any server's timeout
};

// --- Masters ---------------------------------------------------------------

// k1 begins with m1, and k2 with m2. Group 1 has joined.
static void begin_masters(struct cluster *c)
{
    start_admins(c, "k1", masters_start(c, 3, 2));
    start_admins(c, "k2", "m2,m3,m1");
    ask(c, "k1", "join 1=a1");
}

static void a_master_is_cut_off(struct cluster *c)
{
    begin_masters(c);
    cluster_partition(c, "m1", "m2 m3", CUT_SILENT);
    ask(c, "k2", "join 2=b1");
    ask_number(c, "k1", 2, "query");
}

static void a_master_crashes(struct cluster *c)
{
    begin_masters(c);
    cluster_kill(c, "m3");
    ask_begin(c, "k1", "join 2=b1");
    eventually(c, !ask_runs(c, "k1"), OUTLAST, "k1's Join is answered");
}

static void the_reply_to_a_join_is_lost(struct cluster *c)
{
    begin_masters(c);
    lose_replies(c, "m1", "Master.Join");
    ask_begin(c, "k1", "join 2=b1");
    clear_after(c, "m1", "Master.Join");
    ask(c, "k2", "leave 1");
    cluster_expect_eq(c, ask_end(c, "k1")->number, 2,
                      "the configuration that k1's Join returns");
}

static void a_leave_is_late(struct cluster *c)
{
    begin_masters(c);
    cluster_flags(c, FAULT_FAST_LOSS); // the retry overtakes the late request
    make_late(c, "m1", "Master.Leave", PATIENCE / 2);
    ask(c, "k1", "leave 1");
    ask(c, "k1", "join 1=a1");
    cluster_wait_ticks(c, PATIENCE);
    cluster_expect_eq(c, ask(c, "k2", "query")->n_groups, 1,
                      "groups in the newest configuration");
}

// --- Groups ----------------------------------------------------------------

static void without_faults(struct cluster *c)
{
    unsigned shard = begin_two_groups(c);
    const char *key = key_in(shard);
    kv_begin_append(c, "k1", key, "2");
    kv_begin_append(c, "k2", key, "2");
    move(c, shard, 'b');
    kv_done(c, "k1");
    kv_done(c, "k2");
    await_settled(c, "ab");
    kv_expect(c, "k1", key, "122");
    move(c, shard, 'a');
    await_settled(c, "ab");
    kv_expect(c, "k2", key, "122");
}

// Of two shards, group a has the one that is returned. Its key has "1".
static unsigned begin(struct cluster *c)
{
    use_shards(2);
    return begin_two_groups(c);
}

// With the usual time limit, the nodes' traces would overflow.
static void expect_soon(struct cluster *c, const char *client, const char *key,
                        const char *value)
{
    kv_begin(c, client, KV__KIND__GET, key, slice_text(""), OUTLAST);
    kv_expect_answer(c, kv_done(c, client), value);
}

static void a_shard_moves(struct cluster *c)
{
    unsigned shard = begin(c);
    const char *key = key_in(shard);
    move(c, shard, 'b');
    cluster_search_begin(c,
                         &(struct cluster_search){.crashes = CRASHES_NONE,
                                                  .late_ticks = OUTLAST,
                                                  .spared = MASTERS " k1 k2"});
    await_serving(c, "b1", shard);
    kv_append(c, "k2", key, "2");
    cluster_search_end(c);
    kv_expect(c, "k2", key, "12");
}

static void two_groups_are_partitioned_in_a_move(struct cluster *c)
{
    unsigned shard = begin(c);
    cluster_partition(c, GROUP_A, GROUP_B, CUT_SILENT);
    move(c, shard, 'b');
    cluster_wait_ticks(c, PATIENCE);
    cluster_heal(c);
    expect_soon(c, "k2", key_in(shard), "1");
}

static void first_servers_lose_their_sockets(struct cluster *c)
{
    unsigned shard = begin(c);
    cluster_delete_socket(c, "a1");
    cluster_delete_socket(c, "b1");
    move(c, shard, 'b');
    cluster_wait_ticks(c, PATIENCE);
    expect_soon(c, "k2", key_in(shard), "1");
}

static void a_reply_to_a_client_is_lost(struct cluster *c)
{
    const char *key = key_in(begin(c));
    lose_replies(c, "a1", "KeyValue.Append");
    kv_begin_append(c, "k1", key, "2");
    clear_after(c, "a1", "KeyValue.Append");
    kv_done(c, "k1");
    kv_expect(c, "k2", key, "12");
}

static void a_server_is_cut_off_from_its_group(struct cluster *c)
{
    const char *key = key_in(begin(c));
    cluster_partition(c, "a1", "a2 a3", CUT_SILENT);
    kv_put(c, "k1", key, "2");
    kv_expect(c, "k2", key, "2");
}

static void a_group_leaves_and_crashes(struct cluster *c)
{
    const char *key = key_in(begin(c));
    leave(c, "a");
    await_settled(c, "ab");
    kill_group(c, 'a');
    expect_soon(c, "k1", key, "1");
}

static const struct cluster_test tests[] = {
    SCRIPT("without faults", without_faults),
    SCRIPT("a master is cut off", a_master_is_cut_off),
    SCRIPT("a master crashes", a_master_crashes),
    SCRIPT("the reply to a Join is lost", the_reply_to_a_join_is_lost),
    SCRIPT("a Leave is late", a_leave_is_late),
    WORLD("a shard moves", a_shard_moves),
    SCRIPT("two groups are partitioned in a move",
           two_groups_are_partitioned_in_a_move),
    SCRIPT("first servers lose their sockets",
           first_servers_lose_their_sockets),
    SCRIPT("a reply to a client is lost", a_reply_to_a_client_is_lost),
    SCRIPT("a server is cut off from its group",
           a_server_is_cut_off_from_its_group),
    SCRIPT("a group leaves and crashes", a_group_leaves_and_crashes),
};

SCENARIOS_MAIN(lab4, tests)
