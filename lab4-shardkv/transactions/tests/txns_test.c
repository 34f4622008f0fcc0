// Tests the core of transactions (txns.h) in scenarios without servers.
//
// Each test applies log entries to groups, and checks the answers (scenes.h).
// Group 1 serves the keys 1, 2, 5 and 6, and group 2 the keys 0, 3, 4 and 7.
// Key k is in shard k % 4. The group with a transaction's lowest shard is its
// *coordinator group*, and the others are *participants*. A commit looks like
// this:
//
//     unsigned ann = begin(ANN, 1, "1=a 3");  // Ann's transaction number 1
//     expect(ann, YES);                       // group 1 has locked key 1
//     unsigned vote = prepare(2, ann);        // group 2 locks key 3, and votes
//     expect(commit(ann, vote), OK);          // group 1 decides
//     finish(2, ann, true);                   // group 2 learns of the commit
//     confirm(2, ann);                        // group 1 forgets the decision
//     expect_stored(1, 1, "a");               // group 1 has "a" under key 1
//
// "1=a" writes key 1, and "3" reads key 3. "1:x=a" writes only if the value is
// "x", and "1!=a" only if the key is absent. A transaction of one group runs at
// once. So a test that needs a lock on key 1 adds key 3, as above.
//
// give_up(ann) aborts instead of committing. unlock(ann) does so without the
// code of part T2. An entry that is blocked has the answer WAIT, until a later
// entry frees its keys; expect checks the latest answer.
//
// entry_rules.h also checks the assignment's rules after each of these calls.
// unit_rule names the section of assignment.md that the following checks
// enforce, for the failure report; graded-tests.md lists the sections by id.
// The codes in the headings below, such as X3, are rules in the headers.
#include <stdlib.h>
#include <string.h>

#include "common/kv/store.h"
#include "common/runtime/alloc.h"
#include "grading/harness/check/rule.h"
#include "lab4-shardkv/transactions/due.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/tests/points.h"
#include "lab4-shardkv/transactions/tests/scenes.h"
#include "lab4-shardkv/transactions/votes.h"

static const Txn__State *state_of(uint64_t gid)
{
    return txns_state(shards_txns(groups[gid]));
}

// --- In one group: X3, X4, X6, X14, X16 -------------------------------------

static void all_keys_change_or_none(void *arg)
{
    scenes_begin();
    unsigned first = begin(ANN, 1, "1=a 2=a");
    unit_rule("1.1",
              "Without conditions, a transaction of one group runs at once.");
    expect(first, OK);
    unsigned second = begin(ANN, 2, "1=b 2:x=b");
    unit_rule_end();
    expect(second, FAILED);
    unit_rule("1.1", "A refusal has the value whose condition failed.");
    expect_found(second, 0, "a");
    unit_rule_end();
    expect_stored(1, 1, "a");
    expect_stored(1, 2, "a");
    unit_rule("1.1", "If all conditions hold, all values are written.");
    expect(begin(ANN, 3, "1:a=b 2:a=b"), OK);
    expect_stored(1, 1, "b");
    expect_stored(1, 2, "b");
    scenes_end();
}

// Ann and Bob both hold key 1 for reading, and Ann holds key 2 for writing.
static void readers_share_locks_writers_do_not(void *arg)
{
    scenes_begin();
    expect(begin(ANN, 1, "1 2=a 3"), YES);
    expect(begin(BOB, 1, "1 3"), YES);
    expect(begin(EVE, 1, "1=e"), WAIT); // or write skew would be possible
    expect(begin(JOE, 1, "2=j 3"), WAIT);
    scenes_end();
}

// Three transactions wait for Ann's key 1, and then run in order. Bob writes
// "b", so Eve finds the key present, and Joe finds the value that he requires.
static void a_freed_lock_passes_to_waiting_transactions(void *arg)
{
    scenes_begin();
    unsigned ann = begin(ANN, 1, "1=a 3");
    unsigned bob = begin(BOB, 1, "1=b");
    unsigned eve = begin(EVE, 1, "1!=e");
    unsigned joe = begin(JOE, 1, "1:b");
    expect(bob, WAIT);
    expect(joe, WAIT);
    unlock(ann);
    expect(bob, OK);
    unit_rule("1.5",
              "A subtransaction checks its conditions when it gets its locks.");
    expect(eve, FAILED); // X6: checked now, not on arrival
    expect_found(eve, 0, "b");
    unit_rule_end();
    expect(joe, OK);
    scenes_end();
}

