// safety_moves.c - the moves of safety_moves.h.
//
// A move picks a server, and takes the next one in the circle if that one has
// the wrong role. So it keeps a meaning when earlier moves are removed.
#include "lab3-paxos/raft/tests/safety_moves.h"

#include "lab3-paxos/raft/tests/network.h"
#include "lab3-paxos/raft/tests/servers.h"
#include "lab3-paxos/raft/tests/writes.h"

enum {
    EXCHANGES = 4, // of one move with one server, at most
};

static unsigned count; // of servers
static int last_step;
static size_t state_bytes;  // of each snapshot in this run
static bool has_old_leader; // see begin_with_logs
static uint32_t commands;   // so far
static unsigned runs;

static struct raft *raft_of(unsigned i)
{
    return &servers[i].raft;
}

static unsigned other_than(unsigned i, unsigned n)
{
    return (i + 1 + n % (count - 1)) % count;
}

// `roles` is a set of bits. Returns false if no running server has such a role.
static bool pick_server(unsigned roles, unsigned *out)
{
    unsigned first = sequence_pick(count);
    for (unsigned n = first; n < first + count; n++) {
        *out = n % count;
        if (servers[*out].is_up && (roles & 1U << raft_of(*out)->role))
            return true;
    }
    return false;
}

enum {
    LEADERS = 1 << RAFT_LEADER,
    CALLERS = LEADERS | 1 << RAFT_PRE_CANDIDATE | 1 << RAFT_CANDIDATE,
    ANY_ROLE = CALLERS | 1 << RAFT_FOLLOWER,
};

// Most often, a server reaches a bare majority.
static unsigned pick_reach(void)
{
    return sequence_chance(30) ? 1 + sequence_pick(count - 1) : count / 2;
}

static enum call_stage pick_stage(unsigned percent_delayed)
{
    static const enum call_stage delayed[] = {CALL_ANSWERED, CALL_SENT,
                                              CALL_ANSWERED, CALL_HANDLED};
    if (!sequence_chance(percent_delayed))
        return CALL_ENDED;
    return delayed[sequence_pick(sizeof delayed / sizeof *delayed)];
}

static void save_all(unsigned i)
{
    if (last_step < STEP_LOGS)
        return;
    writes_flush(i, raft_of(i)->durable.changes, false);
    safety_check(i);
}

// --- Elections ---------------------------------------------------------------

// The other servers do not notice the time, as if they were paused.
static void time_out(unsigned i)
{
    pass(2 * ELECTION_TICKS + 1);
    noted_raft_tick(raft_of(i), now_ms);
    safety_check(i);
}

static bool time_out_any(void)
{
    unsigned i;
    if (!pick_server(ANY_ROLE, &i))
        return false;
    time_out(i);
    return true;
}

// A range among the other servers, as other_than counts them.
struct receivers {
    unsigned first, count;
};

static void ask(unsigned i, enum raft_role role, struct receivers voters,
                enum call_stage stage)
{
    for (unsigned n = 0; n < voters.count && raft_of(i)->role == role; n++)
        network_call(i, other_than(i, voters.first + n), stage);
}

// A server that has missed a term learns of it first, and then tries again.
static void hold_pre_vote(unsigned i, struct receivers voters)
{
    if (raft_of(i)->role == RAFT_LEADER) {
        pass(HEARTBEAT_TICKS);
        network_call(i, other_than(i, voters.first), CALL_ENDED);
    }
    for (int attempt = 0; attempt < 2; attempt++) {
        if (raft_of(i)->role == RAFT_LEADER)
            return;
        time_out(i);
        ask(i, RAFT_PRE_CANDIDATE, voters, CALL_ENDED);
        if (raft_of(i)->role != RAFT_FOLLOWER)
            return;
    }
}

static struct receivers pick_receivers(void)
{
    unsigned first = sequence_pick(count - 1);
    return (struct receivers){first, pick_reach()};
}

