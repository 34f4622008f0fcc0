// locks.c - POSIX and C11 mutexes, rwlocks and condition variables.
//
// Their state is in the program's own objects, so static initializers work. As
// in a process, the rules of mutex.h and unlocked.h do not apply to them: a
// thread that locks a plain mutex twice waits forever.
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <threads.h>

#include "common/runtime/clock.h"
#include "common/runtime/sim/libc/libc_private.h"
#include "common/runtime/sim/peek.h"
#include "common/runtime/sim/race.h"
#include "common/runtime/sim/waits.h"

// A mutex or an rwlock. Zeroed, it is free.
struct lock {
    int holder;        // the id of its thread, or of its first reader; 0: none
    unsigned depth;    // how often it is locked exclusively
    const void *place; // where `holder` has locked it
    int type;          // of a mutex, such as PTHREAD_MUTEX_RECURSIVE
    unsigned readers;
};

static_assert(offsetof(struct lock, type) ==
                  offsetof(pthread_mutex_t, __data.__kind),
              "PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP sets the type");

struct condition {
    clockid_t clock; // of its deadlines
};

static_assert(CLOCK_REALTIME == 0, "PTHREAD_COND_INITIALIZER sets the clock");

enum use {
    USE_MUTEX,
    USE_READ,
    USE_WRITE,
};

// Reports take it for the wait of lock.c. Its address tells the two apart.
static const char a_mutex[] = STACK_WAITS_MUTEX;

const struct thread *sim_libc_lock_holder(const struct thread *t,
                                          const void **place)
{
    const struct lock *l = t->channel;
    if (t->what != a_mutex || l->holder == 0)
        return NULL;
    *place = l->place;
    return sim_libc_thread(l->holder);
}

// --- What all locks do ------------------------------------------------------

// Readers do not give way to a waiting writer: that is glibc's default.
static bool is_available(const struct lock *l, enum use use)
{
    return l->depth == 0 && (use == USE_READ || l->readers == 0);
}

static bool is_mine(const struct lock *l)
{
    return l->depth > 0 && l->holder == sim_thread()->id;
}

// Returns 0, ETIMEDOUT or EDEADLK.
static int acquire(struct lock *l, enum use use, int64_t deadline_ns,
                   const void *where)
{
    if (is_mine(l) && l->type == PTHREAD_MUTEX_RECURSIVE) {
        l->depth++;
        return 0;
    }
    if (is_mine(l) && (use != USE_MUTEX || l->type == PTHREAD_MUTEX_ERRORCHECK))
        return EDEADLK;
    if (use != USE_READ && deadline_ns == CLOCK_NEVER)
        race_lock_wanted(l, where);
    while (!is_available(l, use)) {
        if (deadline_ns <= sim_now_ns())
            return ETIMEDOUT;
        sim_explain(a_mutex, sim_explain_mutex);
        sim_wait(l, deadline_ns, a_mutex, where);
    }
    if (l->readers == 0) {
        l->holder = sim_thread()->id;
        l->place = where;
    }
    // Readers come after earlier writers, but not after each other.
    if (use == USE_READ) {
        l->readers++;
        race_acquire(l);
        return 0;
    }
    l->depth = 1;
    race_lock_taken(l, where);
    if (use == USE_WRITE)
        race_acquire(&l->readers);
    return 0;
}

// Returns 0, or EPERM. As in glibc, any thread may unlock a plain mutex.
static int release(struct lock *l, const void *where)
{
    if (!is_mine(l) && (l->type == PTHREAD_MUTEX_RECURSIVE ||
                        l->type == PTHREAD_MUTEX_ERRORCHECK))
        return EPERM;
    if (l->depth > 1) {
        l->depth--;
        return 0;
    }
    l->depth = 0;
    if (l->readers > 0) {
        l->readers--;
        race_release(&l->readers);
    } else {
        race_lock_released(l);
    }
    if (l->readers == 0 || l->holder == sim_thread()->id)
        l->holder = 0;
    sim_wake_all(l);
    sim_has_unlocked(where);
    return 0;
}

static int lock(void *object, enum use use, int64_t deadline_ns,
                const void *where)
{
    if (sim_is_peeking && is_available(object, use))
        return 0;
    sim_yield(CALL_LOCK, where);
    return acquire(object, use, deadline_ns, where);
}

