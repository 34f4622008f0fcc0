// The core of an acceptor, and ballots.
#include <string.h>

#include "grading/harness/check/expect.h"
#include "grading/harness/check/graded.h"
#include "lab3-paxos/acceptor.h"
#include "lab3-paxos/paxos.h"
#include "lab3-paxos/tests/ballots.h"
#include "lab3-paxos/tests/points.h"

static struct acceptor a;

static void begin(void)
{
    unit_scenario("at a new acceptor; ballots are ROUND.PEER");
    acceptor_init(&a);
}

static const char *shown_verdict(int verdict)
{
    return unit_proto_enum(&px__verdict__descriptor, verdict);
}

static void note_changes(void)
{
    if (!unit_observes())
        return;
    unit_state("promised", "none", shown_ballot(a.promised));
    unit_state("accepted", "none", shown_ballot(a.accepted));
    unit_state("value", "\"\"", unit_quoted(buf_slice(&a.value)));
    unit_state("decided", "false", unit_bool(a.decided));
}

static Px__Vote noted(Px__Vote vote)
{
    unit_result("%s", shown_vote(&vote));
    note_changes();
    return vote;
}

// The vote must have this verdict, ballot (`promised` or `accepted`) and value.
static void expect_vote_at(int line, Px__Vote vote, Px__Verdict verdict,
                           uint64_t of, const char *value)
{
    bool is_refusal = verdict == PX__VERDICT__REJECTED;
    Px__Vote wanted = PX__VOTE__INIT;
    wanted.verdict = verdict;
    wanted.promised = is_refusal ? of : BALLOT_NONE;
    wanted.accepted = is_refusal ? BALLOT_NONE : of;
    wanted.value = (ProtobufCBinaryData){strlen(value), (uint8_t *)value};
    if (vote.verdict != verdict ||
        (is_refusal ? vote.promised : vote.accepted) != of ||
        !slice_equal(slice_of(vote.value.data, vote.value.len),
                     slice_text(value)))
        unit_fail_value(__FILE__, line, unit_last_result(), shown_vote(&wanted),
                        "%s", unit_last_call());
}

#define EXPECT_VOTE(...) expect_vote_at(__LINE__, __VA_ARGS__)
#define OK PX__VERDICT__OK
#define REJECTED PX__VERDICT__REJECTED
#define DECIDED PX__VERDICT__DECIDED

static Px__Vote prepare(uint64_t b)
{
    unit_call("acceptor_prepare(%s)", shown_ballot(b));
    return noted(acceptor_prepare(&a, b));
}

static Px__Vote accept(uint64_t b, const char *value)
{
    unit_call("acceptor_accept(%s, \"%s\")", shown_ballot(b), value);
    return noted(acceptor_accept(&a, b, slice_text(value)));
}

static bool decide(const char *value)
{
    unit_call("acceptor_decide(\"%s\")", value);
    bool result = unit_truth(acceptor_decide(&a, slice_text(value)));
    note_changes();
    return result;
}

static bool is_valid(uint64_t b)
{
    unit_call("ballot_is_valid(%s)", shown_ballot(b));
    return unit_truth(ballot_is_valid(b));
}

// --- Ballots ---------------------------------------------------------------

static void ballots_are_unique_and_increase(void *arg)
{
    for (unsigned k = 0; k < PAXOS_PEERS_MAX; k++) {
        uint64_t seen = BALLOT_NONE;
        for (unsigned i = 0; i < 300; i++) {
            unsigned other = (k + i) % PAXOS_PEERS_MAX;
            uint64_t b = ballot_above(seen, k);
            unit_call("ballot_above(%s, peer %u)", shown_ballot(seen), k);
            unit_result("%s", shown_ballot(b));
            expect_ballot_above(b, seen, "%s", unit_last_call());
            expect_eq(ballot_peer(b), k, "the peer of %s", unit_last_call());
            expect_true(is_valid(b));
            expect_eq(ballot_round(b), ballot_round(seen) + 1,
                      "the round of ballot_above(%s, peer %u)",
                      shown_ballot(seen), k);
            ck_assert_msg(b != ballot_above(seen, k ^ 1),
                          "ballot_above(%s) is %s for both peer %u and peer %u",
                          shown_ballot(seen), shown_ballot(b), k, k ^ 1);
            seen = ballot(ballot_round(b), other);
        }
    }
    expect_false(is_valid(BALLOT_NONE));
    expect_true(is_valid(ballot(BALLOT_ROUND_MAX, 0)));
    expect_false(is_valid(ballot(BALLOT_ROUND_MAX + 1, 0)));
    expect_false(is_valid(UINT64_MAX));
}

