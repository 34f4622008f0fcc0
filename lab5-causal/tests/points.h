// points.h - the points of each section of lab 5.
//
// A section's tests share them by weight (grading/harness/check/graded.h).
#ifndef LAB5_TESTS_POINTS_H
#define LAB5_TESTS_POINTS_H

#include "grading/harness/check/graded.h"

static const struct graded_section lab_sections[] = {
    {"5a", "1", 16, FORM_BOTH}, // Clocks

    {"5b", "2.1", 11, FORM_BOTH}, // Siblings
    {"5b", "2.2", 5, FORM_BOTH},  // Availability
    {"5b", "2.3", 10, FORM_BOTH}, // Crashes
    {"5b", "2.4", 26, FORM_BOTH}, // Convergence
    {"5b", "2.5", 7, FORM_BOTH},  // Limits

    {"5c", "3.1", 22, FORM_BOTH}, // Sessions
    {"5c", "3.2", 3, FORM_BOTH},  // Timestamps
    {NULL, NULL, 0, FORM_BOTH},
};

#endif