static int try_lock(void *object, enum use use, const void *where)
{
    return lock(object, use, 0, where) == 0 ? 0 : EBUSY;
}

static int timed_lock(void *object, enum use use, clockid_t clock,
                      const struct timespec *deadline, const void *where)
{
    int64_t deadline_ns;
    int error = sim_libc_deadline(clock, deadline, &deadline_ns);
    return error != 0 ? error : lock(object, use, deadline_ns, where);
}

static int unlock(void *object, const void *where)
{
    if (sim_is_peeking)
        return 0;
    int error = release(object, where);
    sim_yield(CALL_UNLOCK, where);
    sim_stall(CALL_UNLOCK, where);
    return error;
}

static int init_lock(void *object, int type)
{
    *(struct lock *)object = (struct lock){.type = type};
    race_lock_created(object);
    return 0;
}

// NOLINTBEGIN(bugprone-reserved-identifier)
// --- Mutexes ----------------------------------------------------------------

int __wrap_pthread_mutex_init(pthread_mutex_t *m,
                              const pthread_mutexattr_t *attributes)
{
    int type = PTHREAD_MUTEX_DEFAULT;
    if (attributes != NULL)
        pthread_mutexattr_gettype(attributes, &type);
    return init_lock(m, type);
}

int __wrap_pthread_mutex_destroy(pthread_mutex_t *m)
{
    return is_available((const void *)m, USE_MUTEX) ? 0 : EBUSY;
}

int __wrap_pthread_mutex_lock(pthread_mutex_t *m)
{
    return lock(m, USE_MUTEX, CLOCK_NEVER, CALLER);
}

int __wrap_pthread_mutex_trylock(pthread_mutex_t *m)
{
    return try_lock(m, USE_MUTEX, CALLER);
}

int __wrap_pthread_mutex_timedlock(pthread_mutex_t *m,
                                   const struct timespec *deadline)
{
    return timed_lock(m, USE_MUTEX, CLOCK_REALTIME, deadline, CALLER);
}

int __wrap_pthread_mutex_clocklock(pthread_mutex_t *m, clockid_t clock,
                                   const struct timespec *deadline)
{
    return timed_lock(m, USE_MUTEX, clock, deadline, CALLER);
}

int __wrap_pthread_mutex_unlock(pthread_mutex_t *m)
{
    return unlock(m, CALLER);
}

int __wrap_mtx_init(mtx_t *m, int type)
{
    bool is_recursive = (type & mtx_recursive) != 0;
    return sim_libc_c11_result(init_lock(
        m, is_recursive ? PTHREAD_MUTEX_RECURSIVE : PTHREAD_MUTEX_DEFAULT));
}

void __wrap_mtx_destroy([[maybe_unused]] mtx_t *m)
{
}

int __wrap_mtx_lock(mtx_t *m)
{
    return sim_libc_c11_result(lock(m, USE_MUTEX, CLOCK_NEVER, CALLER));
}

int __wrap_mtx_trylock(mtx_t *m)
{
    return sim_libc_c11_result(try_lock(m, USE_MUTEX, CALLER));
}

int __wrap_mtx_timedlock(mtx_t *m, const struct timespec *deadline)
{
    return sim_libc_c11_result(
        timed_lock(m, USE_MUTEX, CLOCK_REALTIME, deadline, CALLER));
}

int __wrap_mtx_unlock(mtx_t *m)
{
    return sim_libc_c11_result(unlock(m, CALLER));
}

// --- Readers-writer locks ---------------------------------------------------

int __wrap_pthread_rwlock_init(pthread_rwlock_t *l,
                               const pthread_rwlockattr_t *)
{
    return init_lock(l, PTHREAD_MUTEX_DEFAULT);
}

int __wrap_pthread_rwlock_rdlock(pthread_rwlock_t *l)
{
    return lock(l, USE_READ, CLOCK_NEVER, CALLER);
}

int __wrap_pthread_rwlock_wrlock(pthread_rwlock_t *l)
{
    return lock(l, USE_WRITE, CLOCK_NEVER, CALLER);
}

int __wrap_pthread_rwlock_tryrdlock(pthread_rwlock_t *l)
{
    return try_lock(l, USE_READ, CALLER);
}

int __wrap_pthread_rwlock_trywrlock(pthread_rwlock_t *l)
{
    return try_lock(l, USE_WRITE, CALLER);
}

