// probes.h - the runs that `make points` asks for, and their findings.
//
// Its steps are functions of the findings so far. Each asks for the runs that
// it needs next; probes_run makes them, and then the step looks again.
#ifndef GRADING_RUNNER_PROBES_H
#define GRADING_RUNNER_PROBES_H

#include "grading/harness/runner/run.h"

enum probe_kind {
    PROBE_TEST,  // one repetition
    PROBE_SLOW,  // the same, with RULE_SLOWER times the time
    PROBE_SEEDS, // all its published seeds, also slow
};

struct probe {
    struct test *test;
    enum probe_kind kind;
    int repetition;
    int attempt; // from 0; further ones repeat a failure
    int check;   // that has asked for it, from 1; 0: a graded test has
    uint64_t seed;
    int tries; // up to RULE_TRIES, while the machine spoils the run
    bool is_wanted;
    enum finding finding; // FINDING_NOT_RUN at first
    char *message;        // owned
};

struct probes {
    struct probe **all; // owned, in the order in which they were asked for
    size_t count;
    int checks; // that have begun
};

// Returns the probe, which has a finding unless it is new.
const struct probe *probes_ask(struct run *run, struct test *test,
                               enum probe_kind kind, int repetition,
                               int attempt);

// The probes that are new from now on belong to the next check.
void probes_begin_check(struct run *run);

// Whether any probe is new.
bool probes_are_wanted(const struct run *run);

// Runs the new probes. A check's probe is left out if an earlier one has
// stopped that check for the part. Returns early after Ctrl-C.
void probes_run(struct run *run);

// Charges the test with the probe's finding (points_charge).
void probe_charge(const struct probe *probe, struct test *test);

// Notes a failure for the receipt, without charging its test.
void probe_excuse(const struct probe *probe);

void probes_release(struct probes *probes);

#endif
