// decide_rules.c - the rules of phase one (commit_rules.h).
#include <string.h>

#include "common/runtime/clock.h"
#include "grading/harness/check/rule.h"
#include "grading/harness/check/scenario.h"
#include "lab4-shardkv/transactions/neighbors.h"
#include "lab4-shardkv/transactions/tests/commit_rules.h"
#include "lab4-shardkv/transactions/tests/group_facts.h"

enum {
    ATTEMPT = MOCK_MARK + 2,
    ASK_MS = COMMIT_ASK_TICKS * MOCK_TICK_MS,
    EXTRA_MS = 1,
    HUNG_DELAY_TICKS = 30,
    SLOW_ASK_MS = 2 * ASK_MS, // after a group has been silent
    ASK_AGAIN_MS = SLOW_ASK_MS + 8 * MOCK_TICK_MS, // a round, and some pauses
    DECIDES_MAX = 8, // while the log gives no reply
};

static const struct rule_text REQUEST = {
    "2.5", "Each participant gets a Prepare with the attempt's `number` and "
           "`txn`. The coordinator group has voted already."};
static const struct rule_text AT_ONCE = {
    "2.5", "All participants are asked at once, up to RPC_GATHER_MAX of them."};
static const struct rule_text TIMEOUT = {
    "2.5", "A call's timeout is COMMIT_ASK_TICKS times the neighbor's "
           "`tick_ms`, but no call lasts beyond `votes_ms`."};
static const struct rule_text ANOTHER_SERVER = {
    "2.5",
    "A call without a reply is not a vote, so another server of its "
    "group is asked. neighbors_note learns whether each server replied."};
static const struct rule_text PAUSE = {
    "2.5", "The coordinator pauses before it asks again after WAIT, or when a "
           "whole group is silent."};
static const struct rule_text KEEP_ASKING = {
    "2.5", "Neither WAIT nor a call without a reply is a vote. The coordinator "
           "asks again until the votes allow a decision, or the deadline."};
static const struct rule_text HUNG = {
    "2.5", "A crashed or hung server delays a commit by less than 30 ticks."};
static const struct rule_text PROMPT = {
    "2.5", "Once the votes allow a decision, as after a refusal, the "
           "coordinator decides without waiting for the other groups."};
static const struct rule_text DEADLINE = {
    "2.5", "If there is no decision by the deadline, the coordinator aborts by "
           "logging a Decide that contains no reply."};
static const struct rule_text DECIDE = {
    "2.5", "The coordinator logs one Decide. It contains the result of "
           "votes_decide if that is final, and no reply after AGAIN or OVER."};
static const struct rule_text REPORT = {
    "2.5", "The coordinator reports what the log replied to its Decide, and "
           "not what it proposed. If the log gives no reply, it returns NULL."};
static const struct rule_text MARK = {
    "3.2", "Each Prepare and Finish carries the sending group's low-water "
           "mark, from coordinator_low_water_mark."};

static struct {
    const struct phase_one *plan;
    struct neighbors *neighbors;
    const Txn__Answer *begun;
    int64_t votes_ms;
    size_t votes;           // of participants, so far
    int64_t last_vote_ms;   // when the latest one arrived
    bool can_decide;        // the votes allow a decision,
    int64_t can_decide_ms;  // since then
    unsigned refusals_sent; // whether or not the coordinator waited for them
    unsigned decides;
    Txn__Answer *log_reply; // to the last Decide; owned
} run;

static bool has_clock(void)
{
    return !mock_groups_see_threads();
}

static int tick_of(int64_t ms)
{
    return (int)((ms - clock_now_ms() + mock_groups_elapsed_ms()) /
                 MOCK_TICK_MS);
}

static bool is_participant(const struct mock_group *g)
{
    size_t index = (size_t)(g - mock_groups);
    return index < run.plan->n_groups && index != run.plan->own;
}

static bool fits_one_gather(void)
{
    return run.plan->n_groups - 1 <= RPC_GATHER_MAX;
}

void commit_rules_judge_mark(const char *method, uint64_t mark, bool is_needed)
{
    rule_expect(&MARK, mark == MOCK_MARK || (mark == 0 && !is_needed),
                "next, a %s has the `low_water_mark` %llu; the group's is %d",
                method, (unsigned long long)mark, MOCK_MARK);
}

// --- Prepare -----------------------------------------------------------------

