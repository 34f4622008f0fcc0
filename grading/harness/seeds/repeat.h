// repeat.h - many runs of one test in one process, each from a snapshot.
//
// A search takes the snapshot when its world is built (search.c); a batch of
// seeds takes it when the cluster is still empty (batch.c).
#ifndef GRADING_SEEDS_REPEAT_H
#define GRADING_SEEDS_REPEAT_H

#include <stdbool.h>

// Called in the test's process. Takes the snapshot and calls control(arg),
// which must not return, allocate memory or call the runtime. This function
// then returns once for each repeat_run, with memory and sim_record() restored.
void repeat_from_here(void (*control)(void *arg), void *arg);

// Called by control. Returns whether the run has passed; its sim_record() stays
// until the next run. A run that crashes ends the process.
bool repeat_run(void);

// Ends the current run as passed. Returns only if runs are not being repeated.
void repeat_end_run(void);

#endif
