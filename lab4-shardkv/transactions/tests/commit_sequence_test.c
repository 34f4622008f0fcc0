// Generated votes, faults and decisions for the coordinator. Most moves change
// how a group of mock_groups.h behaves, and the end of a sequence then runs
// votes_decide, commit_decide or commit_finish under their rules.
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "grading/harness/check/mock_network.h"
#include "grading/harness/check/scenario.h"
#include "grading/harness/check/sequence.h"
#include "lab3-paxos/replica.h"
#include "lab3-paxos/rsm.h"
#include "lab4-shardkv/transactions/tests/commit_rules.h"
#include "lab4-shardkv/transactions/tests/points.h"
#include "lab4-shardkv/transactions/tests/scenes.h"
#include "lab4-shardkv/transactions/tests/votes_rules.h"

enum {
    STEP_PHASE_ONE = 6,
    STEP_PHASE_TWO = 7,
    FEW_GROUPS = 4,
};

static const Txn__Status REFUSALS[] = {
    TXN__STATUS__FAILED, TXN__STATUS__WRONG_GROUP, TXN__STATUS__OVER,
    TXN__STATUS__TOO_LARGE, TXN__STATUS__AGAIN};
enum { N_REFUSALS = sizeof REFUSALS / sizeof *REFUSALS };

// --- The network and the log -------------------------------------------------

const struct mock_network mock_network = {
    .answer = mock_groups_answer,
    .gather = mock_groups_gather,
    .is_running = mock_groups_are_running,
    .holds_clock = mock_groups_hold_clock,
};

static struct coordinator coordinator = {.tick_ms = MOCK_TICK_MS};
static struct shards *own_group; // its state has the low-water mark MOCK_MARK

// These replace the library's log, as mock_network.h replaces its network.
ProtobufCMessage *replica_submit(struct replica *r,
                                 const ProtobufCMessage *operation,
                                 const ProtobufCMessageDescriptor *reply_type,
                                 int64_t deadline_ms)
{
    return (ProtobufCMessage *)mock_groups_log(operation);
}

void replica_append(const ProtobufCMessage *answer, struct buf *reply)
{
    ck_abort_msg("the mock log applies no entries");
}

struct rsm *replica_rsm(const struct replica *r)
{
    return NULL;
}

void rsm_read_local(struct rsm *r, void (*read)(void *machine, void *arg),
                    void *arg)
{
    read(own_group, arg);
}

// --- Votes -------------------------------------------------------------------

static Txn__Answer *votes[MOCK_GROUPS_MAX];
static size_t n_votes;

static void begin_votes(int step)
{
    unit_scenario("each vote is that of another group");
    mock_groups_reset();
    n_votes = 0;
}

static bool add(Txn__Answer *vote)
{
    votes[n_votes++] = vote;
    return true;
}

static bool add_yes(void)
{
    size_t count = sequence_chance(5) ? MOCK_GROUPS_MAX - 2 : 1;
    for (size_t i = 0; i < count && n_votes < MOCK_GROUPS_MAX; i++)
        add(mock_groups_vote(n_votes, TXN__STATUS__YES));
    return true;
}

// Two of these exceed OPS_FOUND_MAX.
static bool add_large_yes(void)
{
    if (!sequence_chance(50) || n_votes == MOCK_GROUPS_MAX)
        return false;
    Txn__Answer *vote = mock_groups_vote(n_votes, TXN__STATUS__YES);
    ProtobufCBinaryData *value = &vote->found[0]->value;
    free(value->data);
    value->len = OPS_FOUND_MAX / 2 + 1;
    value->data = xcalloc(1, value->len);
    return add(vote);
}

static bool add_missing(void)
{
    return n_votes < MOCK_GROUPS_MAX && add(NULL);
}

static bool add_refusal(void)
{
    Txn__Status status = REFUSALS[sequence_pick(N_REFUSALS)];
    return n_votes < MOCK_GROUPS_MAX && add(mock_groups_vote(n_votes, status));
}

