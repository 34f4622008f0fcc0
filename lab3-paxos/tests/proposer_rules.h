// proposer_rules.h - calls the proposer's core, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if the core breaks a rule of step 2. One proposer exists at a time. Each
// value that is passed must stay valid until the proposer is released.
#ifndef LAB3_TESTS_PROPOSER_RULES_H
#define LAB3_TESTS_PROPOSER_RULES_H

#include "lab3-paxos/proposer.h"

// Releases the previous proposer, and returns a new one. It begins a scenario.
const struct proposer *
judged_proposer_init(unsigned peers, struct slice own_value, uint64_t seen);
void judged_proposer_release(void);

// Call it at first, and after a round has failed.
void judged_proposer_begin(unsigned me);

// It also judges proposer_value, in the states that have a value. After a NULL
// for a peer, pass only NULL for that peer in this phase.
enum proposer_state judged_proposer_on_vote(unsigned peer,
                                            const Px__Vote *vote);

// The same for each peer whose bit is set, listed as one call. These votes must
// not end the phase.
void judged_proposer_on_votes(uint32_t voters, const Px__Vote *vote);

// Returns "PROPOSER_FAILED", as a text of expect.h.
const char *shown_proposer_state(int state);

#endif
