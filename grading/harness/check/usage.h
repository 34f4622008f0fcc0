// usage.h - limits the memory, output and processor time of tested code.
//
// The limits stop runaway code before it harms the machine, and let the failure
// name the mistake:
//
//     s1 has exceeded the limit of 1024 MiB of memory
//
// A unit test's process watches itself, through usage_watch. For the nodes of a
// cluster, cluster/watchdog.c takes the measurements and calls usage_check.
//
// The limits are the same for `make test` and in grading. findings.def has
// their values:
//
//   MEMORY_MIB         the resident memory of a node or of a unit test
//   SIMULATION_MIB     the resident memory of a simulation with all its nodes
//   OUTPUT_MIB         the size of a process's output, or of a file
//   NODE_S             a node's processor time while its test makes no
//                      progress, and that of one generated move (sequence.h)
//   UNIT_TEST_PERCENT  a graded unit test's processor time, as a share of its
//                      time limit
#ifndef GRADING_CHECK_USAGE_H
#define GRADING_CHECK_USAGE_H

#include <stdint.h>

#include "grading/harness/check/finding.h"

// What a process has used. A field is -1 if it is unknown or has no limit.
struct usage {
    int64_t memory; // bytes
    int64_t output; // bytes
    double cpu_s;
};

enum {
    // The most that usage_compute_block takes on the idle machine for which the
    // time limits were chosen.
    USAGE_BLOCK_NS = 13500,
};

// Does a fixed amount of work, which callers time to measure the processor's
// speed. The kernel does the work, so that it costs the same in all build
// variants. Returns false if the kernel refuses.
bool usage_compute_block(void);

// Converts a limit of elapsed time into a limit of processor time.
//
// On a slow or busy machine, `seconds` has already been multiplied by the
// environment variable LAB_MACHINE_FACTOR. But waiting for other programs uses
// no processor time, so this function keeps only the share of that factor which
// is due to a slow processor. If 2 s were stretched to 8 s, and the processor
// is 1.5 times slower than usual, the result is 3 s.
//
// The result is also multiplied by the variable LAB_LOOP_SCALE. The runner sets
// it below 1 once tests of a lab's part have run into endless loops, so that
// further loops end sooner.
double usage_cpu_limit_s(double seconds);

// Returns the finding (the outcome that grading uses) for the first limit that
// is exceeded, such as FINDING_TOO_MUCH_MEMORY, or else FINDING_PASSED. A
// `cpu_limit_s` of 0 means no limit. The function is safe in a signal handler.
enum finding usage_check(struct usage used, double cpu_limit_s);

// Returns a message that says which limit `who` has exceeded, or NULL if the
// finding is not about a limit. The caller frees it.
char *usage_explain(enum finding finding, const char *who, double cpu_limit_s);

// From now on, checks this process periodically while it computes. If it
// exceeds a limit, calls `exceeded` from a signal handler.
void usage_watch(double cpu_limit_s, void (*exceeded)(enum finding finding));

// Replaces the limit of processor time that usage_watch has set.
void usage_set_cpu_limit(double cpu_limit_s);

// Lets that limit count from now on. It is fast enough to call very often.
void usage_note_progress(void);

#endif