// --- Sessions --------------------------------------------------------------

static void a_failed_transaction_uses_up_its_sequence_number(void *arg)
{
    scenes_begin();
    expect(begin(ANN, 1, "1:x=a"), FAILED);
    expect(begin(ANN, 1, "1:x=a"), FAILED);
    expect(begin(ANN, 2, "1=b"), OK);
    expect(begin(BOB, 1, "1:x=b 3=b"), FAILED); // of two groups
    expect(begin(EVE, 1, "1=x"), OK);
    expect(begin(BOB, 1, "1:x=b 3=b"), FAILED); // a duplicate must not commit
    scenes_end();
}

// Ann's retry reports that key 1 was absent, and does not overwrite Bob's
// value.
static void a_retry_gets_the_first_answer(void *arg)
{
    scenes_begin();
    expect(begin(ANN, 1, "1=a"), OK);
    expect(begin(BOB, 1, "1=b"), OK);
    unsigned again = begin(ANN, 1, "1=a");
    expect(again, OK);
    expect_found(again, 0, NULL);
    expect_stored(1, 1, "b");
    scenes_end();
}

// --- Limits ----------------------------------------------------------------

// Checks the verdict of ops_check on `ops` writes of `value_size` bytes each.
static void expect_size_verdict(size_t ops, size_t value_size,
                                Txn__Status wanted)
{
    Txn__Transaction *txn = parse_ops("1=a");
    Txn__Operation *only = txn->ops[0];
    free(txn->ops);
    txn->ops = xcalloc(ops, sizeof(Txn__Operation *));
    txn->n_ops = ops;
    for (size_t i = 0; i < ops; i++) {
        txn->ops[i] = ops_copy(&only->base);
        txn->ops[i]->key.data[0] = (uint8_t)(1 + i); // in order
        free(txn->ops[i]->value.data);
        txn->ops[i]->value =
            (ProtobufCBinaryData){value_size, xcalloc(1, value_size + 1)};
    }
    txn__operation__free_unpacked(only, NULL);
    expect_enum(shown_status, ops_check(txn), wanted,
                "ops_check of %zu operations with %zu bytes each", ops,
                value_size);
    txn__transaction__free_unpacked(txn, NULL);
}

static void oversized_and_malformed_transactions_are_refused(void *arg)
{
    scenes_begin();
    expect_size_verdict(OPS_MAX, 1, TXN__STATUS__OK);
    expect_size_verdict(OPS_MAX + 1, 1, TXN__STATUS__BAD_TXN);
    expect_size_verdict(1, STORE_VALUE_MAX, TXN__STATUS__OK);
    expect_size_verdict(1, STORE_VALUE_MAX + 1, TXN__STATUS__TOO_LARGE);
    expect_size_verdict(5, STORE_VALUE_MAX, TXN__STATUS__TOO_LARGE); // in sum
    Txn__Transaction *twice = parse_ops("1=a 1=b");
    expect_enum(shown_status, ops_check(twice), TXN__STATUS__BAD_TXN,
                "ops_check with a key twice");
    txn__transaction__free_unpacked(twice, NULL);
    Txn__Transaction *unknown_gid = parse_ops("1=a 3");
    unknown_gid->ops[0]->gid = 7; // not one of its groups
    expect_enum(shown_status, ops_check(unknown_gid), TXN__STATUS__BAD_TXN,
                "ops_check with an unknown gid");
    txn__transaction__free_unpacked(unknown_gid, NULL);
    scenes_end();
}

// Two values of more than half of the limit, in one group and in two.
static void an_oversized_answer_fails_the_transaction(void *arg)
{
    unit_rule("2.2", "A transaction whose answer would be too large "
                     "writes nothing, and ends with TOO_LARGE.");
    size_t size = OPS_FOUND_MAX / 2 + 1;
    char *large = xcalloc(1, size + 1);
    memset(large, 'v', size);
    scenes_begin();
    // Each of these keys is in another shard, and so in a new session of Ann.
    for (unsigned key = 1; key <= 3; key++)
        expect(single(ANN, 1, KV__KIND__PUT, key, large), OK);
    expect(begin(BOB, 1, "1=b"), OK);
    expect(single(ANN, 2, KV__KIND__PUT, 1, large), OK);
    expect(begin(BOB, 2, "1=b 2=b"), TOO_LARGE);
    unsigned both = begin(BOB, 3, "1=b 3=b");
    unsigned decided = commit(both, prepare(2, both));
    expect(decided, TOO_LARGE);
    ck_assert_msg(value_at(1, 1)[0] == 'v',
                  "the value of key 1 is %s; expected the old one",
                  unit_string(value_at(1, 1)));
    expect(begin(BOB, 3, "1=b 3=b"), TOO_LARGE);
    scenes_end();
    free(large);
}

