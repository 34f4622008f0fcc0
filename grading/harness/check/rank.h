// rank.h - the order of a part's failures, the most basic first.
//
// Each row of a result has its rank (row.h). `make test` explains the failure
// with the lowest one, and a graded report says to start with it.
//
//   1. Unit tests, then simulated nodes, then nodes in real time.
//   2. Scripted tests, then tests under load and the rare cases that have
//      published seeds, then searches and generated faults.
//   3. The cause of the failure.
//   4. Unit tests by the assignment's section; other tests by their position in
//      their program, which begins with the simplest scenario of any section.
#ifndef HARNESS_CHECK_RANK_H
#define HARNESS_CHECK_RANK_H

#include <stddef.h>

#include "grading/harness/check/graded.h"

// Where a test runs, the cheapest first.
enum test_world {
    TEST_UNIT,      // it calls the code itself
    TEST_SIMULATED, // it has simulated nodes
    TEST_REAL_TIME, // it has processes
};

// How a test has failed. The earlier ones tell more about the mistake.
enum cause {
    CAUSE_CRASH, // a process has crashed, or exited when it should not
    CAUSE_CHECK, // something is not as the test expects
    CAUSE_WAIT,  // something has not happened in time
    CAUSE_OTHER, // outside of the test's own steps; or it has not failed
};

// Compare two ranks with strcmp. Their text has no other meaning.
struct rank {
    char text[64];
};

enum test_world rank_world_of(const char *program);

// `index` is the test's position in its program.
struct rank rank_make(const char *program, const struct graded_test *test,
                      size_t index, enum cause cause);

#endif