static void end_votes(void)
{
    // There are two groups at least, and the coordinator group has voted YES.
    bool has_yes = false;
    for (size_t i = 0; i < n_votes; i++)
        has_yes |= votes[i] != NULL && votes[i]->status == TXN__STATUS__YES;
    while (n_votes < 2 || !has_yes)
        has_yes = add(mock_groups_vote(n_votes, TXN__STATUS__YES));
    txn__answer__free_unpacked(
        judged_votes_decide(mock_groups_transaction(n_votes), votes), NULL);
    for (size_t i = 0; i < n_votes; i++)
        txn__answer__free_unpacked(votes[i], NULL);
}

static const struct sequence_move vote_moves[] = {
    {add_yes, .step = STEP_DECISION, .weight = 8},
    {add_missing, .step = STEP_DECISION, .weight = 2},
    {add_refusal, .step = STEP_DECISION, .weight = 2},
    {add_large_yes, .step = STEP_DECISION, .weight = 2},
    {.make = NULL},
};

// --- Faults ------------------------------------------------------------------

static size_t n_groups; // in this sequence

static struct mock_group *pick_group(void)
{
    bool is_last = n_groups > FEW_GROUPS && sequence_chance(30);
    unsigned few = n_groups < FEW_GROUPS ? (unsigned)n_groups : FEW_GROUPS;
    return &mock_groups[is_last ? n_groups - 1 : sequence_pick(few)];
}

// The servers fail in the order in which a coordinator tries them.
static bool fail_servers(enum health health, size_t count)
{
    struct mock_group *g = pick_group();
    for (size_t s = 0; s < MOCK_SERVERS && count > 0; s++)
        if (g->health[s] == HEALTH_UP) {
            g->health[s] = health;
            count--;
        }
    return true;
}

static bool crash_server(void)
{
    return fail_servers(HEALTH_CRASHED, 1);
}

static bool hang_server(void)
{
    return fail_servers(HEALTH_HUNG, 1);
}

static bool cut_off_group(void)
{
    return fail_servers(sequence_chance(30) ? HEALTH_HUNG : HEALTH_CRASHED,
                        MOCK_SERVERS);
}

static bool lose_reply(void)
{
    pick_group()->lost_replies++;
    return true;
}

static bool delay_replies(void)
{
    pick_group()->delay_ticks = 2;
    return true;
}

// A coordinator is first run without faults, once in each process. That shows
// mock_groups.c whether it uses threads, before any time has to pass.
static void begin_coordinator(int step, void (*run_without_faults)(void),
                              bool *has_run)
{
    static const char *const title =
        "the groups' servers are g10-1, g10-2, ...";
    if (coordinator.node == NULL) {
        ck_assert_int_eq(
            node_open(getenv("TMPDIR"), "me", false, &coordinator.node),
            ERR_OK);
        own_group = shards_new(1);
        Txn__State state = TXN__STATE__INIT;
        state.count = MOCK_MARK - 1;
        ck_assert_int_eq(txns_load(shards_txns(own_group), &state, own_group),
                         ERR_OK);
    }
    if (!*has_run && step >= STEP_LATE_MESSAGES)
        expect_eq(coordinator_low_water_mark(&coordinator), MOCK_MARK,
                  "after %d attempts that have all ended, txns_low_water_mark",
                  MOCK_MARK - 1);
    if (!*has_run) {
        unit_scenario("%s", title);
        mock_groups_reset();
        run_without_faults();
        *has_run = true;
    }
    unit_scenario("%s", title);
    mock_groups_reset();
}

// With a thread for each of so many groups, the machine's limits would decide.
static bool has_many_groups(void)
{
    return sequence_chance(3) && !mock_groups_see_threads();
}

// --- Phase one ---------------------------------------------------------------

static struct phase_one phase_one;

static void decide_without_faults(void)
{
    judged_commit_decide(
        coordinator, &(struct phase_one){.n_groups = 3, .ticks = VOTE_TICKS});
}

static void begin_phase_one(int step)
{
    static const size_t many[] = {RPC_GATHER_MAX + 1, RPC_GATHER_MAX + 2,
                                  MOCK_GROUPS_MAX};
    static bool has_run;
    begin_coordinator(step, decide_without_faults, &has_run);
    n_groups = has_many_groups()
                   ? many[sequence_pick(3)]
                   : 2 + sequence_pick(sequence_chance(30) ? 3 : 2);
    phase_one = (struct phase_one){
        .n_groups = n_groups,
        .own = (size_t)(pick_group() - mock_groups),
        .ticks = VOTE_TICKS,
        .needs_mark = step >= STEP_LATE_MESSAGES,
    };
}

