// Three servers in one process, with their threads, messages and disks: a state
// machine that counts operations, on a Raft log.
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/rpc/server.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/random.h"
#include "common/runtime/self.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/harness/check/unit.h"
#include "lab3-paxos/engine.h"
#include "lab3-paxos/raft/api.pb-c.h"
#include "lab3-paxos/raft/peer.pb-c.h"
#include "lab3-paxos/raft/raft_engine.h"
#include "lab3-paxos/rsm.h"

enum {
    SERVERS = 3,
    THREADS = 6,
    EACH = 15, // operations of a thread
    SOON_MS = 15000,
    BIG = 64 << 10,
};

// --- A state machine -------------------------------------------------------

// Two counters are equal if they have run the same operations in the same
// order.
struct counter {
    uint64_t count, digest;
};

static bool count_operation(void *state, struct slice operation,
                            struct buf *reply)
{
    struct counter *c = state;
    if (reply != NULL)
        buf_append(reply, &c->count, sizeof c->count);
    if (slice_equal(operation, slice_text("how many")))
        return true;
    c->count++;
    c->digest =
        random_mix(c->digest, random_hash(operation.data, operation.size));
    return true;
}

static void save_counter(void *state, struct buf *out)
{
    buf_append(out, state, sizeof(struct counter));
}

static int load_counter(void *state, struct slice bytes)
{
    if (bytes.size != sizeof(struct counter))
        return ERR_PROTO;
    memcpy(state, bytes.data, bytes.size);
    return ERR_OK;
}

// --- Servers ---------------------------------------------------------------

// On a busy machine a leader may stall for an election timeout and be replaced.
// An operation may then run twice (N2), and the counter does not detect
// duplicates.
static int64_t tick_ms(void)
{
    return world_is_simulated() ? 25 : 100;
}

static struct replica {
    struct node *node; // NULL: it is down
    struct engine log;
    struct rsm *rsm;
    struct rpc_server *server;
    struct counter counter;
} replicas[SERVERS];

static void start(size_t i)
{
    struct replica *r = &replicas[i];
    char name[8];
    snprintf(name, sizeof name, "s%zu", i + 1);
    char *disk = xasprintf("%s/disk-%s", getenv("TMPDIR"), name);
    const struct engine_spec spec = {
        .peers = "s1,s2,s3",
        .tick_ms = tick_ms(),
        .disk = disk,
        .snapshots = {save_counter, load_counter, &r->counter, NULL},
    };
    const struct state_machine machine = {count_operation, &r->counter};
    r->counter = (struct counter){0, 0};
    ck_assert_int_eq(node_open(getenv("TMPDIR"), name, false, &r->node), 0);
    ck_assert_int_eq(raft_engine_new(r->node, &spec, &r->log), ERR_OK);
    ck_assert_int_eq(rsm_start(&r->log, &machine, tick_ms(), &r->rsm), ERR_OK);
    ProtobufCService *const services[] = {r->log.service};
    ck_assert_int_eq(rpc_server_start(r->node, NULL, services, 1, &r->server),
                     ERR_OK);
    free(disk);
}

static void stop(size_t i)
{
    struct replica *r = &replicas[i];
    if (r->node == NULL)
        return;
    node_cancel(r->node);
    r->log.stop(r->log.self);
    rsm_stop(r->rsm);
    rpc_server_stop(r->server);
    rsm_free(r->rsm);
    r->log.free(r->log.self);
    node_close(r->node);
    r->node = NULL;
}

static void start_all(void)
{
    for (size_t i = 0; i < SERVERS; i++)
        start(i);
}

static void stop_all(void)
{
    for (size_t i = 0; i < SERVERS; i++)
        stop(i);
}

