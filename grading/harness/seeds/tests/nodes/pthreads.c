// pthreads.c - a program that uses POSIX and C11 threads, locks and conditions.
//
// libc_test.c runs it as a real process and as a simulated node, and compares
// the outputs. argv[1] names the function to run, and SHOW prints an expression
// with its value. Most lines show a call's return value, so the real C library
// decides what is correct. To test another call, SHOW its result.
//
// The output must not depend on how the threads interleave.
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <threads.h>
#include <unistd.h>

#include "grading/harness/seeds/tests/nodes/node.h"

enum {
    WORKERS = 3,
    ROUNDS = 4,
    LOCK_KINDS = 5, // in count_under_locks
};

// Calls `run` in so many threads, numbered from 1, and waits for them.
static void in_threads(int count, void *(*run)(void *number))
{
    pthread_t threads[WORKERS];
    int numbers[WORKERS];
    for (int i = 0; i < count; i++) {
        numbers[i] = i + 1;
        int error = pthread_create(&threads[i], NULL, run, &numbers[i]);
        assert(error == 0);
    }
    for (int i = 0; i < count; i++)
        pthread_join(threads[i], NULL);
}

static struct timespec deadline;

// Sets `deadline` to 3 ms from now, for a call that is meant to time out.
static const struct timespec *soon(clockid_t clock)
{
    clock_gettime(clock, &deadline);
    deadline.tv_nsec += 3000000;
    deadline.tv_sec += deadline.tv_nsec / 1000000000;
    deadline.tv_nsec %= 1000000000;
    return &deadline;
}

// Whether `deadline` has passed, and by less than a minute. So it shows that a
// call has waited for its deadline, on the right clock.
static int has_passed(clockid_t clock)
{
    struct timespec now;
    clock_gettime(clock, &now);
    int64_t late_ns = (now.tv_sec - deadline.tv_sec) * 1000000000 +
                      now.tv_nsec - deadline.tv_nsec;
    return late_ns >= 0 && late_ns < INT64_C(60000000000);
}

// --- Threads ----------------------------------------------------------------

// A thread in pass_gate keeps running until another thread posts this.
static sem_t gate;

static void *pass_gate(void *result)
{
    sem_wait(&gate);
    return result;
}

static void *leave_early(void *result)
{
    pthread_exit(result);
}

// Ends by thrd_exit if *status is 0, and otherwise by returning.
static int leave_with_status(void *status)
{
    if (*(int *)status == 0)
        thrd_exit(5);
    return *(int *)status;
}

static void *outlive_main(void *arg)
{
    usleep(50000);
    puts("the last thread ends");
    return arg;
}

// Names, joins and detaches threads, and ends them in every way. The main
// thread exits first, which must not end the program.
static void threads(void)
{
    pthread_t thread;
    void *result = NULL;
    char name[16];
    sem_init(&gate, 0, 0);
    SHOW(pthread_create(&thread, NULL, pass_gate, &gate));
    SHOW(pthread_setname_np(thread, "gate") +
         pthread_getname_np(thread, name, 16));
    SHOW(strcmp(name, "gate"));
    SHOW(pthread_setname_np(thread, "more than fifteen bytes"));
    SHOW(pthread_tryjoin_np(thread, NULL));
    SHOW(pthread_timedjoin_np(thread, NULL, soon(CLOCK_REALTIME)));
    SHOW(has_passed(CLOCK_REALTIME));
    SHOW(pthread_join(pthread_self(), NULL));
    sem_post(&gate);
    SHOW(pthread_join(thread, &result) == 0 && result == &gate);
    pthread_create(&thread, NULL, leave_early, name);
    SHOW(pthread_join(thread, &result) == 0 && result == name);

    for (int status = 0; status < 2; status++) {
        int joined_status = -1;
        SHOW(thrd_create(&thread, leave_with_status, &status));
        SHOW(thrd_equal(thread, thrd_current()));
        SHOW(thrd_join(thread, &joined_status) == thrd_success ? joined_status
                                                               : -1);
    }

    pthread_create(&thread, NULL, outlive_main, NULL);
    SHOW(pthread_detach(thread));
    pthread_exit(NULL);
}

