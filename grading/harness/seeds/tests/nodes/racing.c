// racing.c - nodes with data races and lock cycles, and correct nodes that look
// like them.
//
// A *lock cycle* is a set of locks that threads take in opposite orders.
// race_test.c runs each case as a simulated node, and argv[1] names the case.
// Most cases are a pair of functions in the table at the end, each of which
// runs in its own thread. The second begins long after the first has returned,
// so the accesses never overlap in time. The simulator's race check must still
// report them unless a lock or the like orders them.
//
// The Makefile compiles this file as it does a lab's code, so that each memory
// access calls the check. SHOW prints an expression, and here serves to read
// it.
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "common/kv/api.pb-c.h"
#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "common/runtime/cond.h"
#include "common/runtime/invariants.h"
#include "common/runtime/mutex.h"
#include "common/runtime/thread.h"
#include "grading/harness/seeds/tests/nodes/node.h"
#include "grading/harness/seeds/tests/nodes/racing.h"

struct mutex lock_a;
static struct mutex lock_b, outer;
static int value;

// Runs `second` after `first`, in another thread. Only a sleep lies between
// them, which does not count as synchronization.
static void run_both(void (*first)(void *), void (*second)(void *))
{
    struct thread *threads[2];
    thread_start("first", first, NULL, &threads[0]);
    clock_sleep_ms(100);
    thread_start("second", second, NULL, &threads[1]);
    thread_join(threads[0]);
    thread_join(threads[1]);
}

// --- Accesses ---------------------------------------------------------------

static void write_locked(void *unused)
{
    mutex_lock(&lock_a);
    value++;
    mutex_unlock(&lock_a);
}

static void write_under_other_lock(void *unused)
{
    mutex_lock(&lock_b);
    value++;
    mutex_unlock(&lock_b);
}

static void read_unlocked(void *unused)
{
    SHOW(value);
}

// Neighboring bytes are separate variables, although they share a word.
static struct {
    char first, second;
} bytes;

static void write_first_byte(void *unused)
{
    bytes.first = 1;
}

static void write_second_byte(void *unused)
{
    bytes.second = 1;
}

// The second thread gets the first one's heap block and stack again, which is
// not a race.
static void use_own_memory(void *unused)
{
    char local[64];
    char *block = xmalloc(sizeof local);
    snprintf(local, sizeof local, "%p", unused);
    memcpy(block, local, sizeof local);
    free(block);
}

// The system gives the second thread the first one's page again.
static void use_own_page(void *unused)
{
    char *page = mmap(NULL, 1, PROT_READ | PROT_WRITE,
                      MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    page[0] = 1;
    munmap(page, 1);
}

// --- Local variables of a thread that starts another ------------------------

static void *read_later(void *number)
{
    clock_sleep_ms(100);
    SHOW(*(int *)number);
    return NULL;
}

static void changed_argument(void)
{
    int number = 0;
    pthread_t thread;
    pthread_create(&thread, NULL, read_later, &number);
    number++;
    pthread_join(thread, NULL);
}

static void argument_changed_after_join(void)
{
    int number = 0;
    pthread_t thread;
    pthread_create(&thread, NULL, read_later, &number);
    pthread_join(thread, NULL);
    number++;
}

static void read_indirectly(void *pointer)
{
    read_later(*(int **)pointer);
}

// The argument is not on the stack, but leads there.
static void changed_behind_argument(void)
{
    int number = 0;
    int **pointer = xmalloc(sizeof *pointer);
    *pointer = &number;
    struct thread *thread;
    thread_start("reader", read_indirectly, pointer, &thread);
    number++;
    thread_join(thread);
    free(pointer);
}

// --- Callbacks --------------------------------------------------------------

static void write_unlocked(void)
{
    value++;
}

static void called_back(void)
{
    write_unlocked();
}

// pthread_once stands for any given function that calls back, such as
// journal_open.
static void load_unlocked(void *unused)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, called_back);
}

// --- Accesses inside library functions --------------------------------------

static char text[1000] = "old";
static struct buf buffer;

static void write_text(void *unused)
{
    text[0] = text[sizeof text - 1] = 'n';
}

static void write_end_of_text(void *unused)
{
    text[sizeof text - 1] = 'n';
}

static void copy_text(void *unused)
{
    free(xmemdup(text, sizeof text));
}

static void print_text(void *unused)
{
    printf("%d %f %s\n", 1, 2.0, text);
}

