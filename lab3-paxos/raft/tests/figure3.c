#include "lab3-paxos/raft/tests/figure3.h"

#include <inttypes.h>
#include <string.h>

#include "lab3-paxos/raft/read.h"
#include "lab3-paxos/raft/snapshot.h"
#include "lab3-paxos/raft/tests/faulty.h"
#include "lab3-paxos/raft/tests/servers.h"

enum {
    FAULTS_MS = 8000, // with faults, in each run
    CALM_MS = 2000,   // without faults: enough for an election and a snapshot
    SNAPSHOT_ENTRIES = 30, // log entries before a snapshot is due
    BIG_STATE = SNAPSHOT_PIECE + 1000,
    INDEX_MAX = 8000,
    TERM_MAX = 1000,
    TERMS = 16, // different terms at one index, at most
};

static unsigned count; // servers

// --- Observed history ------------------------------------------------------

// A digest is a hash of a log's prefix, so equal prefixes have equal digests.
// It also serves as the state machine's state.
static struct known {
    struct {
        uint64_t term, digest;
    } seen[TERMS];           // in some log; term 0: the end
    uint64_t digest;         // of the committed log; 0: not committed
    uint64_t committed_term; // the lowest term in which it was committed
} known[INDEX_MAX];
static uint64_t highest; // committed index

static int leader_of[TERM_MAX]; // its number + 1; 0: none so far

static struct life { // a server's state since its last start
    bool rejoins;    // it has lost its disk
    uint64_t applied, state;
    struct raft_read read;                    // term 0: none
    uint64_t read_highest;                    // `highest` when the read began
    uint64_t led_term, led_index, led_digest; // when last seen as leader
    uint64_t changes, commit_index;           // at the last check of its log
} lives[RAFT_SERVERS_MAX];

struct figure3_had had;

static uint64_t extend(uint64_t digest, const struct entry *e)
{
    struct slice command = entry_command(e);
    return random_mix(random_mix(digest, e->message.term),
                      random_hash(command.data, command.size));
}

static uint64_t snapshot_digest(const struct raft_log *log)
{
    uint64_t digest = 0;
    if (log->snapshot != NULL)
        memcpy(&digest, entry_command(log->snapshot).data, sizeof digest);
    return digest;
}

// --- Figure 3 --------------------------------------------------------------

static void check_matching(uint64_t index, uint64_t term, uint64_t digest)
{
    ck_assert_msg(index < INDEX_MAX, "a log has grown to %d entries",
                  INDEX_MAX);
    size_t i = 0;
    while (i < TERMS && known[index].seen[i].term != 0 &&
           known[index].seen[i].term != term)
        i++;
    ck_assert_msg(i < TERMS, "entry %d has had too many terms", (int)index);
    if (known[index].seen[i].term == 0) {
        had.conflicts += i > 0;
        known[index].seen[i].term = term;
        known[index].seen[i].digest = digest;
    }
    ck_assert_msg(
        known[index].seen[i].digest == digest,
        "Log Matching: two logs have entry %d of term %d, but differ up to it",
        (int)index, (int)term);
}

static void check_committed(uint64_t index, uint64_t term, uint64_t digest)
{
    struct known *k = &known[index];
    if (k->digest == 0)
        *k = (struct known){.digest = digest, .committed_term = term};
    ck_assert_msg(k->digest == digest,
                  "State Machine Safety: two servers commit different logs up "
                  "to entry %d",
                  (int)index);
    if (term < k->committed_term)
        k->committed_term = term;
    if (index > highest)
        highest = index;
}

static void check_append_only(const struct life *life, uint64_t index,
                              uint64_t digest)
{
    if (index == life->led_index)
        ck_assert_msg(
            digest == life->led_digest,
            "Leader Append-Only: server %d changed its log up to entry %d",
            (int)(life - lives), (int)index);
}

// Checks each entry, and returns the digest of the whole log.
static uint64_t check_log(unsigned i)
{
    const struct raft *r = &servers[i].raft;
    uint64_t digest = snapshot_digest(&r->log);
    bool leads = r->role == RAFT_LEADER && lives[i].led_term == r->current_term;
    for (size_t k = 0; k < r->log.count; k++) {
        uint64_t index = r->log.snapshot_index + k + 1;
        digest = extend(digest, r->log.entries[k]);
        check_matching(index, r->log.entries[k]->message.term, digest);
        if (index <= r->commit_index)
            check_committed(index, r->current_term, digest);
        if (leads)
            check_append_only(&lives[i], index, digest);
    }
    return digest;
}

// Leader Completeness: a new leader has the last entry committed in an earlier
// term, and so, by Log Matching, all entries before it.
static void check_completeness(unsigned i)
{
    const struct raft *r = &servers[i].raft;
    uint64_t index = highest;
    while (index > r->log.snapshot_index &&
           known[index].committed_term >= r->current_term)
        index--;
    ck_assert_msg(raft_log_last_index(&r->log) >= index,
                  "Leader Completeness: leader %u lacks committed entry %d", i,
                  (int)index);
    uint64_t digest = snapshot_digest(&r->log);
    for (uint64_t k = r->log.snapshot_index + 1; k <= index; k++)
        digest = extend(digest, raft_log_at(&r->log, k));
    if (index > r->log.snapshot_index)
        ck_assert_msg(digest == known[index].digest,
                      "Leader Completeness: leader %u differs from the "
                      "committed log up to entry %d",
                      i, (int)index);
}

