// proposer_rules.c - the rules of the proposer, checked after each call.
//
// The checks keep a list of the votes, and ask whether it justifies the state
// and the value that the core reports. They depend only on the fields that a
// round needs in step 4. The others appear in a failure, to locate the mistake.
#include "lab3-paxos/tests/proposer_rules.h"

#include <stdio.h>

#include "grading/harness/check/rule.h"
#include "lab3-paxos/tests/acceptor_rules.h"
#include "lab3-paxos/tests/ballots.h"
#include "lab3-paxos/tests/sample_values.h"

// --- The rules ---------------------------------------------------------------

static const struct rule_text BEGINS = {
    "1.6", "A round begins in phase 1, with a ballot of peer `me`. It keeps "
           "that ballot in both phases."};
static const struct rule_text HIGHER_BALLOT = {
    "1.6", "A round's ballot is higher than every ballot that this peer has "
           "seen, in its own rounds or in a rejection."};
static const struct rule_text KEEPS_SEEN = {
    "1.6", "`seen` is the highest ballot seen. proposer_init sets it, and a "
           "rejection with a higher ballot raises it."};
static const struct rule_text RETURNS_STATE = {
    "1.6", "proposer_on_vote sets `state`, and returns it."};
static const struct rule_text QUORUM = {
    "1.6", "A phase succeeds with the vote that completes a majority of all "
           "peers. A vote counts only for its own round and phase, and each "
           "peer counts once."};
static const struct rule_text FAILS = {
    "1.9", "A round fails as soon as a quorum is impossible in this phase, and "
           "not before. Each peer counts once."};
static const struct rule_text FORGOTTEN_FAILS = {
    "1.9", "A round fails as soon as a vote says FORGOTTEN."};
static const struct rule_text ADOPTS_DECISION = {
    "1.7", "A vote that says DECIDED ends the round with a copy of that vote's "
           "value. Only such a vote sets `was_decided`."};
static const struct rule_text ADOPTS_HIGHEST = {
    "1.7", "The proposer copies the value with the highest ballot among this "
           "round's promises, even an empty value, and keeps it in phase 2."};
static const struct rule_text PROPOSES_OWN = {
    "1.7", "If no promise of this round has a value, the proposer proposes its "
           "own value."};

// --- What the calls so far have shown ----------------------------------------

enum first_vote { NOT_YET, GRANTED, NOT_GRANTED };

struct proposal {
    uint64_t ballot; // BALLOT_NONE for the proposer's own value
    struct slice value;
};

static struct proposer proposer;
static struct facts {
    unsigned peers;
    struct slice own_value;
    uint64_t highest_shown; // by proposer_init, or by a rejection that counts
    uint64_t ballot;        // of the latest round

    enum proposer_state state;
    enum first_vote votes[PAXOS_PEERS_MAX]; // in this phase
    struct proposal counted;                // the highest in the promises

    // What the fields held when this phase began.
    uint32_t yes_at_first, no_at_first;
    uint64_t adopted_at_first; // when the round began

    bool is_in_group; // of votes that are listed as one call
} facts;

static unsigned count_of(enum first_vote vote)
{
    unsigned count = 0;
    for (unsigned peer = 0; peer < facts.peers; peer++)
        count += facts.votes[peer] == vote;
    return count;
}

static void enter(enum proposer_state state)
{
    facts.state = state;
    for (unsigned peer = 0; peer < facts.peers; peer++)
        facts.votes[peer] = NOT_YET;
    facts.yes_at_first = proposer.yes;
    facts.no_at_first = proposer.no;
}

static void note_promise(struct proposal *highest, const Px__Vote *vote)
{
    if (vote->accepted > highest->ballot)
        *highest = (struct proposal){vote->accepted, value_in_vote(vote)};
}

static void note_vote(unsigned peer, const Px__Vote *vote)
{
    bool is_granted = vote != NULL && vote->verdict == PX__VERDICT__OK;
    bool is_promise = is_granted && facts.state == PROPOSER_PHASE_1;
    if (facts.votes[peer] != NOT_YET)
        return;
    facts.votes[peer] = is_granted ? GRANTED : NOT_GRANTED;
    if (is_promise)
        note_promise(&facts.counted, vote);
    if (vote != NULL && vote->promised > facts.highest_shown)
        facts.highest_shown = vote->promised;
}