static bool refuse(void)
{
    struct mock_group *g = pick_group();
    g->vote = REFUSALS[sequence_pick(sequence_chance(50) ? N_REFUSALS : 3)];
    return true;
}

static bool wait_for_lock(void)
{
    struct mock_group *g = pick_group();
    g->wait_ticks = sequence_chance(30) ? 2 * VOTE_TICKS : g->wait_ticks + 4;
    return true;
}

static bool upset_log(void)
{
    phase_one.log = sequence_pick(2) == 0 ? LOG_DECIDED : LOG_SILENT;
    return true;
}

// A server that takes over an orphan has little time, and a paused one has
// none.
static bool shorten_deadline(void)
{
    static const int ticks[] = {COMMIT_ASK_TICKS + 3, 4, 0};
    phase_one.ticks = ticks[sequence_pick(sequence_chance(50) ? 3 : 1)];
    return true;
}

static void end_phase_one(void)
{
    // cond_wait goes by the real clock. So for threads, the present is in its
    // past, which ends their pauses, and the deadline is in its future.
    if (mock_groups_see_threads()) {
        mock_network_time_out(0);
        phase_one.ticks = INT_MAX;
    }
    judged_commit_decide(coordinator, &phase_one);
}

static const struct sequence_move prepare_moves[] = {
    {refuse, .step = STEP_PHASE_ONE, .weight = 4},
    {wait_for_lock, .step = STEP_PHASE_ONE, .weight = 4},
    {crash_server, .step = STEP_PHASE_ONE, .weight = 4},
    {hang_server, .step = STEP_PHASE_ONE, .weight = 4},
    {cut_off_group, .step = STEP_PHASE_ONE, .weight = 1},
    {lose_reply, .step = STEP_PHASE_ONE, .weight = 2},
    {delay_replies, .step = STEP_PHASE_ONE, .weight = 4},
    {upset_log, .step = STEP_PHASE_ONE, .weight = 2},
    {shorten_deadline, .step = STEP_PHASE_ONE, .weight = 1},
    {.make = NULL},
};

// --- Phase two ---------------------------------------------------------------

static struct phase_two phase_two;
static Txn__Decision *decisions[TXNS_DECISIONS_MAX];
static bool is_skipped[MOCK_GROUPS_MAX]; // recovery does not call it this time

// Bit i of `few` stands for group i. All further groups are participants too.
static void store_decision(unsigned few, bool commit)
{
    Txn__Number number = TXN__NUMBER__INIT;
    number.gid = MOCK_OWN_GID;
    number.count = MOCK_MARK + phase_two.n_decisions;
    Shard__Group *unconfirmed[MOCK_GROUPS_MAX];
    Txn__Transaction txn = *mock_groups_transaction(n_groups);
    txn.groups = unconfirmed;
    txn.n_groups = 0;
    for (size_t i = 0; i < n_groups; i++)
        if (i >= FEW_GROUPS || (few >> i & 1) != 0)
            unconfirmed[txn.n_groups++] = &mock_groups[i].group;
    Txn__Decision decision = TXN__DECISION__INIT;
    decision.number = &number;
    decision.commit = commit;
    decision.txn = &txn;
    decisions[phase_two.n_decisions++] = ops_copy(&decision.base);
}

static bool add_decision(void)
{
    unsigned few = 1 + sequence_pick(n_groups > 2 ? 7 : 3);
    bool commit = sequence_pick(2) == 0;
    if (phase_two.n_decisions == TXNS_DECISIONS_MAX)
        return false;
    store_decision(few, commit);
    return true;
}

static bool add_backlog(void)
{
    if (!sequence_chance(10) || n_groups > FEW_GROUPS)
        return false;
    while (phase_two.n_decisions < TXNS_DECISIONS_MAX)
        store_decision(7, phase_two.n_decisions % 3 != 0);
    return true;
}

static bool skip_group(void)
{
    is_skipped[pick_group() - mock_groups] = true;
    return true;
}

static bool miss_earlier_calls(void)
{
    phase_two.has_missed = true;
    for (size_t i = 0; i < n_groups; i++) {
        enum health *health = mock_groups[i].health;
        health[1] = health[0] != HEALTH_UP ? health[0] : health[1];
    }
    return true;
}

