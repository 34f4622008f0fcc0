#include "lab3-paxos/raft/tests/network.h"

#include "lab3-paxos/raft/tests/rules.h"
#include "lab3-paxos/raft/tests/safety_rules.h"
#include "lab3-paxos/raft/tests/servers.h"
#include "lab3-paxos/raft/tests/writes.h"

enum {
    OPEN_CALLS = APPENDS_IN_FLIGHT + 1, // to one server, as in senders.c
    CALLS = OPEN_CALLS + 3,             // with late requests
};

static unsigned count;
static int last_step;
static unsigned calls_made;

static struct call {
    enum call_stage stage;
    unsigned number; // orders the calls
    bool is_open;    // the caller waits
    unsigned from, to;
    struct raft_request request;
    union {
        ProtobufCMessage base;
        Raft__VoteReply vote;
        Raft__AppendReply append;
        Raft__SnapshotReply snapshot;
    } reply;
    uint64_t reply_after; // D1
} calls[NETWORK_SERVERS][NETWORK_SERVERS][CALLS];

static struct raft *raft_of(unsigned i)
{
    return &servers[i].raft;
}

static bool flush(unsigned i, uint64_t change)
{
    if (last_step < STEP_LOGS || raft_of(i)->durable.saved >= change)
        return true;
    bool is_saved = writes_flush(i, change, false);
    safety_check(i);
    return is_saved;
}

// --- The way of a call -------------------------------------------------------

// Part R2 writes what a leader sends. Until then, the test builds the
// heartbeats of a new leader, and passes on only the term of each reply.
static bool is_built_by_test(const struct raft_request *request)
{
    return last_step < STEP_LOGS && request->call == RAFT_APPEND_ENTRIES;
}

static bool build_request(unsigned from, unsigned to, struct raft_request *out)
{
    struct raft *r = raft_of(from);
    if (last_step >= STEP_LOGS || r->role != RAFT_LEADER)
        return raft_next(r, to, now_ms, out); // its receiver records it
    *out = (struct raft_request){.call = RAFT_APPEND_ENTRIES,
                                 .append = RAFT__APPEND_REQUEST__INIT};
    out->append.term = r->current_term;
    out->append.leader_id = from;
    return true;
}

static void close_call(struct call *c, bool has_reply)
{
    if (!c->is_open)
        return;
    c->is_open = false;
    struct raft *r = raft_of(c->from);
    if (!is_built_by_test(&c->request))
        noted_raft_on_reply(r, c->to, &c->request,
                            has_reply ? &c->reply.base : NULL, now_ms);
    else if (has_reply && c->reply.append.term != r->current_term)
        noted_adopt_term(r, c->reply.append.term, now_ms);
    safety_check(c->from);
}

static void end_call(struct call *c, bool has_reply)
{
    if (c->stage == CALL_ENDED)
        return;
    close_call(c, has_reply);
    raft_request_release(&c->request);
    c->stage = CALL_ENDED;
}

static void handle(struct call *c)
{
    struct raft *r = raft_of(c->to);
    const struct raft_request *request = &c->request;
    if (request->call == RAFT_REQUEST_VOTE)
        c->reply.vote = noted_election_on_request(r, &request->vote, now_ms);
    else if (request->call == RAFT_APPEND_ENTRIES)
        c->reply.append =
            noted_replication_on_request(r, &request->append, now_ms);
    else
        c->reply.snapshot =
            noted_snapshot_on_request(r, &request->snapshot, now_ms);
    c->reply_after =
        last_step >= STEP_LOGS ? change_before_reply(r, request) : 0;
    safety_check(c->to);
}

static void advance(struct call *c)
{
    if (c->stage == CALL_SENT && servers[c->to].is_up) {
        handle(c);
        c->stage = CALL_HANDLED;
    } else if (c->stage == CALL_HANDLED && flush(c->to, c->reply_after)) {
        c->stage = CALL_ANSWERED;
    } else {
        end_call(c, c->stage == CALL_ANSWERED);
    }
}

static void advance_to(struct call *c, enum call_stage stage)
{
    enum call_stage goal = stage == CALL_REPEATED ? CALL_ANSWERED : stage;
    while (c->stage != goal && c->stage != CALL_ENDED)
        advance(c); // ends: after three stages
    if (stage == CALL_REPEATED && c->stage == CALL_ANSWERED) {
        close_call(c, true);
        c->stage = CALL_SENT;
    }
}

