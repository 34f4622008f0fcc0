#include "grading/harness/seeds/repeat.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "common/runtime/sim/record.h"
#include "common/runtime/sim/snapshot.h"

// Whether the last run passed. In shared memory, which snapshots do not
// restore; NULL until the snapshot is taken.
static bool *passed;

// Check calls exit() when an assertion has failed.
static void end_failed_run(void)
{
    *passed = false;
    sim_snapshot_leave();
}

void repeat_from_here(void (*control)(void *arg), void *arg)
{
    static unsigned char head[offsetof(struct sim_record, events)];
    passed = mmap(NULL, sizeof *passed, PROT_READ | PROT_WRITE,
                  MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (passed == MAP_FAILED)
        abort();
    atexit(end_failed_run);
    memcpy(head, sim_record(), sizeof head);
    sim_snapshot_take(control, arg);
    bool renamed = sim_record()->renamed; // set by the previous run
    memcpy(sim_record(), head, sizeof head);
    sim_record()->renamed = renamed;
}

bool repeat_run(void)
{
    sim_snapshot_run();
    return *passed;
}

void repeat_end_run(void)
{
    if (passed == NULL)
        return;
    *passed = true;
    sim_snapshot_leave();
}