// --- Across groups: X1, X5, X7, X8, X10 --------------------------------------

// A retry joins, whether the subtransaction holds its locks or waits.
static void expect_retries_to_join(unsigned ann)
{
    unit_rule(
        "1.3",
        "A retry joins the subtransaction that holds its locks or waits.");
    expect(begin(ANN, 1, "1=a 3=a"), YES);
    expect(begin(BOB, 1, "1=b"), WAIT);
    unsigned twice = begin(BOB, 1, "1=b");
    expect_eq(state_of(1)->n_subtxns, 2,
              "the number of subtransactions at group 1");
    unlock(ann);
    expect(twice, OK);
}

// Fills group 1 with decisions that group 2 does not confirm. The first of them
// is the abort of `ann`, which the caller has made.
static void expect_room_to_be_checked(unsigned ann)
{
    unit_rule("1.3",
              "Only a new transaction needs room (decisions_allow); without "
              "it, the answer is AGAIN.");
    for (int i = 1; i < TXNS_DECISIONS_MAX; i++)
        unlock(begin(ANN, 1, "1=a 3=a"));
    expect(begin(ANN, 1, "1=a 3=a"), AGAIN);
    confirm(2, ann);
    expect(begin(ANN, 1, "1=a 3=a"), YES); // AGAIN has left no trace
    unlock(begin(EVE, 1, "2=e 3"));
    expect(begin(ANN, 1, "1=a 3=a"), YES); // a retry needs no room
}

// Only group 1 begins Ann's transaction. Returns the entry with its vote.
static unsigned begin_across_groups(void)
{
    Txn__Transaction *txn = parse_ops("1=a 3=a");
    txn->client = ANN;
    txn->sequence = 1;
    Txn__Begin request = TXN__BEGIN__INIT;
    request.txn = txn;
    Txn__Answer *refusal = txns_begin(shards_txns(groups[2]), &request);
    expect_enum(
        shown_status, refusal->status, TXN__STATUS__WRONG_GROUP,
        "txns_begin(group 2, \"1=a 3=a\"), whose lowest shard is at group 1,");
    txn__answer__free_unpacked(refusal, NULL);
    txn__transaction__free_unpacked(txn, NULL);
    // `know` sets each shard's owner, as clients believe it. "2112" is right.
    know("1111"); // a client that is wrong about key 3
    unit_rule("1.3",
              "A group refuses operations on keys that it does not serve.");
    expect(begin(ANN, 1, "1=a 3=a"), WRONG_GROUP);
    know("2112");
    unsigned ann = begin(ANN, 1, "1=a 3=a");
    unit_rule("1.1", "A subtransaction that needs votes holds its locks and "
                     "writes nothing yet.");
    expect(ann, YES);
    expect_eq(answer_of(ann)->number->gid, 1, "number->gid in the answer to %s",
              call_of(ann));
    expect_stored(1, 1, NULL); // nothing is decided
    return ann;
}

static void the_lowest_shard_coordinates(void *arg)
{
    scenes_begin();
    unsigned ann = begin_across_groups();
    expect_retries_to_join(ann);
    expect_room_to_be_checked(ann);
    scenes_end();
}

// This test and the next call neither votes_decide nor txns_decide.
static void a_participant_keeps_its_promise(void *arg)
{
    scenes_begin();
    unsigned ann = begin(ANN, 1, "1=a 3=a");
    expect(prepare(2, ann), YES);
    expect_stored(2, 3, NULL);
    unsigned eve = begin(EVE, 1, "2=e 3:a=e");
    unsigned vote = prepare(2, eve);
    expect(vote, WAIT);
    unit_rule("2.1", "A commit writes the values, and frees the keys.");
    finish(2, ann, true);
    expect_stored(2, 3, "a");
    expect(vote, YES);
    unit_rule("2.1", "An abort answers a waiting Prepare with OVER.");
    unsigned joe = begin(JOE, 1, "5=j 3=j");
    expect(prepare(2, joe), WAIT);
    unsigned again = prepare(2, joe); // the retry takes over the ticket
    finish(2, joe, false);
    expect(again, OVER);
    unit_rule("2.1", "An abort writes nothing, and frees the keys.");
    finish(2, eve, false);
    expect(vote, YES); // its ticket gets no second answer
    expect_stored(2, 3, "a");
    expect_bool(txns_are_idle(shards_txns(groups[2])), true,
                "txns_are_idle(group 2)");
    scenes_end();
}

