// senders.c - the threads that call other servers.
//
// Each thread asks the core for the next request to its server, sends it, and
// passes the reply to the core.
//
// Read next: handlers.c.
#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/thread.h"
#include "lab3-paxos/raft/peer_private.h"
#include "lab3-paxos/raft/reach.h"

enum {
    ANSWER_TICKS = 6, // RPC timeout; longer for a large request
};

static const char *method_of(const struct raft_request *request)
{
    switch (request->call) {
    case RAFT_REQUEST_VOTE:
        return "RequestVote";
    case RAFT_APPEND_ENTRIES:
        return "AppendEntries";
    case RAFT_INSTALL_SNAPSHOT:
        return "InstallSnapshot";
    }
    return NULL;
}

static size_t bytes_of(const struct raft_request *request)
{
    size_t bytes = 0;
    if (request->call == RAFT_INSTALL_SNAPSHOT)
        return request->snapshot.data.len;
    if (request->call == RAFT_APPEND_ENTRIES)
        for (size_t i = 0; i < request->append.n_entries; i++)
            bytes += request->entries[i]->command.len;
    return bytes;
}

// Returns the reply, or NULL if it is missing or its term is invalid.
static const ProtobufCMessage *check_reply(const struct raft_request *request,
                                           const ProtobufCMessage *reply)
{
    uint64_t term = 0;
    if (reply == NULL)
        return NULL;
    switch (request->call) {
    case RAFT_REQUEST_VOTE:
        term = ((const Raft__VoteReply *)reply)->term;
        break;
    case RAFT_APPEND_ENTRIES:
        term = ((const Raft__AppendReply *)reply)->term;
        break;
    case RAFT_INSTALL_SNAPSHOT:
        term = ((const Raft__SnapshotReply *)reply)->term;
        break;
    }
    return peer_is_possible(term) ? reply : NULL;
}

void senders_call_locked(struct raft_peer *p, unsigned to, const char *name,
                         const ProtobufCMessage *request, size_t bytes,
                         int64_t deadline_ms, struct rpc_answer *answer)
{
    mutex_assert_held(&p->lock);
    // While other servers answer, a timeout does not mean a slow network.
    int64_t ticks = (p->missed ? 2 : 1) * (int64_t)ANSWER_TICKS +
                    2 * (int64_t)(bytes / RPC_TICK_BYTES);
    int64_t began_ms = clock_now_ms();
    int64_t until_ms = began_ms + ticks * p->tick_ms + 2 * p->raft.lag_ms;
    uint64_t replies = p->replies;
    struct rpc_method method = {&raft__raft__descriptor, name};
    mutex_unlock(&p->lock);
    rpc_call(p->node, p->peers[to], &method, request,
             until_ms < deadline_ms ? until_ms : deadline_ms, answer);
    int64_t now_ms = clock_now_ms();
    mutex_lock(&p->lock);
    if (answer->outcome == RPC_OK) {
        p->replies++;
        p->missed = false;
        if (bytes < RPC_TICK_BYTES && now_ms <= until_ms)
            node_note_round_trip(p->node, now_ms - began_ms);
        p->raft.lag_ms = node_tick_ms(p->node, p->tick_ms) - p->tick_ms;
    } else if (now_ms >= until_ms && p->replies == replies) {
        p->missed = true;
    }
}

static void call_locked(struct raft_peer *p, unsigned to,
                        struct raft_request *request)
{
    mutex_assert_held(&p->lock);
    struct rpc_answer answer = {.outcome = RPC_REFUSED};
    if (peer_await_saved_locked(p, request->after, CLOCK_NEVER)) { // D2
        senders_call_locked(p, to, method_of(request), &request->base,
                            bytes_of(request), CLOCK_NEVER, &answer);
    }
    raft_on_reply(&p->raft, to, request, check_reply(request, answer.reply),
                  clock_now_ms());
    raft_request_release(request);
    rpc_answer_release(&answer);
    cond_broadcast(&p->answered);
    peer_changed_locked(p);
}

void senders_wake_locked(struct raft_peer *p, unsigned to)
{
    mutex_assert_held(&p->lock);
    int64_t now_ms = clock_now_ms();
    if (to != p->raft.me && (raft_may_have_next(&p->raft, to, now_ms) ||
                             now_ms >= reach_probe_due_ms(&p->raft, to)))
        cond_signal(&p->work[to]);
}

static void send_requests(void *sender)
{
    const struct sender *s = sender;
    struct raft_peer *p = s->peer;
    struct raft_request request;
    mutex_lock(&p->lock);
    while (!p->stopping) {
        if (raft_next(&p->raft, s->to, clock_now_ms(), &request)) {
            senders_wake_locked(p, s->to); // another request may be due
            call_locked(p, s->to, &request);
        } else if (reach_begin_probe(&p->raft, s->to, clock_now_ms())) {
            leader_probe_locked(p); // the leader's heartbeats wake this thread
        } else {
            cond_wait(&p->work[s->to], &p->lock, raft_due_ms(&p->raft, s->to));
        }
    }
    mutex_unlock(&p->lock);
}

int senders_start(struct raft_peer *p)
{
    int err = ERR_OK;
    for (unsigned i = 0; i < p->raft.servers * SENDERS && err == ERR_OK; i++) {
        struct sender *s = &p->senders[i];
        s->peer = p;
        s->to = i / SENDERS;
        if (s->to != p->raft.me)
            err = thread_start("raft-send", send_requests, s, &s->thread);
    }
    return err;
}

void senders_stop(struct raft_peer *p)
{
    for (unsigned i = 0; i < p->raft.servers * SENDERS; i++) {
        thread_join(p->senders[i].thread);
        p->senders[i].thread = NULL;
    }
}
