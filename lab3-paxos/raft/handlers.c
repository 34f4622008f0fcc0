// handlers.c - the RPC handlers: each checks the request, calls the core, and
// answers when the changes are durable.
//
// Read next: leader.c.
#include "common/rpc/server.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/log.h"
#include "lab3-paxos/raft/durable.h"
#include "lab3-paxos/raft/election.h"
#include "lab3-paxos/raft/peer_private.h"
#include "lab3-paxos/raft/reach.h"
#include "lab3-paxos/raft/snapshot.h"

enum {
    NUMBER_BITS = 48, // no valid term or index needs more bits
};

bool peer_is_possible(uint64_t number)
{
    return number < UINT64_C(1) << NUMBER_BITS;
}

// Checks the term and the sender, which every request has. An invalid request
// gets no answer.
static bool is_valid(const struct raft_peer *p, uint64_t term, uint32_t from,
                     void *call)
{
    if (peer_is_possible(term) && from < p->raft.servers && from != p->raft.me)
        return true;
    log_warn("raft", "invalid request from %s: term %llu, server %u",
             rpc_call_source(call), (unsigned long long)term, from);
    return false;
}

static bool has_valid_entries(const Raft__AppendRequest *request)
{
    uint64_t term = request->prev_log_term;
    for (size_t i = 0; i < request->n_entries; i++) {
        if (request->entries[i]->term < term || request->entries[i]->term == 0)
            return false;
        term = request->entries[i]->term;
    }
    return term <= request->term;
}

// D1: waits until the changes up to `change` are durable. Gives up at the
// deadline, after which the caller does not read the reply. So threads do not
// pile up behind a disk that hangs.
static bool may_reply_locked(struct raft_peer *p, uint64_t change,
                             const void *call)
{
    mutex_assert_held(&p->lock);
    return peer_await_saved_locked(p, change, rpc_call_deadline_ms(call));
}

static void peer_request_vote(Raft__Raft_Service *service,
                              const Raft__VoteRequest *request,
                              Raft__VoteReply_Closure reply, void *call)
{
    struct raft_peer *p = (struct raft_peer *)service;
    if (!is_valid(p, request->term, request->candidate_id, call))
        return;
    mutex_lock(&p->lock);
    Raft__VoteReply answer =
        election_on_request(&p->raft, request, clock_now_ms());
    peer_changed_locked(p);
    if (may_reply_locked(p, durable_before_reply(&p->raft), call))
        reply(&answer, call);
    mutex_unlock(&p->lock);
}

static void peer_append_entries(Raft__Raft_Service *service,
                                const Raft__AppendRequest *request,
                                Raft__AppendReply_Closure reply, void *call)
{
    struct raft_peer *p = (struct raft_peer *)service;
    if (!is_valid(p, request->term, request->leader_id, call) ||
        !has_valid_entries(request))
        return;
    mutex_lock(&p->lock);
    int64_t now_ms = clock_now_ms();
    Raft__AppendReply answer =
        replication_on_request(&p->raft, request, now_ms);
    reach_on_request(&p->raft, request, &answer, now_ms);
    peer_changed_locked(p);
    // A heartbeat that follows a durable entry acknowledges nothing new. So the
    // leader is not deposed while a disk writes a large snapshot.
    bool is_new = request->n_entries > 0 ||
                  request->prev_log_index > p->raft.durable.saved_index;
    uint64_t change = is_new ? durable_before_reply(&p->raft)
                             : durable_before_request(&p->raft);
    if (may_reply_locked(p, change, call))
        reply(&answer, call);
    mutex_unlock(&p->lock);
}

static void peer_install_snapshot(Raft__Raft_Service *service,
                                  const Raft__SnapshotRequest *request,
                                  Raft__SnapshotReply_Closure reply, void *call)
{
    struct raft_peer *p = (struct raft_peer *)service;
    if (!is_valid(p, request->term, request->leader_id, call) ||
        !peer_is_possible(request->last_included_index) ||
        request->last_included_term == 0 ||
        request->last_included_term > request->term)
        return;
    mutex_lock(&p->lock);
    Raft__SnapshotReply answer =
        snapshot_on_request(&p->raft, request, clock_now_ms());
    peer_changed_locked(p);
    if (may_reply_locked(p, durable_before_reply(&p->raft), call))
        reply(&answer, call);
    mutex_unlock(&p->lock);
}

static void peer_propose(Raft__Raft_Service *service,
                         const Raft__ProposeRequest *request,
                         Raft__ProposeReply_Closure reply, void *call)
{
    struct raft_peer *p = (struct raft_peer *)service;
    if (request->command.len > RAFT_COMMAND_MAX ||
        request->server_id >= p->raft.servers)
        return;
    mutex_lock(&p->lock);
    Raft__ProposeReply answer = RAFT__PROPOSE_REPLY__INIT;
    answer.index = replication_propose(
        &p->raft, slice_of(request->command.data, request->command.len));
    answer.term = p->raft.current_term;
    if (answer.index != 0)
        replication_await(&p->raft, request->server_id, answer.index);
    peer_changed_locked(p);
    reply(&answer, call);
    mutex_unlock(&p->lock);
}

static void peer_confirm(Raft__Raft_Service *service,
                         const Raft__ConfirmRequest *request,
                         Raft__ConfirmReply_Closure reply, void *call)
{
    struct raft_peer *p = (struct raft_peer *)service;
    Raft__ConfirmReply answer = RAFT__CONFIRM_REPLY__INIT;
    mutex_lock(&p->lock);
    answer.leads = leader_confirm_locked(p, rpc_call_deadline_ms(call),
                                         &answer.index) == ERR_OK;
    mutex_unlock(&p->lock);
    reply(&answer, call);
}

static void peer_probe(Raft__Raft_Service *service,
                       const Raft__ProbeRequest *request,
                       Raft__ProbeReply_Closure reply, void *call)
{
    Raft__ProbeReply answer = RAFT__PROBE_REPLY__INIT;
    reply(&answer, call);
}

void handlers_init(struct raft_peer *p)
{
    static const Raft__Raft_Service init = RAFT__RAFT__INIT(peer_);
    p->service = init;
}
