// files.h - the disks of simulated nodes.
//
// The disks are kept in memory, keyed by path, and outlive their nodes. A
// killed process loses nothing that it has written. A power failure can lose
// any unsynced page, and the latest directory changes. The fault plan decides
// which kills are power failures, and what they lose.
#ifndef COMMON_RUNTIME_SIM_FILES_H
#define COMMON_RUNTIME_SIM_FILES_H

struct process;

// Call when a node has exited or been killed.
void files_node_ended(const struct process *node, bool killed);

// Allows the fault plan to fail flushes; off by default. A failed flush loses
// some pages, and later flushes do not report the loss.
void files_may_fail(bool may);

// From now on, also copies synced data to real files, for inspection.
void files_show(void);

#endif
