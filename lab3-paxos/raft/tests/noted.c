#include "lab3-paxos/raft/tests/noted.h"

#include "lab3-paxos/raft/election.h"
#include "lab3-paxos/raft/snapshot.h"

// --- Values as text --------------------------------------------------------

const char *shown_role(int role)
{
    return UNIT_ENUM(role, RAFT_FOLLOWER, RAFT_PRE_CANDIDATE, RAFT_CANDIDATE,
                     RAFT_LEADER);
}

const char *shown_server(int server)
{
    return UNIT_ENUM(server, NO_SERVER);
}

const char *shown_call(int call)
{
    return UNIT_ENUM(call, RAFT_REQUEST_VOTE, RAFT_APPEND_ENTRIES,
                     RAFT_INSTALL_SNAPSHOT);
}

const char *shown_read(int state)
{
    return UNIT_ENUM(state, READ_WAITS, READ_CONFIRMED, READ_FAILED);
}

static const char *vote_text(const Raft__VoteRequest *m)
{
    return unit_text("%s for %d, term %d, last entry %d of term %d",
                     m->pre_vote ? "pre-vote" : "vote", (int)m->candidate_id,
                     (int)m->term, (int)m->last_log_index,
                     (int)m->last_log_term);
}

static const char *append_text(const Raft__AppendRequest *m)
{
    return unit_text("term %d, %zu entr%s after %d of term %d, commit %d",
                     (int)m->term, m->n_entries,
                     m->n_entries == 1 ? "y" : "ies", (int)m->prev_log_index,
                     (int)m->prev_log_term, (int)m->leader_commit);
}

static const char *piece_text(const Raft__SnapshotRequest *m)
{
    return unit_text(
        "term %d, up to entry %d of term %d, %zu bytes at offset %d%s",
        (int)m->term, (int)m->last_included_index, (int)m->last_included_term,
        m->data.len, (int)m->offset, m->done ? ", done" : "");
}

static const char *request_text(const struct raft_request *request)
{
    if (request->call == RAFT_REQUEST_VOTE)
        return vote_text(&request->vote);
    if (request->call == RAFT_APPEND_ENTRIES)
        return append_text(&request->append);
    return piece_text(&request->snapshot);
}

static const char *voted_text(const Raft__VoteReply *m)
{
    return unit_text("%s, term %d", m->vote_granted ? "granted" : "refused",
                     (int)m->term);
}

static const char *appended_text(const Raft__AppendReply *m)
{
    if (m->success)
        return unit_text("success, term %d", (int)m->term);
    return unit_text("refused, term %d, retry_index %d", (int)m->term,
                     (int)m->retry_index);
}

static const char *installed_text(const Raft__SnapshotReply *m)
{
    if (m->installed)
        return unit_text("installed, term %d", (int)m->term);
    return unit_text("not installed, term %d, next_offset %d", (int)m->term,
                     (int)m->next_offset);
}

// The prefix of the functions to which raft.c passes such requests and replies.
static const char *module_of(const struct raft_request *request)
{
    if (request->call == RAFT_REQUEST_VOTE)
        return "election";
    return request->call == RAFT_APPEND_ENTRIES ? "replication" : "snapshot";
}

// The request in brief, and the reply to it.
static const char *reply_text(const struct raft_request *request,
                              const void *reply)
{
    const char *none = "no reply";
    if (request->call == RAFT_REQUEST_VOTE)
        return unit_text(
            "%s of term %d: %s", request->vote.pre_vote ? "pre-vote" : "vote",
            (int)request->vote.term, reply != NULL ? voted_text(reply) : none);
    if (request->call == RAFT_APPEND_ENTRIES)
        return unit_text("%zu after %d: %s", request->append.n_entries,
                         (int)request->append.prev_log_index,
                         reply != NULL ? appended_text(reply) : none);
    return reply != NULL ? installed_text(reply) : none;
}

// --- Changes ---------------------------------------------------------------