static void pack_text(void *unused)
{
    Kv__Operation operation = KV__OPERATION__INIT;
    operation.key = (ProtobufCBinaryData){3, (uint8_t *)text};
    SHOW(kv__operation__get_packed_size(&operation));
}

static void append(void *unused)
{
    buf_append(&buffer, "x", 1);
}

// --- Other kinds of synchronization -----------------------------------------

static atomic_bool is_ready;
static volatile bool is_flagged;
static pthread_rwlock_t rwlock = PTHREAD_RWLOCK_INITIALIZER;
static sem_t semaphore;

// Writes `value`, and then announces that in three ways. Each reader below
// relies on one of them.
static void publish(void *unused)
{
    value = 1;
    is_ready = true;
    is_flagged = true;
    sem_post(&semaphore);
}

static void read_if_ready(void *unused)
{
    SHOW(is_ready ? value : 0);
}

// GCC has hooks for the first size, and calls libatomic for the second.
static _Atomic struct pair {
    long words[2];
} pair;
static _Atomic struct triple {
    long words[3];
} triple;

static void publish_wide(void *unused)
{
    value = 1;
    pair = (struct pair){{1, 1}};
    struct triple old = atomic_exchange(&triple, ((struct triple){{0, 0, 2}}));
    if (atomic_compare_exchange_strong(&triple, &old, old) ||
        !atomic_compare_exchange_strong(&triple, &old, ((struct triple){{1}})))
        abort();
}

static void read_after_pair(void *unused)
{
    struct pair now = pair;
    SHOW(now.words[1] == 1 ? value : 0);
}

static void read_after_triple(void *unused)
{
    struct triple now = triple;
    SHOW(now.words[0] == 1 ? value : 0);
}

static void read_if_flagged(void *unused)
{
    SHOW(is_flagged ? value : 0);
}

static void read_when_posted(void *unused)
{
    sem_wait(&semaphore);
    SHOW(value);
}

static void write_as_writer(void *unused)
{
    pthread_rwlock_wrlock(&rwlock);
    value++;
    pthread_rwlock_unlock(&rwlock);
}

// A mistake: two readers can hold the lock at the same time.
static void write_as_reader(void *unused)
{
    pthread_rwlock_rdlock(&rwlock);
    value++;
    pthread_rwlock_unlock(&rwlock);
}

// --- Updates of volatile variables ------------------------------------------

static volatile int count;

static void count_unlocked(void *unused)
{
    count++;
}

static void count_locked(void *unused)
{
    mutex_lock(&lock_a);
    count += 2;
    mutex_unlock(&lock_a);
}

static void read_count(void *unused)
{
    SHOW(count);
}

// A read and a write, but the value written does not depend on the read.
static void stop_once(void *unused)
{
    static volatile int stop;
    if (stop != 2)
        stop = 1;
}

// The variable says whose turn it is, and so orders its own updates.
static void count_second(void *unused)
{
    while (count != 1)
        thread_yield();
    count++;
}

static void count_in_own_memory(void *unused)
{
    volatile int *block = xcalloc(1, sizeof *block);
    ++*block;
    free((void *)block);
}

// --- Lock orders ------------------------------------------------------------

static bool has_locked; // guarded by `outer`

static void lock_both(struct mutex *first, struct mutex *second)
{
    mutex_lock(first);
    mutex_lock(second);
    mutex_unlock(second);
    mutex_unlock(first);
}

// Takes lock_a and then lock_b. Afterward it sets has_locked, for
// backward_afterward.
static void forward(void *unused)
{
    lock_both(&lock_a, &lock_b);
    mutex_lock(&outer);
    has_locked = true;
    mutex_unlock(&outer);
}

static void backward(void *unused)
{
    lock_both(&lock_b, &lock_a);
}

// Takes the locks in the opposite order, but only once `forward` has released
// them. That is a lock cycle, but it can never deadlock.
static void backward_afterward(void *unused)
{
    mutex_lock(&outer);
    bool is_safe = has_locked;
    mutex_unlock(&outer);
    if (is_safe)
        backward(NULL);
}

// This function and the next use opposite orders, which is safe because both
// hold `outer`.
static void forward_inside(void *unused)
{
    mutex_lock(&outer);
    lock_both(&lock_a, &lock_b);
    mutex_unlock(&outer);
}

static void backward_inside(void *unused)
{
    mutex_lock(&outer);
    backward(NULL);
    mutex_unlock(&outer);
}

