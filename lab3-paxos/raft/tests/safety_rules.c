#include "lab3-paxos/raft/tests/safety_rules.h"

#include <string.h>

#include "grading/harness/check/rule.h"
#include "lab3-paxos/raft/read.h"
#include "lab3-paxos/raft/tests/servers.h"

enum {
    INDEX_MAX = 8000,
    TERM_MAX = 1000,
    TERMS = 64, // different terms at one index, at most
};

static int last_step;

#define expect_safe(holds, ...)                                                \
    do {                                                                       \
        if (!(holds)) {                                                        \
            unit_answers_begin();                                              \
            ck_abort_msg(__VA_ARGS__);                                         \
        }                                                                      \
    } while (0)

// --- Observed history ------------------------------------------------------

// A digest is a hash of a log's prefix, so equal prefixes have equal digests.
// It also serves as the state machine's state.
static struct known {
    struct seen {
        uint64_t term, digest;
        unsigned server, bytes; // the first that had it; of the command
    } seen[TERMS];              // in some log; term 0: the end
    uint64_t digest;            // of the committed log; 0: not committed
    uint64_t committed_term;    // the lowest term in which it was committed
    unsigned committer;         // the first
} known[INDEX_MAX];
static uint64_t highest; // committed index
static uint64_t longest; // index in any log

static int leader_of[TERM_MAX]; // its number + 1; 0: none so far

static struct life { // a server's state since its last start
    bool rejoins;    // it has lost its disk
    uint64_t applied, state;
    struct raft_read read;                      // term 0: none
    uint64_t read_highest;                      // `highest` when the read began
    uint64_t led_term, led_index, led_digest;   // when last seen as leader
    uint64_t changes, commit_index, last_index; // at the last check of its log
} lives[RAFT_SERVERS_MAX];

struct safety_totals safety_totals;

static uint64_t extend(uint64_t digest, const struct entry *e)
{
    struct slice command = entry_command(e);
    // Large commands differ in their first bytes.
    size_t hashed = command.size < sizeof digest ? command.size : sizeof digest;
    return random_mix(random_mix(digest, e->message.term),
                      random_hash(command.data, hashed) + command.size);
}

// A snapshot begins with this, and ends with its hash. So equal states have
// different bytes at different servers, and mixed pieces show.
struct head {
    uint64_t digest;
    uint32_t server, size;
};

static uint64_t snapshot_digest(const struct raft_log *log)
{
    if (log->snapshot == NULL)
        return 0;
    struct slice state = entry_command(log->snapshot);
    struct head head = {};
    uint64_t hash = 0;
    if (state.size >= SAFETY_SMALL_STATE) {
        memcpy(&head, state.data, sizeof head);
        memcpy(&hash, state.data + state.size - sizeof hash, sizeof hash);
    }
    expect_safe(head.size == state.size &&
                    hash == random_hash(&head, sizeof head),
                "State Machine Safety: no server has taken the snapshot of %zu "
                "bytes that now replaces a log up to entry %d",
                state.size, (int)log->snapshot_index);
    return head.digest;
}

// --- Figure 3 --------------------------------------------------------------

static void check_matching(unsigned server, uint64_t index,
                           const struct entry *e, uint64_t digest)
{
    uint64_t term = e->message.term;
    unsigned bytes = (unsigned)entry_command(e).size;
    if (index >= INDEX_MAX)
        ck_abort_msg(
            "a log has grown to %d entries, the most that the test tracks",
            INDEX_MAX);
    if (index > longest)
        longest = index;
    size_t i = 0;
    while (i < TERMS && known[index].seen[i].term != 0 &&
           known[index].seen[i].term != term)
        i++;
    if (i >= TERMS)
        ck_abort_msg(
            "index %d has held entries of more terms than the test tracks",
            (int)index);
    struct seen *first = &known[index].seen[i];
    if (first->term == 0)
        *first = (struct seen){term, digest, server, bytes};
    expect_safe(first->bytes == bytes,
                "Log Matching: entry %d of term %d has a command of %u bytes "
                "at server %u, but had one of %u bytes at server %u",
                (int)index, (int)term, bytes, server, first->bytes,
                first->server);
    expect_safe(first->digest == digest,
                "Log Matching: server %u has entry %d of term %d, as server %u "
                "had, but their logs differ up to it",
                server, (int)index, (int)term, first->server);
}

static void check_committed(unsigned server, uint64_t index, uint64_t digest)
{
    uint64_t term = servers[server].raft.current_term;
    struct known *k = &known[index];
    if (k->digest == 0)
        *k = (struct known){
            .digest = digest, .committed_term = term, .committer = server};
    expect_safe(k->digest == digest,
                "State Machine Safety: server %u commits another log up to "
                "entry %d than server %u did",
                server, (int)index, k->committer);
    if (term < k->committed_term)
        k->committed_term = term;
    if (index > highest)
        highest = index;
}

// A majority that lacks the entry could elect a leader after a power failure.
// Servers that have lost a disk do not vote before they have it again.
static void check_durable(unsigned i)
{
    const struct raft *r = &servers[i].raft;
    uint64_t index = r->commit_index;
    uint64_t term = raft_log_term(&r->log, index);
    unsigned lacking = 0;
    for (unsigned k = 0; k < r->servers; k++) {
        const struct image *disk = &servers[k].disk;
        lacking += !servers[k].was_damaged &&
                   index > disk->log.snapshot_index &&
                   !raft_log_has(&disk->log, index, term);
    }
    expect_safe(lacking <= r->servers / 2,
                "server %u has committed entry %d, but %u of %u disks lack it: "
                "a power failure would lose it",
                i, (int)index, lacking, r->servers);
}