// --- Texts -------------------------------------------------------------------

const char *shown_proposer_state(int state)
{
    return UNIT_ENUM(state, PROPOSER_PHASE_1, PROPOSER_PHASE_2,
                     PROPOSER_DECIDED, PROPOSER_FAILED);
}

// Returns "{0, 2}" for the bits 0 and 2.
static const char *shown_peers(uint32_t bits)
{
    char list[4 * 32] = "";
    int size = 0;
    for (unsigned peer = 0; peer < 32; peer++)
        if ((bits >> peer & 1) != 0)
            size += snprintf(list + size, sizeof list - (size_t)size, "%s%u",
                             size > 0 ? ", " : "", peer);
    return unit_text("{%s}", list);
}

static void record_fields(void)
{
    if (!unit_is_recording() || facts.is_in_group)
        return;
    unit_state("ballot", "none", shown_ballot(proposer.ballot));
    unit_state("seen", "none", shown_ballot(proposer.seen));
    unit_state("yes", "{}", shown_peers(proposer.yes));
    unit_state("no", "{}", shown_peers(proposer.no));
    unit_state("adopted_ballot", "none", shown_ballot(proposer.adopted_ballot));
    unit_state("adopted", "\"\"", shown_value(buf_slice(&proposer.adopted)));
    unit_state("was_decided", "false", unit_bool(proposer.was_decided));
}

static const char *shown_votes(void)
{
    return unit_text(
        "of %u peers, %u said OK in this phase, and %u rejected or timed out",
        facts.peers, count_of(GRANTED), count_of(NOT_GRANTED));
}

// Returns "", or a remark on what an earlier call has left in the fields. That
// call is then the likely cause of a failure.
static const char *shown_leftovers(void)
{
    if (facts.yes_at_first == 0 && facts.no_at_first == 0)
        return "";
    bool is_first_phase = facts.state == PROPOSER_PHASE_1;
    return unit_text("; %s left `yes` %s and `no` %s when it began this phase",
                     is_first_phase ? "proposer_begin" : "proposer_on_vote",
                     shown_peers(facts.yes_at_first),
                     shown_peers(facts.no_at_first));
}

// --- The state ---------------------------------------------------------------

static void expect_state(const struct rule_text *rule,
                         enum proposer_state wanted)
{
    rule_expect(rule, proposer.state == wanted, "`state` is %s; expected %s%s",
                shown_proposer_state((int)proposer.state),
                shown_proposer_state((int)wanted), shown_leftovers());
}

static void check_count(void)
{
    enum proposer_state state = proposer.state;
    bool has_quorum = 2 * count_of(GRANTED) > facts.peers;
    bool is_hopeless = 2 * count_of(NOT_GRANTED) >= facts.peers;
    bool has_failed = state == PROPOSER_FAILED;
    bool has_succeeded = !has_failed && state != facts.state;
    rule_expect(&QUORUM, has_succeeded == has_quorum,
                "the result is %s, but %s%s", shown_proposer_state((int)state),
                shown_votes(), shown_leftovers());
    rule_expect(&FAILS, has_failed == is_hopeless, "the result is %s, but %s%s",
                shown_proposer_state((int)state), shown_votes(),
                shown_leftovers());
    if (has_succeeded)
        expect_state(&QUORUM, facts.state == PROPOSER_PHASE_1
                                  ? PROPOSER_PHASE_2
                                  : PROPOSER_DECIDED);
}

static void check_ballots(void)
{
    rule_expect(&KEEPS_SEEN, proposer.seen >= facts.highest_shown,
                "`seen` is %s; expected at least %s%s",
                shown_ballot(proposer.seen), shown_ballot(facts.highest_shown),
                shown_leftovers());
    bool has_ended =
        proposer.state == PROPOSER_DECIDED || proposer.state == PROPOSER_FAILED;
    rule_expect(&BEGINS, has_ended || proposer.ballot == facts.ballot,
                "`ballot` has changed from %s to %s",
                shown_ballot(facts.ballot), shown_ballot(proposer.ballot));
}