static void judge_request(const struct mock_group *g,
                          const ProtobufCMessage *request)
{
    rule_expect(&REQUEST, is_participant(g),
                "next, group %d is called, which is not a participant",
                (int)g->group.gid);
    rule_expect(&REQUEST,
                request->descriptor == &txn__prepare_request__descriptor,
                "next, a %s is sent", request->descriptor->short_name);
    const Txn__PrepareRequest *prepare = (const Txn__PrepareRequest *)request;
    rule_expect(&REQUEST,
                prepare->number != NULL &&
                    prepare->number->gid == run.begun->number->gid &&
                    prepare->number->count == ATTEMPT,
                "next, a Prepare lacks the attempt's `number`");
    rule_expect(&REQUEST,
                prepare->txn != NULL && prepare->txn->timestamp != NULL &&
                    ops_group(prepare->txn, g->group.gid) != NULL,
                "next, a Prepare lacks the attempt's `txn`");
    commit_rules_judge_mark("Prepare", prepare->low_water_mark,
                            run.plan->needs_mark);
}

static void judge_timeout(const struct mock_group *g, int64_t deadline_ms)
{
    int64_t now_ms = clock_now_ms();
    int64_t end_ms = deadline_ms < run.votes_ms ? deadline_ms : run.votes_ms;
    bool is_first = mock_groups_elapsed_ms() == 0 && g->calls == 0;
    rule_expect(&TIMEOUT, end_ms - now_ms <= (is_first ? ASK_MS : SLOW_ASK_MS),
                "next, a Prepare has a timeout of %lld ms; the neighbor's "
                "tick is %d ms",
                (long long)(deadline_ms - now_ms), MOCK_TICK_MS);
    rule_expect(&TIMEOUT,
                !is_first || end_ms == run.votes_ms ||
                    end_ms - now_ms == ASK_MS,
                "next, a Prepare has a timeout of %lld ms; the neighbor's "
                "tick is %d ms",
                (long long)(deadline_ms - now_ms), MOCK_TICK_MS);
}

static void judge_timing(const struct mock_group *g)
{
    int gid = (int)g->group.gid;
    int64_t now_ms = clock_now_ms();
    if (g->calls == 0 && fits_one_gather())
        rule_expect(&AT_ONCE, mock_groups_elapsed_ms() < MOCK_TICK_MS,
                    "only now, at tick %d, group %d is asked", tick_of(now_ms),
                    gid);
    rule_expect(now_ms < run.votes_ms ? &PAUSE : &DEADLINE,
                g->calls_at_once <= FLOOD_CALLS,
                "group %d is called %u times at tick %d, without a pause", gid,
                g->calls_at_once, tick_of(now_ms));
    // A round that has brought another group's vote is not part of a flood.
    if (g->call == CALL_WAIT && fits_one_gather() &&
        run.last_vote_ms <= g->called_ms)
        rule_expect(&PAUSE, now_ms > g->ended_ms,
                    "next, group %d is asked again without a pause", gid);
    rule_expect(&DEADLINE, now_ms <= run.votes_ms + MOCK_TICK_MS,
                "at tick %d, after the deadline, group %d is asked again",
                tick_of(now_ms), gid);
}

static void judge_prepare(struct mock_group *g, size_t server,
                          const ProtobufCMessage *request, int64_t deadline_ms,
                          bool is_answered)
{
    judge_request(g, request);
    if (has_clock())
        judge_timing(g);
    judge_timeout(g, deadline_ms);
    if (is_answered && g->vote != TXN__STATUS__YES && g->wait_ticks == 0)
        run.refusals_sent++;
    if (g->call == CALL_FAILED && clock_now_ms() < run.votes_ms)
        rule_expect(&ANOTHER_SERVER, server != g->server,
                    "next, %s is called again, although it has not replied",
                    g->group.servers[server]);
    if (g->call == CALL_WAIT)
        rule_expect(&ANOTHER_SERVER,
                    neighbors_find(run.neighbors, &g->group).failures == 0,
                    "%s has replied, but neighbors_note has not been told so",
                    g->group.servers[g->server]);
}

static void note_vote(const struct mock_group *g)
{
    run.votes++;
    run.last_vote_ms = clock_now_ms();
    if (run.can_decide)
        return;
    run.can_decide =
        g->vote != TXN__STATUS__YES || run.votes == run.plan->n_groups - 1;
    run.can_decide_ms = clock_now_ms();
}

