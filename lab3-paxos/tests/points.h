// points.h - the points of each section of lab 3.
//
// A section's tests share them by weight (grading/harness/check/graded.h).
#ifndef LAB3_TESTS_POINTS_H
#define LAB3_TESTS_POINTS_H

#include "grading/harness/check/graded.h"

static const struct graded_section lab_sections[] = {
    {"3a", "1.1", 4, FORM_BOTH},  // Instances
    {"3a", "1.2", 4, FORM_BOTH},  // The functions
    {"3a", "1.3", 3, FORM_BOTH},  // When peers are unavailable
    {"3a", "1.4", 3, FORM_BOTH},  // Concurrency
    {"3a", "1.5", 3, FORM_BOTH},  // Acceptors
    {"3a", "1.6", 6, FORM_BOTH},  // Ballots and quorums
    {"3a", "1.7", 8, FORM_BOTH},  // Choosing the value
    {"3a", "1.8", 3, FORM_BOTH},  // Decide
    {"3a", "1.9", 5, FORM_BOTH},  // Retries
    {"3a", "1.10", 5, FORM_BOTH}, // Done and Min
    {"3a", "1.11", 5, FORM_BOTH}, // Forgetting
    {"3a", "1.12", 1, FORM_BOTH}, // Limits

    {"3b", "2.1", 4, FORM_GUIDED},  // The service
    {"3b", "2.2", 11, FORM_GUIDED}, // One log
    {"3b", "2.3", 6, FORM_GUIDED},  // Gaps, and servers that are behind
    {"3b", "2.4", 13, FORM_GUIDED}, // Quorums
    {"3b", "2.5", 11, FORM_GUIDED}, // At most once
    {"3b", "2.6", 2, FORM_GUIDED},  // Memory
    {"3b", "2.7", 3, FORM_GUIDED},  // Limits

    {"3b", "2.1", 4, FORM_OPEN},  // The service
    {"3b", "2.2", 13, FORM_OPEN}, // Linearizability
    {"3b", "2.3", 9, FORM_OPEN},  // Servers that are behind
    {"3b", "2.4", 11, FORM_OPEN}, // Quorums
    {"3b", "2.5", 12, FORM_OPEN}, // At most once
    {"3b", "2.6", 1, FORM_OPEN},  // Memory
    {NULL, NULL, 0, FORM_BOTH},
};

#endif
