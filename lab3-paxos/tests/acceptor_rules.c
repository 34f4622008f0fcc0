// acceptor_rules.c - the rules of the acceptor, checked after each call.
//
// Each vote is judged by the votes before it. A field of a vote that has no
// meaning for its verdict (peer.proto) may hold anything.
#include "lab3-paxos/tests/acceptor_rules.h"

#include "grading/harness/check/rule.h"
#include "lab3-paxos/tests/ballots.h"
#include "lab3-paxos/tests/sample_values.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text PROMISES = {
    "1.5", "An acceptor promises a ballot if it is higher than every ballot "
           "that it has promised before, and rejects it otherwise."};
static const struct rule_text ACCEPTS = {
    "1.5", "An acceptor grants every Accept, even a duplicate, unless it has "
           "promised a higher ballot. Then it rejects the Accept."};
static const struct rule_text PROMISE_REPORTS = {
    "1.5", "Each promise reports the last accepted value, with that value's "
           "ballot."};
static const struct rule_text REJECTION_REPORTS = {
    "1.5", "A rejection reports the promised ballot."};
static const struct rule_text KEEPS_PROMISE = {
    "1.5", "`promised` is the highest ballot that was promised, and never "
           "falls. Accepting a ballot also promises it."};
static const struct rule_text KEEPS_ACCEPTED = {
    "1.5", "`value` is a copy of the value that was accepted last, and "
           "`accepted` is the ballot of that Accept."};
static const struct rule_text REPORTS_DECISION = {
    "1.5", "An acceptor that knows the decision reports it in every vote, "
           "whatever the ballot."};
static const struct rule_text KEEPS_DECISION = {
    "1.5", "The first acceptor_decide sets `decided`, and copies the decision "
           "to `value`. After that, these fields never change."};
static const struct rule_text REPORTS_CONFLICT = {
    "1.5", "acceptor_decide returns false if another value was decided before, "
           "and true otherwise."};
static const struct rule_text NEXT_BALLOT = {
    "1.6", "ballot_above returns the lowest ballot of `peer` in a round above "
           "that of `seen`. A ballot is round * PAXOS_PEERS_MAX + peer."};

// --- What the calls so far have shown ----------------------------------------

static struct acceptor acceptor;
static struct facts {
    uint64_t highest_granted; // the ballot of a Prepare or Accept that got OK
    uint64_t last_accept;     // the ballot of the last Accept that got OK,
    struct slice last_value;  // and its value
    bool has_decision;
    struct slice decision;
} facts;

struct slice value_in_vote(const Px__Vote *vote)
{
    return slice_of(vote->value.data, vote->value.len);
}

static const char *shown_verdict(Px__Verdict verdict)
{
    return unit_proto_enum(&px__verdict__descriptor, (int)verdict);
}

const char *shown_whole_vote(const Px__Vote *vote)
{
    if (vote == NULL || vote->value.len == 0)
        return shown_vote(vote);
    const char *text = shown_verdict(vote->verdict);
    if (vote->promised != BALLOT_NONE)
        text = unit_text("%s, promised %s", text, shown_ballot(vote->promised));
    if (vote->accepted != BALLOT_NONE)
        text = unit_text("%s, accepted %s", text, shown_ballot(vote->accepted));
    return unit_text("%s, value %s", text, shown_value(value_in_vote(vote)));
}

// --- The acceptor's fields ---------------------------------------------------

static void record_fields(void)
{
    if (!unit_is_recording())
        return;
    unit_state("promised", "none", shown_ballot(acceptor.promised));
    unit_state("accepted", "none", shown_ballot(acceptor.accepted));
    unit_state("value", "\"\"", shown_value(buf_slice(&acceptor.value)));
    unit_state("decided", "false", unit_bool(acceptor.decided));
}

static void expect_value(const struct rule_text *rule, struct slice wanted)
{
    struct slice value = buf_slice(&acceptor.value);
    rule_expect(rule, slice_equal(value, wanted),
                "the acceptor's `value` is %s; expected %s", shown_value(value),
                shown_value(wanted));
}

// No vote depends on the ballots any more, so only the header's A1 and A2 hold.
static void check_fields_after_decision(void)
{
    expect_value(&KEEPS_DECISION, facts.decision);
    rule_expect(&KEEPS_PROMISE,
                acceptor.promised >= facts.highest_granted &&
                    acceptor.promised >= acceptor.accepted,
                "the acceptor's `promised` is %s, its `accepted` is %s, and it "
                "has promised %s",
                shown_ballot(acceptor.promised),
                shown_ballot(acceptor.accepted),
                shown_ballot(facts.highest_granted));
}

static void check_fields(void)
{
    rule_expect(&KEEPS_DECISION, acceptor.decided == facts.has_decision,
                "the acceptor's `decided` is %s; expected %s",
                unit_bool(acceptor.decided), unit_bool(facts.has_decision));
    if (facts.has_decision) {
        check_fields_after_decision();
        return;
    }
    rule_expect(&KEEPS_PROMISE, acceptor.promised == facts.highest_granted,
                "the acceptor's `promised` is %s; expected %s",
                shown_ballot(acceptor.promised),
                shown_ballot(facts.highest_granted));
    rule_expect(&KEEPS_ACCEPTED, acceptor.accepted == facts.last_accept,
                "the acceptor's `accepted` is %s; expected %s",
                shown_ballot(acceptor.accepted),
                shown_ballot(facts.last_accept));
    expect_value(&KEEPS_ACCEPTED, facts.last_value);
}

