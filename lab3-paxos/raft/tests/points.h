// points.h - the points of each section of the Raft assignment.
//
// A section's tests share them by weight (grading/harness/check/graded.h).
#ifndef LAB3_RAFT_TESTS_POINTS_H
#define LAB3_RAFT_TESTS_POINTS_H

#include "grading/harness/check/graded.h"

static const struct graded_section lab_sections[] = {
    {"R1", "1.1", 1, FORM_BOTH},  // Terms
    {"R1", "1.2", 11, FORM_BOTH}, // Elections
    {"R1", "1.3", 7, FORM_BOTH},  // Votes
    {"R1", "1.4", 1, FORM_BOTH},  // Hearing from the leader
    {"R1", "1.5", 6, FORM_BOTH},  // Servers that were cut off
    {"R1", "1.6", 1, FORM_BOTH},  // Limits

    {"R2", "1.5", 1, FORM_BOTH},  // Servers that were cut off
    {"R2", "2.1", 3, FORM_BOTH},  // Commands
    {"R2", "2.2", 6, FORM_BOTH},  // What a follower does
    {"R2", "2.3", 6, FORM_BOTH},  // What a leader sends
    {"R2", "2.4", 16, FORM_BOTH}, // What is committed
    {"R2", "2.6", 2, FORM_BOTH},  // Limits

    {"R3", "3.1", 6, FORM_BOTH}, // What must be on the disk, and when
    {"R3", "3.2", 3, FORM_BOTH}, // What counts as written
    {"R3", "3.3", 9, FORM_BOTH}, // The restart
    {"R3", "3.4", 1, FORM_BOTH}, // Limits

    {"R4", "4.1", 6, FORM_BOTH}, // Taking one
    {"R4", "4.2", 5, FORM_BOTH}, // Sending it
    {"R4", "4.3", 8, FORM_BOTH}, // Installing it
    {"R4", "4.4", 1, FORM_BOTH}, // Everything at once
    {NULL, NULL, 0, FORM_BOTH},
};

#endif
