// commit_test.c - tests what the coordinator of two-phase commit (commit.c)
// sends to participants, and what it logs.
//
// Most tests have these steps:
//
//     begun = begin(ANN, 1, "1=a 3=a");  Ann writes key 1 and key 3
//     expect(begun, YES);                group 1 has locked key 1
//     start_participant(2);              a mock server plays group 2
//     start_coordinator(1);              group 1 gets a real log
//     expect_abort(begun, ...);          calls commit_decide
//
// The first two are from scenes.h, and apply entries directly to a group's
// state. Group 1 serves the keys 1, 2, 5 and 6, and group 2 the others. A mock
// votes as the test says, and records what it receives.
//
// The fixture names each entry by a number. prepare(2, begun) applies group 2's
// Prepare for that Begin, and answer_of gives its vote. commit and give_up
// apply the decision at group 1. adopt(gid, 2, "2123") gives a group
// configuration 2, with one digit for the owner of each shard.
//
// Each Begin starts an *attempt*, and a group counts its attempts from 1. Its
// *low-water mark* is its lowest attempt that is not over: participants may
// forget all earlier ones.
#include <stdlib.h>

#include "common/rpc/node.h"
#include "common/rpc/server.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/setting.h"
#include "lab3-paxos/engine.h"
#include "lab3-paxos/replica.h"
#include "lab3-paxos/rsm.h"
#include "lab4-shardkv/transactions/apply.h"
#include "lab4-shardkv/transactions/commit.h"
#include "lab4-shardkv/transactions/coordinator.h"
#include "lab4-shardkv/transactions/neighbors.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/tests/points.h"
#include "lab4-shardkv/transactions/tests/scenes.h"

enum {
    TICK_MS = 25,
    SOON_MS = 20000, // for a call that must succeed
    DOWN_TICKS = 8,  // how long the coordinator tries a group that is down
    CALLS_MAX = 32,  // the most calls per tick to a group that is down
};

static struct coordinator coordinator;
static struct participant {
    Txn__Groups_Service service; // must be first: it is cast
    struct node *node;
    struct rpc_server *server;
    _Atomic bool has_ending[TXNS_DECISIONS_MAX + 1]; // by the attempt's count
} participants[GROUPS + 1];                          // by gid

// The low-water marks of the last requests that the participant has received.
static _Atomic uint64_t mark_of_prepare;
static _Atomic uint64_t mark_of_finish;

// The participants' vote in each Prepare.
static _Atomic Txn__Status vote_status = TXN__STATUS__WRONG_GROUP;

// --- The participant -------------------------------------------------------

static void mock_prepare(Txn__Groups_Service *service,
                         const Txn__PrepareRequest *request,
                         Txn__Answer_Closure reply, void *call)
{
    mark_of_prepare = request->low_water_mark;
    Txn__Answer vote = TXN__ANSWER__INIT;
    vote.status = vote_status;
    reply(&vote, call);
}

static void mock_finish(Txn__Groups_Service *service,
                        const Txn__FinishRequest *request,
                        Txn__FinishReply_Closure reply, void *call)
{
    // A mock's gid is its index in `participants`. It notes the endings
    // (decisions) that are addressed to that gid.
    struct participant *mock = (struct participant *)service;
    for (size_t i = 0; i < request->n_endings; i++) {
        const Txn__Ending *ending = request->endings[i];
        if (ending->gid == (uint64_t)(mock - participants) &&
            ending->count <= TXNS_DECISIONS_MAX)
            mock->has_ending[ending->count] = true;
    }
    mark_of_finish = request->low_water_mark;
    reply(&(Txn__FinishReply)TXN__FINISH_REPLY__INIT, call);
}

static void mock_wound(Txn__Groups_Service *service, const Txn__Number *request,
                       Txn__Answer_Closure reply, void *call)
{
    ck_abort_msg("the coordinator has sent Wound to a participant");
}

// Starts the mock server of group `gid`. Until then, calls to it fail at once.
static void start_participant(int gid)
{
    struct participant *mock = &participants[gid];
    mock->service = (Txn__Groups_Service)TXN__GROUPS__INIT(mock_);
    ProtobufCService *service = &mock->service.base;
    ck_assert_int_eq(
        node_open(getenv("TMPDIR"), unit_text("g%d", gid), false, &mock->node),
        ERR_OK);
    ck_assert_int_eq(
        rpc_server_start(mock->node, NULL, &service, 1, &mock->server), ERR_OK);
}

// --- The coordinator -------------------------------------------------------

