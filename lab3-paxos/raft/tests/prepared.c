// prepared.c - picks the state in which a sequence of played.h begins, so that
// few calls lead to each situation. The scenario's title describes that state.
#include <inttypes.h>

#include "grading/harness/check/sequence.h"
#include "lab3-paxos/raft/snapshot.h"
#include "lab3-paxos/raft/tests/played.h"
#include "lab3-paxos/raft/tests/rules.h"
#include "lab3-paxos/raft/tests/servers.h"
#include "lab3-paxos/raft/tests/writes.h"

enum { STATE_VARIANTS = 251 };

// Terms, indexes and times that begin here will soon not fit into an int, or
// into an unsigned int. In most sequences it is 0.
static uint64_t large_number;

enum start {
    START_FOLLOWER,  // has not voted, and knows no leader
    START_FOLLOWING, // has heard from the leader of its last entry
    START_VOTER,     // has voted for another server
    START_LEADER,
    START_PRE_CANDIDATE,
    START_CANDIDATE,
    STARTS,
};

struct raft *tested;
int tested_step;
bool tested_keeps_leading;

// --- What the moves share ----------------------------------------------------

unsigned played_pick_rarely(unsigned percent)
{
    bool happens = sequence_chance(percent);
    unsigned number = sequence_chance(50) ? 2 : 1;
    number += sequence_chance(50) ? 2 : 0;
    return happens ? number : 0;
}

unsigned played_server(unsigned n)
{
    return (tested->me + 1 + n % (tested->servers - 1)) % tested->servers;
}

unsigned played_pick_server(void)
{
    unsigned others = tested->servers - 1;
    return played_server(sequence_pick(others));
}

struct slice played_command(uint64_t index, uint64_t term)
{
    static unsigned char bytes[3];
    bytes[0] = (unsigned char)('a' + (index - 1) % 26);
    bytes[2] = (unsigned char)term;
    return slice_of(bytes, sizeof bytes);
}

struct slice played_state(uint64_t number, size_t size)
{
    static unsigned char bytes[3 * SNAPSHOT_PIECE + STATE_VARIANTS];
    if (bytes[1] == 0) // the first call
        for (size_t i = 0; i < sizeof bytes; i++)
            bytes[i] = (unsigned char)(i % STATE_VARIANTS);
    return slice_of(bytes + number % STATE_VARIANTS, size);
}

size_t played_pick_state_size(void)
{
    static const size_t sizes[] = {
        5, SNAPSHOT_PIECE + 5, 2 * SNAPSHOT_PIECE + 5, 2UL * SNAPSHOT_PIECE, 0};
    unsigned kind = played_pick_rarely(60);
    return tested_step >= 9 || sizes[kind] == 0 ? sizes[kind] : sizes[0];
}

// --- The log -----------------------------------------------------------------

static void append_to(struct raft_log *history, uint64_t term)
{
    uint64_t index = raft_log_last_index(history) + 1;
    struct entry *e = entry_new(term, played_command(index, term));
    raft_log_append(history, e);
    raft_log_append(&tested->log, entry_hold(e));
}

// With large indexes, both logs begin with a snapshot.
static void pick_entries(struct raft_log *history)
{
    static const char *const logs[] = {"112", "", "1222"}; // the terms
    if (large_number > 0 && tested_step >= 8) {
        struct entry *snapshot = entry_new(1, played_state(0, 5));
        raft_log_replace(history, large_number, snapshot);
        raft_log_replace(&tested->log, large_number, entry_hold(snapshot));
    }
    for (const char *term = logs[sequence_pick(sizeof logs / sizeof *logs)];
         *term != '\0'; term++)
        append_to(history, large_number + (uint64_t)(*term - '0'));
}

static void pick_log(void)
{
    struct raft_log *log = &tested->log;
    struct raft_log history;
    raft_log_init(&history);
    bool has_snapshots = tested_step >= 8;
    pick_entries(&history);
    tested->current_term = raft_log_last_term(log);
    uint64_t index = log->snapshot_index;
    unsigned from_end = played_pick_rarely(has_snapshots ? 90 : 50);
    if (tested_step >= 3 && from_end > 0 && from_end <= log->count)
        index = raft_log_last_index(log) + 1 - from_end;
    tested->commit_index = index;
    size_t size = played_pick_state_size();
    if (sequence_chance(60) && has_snapshots && index > log->snapshot_index)
        raft_log_replace(
            log, index,
            entry_new(raft_log_term(log, index), played_state(0, size)));
    played_leaders_begin(&history);
}

// --- The role ----------------------------------------------------------------

static enum start pick_start(void)
{
    enum start start = sequence_pick(STARTS);
    if (tested_step >= 4 && sequence_chance(tested_step <= 5 ? 80 : 35))
        return START_LEADER;
    bool has_leader = tested->servers >= 3 && tested->current_term > 0;
    if (start == START_FOLLOWING && !has_leader)
        return START_FOLLOWER;
    return tested->servers == 1 && start != START_LEADER ? START_FOLLOWER
                                                         : start;
}