// Checks what votes_decide makes of group 1's YES and the participant's `vote`.
static void expect_decision(unsigned begun, Txn__Status vote,
                            Txn__Status wanted)
{
    unit_rule("2.2", "One vote that is not YES decides; WRONG_GROUP becomes "
                     "AGAIN, with the timestamp.");
    const Txn__Transaction *txn = answer_of(begun)->txn;
    Txn__Answer participant = TXN__ANSWER__INIT;
    participant.status = vote;
    Txn__Answer *votes[] = {(Txn__Answer *)answer_of(begun), &participant};
    Txn__Answer *decision = votes_decide(txn, votes);
    ck_assert_msg(decision != NULL,
                  "votes_decide(YES, %s) is NULL; expected %s",
                  shown_status((int)vote), shown_status((int)wanted));
    expect_enum(shown_status, decision->status, wanted, "votes_decide(YES, %s)",
                shown_status((int)vote));
    if (wanted == TXN__STATUS__AGAIN) {
        ck_assert_msg(decision->timestamp != NULL,
                      "the AGAIN from votes_decide has no `timestamp`");
        expect_eq(decision->timestamp->clock, txn->timestamp->clock,
                  "timestamp->clock in the AGAIN from votes_decide");
        expect_eq(decision->timestamp->gid, txn->timestamp->gid,
                  "timestamp->gid in the AGAIN from votes_decide");
        expect_eq(decision->timestamp->count, txn->timestamp->count,
                  "timestamp->count in the AGAIN from votes_decide");
    }
    txn__answer__free_unpacked(decision, NULL);
}

static void all_votes_or_no_commit(void *arg)
{
    scenes_begin();
    unsigned ann = begin(ANN, 1, "1=a 3=a");
    expect(ann, YES);
    ck_assert_msg(
        decide_by(ann, (unsigned[GROUPS + 1]){}) == 0,
        "votes_decide(YES, no vote yet) is a decision; expected NULL");
    expect_stored(1, 1, NULL);
    know("2113"); // a client that is wrong about key 3
    unsigned bob = begin(BOB, 1, "0=b 2=b 3=b");
    know("2112");
    expect(bob, YES);
    unsigned voted = prepare(3, bob);
    unit_rule("2.1", "A participant refuses keys that it does not serve.");
    expect(voted, WRONG_GROUP);
    unit_rule("2.2",
              "One vote that is not YES decides, whatever votes are missing.");
    // The votes are indexed by gid: group 3 has voted, and group 1 has not.
    unsigned decided = decide_by(bob, (unsigned[GROUPS + 1]){0, 0, 0, voted});
    expect(decided, OVER); // an abort
    expect_stored(2, 0, NULL);
    expect_decision(ann, TXN__STATUS__WRONG_GROUP, TXN__STATUS__AGAIN);
    expect_decision(ann, TXN__STATUS__TOO_LARGE, TXN__STATUS__TOO_LARGE);
    expect_decision(ann, TXN__STATUS__OVER, TXN__STATUS__OVER);
    unit_rule_end();
    expect(commit(ann, prepare(2, ann)), OK);
    scenes_end();
    an_oversized_answer_fails_the_transaction(arg);
}

// Ann's commit is followed by an abort, and Bob's abort by a commit. In both
// cases the second decision gets OVER. wound(ann) asks for an abort on behalf
// of an older transaction.
static void the_first_decision_counts(void *arg)
{
    scenes_begin();
    unsigned ann = begin(ANN, 1, "1=a 3");
    unsigned voted = prepare(2, ann);
    expect(commit(ann, voted), OK);
    expect(give_up(ann), OVER);
    unit_rule("2.4",
              "Wound gets WAIT until the participants have confirmed the end.");
    expect(wound(ann), WAIT); // after OVER, the participant would abort
    unit_rule_end();
    expect_stored(1, 1, "a");
    unsigned bob = begin(BOB, 1, "1=b 3");
    voted = prepare(2, bob);
    expect(give_up(bob), OVER);
    expect(commit(bob, voted), OVER);
    expect_stored(1, 1, "a");
    unit_rule("2.3",
              "Each decision is kept until the participants confirm it.");
    const Txn__State *state = state_of(1);
    expect_eq(state->n_decisions, 2, "n_decisions at group 1");
    expect_bool(state->decisions[0]->commit, true,
                "decisions[0]->commit at group 1");
    expect_bool(state->decisions[1]->commit, false,
                "decisions[1]->commit at group 1");
    confirm(2, bob);
    confirm(2, ann);
    expect_eq(state->n_decisions, 0, "n_decisions at group 1");
    scenes_end();
}