// The opposite order is safe here, because the other threads start only later.
static void orders_before_a_start(void)
{
    backward(NULL);
    run_both(forward, forward);
}

// --- Invariants -------------------------------------------------------------

static const char *check_even(void *unused)
{
    mutex_lock(&lock_a);
    bool is_even = value % 2 == 0;
    mutex_unlock(&lock_a);
    return is_even ? NULL : "the value is odd";
}

static void watch(void *unused)
{
    invariants_watch(check_even, &value);
}

static void watch_and_forget(void *unused)
{
    watch(NULL);
    invariants_forget(&value);
}

static void wait_while_odd(void *unused)
{
    struct cond never;
    cond_init(&never);
    mutex_lock(&lock_a);
    value++;
    cond_wait(&never, &lock_a, clock_now_ms() + 1);
    value++;
    mutex_unlock(&lock_a);
    cond_destroy(&never);
}

// The value is odd only while its lock is held.
static void unlock_other_while_odd(void *unused)
{
    mutex_lock(&lock_a);
    value++;
    mutex_lock(&lock_b);
    mutex_unlock(&lock_b);
    value++;
    mutex_unlock(&lock_a);
}

// --- Uninitialized memory ---------------------------------------------------

// The second block reuses the first one's memory, and must not show its bytes.
static void uninitialized(void)
{
    char *old_block = xmalloc(64);
    memset(old_block, 1, 64);
    free(old_block);
    unsigned char *block = malloc(64);
    SHOW(block[40]); // NOLINT(clang-analyzer-core.CallAndMessage)
    free(block);
}

// --- The cases --------------------------------------------------------------

static const struct racing_pair pairs[] = {
    {"unlocked_read", write_locked, read_unlocked},
    {"different_locks", write_locked, write_under_other_lock},
    {"same_lock", write_locked, write_locked},
    {"only_reads", read_unlocked, read_unlocked},
    {"neighbors", write_first_byte, write_second_byte},
    {"reused_memory", use_own_memory, use_own_memory},
    {"reused_page", use_own_page, use_own_page},
    {"callback", load_unlocked, write_locked},
    {"long_copy", write_end_of_text, copy_text},
    {"printed", write_text, print_text},
    {"packed", pack_text, write_text},
    {"appended", append, append},
    {"atomic_flag", publish, read_if_ready},
    {"atomic_pair", publish_wide, read_after_pair},
    {"atomic_triple", publish_wide, read_after_triple},
    {"volatile_flag", publish, read_if_flagged},
    {"volatile_counter", count_unlocked, count_locked},
    {"locked_counter", count_locked, count_locked},
    {"counter_with_reader", count_unlocked, read_count},
    {"stopped_twice", stop_once, stop_once},
    {"turns", count_unlocked, count_second},
    {"reused_counter", count_in_own_memory, count_in_own_memory},
    {"posted", publish, read_when_posted},
    {"reader_then_writer", write_as_reader, write_as_writer},
    {"two_readers", write_as_reader, write_as_reader},
    {"opposite_orders", forward, backward},
    {"orders_kept_apart", forward, backward_afterward},
    {"orders_below_a_lock", forward_inside, backward_inside},
    {"odd_at_unlock", watch, write_locked},
    {"odd_at_wait", watch, wait_while_odd},
    {"odd_while_held", watch, unlock_other_while_odd},
    {"odd_when_forgotten", watch_and_forget, write_locked},
    {NULL, NULL, NULL},
};

// Returns whether the table has a case with this name.
static bool run_pair(const struct racing_pair *table, const char *name)
{
    while (table->name != NULL && strcmp(table->name, name) != 0)
        table++;
    if (table->name != NULL)
        run_both(table->first, table->second);
    return table->name != NULL;
}

int node_main(int argc, char **argv)
{
    static const struct node_function other_cases[] = {
        {"orders_before_a_start", orders_before_a_start},
        {"changed_argument", changed_argument},
        {"argument_changed_after_join", argument_changed_after_join},
        {"changed_behind_argument", changed_behind_argument},
        {"uninitialized", uninitialized},
        {NULL, NULL},
    };
    mutex_init(&lock_a);
    mutex_init(&lock_b);
    mutex_init(&outer);
    sem_init(&semaphore, 0, 0);
    buf_init(&buffer, sizeof text);
    if (run_pair(pairs, argv[1]) || run_pair(library_pairs, argv[1]) ||
        run_pair(value_pairs, argv[1]))
        return 0;
    return run_named(other_cases, argc, argv);
}
