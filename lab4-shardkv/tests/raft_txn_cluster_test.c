// The given code of transactions on both engines, Paxos and Raft: what a
// refusal promises, and the rate of transactions with a hung server or a slow
// network. All tests but the first need exact times, so they run only in the
// simulation.
#include <stdio.h>

#include "common/runtime/clock.h"
#include "common/runtime/world.h"
#include "grading/workload.h"
#include "lab4-shardkv/tests/raft_groups.h"
#include "lab4-shardkv/tests/txn_clients.h"

enum {
    CLIENT_COUNT = 12,
    TRANSACTIONS = 5 * CLIENT_COUNT, // of one measurement
    LONG = 150,                      // ticks: longer than each timeout
    SHORT = 30,                      // ticks: time for one refusal
    RETURN_ROUNDS = 20,              // measurements
    FOREVER = 20000,                 // ticks: effectively no deadline
};

#define CLIENTS "k1 k2 k3 k4 k5 k6 k7 k8 k9 k10 k11 k12"
#define SERVERS MASTERS " " GROUP_A " " GROUP_B

// Clients may pause as well.
static const struct cluster_role roles[] = {
    {.name = "masterd",
     .allows = ALLOW_LOSS | ALLOW_CUT,
     .serves = true,
     .bytes = LOG_BYTES("shard.MasterOperation")},
    {.name = "shardkvd",
     .allows = ALLOW_LOSS | ALLOW_CUT | ALLOW_PAUSE,
     .serves = true,
     .bytes = LOG_BYTES("shard.GroupOperation kv.operations=txn.Entry")},
    {.name = "clerks", .allows = ALLOW_CUT | ALLOW_PAUSE, .clerks = true},
    {.name = NULL},
};

static const struct cluster_lab lab4_with_pauses = {
    .name = "lab4",
    .program = "lab4",
    .roles = roles,
    .fault_model = "Nodes pause, and messages are lost or late.",
};

// --- Refusals --------------------------------------------------------------

// Writes shard 0, of group a, and the last shard, of group b.
static void begin_write(struct cluster *c, const char *client,
                        const char *value, int ticks)
{
    const struct txn_op ops[] = {{key_in(0), NULL, value},
                                 {key_in(SHARDS - 1), NULL, value}};
    txn_begin_for(c, client, ops, 2, ticks);
}

// k1 runs transactions, k2 single operations. After a refusal, k1 waits for the
// masters instead of retrying.
static void begin_clients(struct cluster *c)
{
    start_txn_clients(c, "k1");
    start_clerks(c, "k2");
    begin_write(c, "k1", "old", SOON);
    txn_expect(c, "k1", TXN__STATUS__OK);
    eventually(c, count_ends(c, "ab") == 0, SOON, "the transaction is over");
    cluster_cut(c, "k1", MASTERS, CUT_SILENT);
}

static void expect_no_claim(struct cluster *c, bool did_not_run)
{
    if (did_not_run)
        cluster_fail(c, "the client said 'did not run' of a write that ran");
}

static void an_unsent_transaction_did_not_run(struct cluster *c)
{
    begin_groups(c, "ab", "ab");
    start_txn_clients(c, "k1");
    cluster_cut(c, "k1", MASTERS, CUT_SILENT);
    begin_write(c, "k1", "new", SHORT);
    txn_end(c, "k1");
    if (client_result(c, "k1", NULL) == CLIENT_RUNNING)
        client_fail_unanswered(c, "k1");
    ck_assert_msg(txn_did_not_run(c, "k1"),
                  "k1 reached no group, but does not report 'did not run'");
}

// a1 and its client pause while a vote is missing, and a2 commits.
static void a_late_abort_is_no_refusal(struct cluster *c)
{
    begin_groups(c, "ab", "ab");
    begin_clients(c);
    cluster_cut(c, "a1", GROUP_B, CUT_SILENT);
    begin_write(c, "k1", "new", SHORT);
    eventually(c, count_ends(c, "a") == REPLICAS, SHORT,
               "a has locked its key");
    cluster_pause(c, "a1");
    cluster_pause(c, "k1");
    kv_expect(c, "k2", key_in(0), "new");
    cluster_resume(c, "a1");
    cluster_wait_ticks(c, SHORT);
    cluster_resume(c, "k1");
    txn_end(c, "k1");
    expect_no_claim(c, txn_did_not_run(c, "k1"));
}

static void begin_with_a1_following(struct cluster *c)
{
    begin_raft_groups(c, "ab");
    cluster_cut(c, "k1", "a2 a3", CUT_REFUSE); // or it would follow the leader
    begin_clients(c);
    cluster_pause(c, "a1");
    kv_expect(c, "k2", key_in(0), "old");
    cluster_resume(c, "a1");
    cluster_wait_ticks(c, SHORT);
    pause_group(c, 'b');
}

static void make_proposals_late(struct cluster *c)
{
    cluster_inject(c, &(struct cluster_rule){.at = GROUP_A,
                                             .method = "Raft.Propose",
                                             .late_percent = 100,
                                             .late_ticks = LONG});
}

