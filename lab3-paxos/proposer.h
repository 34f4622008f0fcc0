// proposer.h - the proposer: a peer's attempt to have a value chosen.
//
// "Paxos Made Simple", section 2.2, phases 1a and 2a. An attempt is a round,
// with a ballot of its own. In both phases the proposer asks all peers, itself
// included, and counts their votes:
//
//     PHASE_1 --a quorum promises--> PHASE_2 --a quorum accepts--> DECIDED
//        '----------- a quorum is no longer possible -----------'--> FAILED
//
// A quorum is a majority of all peers, crashed ones included. Any two quorums
// have a peer in common. So a proposer that asks a second quorum learns from
// this peer what the first one has accepted.
//
//  P1  A ballot is higher than all that this peer has seen for the instance,
//      and is used in one round only.
//
//  P2  If promises carry values, the proposer proposes the one with the highest
//      ballot. It proposes its own value only if no promise carries one (the
//      paper's P2c). The choice is fixed once a quorum has promised.
//
//  P3  A vote counts in its own round and phase only, and each peer counts
//      once.
//
//  P4  A value is decided if a quorum has accepted it in one round, or if one
//      acceptor answers DECIDED. One that answers FORGOTTEN has discarded the
//      instance: the round has FAILED.
//
// Core and shell are both in proposer.c. The core, declared here, counts votes.
// The shell sends the messages: a round can be read there from top to bottom.
//
// Read next: learner.h.
#ifndef LAB3_PROPOSER_H
#define LAB3_PROPOSER_H

#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab3-paxos/acceptor.h"

enum proposer_state {
    PROPOSER_PHASE_1,
    PROPOSER_PHASE_2,
    PROPOSER_DECIDED, // proposer_value has the decided value
    PROPOSER_FAILED,  // the next round may succeed
};

struct proposer {
    // proposer_init sets these.
    unsigned peers;
    struct slice own_value; // borrowed

    // The highest ballot seen: proposer_init sets it, proposer_begin and each
    // rejection may raise it.
    uint64_t seen;

    // Of this round: proposer_begin and proposer_on_vote set these.
    enum proposer_state state;
    uint64_t ballot;
    uint32_t yes, no;        // bit i: peer i has voted yes (no) in this phase
    uint64_t adopted_ballot; // BALLOT_NONE: no promise had a value
    struct buf adopted;      // another's value, from a promise or a decision
    bool was_decided;        // DECIDED: an acceptor already knew the decision
};

// For `peers` peers. `seen`: the highest ballot that this peer has seen for the
// instance, in its own rounds or as an acceptor.
void proposer_init(struct proposer *p, unsigned peers, struct slice own_value,
                   uint64_t seen);
void proposer_release(struct proposer *p);

// Begins a round, in phase 1, with a ballot of peer `me`.
void proposer_begin(struct proposer *p, unsigned me);

// Counts the vote of `peer` in this phase; NULL: it did not answer in time.
// Returns the state that follows. The vote that completes a quorum begins the
// next phase. After it, votes of the phase before must not be counted.
enum proposer_state proposer_on_vote(struct proposer *p, unsigned peer,
                                     const Px__Vote *vote);

// PHASE_2: the value to be accepted. DECIDED: the decided value. Borrowed until
// the next vote or round.
struct slice proposer_value(const struct proposer *p);

#endif