static int submit(size_t i, struct slice operation, int64_t timeout_ms,
                  uint64_t *number)
{
    struct buf reply;
    buf_init(&reply, GROUP_COMMIT_REPLY_MAX);
    int err = rsm_submit(replicas[i].rsm, operation,
                         clock_now_ms() + timeout_ms, &reply);
    if (err == ERR_OK)
        memcpy(number, reply.data, sizeof *number);
    buf_release(&reply);
    return err;
}

static void expect_number(size_t i, uint64_t number)
{
    uint64_t found;
    ck_assert_int_eq(submit(i, slice_text("add"), SOON_MS, &found), ERR_OK);
    ck_assert_uint_eq(found, number);
}

static void copy_counter(void *counter, void *out)
{
    *(struct counter *)out = *(struct counter *)counter;
}

// Waits until each server that is up has applied `count` operations, and
// expects them in the same order everywhere.
static void expect_equal_states(uint64_t count)
{
    uint64_t digest = 0;
    int64_t deadline_ms = clock_now_ms() + SOON_MS;
    for (size_t i = 0; i < SERVERS; i++) {
        struct counter c = {0, 0};
        while (replicas[i].node != NULL && c.count < count &&
               clock_now_ms() < deadline_ms) {
            clock_sleep_ms(1);
            rsm_read_local(replicas[i].rsm, copy_counter, &c);
        }
        if (replicas[i].node == NULL)
            continue;
        ck_assert_uint_eq(c.count, count);
        ck_assert(digest == 0 || c.digest == digest);
        digest = c.digest;
    }
}

static void copy_status(const Raft__RaftStatusReply *reply, void *out)
{
    *(Raft__RaftStatusReply *)out = *reply;
}

// The result's `leader` string is valid until the server stops.
static Raft__RaftStatusReply raft_status(size_t i)
{
    Raft__RaftInspect_Service *inspect =
        (Raft__RaftInspect_Service *)replicas[i].log.inspect;
    Raft__RaftStatusRequest request = RAFT__RAFT_STATUS_REQUEST__INIT;
    Raft__RaftStatusReply status;
    inspect->status(inspect, &request, copy_status, &status);
    return status;
}

static size_t find_leader(void)
{
    int64_t deadline_ms = clock_now_ms() + SOON_MS;
    while (clock_now_ms() < deadline_ms) {
        for (size_t i = 0; i < SERVERS; i++)
            if (replicas[i].node != NULL &&
                strcmp(raft_status(i).leader, node_name(replicas[i].node)) == 0)
                return i;
        clock_sleep_ms(1);
    }
    ck_abort_msg("no leader");
}

// --- Tests -----------------------------------------------------------------

static void expect_refused(const char *log, const char *disk, const char *start)
{
    struct engine_spec spec;
    char *wrong = raft_engine_options(log, disk, start, &spec);
    ck_assert_ptr_nonnull(wrong);
    free(wrong);
}

START_TEST(options_that_contradict_each_other_are_refused)
{
    struct engine_spec spec;
    ck_assert_ptr_null(raft_engine_options("raft", "d", "again", &spec));
    ck_assert_str_eq(spec.disk, "d");
    ck_assert(spec.ran_before);
    ck_assert_ptr_null(raft_engine_options("paxos", NULL, "first", &spec));
    ck_assert_ptr_null(spec.disk);
    expect_refused("raft", NULL, "first");
    expect_refused("paxos", "d", "first"); // Paxos ignores a disk
    expect_refused("raft", "d", "never");
    expect_refused("log", "d", "first");
}
END_TEST

START_TEST(any_server_takes_operations)
{
    start_all();
    for (uint64_t i = 0; i < 9; i++)
        expect_number(i % SERVERS, i);
    expect_equal_states(9);
    stop_all();
}
END_TEST

// The end of the longest log.
static uint64_t last_index(void)
{
    uint64_t last = 0;
    for (size_t i = 0; i < SERVERS; i++) {
        uint64_t index = raft_status(i).last_index;
        last = index > last ? index : last;
    }
    return last;
}

