// points.h - the points of each section of lab 1.
//
// A section's tests share them by weight (grading/harness/check/graded.h).
#ifndef LAB1_TESTS_POINTS_H
#define LAB1_TESTS_POINTS_H

#include "grading/harness/check/graded.h"

static const struct graded_section lab_sections[] = {
    {"I", "1.1", 12, FORM_BOTH}, // Words
    {"I", "1.2", 6, FORM_BOTH},  // Splits
    {"I", "1.3", 2, FORM_BOTH},  // Reduce

    {"II", "2.1", 8, FORM_BOTH}, // A job
    {"II", "2.2", 5, FORM_BOTH}, // Concurrency
    {"II", "2.3", 6, FORM_BOTH}, // Workers join at any time
    {"II", "2.4", 8, FORM_BOTH}, // Phases, and waiting
    {"II", "2.5", 3, FORM_BOTH}, // A worker that asks has no task
    {"II", "2.6", 3, FORM_BOTH}, // Reports
    {"II", "2.7", 1, FORM_BOTH}, // Limits of messages
    {"II", "2.8", 1, FORM_BOTH}, // The end
    {"II", "2.9", 5, FORM_BOTH}, // Failures

    {"III", "2.5", 1, FORM_BOTH},  // A worker that asks has no task
    {"III", "2.8", 1, FORM_BOTH},  // The end
    {"III", "3.1", 10, FORM_BOTH}, // Death at any point
    {"III", "3.2", 6, FORM_BOTH},  // Any number of deaths
    {"III", "3.3", 7, FORM_BOTH},  // Silence
    {"III", "3.4", 7, FORM_BOTH},  // An attempt that was given up may finish
    {"III", "3.5", 8, FORM_BOTH},  // Backup copies
    {NULL, NULL, 0, FORM_BOTH},
};

#endif