static void *exit_with_3(void *number)
{
    if (*(int *)number == 2)
        exit(3);
    sleep(600);
    return NULL;
}

// One thread calls exit(), which must end the sleeping threads too.
static void exit_in_a_thread(void)
{
    in_threads(2, exit_with_3);
}

// Posts `gate`. With any argument but NULL, the thread first detaches itself.
static void *open_gate(void *should_detach)
{
    if (should_detach != NULL)
        pthread_detach(pthread_self());
    sem_post(&gate);
    return NULL;
}

// Detaches one thread at its creation, one by itself, and one after its end.
// During the last sleep, the test checks that all three have been freed.
static void detached(void)
{
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    pthread_t thread;
    sem_init(&gate, 0, 0);
    pthread_create(&thread, &attributes, open_gate, NULL);
    pthread_create(&thread, NULL, open_gate, &gate);
    pthread_create(&thread, NULL, open_gate, NULL);
    for (int i = 0; i < 3; i++)
        sem_wait(&gate);
    usleep(1000);
    thrd_detach(thread);
    sleep(1);
}

// --- Mutual exclusion -------------------------------------------------------

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_rwlock_t rwlock = PTHREAD_RWLOCK_INITIALIZER;
static pthread_spinlock_t spin;
static sem_t binary_semaphore;
static mtx_t mtx;
static int counts[LOCK_KINDS];

// Loses updates, unless the caller excludes the other threads.
static void add_slowly(int *count)
{
    int before = *count;
    usleep(100);
    *count = before + 1;
}

// Each kind of lock protects one counter.
static void *count_under_locks(void *number)
{
    for (int i = 0; i < ROUNDS; i++) {
        pthread_mutex_lock(&mutex);
        add_slowly(&counts[0]);
        pthread_mutex_unlock(&mutex);
        pthread_rwlock_wrlock(&rwlock);
        add_slowly(&counts[1]);
        pthread_rwlock_unlock(&rwlock);
        pthread_spin_lock(&spin);
        add_slowly(&counts[2]);
        pthread_spin_unlock(&spin);
        sem_wait(&binary_semaphore);
        add_slowly(&counts[3]);
        sem_post(&binary_semaphore);
        while (mtx_trylock(&mtx) == thrd_busy)
            continue;
        add_slowly(&counts[4]);
        mtx_unlock(&mtx);
    }
    return number;
}

static void exclusion(void)
{
    pthread_spin_init(&spin, 0);
    sem_init(&binary_semaphore, 0, 1);
    mtx_init(&mtx, mtx_timed);
    in_threads(WORKERS, count_under_locks);
    for (int i = 0; i < LOCK_KINDS; i++)
        SHOW(counts[i]);
}

static pthread_mutex_t recursive = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP;

// Tries each lock while the main thread holds it (`rwlock` for reading).
static void *find_locks_held(void *number)
{
    SHOW(pthread_mutex_trylock(&recursive));
    SHOW(pthread_mutex_unlock(&recursive));
    SHOW(pthread_mutex_timedlock(&mutex, soon(CLOCK_REALTIME)));
    SHOW(has_passed(CLOCK_REALTIME));
    SHOW(pthread_mutex_clocklock(&mutex, CLOCK_MONOTONIC,
                                 soon(CLOCK_MONOTONIC)));
    SHOW(has_passed(CLOCK_MONOTONIC));
    SHOW(mtx_timedlock(&mtx, soon(CLOCK_REALTIME)));
    SHOW(pthread_spin_trylock(&spin));
    SHOW(pthread_rwlock_trywrlock(&rwlock));
    SHOW(pthread_rwlock_timedwrlock(&rwlock, soon(CLOCK_REALTIME)));
    SHOW(pthread_rwlock_tryrdlock(&rwlock));
    SHOW(pthread_rwlock_unlock(&rwlock));
    return number;
}

// Runs while the main thread holds `rwlock` for writing, and no longer holds
// `recursive`.
static void *find_writer(void *number)
{
    SHOW(pthread_rwlock_timedrdlock(&rwlock, soon(CLOCK_REALTIME)));
    SHOW(pthread_mutex_trylock(&recursive));
    return number;
}

