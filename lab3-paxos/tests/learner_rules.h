// learner_rules.h - calls the learner, and judges each result.
//
// The functions here record their calls for a failure's report, and fail the
// test if the learner breaks a rule of step 3. One learner exists at a time.
#ifndef LAB3_TESTS_LEARNER_RULES_H
#define LAB3_TESTS_LEARNER_RULES_H

#include "lab3-paxos/learner.h"

// Releases the previous learner, and returns a new one. It begins a scenario.
struct learner *judged_learner_init(size_t peers, size_t me);
void judged_learner_release(void);

// These also judge learner_min. When Min has risen, they call learner_forget,
// as a peer does. `count` is at most PAXOS_PEERS_MAX + 1.
bool judged_learner_done(int64_t instance);
bool judged_learner_merge(const uint64_t *needs, size_t count);

#endif
