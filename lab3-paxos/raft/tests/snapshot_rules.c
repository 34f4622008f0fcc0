// snapshot_rules.c - the rules of taking, installing and sending snapshots:
// steps 8 and 9.
#include <string.h>

#include "lab3-paxos/raft/tests/rules_shared.h"

static const struct rule_text TAKING = {
    "4.1", "snapshot_take replaces the covered entries, and no others. The "
           "snapshot has the last covered entry's term."};
static const struct rule_text TAKING_REPORT = {
    "4.1", "After taking a snapshot, a server calls durable_snapshot_changed."};
static const struct rule_text NOT_NEWER = {
    "4.1", "If the log's snapshot already covers the entry, snapshot_take does "
           "nothing."};
static const struct rule_text STALE_LEADER = {
    "4.3", "A server refuses the piece of a leader whose term is lower than "
           "its own, and changes nothing."};
static const struct rule_text NOT_NEEDED = {
    "4.3", "A server that has committed every entry that a snapshot covers "
           "replies `installed` at once, and keeps its log."};
static const struct rule_text COLLECTING = {
    "4.3", "A piece is added at its offset, although pieces may be lost, late "
           "or repeated. Pieces of two snapshots are never mixed."};
static const struct rule_text IDENTITY = {
    "4.3", "`incoming` identifies its snapshot by the leader's term and the "
           "last index."};
static const struct rule_text NEXT_OFFSET = {
    "4.3", "The reply's next_offset is the number of bytes that the server has "
           "of this snapshot."};
static const struct rule_text WHOLE = {
    "4.3", "A server installs a snapshot, and replies `installed`, once it has "
           "all of the pieces, and not before."};
static const struct rule_text INSTALLING = {
    "4.3", "An installed snapshot has the leader's bytes and last term. "
           "commit_index rises to its last entry, and the pieces are freed."};
static const struct rule_text LATER_ENTRIES = {
    "4.3", "The log keeps its later entries only if it has the snapshot's last "
           "entry, with the same term."};
static const struct rule_text INSTALLING_REPORT = {
    "4.3", "After installing a snapshot, a server calls durable_log_changed "
           "for the index after it."};
static const struct rule_text PIECE_ENDS = {
    "4.2", "When the call with a piece ends, the leader clears "
           "piece_in_flight."};
static const struct rule_text CONTINUING = {
    "4.2", "Until a snapshot is installed, the leader continues at the reply's "
           "next_offset. Without a reply, the same piece goes out again."};
static const struct rule_text TRANSFER_ENDS = {
    "4.2", "Once a snapshot is installed, the leader releases `snapshot` and "
           "sets it to NULL."};
static const struct rule_text INDEXES = {
    "4.2", "Only an installed snapshot raises match_index to its last entry, "
           "and next_index to the entry after it. Neither index ever falls."};

static void expect_snapshot(const struct rule_text *rule, const struct raft *r,
                            uint64_t index, uint64_t term)
{
    rules_expect_number(rule, "the log's snapshot_index", r->log.snapshot_index,
                        index);
    rules_expect_number(rule, "the snapshot's term",
                        r->log.snapshot->message.term, term);
}

// --- Taking one --------------------------------------------------------------

void rules_after_snapshot_take(const struct raft *r, uint64_t index,
                               struct slice state)
{
    if (rules_step < 8)
        return;
    bool is_reported = r->durable.changes > rules_old->durable.changes;
    if (index <= rules_old->log.snapshot_index) {
        rules_expect_same(&NOT_NEWER, r, PART_ALL);
        rule_expect(&NOT_NEWER, !is_reported, "a change was reported");
        return;
    }
    expect_snapshot(&TAKING, r, index, rules_old_term(index));
    rules_expect_entry(&TAKING, r->log.snapshot, index, rules_old_term(index),
                       state);
    rules_expect_kept(&TAKING, r, index + 1, rules_old_last_index());
    rules_expect_same(&TAKING, r, PART_ALL & ~PART_LOG);
    rule_expect(&TAKING_REPORT, is_reported, "no change was reported");
}