// a1 proposes again. That copy is refused, since b is paused; the late one
// runs.
static void run_both_copies(struct cluster *c, const char *client)
{
    cluster_wait_ticks(c, 3);
    cluster_clear(c);
    client_wait(c, client, SOON);
    resume_group(c, 'b');
    cluster_wait_ticks(c, 2 * LONG);
}

static void a_repeated_begin_is_no_refusal(struct cluster *c)
{
    begin_with_a1_following(c);
    make_proposals_late(c);
    begin_write(c, "k1", "new", SHORT);
    run_both_copies(c, "k1");
    kv_expect(c, "k2", key_in(0), "new");
    expect_no_claim(c, txn_did_not_run(c, "k1"));
}

static void a_repeated_put_is_no_refusal(struct cluster *c)
{
    begin_with_a1_following(c);
    move(c, SHARDS - 1, 'a');
    await_incoming(c, "a1", SHARDS - 1);
    start_direct(c, "k3", "a1");
    make_proposals_late(c);
    kv_begin_put(c, "k3", key_in(SHARDS - 1), "new");
    run_both_copies(c, "k3");
    kv_expect(c, "k2", key_in(SHARDS - 1), "new");
    expect_no_claim(c, kv_end(c, "k3") != NULL);
}

// b does not receive a decision, so its key stays locked.
static void waiting_clients_keep_their_server(struct cluster *c)
{
    begin_groups(c, "ab", "ab");
    begin_clients(c);
    start_txn_clients(c, "k3 k4");
    cluster_lose(c, GROUP_B, "Groups.Finish", 100, 0);
    begin_write(c, "k1", "1", SOON);
    txn_expect(c, "k1", TXN__STATUS__OK);
    const char *key = key_in(SHARDS - 1);
    txn_begin(c, "k3", &(struct txn_op){key, NULL, NULL}, 1);
    kv_begin_claiming(c, "k2", KV__KIND__PUT, key, slice_text("2"), LONG);
    never(c,
          cluster_ran(c, "k2", "b2", NULL) + cluster_ran(c, "k3", "b2", NULL) >
              0,
          LONG - SHORT, "a waiting client calls b2");
    cluster_cut(c, "k2", MASTERS, CUT_SILENT);
    kv_end(c, "k2");
    cluster_clear(c);
    txn_expect(c, "k3", TXN__STATUS__OK);
    txn_run(c, "k4", &(struct txn_op){key, "2", NULL}, 1, TXN__STATUS__OK);
    expect_no_claim(c, kv_did_not_run(c, "k2"));
}

// --- Rates -----------------------------------------------------------------

// Twelve clients that write the same two keys, one in each group.
struct hot_keys {
    struct cluster *c;
    struct txn_op acts[2];
    int round_trip_ms;
};

static void set_round_trip(struct hot_keys *h, double ticks)
{
    h->round_trip_ms = (int)(ticks * (double)cluster_tick_ms());
    cluster_inject(h->c,
                   &(struct cluster_rule){.at = SERVERS,
                                          .delay_percent = 100,
                                          .delay_extra_ms = h->round_trip_ms});
}

static struct hot_keys begin_hot_keys(struct cluster *c)
{
    start_txn_clients(c, CLIENTS);
    struct owners o = newest(c);
    struct hot_keys h = {.c = c,
                         .acts = {{key_in(first_of(&o, 'a')), NULL, "1"},
                                  {key_in(first_of(&o, 'b')), NULL, "1"}}};
    set_round_trip(&h, 0.5);
    return h;
}

// Returns the commits per 100 round trips. Each transaction must commit within
// `deadline_ticks`.
static double measure(const struct hot_keys *h, int deadline_ticks)
{
    struct cluster *c = h->c;
    bool runs[CLIENT_COUNT] = {false};
    int begun = 0;
    int committed = 0;
    int64_t began_ms = clock_now_ms();
    struct cluster_wait wait = cluster_wait_begin(c, "all transactions commit",
                                                  FOREVER, __FILE__, __LINE__);
    for (; committed < TRANSACTIONS; cluster_wait_more(&wait))
        for (int i = 0; i < CLIENT_COUNT; i++) {
            char name[KEY_SIZE];
            snprintf(name, sizeof name, "k%d", i + 1);
            if (client_result(c, name, NULL) == CLIENT_RUNNING)
                continue;
            if (runs[i])
                txn_expect(c, name, TXN__STATUS__OK);
            committed += runs[i];
            runs[i] = begun < TRANSACTIONS;
            begun += runs[i];
            if (runs[i])
                txn_begin_for(c, name, h->acts, 2, deadline_ticks);
        }
    double rate = 100.0 * TRANSACTIONS * h->round_trip_ms /
                  (double)(clock_now_ms() - began_ms);
    cluster_log(c, "%.1f transactions in 100 round trips of %d ms", rate,
                h->round_trip_ms);
    return rate;
}

static void expect_half(const struct hot_keys *h, double rate, double healthy)
{
    if (rate < healthy / 2)
        cluster_fail(h->c,
                     "transactions in 100 round trips fell from %.1f to %.1f",
                     healthy, rate);
}