// Two coordinators decide each attempt differently. No Wound is involved.
static void a_second_decide_changes_nothing(void *arg)
{
    scenes_begin();
    const Txn__State *state = state_of(1);
    unsigned ann = begin(ANN, 1, "1=a 3");
    unsigned voted = prepare(2, ann);
    expect(give_up(ann), OVER);
    expect(commit(ann, voted), OVER);
    expect_stored(1, 1, NULL);
    unit_rule("2.3", "An abort without a reply is not recorded, so the "
                     "transaction can begin again.");
    unsigned again = begin(ANN, 1, "1=a 3");
    expect(again, YES);
    unit_rule_end();
    expect(commit(again, prepare(2, again)), OK);
    expect(give_up(again), OVER);
    expect_stored(1, 1, "a");
    unit_rule("2.3", "The first decision of each attempt is stored for the "
                     "participants, even an abort.");
    expect_eq(state->n_decisions, 2, "n_decisions at group 1");
    expect_bool(state->decisions[0]->commit, false,
                "decisions[0]->commit at group 1");
    expect_bool(state->decisions[1]->commit, true,
                "decisions[1]->commit at group 1");
    scenes_end();
}

// The clock of group 1 is ahead, so the transaction of group 2 is older.
static void expect_the_clock_to_count_first(void)
{
    scenes_begin_at(STEP_DEADLOCKS, "2112");
    unit_rule("1.4", "Timestamps are compared by their clocks first.");
    for (unsigned i = 1; i <= 3; i++)
        expect(begin(EVE, i, "2=e"), OK);
    unsigned ann = begin(ANN, 1, "1=a 3=a");
    unsigned bob = begin(BOB, 1, "0 3=b 1=b");
    expect(prepare(2, ann), WAIT);
    expect(prepare(1, bob), YES);
    scenes_end();
}

// Both only read key 3, which the younger one holds.
static void expect_readers_not_to_wound(void)
{
    scenes_begin_at(STEP_DEADLOCKS, "2112");
    unit_rule("2.4", "Only a conflicting subtransaction is wounded; readers do "
                     "not conflict.");
    unsigned ann = begin(ANN, 1, "1 3");
    unsigned bob = begin(BOB, 1, "0 3 2");
    expect(prepare(2, ann), YES);
    ck_assert_msg(state_of(2)->n_decisions == 0,
                  "a reader has wounded another reader; they do not conflict");
    expect(commit(bob, prepare(1, bob)), OK);
    scenes_end();
}

// Ann holds key 1 and needs key 3. Bob holds key 3 and needs key 1.
static void a_deadlock_is_broken(void *arg)
{
    scenes_begin_at(STEP_DEADLOCKS, "2112");
    unsigned ann = begin(ANN, 1, "1=a 3=a"); // the older one
    unsigned bob = begin(BOB, 1, "0 3=b 1=b");
    expect(prepare(1, bob), WAIT);
    // Bob holds key 3 at his coordinator group, which can abort him at once.
    unsigned voted = prepare(2, ann);
    expect(voted, YES);
    expect(commit(ann, voted), OK);
    expect(give_up(bob), OVER);
    scenes_end();
    expect_the_clock_to_count_first();
    expect_readers_not_to_wound();
}

static void read_locks_are_held_until_the_transaction_ends(void *arg)
{
    scenes_begin();
    unsigned ann = begin(ANN, 1, "1=a 3=a 7");
    unsigned voted = prepare(2, ann);
    unsigned bob = begin(BOB, 1, "7=b");
    unsigned get = single(EVE, 0, KV__KIND__GET, 3, "");
    expect(commit(ann, voted), OK);
    expect(bob, WAIT); // ann has only read this key
    expect(get, WAIT); // group 2 has no decision, and the old value
    unit_rule(
        "2.1",
        "Finish writes a commit's values, and wakes waiting subtransactions.");
    finish(2, ann, true);
    expect(bob, OK);
    expect(get, OK);
    const Kv__Answer *read = answer_of(get)->single;
    expect_bytes(slice_of(read->value.data, read->value.len), slice_text("a"),
                 "the value in the answer to %s", call_of(get));
    scenes_end();
}