// Returns NULL if all of the caller's threads are busy.
static struct call *unused_call(unsigned from, unsigned to)
{
    struct call *unused = NULL;
    unsigned open = 0;
    for (struct call *c = calls[from][to]; c < calls[from][to] + CALLS; c++) {
        open += c->is_open;
        if (c->stage == CALL_ENDED)
            unused = c;
    }
    return open < OPEN_CALLS ? unused : NULL;
}

// If no call is unused, loses the oldest request that its caller has given up.
static void make_room(unsigned from, unsigned to)
{
    struct call *oldest = NULL;
    for (struct call *c = calls[from][to]; c < calls[from][to] + CALLS; c++) {
        if (c->stage == CALL_ENDED)
            return;
        if (!c->is_open && (oldest == NULL || c->number < oldest->number))
            oldest = c;
    }
    if (oldest != NULL)
        end_call(oldest, false);
}

bool network_call(unsigned from, unsigned to, enum call_stage stage)
{
    struct call *c = unused_call(from, to);
    if (c == NULL || !build_request(from, to, &c->request))
        return false;
    c->stage = CALL_SENT;
    c->number = ++calls_made;
    c->is_open = true;
    c->from = from;
    c->to = to;
    if (flush(from, c->request.after)) // D2
        advance_to(c, stage);
    else
        end_call(c, false);
    make_room(from, to);
    return true;
}

static struct call *find_call(unsigned from, unsigned to, bool is_newest)
{
    struct call *found = NULL;
    for (struct call *c = calls[from][to]; c < calls[from][to] + CALLS; c++)
        if (c->stage != CALL_ENDED &&
            (found == NULL || (c->number > found->number) == is_newest))
            found = c;
    return found;
}

bool network_continue(unsigned from, unsigned to, bool is_newest,
                      enum call_event event)
{
    struct call *c = find_call(from, to, is_newest);
    if (c == NULL)
        return false;
    if (event == CALL_COMPLETES)
        advance_to(c, CALL_ENDED);
    else if (event == CALL_ADVANCES)
        advance(c);
    else if (event == CALL_IS_LATE && c->stage == CALL_SENT)
        close_call(c, false);
    else
        end_call(c, false);
    return true;
}

// --- Crashes -----------------------------------------------------------------

// The requests that the server has sent, and its replies, may still arrive.
static void crash(unsigned i, unsigned records)
{
    for (unsigned k = 0; k < count; k++)
        for (struct call *c = calls[i][k]; c < calls[i][k] + CALLS; c++) {
            c->is_open = false;
            if (c->stage != CALL_SENT)
                end_call(c, false);
        }
    for (unsigned k = 0; k < count; k++)
        for (struct call *c = calls[k][i]; c < calls[k][i] + CALLS; c++)
            if (c->stage == CALL_HANDLED)
                end_call(c, false);
    writes_crash(i, records);
    safety_forget(i);
}

void network_restart(unsigned i, unsigned records)
{
    crash(i, records);
    writes_restart(i);
    if (servers[i].is_up)
        safety_check(i);
}

// Counts by the disks' contents: a server may crash before it has saved that it
// has rejoined.
bool network_restart_empty(unsigned i)
{
    unsigned lost = 1;
    for (unsigned k = 0; k < count; k++)
        lost += k != i && servers[k].disk.new_disk != 0;
    if (2 * lost >= count)
        return false;
    crash(i, 0);
    unit_effect("its disk is lost");
    writes_clear(i);
    server_lose_disk(i);
    durable_load_new_disk(raft_of(i), servers[i].disk.new_disk);
    writes_preset(i);
    servers[i].is_up = true;
    safety_check(i);
    return true;
}

// --- A run -------------------------------------------------------------------

void network_begin(unsigned how_many, int step)
{
    count = how_many;
    last_step = step;
    calls_made = 0;
    rules_check_steps(0); // a broken rule would hide the wrong answer behind it
    servers_begin(count, 1);
    safety_begin(step);
}

void network_end(void)
{
    for (unsigned i = 0; i < count; i++) {
        for (unsigned k = 0; k < count; k++)
            for (struct call *c = calls[i][k]; c < calls[i][k] + CALLS; c++) {
                c->is_open = false;
                end_call(c, false);
            }
        writes_clear(i);
    }
    servers_end();
}