// A read at any server sees all completed writes, and the log does not grow.
START_TEST(a_read_needs_no_entry)
{
    start_all();
    for (uint64_t i = 0; i < 9; i++) {
        expect_number(i % SERVERS, i);
        size_t at = (i + 1) % SERVERS;
        uint64_t last = last_index();
        struct buf reply;
        buf_init(&reply, GROUP_COMMIT_REPLY_MAX);
        ck_assert_int_eq(rsm_query(replicas[at].rsm, slice_text("how many"),
                                   clock_now_ms() + SOON_MS, &reply),
                         ERR_OK);
        ck_assert_uint_eq(reply.size, sizeof i);
        ck_assert_int_gt(reply.data[0], (int)i);
        buf_release(&reply);
        ck_assert_uint_eq(last_index(), last);
    }
    expect_equal_states(9);
    stop_all();
}
END_TEST

START_TEST(an_operation_at_a_follower_waits_for_no_heartbeat)
{
    start_all();
    expect_number(0, 0);
    size_t follower = (find_leader() + 1) % SERVERS;
    int64_t begun_ms = clock_now_ms();
    for (uint64_t i = 1; i <= 10; i++)
        expect_number(follower, i);
    ck_assert_int_lt(clock_now_ms() - begun_ms, 10 * tick_ms());
    stop_all();
}
END_TEST

static struct worker {
    size_t at;
    uint64_t numbers[EACH]; // the replies
    struct thread *thread;
} workers[THREADS];

static void work(void *arg)
{
    struct worker *w = arg;
    for (size_t i = 0; i < EACH; i++)
        ck_assert_int_eq(
            submit(w->at, slice_text("add"), SOON_MS, &w->numbers[i]), ERR_OK);
}

START_TEST(operations_run_once_in_one_order)
{
    start_all();
    find_leader();
    for (size_t i = 0; i < THREADS; i++) {
        workers[i].at = i % SERVERS;
        ck_assert_int_eq(
            thread_start("work", work, &workers[i], &workers[i].thread), 0);
    }
    for (size_t i = 0; i < THREADS; i++)
        thread_join(workers[i].thread);
    for (size_t i = 0; i < THREADS; i++)
        for (size_t k = 1; k < EACH; k++) // each thread's order is kept
            ck_assert_uint_gt(workers[i].numbers[k], workers[i].numbers[k - 1]);
    expect_equal_states((uint64_t)THREADS * EACH);
    stop_all();
}
END_TEST

START_TEST(all_servers_restart_with_their_disks)
{
    start_all();
    for (uint64_t i = 0; i < 5; i++)
        expect_number(0, i);
    for (uint64_t i = 5; i < 8; i++) {
        stop_all();
        start_all();
        expect_number(i % SERVERS, i);
    }
    expect_equal_states(8);
    stop_all();
}
END_TEST

START_TEST(the_others_go_on_without_the_leader)
{
    start_all();
    expect_number(0, 0);
    size_t leader = find_leader();
    stop(leader);
    expect_number((leader + 1) % SERVERS, 1);
    start(leader);
    expect_number(leader, 2);
    expect_equal_states(3);
    stop_all();
}
END_TEST

// Another thread writes the snapshot, and the log grows until it is done.
static void await_compaction(size_t server)
{
    int64_t deadline_ms = clock_now_ms() + SOON_MS;
    while (raft_status(server).log_bytes >= LOG_BYTES_MIN &&
           clock_now_ms() < deadline_ms)
        clock_sleep_ms(1);
}

