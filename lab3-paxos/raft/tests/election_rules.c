// election_rules.c - the rules of votes, pre-votes and timeouts: steps 1 and 2.
#include <stdio.h>

#include "lab3-paxos/raft/tests/rules_shared.h"

static const struct rule_text LOWER_TERM = {
    "1.3", "A server refuses a candidate whose term is lower than its own, and "
           "changes nothing."};
static const struct rule_text ONE_VOTE = {
    "1.3", "A server votes for at most one candidate in each term. It keeps "
           "that vote in voted_for, and repeats it if asked again."};
static const struct rule_text UP_TO_DATE = {
    "1.3", "A server votes only for a candidate whose log is at least as up to "
           "date as its own."};
static const struct rule_text GRANTS = {
    "1.3", "A server grants a vote that no rule forbids."};
static const struct rule_text VOTE_TIMER = {
    "1.3", "A server that grants a new vote restarts its election timer, and "
           "one that refuses does not."};
static const struct rule_text ONLY_VOTES = {
    "1.3", "Besides its term, a request for a vote changes only the voter's "
           "vote and timer."};
static const struct rule_text PRE_VOTE_ANSWER = {
    "1.5", "A pre-vote is granted by the rules for votes, without the limit of "
           "one in each term. A leader refuses it, and so does a server while "
           "now_ms < leader_ms."};
static const struct rule_text PRE_VOTE_IS_FREE = {
    "1.5", "Answering a pre-vote changes neither the vote nor the timer."};
static const struct rule_text PRE_VOTE_BEGINS = {
    "1.5", "When its timer expires, a server that does not lead begins a "
           "pre-vote. Its term and vote stay, it knows no leader, and it "
           "restarts its timer."};
static const struct rule_text ELECTION_BEGINS = {
    "1.2", "With a majority in its pre-vote, a server becomes a candidate. It "
           "raises its term by one, votes for itself, and restarts its timer."};
static const struct rule_text NEW_ROUND = {
    "1.2", "In each pre-vote and each election, a server asks all others "
           "again, and counts only the votes of that round."};
static const struct rule_text COUNTING = {
    "1.2", "A granted vote counts, once, if the server's role and term are "
           "unchanged since it asked. Without a majority, the server waits."};
static const struct rule_text WINNING = {
    "1.2", "With the votes of a majority, which includes its own, a candidate "
           "becomes the leader. It calls replication_begin once."};
static const struct rule_text QUORUM_CHECK = {
    "1.5", "When a leader's timer expires, it clears `heard` and restarts the "
           "timer if it is a majority together with these servers. Otherwise "
           "it becomes a follower."};
static const struct rule_text TIMER_RUNS = {
    "1.2", "Nothing happens before the election timer expires."};

// --- Requests ----------------------------------------------------------------

static bool is_candidate_behind(const Raft__VoteRequest *request)
{
    uint64_t index = rules_old_last_index();
    uint64_t term = rules_old_term(index);
    return request->last_log_term < term ||
           (request->last_log_term == term && request->last_log_index < index);
}

static void expect_candidate_not_behind(const Raft__VoteRequest *request)
{
    rule_expect(&UP_TO_DATE, !is_candidate_behind(request),
                "vote_granted is true, but the voter's last entry is %" PRIu64
                " of term %" PRIu64,
                rules_old_last_index(), rules_old_term(rules_old_last_index()));
}

static bool has_live_leader(const struct raft *r, int64_t now_ms)
{
    return r->role == RAFT_LEADER || now_ms < r->leader_ms;
}

// A server that adopts the pre-vote's term may answer as it was before that, or
// as it is afterward.
static void check_pre_vote(const struct raft *r,
                           const Raft__VoteRequest *request, bool is_granted,
                           int64_t now_ms)
{
    const struct raft *old = rules_old;
    bool adopts = request->term > old->current_term &&
                  r->current_term != old->current_term;
    if (adopts)
        rules_expect_adopted(r, request->term, NO_SERVER, now_ms);
    else
        rules_expect_same(&PRE_VOTE_IS_FREE, r, PART_ALL);
    if (old->role != RAFT_LEADER)
        rules_expect_same(&PRE_VOTE_IS_FREE, r, PART_TIMER);
    bool had_leader = has_live_leader(old, now_ms);
    bool has_leader = adopts ? has_live_leader(r, now_ms) : had_leader;
    if (is_granted) {
        expect_candidate_not_behind(request);
        rule_expect(&PRE_VOTE_ANSWER, !had_leader || !has_leader,
                    "vote_granted is true, but the server %s",
                    old->role == RAFT_LEADER
                        ? "is the leader"
                        : "has heard from a leader recently");
    } else {
        rule_expect(&PRE_VOTE_ANSWER,
                    had_leader || has_leader || is_candidate_behind(request),
                    "vote_granted is false; expected true");
    }
}

