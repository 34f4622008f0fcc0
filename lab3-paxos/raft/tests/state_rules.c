// state_rules.c - remembers a server's state before a call, and checks the
// rules that hold for many calls: those of terms, and of hearing from a leader.
#include <string.h>

#include "common/runtime/alloc.h"
#include "lab3-paxos/raft/snapshot.h"
#include "lab3-paxos/raft/tests/rules_shared.h"

static const struct rule_text HIGHER_TERM = {
    "1.1", "A server that sees a higher term adopts it, and becomes a follower "
           "with no vote cast and no known leader."};
static const struct rule_text OTHER_TERM = {
    "1.1", "A term that is not higher than the server's own changes nothing."};
static const struct rule_text STEPPING_DOWN = {
    "1.1", "A leader that sees a higher term steps down with become_follower, "
           "which restarts its timer."};
static const struct rule_text REPLY_TERM = {
    "1.1", "A reply carries the term that its sender has after handling the "
           "request."};
static const struct rule_text STALE_LEADER = {
    "1.4", "A server refuses a leader whose term is lower than its own, and "
           "changes nothing."};
static const struct rule_text FOLLOWING = {
    "1.4", "Unless a leader's term is lower than its own, a server follows "
           "that leader, whatever its role was. It calls follow_leader."};
static const struct rule_text VOTE_STAYS = {
    "1.3", "A server keeps its vote for the whole term."};

// --- The state before the call -----------------------------------------------

// Identifies an entry without keeping it. The commands of the tests differ in
// their first bytes.
struct outline {
    uint64_t term; // 0: there is no entry
    size_t size;
    uint64_t first_bytes;
};

int rules_step;

static struct raft old;
const struct raft *const rules_old = &old;

// outlines[0] is the snapshot, and the entries follow it.
static struct outline *outlines;
static size_t outlines_room;
static unsigned old_users[RAFT_SERVERS_MAX];
static struct buf old_pieces = {.max = SNAPSHOT_MAX};

static struct outline outline_of(const struct entry *e)
{
    struct outline outline = {.term = 0};
    if (e == NULL)
        return outline;
    outline.term = e->message.term;
    outline.size = e->message.command.len;
    size_t room = sizeof outline.first_bytes;
    if (outline.size > 0)
        memcpy(&outline.first_bytes, e->message.command.data,
               outline.size < room ? outline.size : room);
    return outline;
}

static void remember_log(const struct raft_log *log)
{
    if (outlines_room <= log->count) {
        outlines_room = 2 * log->count + 1;
        outlines = xrealloc(outlines, outlines_room * sizeof *outlines);
    }
    outlines[0] = outline_of(log->snapshot);
    for (size_t i = 0; i < log->count; i++)
        outlines[1 + i] = outline_of(log->entries[i]);
}

static void remember_transfers(const struct raft *r)
{
    for (unsigned i = 0; i < r->servers; i++) {
        const struct entry *snapshot = r->progress[i].snapshot;
        old_users[i] = snapshot != NULL ? snapshot->users : 0;
    }
}

void rules_check_steps(int last_step)
{
    rules_step = last_step;
}

const struct raft *rules_before(const struct raft *r)
{
    if (rules_step > 0 || unit_is_recording())
        old = *r;
    if (rules_step > 0) {
        remember_log(&r->log);
        rules_watch_reports();
    }
    if (rules_step >= 9)
        remember_transfers(r);
    return &old;
}

const struct raft *rules_before_piece(const struct raft *r)
{
    buf_clear(&old_pieces);
    if (rules_step >= 9 && r->incoming.state.size > 0)
        buf_append(&old_pieces, r->incoming.state.data, r->incoming.state.size);
    return rules_before(r);
}

uint64_t rules_old_last_index(void)
{
    return old.log.snapshot_index + old.log.count;
}

uint64_t rules_old_term(uint64_t index)
{
    if (index < old.log.snapshot_index || index > rules_old_last_index())
        return 0;
    return outlines[index - old.log.snapshot_index].term;
}

unsigned rules_old_users(unsigned server)
{
    return old_users[server];
}

struct slice rules_old_pieces(void)
{
    return buf_slice(&old_pieces);
}

// --- The log -----------------------------------------------------------------

static bool is_as_before(const struct entry *e, uint64_t index)
{
    struct outline now = outline_of(e);
    const struct outline *was = &outlines[index - old.log.snapshot_index];
    return now.term == was->term && now.size == was->size &&
           now.first_bytes == was->first_bytes;
}

void rules_expect_kept(const struct rule_text *rule, const struct raft *r,
                       uint64_t first, uint64_t last)
{
    if (first <= old.log.snapshot_index) {
        rule_expect(rule,
                    r->log.snapshot_index == old.log.snapshot_index &&
                        is_as_before(r->log.snapshot, r->log.snapshot_index),
                    "the log has another snapshot now, up to entry %" PRIu64,
                    r->log.snapshot_index);
        first = old.log.snapshot_index + 1;
    }
    for (uint64_t index = first; index <= last; index++) {
        const struct entry *e = raft_log_at(&r->log, index);
        rule_expect(rule, is_as_before(e, index),
                    "entry %" PRIu64 " of term %" PRIu64 " was %s", index,
                    rules_old_term(index), e != NULL ? "replaced" : "deleted");
    }
}

void rules_expect_last_index(const struct rule_text *rule, const struct raft *r,
                             uint64_t wanted)
{
    uint64_t last = raft_log_last_index(&r->log);
    rule_expect(rule, last == wanted,
                "the log ends at index %" PRIu64 "; expected %" PRIu64, last,
                wanted);
}

