// libc.h - the C library as a node sees it: as if the node were a process.
//
// A node's program is linked with the options in grading/harness/seeds/wrapped,
// so its calls of NAME arrive at __wrap_NAME in this directory. Functions that
// cannot be simulated are refused by grading/harness/seeds/check-names.
//
// A wrapper calls the scheduler only if its function waits or synchronizes. So
// a call of time() or rand() for a log line does not change the run of a seed.
#ifndef COMMON_RUNTIME_SIM_LIBC_LIBC_H
#define COMMON_RUNTIME_SIM_LIBC_LIBC_H

#include <stddef.h>
#include <stdint.h>

struct process;
struct thread;

// What the C library keeps for a process. Each part is allocated in the node's
// heap at its first use, so snapshots restore it, and a restart forgets it.
struct sim_libc {
    int64_t started_ns;
    const struct thread *main_thread;
    struct exit_handler *at_exit; // the latest first
    struct exit_handler *at_quick_exit;
    struct generators *generators;
    uint64_t entropy_drawn; // words so far
    struct statics *statics;
    struct sigaction *actions; // by signal number
    struct key *keys;
};

// What it keeps for a thread.
struct sim_libc_thread {
    bool is_joinable; // by pthread_join
    void *result;     // for pthread_join
    int status;       // for thrd_join
    char name[16];    // from pthread_setname_np
    void **values;    // by key; owned
    char *variables;  // the thread_local ones; owned
    size_t module;    // the loader's number for these
};

// Call it before a node's main function.
void sim_libc_node_begins(void);

// Does what exit() does before the process ends: runs the exit handlers and
// flushes the streams. Call it when the node's main function has returned.
void sim_libc_node_exits(int status);

// Closes the node's streams, and drops their buffered output. Call it before
// the node's heap is dropped.
void sim_libc_node_ended(const struct process *node);

// Runs the destructors of the running thread's keys, and frees its variables.
void sim_libc_thread_ends(void);

// Like sim_lock_holder, for the C library's mutexes and rwlocks.
const struct thread *sim_libc_lock_holder(const struct thread *t,
                                          const void **place);

// Installs the runtime's handler of SIGTERM, for process_interrupted.
void sim_libc_watch_sigterm(void);

// Delivers SIGTERM. Returns false if the node neither handles nor ignores it.
bool sim_libc_deliver_sigterm(struct process *node);

#endif