// `earlier` is the vote that the server had cast in the request's term.
static void check_grant(const struct raft *r, const Raft__VoteRequest *request,
                        int earlier, int64_t now_ms)
{
    int candidate = (int)request->candidate_id;
    rule_expect(&ONE_VOTE, earlier == NO_SERVER || earlier == candidate,
                "vote_granted is true, but the server had voted for %d",
                earlier);
    if (earlier == NO_SERVER) {
        expect_candidate_not_behind(request);
        rules_expect_new_timer(&VOTE_TIMER, r, now_ms);
    }
}

// A server that already knows the winner of the term may save its vote.
static void check_refusal(const struct raft *r,
                          const Raft__VoteRequest *request, int earlier)
{
    const struct raft *old = rules_old;
    bool is_new_term = request->term > old->current_term;
    bool knows_winner = !is_new_term && old->leader != NO_SERVER;
    if (!is_candidate_behind(request)) {
        rule_expect(&ONE_VOTE, earlier != (int)request->candidate_id,
                    "vote_granted is false, but the server had voted for %d",
                    earlier);
        rule_expect(&GRANTS, earlier != NO_SERVER || knows_winner,
                    "vote_granted is false; expected true");
    }
    if (old->role != RAFT_LEADER || !is_new_term)
        rules_expect_same(&VOTE_TIMER, r, PART_TIMER);
}

static void check_vote(const struct raft *r, const Raft__VoteRequest *request,
                       bool is_granted, int64_t now_ms)
{
    const struct raft *old = rules_old;
    bool is_new_term = request->term > old->current_term;
    int earlier = is_new_term ? NO_SERVER : old->voted_for;
    int vote = is_granted ? (int)request->candidate_id : earlier;
    if (is_new_term)
        rules_expect_adopted(r, request->term,
                             is_granted ? r->voted_for : NO_SERVER, now_ms);
    if (is_granted)
        check_grant(r, request, earlier, now_ms);
    else
        check_refusal(r, request, earlier);
    rules_expect_vote(&ONE_VOTE, r, vote);
    if (is_new_term)
        return;
    rules_expect_vote_reported(r);
    rules_expect_same(&ONLY_VOTES, r, PART_TERM | PART_LOG | PART_COMMIT);
    // A voter may call become_follower, for example to give up its pre-vote.
    bool has_stepped_down = r->role == RAFT_FOLLOWER && r->leader == NO_SERVER;
    if (!is_granted || !has_stepped_down)
        rules_expect_same(&ONLY_VOTES, r, PART_ROLE);
}

void rules_after_vote_request(const struct raft *r,
                              const Raft__VoteRequest *request,
                              const Raft__VoteReply *reply, int64_t now_ms)
{
    if (rules_step < 1)
        return;
    if (request->term < rules_old->current_term) {
        rule_expect(&LOWER_TERM, !reply->vote_granted,
                    "vote_granted is true, but the server was in term %" PRIu64,
                    rules_old->current_term);
        rules_expect_same(&LOWER_TERM, r, PART_ALL);
    } else if (request->pre_vote) {
        check_pre_vote(r, request, reply->vote_granted, now_ms);
    } else {
        check_vote(r, request, reply->vote_granted, now_ms);
    }
    rules_expect_reply_term(r, reply->term);
}

// --- Rounds ------------------------------------------------------------------

// A solution may keep its own vote in `votes`, or add it when it counts.
static uint32_t others_in(const struct raft *r, uint32_t servers)
{
    return servers & ~server_bit(r->me);
}

// Returns a set of servers as a text, such as "{0, 2}".
static const char *shown_set(uint32_t servers)
{
    char members[4 * RAFT_SERVERS_MAX] = "";
    int size = 0;
    for (unsigned i = 0; i < RAFT_SERVERS_MAX; i++)
        if (servers & server_bit(i))
            size += sprintf(members + size, "%s%u", size > 0 ? ", " : "", i);
    return unit_text("{%s}", members);
}

static void expect_votes(const struct rule_text *rule, const struct raft *r,
                         uint32_t wanted)
{
    uint32_t own = r->votes & server_bit(r->me);
    rule_expect(rule, others_in(r, r->votes) == others_in(r, wanted),
                "`votes` is %s; expected %s", shown_set(r->votes),
                shown_set(others_in(r, wanted) | own));
}

static void expect_new_round(const struct raft *r)
{
    expect_votes(&NEW_ROUND, r, 0);
    for (unsigned i = 0; i < r->servers; i++)
        rule_expect(&NEW_ROUND, i == r->me || !r->progress[i].asked,
                    "progress[%u].asked is still true", i);
}

