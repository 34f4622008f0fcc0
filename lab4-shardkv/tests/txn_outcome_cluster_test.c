// A client's answer must be true after the rarer decisions, too. Each test has
// a few cases, and consecutive seeds go through them.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/workload.h"
#include "lab4-shardkv/tests/txn_clients.h"
#include "lab4-shardkv/transactions/ops.h"

enum {
    // In ticks.
    PATIENT = 120,  // longer than a server waits for its log
    TAKEOVER = 72,  // a2 has decided, and a1 still waits for its log
    SLOW_TICK = 10, // one tick of a patient client
};

// `owners` get shards 0 and 1. k1 runs transactions, and k2 single operations.
static void begin(struct cluster *c, const char *owners)
{
    begin_groups(c, "ab", "ab");
    move(c, 0, owners[0]);
    move(c, 1, owners[1]);
    await_settled(c, "ab");
    start_txn_clients(c, "k1");
    start_clerks(c, "k2");
}

// --- Too much to read ------------------------------------------------------

// Reads two large values in these shards, and writes to both and to shard 0.
static void expect_too_large(struct cluster *c, unsigned one, unsigned other)
{
    char large[2][KEY_SIZE];
    nth_key_in(one, 1, large[0]);
    nth_key_in(other, 2, large[1]);
    const struct txn_op ops[] = {{large[0], NULL, NULL},
                                 {large[1], NULL, NULL},
                                 {key_in(0), NULL, "new"},
                                 {key_in(other), NULL, "new"}};
    txn_run(c, "k1", ops, other == 0 ? 3 : 4, TXN__STATUS__TOO_LARGE);
    kv_expect(c, "k2", key_in(0), NULL);
    kv_expect(c, "k2", key_in(other), NULL);
}

static void too_large_writes_nothing(struct cluster *c)
{
    enum { BYTES = OPS_FOUND_MAX / 2 + 1 };
    begin(c, cluster_seed(c) % 2 == 0 ? "ab" : "ba");
    char *value = memset(xcalloc(BYTES + 1, 1), 'x', BYTES);
    for (unsigned i = 0; i < 4; i++) {
        char key[KEY_SIZE];
        nth_key_in(i / 2, 1 + i % 2, key);
        kv_put(c, "k2", key, value);
    }
    free(value);
    expect_too_large(c, 0, 0); // within one group
    expect_too_large(c, 0, 1); // only together
    expect_too_large(c, 1, 1); // at the participant
}

// --- A rival ---------------------------------------------------------------

// k3 waits for a1 until its deadline, and cannot retry after a refusal. So it
// reports what a1 has told it. a1 loses its log just before it gets b's vote.
// Returns the number of that partition.
static unsigned isolate_after_the_vote(struct cluster *c, const char *expected)
{
    cluster_start_clerks(c, "k3", "--role txn --masters m1,m2,m3 --tick %d",
                         cluster_long_tick_ms(SLOW_TICK));
    const struct txn_op ops[2][2] = {
        {{key_in(0), NULL, "old"}, {key_in(1), NULL, "old"}},
        {{key_in(0), NULL, "new"}, {key_in(1), expected, "new"}}};
    txn_run(c, "k3", ops[0], 2, TXN__STATUS__OK);
    eventually(c, count_ends(c, "ab") == 0, SOON, "the transaction is over");
    cluster_cut(c, "k3", MASTERS, CUT_SILENT);
    cluster_inject(c, &(struct cluster_rule){.method = "Groups.Prepare",
                                             .delay_percent = 100,
                                             .delay_min_ticks = 4,
                                             .delay_max_ticks = 4});
    txn_begin_for(c, "k3", ops[1], 2, PATIENT);
    cluster_wait_ticks(c, 2);
    cluster_partition(c, "a1", "a2 a3", CUT_SILENT);
    cluster_wait_ticks(c, 6);
    cluster_clear(c);
    return cluster_last_fault(c);
}

static bool is_new(const Txn__Found *found)
{
    return slice_equal(slice_of(found->value.data, found->value.len),
                       slice_text("new"));
}

static void expect_true_report(struct cluster *c)
{
    const Txn__Answer *report = txn_end(c, "k3");
    cluster_heal(c);
    const struct txn_op op = {key_in(0), NULL, NULL};
    const Txn__Answer *read = txn_run(c, "k1", &op, 1, TXN__STATUS__OK);
    cluster_expect_eq(c, read->n_found, 1, "values read by k1");
    bool has_committed = is_new(read->found[0]);
    bool is_ok = report != NULL && report->status == TXN__STATUS__OK;
    bool has_failed = report != NULL && report->status == TXN__STATUS__FAILED;
    if (is_ok && !has_committed)
        cluster_fail_answer(
            c, "k3 got OK, but its transaction's writes are missing");
    if (has_committed && (has_failed || txn_did_not_run(c, "k3")))
        cluster_fail_answer(
            c, "k3 was told that its transaction %s, but it has committed",
            has_failed ? "has failed" : "did not run");
}

// a2 takes over, and need not get the vote that a1 has got.
static void a_rival_decides_first(struct cluster *c)
{
    bool first_vote_fails = (cluster_seed(c) & 1) != 0;
    bool rival_aborts = (cluster_seed(c) & 2) != 0;
    bool log_returns = (cluster_seed(c) & 4) != 0;
    begin(c, "ab");
    unsigned isolation =
        isolate_after_the_vote(c, first_vote_fails ? "later" : NULL);
    if (first_vote_fails)
        kv_put(c, "k2", key_in(1), "later");
    if (rival_aborts)
        cluster_cut(c, "a2 a3", GROUP_B, CUT_REFUSE);
    cluster_wait_ticks(c, TAKEOVER);
    if (log_returns)
        cluster_undo(c, isolation);
    expect_true_report(c);
}

// --- The registry ----------------------------------------------------------

#define NODES MASTERS " " GROUP_A " " GROUP_B " adm k1 k2 k3"
#define TEST(part, section, cases, name, run, claim)                           \
    CLUSTER_TEST(part, 60, NODES, section, 0, GRADED_SAFETY, name, run, claim, \
                 .published_seeds = (cases))

static const struct cluster_test tests[] = {
    TEST("T2", "2.3", 2, "TOO_LARGE writes nothing", too_large_writes_nothing,
         "A transaction that finds too much is aborted in all groups."),
    TEST("T3", "3.1", 8, "a rival decides first", a_rival_decides_first,
         "A coordinator reports the decision in the log, or none, whatever "
         "votes it has."),
};

int main(int argc, char **argv)
{
    return cluster_main(argc, argv, "txn outcome", &lab4, tests,
                        sizeof tests / sizeof tests[0]);
}
