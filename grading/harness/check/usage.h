// usage.h - the limits on what the code under test may use. They are the same
// for `make test` and in grading; findings.def has their values.
#ifndef GRADING_CHECK_USAGE_H
#define GRADING_CHECK_USAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "grading/harness/check/finding.h"

// What a process has used; -1 where that is unknown or has no limit.
struct usage {
    int64_t memory; // bytes
    int64_t output; // bytes
    double cpu_s;
};

// Returns a limit of processor time, multiplied by LAB_LOOP_SCALE. Runners
// lower that setting once a part is known to loop.
double usage_cpu_limit_s(double seconds);

// Returns the finding for the first limit that is exceeded, or FINDING_PASSED.
// Safe in a signal handler.
enum finding usage_check(struct usage used, double cpu_limit_s);

// Says which limit `who` has exceeded; owned. NULL for any other finding.
char *usage_explain(enum finding finding, const char *who, double cpu_limit_s);

// Checks this process from now on, while it computes. At a limit, calls
// `exceeded` from a signal handler. cpu_limit_s 0: processor time is not
// limited.
void usage_watch(double cpu_limit_s, void (*exceeded)(enum finding finding));

#endif