// Gives group `gid`, 1 or 2, a log with one server. From here on, its state
// belongs to that log, so the fixture must not apply entries to it.
static void start_coordinator(int gid)
{
    struct coordinator *c = &coordinator;
    const char *name = gid == 1 ? "g1" : "g2";
    c->gid = (uint64_t)gid;
    c->tick_ms = setting_tick_ms(TICK_MS);
    ck_assert_int_eq(node_open(getenv("TMPDIR"), name, false, &c->node),
                     ERR_OK);
    const struct engine_spec log = {.peers = name, .tick_ms = c->tick_ms};
    const struct state_machine machine = {txn_log_apply, groups[gid]};
    ck_assert_int_eq(replica_new(c->node, &log, &machine, &c->replica), ERR_OK);
    c->neighbors = neighbors_new(c->node, c->tick_ms);
}

static void stop_log(void)
{
    node_cancel(coordinator.node);
    replica_stop(coordinator.replica);
}

static void free_all(void)
{
    replica_free(coordinator.replica);
    neighbors_free(coordinator.neighbors);
    node_close(coordinator.node);
    for (int gid = 1; gid <= GROUPS; gid++) {
        rpc_server_stop(participants[gid].server);
        node_close(participants[gid].node);
    }
    scenes_end();
}

static void stop_all(void)
{
    stop_log();
    free_all();
}

static const char *shown_answer(const Txn__Answer *answer)
{
    return answer != NULL ? shown_status((int)answer->status) : "NULL";
}

// Runs phase one for the attempt that the entry `begun` began, and expects the
// coordinator to abort it.
static void expect_abort(unsigned begun, int64_t timeout_ms)
{
    Txn__Answer *answer = commit_decide(&coordinator, answer_of(begun),
                                        clock_now_ms() + timeout_ms);
    ck_assert_msg(
        answer != NULL && answer->status == TXN__STATUS__AGAIN,
        "commit_decide is %s; expected AGAIN, since group 2 has not voted YES",
        shown_answer(answer));
    txn__answer__free_unpacked(answer, NULL);
}

// A callback for rsm_read_local. The caller frees the copy.
static void copy_state(void *shards, void *state)
{
    *(Txn__State **)state = ops_copy(&txns_state(shards_txns(shards))->base);
}

// Calls commit_finish with all stored decisions, for the participants of the
// first one. Returns how many confirmations were missing before. A decision's
// `txn->groups` lists the participants that have yet to confirm it.
static size_t deliver_decisions(void)
{
    Txn__State *state = NULL;
    rsm_read_local(replica_rsm(coordinator.replica), copy_state, &state);
    struct neighbor to[GROUPS];
    struct delivery d = {.decisions = state->decisions,
                         .n_decisions = state->n_decisions,
                         .to = to,
                         .deadline_ms =
                             clock_now_ms() + setting_stretched_ms(SOON_MS)};
    size_t missing = 0;
    for (size_t i = 0; i < d.n_decisions; i++)
        missing += d.decisions[i]->txn->n_groups;
    if (missing > 0) {
        const Txn__Transaction *txn = d.decisions[0]->txn;
        for (; d.n_to < txn->n_groups; d.n_to++)
            to[d.n_to] =
                neighbors_find(coordinator.neighbors, txn->groups[d.n_to]);
        unit_call("commit_finish(%zu decisions, %zu participants)",
                  d.n_decisions, d.n_to);
        commit_finish(&coordinator, &d);
    }
    txn__state__free_unpacked(state, NULL);
    return missing;
}

// --- Tests -----------------------------------------------------------------

// Checks the low-water mark that the mock has received in `method`.
static void expect_mark_2(const char *method, uint64_t low_water_mark)
{
    ck_assert_msg(
        low_water_mark == 2,
        "`low_water_mark` in the %s of attempt 3 is %d; expected 2, since "
        "attempt 1 is over and attempt 2 is not",
        method, (int)low_water_mark);
}

// Ann's attempt 1 is over at once, and Bob's attempt 2 stays open. Eve's
// attempt 3 is aborted, since the mock votes WRONG_GROUP by default.
static void each_message_carries_the_mark(void *arg)
{
    scenes_begin();
    expect(begin(ANN, 1, "1=a"), OK);
    expect(begin(BOB, 1, "1=b 3=b"), YES);
    unsigned third = begin(EVE, 1, "2=c 7=c");
    expect(third, YES);
    start_participant(2);
    start_coordinator(1);
    expect_eq(coordinator_low_water_mark(&coordinator), 2,
              "while attempts 2 and 3 are open, the low-water mark");
    expect_abort(third, setting_stretched_ms(SOON_MS));
    expect_mark_2("Prepare (commit_decide)", mark_of_prepare);
    ck_assert_msg(deliver_decisions() > 0, "group 1 has stored no decision");
    expect_mark_2("Finish (commit_finish)", mark_of_finish);
    stop_all();
}