// The log stays short while a server is down, and a snapshot brings it back.
START_TEST(a_server_that_was_down_gets_a_snapshot)
{
    static unsigned char bytes[BIG];
    uint64_t number;
    start_all();
    expect_number(0, 0);
    stop(2);
    for (uint64_t i = 1; i <= 20; i++) {
        ck_assert_int_eq(submit(i % 2, slice_of(bytes, BIG), SOON_MS, &number),
                         ERR_OK);
        await_compaction(i % 2);
        Raft__RaftStatusReply log = raft_status(i % 2);
        ck_assert_uint_le(log.log_bytes, LOG_BYTES_MIN + 3 * BIG);
        ck_assert_uint_le(log.disk_bytes, 2 * LOG_BYTES_MIN + 3 * BIG);
    }
    ck_assert_uint_gt(raft_status(0).snapshot_index, 0);
    start(2);
    expect_equal_states(21);
    expect_number(2, 21);
    stop_all();
}
END_TEST

// A leader without a quorum proposes once, and commits the entry later.
START_TEST(without_a_majority_the_deadline_ends_the_wait)
{
    uint64_t number;
    start_all();
    expect_number(0, 0);
    size_t leader = find_leader();
    size_t other = (leader + 1) % SERVERS;
    stop(other);
    stop((leader + 2) % SERVERS);
    ck_assert_int_eq(submit(leader, slice_text("add"), 3 * tick_ms(), &number),
                     ERR_TIMEOUT);
    start(other);
    ck_assert_int_eq(submit(leader, slice_text("add"), SOON_MS, &number),
                     ERR_OK);
    if (world_is_simulated()) // else another leader may have been elected
        ck_assert_uint_eq(number, 2); // N2
    stop_all();
}
END_TEST

static void read_soon(void *server)
{
    struct buf reply;
    buf_init(&reply, GROUP_COMMIT_REPLY_MAX);
    ck_assert_int_eq(rsm_query(replicas[*(size_t *)server].rsm,
                               slice_text("how many"), clock_now_ms() + SOON_MS,
                               &reply),
                     ERR_OK);
    buf_release(&reply);
}

// The followers stop and restart, so that one of them may become the leader.
START_TEST(a_read_that_outlasts_its_leader_asks_the_next_one)
{
    start_all();
    for (uint64_t i = 0; i < 12; i++) {
        expect_number(0, i);
        size_t leader = find_leader();
        size_t others[] = {(leader + 1) % SERVERS, (leader + 2) % SERVERS};
        stop(others[0]);
        stop(others[1]);
        struct thread *reader;
        ck_assert_int_eq(thread_start("read", read_soon, &leader, &reader), 0);
        while (raft_status(leader).leader[0] != '\0')
            clock_sleep_ms(1);
        start(others[0]);
        start(others[1]);
        thread_join(reader);
    }
    stop_all();
}
END_TEST

static atomic_bool disks_hang;
static atomic_int handlers;
static Raft__Raft_Service ready; // the server's original handlers

static void write_slowly(void *arg, enum crash_kind kind, const char *what)
{
    while (disks_hang)
        clock_sleep_ms(1);
}

// All disks stall at once, as when all servers write a large snapshot.
START_TEST(slow_disks_do_not_depose_the_leader)
{
    self_get()->on_crash_point = write_slowly;
    start_all();
    expect_number(0, 0);
    size_t leader = find_leader();
    uint64_t term = raft_status(leader).term;
    uint64_t number;
    disks_hang = true;
    ck_assert_int_eq(submit(leader, slice_text("add"), tick_ms(), &number),
                     ERR_TIMEOUT);
    clock_sleep_ms(50 * tick_ms());
    read_soon(&leader);
    disks_hang = false;
    expect_number(leader, 2);
    ck_assert_uint_eq(raft_status(leader).term, term);
    stop_all();
}
END_TEST

