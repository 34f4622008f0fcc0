// played_follower_moves.c - the answers of played servers (played.h).
#include "grading/harness/check/sequence.h"
#include "lab3-paxos/raft/election.h"
#include "lab3-paxos/raft/tests/played.h"
#include "lab3-paxos/raft/tests/servers.h"
#include "lab3-paxos/raft/tests/writes.h"

enum { CALLS = APPENDS_IN_FLIGHT + 1 }; // to one server, as in senders.c

// What happens to a request. All zero: it succeeds if it can.
struct fate {
    bool loses_request, loses_reply;
    bool has_higher_term; // the receiver has moved on
    bool says_no;         // a voter refuses; a follower has lost its pieces
    unsigned variant;     // chooses among equally correct replies
    unsigned missing;     // entries that a follower lacks when a term begins
};

struct call {
    unsigned number; // orders the unfinished calls; 0: this one is unused
    bool has_arrived;
    struct raft_request request;
    union {
        ProtobufCMessage base;
        Raft__VoteReply vote;
        Raft__AppendReply append;
        Raft__SnapshotReply snapshot;
    } reply; // once it has arrived
};

static struct follower {
    uint64_t term;   // of the real leader that the next fields are about
    uint64_t agreed; // its log equals that leader's up to here, and no further
    uint64_t snapshot_index; // the snapshot of which it has `bytes`
    uint64_t bytes;
    bool has_installed;
    struct call calls[CALLS];
} followers[RAFT_SERVERS_MAX];

static unsigned calls_made;

static void release_call(struct call *c)
{
    if (c->number != 0)
        raft_request_release(&c->request);
    c->number = 0;
}

void played_followers_begin(void)
{
    for (unsigned i = 0; i < tested->servers; i++)
        followers[i].term = 0;
    calls_made = 0;
}

void played_followers_end(void)
{
    for (unsigned i = 0; i < tested->servers; i++)
        for (size_t k = 0; k < CALLS; k++)
            release_call(&followers[i].calls[k]);
}

static struct fate pick_fate(void)
{
    struct fate fate = {.loses_reply = sequence_chance(20)};
    fate.loses_request = !sequence_chance(50) && fate.loses_reply;
    fate.has_higher_term = sequence_chance(10) && !tested_keeps_leading;
    fate.says_no = sequence_chance(20);
    fate.variant = played_pick_rarely(70) % 3;
    fate.missing = played_pick_rarely(60);
    return fate;
}

// --- Answers -----------------------------------------------------------------

// Adopting a pre-vote's term is optional, and a solution may rely on its own
// choice. So the played voters make the same one.
static bool adopts_term_of_pre_vote(void)
{
    struct raft voter;
    raft_init(&voter, &(struct raft_spec){3, 0, TICK_MS, 1}, 0);
    Raft__VoteRequest request = RAFT__VOTE_REQUEST__INIT;
    request.term = 1;
    request.candidate_id = 1;
    request.pre_vote = true;
    (void)election_on_request(&voter, &request, 0);
    bool adopts = voter.current_term == 1;
    raft_release(&voter);
    return adopts;
}

static Raft__VoteReply answer_vote(const Raft__VoteRequest *request,
                                   struct fate fate)
{
    Raft__VoteReply reply = RAFT__VOTE_REPLY__INIT;
    reply.term = request->term + fate.has_higher_term;
    if (fate.has_higher_term)
        return reply;
    reply.vote_granted =
        !fate.says_no &&
        played_may_elect(request->term + (request->pre_vote != 0));
    if (request->pre_vote && fate.variant == 1 && request->term > 0 &&
        !adopts_term_of_pre_vote())
        reply.term--;
    return reply;
}