// A callback of node_watch, which counts the coordinator's calls.
static void count_call(void *calls, const char *to,
                       const struct rpc_method *method,
                       const struct rpc_answer *answer)
{
    ++*(_Atomic int *)calls;
}

// Expects an abort at the deadline, after a limited number of calls. No server
// of group 2 listens, so each call fails at once.
static void expect_abort_without_flood(void)
{
    static _Atomic int calls;
    unsigned begun = begin(ANN, 1, "1=a 3=a");
    expect(begun, YES);
    start_coordinator(1);
    node_watch(coordinator.node, count_call, (void *)&calls);
    expect_abort(begun, DOWN_TICKS * coordinator.tick_ms);
    ck_assert_msg(calls <= DOWN_TICKS * CALLS_MAX,
                  "calls of commit_decide to a group that is down, in %d "
                  "ticks: expected at "
                  "most %d; got %d",
                  DOWN_TICKS, DOWN_TICKS * CALLS_MAX, calls);
}

static void a_group_that_is_down_is_not_flooded(void *arg)
{
    scenes_begin();
    expect_abort_without_flood();
    expect_eq(
        coordinator_low_water_mark(&coordinator), 1,
        "while that group has not confirmed the abort, the low-water mark");
    stop_all();
}

// Expects that Ann can retry after the abort. An abort records no answer in her
// session, so the retry begins a second attempt, which gets the vote YES.
static void expect_to_begin_again(void)
{
    Txn__Begin retry = TXN__BEGIN__INIT;
    retry.txn = parse_ops("1=a 3=a");
    retry.txn->client = ANN;
    retry.txn->sequence = 1;
    Txn__Entry entry = TXN__ENTRY__INIT;
    entry.what_case = TXN__ENTRY__WHAT_BEGIN;
    entry.begin = &retry;
    Txn__Answer *answer = coordinator_submit(&coordinator, &entry);
    ck_assert_msg(answer != NULL && answer->status == TXN__STATUS__YES,
                  "a retry after the abort gets %s; expected YES, since the "
                  "Decide of such an abort contains no reply",
                  shown_answer(answer));
    ck_assert_msg(answer->number->count > 1,
                  "a retry has joined the first attempt: commit_decide has "
                  "logged no Decide");
    txn__answer__free_unpacked(answer, NULL);
    txn__transaction__free_unpacked(retry.txn, NULL);
}

static void a_missing_vote_aborts_at_the_deadline(void *arg)
{
    scenes_begin();
    expect_abort_without_flood();
    expect_to_begin_again();
    stop_all();
}

static void wrong_group_aborts_without_a_reply(void *arg)
{
    scenes_begin();
    unsigned begun = begin(ANN, 1, "1=a 3=a");
    expect(begun, YES);
    start_participant(2);
    start_coordinator(1);
    expect_abort(begun, setting_stretched_ms(SOON_MS));
    expect_to_begin_again();
    stop_all();
}

// Runs phase one while the participant replies `vote` to each Prepare, and
// expects commit_decide to return `wanted`. WAIT never leads to a decision, so
// that case gets a short deadline.
static void expect_outcome(unsigned begun, Txn__Status vote, Txn__Status wanted)
{
    int64_t timeout_ms = vote == TXN__STATUS__WAIT
                             ? coordinator.tick_ms
                             : setting_stretched_ms(SOON_MS);
    vote_status = vote;
    Txn__Answer *answer = commit_decide(&coordinator, answer_of(begun),
                                        clock_now_ms() + timeout_ms);
    ck_assert_msg(
        answer != NULL && answer->status == wanted,
        "after the participant's %s, commit_decide is %s; expected %s",
        shown_status((int)vote), shown_answer(answer),
        shown_status((int)wanted));
    txn__answer__free_unpacked(answer, NULL);
}

// The fixture has committed the attempt before the coordinator starts. So the
// coordinator's own Decide comes too late, whatever the mock votes.
static void the_log_overrules_the_votes(void *arg)
{
    scenes_begin();
    unsigned begun = begin(ANN, 1, "1=a 3=a");
    expect(commit(begun, prepare(2, begun)), OK);
    start_participant(2);
    start_coordinator(1);
    unit_rule("2.5", "Another coordinator has committed, so the log replies "
                     "OVER to any Decide. Report that reply.");
    expect_outcome(begun, TXN__STATUS__FAILED, TXN__STATUS__OVER);
    expect_outcome(begun, TXN__STATUS__WRONG_GROUP, TXN__STATUS__OVER);
    expect_outcome(begun, TXN__STATUS__WAIT, TXN__STATUS__OVER);
    unit_rule("2.5", "If the log gives no reply, the outcome is unknown.");
    stop_log();
    Txn__Answer *answer =
        commit_decide(&coordinator, answer_of(begun), clock_now_ms());
    ck_assert_msg(
        answer == NULL,
        "after the log has stopped, commit_decide is %s; expected NULL",
        shown_answer(answer));
    free_all();
}

