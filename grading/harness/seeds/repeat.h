// repeat.h - runs the rest of a test many times in one process, each time from
// a snapshot of its memory (common/runtime/sim/snapshot.h).
//
// This is much faster than starting a process for each run. search_worker.c
// takes the snapshot once the nodes are running, and then tries other faults in
// each run. batch.c takes it before any node starts, and tries other seeds.
//
// Like setjmp, repeat_from_here returns many times. A function of the caller,
// the *controller*, decides how many:
//
//   1. The test calls repeat_from_here, which takes the snapshot and calls the
//      controller.
//   2. The controller calls repeat_run. That restores the snapshot, so
//      repeat_from_here returns, and the test continues.
//   3. The test reaches repeat_end_run, or fails a check. Now repeat_run
//      returns, and the controller may go back to step 2.
#ifndef GRADING_SEEDS_REPEAT_H
#define GRADING_SEEDS_REPEAT_H

// Takes the snapshot in the test's process, and calls controller(arg). Each
// time it returns, it has restored the memory and sim_record(), which collects
// a run's counters and events.
//
// The controller must not return, allocate memory or call the runtime
// (common/runtime). Whatever it remembers between runs must be in shared memory
// (MAP_SHARED), which a snapshot does not restore.
void repeat_from_here(void (*controller)(void *arg), void *arg);

// For the controller: makes one run, and returns whether it passed. The run's
// sim_record() stays valid until the next run. A crash ends the whole process.
bool repeat_run(void);

// For a run from the snapshot: ends it as passed, and does not return.
void repeat_end_run(void);

#endif
