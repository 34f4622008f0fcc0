// snapshot.h - the state of all nodes, to begin again from.
//
// Nodes of a simulation live in one process, on one thread, with their disks in
// memory: so a copy of that memory is their state. It is much faster to copy it
// back than to start the nodes again.
//
// Not copied is anonymous memory that was mapped as shared (MAP_SHARED): what
// one run has to leave to the next stands there. What the system knows of the
// process does not come back either, but for open files: those that a run has
// opened are closed. For ports, which are files, see names.h.
#ifndef COMMON_RUNTIME_SIM_SNAPSHOT_H
#define COMMON_RUNTIME_SIM_SNAPSHOT_H

#include <stdbool.h>

// Not with a sanitizer or valgrind, which have memory of their own, nor where
// /proc is missing or does not show which pages have been touched.
bool sim_snapshot_is_possible(void);

// Copies everything and calls control(arg), which never returns, on a stack of
// its own. Each time that this calls sim_snapshot_run, sim_snapshot_take
// returns as if for the first time.
void sim_snapshot_take(void (*control)(void *arg), void *arg);

// By control: goes back, and returns when the run has called
// sim_snapshot_leave. Control must not call the runtime, nor allocate memory.
void sim_snapshot_run(void);

// Ends the run. From any thread of any node.
_Noreturn void sim_snapshot_leave(void);

#endif
