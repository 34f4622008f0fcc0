// libc.h - wrappers for the C library that make a node look like a process,
// with its own pid, threads, working directory and streams.
//
// A node's program is linked with the options in grading/harness/seeds/wrapped,
// so its calls of NAME arrive at __wrap_NAME in libc.c. Functions that cannot
// be simulated are refused by grading/harness/seeds/check-names.
#ifndef COMMON_RUNTIME_SIM_LIBC_H
#define COMMON_RUNTIME_SIM_LIBC_H

struct process;

// Call it before a node's main function.
void sim_libc_node_begins(void);

// Closes the node's streams; call it before its heap is dropped. Their buffered
// output is lost if the node was killed.
void sim_libc_node_ended(const struct process *node);

#endif
