// points.h - the points of each section of the assignment on transactions.
//
// Each row has a part, a section of assignment.md, its points, and the forms of
// the lab that it counts in. The end of graded-tests.md says which heading a
// section's id, such as "1.6", stands for. Every graded test names its section,
// and the tests of a section share its points by weight
// (grading/harness/check/graded.h).
//
// A lab has a *guided* form, in which students fill in given files, and an
// *open* form, in which they design the protocol. FORM_BOTH counts in either.
#ifndef LAB4_TRANSACTIONS_TESTS_POINTS_H
#define LAB4_TRANSACTIONS_TESTS_POINTS_H

#include "grading/harness/check/graded.h"

static const struct graded_section lab_sections[] = {
    {"T1", "1.1", 11, FORM_BOTH}, // Conditions, reads, writes
    {"T1", "1.2", 12, FORM_BOTH}, // At most once
    {"T1", "1.3", 1, FORM_BOTH},  // The coordinator group
    {"T1", "1.4", 2, FORM_BOTH},  // Locks
    {"T1", "1.5", 2, FORM_BOTH},  // Waiting
    {"T1", "1.6", 2, FORM_BOTH},  // The clerk

    {"T2", "2.1", 8, FORM_BOTH}, // Votes
    {"T2", "2.2", 5, FORM_BOTH}, // From votes to a decision
    {"T2", "2.3", 6, FORM_BOTH}, // The decision
    {"T2", "2.4", 5, FORM_BOTH}, // Deadlocks
    {"T2", "2.5", 6, FORM_BOTH}, // Phase one: Prepare and Decide
    {"T2", "2.6", 3, FORM_BOTH}, // Phase two: Finish and Confirm
    {"T2", "2.7", 2, FORM_BOTH}, // Limits

    {"T3", "3.1", 7, FORM_BOTH},  // Crashes
    {"T3", "3.2", 12, FORM_BOTH}, // Late messages
    {"T3", "3.3", 14, FORM_BOTH}, // Moves
    {"T3", "3.4", 1, FORM_BOTH},  // Everything at once
    {"T3", "3.5", 1, FORM_BOTH},  // Faults that last
    {NULL, NULL, 0, FORM_BOTH},
};

#endif
