#include "lab3-paxos/raft/tests/noted.h"

#include <inttypes.h>

#include "lab3-paxos/raft/election.h"
#include "lab3-paxos/raft/snapshot.h"
#include "lab3-paxos/raft/tests/rules.h"

// Most generated sequences are not recorded, and must not pay for the texts.
#define NOTE(call) (unit_is_recording() ? (call) : (void)0)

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
    return unit_text("%s for %u, term %" PRIu64 ", last entry %" PRIu64
                     " of term %" PRIu64,
                     m->pre_vote ? "pre-vote" : "vote", m->candidate_id,
                     m->term, m->last_log_index, m->last_log_term);
}

// The terms of a request's entries, if they are few: " (terms 2 3)".
static const char *terms_text(const Raft__AppendRequest *m)
{
    if (m->n_entries == 0 || m->n_entries > 3 || m->entries == NULL)
        return "";
    const char *terms = m->n_entries == 1 ? "term" : "terms";
    for (size_t i = 0; i < m->n_entries; i++)
        terms = unit_text("%s %" PRIu64, terms, m->entries[i]->term);
    return unit_text(" (%s)", terms);
}

static const char *append_text(const Raft__AppendRequest *m)
{
    return unit_text("term %" PRIu64 ", %zu entr%s%s after %" PRIu64
                     " of term %" PRIu64 ", commit %" PRIu64,
                     m->term, m->n_entries, m->n_entries == 1 ? "y" : "ies",
                     terms_text(m), m->prev_log_index, m->prev_log_term,
                     m->leader_commit);
}

static const char *piece_text(const Raft__SnapshotRequest *m)
{
    return unit_text("term %" PRIu64 ", up to entry %" PRIu64
                     " of term %" PRIu64 ", %zu bytes at offset %d%s",
                     m->term, m->last_included_index, m->last_included_term,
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
    return unit_text("%s, term %" PRIu64,
                     m->vote_granted ? "granted" : "refused", m->term);
}

static const char *appended_text(const Raft__AppendReply *m)
{
    if (m->success)
        return unit_text("success, term %" PRIu64, m->term);
    return unit_text("refused, term %" PRIu64 ", retry_index %" PRIu64, m->term,
                     m->retry_index);
}

static const char *installed_text(const Raft__SnapshotReply *m)
{
    if (m->installed)
        return unit_text("installed, term %" PRIu64, m->term);
    return unit_text("not installed, term %" PRIu64 ", next_offset %d", m->term,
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
        return unit_text("%s of term %" PRIu64 ": %s",
                         request->vote.pre_vote ? "pre-vote" : "vote",
                         request->vote.term,
                         reply != NULL ? voted_text(reply) : none);
    if (request->call == RAFT_APPEND_ENTRIES)
        return unit_text("%zu after %" PRIu64 ": %s", request->append.n_entries,
                         request->append.prev_log_index,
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
    note_number("in_flight", before->in_flight, now->in_flight);
    note_number("offset", before->offset, now->offset);
}

// `before` is a shallow copy.
static void note_changes(const struct raft *before, const struct raft *r)
{
    if (!unit_is_recording())
        return;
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
    if (unit_is_recording() && before->role == RAFT_LEADER &&
        r->role == RAFT_LEADER)
        note_progress(&before->progress[peer], &r->progress[peer]);
}

// --- Calls -----------------------------------------------------------------

void noted_raft_tick(struct raft *r, int64_t now_ms)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: election_tick(at %" PRId64 " ms)", r->me,
                   now_ms));
    raft_tick(r, now_ms);
    note_changes(before, r);
    rules_after_tick(r, now_ms);
}

bool noted_raft_next(struct raft *r, unsigned to, int64_t now_ms,
                     struct raft_request *out)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: raft_next%s(to %u)", r->me,
                   r->role == RAFT_LEADER ? "/replication_next" : "", to));
    bool result = unit_truth(raft_next(r, to, now_ms, out));
    if (result && out->call == RAFT_APPEND_ENTRIES)
        NOTE(unit_result("%s", request_text(out)));
    else if (result)
        NOTE(
            unit_result("from %s_next: %s", module_of(out), request_text(out)));
    note_changes_for(before, r, to);
    rules_after_next(r, to, result ? out : NULL, now_ms);
    return result;
}

void noted_raft_on_reply(struct raft *r, unsigned from,
                         const struct raft_request *request,
                         const ProtobufCMessage *reply, int64_t now_ms)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: raft_on_reply/%s_on_reply(from %u, %s)", r->me,
                   module_of(request), from, reply_text(request, reply)));
    raft_on_reply(r, from, request, reply, now_ms);
    note_changes_for(before, r, from);
    rules_after_reply(r, from, request, reply, now_ms);
}

void noted_adopt_term(struct raft *r, uint64_t term, int64_t now_ms)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: adopt_term(%" PRIu64 ")", r->me, term));
    adopt_term(r, term, now_ms);
    note_changes(before, r);
    rules_after_adopt_term(r, term, now_ms);
}