static void expect_own_term(const struct raft *r)
{
    rules_expect_number(&ELECTION_BEGINS, "current_term", r->current_term,
                        rules_old->current_term + 1);
    rules_expect_vote(&ELECTION_BEGINS, r, (int)r->me);
    rules_expect_vote_reported(r);
}

static void expect_candidate(const struct raft *r, int64_t now_ms)
{
    rules_expect_role(&ELECTION_BEGINS, r, RAFT_CANDIDATE, NO_SERVER);
    expect_own_term(r);
    rules_expect_new_timer(&ELECTION_BEGINS, r, now_ms);
    expect_new_round(r);
    rules_expect_same(&ELECTION_BEGINS, r, PART_LOG | PART_COMMIT);
}

static void expect_leader(const struct raft *r)
{
    uint64_t no_op = rules_old_last_index() + 1;
    rules_expect_role(&WINNING, r, RAFT_LEADER, (int)r->me);
    rules_expect_last_index(&WINNING, r, no_op);
    rules_expect_entry(&WINNING, raft_log_at(&r->log, no_op), no_op,
                       r->current_term, slice_of(NULL, 0));
}

// --- Replies -----------------------------------------------------------------

static bool is_in_round(const struct raft *r, const Raft__VoteRequest *request)
{
    bool has_role = request->pre_vote ? r->role == RAFT_PRE_CANDIDATE
                                      : r->role == RAFT_CANDIDATE;
    return has_role && r->current_term == request->term;
}

// The reply to a pre-vote may be of an earlier round in the same term. A
// solution can tell so while it has not asked again, and may ignore the reply.
static bool may_have_ignored(const struct raft *r, unsigned from)
{
    return !rules_old->progress[from].asked && r->role == RAFT_PRE_CANDIDATE &&
           r->votes == rules_old->votes;
}

void rules_after_vote_reply(const struct raft *r, unsigned from,
                            const Raft__VoteRequest *request,
                            const Raft__VoteReply *reply, int64_t now_ms)
{
    const struct raft *old = rules_old;
    if (rules_step < 2)
        return;
    if (reply->term > old->current_term) {
        rules_expect_adopted(r, reply->term, NO_SERVER, now_ms);
        return;
    }
    bool counts = reply->vote_granted && is_in_round(old, request) &&
                  !may_have_ignored(r, from);
    uint32_t votes = old->votes | (counts ? server_bit(from) : 0);
    if (!counts || !is_quorum(r, votes | server_bit(r->me))) {
        rules_expect_same(&COUNTING, r, PART_ROLE); // is named before the term
        rules_expect_same(&COUNTING, r, PART_ALL & ~PART_TIMER);
        if (r->role == RAFT_PRE_CANDIDATE || r->role == RAFT_CANDIDATE)
            expect_votes(&COUNTING, r, votes);
    } else if (request->pre_vote) {
        expect_candidate(r, now_ms);
    } else {
        expect_leader(r);
        rules_expect_same(&WINNING, r, PART_TERM | PART_VOTE | PART_COMMIT);
    }
}

// --- Timeouts ----------------------------------------------------------------

static void check_quorum(const struct raft *r, int64_t now_ms)
{
    if (is_quorum(r, rules_old->heard | server_bit(r->me))) {
        rules_expect_same(&QUORUM_CHECK, r, PART_ROLE);
        rule_expect(&QUORUM_CHECK, others_in(r, r->heard) == 0,
                    "`heard` is still %s", shown_set(r->heard));
        rules_expect_new_timer(&QUORUM_CHECK, r, now_ms);
    } else {
        rules_expect_role(&QUORUM_CHECK, r, RAFT_FOLLOWER, NO_SERVER);
    }
    rules_expect_same(&QUORUM_CHECK, r, PART_TERM | PART_VOTE | PART_LOG);
}

// A solution without pre-votes passes here, so that it loses only the points of
// the tests that are about them.
void rules_after_tick(const struct raft *r, int64_t now_ms)
{
    if (rules_step < 2)
        return;
    if (now_ms < rules_old->election_ms) {
        rules_expect_same(&TIMER_RUNS, r, PART_ALL);
    } else if (rules_old->role == RAFT_LEADER) {
        check_quorum(r, now_ms);
    } else if (r->servers == 1) {
        expect_leader(r);
        expect_own_term(r);
    } else if (r->role == RAFT_CANDIDATE &&
               r->current_term != rules_old->current_term) {
        expect_candidate(r, now_ms);
    } else {
        rules_expect_role(&PRE_VOTE_BEGINS, r, RAFT_PRE_CANDIDATE, NO_SERVER);
        rules_expect_same(&PRE_VOTE_BEGINS, r,
                          PART_TERM | PART_VOTE | PART_LOG | PART_COMMIT);
        rules_expect_new_timer(&PRE_VOTE_BEGINS, r, now_ms);
        expect_new_round(r);
    }
}
