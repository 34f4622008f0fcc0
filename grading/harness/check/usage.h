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

enum {
    // What usage_compute_block() takes at most on our own machine when it is
    // idle: see runner/machine.c.
    USAGE_BLOCK_NS = 13500,
};

// A fixed amount of the kernel's work, which costs the same in all variants.
// False: the kernel refuses it.
bool usage_compute_block(void);

// Turns a time limit, which includes LAB_MACHINE_FACTOR, into a limit of
// processor time. That grows only as far as the processor is slow: neither
// other programs nor slow wakeups use it up. It is also multiplied by
// LAB_LOOP_SCALE, which runners lower once a part is known to loop.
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