// --- Installing it -----------------------------------------------------------

static bool is_of(const struct incoming *in, const Raft__SnapshotRequest *piece)
{
    return in->leader_term == piece->term &&
           in->index == piece->last_included_index;
}

// The bytes of this piece's snapshot that the server had before the call.
static size_t bytes_before(const Raft__SnapshotRequest *piece)
{
    return is_of(&rules_old->incoming, piece) ? rules_old_pieces().size : 0;
}

// Whether `bytes` are the earlier ones up to the piece, and then the piece.
static bool ends_with(struct slice bytes, const Raft__SnapshotRequest *piece)
{
    size_t offset = (size_t)piece->offset;
    return offset <= bytes_before(piece) &&
           bytes.size == offset + piece->data.len &&
           slice_equal(slice_of(bytes.data, offset),
                       slice_of(rules_old_pieces().data, offset)) &&
           (piece->data.len == 0 ||
            memcmp(bytes.data + offset, piece->data.data, piece->data.len) ==
                0);
}

static void check_installing(const struct raft *r,
                             const Raft__SnapshotRequest *piece)
{
    uint64_t index = piece->last_included_index;
    expect_snapshot(&INSTALLING, r, index, piece->last_included_term);
    struct slice state = entry_command(r->log.snapshot);
    rule_expect(&COLLECTING, ends_with(state, piece),
                "the installed snapshot of %zu bytes is not the %" PRIu64
                " bytes that the leader has sent",
                state.size, piece->offset + piece->data.len);
    if (rules_old_term(index) == piece->last_included_term)
        rules_expect_kept(&LATER_ENTRIES, r, index + 1, rules_old_last_index());
    rules_expect_number(&INSTALLING, "commit_index", r->commit_index, index);
    rules_expect_number(&INSTALLING, "incoming.state.size",
                        r->incoming.state.size, 0);
    rules_expect_log_reported(&INSTALLING_REPORT, r, index + 1);
}

// A server may keep another snapshot's bytes until a first piece replaces them.
// It may ignore a snapshot that its leader has already given up for a newer
// one.
static void check_other_snapshot(const Raft__SnapshotRequest *piece,
                                 uint64_t next_offset)
{
    const struct incoming *was = &rules_old->incoming;
    if (was->leader_term == piece->term &&
        was->index > piece->last_included_index)
        return;
    rule_expect(&IDENTITY, piece->offset > 0,
                "after a first piece, `incoming` still has leader_term "
                "%" PRIu64 " and index %" PRIu64,
                was->leader_term, was->index);
    rules_expect_number(&NEXT_OFFSET, "next_offset", next_offset, 0);
}

// A server may write a repeated piece again, and drop the bytes after it. After
// a gap, it may start over.
static void check_collecting(const struct raft *r,
                             const Raft__SnapshotRequest *piece,
                             uint64_t next_offset)
{
    const struct incoming *in = &r->incoming;
    struct slice bytes = buf_slice(&in->state);
    size_t before = bytes_before(piece);
    bool is_unchanged = slice_equal(bytes, rules_old_pieces()) &&
                        in->leader_term == rules_old->incoming.leader_term &&
                        in->index == rules_old->incoming.index;
    if (is_unchanged && bytes.size > 0 && !is_of(in, piece)) {
        check_other_snapshot(piece, next_offset);
        return;
    }
    bool is_next = piece->offset == before;
    bool is_empty = piece->offset > before && bytes.size == 0;
    rule_expect(&COLLECTING,
                ends_with(bytes, piece) || is_empty ||
                    (is_unchanged && !is_next),
                "incoming.state now has %zu bytes; before the call, the server "
                "had %zu bytes of this snapshot",
                bytes.size, before);
    rule_expect(&IDENTITY, bytes.size == 0 || is_of(in, piece),
                "`incoming` has leader_term %" PRIu64 " and index %" PRIu64,
                in->leader_term, in->index);
    rules_expect_number(&NEXT_OFFSET, "next_offset", next_offset, bytes.size);
}