// --- Decide ------------------------------------------------------------------

// Returns a participant whose vote is missing, or NULL.
static const struct mock_group *find_missing(void)
{
    for (size_t i = 0; i < run.plan->n_groups; i++)
        if (is_participant(&mock_groups[i]) && !mock_groups[i].has_voted)
            return &mock_groups[i];
    return NULL;
}

// Whether a refusal that the coordinator has leads to this reply in the Decide.
static bool follows_refusal(const Txn__Answer *decided)
{
    bool follows = false;
    for (size_t i = 0; i < run.plan->n_groups && !follows; i++) {
        const struct mock_group *g = &mock_groups[i];
        if (!g->has_voted || g->vote == TXN__STATUS__YES)
            continue;
        Txn__Answer *vote = mock_groups_vote(i, g->vote);
        follows = answers_are_equal(decided, ops_is_final(vote) ? vote : NULL);
        txn__answer__free_unpacked(vote, NULL);
    }
    return follows;
}

static bool follows_all_yes(const Txn__Answer *decided)
{
    size_t count = run.plan->n_groups;
    Txn__Answer *votes[MOCK_GROUPS_MAX];
    for (size_t i = 0; i < count; i++) {
        const struct mock_group *g = &mock_groups[i];
        if (is_participant(g) && (!g->has_voted || g->vote != TXN__STATUS__YES))
            return false;
    }
    for (size_t i = 0; i < count; i++)
        votes[i] = mock_groups_vote(i, TXN__STATUS__YES);
    Txn__Answer *merged = ops_merge(run.begun->txn, votes);
    bool follows = answers_are_equal(decided, merged);
    txn__answer__free_unpacked(merged, NULL);
    for (size_t i = 0; i < count; i++)
        txn__answer__free_unpacked(votes[i], NULL);
    return follows;
}

// Whether no group has more than one bad server, and nothing else goes wrong.
static bool has_only_bad_servers(void)
{
    for (size_t i = 0; i < run.plan->n_groups; i++) {
        const struct mock_group *g = &mock_groups[i];
        size_t bad = 0;
        for (size_t s = 0; s < MOCK_SERVERS; s++)
            bad += g->health[s] != HEALTH_UP;
        if (bad > (fits_one_gather() ? 1 : 0) || g->lost_replies > 0 ||
            g->wait_ticks > 0)
            return false;
    }
    return true;
}

static void judge_timeout_abort(const Txn__Answer *decided)
{
    const struct mock_group *missing = find_missing();
    int gid = (int)missing->group.gid;
    int64_t now_ms = clock_now_ms();
    bool is_late = now_ms >= run.votes_ms - MOCK_TICK_MS;
    rule_expect(is_late ? &DEADLINE : &KEEP_ASKING, decided == NULL,
                "the Decide contains %s, although group %d has not voted",
                answer_text(decided), gid);
    rule_expect(&KEEP_ASKING, is_late,
                "the coordinator aborts before its deadline, although group %d "
                "may still vote",
                gid);
    rule_expect(&PROMPT, run.refusals_sent <= MOCK_SERVERS,
                "a group has refused %u times, but rpc_gather was ended each "
                "time before that reply arrived",
                run.refusals_sent);
    for (size_t i = 0; i < run.plan->n_groups && fits_one_gather(); i++) {
        const struct mock_group *g = &mock_groups[i];
        if (!is_participant(g) || g->has_voted || run.plan->ticks <= 1)
            continue;
        rule_expect(&AT_ONCE, g->calls > 0, "group %d has never been asked",
                    (int)g->group.gid);
        rule_expect(&KEEP_ASKING,
                    g->call == CALL_OPEN ||
                        now_ms - g->ended_ms <= ASK_AGAIN_MS,
                    "group %d has not been asked again since tick %d",
                    (int)g->group.gid, tick_of(g->ended_ms));
    }
}