static void note_number(const char *name, uint64_t before, uint64_t now)
{
    if (now != before)
        unit_effect("%s %s", name, unit_number("", now));
}

static void note_progress(const struct progress *before,
                          const struct progress *now)
{
    note_number("match_index", before->match_index, now->match_index);
    note_number("next_index", before->next_index, now->next_index);
    note_number("offset", before->offset, now->offset);
}

// `before` is a shallow copy.
static void note_changes(const struct raft *before, const struct raft *r)
{
    if (r->role != before->role)
        unit_effect("%s", shown_role((int)r->role));
    note_number("term", before->current_term, r->current_term);
    if (r->voted_for != before->voted_for)
        unit_effect("voted_for %s", shown_server(r->voted_for));
    if (r->leader != before->leader)
        unit_effect("leader %s", shown_server(r->leader));
    note_number("snapshot_index", before->log.snapshot_index,
                r->log.snapshot_index);
    note_number("last index", before->log.snapshot_index + before->log.count,
                r->log.snapshot_index + r->log.count);
    note_number("commit_index", before->commit_index, r->commit_index);
    if (r->election_ms != before->election_ms)
        unit_effect("timer reset");
    if (r->durable.changes != before->durable.changes)
        unit_effect("to be saved");
}

// Also what a leader knows of the server `peer`.
static void note_changes_for(const struct raft *before, const struct raft *r,
                             unsigned peer)
{
    note_changes(before, r);
    if (before->role == RAFT_LEADER && r->role == RAFT_LEADER)
        note_progress(&before->progress[peer], &r->progress[peer]);
}

// --- Calls -----------------------------------------------------------------

void noted_raft_tick(struct raft *r, int64_t now_ms)
{
    const struct raft before = *r;
    unit_call("server %u: election_tick(at %d ms)", r->me, (int)now_ms);
    raft_tick(r, now_ms);
    note_changes(&before, r);
}

bool noted_raft_next(struct raft *r, unsigned to, int64_t now_ms,
                     struct raft_request *out)
{
    const struct raft before = *r;
    unit_call("server %u: raft_next(to %u)", r->me, to);
    bool result = unit_truth(raft_next(r, to, now_ms, out));
    if (result)
        unit_result("from %s_next: %s", module_of(out), request_text(out));
    note_changes_for(&before, r, to);
    return result;
}

void noted_raft_on_reply(struct raft *r, unsigned from,
                         const struct raft_request *request,
                         const ProtobufCMessage *reply, int64_t now_ms)
{
    const struct raft before = *r;
    unit_call("server %u: raft_on_reply/%s_on_reply(from %u, %s)", r->me,
              module_of(request), from, reply_text(request, reply));
    raft_on_reply(r, from, request, reply, now_ms);
    note_changes_for(&before, r, from);
}

void noted_adopt_term(struct raft *r, uint64_t term, int64_t now_ms)
{
    const struct raft before = *r;
    unit_call("server %u: adopt_term(%d)", r->me, (int)term);
    adopt_term(r, term, now_ms);
    note_changes(&before, r);
}

Raft__VoteReply noted_election_on_request(struct raft *r,
                                          const Raft__VoteRequest *request,
                                          int64_t now_ms)
{
    const struct raft before = *r;
    unit_call("server %u: election_on_request(%s)", r->me, vote_text(request));
    Raft__VoteReply result = election_on_request(r, request, now_ms);
    unit_result("%s", voted_text(&result));
    note_changes(&before, r);
    return result;
}

void noted_election_on_reply(struct raft *r, unsigned from,
                             const Raft__VoteRequest *request,
                             const Raft__VoteReply *reply, int64_t now_ms)
{
    const struct raft before = *r;
    unit_call("server %u: election_on_reply(from %u, %s of term %d: %s)", r->me,
              from, request->pre_vote ? "pre-vote" : "vote", (int)request->term,
              voted_text(reply));
    election_on_reply(r, from, request, reply, now_ms);
    note_changes(&before, r);
}