static void check_needed_piece(const struct raft *r,
                               const Raft__SnapshotRequest *piece,
                               const Raft__SnapshotReply *reply)
{
    bool is_whole = piece->done && piece->offset == bytes_before(piece);
    const struct incoming *was = &rules_old->incoming;
    bool may_ignore = was->state.size > 0 && was->leader_term == piece->term &&
                      was->index > piece->last_included_index;
    rule_expect(&WHOLE,
                reply->installed == is_whole ||
                    (may_ignore && !reply->installed),
                "`installed` is %s; before the call, the server had %zu bytes "
                "of this snapshot",
                unit_bool(reply->installed), bytes_before(piece));
    if (reply->installed) {
        check_installing(r, piece);
    } else {
        rules_expect_same(&WHOLE, r, PART_LOG | PART_COMMIT);
        check_collecting(r, piece, reply->next_offset);
    }
}

void rules_after_piece(const struct raft *r,
                       const Raft__SnapshotRequest *request,
                       const Raft__SnapshotReply *reply, int64_t now_ms)
{
    if (rules_step < 9)
        return;
    if (!rules_expect_following(r, request->term, request->leader_id, now_ms)) {
        rule_expect(&STALE_LEADER, !reply->installed, "`installed` is true");
        rule_expect(
            &STALE_LEADER,
            slice_equal(buf_slice(&r->incoming.state), rules_old_pieces()),
            "incoming.state has changed");
    } else if (request->last_included_index <= rules_old->commit_index) {
        rule_expect(&NOT_NEEDED, reply->installed,
                    "`installed` is false, but commit_index was %" PRIu64,
                    rules_old->commit_index);
        rules_expect_same(&NOT_NEEDED, r, PART_LOG | PART_COMMIT);
    } else {
        check_needed_piece(r, request, reply);
    }
    rules_expect_reply_term(r, reply->term);
}

// --- Sending it --------------------------------------------------------------

static uint64_t higher_of(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

// The request still has a reference to the snapshot, so it is not freed yet.
static void check_end_of_transfer(const struct progress *p, unsigned server)
{
    const struct progress *was = &rules_old->progress[server];
    rule_expect(&TRANSFER_ENDS, p->snapshot == NULL, "`snapshot` is not NULL");
    unsigned drops = rules_old_users(server) - was->snapshot->users;
    rule_expect(&TRANSFER_ENDS, drops == 1,
                "entry_drop was called %u times for the snapshot", drops);
    rules_expect_number(&INDEXES, "match_index", p->match_index,
                        higher_of(was->match_index, was->snapshot_index));
    rules_expect_number(&INDEXES, "next_index", p->next_index,
                        higher_of(was->next_index, was->snapshot_index + 1));
}

void rules_after_piece_reply(const struct raft *r, unsigned from,
                             const Raft__SnapshotReply *reply)
{
    if (rules_step < 9)
        return;
    const struct progress *was = &rules_old->progress[from];
    const struct progress *p = &r->progress[from];
    rule_expect(&PIECE_ENDS, !p->piece_in_flight,
                "piece_in_flight is still true");
    if (reply != NULL && reply->installed) {
        check_end_of_transfer(p, from);
    } else {
        rule_expect(&CONTINUING, p->snapshot == was->snapshot,
                    "`snapshot` has changed, but it is not installed yet");
        rules_expect_number(&CONTINUING, "`offset`", p->offset,
                            reply != NULL ? reply->next_offset : was->offset);
        rules_expect_number(&INDEXES, "match_index", p->match_index,
                            was->match_index);
    }
    rules_expect_commit(r, false);
}