static bool become_candidate(void)
{
    unsigned i;
    if (!pick_server(ANY_ROLE, &i))
        return false;
    hold_pre_vote(i, pick_receivers());
    return true;
}

// Two servers win their pre-votes. A third may learn their term without voting.
static bool become_rivals(void)
{
    unsigned i;
    if (!pick_server(ANY_ROLE, &i))
        return false;
    unsigned rival = other_than(i, count - 2);
    unsigned voter = other_than(i, 0);
    if (!servers[rival].is_up || !servers[voter].is_up)
        return false;
    hold_pre_vote(i, (struct receivers){0, count / 2});
    hold_pre_vote(rival, (struct receivers){1, count / 2});
    if (sequence_chance(40)) {
        time_out(voter);
        network_call(voter, i, CALL_ENDED);
        save_all(voter);
    }
    return true;
}

static bool ask_for_votes(void)
{
    unsigned i;
    if (!pick_server(CALLERS & ~LEADERS, &i))
        return false;
    struct receivers voters = pick_receivers();
    pass(1); // after a failed call, a server pauses
    ask(i, raft_of(i)->role, voters, pick_stage(40));
    unsigned voter = other_than(i, voters.first);
    if (sequence_chance(30) && last_step >= STEP_CRASHES &&
        servers[voter].is_up)
        network_restart(voter, 0);
    return true;
}

static bool run_for_leader(void)
{
    unsigned i;
    if (!pick_server(ANY_ROLE, &i))
        return false;
    struct receivers voters = pick_receivers();
    hold_pre_vote(i, voters);
    ask(i, RAFT_CANDIDATE, voters, pick_stage(10));
    return true;
}

// --- Calls -------------------------------------------------------------------

// If no request is due, the caller waits for its next heartbeat.
static bool call_soon(unsigned from, unsigned to, enum call_stage stage)
{
    if (network_call(from, to, stage))
        return true;
    int64_t was_ms = now_ms;
    pass(HEARTBEAT_TICKS);
    if (network_call(from, to, stage))
        return true;
    now_ms = was_ms;
    return false;
}

static bool call_once(void)
{
    unsigned i;
    if (!pick_server(CALLERS, &i))
        return false;
    unsigned to = other_than(i, sequence_pick(count - 1));
    return call_soon(i, to, pick_stage(60));
}

static void replicate_to(unsigned i, struct receivers followers, unsigned calls)
{
    enum call_stage stage = sequence_chance(25) ? CALL_REPEATED : CALL_ENDED;
    for (unsigned n = 0; n < followers.count; n++) {
        unsigned to = other_than(i, followers.first + n);
        bool has_called = call_soon(i, to, stage);
        for (unsigned k = 1; k < calls && has_called; k++)
            has_called = network_call(i, to, stage);
    }
}

static bool replicate(void)
{
    unsigned i;
    if (!pick_server(LEADERS, &i))
        return false;
    struct receivers followers = pick_receivers();
    if (sequence_chance(80))
        save_all(i);
    replicate_to(i, followers,
                 last_step >= STEP_LOGS ? 1 + sequence_pick(EXCHANGES) : 1);
    return true;
}

static bool continue_call(void)
{
    unsigned first = sequence_pick(count * count);
    bool is_newest = sequence_chance(40);
    enum call_event event = CALL_COMPLETES;
    if (sequence_chance(40))
        event = sequence_pick(CALL_IS_LATE + 1);
    for (unsigned n = first; n < first + count * count; n++)
        if (network_continue(n / count % count, n % count, is_newest, event))
            return true;
    return false;
}

// --- Clients -----------------------------------------------------------------

static void propose_at(unsigned i)
{
    commands++;
    noted_replication_propose(raft_of(i), slice_of(&commands, sizeof commands));
}