// Pauses the server of `group` that has served the most calls of `method`. The
// measurement includes the time to detect that.
static void hang_a_server(struct cluster *c, char group, const char *method)
{
    struct hot_keys h = begin_hot_keys(c);
    double healthy = measure(&h, SOON);
    char busiest[] = {group, '1', '\0'};
    for (char name[] = {group, '2', '\0'}; name[1] <= '3'; name[1]++)
        if (cluster_ran(c, NULL, name, method) >
            cluster_ran(c, NULL, busiest, method))
            busiest[1] = name[1];
    cluster_pause(c, busiest);
    expect_half(&h, measure(&h, SOON), healthy);
}

// The measurement includes the time to adapt to each new delay.
static void slow_the_network(struct cluster *c)
{
    static const double ticks[] = {8, 1, 4, 2};
    struct hot_keys h = begin_hot_keys(c);
    double healthy = measure(&h, FOREVER);
    for (size_t i = 0; i < sizeof ticks / sizeof ticks[0]; i++) {
        set_round_trip(&h, ticks[i]);
        expect_half(&h, measure(&h, FOREVER), healthy);
    }
}

static uint64_t runs_beside_a1(struct cluster *c)
{
    return cluster_ran(c, NULL, "a2", "Transactions.Run") +
           cluster_ran(c, NULL, "a3", "Transactions.Run");
}

// Half of the clients move on to a2, whose proposals compete with a1's.
static void clients_return_to_one_server(struct cluster *c)
{
    begin_groups(c, "ab", "ab");
    struct hot_keys h = begin_hot_keys(c);
    cluster_cut(c, "k1 k2 k3 k4 k5 k6", "a1", CUT_REFUSE);
    for (int round = 0; round < RETURN_ROUNDS; round++) {
        uint64_t before = runs_beside_a1(c);
        measure(&h, FOREVER);
        if (round > 0 && runs_beside_a1(c) == before)
            return;
        cluster_heal(c);
    }
    cluster_fail(c, "clients still call a2 or a3, although a1 answers again");
}

static void hung_coordinator_on_paxos(struct cluster *c)
{
    begin_groups(c, "ab", "ab");
    hang_a_server(c, 'a', "Transactions.Run");
}

static void hung_coordinator_on_raft(struct cluster *c)
{
    begin_raft_groups(c, "ab");
    hang_a_server(c, 'a', "Transactions.Run");
}

static void hung_participant_on_paxos(struct cluster *c)
{
    begin_groups(c, "ab", "ab");
    hang_a_server(c, 'b', "Groups.Prepare");
}

static void hung_participant_on_raft(struct cluster *c)
{
    begin_raft_groups(c, "ab");
    hang_a_server(c, 'b', "Groups.Prepare");
}

static void slow_network_on_paxos(struct cluster *c)
{
    begin_groups(c, "ab", "ab");
    slow_the_network(c);
}

static void slow_network_on_raft(struct cluster *c)
{
    begin_raft_groups(c, "ab");
    slow_the_network(c);
}

// --- The registry ----------------------------------------------------------

#define TEST(kind, name, run, claim)                                           \
    CLUSTER_TEST("raft", 120, SERVERS " " GROUP_C " adm " CLIENTS, "raft", 0,  \
                 GRADED_##kind, name, run, claim, .hidden = true)
#define RATE(name, run)                                                        \
    TEST(PROGRESS, name, run,                                                  \
         "All transactions on two hot keys commit, at half of the healthy "    \
         "rate or more.")

static const struct cluster_test tests[] = {
    TEST(SAFETY, "an unsent transaction did not run",
         an_unsent_transaction_did_not_run,
         "A client that has reached no group knows the outcome."),
    TEST(SAFETY, "a late abort is not a refusal", a_late_abort_is_no_refusal,
         "A coordinator does not refuse what another one has committed."),
    TEST(SAFETY, "a repeated Begin is not refused",
         a_repeated_begin_is_no_refusal,
         "A server does not refuse a transaction that it has proposed twice."),
    TEST(SAFETY, "a repeated Put is not refused", a_repeated_put_is_no_refusal,
         "A server does not refuse an operation that it has proposed twice."),
    TEST(PROGRESS, "waiting clients keep their server",
         waiting_clients_keep_their_server,
         "Waiting for a lock is taken neither for a dead server nor for a "
         "refusal."),
    TEST(PROGRESS, "Paxos: clients return to one server",
         clients_return_to_one_server,
         "Clients that have left a server come back when it answers again."),
    RATE("Paxos: the rate survives a hung coordinator",
         hung_coordinator_on_paxos),
    RATE("Raft: the rate survives a hung coordinator",
         hung_coordinator_on_raft),
    RATE("Paxos: the rate survives a hung participant",
         hung_participant_on_paxos),
    RATE("Raft: the rate survives a hung participant",
         hung_participant_on_raft),
    RATE("Paxos: the rate survives a slow network", slow_network_on_paxos),
    RATE("Raft: the rate survives a slow network", slow_network_on_raft),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "lab4 engines", &lab4_with_pauses, tests,
                        world_is_simulated() ? sizeof tests / sizeof tests[0]
                                             : 1);
}