// --- Late messages: X11 ------------------------------------------------------

// A group's *low-water mark* is its lowest attempt that is not over. Each of
// its messages carries the mark, so that participants can forget lower ones.

static void a_late_prepare_locks_nothing(void *arg)
{
    scenes_begin_at(STEP_LATE_MESSAGES, "2112");
    unsigned ann = begin(ANN, 1, "1=a 3=a");
    expect(commit(ann, prepare(2, ann)), OK);
    finish(2, ann, true);
    expect(prepare(2, ann), OVER);
    unsigned bob = begin(BOB, 1, "1=b 3=b");
    give_up(bob);
    finish(2, bob, false); // group 2 had not received its Prepare
    expect(prepare(2, bob), OVER);
    expect(begin(EVE, 1, "3=e"), OK);
    scenes_end();
}

// After nine transactions have ended, group 2 still refuses a late Prepare, but
// remembers at most one of them individually (`n_over`).
static void finished_transactions_are_forgotten(void *arg)
{
    scenes_begin_at(STEP_LATE_MESSAGES, "2112");
    unit_rule("3.2", "A Prepare of a transaction that is over gets OVER.");
    unsigned ann = 0;
    for (unsigned i = 1; i <= 9; i++) {
        ann = begin(ANN, i, "1=a 3");
        commit(ann, prepare(2, ann));
        finish(2, ann, true);
        expect(prepare(2, ann), OVER);
        confirm(2, ann);
    }
    unit_rule_end();
    const Txn__State *participant = state_of(2);
    expect_eq(participant->n_coordinators, 1,
              "n_coordinators at group 2, after 9 finished transactions,");
    expect_le(
        participant->coordinators[0]->n_over, 1,
        "coordinators[0]->n_over at group 2, after 9 finished transactions,");
    unit_rule("3.2", "A Prepare of a transaction that is over gets OVER.");
    expect(prepare(2, ann), OVER);
    uint64_t count = answer_of(ann)->number->count;
    expect(prepare_marked(2, ann, count), OVER);
    unit_rule("3.2", "Without subtransactions or decisions of its own, "
                     "txns_low_water_mark is "
                     "the next number.");
    expect(prepare(1, begin(JOE, 1, "0 6")), YES);
    expect_eq(txns_low_water_mark(shards_txns(groups[1])), count + 1,
              "txns_low_water_mark(group 1)");
    unit_rule("3.2", "A decided transaction is not over until it is confirmed: "
                     "txns_low_water_mark counts the decisions too.");
    unsigned bob = begin(BOB, 1, "1=b 3=b");
    expect(commit(bob, prepare(2, bob)), OK);
    expect(prepare(2, begin(EVE, 1, "2=e 7")), YES);
    finish(2, bob, true);
    expect_stored(2, 3, "b");
    scenes_end();
}

// Group 2 was shut down for a while, so the coordinator group confirmed the
// abort on its behalf. Then group 2 receives the Prepare for key 3.
static void prepare_too_late(enum client client)
{
    unsigned begun = begin(client, 1, "1=a 3=a");
    give_up(begun);
    confirm(2, begun);
    prepare_marked(2, begun, 1);
}

// A late subtransaction that kept waiting would lock key 3 once it is free.
static void expect_a_waiting_late_subtxn_to_be_removed(void)
{
    scenes_begin_at(STEP_LATE_MESSAGES, "2112");
    unit_rule("3.2", "over_forget removes every subtransaction below the mark, "
                     "even one that waits.");
    unsigned ann = begin(ANN, 1, "0=a 3=a 2");
    expect(begin(JOE, 1, "1=j"), OK); // so EVE's is younger, and wounds none
    prepare_too_late(EVE);
    // This Prepare brings a higher low-water mark.
    expect(prepare(2, begin(JOE, 2, "1=j 7")), YES);
    give_up(ann);
    expect(begin(BOB, 1, "3=b"), OK);
    scenes_end();
}