// Whether a follower acknowledges the leader's last entry.
static bool acknowledges_last(size_t leader)
{
    Raft__RaftStatusReply status = raft_status(leader);
    Raft__AppendRequest heartbeat = RAFT__APPEND_REQUEST__INIT;
    heartbeat.term = heartbeat.prev_log_term = status.term;
    heartbeat.leader_id = (uint32_t)leader;
    heartbeat.prev_log_index = status.last_index;
    struct rpc_method method = {&raft__raft__descriptor, "AppendEntries"};
    struct rpc_answer answer;
    rpc_call(replicas[leader].node,
             node_name(replicas[(leader + 1) % SERVERS].node), &method,
             &heartbeat.base, clock_now_ms() + 5 * tick_ms(), &answer);
    bool success = answer.outcome == RPC_OK &&
                   ((const Raft__AppendReply *)answer.reply)->success;
    rpc_answer_release(&answer);
    return success;
}

START_TEST(a_heartbeat_acknowledges_only_durable_entries)
{
    self_get()->on_crash_point = write_slowly;
    start_all();
    expect_number(0, 0);
    size_t leader = find_leader();
    size_t follower = (leader + 1) % SERVERS;
    uint64_t number;
    while (!acknowledges_last(leader)) // ends: the follower catches up
        clock_sleep_ms(1);
    disks_hang = true;
    ck_assert_int_eq(submit(leader, slice_text("add"), 5 * tick_ms(), &number),
                     ERR_TIMEOUT);
    ck_assert_uint_eq(raft_status(follower).last_index,
                      raft_status(leader).last_index); // but not on its disk
    ck_assert(!acknowledges_last(leader));
    disks_hang = false;
    while (!acknowledges_last(leader)) // ends: the disk writes again
        continue;
    stop_all();
}
END_TEST

static void count_handler(Raft__Raft_Service *service,
                          const Raft__VoteRequest *request,
                          Raft__VoteReply_Closure reply, void *call)
{
    handlers++;
    ready.request_vote(service, request, reply, call);
    handlers--;
}

START_TEST(a_handler_waits_for_the_disk_until_the_deadline)
{
    self_get()->on_crash_point = write_slowly;
    start(0);
    Raft__Raft_Service *service = (Raft__Raft_Service *)replicas[0].log.service;
    ready = *service;
    service->request_vote = count_handler;
    disks_hang = true;
    Raft__VoteRequest request = RAFT__VOTE_REQUEST__INIT;
    request.term = 1; // which must be durable before the reply
    request.candidate_id = 1;
    struct rpc_method method = {&raft__raft__descriptor, "RequestVote"};
    struct rpc_answer answer;
    rpc_call(replicas[0].node, "s1", &method, &request.base,
             clock_now_ms() + tick_ms(), &answer);
    ck_assert_int_eq(answer.outcome, RPC_UNKNOWN);
    rpc_answer_release(&answer);
    clock_sleep_ms(tick_ms());
    ck_assert_int_eq(handlers, 0);
    disks_hang = false;
    stop(0);
}
END_TEST

static void answer_from_the_future(Raft__Raft_Service *service,
                                   const Raft__VoteRequest *request,
                                   Raft__VoteReply_Closure reply, void *call)
{
    Raft__VoteReply answer = RAFT__VOTE_REPLY__INIT;
    answer.term = UINT64_MAX; // the next one would be 0
    reply(&answer, call);
}

START_TEST(impossible_terms_and_indexes_are_ignored)
{
    start(0);
    start(1);
    ((Raft__Raft_Service *)replicas[1].log.service)->request_vote =
        answer_from_the_future;
    replicas[1].log.stop(replicas[1].log.self); // it only answers
    clock_sleep_ms(100 * tick_ms());
    ck_assert_uint_lt(raft_status(0).term, 100);
    Raft__SnapshotRequest request = RAFT__SNAPSHOT_REQUEST__INIT;
    request.term = request.last_included_term = 100;
    request.leader_id = 1;
    request.last_included_index = UINT64_MAX;
    request.done = true;
    struct rpc_method method = {&raft__raft__descriptor, "InstallSnapshot"};
    struct rpc_answer answer;
    rpc_call(replicas[1].node, "s1", &method, &request.base,
             clock_now_ms() + tick_ms(), &answer);
    ck_assert_int_eq(answer.outcome, RPC_UNKNOWN);
    rpc_answer_release(&answer);
    ck_assert_uint_eq(raft_status(0).snapshot_index, 0);
    stop_all();
}
END_TEST

