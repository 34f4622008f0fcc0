// acceptor_rules.h - calls the functions of acceptor.c, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if a rule of the assignment is broken. One acceptor exists at a time.
// Each value that is passed must stay valid until the acceptor is released.
#ifndef LAB3_TESTS_ACCEPTOR_RULES_H
#define LAB3_TESTS_ACCEPTOR_RULES_H

#include "lab3-paxos/acceptor.h"

// Releases the previous acceptor, and creates a new one. It begins a scenario.
void judged_acceptor_init(void);
void judged_acceptor_release(void);

Px__Vote judged_acceptor_prepare(uint64_t ballot);
Px__Vote judged_acceptor_accept(uint64_t ballot, struct slice value);
bool judged_acceptor_decide(struct slice value);

// This one needs no acceptor.
uint64_t judged_ballot_above(uint64_t seen, unsigned peer);

// Borrows the vote's value.
struct slice value_in_vote(const Px__Vote *vote);

// Returns the verdict and the fields that are set, as a text of expect.h.
const char *shown_whole_vote(const Px__Vote *vote);

#endif
