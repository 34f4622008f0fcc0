// mock_groups.h - the groups that a coordinator calls, on a mock network.
//
// A test sets how each group behaves, and then runs commit.c through
// commit_rules.h. Time is that of mock_network.h, so a timeout costs nothing.
//
// That clock cannot tell when several threads are all waiting. So once the
// coordinator has used a second thread, the clock stands still: calls end at
// once, and every group answers after a few of them. The rules about time are
// then left to the tests of clusters.
#ifndef LAB4_TXN_TESTS_MOCK_GROUPS_H
#define LAB4_TXN_TESTS_MOCK_GROUPS_H

#include "common/rpc/rpc.h"
#include "lab4-shardkv/transactions/ops.h"

enum {
    MOCK_GROUPS_MAX = OPS_MAX,
    MOCK_SERVERS = 3, // in each group
    MOCK_TICK_MS = 25,
};

enum health { HEALTH_UP, HEALTH_CRASHED, HEALTH_HUNG };

struct mock_group {
    Shard__Group group; // the gids are 10, 20, ...; the servers "g10-1", ...

    // How it behaves.
    enum health health[MOCK_SERVERS];
    unsigned lost_replies; // so many of its first replies are lost
    int delay_ticks;       // of each reply
    int wait_ticks;        // until then, a Prepare gets WAIT
    Txn__Status vote;

    // What has happened in this run.
    unsigned calls;
    unsigned calls_at_once; // in the same millisecond as the latest one
    int64_t called_ms;      // when its latest call began,
    size_t server;          // and that call's server
    enum { CALL_NONE, CALL_OPEN, CALL_FAILED, CALL_WAIT, CALL_ANSWERED } call;
    int64_t ended_ms; // when the coordinator got that outcome
    bool has_voted;   // the coordinator has its vote
};

extern struct mock_group mock_groups[MOCK_GROUPS_MAX];

void mock_groups_reset(void); // all are healthy, and vote YES

// Returns a transaction with one operation in each of the first `count` groups,
// valid until the next call.
Txn__Transaction *mock_groups_transaction(size_t count);
// Returns a vote (owned) of a group for that transaction.
Txn__Answer *mock_groups_vote(size_t index, Txn__Status status);

// What judges the calls of a run. Its functions run one at a time.
struct mock_judge {
    // Gets a call before `g` describes it. `is_answered`: its reply will
    // arrive.
    void (*sent)(struct mock_group *g, size_t server,
                 const ProtobufCMessage *request, int64_t deadline_ms,
                 bool is_answered);
    void (*voted)(const struct mock_group *g); // may be NULL
    // Gets a log entry, and returns the log's reply (owned) or NULL.
    Txn__Answer *(*logged)(const ProtobufCMessage *entry);
};

// A *run* is one call of commit_decide or commit_finish.
void mock_groups_begin_run(const struct mock_judge *judge);
void mock_groups_end_run(void);
int64_t mock_groups_elapsed_ms(void); // since the run began
bool mock_groups_see_threads(void);

// For struct mock_network, and for the log.
bool mock_groups_are_running(void);
bool mock_groups_hold_clock(void);
struct rpc_answer mock_groups_answer(const char *to,
                                     const ProtobufCMessage *request,
                                     int64_t deadline_ms);
size_t mock_groups_gather(const char *const *to, size_t count,
                          const ProtobufCMessage *request, int64_t deadline_ms,
                          bool (*each)(void *arg, size_t i,
                                       struct rpc_answer *answer),
                          void *arg);
Txn__Answer *mock_groups_log(const ProtobufCMessage *entry);

#endif
