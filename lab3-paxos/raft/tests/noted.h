// noted.h - calls of the Raft core that a failure lists (scenario.h).
//
// noted_X calls X, and notes its arguments, its result, and which variables of
// the server it has changed. Then it judges the result (rules.h).
#ifndef LAB3_RAFT_TESTS_NOTED_H
#define LAB3_RAFT_TESTS_NOTED_H

#include "grading/harness/check/expect.h"
#include "lab3-paxos/raft/durable.h"
#include "lab3-paxos/raft/raft.h"
#include "lab3-paxos/raft/read.h"

const char *shown_role(int role);
const char *shown_server(int server); // "2", or "NO_SERVER"
const char *shown_call(int call);
const char *shown_read(int state);

void noted_raft_tick(struct raft *r, int64_t now_ms);
bool noted_raft_next(struct raft *r, unsigned to, int64_t now_ms,
                     struct raft_request *out);
void noted_raft_on_reply(struct raft *r, unsigned from,
                         const struct raft_request *request,
                         const ProtobufCMessage *reply, int64_t now_ms);
void noted_adopt_term(struct raft *r, uint64_t term, int64_t now_ms);

Raft__VoteReply noted_election_on_request(struct raft *r,
                                          const Raft__VoteRequest *request,
                                          int64_t now_ms);
void noted_election_on_reply(struct raft *r, unsigned from,
                             const Raft__VoteRequest *request,
                             const Raft__VoteReply *reply, int64_t now_ms);

uint64_t noted_replication_propose(struct raft *r, struct slice command);
Raft__AppendReply
noted_replication_on_request(struct raft *r, const Raft__AppendRequest *request,
                             int64_t now_ms);
void noted_replication_on_reply(struct raft *r, unsigned from,
                                const Raft__AppendRequest *request,
                                const Raft__AppendReply *reply);

void noted_snapshot_take(struct raft *r, uint64_t index, struct slice state);
Raft__SnapshotReply
noted_snapshot_on_request(struct raft *r, const Raft__SnapshotRequest *request,
                          int64_t now_ms);
void noted_snapshot_on_reply(struct raft *r, unsigned from,
                             const Raft__SnapshotRequest *request,
                             const Raft__SnapshotReply *reply);

bool noted_read_begin(struct raft *r, struct raft_read *read);

void noted_durable_done(struct raft *r, const struct unsaved *u);
bool noted_durable_load_vote(struct raft *r, uint64_t term, int voted_for);
bool noted_durable_load_entry(struct raft *r, uint64_t index, uint64_t term,
                              struct slice command);
bool noted_durable_load_snapshot(struct raft *r, uint64_t index, uint64_t term,
                                 struct slice state);

// A truth value in the reply that a noted call returns.
#define expect_reply(call, field, wanted)                                      \
    expect_bool((call).field, wanted, "`" #field "` from %s", unit_last_call())

#endif
