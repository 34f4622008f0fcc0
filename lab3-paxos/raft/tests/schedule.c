#include "lab3-paxos/raft/tests/schedule.h"

#include <stdlib.h>
#include <string.h>

#include "grading/harness/check/unit.h"
#include "lab3-paxos/raft/election.h"
#include "lab3-paxos/raft/snapshot.h"
#include "lab3-paxos/raft/tests/faulty.h"
#include "lab3-paxos/raft/tests/servers.h"

enum {
    EVENTS = 300,
    SERVERS = 5,
    LARGE_EVERY = 49,             // one in so many runs has large commands
    LARGE = 4,                    // of them
    CALLS = 24,                   // under way in all
    OPEN = APPENDS_IN_FLIGHT + 1, // from one server to another
    WRITES = 4 * EVENTS,          // on one disk
    PIECE = FIGURE3_STATE_BYTES / 2,
};

// Notes cost most of the time, so only the repetition of a failed run has them.
static bool notes_calls;
#define CORE(function, ...)                                                    \
    (notes_calls ? noted_##function(__VA_ARGS__) : function(__VA_ARGS__))

static enum scope scope;
static unsigned schedule;   // its number
static unsigned count;      // of servers
static unsigned active;     // the server that most events are about
static unsigned large_left; // large commands that this run may still have
static uint32_t reached;    // the servers that it calls

// What this run has much or little of, per mille.
static struct {
    unsigned turns, crashes, commands, snapshots, late_steps; // of the events
    unsigned delays, losses, splits;                          // of messages
    unsigned vote_crashes;      // of the votes: the voter crashes next
    unsigned timeouts, leading; // of a server's turns: see `act`
} odds;

static unsigned below(unsigned n)
{
    return (unsigned)random_below(&chance, n);
}

static struct raft *raft_of(unsigned i)
{
    return &servers[i].raft;
}

// --- Disks -----------------------------------------------------------------

// As in storage.c: all writes since the last snapshot, in order.
static struct journal {
    struct write writes[WRITES];
    size_t count;
    bool is_writing; // writes[count] has begun
} journals[SERVERS];

static void clear_journal(struct journal *j)
{
    while (j->count > 0)
        write_release(&j->writes[--j->count]);
}

// Begins a write, or completes it. Returns false if neither is possible.
static bool step_disk(unsigned i)
{
    struct journal *j = &journals[i];
    if (!j->is_writing) {
        j->is_writing = durable_has_next(raft_of(i)) && j->count < WRITES;
        if (j->is_writing)
            j->writes[j->count] = write_begin(i);
        return j->is_writing;
    }
    struct write w = j->writes[j->count];
    if (w.unsaved.snapshot_index != 0)
        clear_journal(j);
    j->writes[j->count++] = w;
    write_put(i, &w, UINT64_MAX);
    j->is_writing = false;
    CORE(durable_done, raft_of(i), &w.unsaved);
    figure3_check(i);
    return true;
}

static bool save_up_to(unsigned i, uint64_t change)
{
    while (raft_of(i)->durable.saved < change) // ends: at WRITES, if not before
        if (!step_disk(i))
            return false;
    return true;
}

static bool load_write(struct raft *r, const struct write *w)
{
    const struct unsaved *u = &w->unsaved;
    const struct entry *snapshot = w->log.snapshot;
    if (u->vote_changed || snapshot != NULL) {
        if (!durable_load_vote(r, u->current_term, u->voted_for))
            return false;
        durable_load_new_disk(r, u->new_disk);
    }
    if (snapshot != NULL &&
        !durable_load_snapshot(r, u->snapshot_index, snapshot->message.term,
                               entry_command(snapshot)))
        return false;
    for (uint64_t k = u->first_index; k <= u->last_index; k++) {
        const struct entry *e = raft_log_at(&w->log, k);
        if (!durable_load_entry(r, k, e->message.term, entry_command(e)))
            return false;
    }
    return true;
}

// --- Calls -----------------------------------------------------------------

static struct call {
    enum { UNUSED, MADE, SENT, HANDLED, ANSWERED } stage;
    bool is_open; // the caller waits
    unsigned from, to;
    struct raft_request request;
    size_t entries; // of the request, before it was split
    union {
        ProtobufCMessage base;
        Raft__VoteReply vote;
        Raft__AppendReply append;
        Raft__SnapshotReply snapshot;
    } reply;
    uint64_t reply_after; // D1
} calls[CALLS];

static void close_call(struct call *c, const ProtobufCMessage *reply)
{
    if (!c->is_open)
        return;
    c->is_open = false;
    if (scope == SCOPE_ELECTIONS && c->request.call == RAFT_APPEND_ENTRIES)
        return; // it is not the request that part R2's code has made
    CORE(raft_on_reply, raft_of(c->from), c->to, &c->request, reply, now_ms);
    figure3_check(c->from);
}

static void end_call(struct call *c, const ProtobufCMessage *reply)
{
    if (c->stage == UNUSED)
        return;
    close_call(c, reply);
    if (c->request.call == RAFT_APPEND_ENTRIES)
        c->request.append.n_entries = c->entries;
    raft_request_release(&c->request);
    c->stage = UNUSED;
}

// --- Crashes ---------------------------------------------------------------

static void lose_memory(unsigned i)
{
    struct journal *j = &journals[i];
    if (j->is_writing)
        write_release(&j->writes[j->count]);
    j->is_writing = false;
    for (struct call *c = calls; c < calls + CALLS; c++) {
        c->is_open = c->is_open && c->from != i;
        if ((c->from == i && c->stage != SENT) ||
            (c->to == i && c->stage == HANDLED))
            end_call(c, NULL);
    }
}

// A server that refuses its own disk stays down.
static void crash_and_restart(unsigned i)
{
    lose_memory(i);
    server_crash(i);
    figure3_forget(i);
    for (size_t k = 0; k < journals[i].count; k++)
        if (!load_write(raft_of(i), &journals[i].writes[k]))
            return;
    servers[i].is_up = true;
    if (notes_calls)
        unit_effect("restarts in term %d, voted_for %s, last index %d",
                    (int)raft_of(i)->current_term,
                    shown_server(raft_of(i)->voted_for),
                    (int)raft_log_last_index(&raft_of(i)->log));
    figure3_check(i);
}

// --- The way of a call -----------------------------------------------------

// As if entries and snapshots were large.
static void split(struct call *c)
{
    struct raft_request *q = &c->request;
    bool splits = happens(odds.splits);
    if (q->call == RAFT_APPEND_ENTRIES) {
        c->entries = q->append.n_entries;
        if (splits && c->entries > 1)
            q->append.n_entries = 1;
        if (scope == SCOPE_ELECTIONS) // a bare heartbeat
            q->append.n_entries = q->append.prev_log_index =
                q->append.prev_log_term = q->append.leader_commit = 0;
    } else if (q->call == RAFT_INSTALL_SNAPSHOT && odds.splits > 0 &&
               q->snapshot.data.len > PIECE) {
        q->snapshot.data.len = PIECE;
        q->snapshot.done = false;
    }
}

static void handle(struct call *c)
{
    struct raft *r = raft_of(c->to);
    const struct raft_request *q = &c->request;
    if (q->call == RAFT_REQUEST_VOTE)
        c->reply.vote = CORE(election_on_request, r, &q->vote, now_ms);
    else if (q->call == RAFT_APPEND_ENTRIES)
        c->reply.append = CORE(replication_on_request, r, &q->append, now_ms);
    else
        c->reply.snapshot = CORE(snapshot_on_request, r, &q->snapshot, now_ms);
    c->reply_after = change_before_reply(r, q);
    figure3_check(c->to);
}

static bool is_vote(const struct call *c)
{
    return c->request.call == RAFT_REQUEST_VOTE && !c->request.vote.pre_vote &&
           c->reply.vote.vote_granted;
}

static void step_call(struct call *c)
{
    if (c->stage == MADE && save_up_to(c->from, c->request.after)) { // D2
        c->stage = SENT;
    } else if (c->stage == SENT && servers[c->to].is_up) {
        handle(c);
        c->stage = HANDLED;
    } else if (c->stage == HANDLED && save_up_to(c->to, c->reply_after)) {
        c->stage = ANSWERED;
        if (is_vote(c) && happens(odds.vote_crashes))
            crash_and_restart(c->to);
    } else {
        end_call(c, c->stage == ANSWERED ? &c->reply.base : NULL);
    }
}

// Takes a call to its end, unless it is delayed on the way.
static void advance(struct call *c)
{
    do {
        step_call(c);
        if (happens(odds.losses))
            end_call(c, NULL);
    } while (c->stage != UNUSED && !happens(odds.delays));
    if (c->stage == SENT && happens(500))
        close_call(c, NULL); // a timeout; the request may still arrive
}

static void call(unsigned from, unsigned to)
{
    struct call *c = &calls[below(CALLS)]; // is lost if all are in use
    unsigned open = 0;
    for (struct call *other = calls; other < calls + CALLS; other++) {
        if (other->is_open && other->from == from && other->to == to &&
            ++open == OPEN)
            end_call(other, NULL);
        if (other->stage == UNUSED)
            c = other;
    }
    end_call(c, NULL);
    if (!raft_next(raft_of(from), to, now_ms, &c->request))
        return;
    c->stage = MADE;
    c->is_open = true;
    c->from = from;
    c->to = to;
    split(c);
    advance(c);
}

// --- Events ----------------------------------------------------------------

// The other servers do not notice the time, as if they were paused.
static void time_out(unsigned i)
{
    pass(2 * ELECTION_TICKS + 1);
    CORE(raft_tick, raft_of(i), now_ms);
    figure3_check(i);
}

// Most often the server reaches a bare majority.
static void give_turn(unsigned i)
{
    unsigned wanted = happens(700) ? count / 2 : 1 + below(count - 1);
    active = i;
    reached = 0;
    while ((unsigned)__builtin_popcount(reached) < wanted) // ends: by chance
        reached |= server_bit(below(count)) & ~server_bit(i);
}

// No request has room for two large commands.
static void submit_command(unsigned i)
{
    static uint64_t command[APPEND_BYTES / 2 / sizeof(uint64_t) + 1];
    command[0] = random_next(&chance);
    bool is_large = large_left > 0 && raft_of(i)->role == RAFT_LEADER &&
                    command[0] % 4 != 0;
    large_left -= is_large;
    CORE(replication_propose, raft_of(i),
         slice_of(command, is_large ? sizeof command : sizeof command[0]));
    figure3_check(i);
}

static void act(unsigned i)
{
    struct raft *r = raft_of(i);
    if (r->role == RAFT_FOLLOWER || happens(odds.timeouts))
        time_out(i);
    if (happens(odds.commands))
        submit_command(i);
    if (happens(500))
        step_disk(i);
    pass(1);
    if (r->role == RAFT_LEADER && !happens(odds.leading))
        return;
    for (unsigned to = 0; to < count; to++)
        if ((reached & server_bit(to)) != 0 && happens(800))
            call(i, to);
    if (scope >= SCOPE_LOGS)
        figure3_read(i, happens(200));
}

static void draw_event(void)
{
    unsigned i = below(count);
    if (!servers[i].is_up)
        return;
    if (happens(odds.turns))
        give_turn(i);
    if (happens(odds.snapshots))
        figure3_take_snapshot(i, FIGURE3_STATE_BYTES);
    for (struct call *c = calls; c < calls + CALLS; c++)
        if (c->stage != UNUSED && happens(odds.late_steps))
            advance(c);
    if (happens(odds.crashes))
        crash_and_restart(i);
    else if (servers[active].is_up)
        act(active);
}

// --- A run -----------------------------------------------------------------

static unsigned one_of(unsigned little, unsigned some, unsigned much)
{
    const unsigned all[] = {little, some, much};
    return all[below(3)];
}

static void draw_odds(void)
{
    odds.turns = one_of(100, 250, 600);
    odds.crashes = one_of(0, 40, 250);
    odds.commands = one_of(50, 300, 700);
    odds.snapshots = scope == SCOPE_SNAPSHOTS ? one_of(0, 50, 400) : 0;
    odds.late_steps = one_of(20, 100, 300);
    odds.delays = one_of(10, 80, 250);
    odds.losses = one_of(0, 20, 100);
    odds.splits = one_of(0, 300, 1000);
    odds.vote_crashes = one_of(0, 0, 700);
    odds.timeouts = one_of(30, 100, 300);
    odds.leading = 1000;
    if (happens(300)) { // only elections, of which many overlap
        odds.leading = odds.commands = 0;
        odds.turns = 900;
        odds.delays = 400;
        odds.vote_crashes = one_of(0, 700, 1000);
    }
    if (scope < SCOPE_CRASHES)
        odds.crashes = odds.vote_crashes = 0;
    if (scope < SCOPE_LOGS)
        odds.commands = 0;
}

// Logs as two earlier leaders may have left them. The first servers, a bare
// majority, have the committed entries.
static void draw_logs(void)
{
    static const char *const behind[] = {"1 2", "1 2 2", "1 1 1", "1 1 1 1 1"};
    for (unsigned i = 0; i < count; i++) {
        raft_of(i)->current_term = 2;
        load(i, i <= count / 2 ? "1 2 2" : behind[below(4)]);
    }
    figure3_commit_log(0);
}

// The leader of term 2 commits one more entry, if its majority still follows
// it. Another server may have won its pre-vote already.
static void commit_in_the_old_term(void)
{
    for (unsigned i = 0; i <= count / 2; i++)
        if (raft_of(i)->current_term != 2)
            return;
    for (unsigned i = 0; i <= count / 2; i++)
        load(i, "2");
    figure3_commit_log(0);
}

static void repeat_with_notes(void)
{
    notes_calls = true;
    schedule_run(scope, schedule);
}

void schedule_run(enum scope of_run, unsigned number)
{
    static const unsigned counts[] = {3, 3, 3, 4, SERVERS, SERVERS};
    scope = of_run;
    schedule = number;
    count = counts[number % (sizeof counts / sizeof counts[0])];
    random_init(&chance, number);
    for (struct call *c = calls; c < calls + CALLS; c++) {
        c->stage = UNUSED;
        c->is_open = false;
    }
    for (unsigned i = 0; i < count; i++) {
        journals[i].count = 0;
        journals[i].is_writing = false;
    }
    servers_begin(count, number);
    if (!notes_calls)
        unit_scenario_mute();
    figure3_begin(scope, notes_calls ? NULL : repeat_with_notes);
    draw_odds();
    large_left = scope == SCOPE_LOGS && number % LARGE_EVERY == 0 ? LARGE : 0;
    bool has_logs = scope == SCOPE_ELECTIONS && happens(300);
    if (has_logs)
        draw_logs();
    give_turn(has_logs ? count - 1 : 0);
    for (int event = 0; event < EVENTS; event++) {
        draw_event();
        if (has_logs && happens(300))
            commit_in_the_old_term();
    }
    for (struct call *c = calls; c < calls + CALLS; c++)
        end_call(c, NULL);
    for (unsigned i = 0; i < count; i++) {
        lose_memory(i);
        clear_journal(&journals[i]);
    }
    servers_end();
}
