// snapshot.h - saves the state of all nodes, so that runs can restart from it.
//
// Simulated nodes live in one process, on one thread, with their disks in
// memory, so a copy of that memory captures their state. Restoring the copy is
// much faster than starting the nodes again.
//
// Anonymous shared memory (MAP_SHARED) is not copied: use it to pass data from
// one run to the next. Kernel state is not restored either, except that files
// opened during a run are closed. For ports, which are files, see names.h.
#ifndef COMMON_RUNTIME_SIM_SNAPSHOT_H
#define COMMON_RUNTIME_SIM_SNAPSHOT_H

// False under a sanitizer or valgrind, which manage their own memory; where
// /proc is missing or does not show which pages have been touched; and where
// the system refuses close_range.
bool sim_snapshot_is_possible(void);

// Takes the snapshot and calls control(arg), which never returns, on a separate
// stack. Each time `control` calls sim_snapshot_run, sim_snapshot_take returns
// as if for the first time.
void sim_snapshot_take(void (*control)(void *arg), void *arg);

// For `control`: restores the snapshot, and returns when the run calls
// sim_snapshot_leave. `control` must not call the runtime or allocate memory.
void sim_snapshot_run(void);

// Ends the run. Any thread of any node may call it.
[[noreturn]] void sim_snapshot_leave(void);

#endif
