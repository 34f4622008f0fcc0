// batch.h - runs many seeds of a cluster test in one process, from a snapshot.
//
// A seed then needs no new process, directories, stacks or copies of the lab's
// program. A batch reports only passing seeds. It stops at the first failure,
// and the caller reruns that seed in its own process.
#ifndef GRADING_SEEDS_BATCH_H
#define GRADING_SEEDS_BATCH_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "grading/harness/seeds/seeds.h"

// Enables batches. Only for cluster tests whose nodes write no real files,
// which a snapshot would not restore. Takes ownership of `path`, the nodes'
// program.
void batch_allow(char *path);

// Runs the seeds first, first + step, ..., at most `count`, and writes their
// rows to `out`. Returns how many have passed; 0 also where snapshots are
// not allowed or not possible.
uint64_t batch_run(struct seeds *s, uint64_t first, uint64_t step,
                   uint64_t count, FILE *out);

// Called by the harness once it has created directories and pages for up to
// `nodes` nodes. In a batch, returns true once per seed and sets *seed.
// Otherwise returns false.
bool batch_next_seed(int nodes, uint64_t *seed);

// Called when the test has passed. In a batch it does not return.
void batch_seed_passed(void);

#endif
