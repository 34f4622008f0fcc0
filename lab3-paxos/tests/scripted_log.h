// scripted_log.h - one replica (rsm.h) on a log that the test plays, without
// Paxos. So a slot is started or decided at the very moment that matters.
#ifndef LAB3_TESTS_SCRIPTED_LOG_H
#define LAB3_TESTS_SCRIPTED_LOG_H

// A replica leaves the highest slot to the replica that has started it for a
// few ticks: even if it has waited before, or has just filled a gap.
void expect_patience(void);

// A slot whose decision arrives just after the wait has timed out is not a gap.
void expect_no_gap_after_a_late_decision(void);

// A replica keeps proposing for a gap until there is a quorum again.
void expect_a_gap_to_be_tried_again(void);

// A client waits for so long that its slot looks like a gap. No second thread
// proposes meanwhile, the client leaves at its deadline, and the replica is not
// done with the slot.
void expect_one_proposer_until_the_deadline(void);

#endif