static void check_append_only(const struct life *life, uint64_t index,
                              uint64_t digest)
{
    if (index == life->led_index)
        expect_safe(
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
        check_matching(i, index, r->log.entries[k], digest);
        if (index <= r->commit_index)
            check_committed(i, index, digest);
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
    expect_safe(raft_log_last_index(&r->log) >= index,
                "Leader Completeness: leader %u lacks committed entry %d", i,
                (int)index);
    uint64_t digest = snapshot_digest(&r->log);
    for (uint64_t k = r->log.snapshot_index + 1; k <= index; k++)
        digest = extend(digest, raft_log_at(&r->log, k));
    if (index > r->log.snapshot_index)
        expect_safe(digest == known[index].digest,
                    "Leader Completeness: leader %u differs from the "
                    "committed log up to entry %d",
                    i, (int)index);
}

static void check_election(unsigned i)
{
    const struct raft *r = &servers[i].raft;
    if (r->current_term >= TERM_MAX)
        ck_abort_msg("elections do not end: server %u has reached term %d", i,
                     TERM_MAX);
    int *leader = &leader_of[r->current_term];
    expect_safe(*leader == 0 || *leader == (int)i + 1,
                "Election Safety: servers %d and %u both lead term %d",
                *leader - 1, i, (int)r->current_term);
    if (*leader == 0) {
        *leader = (int)i + 1;
        safety_totals.leaders++;
        check_completeness(i);
    }
}

static void check_leader(unsigned i, uint64_t digest)
{
    const struct raft *r = &servers[i].raft;
    check_election(i);
    struct life *life = &lives[i];
    uint64_t last_index = raft_log_last_index(&r->log);
    if (life->led_term == r->current_term) // Leader Append-Only
        expect_safe(last_index >= life->led_index,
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
    safety_totals.installed += life->applied > 0;
    life->applied = log->snapshot_index;
    life->state = snapshot_digest(log);
    check_committed(i, life->applied, life->state);
}

static void apply(unsigned i)
{
    struct raft *r = &servers[i].raft;
    struct life *life = &lives[i];
    load_snapshot(i);
    while (life->applied < r->commit_index) {
        const struct entry *e = raft_log_at(&r->log, ++life->applied);
        expect_safe(e != NULL,
                    "State Machine Safety: server %u has committed entry %d, "
                    "which is not in its log",
                    i, (int)life->applied);
        life->state = extend(life->state, e);
    }
}

bool safety_take_snapshot(unsigned i, size_t bytes)
{
    static unsigned char state[SAFETY_LARGE_STATE];
    struct raft *r = &servers[i].raft;
    if (lives[i].applied <= r->log.snapshot_index ||
        lives[i].applied > r->commit_index)
        return false;
    const struct head head = {lives[i].state, i, (uint32_t)bytes};
    uint64_t hash = random_hash(&head, sizeof head);
    memcpy(state, &head, sizeof head);
    memcpy(state + bytes - sizeof hash, &hash, sizeof hash);
    noted_snapshot_take(r, lives[i].applied, slice_of(state, bytes));
    return true;
}

bool safety_begin_read(unsigned i)
{
    struct life *life = &lives[i];
    if (life->read.term != 0 || !read_begin(&servers[i].raft, &life->read))
        return false;
    unit_call("server %u: read_begin()", i);
    life->read_highest = highest;
    return true;
}

static void check_read(unsigned i)
{
    const struct raft *r = &servers[i].raft;
    struct life *life = &lives[i];
    if (life->read.term == 0)
        return;
    enum read_state state = read_check(r, &life->read);
    if (state == READ_CONFIRMED)
        expect_safe(life->read.index >= life->read_highest,
                    "server %u confirms a read that misses committed entry %d",
                    i, (int)life->read_highest);
    safety_totals.reads += state == READ_CONFIRMED;
    if (state != READ_WAITS)
        life->read.term = 0;
}

static void note_rejoining(unsigned i)
{
    bool rejoins = servers[i].raft.new_disk != 0;
    safety_totals.rejoined += lives[i].rejoins && !rejoins;
    lives[i].rejoins = rejoins;
}

void safety_forget(unsigned i)
{
    lives[i] = (struct life){};
}

// Checks a server whose state has changed.
static void check_server(unsigned i)
{
    const struct raft *r = &servers[i].raft;
    struct life *life = &lives[i];
    uint64_t last_index = raft_log_last_index(&r->log);
    if (life->changes == r->durable.changes && life->last_index == last_index &&
        life->commit_index == r->commit_index)
        return;
    life->last_index = last_index;
    life->changes = r->durable.changes;
    life->commit_index = r->commit_index;
    uint64_t digest = check_log(i);
    if (r->role == RAFT_LEADER)
        check_leader(i, digest);
}

void safety_commit_log(unsigned i)
{
    struct raft *r = &servers[i].raft;
    r->commit_index = raft_log_last_index(&r->log);
    check_log(i);
}

void safety_check(unsigned i)
{
    if (last_step < STEP_LOGS) {
        if (servers[i].raft.role == RAFT_LEADER)
            check_election(i);
        return;
    }
    uint64_t before = highest;
    check_server(i);
    note_rejoining(i);
    apply(i);
    if (highest > before && last_step >= STEP_CRASHES)
        check_durable(i);
    check_read(i);
}

// --- Runs ------------------------------------------------------------------

void safety_begin(int step)
{
    last_step = step;
    memset(known, 0,
           ((longest > highest ? longest : highest) + 1) * sizeof known[0]);
    highest = longest = 0;
    memset(leader_of, 0, sizeof leader_of);
    memset(lives, 0, sizeof lives);
}