// --- Votes -------------------------------------------------------------------

static void record_vote(const Px__Vote *vote)
{
    if (unit_is_recording())
        unit_result("%s", shown_whole_vote(vote));
    record_fields();
}

static void check_vote_after_decision(const Px__Vote *vote)
{
    rule_expect(&REPORTS_DECISION, vote->verdict == PX__VERDICT__DECIDED,
                "the verdict is %s; expected DECIDED",
                shown_verdict(vote->verdict));
    rule_expect(&REPORTS_DECISION,
                slice_equal(value_in_vote(vote), facts.decision),
                "the vote's `value` is %s; expected %s",
                shown_value(value_in_vote(vote)), shown_value(facts.decision));
}

// Returns whether the vote grants the request.
static bool check_verdict(const struct rule_text *rule, const Px__Vote *vote,
                          bool must_grant)
{
    if (facts.has_decision) {
        check_vote_after_decision(vote);
        return false;
    }
    Px__Verdict wanted = must_grant ? PX__VERDICT__OK : PX__VERDICT__REJECTED;
    rule_expect(rule, vote->verdict == wanted,
                "the verdict is %s; expected %s, since the highest promise "
                "before this call was %s",
                shown_verdict(vote->verdict), shown_verdict(wanted),
                shown_ballot(facts.highest_granted));
    rule_expect(&REJECTION_REPORTS,
                must_grant || vote->promised == facts.highest_granted,
                "the vote's `promised` is %s; expected %s",
                shown_ballot(vote->promised),
                shown_ballot(facts.highest_granted));
    return must_grant;
}

static void check_promise(const Px__Vote *vote)
{
    rule_expect(&PROMISE_REPORTS, vote->accepted == facts.last_accept,
                "the vote's `accepted` is %s; expected %s",
                shown_ballot(vote->accepted), shown_ballot(facts.last_accept));
    rule_expect(
        &PROMISE_REPORTS, slice_equal(value_in_vote(vote), facts.last_value),
        "the vote's `value` is %s; expected %s",
        shown_value(value_in_vote(vote)), shown_value(facts.last_value));
}

// --- The calls ---------------------------------------------------------------

Px__Vote judged_acceptor_prepare(uint64_t ballot)
{
    if (unit_is_recording())
        unit_call("acceptor_prepare(%s)", shown_ballot(ballot));
    Px__Vote vote = acceptor_prepare(&acceptor, ballot);
    record_vote(&vote);
    if (check_verdict(&PROMISES, &vote, ballot > facts.highest_granted)) {
        check_promise(&vote);
        facts.highest_granted = ballot;
    }
    check_fields();
    return vote;
}

Px__Vote judged_acceptor_accept(uint64_t ballot, struct slice value)
{
    if (unit_is_recording())
        unit_call("acceptor_accept(%s, %s)", shown_ballot(ballot),
                  shown_value(value));
    Px__Vote vote =
        acceptor_accept(&acceptor, ballot, sample_value_lend(value));
    record_vote(&vote);
    if (check_verdict(&ACCEPTS, &vote, ballot >= facts.highest_granted)) {
        facts.highest_granted = facts.last_accept = ballot;
        facts.last_value = value;
    }
    sample_value_take_back();
    check_fields();
    return vote;
}

bool judged_acceptor_decide(struct slice value)
{
    if (unit_is_recording())
        unit_call("acceptor_decide(%s)", shown_value(value));
    bool result =
        unit_truth(acceptor_decide(&acceptor, sample_value_lend(value)));
    record_fields();
    sample_value_take_back();
    if (!facts.has_decision)
        facts.decision = value;
    facts.has_decision = true;
    check_fields();
    rule_expect(&REPORTS_CONFLICT, result == slice_equal(value, facts.decision),
                "the result is %s, and the decision is %s", unit_bool(result),
                shown_value(facts.decision));
    return result;
}

void judged_acceptor_release(void)
{
    acceptor_release(&acceptor);
}

void judged_acceptor_init(void)
{
    judged_acceptor_release();
    unit_scenario("at a new acceptor; ballots are ROUND.PEER");
    facts = (struct facts){.has_decision = false};
    acceptor_init(&acceptor);
}

uint64_t judged_ballot_above(uint64_t seen, unsigned peer)
{
    if (unit_is_recording())
        unit_call("ballot_above(%s, peer %u)", shown_ballot(seen), peer);
    uint64_t next = ballot_above(seen, peer);
    if (unit_is_recording())
        unit_result("%s", shown_ballot(next));
    rule_expect(&NEXT_BALLOT, ballot_peer(next) == peer,
                "the result %s is a ballot of peer %u", shown_ballot(next),
                ballot_peer(next));
    rule_expect(&NEXT_BALLOT, ballot_round(next) - ballot_round(seen) == 1,
                "the result is in round %" PRIu64
                ", and `seen` in round %" PRIu64,
                ballot_round(next), ballot_round(seen));
    return next;
}
