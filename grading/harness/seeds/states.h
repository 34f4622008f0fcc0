// states.h - records the states of simulated nodes, for the page of a run.
//
// A state is the reply to Status from a control service whose name contains
// "Inspect". The request sets field 15 to true, which lets a service add
// details. For each change, log/.states has this line and then the packed
// reply:
//
//     TIME_NS NODE PACKAGE SERVICE BYTES
//
// PACKAGE is "-" if SERVICE is a note on the node: "dead", or "unknown" once
// the file is full.
//
// States are read in a second run, which does not affect the verdict. They are
// dropped if that run's hash differs from the first run's.
#ifndef GRADING_SEEDS_STATES_H
#define GRADING_SEEDS_STATES_H

#include <stdint.h>

#include "grading/harness/check/trial.h"

struct seeds;

// Called in a run's process, before the run begins.
void states_record_to(const char *path);

// Starts the second run for states_add early, in parallel with the first, and
// keeps its file in `base` meanwhile. Since a run kills all children of its
// process, this returns in a new child; the caller exits with that child's
// status.
void states_begin(const struct seeds *s, uint64_t seed, const char *base);

// Repeats the last run of `s`, and adds its states to that run's directory.
void states_add(const struct seeds *s, uint64_t seed, const char *folder);

// Whether to rerun a failure for its states: only a quick one, with SIM_STATES.
bool states_are_wanted(const struct trial *t);

// Like states_add, for a test that failed in graded_main, if states_are_wanted.
void states_add_to_test(const struct graded_test *test, const struct trial *t,
                        uint64_t seed, const char *folder);

#endif
