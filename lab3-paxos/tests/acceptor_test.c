// The core of an acceptor, and ballots.
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "grading/harness/check/graded.h"
#include "lab3-paxos/acceptor.h"
#include "lab3-paxos/paxos.h"
#include "lab3-paxos/tests/points.h"

static struct acceptor a;

static void begin(void)
{
    acceptor_init(&a);
}

// Round r of peer k.
static uint64_t ballot(uint64_t r, unsigned k)
{
    return r * PAXOS_PEERS_MAX + k;
}

static const char *verdict_text(Px__Verdict verdict)
{
    static const char *const names[] = {"OK", "REJECTED", "DECIDED",
                                        "FORGOTTEN"};
    return verdict >= PX__VERDICT__OK && verdict <= PX__VERDICT__FORGOTTEN
               ? names[verdict]
               : "invalid";
}

static char text[300]; // of the last vote

// Is this the verdict, with this ballot (`promised` or `accepted`) and value?
static bool is(Px__Vote vote, Px__Verdict verdict, uint64_t of,
               const char *value)
{
    snprintf(text, sizeof text,
             "%s, promised %" PRIu64 ".%u, accepted %" PRIu64
             ".%u, value \"%.*s\"",
             verdict_text(vote.verdict), ballot_round(vote.promised),
             ballot_peer(vote.promised), ballot_round(vote.accepted),
             ballot_peer(vote.accepted), (int)vote.value.len,
             vote.value.len > 0 ? (const char *)vote.value.data : "");
    return vote.verdict == verdict &&
           (verdict == PX__VERDICT__REJECTED ? vote.promised : vote.accepted) ==
               of &&
           slice_equal(slice_of(vote.value.data, vote.value.len),
                       slice_text(value));
}

#define EXPECT_VOTE(vote, ...)                                                 \
    ck_assert_msg(is(vote, __VA_ARGS__), "%s is %s, and not %s", #vote, text,  \
                  #__VA_ARGS__)
#define OK PX__VERDICT__OK
#define REJECTED PX__VERDICT__REJECTED
#define DECIDED PX__VERDICT__DECIDED

static Px__Vote accept(uint64_t b, const char *value)
{
    return acceptor_accept(&a, b, slice_text(value));
}

// --- Ballots ---------------------------------------------------------------

static void ballots_are_unique_and_increase(void *arg)
{
    for (unsigned k = 0; k < PAXOS_PEERS_MAX; k++) {
        uint64_t seen = BALLOT_NONE;
        for (unsigned i = 0; i < 300; i++) {
            unsigned other = (k + i) % PAXOS_PEERS_MAX;
            uint64_t b = ballot_above(seen, k);
            ck_assert_uint_gt(b, seen);
            ck_assert_uint_eq(ballot_peer(b), k);
            ck_assert(ballot_is_valid(b));
            ck_assert_uint_eq(ballot_round(b), ballot_round(seen) + 1);
            ck_assert_uint_ne(b, ballot_above(seen, k ^ 1));
            seen = ballot(ballot_round(b), other);
        }
    }
    ck_assert(!ballot_is_valid(BALLOT_NONE));
    ck_assert(ballot_is_valid(ballot(BALLOT_ROUND_MAX, 0)));
    ck_assert(!ballot_is_valid(ballot(BALLOT_ROUND_MAX + 1, 0)));
    ck_assert(!ballot_is_valid(UINT64_MAX));
}

// --- Acceptors -------------------------------------------------------------

static void promises_never_fall(void *arg)
{
    begin();
    EXPECT_VOTE(acceptor_prepare(&a, ballot(5, 1)), OK, 0, "");
    EXPECT_VOTE(acceptor_prepare(&a, ballot(5, 0)), REJECTED, ballot(5, 1), "");
    EXPECT_VOTE(acceptor_prepare(&a, ballot(5, 1)), REJECTED, ballot(5, 1),
                ""); // a ballot is promised once
    EXPECT_VOTE(acceptor_prepare(&a, ballot(5, 2)), OK, 0, "");
    ck_assert_uint_eq(a.promised, ballot(5, 2));
    acceptor_release(&a);

    begin();
    acceptor_prepare(&a, ballot(5, 1));
    EXPECT_VOTE(accept(ballot(4, 7), "low"), REJECTED, ballot(5, 1), "");
    ck_assert_uint_eq(a.accepted, BALLOT_NONE);
    ck_assert_int_eq(accept(ballot(5, 1), "a").verdict, OK);
    ck_assert_int_eq(accept(ballot(7, 0), "b").verdict, OK); // without Prepare
    ck_assert_int_eq(accept(ballot(7, 0), "b").verdict, OK); // twice
    EXPECT_VOTE(acceptor_prepare(&a, ballot(6, 0)), REJECTED, ballot(7, 0), "");
    EXPECT_VOTE(acceptor_prepare(&a, ballot(8, 0)), OK, ballot(7, 0), "b");
    EXPECT_VOTE(accept(ballot(7, 0), "b"), REJECTED, ballot(8, 0), "");
    acceptor_release(&a);
}

static void a_promise_carries_the_last_accepted_value(void *arg)
{
    begin();
    accept(ballot(1, 0), "a long value, to be replaced");
    accept(ballot(2, 0), "");
    EXPECT_VOTE(acceptor_prepare(&a, ballot(3, 0)), OK, ballot(2, 0), "");
    accept(ballot(3, 0), "c");
    EXPECT_VOTE(acceptor_prepare(&a, ballot(4, 0)), OK, ballot(3, 0), "c");
    accept(ballot(4, 0), "c"); // the same value, with a higher ballot
    EXPECT_VOTE(acceptor_prepare(&a, ballot(5, 0)), OK, ballot(4, 0), "c");
    acceptor_release(&a);
}

static void a_decided_value_never_changes(void *arg)
{
    begin();
    accept(ballot(1, 0), "a");
    acceptor_prepare(&a, ballot(2, 1));
    ck_assert(acceptor_decide(&a, slice_text("b")));
    EXPECT_VOTE(acceptor_prepare(&a, ballot(2, 0)), DECIDED, 0, "b"); // too low
    EXPECT_VOTE(accept(ballot(2, 0), "c"), DECIDED, 0, "b");
    ck_assert(acceptor_decide(&a, slice_text("b"))); // again
    ck_assert(!acceptor_decide(&a, slice_text("c")));
    ck_assert(!acceptor_decide(&a, slice_text("")));
    EXPECT_VOTE(acceptor_prepare(&a, ballot(9, 0)), DECIDED, 0, "b");
    EXPECT_VOTE(accept(ballot(9, 0), "c"), DECIDED, 0, "b");
    EXPECT_VOTE(accept(ballot(1, 0), "a"), DECIDED, 0, "b");
    acceptor_release(&a);
    begin(); // an acceptor without any earlier message
    ck_assert(acceptor_decide(&a, slice_text("")));
    EXPECT_VOTE(acceptor_prepare(&a, ballot(1, 0)), DECIDED, 0, "");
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
    GRADED("1.8", 1, "a decided value never changes",
           a_decided_value_never_changes,
           "An acceptor that knows the decision answers every request with "
           "it."),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "lab3 acceptor", tests,
                       sizeof tests / sizeof tests[0]);
}