static Raft__AppendReply answer_append(struct follower *f,
                                       const Raft__AppendRequest *request,
                                       struct fate fate)
{
    Raft__AppendReply reply = RAFT__APPEND_REPLY__INIT;
    reply.term = request->term + fate.has_higher_term;
    if (fate.has_higher_term)
        return reply;
    uint64_t previous = request->prev_log_index;
    if (previous > f->agreed) {
        // Its log may be too short, or its last term may conflict from its
        // start on, or at this entry alone.
        const uint64_t hints[] = {f->agreed + 1, 1, previous};
        reply.retry_index = hints[fate.variant];
        return reply;
    }
    reply.success = true;
    if (f->agreed < previous + request->n_entries)
        f->agreed = previous + request->n_entries;
    return reply;
}

static Raft__SnapshotReply answer_piece(struct follower *f,
                                        const Raft__SnapshotRequest *piece,
                                        struct fate fate)
{
    Raft__SnapshotReply reply = RAFT__SNAPSHOT_REPLY__INIT;
    reply.term = piece->term + fate.has_higher_term;
    if (fate.has_higher_term)
        return reply;
    uint64_t index = piece->last_included_index;
    if (f->snapshot_index != index || fate.says_no)
        f->bytes = 0;
    f->has_installed &= f->snapshot_index == index;
    f->snapshot_index = index;
    // It may have committed these entries, which it had from an earlier leader.
    f->has_installed |= f->agreed >= index && fate.variant == 1;
    if (!f->has_installed && piece->offset == f->bytes) {
        f->bytes += piece->data.len;
        f->has_installed = piece->done;
    }
    if (f->has_installed && f->agreed < index)
        f->agreed = index;
    reply.installed = f->has_installed;
    reply.next_offset = f->has_installed ? 0 : f->bytes;
    return reply;
}

static uint64_t term_of(const struct raft_request *request)
{
    if (request->call == RAFT_REQUEST_VOTE)
        return request->vote.term;
    return request->call == RAFT_APPEND_ENTRIES ? request->append.term
                                                : request->snapshot.term;
}

// A follower that has heard of a later term refuses the requests of this one.
static void meet_leader(struct follower *f, uint64_t term, struct fate *fate)
{
    if (term != tested->current_term) {
        fate->has_higher_term = true;
    } else if (f->term != term) {
        uint64_t inherited = tested->first_of_term - 1;
        f->term = term;
        f->agreed = inherited > fate->missing ? inherited - fate->missing : 0;
        f->snapshot_index = 0;
    }
}

static void arrive(unsigned to, struct call *c, struct fate fate)
{
    struct follower *f = &followers[to];
    const struct raft_request *request = &c->request;
    c->has_arrived = true;
    if (request->call == RAFT_REQUEST_VOTE) {
        c->reply.vote = answer_vote(&request->vote, fate);
        return;
    }
    meet_leader(f, term_of(request), &fate);
    if (request->call == RAFT_APPEND_ENTRIES)
        c->reply.append = answer_append(f, &request->append, fate);
    else
        c->reply.snapshot = answer_piece(f, &request->snapshot, fate);
}

// --- Calls -------------------------------------------------------------------

static struct call *unused_call(unsigned to)
{
    for (size_t k = 0; k < CALLS; k++)
        if (followers[to].calls[k].number == 0)
            return &followers[to].calls[k];
    return NULL;
}

// Leaves out the requests that the functions of later steps would handle.
static bool may_call(unsigned to)
{
    const struct progress *p = &tested->progress[to];
    if (tested->role == RAFT_FOLLOWER || unused_call(to) == NULL)
        return false;
    if (tested->role != RAFT_LEADER)
        return !p->asked;
    return tested_step >= (p->next_index > tested->log.snapshot_index ? 5 : 9);
}

// Returns NULL if the real server has no request for this server.
static struct call *begin_call(unsigned to)
{
    struct call *c = unused_call(to);
    if (now_ms < tested->progress[to].pause_ms)
        now_ms = tested->progress[to].pause_ms;
    // The outcome shows all that matters of a request for a vote.
    bool exists = tested->role == RAFT_LEADER
                      ? noted_raft_next(tested, to, now_ms, &c->request)
                      : raft_next(tested, to, now_ms, &c->request);
    if (!exists)
        return NULL;
    c->number = ++calls_made;
    c->has_arrived = false;
    if (tested_step >= 6)
        writes_flush(tested->me, c->request.after, true);
    played_leaders_watch();
    return c;
}

