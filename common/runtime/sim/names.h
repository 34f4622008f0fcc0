// names.h - a cache that maps the paths of ports to files.
//
// Ports of simulated nodes are files (common/rpc/sim.c), which the harness
// links, renames and removes. Nodes and harness share one process, so every
// change goes through names.c, and a lookup stays valid until the next change.
//
// After a snapshot the paths sock/NODE/NAME and net/NODE/NAME change in memory
// only. So each run begins with the same files, and needs no system calls.
#ifndef COMMON_RUNTIME_SIM_NAMES_H
#define COMMON_RUNTIME_SIM_NAMES_H

#include <stdint.h>

// Returns the number of changes so far.
uint64_t sim_names_changed(void);

// A number that identifies the file at `path`; 0: there is none.
uint64_t sim_name_file(const char *path);

// Looks up all known paths before a snapshot, so that no run has to.
void sim_names_refresh(void);

// Creates a file at `path` in memory. Returns false if the path is a real one.
bool sim_name_create(const char *path);

#endif
