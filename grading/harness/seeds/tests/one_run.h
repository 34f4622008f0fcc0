// one_run.h - simulated runs of the programs in nodes/, whose argv[1] names the
// function to run.
#ifndef GRADING_SEEDS_TESTS_ONE_RUN_H
#define GRADING_SEEDS_TESTS_ONE_RUN_H

#include <stdint.h>

#include "grading/harness/check/finding.h"
#include "grading/harness/seeds/tests/tools.h"

struct process;

struct one_run {
    char *folder;           // the nodes' working directory
    char output[TEXT_MAX];  // of all nodes
    char failure[TEXT_MAX]; // "" if the run has passed
    enum finding finding;
    enum finding noted;    // by the race check
    char report[TEXT_MAX]; // of that finding
    uint64_t calls;        // of the runtime
    uint64_t hash;         // equal for equal runs
};
extern struct one_run last_run;

// Builds nodes/NAME.c with these options, for the following runs.
void use_nodes(const char *name, const char *options);

// Runs body(function) as a simulated test, and fills last_run.
void simulate(void (*body)(void *function), char *function, uint64_t seed);
// The same with seed 1; the run must pass.
void passes(void (*body)(void *function), char *function);

// For a body: starts a node, and waits for a node to exit with status 0.
struct process *start_node(const char *function);
void await_success(struct process *p);

// Bodies. One node runs the function and succeeds. In the second body, it does
// so in each of three runs from a snapshot, taken 1 ms after its start; the
// failure is then SNAPSHOTS_PASSED.
void one_life(void *function);
void from_a_snapshot(void *function);
#define SNAPSHOTS_PASSED "return value 42"

#endif