static void finish_call(unsigned to, struct call *c, struct fate fate)
{
    if (!c->has_arrived && !fate.loses_request)
        arrive(to, c, fate);
    noted_raft_on_reply(tested, to, &c->request,
                        fate.loses_reply ? NULL : &c->reply.base, now_ms);
    release_call(c);
    played_leaders_watch();
}

static bool exchange(unsigned to, struct fate fate)
{
    if (!may_call(to))
        return false;
    struct call *c = begin_call(to);
    if (c != NULL)
        finish_call(to, c, fate);
    return true;
}

void played_accept(unsigned server)
{
    exchange(server, (struct fate){.variant = 0});
}

// --- Moves -------------------------------------------------------------------

// A leader's calls meet more often if most of them go to the same server.
static unsigned pick_receiver(void)
{
    unsigned any = played_pick_server();
    bool is_first = tested->role == RAFT_LEADER && sequence_chance(60);
    return is_first ? played_server(0) : any;
}

bool played_exchange(void)
{
    if (tested->servers == 1)
        return false;
    struct fate fate = pick_fate();
    return exchange(pick_receiver(), fate);
}

// Among many servers, single exchanges would seldom add up to a majority.
bool played_exchange_all(void)
{
    if (tested->servers <= 3)
        return false;
    struct fate fate = pick_fate();
    bool has_called = false;
    for (unsigned n = 0; n < tested->servers - 1; n++)
        has_called |= exchange(played_server(n), fate);
    return has_called;
}

bool played_begin_call(void)
{
    if (tested->servers == 1)
        return false;
    unsigned to = pick_receiver();
    if (!may_call(to))
        return false;
    struct call *c = begin_call(to);
    if (sequence_chance(50) && c != NULL && tested->role == RAFT_LEADER)
        arrive(to, c, pick_fate());
    return true;
}

// Returns the oldest unfinished call to this server or the newest, or NULL.
static struct call *unfinished_call(unsigned to, bool is_newest)
{
    struct call *found = NULL;
    for (size_t k = 0; k < CALLS; k++) {
        struct call *c = &followers[to].calls[k];
        if (c->number != 0 &&
            (found == NULL || (c->number > found->number) == is_newest))
            found = c;
    }
    return found;
}

bool played_finish_call(void)
{
    if (tested->servers == 1)
        return false;
    unsigned first = sequence_pick(tested->servers - 1);
    bool is_newest = sequence_chance(40);
    for (unsigned n = first; n < first + tested->servers - 1; n++) {
        struct call *c = unfinished_call(played_server(n), is_newest);
        if (c != NULL) {
            finish_call(played_server(n), c, pick_fate());
            return true;
        }
    }
    return false;
}

static void shuffle(struct call **calls, unsigned count)
{
    for (unsigned i = 1; i < count; i++) {
        unsigned other = i - sequence_pick(i + 1);
        struct call *moved = calls[i];
        calls[i] = calls[other];
        calls[other] = moved;
    }
}

bool played_reorder_calls(bool (*add_command)(void))
{
    if (tested->servers == 1 || tested->role != RAFT_LEADER ||
        !sequence_chance(90))
        return false;
    unsigned to = played_server(0);
    played_accept(to); // a leader may send more at once after a success
    struct call *calls[CALLS];
    unsigned count = 0;
    for (unsigned left = 2 + sequence_pick(2); left > 0; left--) {
        add_command();
        struct call *c = may_call(to) ? begin_call(to) : NULL;
        if (c != NULL)
            calls[count++] = c;
    }
    shuffle(calls, count);
    for (unsigned i = 0; i < count; i++)
        arrive(to, calls[i], (struct fate){.variant = 0});
    shuffle(calls, count);
    for (unsigned i = 0; i < count; i++)
        finish_call(to, calls[i], (struct fate){.variant = 0});
    played_accept(to);
    return true;
}
