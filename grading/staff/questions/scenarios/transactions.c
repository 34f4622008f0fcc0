// Scenarios of transactions. Of two shards, group a has the one that makes it
// the coordinator group, and group b has the other.
#include "grading/staff/questions/scenarios/scenario.h"
#include "lab4-shardkv/tests/txn_clients.h"

#define PART "T3"
#define NODES MASTERS " m4 m5 " GROUP_A " " GROUP_B " " GROUP_C " adm k1 k2"

enum {
    // In ticks. With the usual time limits, the nodes' traces would overflow.
    LATE = 12,    // a coordinator has called another server by then
    DECIDED = 50, // a coordinator has given up waiting for votes
    ENOUGH = 100, // for any transaction here
};

// The keys of the first `count` shards go from one value to another.
static void begin_swap(struct cluster *c, const char *client, size_t count,
                       const char *from, const char *to)
{
    const struct txn_op ops[] = {{key_in(0), from, to}, {key_in(1), from, to}};
    txn_begin_for(c, client, ops, count, ENOUGH);
}

static void swap(struct cluster *c, const char *client, size_t count,
                 const char *from, const char *to)
{
    begin_swap(c, client, count, from, to);
    txn_expect(c, client, TXN__STATUS__OK);
}

// Values have one character.
static void expect_values(struct cluster *c, size_t count, char expected)
{
    begin_swap(c, "k2", count, NULL, NULL);
    const Txn__Answer *answer = txn_expect(c, "k2", TXN__STATUS__OK);
    for (unsigned i = 0; i < count; i++) {
        char value = (char)answer->found[i]->value.data[0];
        if (value != expected)
            cluster_fail(c,
                         "k2 reads %s: the value should be '%c', and is '%c'",
                         key_in(i), expected, value);
    }
}

// Both keys have the value "0".
static void begin(struct cluster *c)
{
    use_shards(2);
    begin_groups(c, "ab", "ab");
    struct owners owners = newest(c);
    ck_assert(owner_of(&owners, 0) == 'a' && owner_of(&owners, 1) == 'b');
    start_txn_clients(c, "k1 k2");
    swap(c, "k1", 2, absent, "0");
    eventually(c, count_ends(c, "ab") == 0, SOON, "the transaction is over");
}

static void without_faults(struct cluster *c)
{
    begin(c);
    begin_swap(c, "k1", 2, "0", "1");
    begin_swap(c, "k2", 2, "0", "1");
    bool first_wins = txn_answer(c, "k1")->status == TXN__STATUS__OK;
    txn_expect(c, "k2", first_wins ? TXN__STATUS__FAILED : TXN__STATUS__OK);
    expect_values(c, 2, '1');
    swap(c, "k1", 2, "1", "2");
    expect_values(c, 2, '2');
}

// --- Retries of a client ---------------------------------------------------

static void an_answer_is_lost(struct cluster *c)
{
    begin(c);
    lose_replies(c, "a1", "Transactions.Run");
    begin_swap(c, "k1", 1, "0", "1");
    clear_after(c, "a1", "Transactions.Run");
    txn_expect(c, "k1", TXN__STATUS__OK);
}

static void a_request_is_late(struct cluster *c)
{
    begin(c);
    cluster_flags(c, FAULT_FAST_LOSS); // the retry overtakes the late request
    make_late(c, "a1", "Transactions.Run", LATE);
    swap(c, "k1", 1, NULL, "1");
    cluster_clear(c);
    swap(c, "k1", 1, NULL, "2");
    cluster_wait_ticks(c, 2 * LATE);
    expect_values(c, 1, '2');
}

// --- Two-phase commit ------------------------------------------------------

static void one_message_fails(struct cluster *c)
{
    begin(c);
    cluster_search_begin(
        c, &(struct cluster_search){.crashes = CRASHES_NONE,
                                    .spared = MASTERS " k1 k2 a2 a3 b2 b3"});
    swap(c, "k1", 2, "0", "1");
    cluster_wait_ticks(c, 2);
    cluster_search_end(c);
    expect_values(c, 2, '1');
}

static void a_prepare_is_late(struct cluster *c)
{
    begin(c);
    cluster_flags(c, FAULT_FAST_LOSS);
    make_late(c, "b1", "Groups.Prepare", LATE);
    swap(c, "k1", 2, NULL, "1");
    cluster_clear(c);
    cluster_wait_ticks(c, LATE + 1);
    cluster_expect_eq(
        c, count_ends(c, "b"), 0,
        "servers of b at which the finished transaction has locks");
}

static void a_server_of_the_participant_crashes(struct cluster *c)
{
    begin(c);
    cluster_kill(c, "b1");
    begin_swap(c, "k1", 2, "0", "1");
    txn_expect_within(c, "k1", TXN__STATUS__OK, 30);
}

static void a_server_crashes_after_its_vote(struct cluster *c)
{
    begin(c);
    cluster_crash_at(c, "b1", CRASH_BEFORE_HANDLER, "Groups.Finish", 1);
    swap(c, "k1", 2, "0", "1");
    const struct txn_op read = {key_in(1), NULL, NULL};
    txn_begin_for(c, "k2", &read, 1, ENOUGH);
    txn_expect(c, "k2", TXN__STATUS__OK);
}

static void the_participant_is_cut_off(struct cluster *c)
{
    begin(c);
    cluster_partition(c, GROUP_A, GROUP_B, CUT_SILENT);
    const struct txn_op ops[] = {{key_in(0), "0", "1"}, {key_in(1), "0", "1"}};
    txn_begin_for(c, "k1", ops, 2, LATE);
    txn_end(c, "k1");
    expect_values(c, 1, '0');
}

// Group b votes YES, and group a never learns of it.
static void the_votes_are_lost(struct cluster *c)
{
    begin(c);
    lose_replies(c, GROUP_B, "Groups.Prepare");
    const struct txn_op ops[] = {{key_in(0), "0", "1"}, {key_in(1), "0", "1"}};
    txn_begin_for(c, "k1", ops, 2, LATE);
    txn_end(c, "k1");
    cluster_wait_ticks(c, DECIDED);
    cluster_clear(c);
    expect_values(c, 2, '0');
}

static const struct cluster_test tests[] = {
    SCRIPT("without faults", without_faults),
    SCRIPT("an answer is lost", an_answer_is_lost),
    SCRIPT("a request is late", a_request_is_late),
    WORLD("one message fails", one_message_fails),
    SCRIPT("a Prepare is late", a_prepare_is_late),
    SCRIPT("a server of the participant crashes",
           a_server_of_the_participant_crashes),
    SCRIPT("a server crashes after its vote", a_server_crashes_after_its_vote),
    SCRIPT("the participant is cut off", the_participant_is_cut_off),
    SCRIPT("the votes are lost", the_votes_are_lost),
};

SCENARIOS_MAIN(lab4, tests)
