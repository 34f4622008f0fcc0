// skips.h - leaves out tests that are likely to wait for the same mistake.
//
// A test *stalls* if it times out, loops endlessly, or loses a node, since
// nodes exit when they give up waiting. One mistake can stall dozens of tests.
// That is slow in a *real-time* test, which waits for real timeouts, and in a
// test with many clients or generated faults, which computes all the while. So
// for a student at a terminal (run->holds_failures), a test does not start in
// these cases:
//
//   S1. Its *simulated form*, the same scenario in the simulation, has stopped
//       at an unwritten function. The test is then to do as well.
//   S2. That form has stalled, or was left out.
//   S3. Of the more basic tests of its part (order.h), one has stalled and a
//       quarter have failed, and the test is slow: it runs nodes without a
//       script, runs in real time without points, or measures a limit.
//
// Unit tests start together, so they would all wait at the same time:
//
//   S4. If a unit test exceeds its time limit, each test of the same program is
//       stopped once it has run as long.
//
// After S2 to S4, the test's points are unknown, not lost. `make points` and
// the grader do not use this module.
#ifndef GRADING_RUNNER_SKIPS_H
#define GRADING_RUNNER_SKIPS_H

#include "grading/harness/runner/run.h"

// Call it before a test's job is made. If one of S1 to S3 applies, it records
// the test's end, and returns true.
bool skips_try(struct run *run, struct test *test);

// Applies S4 to the running jobs. The caller ignores the result of a job whose
// test has `is_not_run` set.
void skips_stop_blocked(struct run *run);

#endif