static bool submit_command(void)
{
    unsigned i;
    if (!pick_server(sequence_chance(10) ? ANY_ROLE : LEADERS, &i))
        return false;
    propose_at(i);
    safety_check(i);
    return true;
}

// These fill a request, so a later leader sends them without its own no-op.
// Long logs cost time, so a log gets them once.
static bool submit_many_commands(void)
{
    unsigned i;
    if (!pick_server(LEADERS, &i) ||
        raft_log_last_index(&raft_of(i)->log) >= APPEND_ENTRIES)
        return false;
    unit_calls_begin("%d times: server %u: replication_propose(%zu bytes)",
                     APPEND_ENTRIES, i, sizeof commands);
    for (int n = 0; n < APPEND_ENTRIES; n++)
        propose_at(i);
    unit_calls_end();
    safety_check(i);
    return true;
}

static bool begin_read(void)
{
    unsigned i;
    if (!pick_server(LEADERS, &i) || !safety_begin_read(i))
        return false;
    if (sequence_chance(60))
        replicate_to(i, pick_receivers(), 1);
    return true;
}

// --- Disks -------------------------------------------------------------------

static bool write_to_disk(void)
{
    unsigned i;
    if (!pick_server(ANY_ROLE, &i) || !writes_step(i, false))
        return false;
    safety_check(i);
    return true;
}

static bool restart(void)
{
    unsigned i;
    if (!pick_server(ANY_ROLE, &i))
        return false;
    network_restart(i, sequence_chance(50) ? 1 + sequence_pick(3) : 0);
    return true;
}

static bool lose_disk(void)
{
    unsigned i;
    return pick_server(ANY_ROLE, &i) && network_restart_empty(i);
}

static bool take_snapshot(void)
{
    unsigned first = sequence_pick(count);
    for (unsigned n = first; n < first + count; n++)
        if (servers[n % count].is_up &&
            safety_take_snapshot(n % count, state_bytes)) {
            safety_check(n % count);
            return true;
        }
    return false;
}

// --- Logs from earlier terms -------------------------------------------------

static void append_entries(unsigned i, const char *terms)
{
    struct raft_log *log = &raft_of(i)->log;
    for (const char *term = terms; *term != '\0'; term++)
        if (*term != ' ')
            raft_log_append(
                log, entry_new((uint64_t)(*term - '0'), slice_text("x")));
}

// Logs as two earlier leaders may have left them. The first servers, a bare
// majority, have the committed entries.
static void begin_with_logs(void)
{
    static const char *const behind[] = {"1 2", "1 2 2", "1 1 1", "1 1 1 1 1"};
    const char *others = behind[sequence_pick(sizeof behind / sizeof *behind)];
    for (unsigned i = 0; i < count; i++) {
        raft_of(i)->current_term = 2;
        append_entries(i, i <= count / 2 ? "1 2 2" : others);
    }
    unit_scenario(
        "%u servers in term 2; servers 0 to %u have committed entries "
        "of the terms 1 2 2, and the others have %s",
        count, count / 2, others);
    for (unsigned i = 0; i < count; i++)
        writes_preset(i);
    for (unsigned i = 0; i <= count / 2; i++)
        safety_commit_log(i);
}

static void begin_with_snapshots(void)
{
    for (unsigned i = 0; i <= count / 2; i++) {
        safety_check(i);
        safety_take_snapshot(i, state_bytes);
        safety_check(i);
    }
}

// The leader of term 2 commits one more entry, if its majority still follows
// it. Another server may have won its pre-vote already.
static bool commit_in_old_term(void)
{
    if (!has_old_leader)
        return false;
    for (unsigned i = 0; i <= count / 2; i++)
        if (raft_of(i)->current_term != 2)
            return false;
    unit_call("servers 0 to %u commit one more entry of term 2", count / 2);
    for (unsigned i = 0; i <= count / 2; i++)
        append_entries(i, "2");
    safety_commit_log(0);
    return true;
}

// --- The two kinds of runs ---------------------------------------------------

