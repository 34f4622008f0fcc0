// tasks.h - runs functions in background threads, at most one for each id.
//
// The recovery thread (recovery.h) starts a *task* for work that may hang, such
// as a call to another group. The id names that work, so that the thread does
// not start it again while it is still running.
//
// Only one thread may use a `struct tasks`, which starts out zeroed.
#ifndef LAB4_TXN_TASKS_H
#define LAB4_TXN_TASKS_H

#include <stddef.h>
#include <stdint.h>

enum {
    TASKS_MAX = 64, // tasks that may run at the same time
};

struct tasks {
    struct task *started[TASKS_MAX]; // running, or ended and not yet reaped
    size_t count;
};

// Whether there is room for a task, and none has this id.
bool tasks_can_start(const struct tasks *t, uint64_t id);

// Calls run(arg) in a new thread, or in this one if there is none to spare.
// tasks_can_start has to be true.
void tasks_start(struct tasks *t, uint64_t id, void (*run)(void *arg),
                 void *arg);

void tasks_reap(struct tasks *t); // frees the ids of tasks that have ended
void tasks_join(struct tasks *t); // waits for all tasks, and frees them

#endif
