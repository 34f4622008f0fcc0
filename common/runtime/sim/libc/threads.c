// threads.c - POSIX and C11 threads as threads of the simulation, and the
// identities of nodes and threads.
#include <dlfcn.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <threads.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/sim/libc/libc_private.h"
#include "common/runtime/sim/peek.h"
#include "common/runtime/sim/race.h"

enum {
    FIRST_PID = 1 << 22, // above every real process or thread id
    FIRST_TID = 2 * FIRST_PID,
};

// One of the two functions is set.
struct start {
    void *(*posix)(void *arg);
    thrd_start_t c11;
    void *arg;
};

// A thread's pthread_t and thrd_t are its gettid().
static pthread_t handle_of(const struct thread *t)
{
    return FIRST_TID + (pthread_t)t->id;
}

struct thread *sim_libc_thread(int id)
{
    struct thread *t = sim_threads();
    while (t != NULL && t->id != id)
        t = t->next;
    return t;
}

// NULL: the running node has no such thread.
static struct thread *thread_of(pthread_t handle)
{
    sim_peek_abandon();
    struct thread *t = sim_libc_thread((int)(handle - FIRST_TID));
    return t != NULL && t->node == sim_thread()->node ? t : NULL;
}

int sim_libc_c11_result(int error)
{
    switch (error) {
    case 0:
        return thrd_success;
    case EBUSY:
        return thrd_busy;
    case ETIMEDOUT:
        return thrd_timedout;
    default:
        return thrd_error;
    }
}

// NOLINTBEGIN(bugprone-reserved-identifier)
// --- Identities -------------------------------------------------------------

pid_t __wrap_getpid(void)
{
    return FIRST_PID + sim_thread()->node->number;
}

pid_t __wrap_gettid(void)
{
    return (pid_t)handle_of(sim_thread());
}

pthread_t __wrap_pthread_self(void)
{
    return handle_of(sim_thread());
}

thrd_t __wrap_thrd_current(void) SAME_AS(pthread_self);

// Events and reports keep the name that the thread was started with.
int __wrap_pthread_setname_np(pthread_t handle, const char *name)
{
    struct thread *t = thread_of(handle);
    if (t == NULL)
        return ESRCH;
    if (strlen(name) >= sizeof t->libc.name)
        return ERANGE;
    snprintf(t->libc.name, sizeof t->libc.name, "%s", name);
    return 0;
}

int __wrap_pthread_getname_np(pthread_t handle, char *out, size_t size)
{
    const struct thread *t = thread_of(handle);
    if (t == NULL)
        return ESRCH;
    if (size < sizeof t->libc.name)
        return ERANGE;
    snprintf(out, size, "%s", t->libc.name[0] != '\0' ? t->libc.name : t->name);
    return 0;
}

// --- Starting ---------------------------------------------------------------

static void run(void *arg)
{
    struct start start = *(struct start *)arg;
    free(arg);
    struct thread *t = sim_thread();
    if (start.posix != NULL)
        t->libc.result = start.posix(start.arg);
    else
        t->libc.status = start.c11(start.arg);
}

static int create(struct start start, bool is_detached, pthread_t *handle,
                  const void *where)
{
    sim_peek_abandon();
    struct start *copy = xmemdup(&start, sizeof start);
    struct thread *t = sim_thread_new(sim_thread()->node, "pthread", run, copy);
    if (t == NULL) {
        free(copy);
        return EAGAIN;
    }
    t->is_detached = is_detached;
    t->libc.is_joinable = !is_detached;
    *handle = handle_of(t);
    sim_yield(CALL_THREAD, where);
    return 0;
}

// The next function of this name is a sanitizer's, or the C library's.
static int create_real(pthread_t *handle, const pthread_attr_t *attributes,
                       void *(*fn)(void *arg), void *arg)
{
    typeof(pthread_create) *real;
    *(void **)&real = dlsym(RTLD_NEXT, "pthread_create");
    return real(handle, attributes, fn, arg);
}

// The linker cannot wrap this function: libgcc has a __wrap_pthread_create, for
// split stacks. So this replaces it in the whole process, and passes on the
// calls that are not a node's. Of a node's attributes, only the detach state
// counts.
int pthread_create(pthread_t *handle, const pthread_attr_t *attributes,
                   void *(*fn)(void *arg), void *arg)
{
    if (!sim_libc_is_from_node(CALLER, (const void *)fn))
        return create_real(handle, attributes, fn, arg);
    int state = PTHREAD_CREATE_JOINABLE;
    if (attributes != NULL)
        pthread_attr_getdetachstate(attributes, &state);
    return create((struct start){.posix = fn, .arg = arg},
                  state == PTHREAD_CREATE_DETACHED, handle, CALLER);
}

