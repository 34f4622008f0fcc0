// mutex_private.h - what a mutex is made of, for mutex.c and cond.c only.
#ifndef COMMON_RUNTIME_POSIX_MUTEX_PRIVATE_H
#define COMMON_RUNTIME_POSIX_MUTEX_PRIVATE_H

#include <pthread.h>
#include <stdatomic.h>

struct waiter;

// In gdb: `print *m->impl` shows the owner as the LWP number that
// `info threads` lists, and `info symbol` names the place.
struct mutex_impl {
    pthread_mutex_t lock;
    // Atomic, since who asks whether it is the owner may not hold the lock.
    // Only the owner's own number can make it believe it is the owner, and
    // that number only the owner has written: so any memory order will do.
    atomic_int owner;            // as gettid(); 0: no thread
    _Atomic(const void *) place; // the owner's call of mutex_lock or cond_wait
    // Threads that its owner has signalled; guarded by `lock`. Each needs the
    // mutex: if it ran at once it would only wait again, for the owner, which
    // may be waiting for this very CPU. So it is woken after the unlock.
    struct waiter *woken;
    struct mutex_impl *next_held; // by the same thread; only the owner uses it
};

// Ends the program, pointing at `place`, unless the calling thread has `m`.
void mutex_impl_need(const struct mutex_impl *m, const void *place);

bool mutex_impl_is_mine(const struct mutex_impl *m); // the calling thread's

void mutex_impl_lock(struct mutex_impl *m, const void *place);
void mutex_impl_unlock(struct mutex_impl *m);

void waiters_wake(struct waiter *list); // cond.c

bool stack_is_listening(void); // stack.c: whether stack_listen was called

// The mutex that the calling thread waits for, or NULL; and since when.
const struct mutex_impl *mutex_impl_wanted(int64_t *since_ms);

#endif