// From step 2 on, the server's own code makes it a candidate, since only that
// code knows how it keeps `votes`.
static void set_role(enum start start)
{
    bool stands = start == START_CANDIDATE && tested_step == 1;
    if (start == START_LEADER || stands) {
        tested->current_term++;
        tested->voted_for = (int)tested->me;
        tested->role = RAFT_CANDIDATE;
    }
    if (start == START_LEADER)
        replication_begin(tested, now_ms);
    if (start == START_PRE_CANDIDATE && tested_step == 1)
        tested->role = RAFT_PRE_CANDIDATE;
    if (start == START_FOLLOWING)
        follow_leader(tested, played_server(0), now_ms);
    if ((sequence_chance(50) && start == START_FOLLOWER) ||
        start == START_VOTER)
        tested->current_term++;
    if (start == START_VOTER)
        tested->voted_for = (int)played_server(0);
}

// A follower has refused the new leader's first request, and needs all entries.
static void pick_follower_behind(void)
{
    if (tested->servers > 1 && sequence_chance(70))
        tested->progress[played_server(0)].next_index = 1;
}

static void stand_for_election(enum start start)
{
    now_ms = tested->election_ms;
    noted_raft_tick(tested, now_ms);
    for (unsigned n = 0; n < tested->servers - 1 && start == START_CANDIDATE &&
                         tested->role == RAFT_PRE_CANDIDATE;
         n++)
        played_accept(played_server(n));
}

// --- The title ---------------------------------------------------------------

static const char *log_title(const struct raft_log *log)
{
    const char *text = "";
    if (log->snapshot != NULL)
        text =
            unit_text(", a snapshot up to entry %" PRIu64 " of term %" PRIu64,
                      log->snapshot_index, log->snapshot->message.term);
    text = unit_text("%s, %s", text,
                     log->count > 0 ? "entries of terms" : "no entries");
    for (size_t i = 0; i < log->count; i++)
        text = unit_text("%s %" PRIu64, text, log->entries[i]->message.term);
    return text;
}

static void set_title(void)
{
    const struct raft *r = tested;
    const char *state = log_title(&r->log);
    if (r->commit_index > 0)
        state = unit_text("%s, commit_index %" PRIu64, state, r->commit_index);
    if (r->role == RAFT_FOLLOWER && r->voted_for != NO_SERVER)
        state = unit_text(", voted_for %d%s", r->voted_for, state);
    if (r->role == RAFT_FOLLOWER && r->leader != NO_SERVER)
        state = unit_text(", leader %d%s", r->leader, state);
    if (r->role == RAFT_LEADER && r->servers > 1 &&
        r->progress[played_server(0)].next_index < r->first_of_term)
        state =
            unit_text("%s, progress[%u].next_index 1", state, played_server(0));
    unit_scenario("server %u of %u starts as %s: term %" PRIu64 "%s", r->me,
                  r->servers, shown_role((int)r->role), r->current_term, state);
}

// --- A sequence --------------------------------------------------------------

static void pick_cluster(void)
{
    static const unsigned counts[] = {3, 5, 4, 2, 1};
    unsigned count = counts[played_pick_rarely(45)];
    if (sequence_chance(60) && count <= 2)
        count = count == 2 ? RAFT_SERVERS_MAX : 5;
    servers_begin(count, 1);
    unsigned me = sequence_chance(50) ? count - 1 : 0;
    tested = &servers[me].raft;
    uint64_t limit = UINT64_C(1) << (sequence_chance(50) ? 32 : 31);
    large_number = sequence_chance(15) ? limit - 3 : 0;
    if (large_number > 0)
        now_ms = (int64_t)large_number - TIMEOUT_MS;
    reset_election_timer(tested, now_ms);
}

void prepared_begin(int step)
{
    tested_step = step;
    rules_check_steps(step);
    pick_cluster();
    pick_log();
    played_followers_begin();
    enum start start = pick_start();
    set_role(start);
    tested_keeps_leading =
        sequence_chance(60) && step >= 4 && start == START_LEADER;
    if (step >= 9 && start == START_LEADER)
        pick_follower_behind();
    writes_preset(tested->me);
    played_leaders_watch();
    if (unit_is_recording())
        set_title();
    if (step >= 2 && start >= START_PRE_CANDIDATE)
        stand_for_election(start);
    // Half of the shortest timeout is left, so a restart of the timer shows.
    pass(ELECTION_TICKS / 2);
    tested->election_ms = now_ms + TIMEOUT_MS / 2;
}

void prepared_end(void)
{
    played_followers_end();
    played_leaders_end();
    writes_clear(tested->me);
    servers_end();
}
