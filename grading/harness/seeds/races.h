// races.h - reports what the race check has found in a simulated run.
//
// The race check (common/runtime/sim/race.h) watches the nodes in every
// simulated run, except in fault searches. It never ends or changes a run, so
// its result is separate from the test's. That result is one of:
//
//     a data race    two accesses that nothing orders, at least one a write
//     a deadlock     threads that each wait for a lock that another one holds
//     an invariant   is broken when a lock is released (runtime/invariants.h)
//     a lock cycle   locks taken in opposite orders; this is only a warning
//
// The environment variable SIM_RACES=0 turns the check off. The test runner,
// run-tests, sets that once it has a report.
#ifndef GRADING_SEEDS_RACES_H
#define GRADING_SEEDS_RACES_H

#include <stdint.h>

#include "grading/harness/check/finding.h"
#include "grading/harness/check/graded.h"

struct seeds; // a test's settings, and the record of its last run (seeds.h)

struct race_report {
    // One for which finding_is_of_race_check holds, or FINDING_LOCK_CYCLE. If
    // it is FINDING_PASSED, the texts are NULL.
    enum finding finding;
    char *summary; // owned; one line, which names all source positions
    char *text;    // owned; lines with the stacks, threads and locks
};

// Whether the check is on for this test.
bool races_apply_to(const struct graded_test *test);

// Whether the last run has a finding, or a lock cycle that
// races_report would still try to turn into a deadlock.
bool races_need_report(const struct seeds *s);

// Reports on the last run, which had this seed. It may run the seed again to
// learn more. With `quotes`, the text includes lines of source code. The caller
// releases the report.
struct race_report races_report(struct seeds *s, uint64_t seed, bool quotes);

void race_report_release(struct race_report *report);

// These two are for check/unit.c, which runs the tests of `make test` without a
// `struct seeds`. It calls races_watch before each run. If that returns true,
// the check is on, and it calls races_report_test afterward, with the run's
// directory.
bool races_watch(const struct graded_test *test);
struct race_report races_report_test(const struct graded_test *test,
                                     uint64_t seed, const char *folder,
                                     bool quotes);

#endif