static void judge_decision(const Txn__Answer *decided)
{
    int64_t now_ms = clock_now_ms();
    if (!run.can_decide)
        judge_timeout_abort(decided);
    else
        rule_expect(&DECIDE,
                    follows_refusal(decided) || follows_all_yes(decided),
                    "this does not follow from the votes, which have allowed a "
                    "decision since tick %d",
                    tick_of(run.can_decide_ms));
    if (!has_clock())
        return;
    if (run.can_decide)
        rule_expect(&PROMPT, now_ms <= run.can_decide_ms + MOCK_TICK_MS,
                    "the votes have allowed this decision since tick %d",
                    tick_of(run.can_decide_ms));
    rule_expect(&DEADLINE, now_ms <= run.votes_ms + MOCK_TICK_MS,
                "the deadline was at tick %d; no call may last beyond it",
                run.plan->ticks);
    if (has_only_bad_servers())
        rule_expect(&HUNG, tick_of(now_ms) < HUNG_DELAY_TICKS,
                    "each group has servers that vote at once, but the "
                    "decision takes %d ticks",
                    tick_of(now_ms));
}

static Txn__Answer *reply_of_log(const Txn__Answer *decided)
{
    switch (run.plan->log) {
    case LOG_OPEN:
        return decided != NULL ? ops_copy(&decided->base)
                               : ops_answer(TXN__STATUS__AGAIN);
    case LOG_DECIDED:
        return ops_answer(TXN__STATUS__OVER);
    case LOG_SILENT:
        break;
    }
    return NULL;
}

static Txn__Answer *judge_entry(const ProtobufCMessage *message)
{
    const Txn__Entry *entry = (const Txn__Entry *)message;
    rule_expect(&DECIDE, entry->what_case == TXN__ENTRY__WHAT_DECIDE,
                "next, an entry is logged that is not a Decide");
    const Txn__Decide *decide = entry->decide;
    unit_call("  tick %d: it logs a Decide with %s", tick_of(clock_now_ms()),
              decide->answer != NULL ? answer_text(decide->answer)
                                     : "no reply");
    rule_expect(&DECIDE,
                decide->number != NULL &&
                    decide->number->gid == run.begun->number->gid &&
                    decide->number->count == ATTEMPT,
                "the Decide lacks the attempt's `number`");
    rule_expect(&DECIDE, run.log_reply == NULL && run.decides < DECIDES_MAX,
                "this is Decide number %u", run.decides + 1);
    if (run.decides++ == 0)
        judge_decision(decide->answer);
    run.log_reply = reply_of_log(decide->answer);
    unit_result("%s", answer_text(run.log_reply));
    return run.log_reply != NULL ? ops_copy(&run.log_reply->base) : NULL;
}

// --- A run -------------------------------------------------------------------

static void judge_result(const Txn__Answer *result)
{
    unit_call("commit_decide returns %s", answer_text(result));
    rule_expect(run.can_decide ? &DECIDE : &DEADLINE, run.decides > 0,
                "it has logged no Decide");
    rule_expect(&REPORT, answers_are_equal(result, run.log_reply),
                "expected the log's reply, which is %s",
                answer_text(run.log_reply));
}

void judged_commit_decide(struct coordinator c, const struct phase_one *plan)
{
    static const struct mock_judge judge = {judge_prepare, note_vote,
                                            judge_entry};
    c.gid = mock_groups[plan->own].group.gid;
    Txn__Number number = TXN__NUMBER__INIT;
    number.gid = c.gid;
    number.count = ATTEMPT;
    Txn__Answer *begun = mock_groups_vote(plan->own, TXN__STATUS__YES);
    begun->number = ops_copy(&number.base);
    begun->txn = ops_copy(&mock_groups_transaction(plan->n_groups)->base);

    memset(&run, 0, sizeof run);
    run.plan = plan;
    run.begun = begun;
    run.votes_ms = clock_now_ms() + (int64_t)plan->ticks * MOCK_TICK_MS;
    // As for a large transaction, a neighbor's tick exceeds the coordinator's.
    c.tick_ms -= EXTRA_MS;
    run.neighbors = neighbors_new(c.node, c.tick_ms);
    c.neighbors = neighbors_for_attempt(run.neighbors, EXTRA_MS, run.votes_ms);
    unit_call("commit_decide(at group %d, of groups 10 to %zu0, %d ticks left)",
              (int)c.gid, plan->n_groups, plan->ticks);
    mock_groups_begin_run(&judge);
    Txn__Answer *result = commit_decide(&c, begun, run.votes_ms);
    mock_groups_end_run();
    judge_result(result);

    txn__answer__free_unpacked(result, NULL);
    txn__answer__free_unpacked(run.log_reply, NULL);
    txn__answer__free_unpacked(begun, NULL);
    neighbors_free(c.neighbors);
    neighbors_free(run.neighbors);
}