static void begin(int step, unsigned percent_large)
{
    count = sequence_chance(30) ? 4 + sequence_pick(2) : 3;
    last_step = step;
    commands = 0;
    runs++;
    network_begin(count, step);
    state_bytes = sequence_chance(percent_large) ? SAFETY_LARGE_STATE
                                                 : SAFETY_SMALL_STATE;
    bool has_logs = sequence_chance(30);
    has_old_leader = has_logs && step < STEP_LOGS;
    if (has_logs)
        begin_with_logs();
    if (has_logs && step >= STEP_SNAPSHOTS && sequence_chance(70))
        begin_with_snapshots();
}

static void begin_contested(int step)
{
    begin(step, 20);
}

static void begin_busy(int step)
{
    begin(step, 50);
}

// A core that does nothing keeps all five properties.
static void check_totals(void)
{
    const struct safety_totals *totals = &safety_totals;
    expect_gt(totals->leaders, runs / 2,
              "the number of elected leaders in %u runs", runs);
    if (last_step >= STEP_LOGS)
        expect_gt(totals->reads, runs / 10,
                  "the number of confirmed reads in %u runs", runs);
    if (last_step >= STEP_SNAPSHOTS)
        expect_gt(totals->installed, runs / 100,
                  "the number of installed snapshots in %u runs", runs);
    if (last_step >= STEP_LOST_DISKS)
        expect_gt(totals->rejoined, runs / 10,
                  "the number of servers that have rejoined in %u runs", runs);
}

static const struct sequence_move contested_moves[] = {
    {run_for_leader, .step = STEP_ELECTIONS, .weight = 20},
    {become_candidate, .step = STEP_ELECTIONS, .weight = 10},
    {become_rivals, .step = STEP_ELECTIONS, .weight = 4},
    {ask_for_votes, .step = STEP_ELECTIONS, .weight = 12},
    {time_out_any, .step = STEP_ELECTIONS, .weight = 4},
    {call_once, .step = STEP_ELECTIONS, .weight = 16},
    {continue_call, .step = STEP_ELECTIONS, .weight = 16},
    {replicate, .step = STEP_ELECTIONS, .weight = 24},
    {commit_in_old_term, .step = STEP_ELECTIONS, .weight = 6},
    {submit_command, .step = STEP_LOGS, .weight = 16},
    {submit_many_commands, .step = STEP_LOGS, .weight = 1},
    {begin_read, .step = STEP_LOGS, .weight = 8},
    {write_to_disk, .step = STEP_LOGS, .weight = 6},
    {restart, .step = STEP_CRASHES, .weight = 12},
    {take_snapshot, .step = STEP_SNAPSHOTS, .weight = 12},
    {.make = NULL},
};

static const struct sequence_move busy_moves[] = {
    {run_for_leader, .step = STEP_ELECTIONS, .weight = 10},
    {call_once, .step = STEP_ELECTIONS, .weight = 12},
    {continue_call, .step = STEP_ELECTIONS, .weight = 12},
    {replicate, .step = STEP_ELECTIONS, .weight = 30},
    {submit_command, .step = STEP_LOGS, .weight = 16},
    {begin_read, .step = STEP_LOGS, .weight = 6},
    {write_to_disk, .step = STEP_LOGS, .weight = 6},
    {restart, .step = STEP_CRASHES, .weight = 3},
    {take_snapshot, .step = STEP_SNAPSHOTS, .weight = 8},
    {lose_disk, .step = STEP_LOST_DISKS, .weight = 2},
    {.make = NULL},
};

const struct sequence_core safety_contested = {.begin = begin_contested,
                                               .end = network_end,
                                               .moves = contested_moves,
                                               .check_totals = check_totals};

const struct sequence_core safety_busy = {.begin = begin_busy,
                                          .end = network_end,
                                          .moves = busy_moves,
                                          .check_totals = check_totals};