// Shows what each call returns for a lock that is already held, by the same
// thread and by another one.
static void held_locks(void)
{
    pthread_mutexattr_t attributes;
    pthread_mutexattr_init(&attributes);
    pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_ERRORCHECK);
    pthread_mutex_init(&mutex, &attributes);
    mtx_init(&mtx, mtx_timed | mtx_recursive);
    pthread_spin_init(&spin, 0);
    pthread_rwlock_init(&rwlock, NULL);
    SHOW(pthread_mutex_unlock(&mutex));
    // The first round takes each lock, and the second tries it again. That
    // fails for `mutex` and `spin`, and locks the recursive ones twice.
    for (int i = 0; i < 2; i++) {
        SHOW(pthread_mutex_lock(&mutex));
        SHOW(pthread_mutex_lock(&recursive));
        SHOW(mtx_lock(&mtx));
        SHOW(pthread_spin_trylock(&spin));
    }
    SHOW(pthread_mutex_destroy(&mutex));
    SHOW(pthread_mutex_unlock(&recursive));
    SHOW(pthread_rwlock_rdlock(&rwlock));
    in_threads(1, find_locks_held);

    pthread_mutex_unlock(&recursive);
    pthread_rwlock_unlock(&rwlock);
    SHOW(pthread_rwlock_wrlock(&rwlock));
    SHOW(pthread_rwlock_rdlock(&rwlock));
    in_threads(1, find_writer);
}

// --- Waiting ----------------------------------------------------------------

static pthread_cond_t changed = PTHREAD_COND_INITIALIZER;
static pthread_barrier_t barrier;
static cnd_t cnd;
static int turn = WORKERS;
static atomic_int serial_count;

// The threads print in descending order, and then meet at the barrier several
// times. Each time, the barrier returns nonzero to exactly one of them.
static void *take_turn(void *number)
{
    pthread_mutex_lock(&mutex);
    while (turn != *(int *)number)
        pthread_cond_wait(&changed, &mutex);
    SHOW(turn--);
    pthread_cond_broadcast(&changed);
    pthread_mutex_unlock(&mutex);
    for (int i = 0; i < ROUNDS; i++) {
        if (pthread_barrier_wait(&barrier) != 0)
            serial_count++;
        assert(turn == 0);
    }
    return NULL;
}

// Wakes the main thread twice: through `turn` with a POSIX condition, and then
// through counts[0] with a C11 condition.
static int signal_both(void *)
{
    pthread_mutex_lock(&mutex);
    turn = 1;
    pthread_cond_signal(&changed);
    pthread_mutex_unlock(&mutex);
    mtx_lock(&mtx);
    counts[0] = 1;
    cnd_signal(&cnd);
    return mtx_unlock(&mtx);
}

// Waits for conditions, barriers and semaphores: first with success, and then
// until a timeout.
static void waiting(void)
{
    pthread_barrier_init(&barrier, NULL, WORKERS);
    in_threads(WORKERS, take_turn);
    SHOW(serial_count);
    SHOW(pthread_barrier_destroy(&barrier));

    mtx_init(&mtx, mtx_plain);
    cnd_init(&cnd);
    mtx_lock(&mtx);
    pthread_mutex_lock(&mutex);
    thrd_t thread;
    thrd_create(&thread, signal_both, NULL);
    while (turn == 0)
        pthread_cond_wait(&changed, &mutex);
    while (counts[0] == 0)
        cnd_wait(&cnd, &mtx);
    thrd_join(thread, NULL);

    SHOW(cnd_timedwait(&cnd, &mtx, soon(CLOCK_REALTIME)));
    SHOW(pthread_cond_timedwait(&changed, &mutex, soon(CLOCK_REALTIME)));
    SHOW(has_passed(CLOCK_REALTIME));
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_destroy(&changed);
    pthread_cond_init(&changed, &attributes);
    SHOW(pthread_cond_timedwait(&changed, &mutex, soon(CLOCK_MONOTONIC)));
    SHOW(has_passed(CLOCK_MONOTONIC));
    SHOW(pthread_mutex_trylock(&mutex));

    int value = -1;
    sem_init(&gate, 0, 2);
    SHOW(sem_trywait(&gate));
    SHOW(sem_getvalue(&gate, &value) == 0 ? value : -1);
    SHOW(sem_timedwait(&gate, soon(CLOCK_REALTIME)));
    SHOW(sem_trywait(&gate) == -1 && errno == EAGAIN);
    SHOW(sem_timedwait(&gate, &deadline) == -1 && errno == ETIMEDOUT);
    SHOW(has_passed(CLOCK_REALTIME));
    SHOW(sem_destroy(&gate));
}