uint64_t noted_replication_propose(struct raft *r, struct slice command)
{
    const struct raft before = *r;
    unit_call("server %u: replication_propose(%zu byte%s)", r->me, command.size,
              command.size == 1 ? "" : "s");
    uint64_t result = replication_propose(r, command);
    unit_result("%s", unit_number("", result));
    note_changes(&before, r);
    return result;
}

Raft__AppendReply
noted_replication_on_request(struct raft *r, const Raft__AppendRequest *request,
                             int64_t now_ms)
{
    const struct raft before = *r;
    unit_call("server %u: replication_on_request(%s)", r->me,
              append_text(request));
    Raft__AppendReply result = replication_on_request(r, request, now_ms);
    unit_result("%s", appended_text(&result));
    note_changes(&before, r);
    return result;
}

void noted_replication_on_reply(struct raft *r, unsigned from,
                                const Raft__AppendRequest *request,
                                const Raft__AppendReply *reply)
{
    const struct raft before = *r;
    unit_call("server %u: replication_on_reply(from %u, %s: %s)", r->me, from,
              append_text(request), appended_text(reply));
    replication_on_reply(r, from, request, reply);
    note_changes_for(&before, r, from);
}

void noted_snapshot_take(struct raft *r, uint64_t index, struct slice state)
{
    const struct raft before = *r;
    unit_call("server %u: snapshot_take(index %d, %zu bytes)", r->me,
              (int)index, state.size);
    snapshot_take(r, index, state);
    note_changes(&before, r);
}

Raft__SnapshotReply
noted_snapshot_on_request(struct raft *r, const Raft__SnapshotRequest *request,
                          int64_t now_ms)
{
    const struct raft before = *r;
    unit_call("server %u: snapshot_on_request(%s)", r->me, piece_text(request));
    Raft__SnapshotReply result = snapshot_on_request(r, request, now_ms);
    unit_result("%s", installed_text(&result));
    note_changes(&before, r);
    return result;
}

void noted_snapshot_on_reply(struct raft *r, unsigned from,
                             const Raft__SnapshotRequest *request,
                             const Raft__SnapshotReply *reply)
{
    const struct raft before = *r;
    unit_call("server %u: snapshot_on_reply(from %u, %s)", r->me, from,
              installed_text(reply));
    snapshot_on_reply(r, from, request, reply);
    note_changes_for(&before, r, from);
}

bool noted_read_begin(struct raft *r, struct raft_read *read)
{
    unit_call("server %u: read_begin()", r->me);
    return unit_truth(read_begin(r, read));
}

void noted_durable_done(struct raft *r, const struct unsaved *u)
{
    const struct raft before = *r;
    unit_call("server %u: durable_done(an earlier write, up to entry %d)",
              r->me, (int)u->last_index);
    durable_done(r, u);
    note_changes(&before, r);
}

bool noted_durable_load_vote(struct raft *r, uint64_t term, int voted_for)
{
    const struct raft before = *r;
    unit_call("server %u: durable_load_vote(term %d, voted_for %s)", r->me,
              (int)term, shown_server(voted_for));
    bool result = unit_truth(durable_load_vote(r, term, voted_for));
    note_changes(&before, r);
    return result;
}

bool noted_durable_load_entry(struct raft *r, uint64_t index, uint64_t term,
                              struct slice command)
{
    const struct raft before = *r;
    unit_call("server %u: durable_load_entry(index %d, term %d)", r->me,
              (int)index, (int)term);
    bool result = unit_truth(durable_load_entry(r, index, term, command));
    note_changes(&before, r);
    return result;
}

bool noted_durable_load_snapshot(struct raft *r, uint64_t index, uint64_t term,
                                 struct slice state)
{
    const struct raft before = *r;
    unit_call("server %u: durable_load_snapshot(index %d, term %d)", r->me,
              (int)index, (int)term);
    bool result = unit_truth(durable_load_snapshot(r, index, term, state));
    note_changes(&before, r);
    return result;
}
