// failure_id.h - decides whether two runs of a test have the same failure.
//
// The shrinker (shrink.c) simplifies a failing run by dropping *events*, such
// as lost messages and thread switches, but only while the run keeps its
// failure. A replay reports whether it has met the failure that its *trace*,
// the file with the saved events, recorded. Both compare a failure's *id*: its
// kind, signal and source position. They ignore the message, whose values and
// times differ between such runs.
#ifndef GRADING_SEEDS_FAILURE_ID_H
#define GRADING_SEEDS_FAILURE_ID_H

#include <stdio.h>

#include "grading/harness/check/trial.h"

struct failure_id {
    enum finding finding; // the kind of failure
    int signal;           // the one that ended the test's process, or 0
    // "file:line" of the failed check or assertion. It is empty for wrong
    // answers, timeouts and other crashes: dropping an event may change the
    // line at which the test notices these.
    char place[128];
};

// Returns the id of the run whose outcome is `trial`.
struct failure_id failure_id_of(const struct trial *trial);

// Whether the run has failed, and has this failure.
bool failure_has_id(const struct trial *trial, const struct failure_id *id);

// Writes the id as one line of a trace. failure_id_parse reads that line, and
// returns false if it is malformed.
void failure_id_write(FILE *out, const struct failure_id *id);
bool failure_id_parse(const char *line, struct failure_id *id);

#endif
