// Masters and groups on Raft logs: any number of them crash, all at once too,
// and restart with their disks, while shards move and clients write. Runs with
// processes and in the simulation.
#include <stdio.h>
#include <string.h>

#include "grading/workload.h"
#include "lab4-shardkv/tests/raft_groups.h"
#include "lab4-shardkv/tests/txn_clients.h"

enum {
    SOME = 60,   // operations that must be answered in a phase
    ROUNDS = 4,  // of crashes
    SHORT = 20,  // ticks
    SERVERS = 9, // with the masters
};

#define CLIENTS "k1 k2 k3 k4 k5 k6"
#define READER "k7"

// --- The cluster -----------------------------------------------------------

static const char *const servers[SERVERS] = {"m1", "m2", "m3", "a1", "a2",
                                             "a3", "b1", "b2", "b3"};

// Starts the cluster, in which only group a has joined.
static void begin(struct cluster *c)
{
    begin_raft_groups(c, "a");
}

// Cuts power to the servers whose names begin with one of these letters.
static void kill_all(struct cluster *c, const char *letters)
{
    char names[3 * SERVERS + 1] = ""; // "a1 a2 a3 "
    int size = 0;
    for (int i = 0; i < SERVERS; i++)
        if (strchr(letters, servers[i][0]) != NULL)
            size += snprintf(names + size, sizeof names - (size_t)size, "%s ",
                             servers[i]);
    cluster_fail_power(c, names);
}

static void restart_all(struct cluster *c)
{
    for (int i = 0; i < SERVERS; i++)
        if (cluster_has_ended(c, servers[i]))
            cluster_restart(c, servers[i], DISK_KEPT);
}

// --- Tests -----------------------------------------------------------------

static void configurations_survive_a_restart(struct cluster *c)
{
    begin(c);
    join(c, "b");
    struct owners before = newest(c);
    kill_all(c, "m");
    restart_all(c);
    struct owners after = newest(c);
    cluster_expect_eq(c, after.number, before.number,
                      "the newest configuration after the masters restart");
    for (size_t s = 0; s < sizeof after.gids / sizeof after.gids[0]; s++)
        cluster_expect_eq(c, after.gids[s], before.gids[s],
                          "the owner of shard %zu after the masters restart",
                          s);
    leave(c, "a");
    await_settled(c, "b");
}

static void values_and_sessions_survive_a_restart(struct cluster *c)
{
    begin(c);
    start_clerks(c, "k1");
    put_all(c, "k1", 1);
    for (int i = 0; i < 2; i++) {
        kill_all(c, i == 0 ? "a" : "mab");
        restart_all(c);
        expect_all(c, "k1", 1);
    }
    append_all(c, "k1", "x");
    join(c, "b");
    await_settled(c, "ab");
    kill_all(c, "mab");
    restart_all(c);
    append_all(c, "k1", "y");
}

// All servers crash while shards with many pieces are in transit. The logs hold
// a few pieces at most: the rest is in snapshots, which include frozen and
// partly received shards.
static void all_crash_while_shards_move(struct cluster *c)
{
    begin(c);
    start_clerks(c, "k1");
    put_all(c, "k1", 1);
    fill_shard(c, "k1", 0);
    begin_join(c, "b");
    for (int i = 0; i < ROUNDS; i++) {
        cluster_wait_ticks(c, 1 + (int)cluster_random(c, SHORT));
        kill_all(c, "mab");
        restart_all(c);
    }
    end_change(c);
    await_settled(c, "ab");
    expect_filled(c, "k1", 0);
    leave(c, "a");
    await_settled(c, "ab");
    kill_all(c, "a");
    expect_all(c, "k1", 1);
    expect_filled(c, "k1", 0);
}

// --- Many clients ----------------------------------------------------------

// raft_swarm_cluster_test.c replaces these two tests. They remain so that their
// saved traces and seeds can be replayed.

static void change(struct cluster *c, struct load *l, struct fleet *f)
{
    begin_any_change(c, f);
    while (change_runs(c)) // ends: when the masters answer
        load_drift(l, 1);
    end_change(c);
}

// Kills a random subset of the servers, or cuts power to all.
static void kill_some(struct cluster *c)
{
    if (cluster_random(c, 3) == 0) {
        kill_all(c, "mab");
        return;
    }
    for (int i = 0; i < SERVERS; i++)
        if (cluster_random(c, 2) == 0)
            cluster_kill(c, servers[i]);
}

static void any_servers_crash_under_load(struct cluster *c)
{
    struct fleet f = {.all = "ab", .in = {true, false}};
    begin(c);
    start_clerks(c, CLIENTS " " READER);
    struct load *l = load_begin(
        c, &(struct load_spec){.clients = CLIENTS, .reader = READER});
    for (int i = 0; i < ROUNDS; i++) {
        change(c, l, &f);
        load_run(l, SOME / 2, SOON);
        kill_some(c);
        load_drift(l, 1 + (int)cluster_random(c, SHORT));
        restart_all(c);
        load_run(l, SOME / 2, SOON);
    }
    await_settled(c, "ab");
    load_run(l, SOME, SOON);
    load_end(l);
}

// Locks, votes and decisions are on the disks of all groups.
static void transactions_survive_restarts(struct cluster *c)
{
    begin(c);
    join(c, "b");
    await_settled(c, "ab");
    start_txn_clients(c, CLIENTS " " READER);
    struct bank *b = bank_open(c, CLIENTS, READER, SHARDS);
    bank_shorten_deadlines(b, 2);
    for (int i = 0; i < ROUNDS; i++) {
        bank_run(b, SOME / 4, SOON);
        move(c, (unsigned)cluster_random(c, SHARDS), i % 2 == 0 ? 'a' : 'b');
        kill_some(c);
        bank_drift(b, 1 + (int)cluster_random(c, SHORT));
        restart_all(c);
    }
    bank_run(b, SOME / 4, SOON);
    bank_close(b);
    await_settled(c, "ab");
    eventually(c, count_ends(c, "ab") == 0, SOON,
               "every group has finished all of its transactions");
}

// --- The registry ----------------------------------------------------------

#define TEST(name, run, ...)                                                   \
    CLUSTER_TEST("raft", 60,                                                   \
                 MASTERS " " GROUP_A " " GROUP_B " " GROUP_C " adm " CLIENTS   \
                         " " READER,                                           \
                 "raft", 0, GRADED_SAFETY, name, run, __VA_ARGS__,             \
                 .hidden = true)

static const struct cluster_test tests[] = {
    TEST("configurations survive a restart", configurations_survive_a_restart,
         "All masters crash at once, and no configuration is lost."),
    TEST("values and sessions survive a restart",
         values_and_sessions_survive_a_restart,
         "All servers crash at once, and each acknowledged write survives, "
         "once."),
    TEST("all servers crash while shards move", all_crash_while_shards_move,
         "All servers crash again and again, and each shard arrives whole."),
    TEST("any servers crash under load", any_servers_crash_under_load,
         "What clients see is linearizable while any servers crash and restart "
         "and shards move.",
         .retired = true),
    TEST("transactions survive restarts", transactions_survive_restarts,
         "Transactions are serializable while any servers crash and "
         "restart and shards move.",
         .retired = true),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab4 raft", &lab4_on_raft, tests,
                        sizeof tests / sizeof tests[0]);
}
