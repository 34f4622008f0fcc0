// repeat.c - runs the rest of a test many times, each time from a snapshot.
//
// Restoring a copy of the process's memory (sim/snapshot.h) is much faster than
// starting a new process. batch.c uses that to run many seeds, and
// search_worker.c to try many faults. Control jumps back and forth, as with
// setjmp and longjmp, between the test and a *controller* function:
//
//   1. The test calls repeat_from_here, which takes the snapshot and calls the
//      controller.
//   2. The controller calls repeat_run, which restores the snapshot. So
//      repeat_from_here returns, and the rest of the test runs.
//   3. The test calls repeat_end_run, or fails a check. Either one jumps back,
//      with sim_snapshot_leave, and repeat_run returns to the controller.
//
// The controller repeats steps 2 and 3 as often as it wants. A snapshot covers
// only private memory, so results that have to outlast a run are in shared
// memory.
#include "grading/harness/seeds/repeat.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "common/runtime/sim/record.h"
#include "common/runtime/sim/snapshot.h"

// Whether the last run passed. The flag is in shared memory, which snapshots do
// not restore.
static bool *passed;

// An exit handler. The test library Check calls exit() when a check fails, and
// this turns that exit into the end of one run.
static void end_failed_run(void)
{
    *passed = false;
    sim_snapshot_leave();
}

void repeat_from_here(void (*controller)(void *arg), void *arg)
{
    passed = mmap(NULL, sizeof *passed, PROT_READ | PROT_WRITE,
                  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (passed == MAP_FAILED)
        abort();
    atexit(end_failed_run);

    // sim_record() collects a run's counters, hash and events. It is in shared
    // memory too, so this function has to reset it for each run. The large
    // arrays, from `events` on, need no copy: a run only appends to them, and
    // their lengths are in the fields before them.
    static unsigned char record_head[offsetof(struct sim_record, events)];
    memcpy(record_head, sim_record(), sizeof record_head);
    sim_snapshot_take(controller, arg); // returns at the start of each run

    memcpy(sim_record(), record_head, sizeof record_head);
}

bool repeat_run(void)
{
    sim_snapshot_run();
    return *passed;
}

void repeat_end_run(void)
{
    *passed = true;
    sim_snapshot_leave();
}