// --- The value ---------------------------------------------------------------

// These two fail the test because proposer_value is wrong. Use the first if the
// fields are as the header describes them, and the second otherwise.
[[noreturn]] static void fail_at_getter(const struct rule_text *rule,
                                        struct slice wanted)
{
    unit_call("proposer_value()");
    struct slice value = proposer_value(&proposer);
    unit_result("%s", shown_value(value));
    rule_fail(__FILE__, __LINE__, rule, "the result is %s; expected %s",
              shown_value(value), shown_value(wanted));
}

[[noreturn]] static void fail_at_vote(const struct rule_text *rule,
                                      struct slice wanted, const char *remark)
{
    rule_fail(__FILE__, __LINE__, rule,
              "proposer_value now returns %s; expected %s (`adopted` is %s, "
              "and `adopted_ballot` is %s)%s",
              shown_value(proposer_value(&proposer)), shown_value(wanted),
              shown_value(buf_slice(&proposer.adopted)),
              shown_ballot(proposer.adopted_ballot), remark);
}

static bool has_adopted(struct slice value)
{
    return slice_equal(buf_slice(&proposer.adopted), value);
}

static bool has_kept_own_value(void)
{
    return proposer.own_value.data == facts.own_value.data &&
           proposer.own_value.size == facts.own_value.size;
}

static const char *shown_cause_of_value(void)
{
    if (facts.adopted_at_first != BALLOT_NONE)
        return unit_text("; proposer_begin left `adopted_ballot` at %s",
                         shown_ballot(facts.adopted_at_first));
    if (!has_kept_own_value())
        return "; `own_value` is no longer what proposer_init has set";
    return shown_leftovers();
}

static void check_chosen_value(void)
{
    struct slice value = proposer_value(&proposer);
    struct proposal wanted = facts.counted;
    if (slice_equal(value, wanted.value))
        return;
    bool is_own = wanted.ballot == BALLOT_NONE;
    const struct rule_text *rule = is_own ? &PROPOSES_OWN : &ADOPTS_HIGHEST;
    bool is_stored = is_own ? has_kept_own_value() : has_adopted(wanted.value);
    if (is_stored && proposer.adopted_ballot == wanted.ballot &&
        !proposer.was_decided)
        fail_at_getter(rule, wanted.value);
    fail_at_vote(rule, wanted.value, shown_cause_of_value());
}

static void expect_was_decided(bool wanted)
{
    rule_expect(&ADOPTS_DECISION, proposer.was_decided == wanted,
                "`was_decided` is %s; expected %s",
                unit_bool(proposer.was_decided), unit_bool(wanted));
}

static void check_decision(struct slice decision)
{
    expect_state(&ADOPTS_DECISION, PROPOSER_DECIDED);
    expect_was_decided(true);
    if (slice_equal(proposer_value(&proposer), decision))
        return;
    if (has_adopted(decision))
        fail_at_getter(&ADOPTS_DECISION, decision);
    fail_at_vote(&ADOPTS_DECISION, decision, "");
}

// --- The calls ---------------------------------------------------------------

// A peer's second vote does not count, but it may end the round if it says
// DECIDED or FORGOTTEN.
static void check_vote(const Px__Vote *vote, bool is_first)
{
    bool is_heeded =
        vote != NULL && (is_first || proposer.state != facts.state);
    if (is_heeded && vote->verdict == PX__VERDICT__DECIDED) {
        check_decision(value_in_vote(vote));
    } else if (is_heeded && vote->verdict == PX__VERDICT__FORGOTTEN) {
        expect_state(&FORGOTTEN_FAILS, PROPOSER_FAILED);
    } else {
        check_count();
        if (proposer.state == PROPOSER_DECIDED)
            expect_was_decided(false);
        if (proposer.state == PROPOSER_PHASE_2 ||
            proposer.state == PROPOSER_DECIDED)
            check_chosen_value();
    }
}