Raft__VoteReply noted_election_on_request(struct raft *r,
                                          const Raft__VoteRequest *request,
                                          int64_t now_ms)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: election_on_request(%s)", r->me,
                   vote_text(request)));
    Raft__VoteReply result = election_on_request(r, request, now_ms);
    NOTE(unit_result("%s", voted_text(&result)));
    note_changes(before, r);
    rules_after_vote_request(r, request, &result, now_ms);
    return result;
}

void noted_election_on_reply(struct raft *r, unsigned from,
                             const Raft__VoteRequest *request,
                             const Raft__VoteReply *reply, int64_t now_ms)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: election_on_reply(from %u, %s of term %" PRIu64
                   ": %s)",
                   r->me, from, request->pre_vote ? "pre-vote" : "vote",
                   request->term, voted_text(reply)));
    election_on_reply(r, from, request, reply, now_ms);
    note_changes(before, r);
    rules_after_vote_reply(r, from, request, reply, now_ms);
}

uint64_t noted_replication_propose(struct raft *r, struct slice command)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: replication_propose(%zu byte%s)", r->me,
                   command.size, command.size == 1 ? "" : "s"));
    uint64_t result = replication_propose(r, command);
    NOTE(unit_result("%s", unit_number("", result)));
    note_changes(before, r);
    rules_after_propose(r, command, result);
    return result;
}

Raft__AppendReply
noted_replication_on_request(struct raft *r, const Raft__AppendRequest *request,
                             int64_t now_ms)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: replication_on_request(%s)", r->me,
                   append_text(request)));
    Raft__AppendReply result = replication_on_request(r, request, now_ms);
    NOTE(unit_result("%s", appended_text(&result)));
    note_changes(before, r);
    rules_after_append_request(r, request, &result, now_ms);
    return result;
}

void noted_replication_on_reply(struct raft *r, unsigned from,
                                const Raft__AppendRequest *request,
                                const Raft__AppendReply *reply)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: replication_on_reply(from %u, %s: %s)", r->me,
                   from, append_text(request),
                   reply != NULL ? appended_text(reply) : "no reply"));
    replication_on_reply(r, from, request, reply);
    note_changes_for(before, r, from);
    rules_after_append_reply(r, from, request, reply);
}

void noted_snapshot_take(struct raft *r, uint64_t index, struct slice state)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: snapshot_take(index %" PRIu64 ", %zu bytes)",
                   r->me, index, state.size));
    snapshot_take(r, index, state);
    note_changes(before, r);
    rules_after_snapshot_take(r, index, state);
}

Raft__SnapshotReply
noted_snapshot_on_request(struct raft *r, const Raft__SnapshotRequest *request,
                          int64_t now_ms)
{
    const struct raft *before = rules_before_piece(r);
    NOTE(unit_call("server %u: snapshot_on_request(%s)", r->me,
                   piece_text(request)));
    Raft__SnapshotReply result = snapshot_on_request(r, request, now_ms);
    NOTE(unit_result("%s", installed_text(&result)));
    note_changes(before, r);
    rules_after_piece(r, request, &result, now_ms);
    return result;
}

void noted_snapshot_on_reply(struct raft *r, unsigned from,
                             const Raft__SnapshotRequest *request,
                             const Raft__SnapshotReply *reply)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: snapshot_on_reply(from %u, %s)", r->me, from,
                   reply != NULL ? installed_text(reply) : "no reply"));
    snapshot_on_reply(r, from, request, reply);
    note_changes_for(before, r, from);
    rules_after_piece_reply(r, from, reply);
}

bool noted_read_begin(struct raft *r, struct raft_read *read)
{
    NOTE(unit_call("server %u: read_begin()", r->me));
    return unit_truth(read_begin(r, read));
}

void noted_durable_done(struct raft *r, const struct unsaved *u)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call(
        "server %u: durable_done(an earlier write, up to entry %" PRIu64 ")",
        r->me, u->last_index));
    durable_done(r, u);
    note_changes(before, r);
    rules_after_write(r);
}

bool noted_durable_load_vote(struct raft *r, uint64_t term, int voted_for)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: durable_load_vote(term %" PRIu64
                   ", voted_for %s)",
                   r->me, term, shown_server(voted_for)));
    bool result = unit_truth(durable_load_vote(r, term, voted_for));
    note_changes(before, r);
    rules_after_load_vote(r, term, voted_for, result);
    return result;
}

bool noted_durable_load_entry(struct raft *r, uint64_t index, uint64_t term,
                              struct slice command)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: durable_load_entry(index %" PRIu64
                   ", term %" PRIu64 ")",
                   r->me, index, term));
    bool result = unit_truth(durable_load_entry(r, index, term, command));
    note_changes(before, r);
    rules_after_load_entry(r, index, term, command, result);
    return result;
}

bool noted_durable_load_snapshot(struct raft *r, uint64_t index, uint64_t term,
                                 struct slice state)
{
    const struct raft *before = rules_before(r);
    NOTE(unit_call("server %u: durable_load_snapshot(index %" PRIu64
                   ", term %" PRIu64 ")",
                   r->me, index, term));
    bool result = unit_truth(durable_load_snapshot(r, index, term, state));
    note_changes(before, r);
    rules_after_load_snapshot(r, index, term, state, result);
    return result;
}
