// semaphores.c - semaphores, spin locks and barriers: waits for a counter,
// which is in the program's own object.
#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <semaphore.h>

#include "common/runtime/clock.h"
#include "common/runtime/sim/libc/libc_private.h"
#include "common/runtime/sim/peek.h"
#include "common/runtime/sim/race.h"

// Returns 0, or ETIMEDOUT.
static int take(int *count, int64_t deadline_ns, const char *what,
                const void *where)
{
    sim_yield(CALL_LOCK, where);
    while (*count == 0) {
        if (deadline_ns <= sim_now_ns())
            return ETIMEDOUT;
        sim_wait(count, deadline_ns, what, where);
    }
    --*count;
    race_acquire(count);
    return 0;
}

static int give(int *count, const void *where)
{
    sim_peek_abandon();
    ++*count;
    race_release(count);
    sim_wake_one(count);
    sim_yield(CALL_UNLOCK, where);
    sim_stall(CALL_UNLOCK, where);
    return 0;
}

// NOLINTBEGIN(bugprone-reserved-identifier)
// --- Semaphores -------------------------------------------------------------

static const char a_semaphore[] = "a semaphore";

static int *value_of(sem_t *s)
{
    return (int *)s;
}

int __wrap_sem_init(sem_t *s, [[maybe_unused]] int is_shared, unsigned value)
{
    if (value > SEM_VALUE_MAX)
        return sim_libc_result(EINVAL);
    *value_of(s) = (int)value;
    return 0;
}

int __wrap_sem_getvalue(sem_t *s, int *out)
{
    *out = *value_of(s);
    return 0;
}

int __wrap_sem_wait(sem_t *s)
{
    return take(value_of(s), CLOCK_NEVER, a_semaphore, CALLER);
}

int __wrap_sem_trywait(sem_t *s)
{
    int error = take(value_of(s), 0, a_semaphore, CALLER);
    return sim_libc_result(error == 0 ? 0 : EAGAIN);
}

static int timed_wait(sem_t *s, clockid_t clock,
                      const struct timespec *deadline, const void *where)
{
    int64_t deadline_ns;
    int error = sim_libc_deadline(clock, deadline, &deadline_ns);
    if (error == 0)
        error = take(value_of(s), deadline_ns, a_semaphore, where);
    return sim_libc_result(error);
}

int __wrap_sem_timedwait(sem_t *s, const struct timespec *deadline)
{
    return timed_wait(s, CLOCK_REALTIME, deadline, CALLER);
}

int __wrap_sem_clockwait(sem_t *s, clockid_t clock,
                         const struct timespec *deadline)
{
    return timed_wait(s, clock, deadline, CALLER);
}

int __wrap_sem_post(sem_t *s)
{
    if (*value_of(s) == SEM_VALUE_MAX)
        return sim_libc_result(EOVERFLOW);
    return give(value_of(s), CALLER);
}

// --- Spin locks: semaphores that begin at 1 ---------------------------------

static const char a_spin_lock[] = "a spin lock";

int __wrap_pthread_spin_init(pthread_spinlock_t *l,
                             [[maybe_unused]] int is_shared)
{
    *l = 1;
    return 0;
}

int __wrap_pthread_spin_lock(pthread_spinlock_t *l)
{
    return take((int *)l, CLOCK_NEVER, a_spin_lock, CALLER);
}

int __wrap_pthread_spin_trylock(pthread_spinlock_t *l)
{
    return take((int *)l, 0, a_spin_lock, CALLER) == 0 ? 0 : EBUSY;
}

int __wrap_pthread_spin_unlock(pthread_spinlock_t *l)
{
    return give((int *)l, CALLER);
}

// --- Barriers ---------------------------------------------------------------

struct barrier {
    unsigned needed;
    unsigned arrived;
};

int __wrap_pthread_barrier_init(pthread_barrier_t *object,
                                const pthread_barrierattr_t *, unsigned count)
{
    if (count == 0)
        return EINVAL;
    *(struct barrier *)object = (struct barrier){.needed = count};
    return 0;
}

int __wrap_pthread_barrier_destroy(pthread_barrier_t *)
{
    return 0;
}

// A woken thread does not read the barrier again: it may be destroyed by then.
int __wrap_pthread_barrier_wait(pthread_barrier_t *object)
{
    struct barrier *b = (struct barrier *)object;
    sim_yield(CALL_LOCK, CALLER);
    race_release(b);
    if (++b->arrived < b->needed) {
        sim_wait(b, CLOCK_NEVER, "a barrier", CALLER);
        race_acquire(b);
        return 0;
    }
    race_acquire(b);
    b->arrived = 0;
    sim_wake_all(b);
    return PTHREAD_BARRIER_SERIAL_THREAD;
}
// NOLINTEND(bugprone-reserved-identifier)