static atomic_int proposals;

// Never replies, like a leader that crashes on each request.
static void lose_proposal(Raft__Raft_Service *service,
                          const Raft__ProposeRequest *request,
                          Raft__ProposeReply_Closure reply, void *call)
{
    proposals++;
}

START_TEST(a_proposal_without_an_answer_is_not_repeated_at_once)
{
    uint64_t number;
    start_all();
    expect_number(0, 0);
    size_t leader = find_leader();
    Raft__Raft_Service *service =
        (Raft__Raft_Service *)replicas[leader].log.service;
    service->propose = lose_proposal;
    ck_assert_int_eq(submit((leader + 1) % SERVERS, slice_text("add"),
                            5 * tick_ms(), &number),
                     ERR_TIMEOUT);
    ck_assert_int_gt(proposals, 1);
    ck_assert_int_le(proposals, 10); // about one in each tick
    stop_all();
}
END_TEST

static void submit_until_stopped(void *arg)
{
    uint64_t number;
    *(int *)arg = submit(0, slice_text("add"), SOON_MS, &number);
}

START_TEST(a_stop_ends_all_waits)
{
    start(0);
    int err = 0;
    struct thread *thread;
    ck_assert_int_eq(
        thread_start("submit", submit_until_stopped, &err, &thread), 0);
    while (rsm_status(replicas[0].rsm).waiting < 1)
        clock_sleep_ms(1);
    node_cancel(replicas[0].node);
    replicas[0].log.stop(replicas[0].log.self);
    rsm_stop(replicas[0].rsm);
    thread_join(thread);
    ck_assert_int_eq(err, ERR_CLOSED);
    stop(0);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"raft", "options that contradict each other are refused",
         options_that_contradict_each_other_are_refused, 5},
        {"raft", "any server accepts operations", any_server_takes_operations,
         30},
        {"raft", "a read needs no log entry", a_read_needs_no_entry, 30},
        {"raft", "operations run once, in one order",
         operations_run_once_in_one_order, 30},
        {"raft", "all servers restart with their disks",
         all_servers_restart_with_their_disks, 30},
        {"raft", "the others go on without the leader",
         the_others_go_on_without_the_leader, 30},
        {"raft", "a server that was down gets a snapshot",
         a_server_that_was_down_gets_a_snapshot, 30},
        {"raft", "without a majority the deadline ends the wait",
         without_a_majority_the_deadline_ends_the_wait, 30},
        {"raft", "a stop ends all waits", a_stop_ends_all_waits, 30},
        // The last seven only in a simulation, where time costs nothing:
        {"raft", "a heartbeat acknowledges only durable entries",
         a_heartbeat_acknowledges_only_durable_entries, 30},
        {"raft", "impossible terms and indexes are ignored",
         impossible_terms_and_indexes_are_ignored, 30},
        {"raft", "slow disks do not depose the leader",
         slow_disks_do_not_depose_the_leader, 30},
        {"raft", "a handler waits for the disk until the deadline",
         a_handler_waits_for_the_disk_until_the_deadline, 30},
        {"raft", "an operation at a follower waits for no heartbeat",
         an_operation_at_a_follower_waits_for_no_heartbeat, 30},
        {"raft", "a proposal without an answer is not repeated at once",
         a_proposal_without_an_answer_is_not_repeated_at_once, 30},
        {"raft", "a read that outlasts its leader asks the next one",
         a_read_that_outlasts_its_leader_asks_the_next_one, 30},
    };
    size_t count = sizeof tests / sizeof tests[0];
    return unit_main(argc, argv, "raft machine", tests,
                     world_is_simulated() ? count : count - 7);
}
