// skips.h - leaves out the tests that would only wait for the same mistake.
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
//   S3. A more basic test of its part has stalled (order.h), and the test is
//       slow: it runs nodes without a script, or in real time without points.
//
// After S2 and S3, the test's points are unknown, not lost. `make points` and
// the grader do not use this module.
#ifndef GRADING_RUNNER_SKIPS_H
#define GRADING_RUNNER_SKIPS_H

#include "grading/harness/runner/run.h"

// Call it before a test's job is made. If one of the rules applies, it records
// the test's end, and returns true.
bool skips_try(struct run *run, struct test *test);

#endif