static void expect_all_late_subtxns_to_be_removed(void)
{
    scenes_begin_at(STEP_LATE_MESSAGES, "2112");
    prepare_too_late(ANN);
    prepare_too_late(BOB);
    prepare_too_late(EVE);
    // This Prepare brings a higher low-water mark.
    expect(prepare(2, begin(JOE, 1, "1 7")), YES);
    size_t left = state_of(2)->n_subtxns - 1; // not counting Joe's
    ck_assert_msg(left == 0,
                  "over_forget has left %zu of 3 late subtransactions", left);
    scenes_end();
}

// Ann's late Prepare locks key 3, and no Finish will follow. Bob waits for the
// key until the next message from group 1 shows that her attempt is over.
static void the_low_water_mark_removes_late_subtxns(void *arg)
{
    scenes_begin_at(STEP_LATE_MESSAGES, "2112");
    prepare_too_late(ANN);
    unsigned bob = begin(BOB, 1, "3=b");
    expect(bob, WAIT);
    unsigned joe = begin(JOE, 1, "1=j 3");
    unsigned voted = prepare(2, joe); // brings a higher low-water mark
    expect(voted, YES);
    expect(bob, OK);
    unit_rule("3.2", "The low-water mark removes no subtransaction at its "
                     "coordinator group.");
    Txn__FinishRequest own = TXN__FINISH_REQUEST__INIT;
    own.coordinator_gid = 1;
    own.low_water_mark = UINT64_MAX;
    unit_call("txns_finish(group 1, from itself, low UINT64_MAX)");
    judged_txns_finish(shards_txns(groups[1]), &own);
    expect(commit(joe, voted), OK); // the mark is for participants
    scenes_end();
    expect_a_waiting_late_subtxn_to_be_removed();
    expect_all_late_subtxns_to_be_removed();
}

// Single operations wait for a key until there are too many.
static void waiting_operations_have_a_limit(void *arg)
{
    scenes_begin();
    unsigned ann = begin(ANN, 1, "1=a 3");
    for (unsigned i = 1; i < TXNS_SUBTXNS_MAX; i++)
        expect(single(JOE + i, 0, KV__KIND__GET, 1, ""), WAIT);
    expect(single(BOB, 0, KV__KIND__GET, 1, ""), AGAIN);
    expect(begin(BOB, 1, "2=b"), AGAIN);
    unlock(ann);
    expect(begin(BOB, 1, "2=b"), OK);
    scenes_end();
}

// --- Moves: X15 --------------------------------------------------------------

// adopt(1, 2, "2212") offers group 1 the configuration number 2. Each digit is
// a shard's owner, and the first configuration is "2112". So this one moves
// shard 1, with the keys 1 and 5, to group 2.

// Of three transactions, only the one at `place` has a key in shard 1.
static void expect_each_lock_to_count(unsigned place)
{
    scenes_begin();
    for (unsigned i = 0; i < 3; i++)
        expect(begin(ANN + i, 1, i == place ? "1 3" : "2 3"), YES);
    expect_true(adopt(1, 2, "2212"));
    ck_assert_msg(
        serves(1, 1),
        "shard 1 has left, though subtransaction %u of 3 holds a key in it",
        place + 1);
    scenes_end();
}

// Ann holds key 1, so shard 1 stays until she commits, and then moves with her
// value. Bob and Joe wait for key 1, and Eve waits behind Joe for key 2.
static void a_shard_with_a_locked_key_does_not_move(void *arg)
{
    scenes_begin();
    unsigned ann = begin(ANN, 1, "1=a 3");
    unsigned bob = begin(BOB, 1, "1=b");
    expect(bob, WAIT);
    expect(begin(JOE, 1, "1=j 2=j"), WAIT);
    unsigned eve = begin(EVE, 1, "2=e");
    expect(eve, WAIT);
    expect_true(adopt(1, 2, "2212"));
    unit_rule("3.3", "Subtransactions that wait for a leaving shard are "
                     "removed, and those behind them wake.");
    expect(eve, OK); // only a refused transaction blocked it
    unit_rule("3.3", "A configuration that waits is not accepted again.");
    expect_false(adopt(1, 2, "2212")); // offered again
    unit_rule_end();
    expect_served(1, 1, true);
    unit_rule(
        "3.3",
        "A subtransaction that waits for a leaving shard gets WRONG_GROUP.");
    expect(bob, WRONG_GROUP); // it would wait for a key that leaves
    unit_rule_end();
    expect(commit(ann, prepare(2, ann)), OK);
    expect_served(1, 1, false);
    expect_true(adopt(2, 2, "2212"));
    fetch(2);
    expect_stored(2, 1, "a");
    expect(begin(BOB, 1, "1:a=b"), OK);
    scenes_end();
    for (unsigned place = 0; place < 3; place++)
        expect_each_lock_to_count(place);
}

