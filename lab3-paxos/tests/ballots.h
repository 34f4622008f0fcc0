// ballots.h - ballots in unit tests, and in their failures.
#ifndef LAB3_TESTS_BALLOTS_H
#define LAB3_TESTS_BALLOTS_H

#include <inttypes.h>

#include "grading/harness/check/expect.h"
#include "lab3-paxos/paxos.h"

// Round r of peer k.
static inline uint64_t ballot(uint64_t r, unsigned k)
{
    return r * PAXOS_PEERS_MAX + k;
}

// "5.1" is round 5 of peer 1.
static inline const char *shown_ballot(uint64_t b)
{
    return unit_text("%" PRIu64 ".%" PRIu64, b / PAXOS_PEERS_MAX,
                     b % PAXOS_PEERS_MAX);
}

#define expect_ballot(got, want, ...)                                          \
    UNIT_EXPECT(uint64_t, got, want, got_ == want_, shown_ballot(got_),        \
                shown_ballot(want_), __VA_ARGS__)
#define expect_ballot_above(got, want, ...)                                    \
    UNIT_EXPECT(uint64_t, got, want, got_ > want_, shown_ballot(got_),         \
                unit_text("a ballot above %s", shown_ballot(want_)),           \
                __VA_ARGS__)

#endif