static bool is_needed(size_t index)
{
    for (size_t i = 0; i < phase_two.n_decisions; i++)
        if (ops_group(decisions[i]->txn, mock_groups[index].group.gid) != NULL)
            return true;
    return false;
}

// The receivers are not in the order of their gids.
static void end_phase_two(void)
{
    size_t receivers[RPC_GATHER_MAX];
    phase_two.decisions = decisions;
    phase_two.receivers = receivers;
    for (size_t n = 1; n <= n_groups; n++) {
        size_t i = n % n_groups;
        if (!is_skipped[i] && is_needed(i) &&
            phase_two.n_receivers < RPC_GATHER_MAX)
            receivers[phase_two.n_receivers++] = i;
    }
    if (phase_two.n_receivers > 0)
        judged_commit_finish(coordinator, &phase_two);
    for (size_t i = 0; i < phase_two.n_decisions; i++)
        txn__decision__free_unpacked(decisions[i], NULL);
    phase_two = (struct phase_two){};
    memset(is_skipped, 0, sizeof is_skipped);
}

static void finish_without_faults(void)
{
    n_groups = 2;
    store_decision(3, true);
    end_phase_two();
}

static void begin_phase_two(int step)
{
    static bool has_run;
    begin_coordinator(step, finish_without_faults, &has_run);
    n_groups = has_many_groups() ? RPC_GATHER_MAX + 2
                                 : 2 + (sequence_chance(70) ? 1 : 0);
    phase_two.needs_mark = step >= STEP_LATE_MESSAGES;
    add_decision();
}

static const struct sequence_move finish_moves[] = {
    {add_decision, .step = STEP_PHASE_TWO, .weight = 12},
    {crash_server, .step = STEP_PHASE_TWO, .weight = 3},
    {hang_server, .step = STEP_PHASE_TWO, .weight = 3},
    {delay_replies, .step = STEP_PHASE_TWO, .weight = 3},
    {skip_group, .step = STEP_PHASE_TWO, .weight = 2},
    {miss_earlier_calls, .step = STEP_PHASE_TWO, .weight = 1},
    {add_backlog, .step = STEP_PHASE_TWO, .weight = 1},
    {.make = NULL},
};

// --- The registry ------------------------------------------------------------

static const struct sequence_core votes_core = {
    .begin = begin_votes, .end = end_votes, .moves = vote_moves};
static const struct sequence_core phase_one_core = {
    .begin = begin_phase_one, .end = end_phase_one, .moves = prepare_moves};
static const struct sequence_core phase_two_core = {
    .begin = begin_phase_two, .end = end_phase_two, .moves = finish_moves};

static const struct graded_test tests[] = {
    SEQUENCE_TEST("T2", "2.2", 2, "any sequence of votes keeps the rules",
                  "The first refusal decides, and OK needs every vote.",
                  &votes_core, .step = STEP_DECISION, .short_size = 3,
                  .long_count = 500, .long_size = 4),
    SEQUENCE_TEST("T2", "2.5", 1,
                  "any sequence of faults keeps phase one's rules",
                  "The coordinator keeps asking until it can decide, logs that "
                  "decision, and reports the log's reply.",
                  &phase_one_core, .step = STEP_PHASE_ONE, .short_size = 2,
                  .long_count = 2000, .long_size = 4),
    SEQUENCE_TEST("T2", "2.6", 1,
                  "any sequence of faults keeps phase two's rules",
                  "Each participant is sent its decisions, and is confirmed "
                  "exactly if it replies.",
                  &phase_two_core, .step = STEP_PHASE_TWO, .short_size = 2,
                  .long_count = 1500, .long_size = 6),
    SEQUENCE_TEST("T3", "3.2", 0, "any sequence of Prepares carries the mark",
                  "Each Prepare has the low-water mark, in every round.",
                  &phase_one_core, .step = STEP_LATE_MESSAGES, .short_size = 1,
                  .long_count = 200, .long_size = 4),
    SEQUENCE_TEST("T3", "3.2", 0, "any sequence of Finishes carries the mark",
                  "Each Finish has the low-water mark.", &phase_two_core,
                  .step = STEP_LATE_MESSAGES, .short_size = 1,
                  .long_count = 200, .long_size = 6),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "txn coordinator", tests,
                       sizeof tests / sizeof tests[0]);
}
