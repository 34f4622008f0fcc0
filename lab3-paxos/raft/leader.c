// leader.c - the requests that a server sends to the leader for its clients: to
// append a command, and to confirm a read. The leader serves its own clients
// without an RPC.
//
// Read next: raft_engine.h.
#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "lab3-paxos/raft/peer_private.h"
#include "lab3-paxos/raft/reach.h"
#include "lab3-paxos/raft/read.h"

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

// Calls the leader, if it is known. The caller releases *answer.
static void call_leader_locked(struct raft_peer *p, const char *name,
                               const ProtobufCMessage *request, size_t bytes,
                               int64_t deadline_ms, struct rpc_answer *answer)
{
    mutex_assert_held(&p->lock);
    *answer = (struct rpc_answer){.outcome = RPC_REFUSED};
    int leader = p->raft.leader;
    if (leader == NO_SERVER || leader == (int)p->raft.me)
        return;
    uint64_t term = p->raft.current_term;
    int64_t began_ms = clock_now_ms();
    senders_call_locked(p, (unsigned)leader, name, request, bytes, deadline_ms,
                        answer);
    reach_on_call(&p->raft, term, answer->outcome == RPC_OK, began_ms); // U1
    senders_wake_locked(p, (unsigned)leader);
}

void leader_probe_locked(struct raft_peer *p)
{
    mutex_assert_held(&p->lock);
    Raft__ProbeRequest request = RAFT__PROBE_REQUEST__INIT;
    struct rpc_answer answer;
    call_leader_locked(p, "Probe", &request.base, 0, CLOCK_NEVER, &answer);
    rpc_answer_release(&answer);
}

// *err is the result of an attempt. Returns true if the caller should retry
// (ERR_BUSY); otherwise *err is final. After any failure, first waits for up to
// a tick, since a client may retry as well: until there is a new leader, the
// next attempt would fail at once.
static bool may_try_again_locked(struct raft_peer *p, int64_t deadline_ms,
                                 int *err)
{
    mutex_assert_held(&p->lock);
    if (*err == ERR_OK)
        return false;
    int64_t now_ms = clock_now_ms();
    if (!p->stopping && now_ms < deadline_ms)
        cond_wait(&p->committed, &p->lock,
                  earlier(now_ms + p->tick_ms, deadline_ms));
    if (p->stopping)
        *err = ERR_CLOSED;
    else if (clock_now_ms() >= deadline_ms)
        *err = ERR_TIMEOUT;
    return *err == ERR_BUSY;
}

// --- Commands --------------------------------------------------------------

// ERR_BUSY: the command was not appended. No leader is known, or the server
// that was called is unreachable or is not the leader.
static int propose_to_leader_locked(struct raft_peer *p, struct slice command,
                                    int64_t deadline_ms,
                                    struct raft_position *out)
{
    mutex_assert_held(&p->lock);
    Raft__ProposeRequest request = RAFT__PROPOSE_REQUEST__INIT;
    request.command.data = (uint8_t *)command.data;
    request.command.len = command.size;
    request.server_id = p->raft.me;
    struct rpc_answer answer;
    call_leader_locked(p, "Propose", &request.base, command.size, deadline_ms,
                       &answer);
    int err = answer.outcome == RPC_UNKNOWN ? ERR_TIMEOUT : ERR_BUSY;
    const Raft__ProposeReply *reply = (const Raft__ProposeReply *)answer.reply;
    if (reply != NULL && reply->index != 0) {
        *out = (struct raft_position){reply->index, reply->term};
        err = ERR_OK;
    }
    rpc_answer_release(&answer);
    return err;
}

static int propose_locked(struct raft_peer *p, struct slice command,
                          int64_t deadline_ms, struct raft_position *out)
{
    mutex_assert_held(&p->lock);
    if (p->raft.role != RAFT_LEADER)
        return propose_to_leader_locked(p, command, deadline_ms, out);
    out->index = replication_propose(&p->raft, command);
    out->term = p->raft.current_term;
    peer_changed_locked(p);
    return ERR_OK;
}

int raft_peer_propose(struct raft_peer *p, struct slice command,
                      int64_t deadline_ms, struct raft_position *out)
{
    if (command.size > RAFT_COMMAND_MAX)
        return ERR_LIMIT;
    int err;
    mutex_lock(&p->lock);
    do // ends: at the deadline, if not before
        err = propose_locked(p, command, deadline_ms, out);
    while (may_try_again_locked(p, deadline_ms, &err));
    mutex_unlock(&p->lock);
    return err;
}

// --- Reads -----------------------------------------------------------------

int leader_confirm_locked(struct raft_peer *p, int64_t deadline_ms,
                          uint64_t *index)
{
    mutex_assert_held(&p->lock);
    struct raft_read read;
    if (!read_begin(&p->raft, &read)) // Q1, Q2
        return ERR_BUSY;
    peer_changed_locked(p); // the senders begin a round of heartbeats
    while (!p->stopping && clock_now_ms() < deadline_ms &&
           read_check(&p->raft, &read) == READ_WAITS)
        cond_wait(&p->answered, &p->lock, deadline_ms);
    *index = read.index;
    return read_check(&p->raft, &read) == READ_CONFIRMED ? ERR_OK // Q3
                                                         : ERR_BUSY;
}

static int confirm_locked(struct raft_peer *p, int64_t deadline_ms,
                          uint64_t *index)
{
    mutex_assert_held(&p->lock);
    if (p->raft.role == RAFT_LEADER)
        return leader_confirm_locked(p, deadline_ms, index);
    Raft__ConfirmRequest request = RAFT__CONFIRM_REQUEST__INIT;
    struct rpc_answer answer;
    call_leader_locked(p, "Confirm", &request.base, 0, deadline_ms, &answer);
    const Raft__ConfirmReply *reply = (const Raft__ConfirmReply *)answer.reply;
    bool leads = reply != NULL && reply->leads;
    if (leads)
        *index = reply->index;
    rpc_answer_release(&answer);
    return leads ? ERR_OK : ERR_BUSY;
}

int raft_peer_confirm(struct raft_peer *p, int64_t deadline_ms, uint64_t *index)
{
    int err;
    mutex_lock(&p->lock);
    do // ends: at the deadline, if not before
        err = confirm_locked(p, deadline_ms, index);
    while (may_try_again_locked(p, deadline_ms, &err));
    mutex_unlock(&p->lock);
    return err;
}