int __wrap_thrd_create(thrd_t *handle, thrd_start_t fn, void *arg)
{
    return sim_libc_c11_result(
        create((struct start){.c11 = fn, .arg = arg}, false, handle, CALLER));
}

// --- Ending -----------------------------------------------------------------

// Another thread of the running node that has not ended, or NULL.
static struct thread *another_thread(void)
{
    const struct thread *me = sim_thread();
    for (struct thread *t = sim_threads(); t != NULL; t = t->next)
        if (t->node == me->node && t != me && t->state != THREAD_DONE)
            return t;
    return NULL;
}

// After its main thread has ended, a process lives as long as any other thread.
[[noreturn]] static void end_thread(const void *where)
{
    if (sim_thread() != sim_libc()->main_thread)
        sim_thread_end();
    sim_libc_thread_ends();
    for (const struct thread *t; (t = another_thread()) != NULL;)
        sim_wait(t, CLOCK_NEVER, "the end of a thread", where);
    sim_libc_exit(0);
}

[[noreturn]] void __wrap_pthread_exit(void *result)
{
    sim_thread()->libc.result = result;
    end_thread(CALLER);
}

[[noreturn]] void __wrap_thrd_exit(int status)
{
    sim_thread()->libc.status = status;
    end_thread(CALLER);
}

// `result` and `status` may be NULL.
static int join(pthread_t handle, int64_t deadline_ns, void **result,
                int *status, const void *where)
{
    struct thread *t = thread_of(handle);
    if (t == NULL)
        return ESRCH;
    if (t == sim_thread())
        return EDEADLK;
    if (!t->libc.is_joinable)
        return EINVAL;
    t->libc.is_joinable = false; // no other thread may free it meanwhile
    if (t->state != THREAD_DONE)
        sim_wait(t, deadline_ns, "the end of a thread", where);
    if (t->state != THREAD_DONE) {
        t->libc.is_joinable = true;
        return ETIMEDOUT;
    }
    if (result != NULL)
        *result = t->libc.result;
    if (status != NULL)
        *status = t->libc.status;
    race_thread_joined(t);
    sim_thread_free(t);
    return 0;
}

int __wrap_pthread_join(pthread_t handle, void **result)
{
    return join(handle, CLOCK_NEVER, result, NULL, CALLER);
}

int __wrap_pthread_tryjoin_np(pthread_t handle, void **result)
{
    int error = join(handle, sim_now_ns(), result, NULL, CALLER);
    return error == ETIMEDOUT ? EBUSY : error;
}

int __wrap_pthread_timedjoin_np(pthread_t handle, void **result,
                                const struct timespec *deadline)
{
    int64_t ns;
    int error = sim_libc_deadline(CLOCK_REALTIME, deadline, &ns);
    return error != 0 ? error : join(handle, ns, result, NULL, CALLER);
}

int __wrap_thrd_join(thrd_t handle, int *status)
{
    return sim_libc_c11_result(join(handle, CLOCK_NEVER, NULL, status, CALLER));
}

int __wrap_pthread_detach(pthread_t handle)
{
    struct thread *t = thread_of(handle);
    if (t == NULL)
        return ESRCH;
    if (t->is_detached)
        return EINVAL;
    if (!t->libc.is_joinable) // a thread of thread_start, or one being joined
        return 0;
    t->libc.is_joinable = false;
    t->is_detached = true;
    if (t->state == THREAD_DONE)
        sim_thread_free(t);
    return 0;
}

int __wrap_thrd_detach(thrd_t handle)
{
    return sim_libc_c11_result(__wrap_pthread_detach(handle));
}

// --- Yielding, and running a function once ----------------------------------

int __wrap_sched_yield(void)
{
    sim_pass(CALLER);
    return 0;
}

void __wrap_thrd_yield(void)
{
    sim_pass(CALLER);
}

static void run_once(pthread_once_t *once, void (*fn)(void), const void *where)
{
    enum { RUNNING = PTHREAD_ONCE_INIT + 1, DONE };
    while (*once == RUNNING)
        sim_wait(once, CLOCK_NEVER, "pthread_once", where);
    race_acquire(once);
    if (*once == DONE)
        return;
    sim_peek_abandon(); // `fn` might abandon it, and leave the state RUNNING
    *once = RUNNING;
    fn();
    race_release(once);
    *once = DONE;
    sim_wake_all(once);
}

int __wrap_pthread_once(pthread_once_t *once, void (*fn)(void))
{
    run_once(once, fn, CALLER);
    return 0;
}

void __wrap_call_once(once_flag *once, void (*fn)(void))
{
    run_once(&once->__data, fn, CALLER);
}
// NOLINTEND(bugprone-reserved-identifier)