// Passes a copy of the vote, whose value is overwritten after the call.
static enum proposer_state pass_vote(unsigned peer, const Px__Vote *vote)
{
    if (vote == NULL)
        return proposer_on_vote(&proposer, peer, NULL);
    struct slice lent = sample_value_lend(value_in_vote(vote));
    Px__Vote copy = *vote;
    copy.value.data = (uint8_t *)lent.data;
    enum proposer_state state = proposer_on_vote(&proposer, peer, &copy);
    sample_value_take_back();
    return state;
}

enum proposer_state judged_proposer_on_vote(unsigned peer, const Px__Vote *vote)
{
    if (unit_is_recording())
        unit_call("proposer_on_vote(peer %u, %s)", peer,
                  shown_whole_vote(vote));
    enum proposer_state state = pass_vote(peer, vote);
    if (unit_is_recording())
        unit_result("%s", shown_proposer_state((int)state));
    record_fields();
    rule_expect(&RETURNS_STATE, state == proposer.state,
                "the result is %s, but `state` is %s",
                shown_proposer_state((int)state),
                shown_proposer_state((int)proposer.state));
    bool is_first = facts.votes[peer] == NOT_YET;
    note_vote(peer, vote);
    check_vote(vote, is_first);
    check_ballots();
    if (state != facts.state)
        enter(state);
    return state;
}

void judged_proposer_on_votes(uint32_t voters, const Px__Vote *vote)
{
    if (unit_is_recording())
        unit_calls_begin("proposer_on_vote(each peer of %s, %s)",
                         shown_peers(voters), shown_whole_vote(vote));
    facts.is_in_group = true;
    for (unsigned peer = 0; peer < facts.peers; peer++)
        if ((voters >> peer & 1) != 0)
            judged_proposer_on_vote(peer, vote);
    facts.is_in_group = false;
    unit_calls_end();
    record_fields();
}

static void check_new_ballot(uint64_t seen_before, unsigned me)
{
    uint64_t now = proposer.ballot;
    uint64_t highest =
        facts.ballot > facts.highest_shown ? facts.ballot : facts.highest_shown;
    bool is_mine = ballot_is_valid(now) && ballot_peer(now) == me;
    if (is_mine && now > highest)
        return;
    // If the core has used a faulty ballot_above, the failure names that.
    if (now == ballot_above(seen_before, me) &&
        (!is_mine || now <= seen_before))
        judged_ballot_above(seen_before, me);
    rule_expect(&HIGHER_BALLOT, now > highest,
                "`ballot` is %s; expected one above %s (`seen` was %s)",
                shown_ballot(now), shown_ballot(highest),
                shown_ballot(seen_before));
    rule_fail(__FILE__, __LINE__, &BEGINS,
              "`ballot` is %s, which is not a valid ballot of peer %u",
              shown_ballot(now), me);
}

void judged_proposer_begin(unsigned me)
{
    uint64_t seen_before = proposer.seen;
    unit_call("proposer_begin(peer %u)", me);
    proposer_begin(&proposer, me);
    record_fields();
    enter(PROPOSER_PHASE_1);
    expect_state(&BEGINS, PROPOSER_PHASE_1);
    check_new_ballot(seen_before, me);
    facts.ballot = proposer.ballot;
    check_ballots();
    facts.counted = (struct proposal){BALLOT_NONE, facts.own_value};
    facts.adopted_at_first = proposer.adopted_ballot;
}

void judged_proposer_release(void)
{
    proposer_release(&proposer);
}

const struct proposer *
judged_proposer_init(unsigned peers, struct slice own_value, uint64_t seen)
{
    judged_proposer_release();
    unit_scenario("%u peer%s, own value %s, seen %s; ballots are ROUND.PEER",
                  peers, peers == 1 ? "" : "s", shown_value(own_value),
                  shown_ballot(seen));
    facts = (struct facts){
        .peers = peers, .own_value = own_value, .highest_shown = seen};
    proposer_init(&proposer, peers, own_value, seen);
    return &proposer;
}