// --- Thread-local storage ---------------------------------------------------

static pthread_key_t key;
static tss_t tss_key;
static atomic_int destroyed;
static thread_local int local = 7;
static thread_local const char *greeting = "hello";
thread_local alignas(64) char buffer[100];
static _Atomic(int *) locals_of[WORKERS];

// The destructor of both keys. The sum shows that it has run for each thread.
static void destroy(void *number)
{
    destroyed += *(int *)number;
}

static void create_keys(void)
{
    usleep(100);
    pthread_key_create(&key, destroy);
    tss_create(&tss_key, destroy);
}

// Checks that each kind of thread-local storage begins with its initial value,
// and then keeps this thread's value while other threads store theirs.
static void *use_locals(void *number)
{
    static once_flag once = ONCE_FLAG_INIT;
    call_once(&once, create_keys);
    int own_number = *(int *)number;
    assert(pthread_getspecific(key) == NULL && tss_get(tss_key) == NULL);
    assert(local == 7 && buffer[99] == 0 && strcmp(greeting, "hello") == 0);
    // `volatile` keeps the compiler from assuming the declared alignment.
    assert((uintptr_t)(char *volatile){buffer} % 64 == 0);
    pthread_setspecific(key, number);
    tss_set(tss_key, number);
    local = own_number;
    buffer[99] = (char)own_number;
    locals_of[own_number - 1] = &local;
    pthread_barrier_wait(&barrier);
    // Now all threads have stored their values. The second barrier keeps thread
    // 1's `local` alive while the others read it.
    assert(pthread_getspecific(key) == number && tss_get(tss_key) == number);
    assert(local == own_number && buffer[99] == own_number &&
           *locals_of[0] == 1);
    pthread_barrier_wait(&barrier);
    return NULL;
}

// Checks that the workers leave the main thread's `local` alone, and that a new
// key does not inherit the value of a deleted one.
static void locals(void)
{
    local = 100;
    pthread_barrier_init(&barrier, NULL, WORKERS);
    in_threads(WORKERS, use_locals);
    usleep(2000);
    SHOW(destroyed);
    SHOW(local++);
    pthread_setspecific(key, &key);
    SHOW(pthread_key_delete(key));
    pthread_key_create(&key, NULL);
    SHOW(pthread_getspecific(key) == NULL);
}

// --- Bugs that the simulation must show -------------------------------------

// Loses an update if another thread runs between the two critical sections.
static void *check_then_act(void *number)
{
    pthread_mutex_lock(&mutex);
    int before = counts[0];
    pthread_mutex_unlock(&mutex);
    pthread_mutex_lock(&mutex);
    counts[0] = before + 1;
    pthread_mutex_unlock(&mutex);
    return number;
}

static void race(void)
{
    in_threads(WORKERS, check_then_act);
    puts(counts[0] == WORKERS ? "right" : "an update is lost");
}

static void deadlock(void)
{
    pthread_mutex_lock(&mutex);
    pthread_mutex_lock(&mutex);
}

int node_main(int argc, char **argv)
{
    static const struct node_function all[] = {
        {"threads", threads},       {"exit_in_a_thread", exit_in_a_thread},
        {"detached", detached},     {"exclusion", exclusion},
        {"held_locks", held_locks}, {"waiting", waiting},
        {"locals", locals},         {"race", race},
        {"deadlock", deadlock},     {NULL, NULL},
    };
    setvbuf(stdout, NULL, _IONBF, 0);
    return run_named(all, argc, argv);
}