void rules_expect_entry(const struct rule_text *rule, const struct entry *e,
                        uint64_t index, uint64_t term, struct slice command)
{
    rule_expect(rule, e != NULL, "the log has no entry %" PRIu64, index);
    rule_expect(rule, e->message.term == term,
                "the log has term %" PRIu64 " at index %" PRIu64
                "; expected term %" PRIu64,
                e->message.term, index, term);
    rule_expect(rule, slice_equal(entry_command(e), command),
                "the log has %s at index %" PRIu64 "; expected %s",
                unit_bytes(entry_command(e)), index,
                unit_wanted_bytes(entry_command(e), command));
}

// --- The other variables -----------------------------------------------------

void rules_expect_number(const struct rule_text *rule, const char *name,
                         uint64_t value, uint64_t wanted)
{
    rule_expect(rule, value == wanted, "%s is %" PRIu64 "; expected %" PRIu64,
                name, value, wanted);
}

static void expect_term(const struct rule_text *rule, const struct raft *r,
                        uint64_t wanted)
{
    rules_expect_number(rule, "current_term", r->current_term, wanted);
}

void rules_expect_vote(const struct rule_text *rule, const struct raft *r,
                       int wanted)
{
    rule_expect(rule, r->voted_for == wanted, "voted_for is %s; expected %s",
                shown_server(r->voted_for), shown_server(wanted));
}

void rules_expect_role(const struct rule_text *rule, const struct raft *r,
                       enum raft_role role, int leader)
{
    rule_expect(rule, r->role == role, "`role` is %s; expected %s",
                shown_role((int)r->role), shown_role((int)role));
    rule_expect(rule, r->leader == leader, "`leader` is %s; expected %s",
                shown_server(r->leader), shown_server(leader));
}

void rules_expect_new_timer(const struct rule_text *rule, const struct raft *r,
                            int64_t now_ms)
{
    rule_expect(rule, r->election_ms >= now_ms + ELECTION_TICKS * r->tick_ms,
                "the election timer was not restarted: election_ms is %" PRId64
                ", at %" PRId64 " ms",
                r->election_ms, now_ms);
}

void rules_expect_same(const struct rule_text *rule, const struct raft *r,
                       unsigned parts)
{
    if (parts & PART_TERM)
        expect_term(rule, r, old.current_term);
    if (parts & PART_VOTE)
        rules_expect_vote(rule, r, old.voted_for);
    if (parts & PART_ROLE)
        rules_expect_role(rule, r, old.role, old.leader);
    if (parts & PART_TIMER)
        rule_expect(rule, r->election_ms == old.election_ms,
                    "the election timer was restarted");
    if (parts & PART_LOG) {
        rules_expect_kept(rule, r, 0, rules_old_last_index());
        rules_expect_last_index(rule, r, rules_old_last_index());
    }
    if (parts & PART_COMMIT)
        rule_expect(rule, r->commit_index == old.commit_index,
                    "commit_index is %" PRIu64 "; expected still %" PRIu64,
                    r->commit_index, old.commit_index);
}

// --- Terms -------------------------------------------------------------------

void rules_expect_adopted(const struct raft *r, uint64_t term, int voted_for,
                          int64_t now_ms)
{
    expect_term(&HIGHER_TERM, r, term);
    rules_expect_vote(&HIGHER_TERM, r, voted_for);
    rules_expect_role(&HIGHER_TERM, r, RAFT_FOLLOWER, NO_SERVER);
    if (old.role == RAFT_LEADER)
        rules_expect_new_timer(&STEPPING_DOWN, r, now_ms);
    rules_expect_vote_reported(r);
    rules_expect_same(&HIGHER_TERM, r, PART_LOG | PART_COMMIT);
}

void rules_after_adopt_term(const struct raft *r, uint64_t term, int64_t now_ms)
{
    if (rules_step < 1)
        return;
    if (term > old.current_term)
        rules_expect_adopted(r, term, NO_SERVER, now_ms);
    else
        rules_expect_same(&OTHER_TERM, r, PART_ALL);
}

void rules_expect_reply_term(const struct raft *r, uint64_t reply_term)
{
    rule_expect(&REPLY_TERM, reply_term == r->current_term,
                "the reply's `term` is %" PRIu64 "; expected %" PRIu64,
                reply_term, r->current_term);
}

// --- Hearing from the leader -------------------------------------------------

bool rules_expect_following(const struct raft *r, uint64_t term,
                            unsigned leader, int64_t now_ms)
{
    if (term < old.current_term) {
        rules_expect_same(&STALE_LEADER, r, PART_ALL);
        return false;
    }
    expect_term(&HIGHER_TERM, r, term);
    if (term > old.current_term)
        rules_expect_vote(&HIGHER_TERM, r, NO_SERVER);
    else
        rules_expect_vote(&VOTE_STAYS, r, old.voted_for);
    rules_expect_vote_reported(r);
    rules_expect_role(&FOLLOWING, r, RAFT_FOLLOWER, (int)leader);
    rules_expect_new_timer(&FOLLOWING, r, now_ms);
    int64_t alive_ms = now_ms + ELECTION_TICKS * r->tick_ms;
    rule_expect(&FOLLOWING, r->leader_ms == alive_ms,
                "leader_ms is %" PRId64 "; expected %" PRId64, r->leader_ms,
                alive_ms);
    return true;
}
