// rank.h - orders failed tests so that the most basic failure comes first.
//
// One bug often fails many tests. Each result has a sort key, its rank. `make
// test` explains the failure with the lowest rank, and a graded report tells
// the student to start with it. The criteria are, the most important first:
//
//   1. Unit tests, then tests with simulated nodes, then tests with processes.
//   2. Scripted tests, then generated sequences of calls, then scripted
//      tests on the slow network or with many seeds for a rare case, then tests
//      with many clients or random choices, then tests whose faults are
//      enumerated or generated.
//   3. The cause of the failure, in the order of enum cause. A test of a
//      limit that has timed out comes last.
//   4. For unit tests, the section of the assignment. For other tests, their
//      line in the list of a step, if one is run. Then tests of limits come
//      last, and the others by their position in their program, which begins
//      with the simplest scenario.
#ifndef GRADING_CHECK_RANK_H
#define GRADING_CHECK_RANK_H

#include <stddef.h>

#include "grading/harness/check/graded.h"

// Where a test runs the code under test. The cheapest way comes first.
enum test_world {
    TEST_UNIT,      // in the test's own process
    TEST_SIMULATED, // in simulated nodes
    TEST_REAL_TIME, // in nodes that are real processes
};

// How a test has failed. Earlier causes say more about the mistake.
enum cause {
    CAUSE_CRASH, // a process has crashed, or exited when it should not
    CAUSE_CHECK, // something is not as the test expects
    CAUSE_WAIT,  // something has not happened in time
    CAUSE_OTHER, // the test has failed outside of its steps, or has passed
};

// What a run has turned out to be, beyond what its test declares.
struct run_conditions {
    bool is_random; // it has left something to chance (trial_note_chance)
    bool is_slow;   // it had the slow network (slow_network.h)
};

// Compare two ranks with strcmp. Their text has no other meaning.
struct rank {
    char text[64];
};

// Returns where the tests of the program with this path run.
enum test_world rank_world_of(const char *program);

// Returns the rank of a result of `test`, which has the position `index` in the
// test program with the path `program`. `step_line` is the test's line in the
// list of the step that is run, or else 0.
struct rank rank_make(const char *program, const struct graded_test *test,
                      unsigned step_line, size_t index, enum cause cause,
                      struct run_conditions conditions);

bool rank_is_scripted(const struct rank *rank);

#endif
