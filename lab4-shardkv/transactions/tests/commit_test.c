// Tests what the coordinator sends. It is the only server of group 1 of
// scenes.h, and its participant, group 2, is a mock.
#include <stdatomic.h>
#include <stdlib.h>

#include "common/rpc/node.h"
#include "common/rpc/server.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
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
    DOWN_TICKS = 8,  // for which the coordinator tries a group that is down
    CALLS_MAX = 32,  // in a tick
};

static struct coordinator coordinator;
static struct node *participant;
static struct rpc_server *server; // the participant's

// The low-water marks of the last requests that the participant has received.
static _Atomic uint64_t mark_of_prepare;
static _Atomic uint64_t mark_of_finish;

// --- The participant -------------------------------------------------------

static void mock_prepare(Txn__Groups_Service *service,
                         const Txn__PrepareRequest *request,
                         Txn__Answer_Closure reply, void *call)
{
    mark_of_prepare = request->low_water_mark;
    Txn__Answer vote = TXN__ANSWER__INIT;
    vote.status = TXN__STATUS__WRONG_GROUP;
    reply(&vote, call);
}

static void mock_finish(Txn__Groups_Service *service,
                        const Txn__FinishRequest *request,
                        Txn__FinishReply_Closure reply, void *call)
{
    mark_of_finish = request->low_water_mark;
    reply(&(Txn__FinishReply)TXN__FINISH_REPLY__INIT, call);
}

static void mock_wound(Txn__Groups_Service *service, const Txn__Number *request,
                       Txn__Answer_Closure reply, void *call)
{
    ck_abort_msg("the coordinator has sent Wound to a participant");
}

static void start_participant(void)
{
    static Txn__Groups_Service group = TXN__GROUPS__INIT(mock_);
    ProtobufCService *service = &group.base;
    ck_assert_int_eq(node_open(getenv("TMPDIR"), "g2", false, &participant),
                     ERR_OK);
    ck_assert_int_eq(rpc_server_start(participant, NULL, &service, 1, &server),
                     ERR_OK);
}

// --- The coordinator -------------------------------------------------------

// From here on, the state of group 1 belongs to its log.
static void start_coordinator(void)
{
    struct coordinator *c = &coordinator;
    c->gid = 1;
    c->tick_ms = setting_tick_ms(TICK_MS);
    ck_assert_int_eq(node_open(getenv("TMPDIR"), "g1", false, &c->node),
                     ERR_OK);
    const struct engine_spec log = {.peers = "g1", .tick_ms = c->tick_ms};
    const struct state_machine machine = {txn_log_apply, groups[1]};
    ck_assert_int_eq(replica_new(c->node, &log, &machine, &c->replica), ERR_OK);
    c->neighbors = neighbors_new(c->node, c->tick_ms);
}

static void stop_all(void)
{
    node_cancel(coordinator.node);
    replica_stop(coordinator.replica);
    replica_free(coordinator.replica);
    neighbors_free(coordinator.neighbors);
    node_close(coordinator.node);
    rpc_server_stop(server);
    node_close(participant);
    scenes_end();
}

static void expect_abort(unsigned begun, int64_t for_ms)
{
    Txn__Answer *answer =
        commit_decide(&coordinator, answer_of(begun), clock_now_ms() + for_ms);
    ck_assert_msg(
        answer != NULL && answer->status == TXN__STATUS__AGAIN,
        "commit_decide is %s; expected AGAIN, since group 2 has not voted YES",
        answer != NULL ? shown_status((int)answer->status) : "NULL");
    txn__answer__free_unpacked(answer, NULL);
}

static void copy_first_decision(void *shards, void *decision)
{
    const Txn__State *state = txns_state(shards_txns(shards));
    if (state->n_decisions > 0)
        *(Txn__Decision **)decision = ops_copy(&state->decisions[0]->base);
}

static void deliver_first_decision(int64_t for_ms)
{
    Txn__Decision *decision = NULL;
    rsm_read_local(replica_rsm(coordinator.replica), copy_first_decision,
                   &decision);
    ck_assert_msg(decision != NULL, "group 1 has stored no decision");
    struct neighbor to =
        neighbors_find(coordinator.neighbors, decision->txn->groups[0]);
    const struct delivery d = {.decisions = &decision,
                               .n_decisions = 1,
                               .to = &to,
                               .n_to = 1,
                               .deadline_ms = clock_now_ms() + for_ms};
    commit_finish(&coordinator, &d);
    txn__decision__free_unpacked(decision, NULL);
}

// --- Tests -----------------------------------------------------------------

static void expect_mark_2(const char *method, uint64_t low_water_mark)
{
    ck_assert_msg(
        low_water_mark == 2,
        "`low_water_mark` in the %s of attempt 3 is %d; expected 2, since "
        "attempt 1 is over and attempt 2 is not",
        method, (int)low_water_mark);
}

static void each_message_carries_the_mark(void *arg)
{
    scenes_begin();
    expect(begin(ANN, 1, "1=a"), OK);
    expect(begin(BOB, 1, "1=b 3=b"), YES);
    unsigned third = begin(EVE, 1, "2=c 7=c");
    expect(third, YES);
    start_participant();
    start_coordinator();
    expect_abort(third, setting_stretched_ms(SOON_MS));
    expect_mark_2("Prepare (commit_decide)", mark_of_prepare);
    deliver_first_decision(setting_stretched_ms(SOON_MS));
    expect_mark_2("Finish (commit_finish)", mark_of_finish);
    stop_all();
}

static void count_call(void *calls, const char *to,
                       const struct rpc_method *method,
                       const struct rpc_answer *answer)
{
    ++*(_Atomic int *)calls;
}

// No server of group 2 listens, so each call fails at once.
static void a_group_that_is_down_is_not_flooded(void *arg)
{
    static _Atomic int calls;
    scenes_begin();
    unsigned begun = begin(ANN, 1, "1=a 3=a");
    expect(begun, YES);
    start_coordinator();
    node_watch(coordinator.node, count_call, (void *)&calls);
    expect_abort(begun, DOWN_TICKS * coordinator.tick_ms);
    ck_assert_msg(calls <= DOWN_TICKS * CALLS_MAX,
                  "calls of commit_decide to a group that is down, in %d "
                  "ticks: expected at "
                  "most %d; got %d",
                  DOWN_TICKS, DOWN_TICKS * CALLS_MAX, calls);
    stop_all();
}

// --- The registry ----------------------------------------------------------

static const struct graded_test tests[] = {
    WEIGHTED_TEST("T3", "3.2", 1, GRADED_SAFETY,
                  "each message carries the low-water mark",
                  each_message_carries_the_mark,
                  "Prepare and Finish tell a participant what it may forget."),
    WEIGHTED_TEST("T3", "3.5", 1, GRADED_LIMIT,
                  "a group that is down is not flooded",
                  a_group_that_is_down_is_not_flooded,
                  "A coordinator pauses between calls that fail at once."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "txn coordinator", tests,
                       sizeof tests / sizeof tests[0]);
}