int __wrap_pthread_rwlock_timedrdlock(pthread_rwlock_t *l,
                                      const struct timespec *deadline)
{
    return timed_lock(l, USE_READ, CLOCK_REALTIME, deadline, CALLER);
}

int __wrap_pthread_rwlock_timedwrlock(pthread_rwlock_t *l,
                                      const struct timespec *deadline)
{
    return timed_lock(l, USE_WRITE, CLOCK_REALTIME, deadline, CALLER);
}

int __wrap_pthread_rwlock_clockrdlock(pthread_rwlock_t *l, clockid_t clock,
                                      const struct timespec *deadline)
{
    return timed_lock(l, USE_READ, clock, deadline, CALLER);
}

int __wrap_pthread_rwlock_clockwrlock(pthread_rwlock_t *l, clockid_t clock,
                                      const struct timespec *deadline)
{
    return timed_lock(l, USE_WRITE, clock, deadline, CALLER);
}

int __wrap_pthread_rwlock_unlock(pthread_rwlock_t *l)
{
    return unlock(l, CALLER);
}

// --- Condition variables ----------------------------------------------------

// Returns 0, ETIMEDOUT or EPERM.
static int await_signal(void *condition, void *mutex, int64_t deadline_ns,
                        const void *where)
{
    sim_peek_abandon();
    int error = release(mutex, where);
    if (error != 0)
        return error;
    bool woken = sim_wait_for_condition(condition, deadline_ns, where);
    acquire(mutex, USE_MUTEX, CLOCK_NEVER, where);
    return woken ? 0 : ETIMEDOUT;
}

static int timed_wait(void *condition, void *mutex, clockid_t clock,
                      const struct timespec *deadline, const void *where)
{
    int64_t ns;
    int error = sim_libc_deadline(clock, deadline, &ns);
    return error != 0 ? error : await_signal(condition, mutex, ns, where);
}

static int notify(void (*wake)(const void *channel), const void *condition,
                  const void *where)
{
    sim_peek_abandon();
    wake(condition);
    sim_yield(CALL_SIGNAL, where);
    return 0;
}

int __wrap_pthread_cond_init(pthread_cond_t *c,
                             const pthread_condattr_t *attributes)
{
    struct condition *condition = (void *)c;
    condition->clock = CLOCK_REALTIME;
    if (attributes != NULL)
        pthread_condattr_getclock(attributes, &condition->clock);
    return 0;
}

int __wrap_pthread_cond_destroy(pthread_cond_t *)
{
    return 0;
}

int __wrap_pthread_cond_wait(pthread_cond_t *c, pthread_mutex_t *m)
{
    return await_signal(c, m, CLOCK_NEVER, CALLER);
}

int __wrap_pthread_cond_timedwait(pthread_cond_t *c, pthread_mutex_t *m,
                                  const struct timespec *deadline)
{
    const struct condition *condition = (void *)c;
    return timed_wait(c, m, condition->clock, deadline, CALLER);
}

int __wrap_pthread_cond_clockwait(pthread_cond_t *c, pthread_mutex_t *m,
                                  clockid_t clock,
                                  const struct timespec *deadline)
{
    return timed_wait(c, m, clock, deadline, CALLER);
}

int __wrap_pthread_cond_signal(pthread_cond_t *c)
{
    return notify(sim_wake_one, c, CALLER);
}

int __wrap_pthread_cond_broadcast(pthread_cond_t *c)
{
    return notify(sim_wake_all, c, CALLER);
}

int __wrap_cnd_init([[maybe_unused]] cnd_t *c)
{
    return thrd_success;
}

void __wrap_cnd_destroy([[maybe_unused]] cnd_t *c)
{
}

int __wrap_cnd_wait(cnd_t *c, mtx_t *m)
{
    return sim_libc_c11_result(await_signal(c, m, CLOCK_NEVER, CALLER));
}

int __wrap_cnd_timedwait(cnd_t *c, mtx_t *m, const struct timespec *deadline)
{
    return sim_libc_c11_result(
        timed_wait(c, m, CLOCK_REALTIME, deadline, CALLER));
}

int __wrap_cnd_signal(cnd_t *c)
{
    return sim_libc_c11_result(notify(sim_wake_one, c, CALLER));
}

int __wrap_cnd_broadcast(cnd_t *c)
{
    return sim_libc_c11_result(notify(sim_wake_all, c, CALLER));
}
// NOLINTEND(bugprone-reserved-identifier)