static void check_leader(unsigned i, uint64_t digest)
{
    const struct raft *r = &servers[i].raft;
    ck_assert_msg(r->current_term < TERM_MAX,
                  "elections do not end: server %u has reached term %d", i,
                  TERM_MAX);
    int *leader = &leader_of[r->current_term];
    ck_assert_msg(*leader == 0 || *leader == (int)i + 1,
                  "Election Safety: servers %d and %u both lead term %d",
                  *leader - 1, i, (int)r->current_term);
    if (*leader == 0) {
        *leader = (int)i + 1;
        had.leaders++;
        check_completeness(i);
    }
    struct life *life = &lives[i];
    uint64_t last_index = raft_log_last_index(&r->log);
    if (life->led_term == r->current_term) // Leader Append-Only
        ck_assert_msg(last_index >= life->led_index,
                      "Leader Append-Only: server %u shortened its log", i);
    life->led_term = r->current_term;
    life->led_index = last_index;
    life->led_digest = digest;
}

// --- State machines and clients --------------------------------------------

static void load_snapshot(unsigned i)
{
    const struct raft_log *log = &servers[i].raft.log;
    struct life *life = &lives[i];
    if (life->applied >= log->snapshot_index)
        return;
    had.installed += life->applied > 0;
    life->applied = log->snapshot_index;
    life->state = snapshot_digest(log);
    check_committed(life->applied, servers[i].raft.current_term, life->state);
}

static void apply(unsigned i)
{
    struct raft *r = &servers[i].raft;
    struct life *life = &lives[i];
    load_snapshot(i);
    while (life->applied < r->commit_index)
        life->state =
            extend(life->state, raft_log_at(&r->log, ++life->applied));
    if (r->log.count <= SNAPSHOT_ENTRIES || !happens(50))
        return;
    static unsigned char state[BIG_STATE];
    memcpy(state, &life->state, sizeof life->state);
    size_t size = life->applied % 16 == 0 ? BIG_STATE : sizeof life->state;
    snapshot_take(r, life->applied, slice_of(state, size));
}

static void read_and_write(unsigned i)
{
    struct raft *r = &servers[i].raft;
    struct life *life = &lives[i];
    uint64_t command = random_next(&chance);
    if (happens(30))
        replication_propose(r, slice_of(&command, sizeof command));
    if (life->read.term == 0 && happens(20) && read_begin(r, &life->read))
        life->read_highest = highest;
    if (life->read.term == 0)
        return;
    enum read_state state = read_check(r, &life->read);
    if (state == READ_CONFIRMED)
        ck_assert_msg(
            life->read.index >= life->read_highest,
            "server %u confirms a read that misses committed entry %d", i,
            (int)life->read_highest);
    had.reads += state == READ_CONFIRMED;
    if (state != READ_WAITS)
        life->read.term = 0;
}

static void note_rejoining(unsigned i)
{
    bool rejoins = servers[i].raft.new_disk != 0;
    had.rejoined += lives[i].rejoins && !rejoins;
    lives[i].rejoins = rejoins;
}

static void forget_life(unsigned i)
{
    lives[i] = (struct life){0};
}

// Checks a server whose state has changed.
static void check_server(unsigned i)
{
    const struct raft *r = &servers[i].raft;
    struct life *life = &lives[i];
    if (life->changes == r->durable.changes &&
        life->commit_index == r->commit_index)
        return;
    life->changes = r->durable.changes;
    life->commit_index = r->commit_index;
    uint64_t digest = check_log(i);
    if (r->role == RAFT_LEADER)
        check_leader(i, digest);
}

static void step(bool faults)
{
    faulty_step(faults);
    for (unsigned i = 0; i < count; i++) {
        if (!servers[i].is_up)
            continue;
        check_server(i);
        note_rejoining(i);
        apply(i);
        read_and_write(i);
    }
}

// --- Runs ------------------------------------------------------------------

void figure3_run(uint64_t seed)
{
    count = seed % 3 == 0 ? 5 : 3;
    highest = 0;
    memset(known, 0, sizeof known);
    memset(leader_of, 0, sizeof leader_of);
    memset(lives, 0, sizeof lives);
    faulty_begin(count, seed);
    on_restart = forget_life;
    for (int i = 0; i < FAULTS_MS; i++)
        step(true);
    uint64_t before = highest;
    for (int i = 0; i < CALM_MS; i++)
        step(false);
    ck_assert_msg(
        highest > before,
        "%d ms after the last fault, the highest commit_index is still %d",
        CALM_MS, (int)highest);
    for (unsigned i = 0; i < count; i++) // all have caught up
        ck_assert_msg(lives[i].applied > before,
                      "%d ms after the last fault, server %u has applied %d "
                      "entries; expected more than %d",
                      CALM_MS, i, (int)lives[i].applied, (int)before);
    faulty_end();
}
