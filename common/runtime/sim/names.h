// names.h - which files the paths of ports lead to.
//
// Ports of simulated nodes are files (common/rpc/sim.c), whose names the
// harness links, moves and removes. Nodes and harness are one process, so each
// change goes through the functions of names.c, and what a path led to before
// the last one need not be looked up again.
//
// After a snapshot the paths sock/NODE/NAME and net/NODE/NAME change in memory
// only. So each run begins with the same ones, and needs no system calls.
#ifndef COMMON_RUNTIME_SIM_NAMES_H
#define COMMON_RUNTIME_SIM_NAMES_H

#include <stdbool.h>
#include <stdint.h>

// How many changes there were so far.
uint64_t sim_names_changed(void);

// A number that identifies the file at `path`; 0: there is none.
uint64_t sim_name_file(const char *path);

// Looks up all known paths before a snapshot, so that no run has to.
void sim_names_refresh(void);

// Puts a new file at `path`, if that changes in memory only.
bool sim_name_create(const char *path);

#endif
