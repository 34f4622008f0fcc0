// races.h - turns what the race check has recorded into a finding and a report.
//
// The check (common/runtime/sim/race.h) watches each simulated run of a lab's
// nodes, except the runs of searches. It never ends or changes a run, so its
// finding stands beside the run's own result. With SIM_RACES=0 it is off, which
// run-tests uses once it has a report.
#ifndef GRADING_SEEDS_RACES_H
#define GRADING_SEEDS_RACES_H

#include <stdbool.h>
#include <stdint.h>

#include "grading/harness/check/finding.h"
#include "grading/harness/check/graded.h"

struct seeds;

struct race_report {
    // FINDING_DATA_RACE, FINDING_DEADLOCK or FINDING_LOCK_CYCLE. If it is
    // FINDING_PASSED, the texts are NULL.
    enum finding finding;
    char *summary; // owned; one line, which names all places
    char *text;    // owned; lines with the stacks, threads and locks
};

bool races_apply_to(const struct graded_test *test);

// For unit.c, before each run of a test. Returns whether the check is on.
bool races_watch(const struct graded_test *test);

// Whether the last run has a finding, or a lock cycle that `s` would still try.
bool races_need_report(const struct seeds *s);

// Reports on the last run, which had this seed. A lock cycle is tried in
// further runs that hold threads back, in the first few runs of `s` that have
// one. If no such run deadlocks, the cycle is only a warning. `quotes`: see
// source.h.
struct race_report races_report(struct seeds *s, uint64_t seed, bool quotes);

// The same for a test that unit.c has run in the directory `folder`.
struct race_report races_report_test(const struct graded_test *test,
                                     uint64_t seed, const char *folder,
                                     bool quotes);

void race_report_release(struct race_report *report);

#endif
