// states.h - records how the states of simulated nodes change during a run, so
// that the run's HTML page can show them.
//
// A node's *state* is its reply to the RPC method Status, of a service for
// tests whose name contains "Inspect". For each change, the file log/.states
// has this line, followed by BYTES bytes of the packed protobuf reply:
//
//     TIME_NS NODE PACKAGE SERVICE BYTES
//
// If PACKAGE is "-", SERVICE is a last note on the node: "dead", or "unknown"
// because the file is full. trace/state_log.c reads the file.
//
// Status may run the student's code, and must not influence the verdict. So the
// states come from a second run with the same seed, and are dropped if that run
// differs from the first. states_add makes that run for a saved seed, and
// states_add_to_test for `make test`.
#ifndef GRADING_SEEDS_STATES_H
#define GRADING_SEEDS_STATES_H

#include <stdint.h>

#include "grading/harness/check/trial.h"

struct seeds; // a test's settings, and the record of its last run (seeds.h)

// Makes the coming run write its states to `path`, which it borrows. Call it in
// the run's own process. If they cannot all be written, no file is left.
void states_record_to(const char *path);

// Whether a run deserves a second run for its states: it has failed quickly,
// and the environment variable SIM_STATES is set, as in `make test`.
bool states_are_wanted(const struct trial *trial);

// Repeats the last run of `s`, and adds its states to `folder`, the directory
// in which that run was saved. Returns false, after a message, if they cannot
// be written there.
bool states_add(const struct seeds *s, uint64_t seed, const char *folder);

// Repeats a test that check/unit.c has run in `folder`, and adds its states
// there. Does nothing unless the test has a cluster and states_are_wanted. It
// also skips a test that tries all faults in turn, and so has many runs.
void states_add_to_test(const struct graded_test *test,
                        const struct trial *trial, uint64_t seed,
                        const char *folder);

// Call this before the first run to make states_add faster. It forks twice.
// One child makes the second run at once, with a temporary file in `base`. The
// other child returns from this function, and goes on to make the first run.
// The parent waits for both, and exits with the status of the latter.
void states_start_early(const struct seeds *s, uint64_t seed, const char *base);

#endif
