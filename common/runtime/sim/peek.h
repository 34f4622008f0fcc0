// peek.h - runs a node's code without affecting the simulated run.
#ifndef COMMON_RUNTIME_SIM_PEEK_H
#define COMMON_RUNTIME_SIM_PEEK_H

struct process;

// Called when a node's state may have changed: a thread has released its last
// mutex in the lab's code, or the node has ended. It may call the runtime only
// within sim_peek. NULL: no call.
extern void (*sim_on_change)(struct process *node);

// Calls read(arg) in the current thread. Locking a free mutex always succeeds,
// no runtime call is recorded, and no other thread runs. The call is abandoned
// at a held mutex, at any other call that synchronizes, and at a function that
// is not implemented.
void sim_peek(void (*read)(void *arg), void *arg);

// For the runtime.
extern bool sim_is_peeking;
void sim_peek_abandon(void); // returns only outside of sim_peek

#endif