// --- Acceptors -------------------------------------------------------------

static void promises_never_fall(void *arg)
{
    begin();
    EXPECT_VOTE(prepare(ballot(5, 1)), OK, 0, "");
    EXPECT_VOTE(prepare(ballot(5, 0)), REJECTED, ballot(5, 1), "");
    EXPECT_VOTE(prepare(ballot(5, 1)), REJECTED, ballot(5, 1),
                ""); // a ballot is promised once
    EXPECT_VOTE(prepare(ballot(5, 2)), OK, 0, "");
    expect_ballot(a.promised, ballot(5, 2), "the acceptor's `promised`");
    acceptor_release(&a);

    begin();
    prepare(ballot(5, 1));
    EXPECT_VOTE(accept(ballot(4, 7), "low"), REJECTED, ballot(5, 1), "");
    expect_ballot(a.accepted, BALLOT_NONE, "the acceptor's `accepted`");
    expect_enum(shown_verdict, accept(ballot(5, 1), "a").verdict, OK, "%s",
                unit_last_call());
    expect_enum(shown_verdict, accept(ballot(7, 0), "b").verdict, OK, "%s",
                unit_last_call()); // without Prepare
    expect_enum(shown_verdict, accept(ballot(7, 0), "b").verdict, OK, "%s",
                unit_last_call()); // twice
    EXPECT_VOTE(prepare(ballot(6, 0)), REJECTED, ballot(7, 0), "");
    EXPECT_VOTE(prepare(ballot(8, 0)), OK, ballot(7, 0), "b");
    EXPECT_VOTE(accept(ballot(7, 0), "b"), REJECTED, ballot(8, 0), "");
    acceptor_release(&a);
}

static void a_promise_carries_the_last_accepted_value(void *arg)
{
    begin();
    accept(ballot(1, 0), "a long value, to be replaced");
    accept(ballot(2, 0), "");
    EXPECT_VOTE(prepare(ballot(3, 0)), OK, ballot(2, 0), "");
    accept(ballot(3, 0), "c");
    EXPECT_VOTE(prepare(ballot(4, 0)), OK, ballot(3, 0), "c");
    accept(ballot(4, 0), "c"); // the same value, with a higher ballot
    EXPECT_VOTE(prepare(ballot(5, 0)), OK, ballot(4, 0), "c");
    acceptor_release(&a);
}

static void a_decided_value_never_changes(void *arg)
{
    begin();
    accept(ballot(1, 0), "a");
    prepare(ballot(2, 1));
    expect_true(decide("b"));
    EXPECT_VOTE(prepare(ballot(2, 0)), DECIDED, 0, "b"); // too low
    EXPECT_VOTE(accept(ballot(2, 0), "c"), DECIDED, 0, "b");
    expect_true(decide("b")); // again
    expect_false(decide("c"));
    expect_false(decide(""));
    EXPECT_VOTE(prepare(ballot(9, 0)), DECIDED, 0, "b");
    EXPECT_VOTE(accept(ballot(9, 0), "c"), DECIDED, 0, "b");
    EXPECT_VOTE(accept(ballot(1, 0), "a"), DECIDED, 0, "b");
    acceptor_release(&a);
    begin(); // an acceptor without any earlier message
    expect_true(decide(""));
    EXPECT_VOTE(prepare(ballot(1, 0)), DECIDED, 0, "");
    acceptor_release(&a);
}

// --- The registry ----------------------------------------------------------

#define GRADED(section_, weight_, name_, run_, claim_)                         \
    WEIGHTED_TEST("3a", section_, weight_, GRADED_SAFETY, name_, run_, claim_)

static const struct graded_test tests[] = {
    GRADED("1.6", 1, "ballots are unique and increase",
           ballots_are_unique_and_increase,
           "A peer has a ballot of its own above each that it has seen."),
    GRADED(
        "1.5", 1, "promises never fall", promises_never_fall,
        "A ballot is promised once, and no lower one is promised or accepted "
        "after that. Accepting a ballot promises it."),
    GRADED("1.5", 1, "a promise carries the last accepted value",
           a_promise_carries_the_last_accepted_value,
           "A promise carries the value that was accepted last, and its "
           "ballot."),
    GRADED("1.5", 1, "a decided value never changes",
           a_decided_value_never_changes,
           "An acceptor that knows the decision answers every request with "
           "it."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab3 acceptor", tests,
                       sizeof tests / sizeof tests[0]);
}