// --- The registry ------------------------------------------------------------

// Each row has the part, the section of assignment.md, a weight for that
// section's points (0: not graded), the kind, the name, the function, and the
// claim.
#define TEST(part, section, weight, kind, ...)                                 \
    WEIGHTED_TEST(part, section, weight, GRADED_##kind, __VA_ARGS__)

static const struct graded_test tests[] = {
    TEST("T1", "1.1", 1, SAFETY, "all keys change, or none",
         all_keys_change_or_none,
         "If one condition does not hold, nothing is written."),
    TEST("T1", "1.1", 0, LIMIT,
         "oversized and malformed transactions are refused",
         oversized_and_malformed_transactions_are_refused,
         "Each limit is checked, and each key is named once."),
    TEST("T1", "1.2", 2, SAFETY,
         "a failed transaction uses up its sequence number",
         a_failed_transaction_uses_up_its_sequence_number,
         "A failed transaction is recorded in the session."),
    TEST("T1", "1.2", 0, SAFETY, "a retry gets the first answer",
         a_retry_gets_the_first_answer,
         "A transaction that has run does not run again."),
    TEST("T1", "1.3", 1, SAFETY, "the lowest shard coordinates",
         the_lowest_shard_coordinates,
         "A transaction begins at the group of its lowest shard."),
    TEST("T1", "1.4", 2, SAFETY, "readers share locks, writers do not",
         readers_share_locks_writers_do_not,
         "Two transactions may read a key at once, unless one writes it."),
    TEST("T1", "1.5", 1, PROGRESS,
         "a freed lock passes to waiting transactions",
         a_freed_lock_passes_to_waiting_transactions,
         "Transactions that wait for a key continue when it is free."),
    TEST("T1", "1.5", 0, LIMIT, "waiting operations have a limit",
         waiting_operations_have_a_limit,
         "A locked key cannot use up a server's memory."),
    TEST("T2", "2.1", 0, SAFETY, "a participant keeps its promise",
         a_participant_keeps_its_promise,
         "After a YES, the keys stay locked until Finish brings the decision."),
    TEST("T2", "2.1", 2, SAFETY,
         "read locks are held until the transaction ends",
         read_locks_are_held_until_the_transaction_ends,
         "What a transaction has read or promised to write does not change "
         "before it has ended."),
    TEST("T2", "2.2", 1, SAFETY, "all votes, or no commit",
         all_votes_or_no_commit,
         "A transaction is committed when each group has voted for it."),
    TEST("T2", "2.2", 0, LIMIT, "an oversized answer fails the transaction",
         an_oversized_answer_fails_the_transaction,
         "A transaction whose answer would be too large writes nothing."),
    TEST("T2", "2.3", 1, SAFETY, "the first decision counts",
         the_first_decision_counts, "A late decision changes nothing."),
    TEST("T2", "2.3", 0, SAFETY, "a second Decide changes nothing",
         a_second_decide_changes_nothing,
         "Of two coordinators, the one whose Decide comes second gets OVER."),
    TEST("T2", "2.4", 2, PROGRESS, "a deadlock is broken", a_deadlock_is_broken,
         "Of two transactions that need each other's keys, the older one goes "
         "on; without a conflict, both do."),
    TEST("T3", "3.2", 1, SAFETY, "a late Prepare locks nothing",
         a_late_prepare_locks_nothing,
         "A Prepare of a transaction that is over changes nothing."),
    TEST("T3", "3.2", 1, LIMIT, "finished transactions are forgotten",
         finished_transactions_are_forgotten,
         "Memory does not grow with the number of transactions."),
    TEST("T3", "3.2", 1, PROGRESS,
         "the low-water mark removes late subtransactions",
         the_low_water_mark_removes_late_subtxns,
         "A late Prepare that has locked keys does not keep them."),
    TEST("T3", "3.3", 1, SAFETY, "a shard with a locked key does not move",
         a_shard_with_a_locked_key_does_not_move,
         "A shard moves when its last locked key is free."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "txn core", tests,
                       sizeof tests / sizeof tests[0]);
}
