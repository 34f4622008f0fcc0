// threads.c - the identities of nodes and threads.
#include <pthread.h>
#include <sched.h>
#include <unistd.h>

#include "common/runtime/clock.h"
#include "common/runtime/sim/libc/libc_private.h"

enum {
    FIRST_ID = 1 << 22, // above every real process or thread id
};

// NOLINTBEGIN(bugprone-reserved-identifier)
pid_t __wrap_getpid(void)
{
    return FIRST_ID + sim_thread()->node->number;
}

pid_t __wrap_gettid(void)
{
    return 2 * FIRST_ID + sim_thread()->id;
}

pthread_t __wrap_pthread_self(void)
{
    return (pthread_t)__wrap_gettid();
}

int __wrap_sched_yield(void)
{
    sim_pass(__builtin_return_address(0));
    return 0;
}

int __wrap_pthread_once(pthread_once_t *once, void (*fn)(void))
{
    enum { RUNNING = PTHREAD_ONCE_INIT + 1, DONE };
    while (*once == RUNNING)
        sim_wait(once, CLOCK_NEVER, "pthread_once",
                 __builtin_return_address(0));
    if (*once == DONE)
        return 0;
    *once = RUNNING;
    fn();
    *once = DONE;
    sim_wake_all(once);
    return 0;
}
// NOLINTEND(bugprone-reserved-identifier)
