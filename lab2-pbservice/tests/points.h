// points.h - the points of each section of lab 2.
//
// A section's tests share them by weight (grading/harness/check/graded.h).
#ifndef LAB2_TESTS_POINTS_H
#define LAB2_TESTS_POINTS_H

#include "grading/harness/check/graded.h"

static const struct graded_section lab_sections[] = {
    {"2a", "1.1", 3, FORM_BOTH},  // The first views
    {"2a", "1.2", 9, FORM_BOTH},  // Crashes
    {"2a", "1.3", 3, FORM_BOTH},  // Numbers
    {"2a", "1.4", 10, FORM_BOTH}, // Restarts
    {"2a", "1.5", 4, FORM_BOTH},  // The acknowledgement
    {"2a", "1.6", 1, FORM_BOTH},  // Concurrency

    {"2b", "2.1", 5, FORM_GUIDED},  // The service
    {"2b", "2.2", 8, FORM_GUIDED},  // As long as one server survives
    {"2b", "2.3", 16, FORM_GUIDED}, // Acknowledged by the backup
    {"2b", "2.4", 6, FORM_GUIDED},  // What a server pings
    {"2b", "2.5", 18, FORM_GUIDED}, // A new backup
    {"2b", "2.6", 15, FORM_GUIDED}, // At most once
    {"2b", "2.7", 2, FORM_GUIDED},  // Limits

    {"2b", "2.1", 5, FORM_OPEN},  // The service
    {"2b", "2.2", 19, FORM_OPEN}, // As long as one server survives
    {"2b", "2.3", 13, FORM_OPEN}, // One primary
    {"2b", "2.4", 5, FORM_OPEN},  // Servers without the data
    {"2b", "2.5", 15, FORM_OPEN}, // A new backup
    {"2b", "2.6", 12, FORM_OPEN}, // At most once
    {"2b", "2.7", 1, FORM_OPEN},  // Bounds
    {NULL, NULL, 0, FORM_BOTH},
};

#endif