// Group 2 serves shard 0, the lowest, and so it coordinates. Its own vote is
// the second of the two.
static void a_participant_may_have_the_lower_gid(void *arg)
{
    scenes_begin();
    unsigned begun = begin(ANN, 1, "0=a 1=a");
    expect(begun, YES);
    start_participant(1);
    start_coordinator(2);
    expect_outcome(begun, TXN__STATUS__FAILED, TXN__STATUS__FAILED);
    stop_all();
}

// Group 1 stores as many aborts as it may, each for two participants. They may
// take several calls of commit_finish, but each call has to confirm some.
static void the_largest_backlog_is_delivered(void *arg)
{
    scenes_begin();
    for (uint64_t gid = 1; gid <= GROUPS; gid++)
        adopt(gid, 2, "2123"); // keys 1, 2 and 3 are now in groups 1, 2 and 3
    for (int i = 0; i < TXNS_DECISIONS_MAX; i++) {
        unsigned begun = begin(ANN, 1, "1=a 2=a 3=a");
        expect(begun, YES);
        give_up(begun);
    }
    unit_scenario("%d aborts that groups 2 and 3 have missed",
                  TXNS_DECISIONS_MAX);
    start_participant(2);
    start_participant(3);
    start_coordinator(1);
    for (size_t before = deliver_decisions(); before > 0;) { // ends: it falls
        size_t missing = deliver_decisions();
        ck_assert_msg(missing < before,
                      "commit_finish has logged none of %zu missing "
                      "confirmations, although both participants reply",
                      before);
        before = missing;
    }
    for (int gid = 2; gid <= GROUPS; gid++)
        for (int count = 1; count <= TXNS_DECISIONS_MAX; count++)
            ck_assert_msg(participants[gid].has_ending[count],
                          "group %d is confirmed for attempt %d, but has not "
                          "received its decision",
                          gid, count);
    expect_eq(coordinator_low_water_mark(&coordinator), TXNS_DECISIONS_MAX + 1,
              "after all confirmations, the low-water mark");
    stop_all();
}

// --- The registry ----------------------------------------------------------

// Each row has the part, the section of assignment.md, a weight for that
// section's points (0: not graded), the kind, the name, the function, and the
// claim.
static const struct graded_test tests[] = {
    WEIGHTED_TEST("T2", "2.5", 0, GRADED_PROGRESS,
                  "a missing vote aborts at the deadline",
                  a_missing_vote_aborts_at_the_deadline,
                  "A coordinator pauses between calls to a group that is down, "
                  "and then logs an abort."),
    WEIGHTED_TEST("T2", "2.5", 0, GRADED_PROGRESS,
                  "WRONG_GROUP aborts without a reply",
                  wrong_group_aborts_without_a_reply,
                  "A transaction can begin again after the vote WRONG_GROUP."),
    WEIGHTED_TEST("T2", "2.5", 0, GRADED_SAFETY, "the log overrules the votes",
                  the_log_overrules_the_votes,
                  "A coordinator reports the log's reply to its Decide."),
    WEIGHTED_TEST("T2", "2.5", 0, GRADED_SAFETY,
                  "a participant may have the lower gid",
                  a_participant_may_have_the_lower_gid,
                  "The coordinator group may stand anywhere in txn->groups.",
                  .limit_s = 60),
    WEIGHTED_TEST("T3", "3.2", 1, GRADED_SAFETY,
                  "each message carries the low-water mark",
                  each_message_carries_the_mark,
                  "Prepare and Finish tell a participant what it may forget."),
    WEIGHTED_TEST("T3", "3.5", 1, GRADED_LIMIT,
                  "a group that is down is not flooded",
                  a_group_that_is_down_is_not_flooded,
                  "A coordinator pauses between calls that fail at once."),
    WEIGHTED_TEST(
        "T3", "3.5", 1, GRADED_SAFETY, "the largest backlog is delivered",
        the_largest_backlog_is_delivered,
        "Each participant gets all decisions, even TXNS_DECISIONS_MAX of them.",
        .limit_s = 60),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "txn coordinator", tests,
                       sizeof tests / sizeof tests[0]);
}
