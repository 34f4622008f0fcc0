// racing.c - nodes with races and lock cycles, and correct nodes that look like
// them, for race_test.c. The Makefile compiles this file with a lab's hooks.
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "common/kv/api.pb-c.h"
#include "common/runtime/alloc.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "common/runtime/mutex.h"
#include "common/runtime/thread.h"
#include "grading/harness/seeds/tests/nodes/node.h"

static struct mutex one, other, outer;
static int value;

// Runs `second` a little after `first`. A sleep orders nothing.
static void run_both(void (*first)(void *), void (*second)(void *))
{
    struct thread *threads[2];
    thread_start("first", first, NULL, &threads[0]);
    clock_sleep_ms(100);
    thread_start("second", second, NULL, &threads[1]);
    thread_join(threads[0]);
    thread_join(threads[1]);
}

#define BOTH(name, first, second)                                              \
    static void name(void)                                                     \
    {                                                                          \
        run_both(first, second);                                               \
    }

// --- Accesses ---------------------------------------------------------------

static void write_locked(void *unused)
{
    mutex_lock(&one);
    value++;
    mutex_unlock(&one);
}

static void write_under_other(void *unused)
{
    mutex_lock(&other);
    value++;
    mutex_unlock(&other);
}

static void read_unlocked(void *unused)
{
    SHOW(value);
}

BOTH(unlocked_read, write_locked, read_unlocked)
BOTH(different_locks, write_locked, write_under_other)
BOTH(same_lock, write_locked, write_locked)
BOTH(only_reads, read_unlocked, read_unlocked)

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

BOTH(neighbors, write_first_byte, write_second_byte)

// The second thread gets the first one's block and stack.
static void use_own_memory(void *unused)
{
    char local[64];
    char *block = xmalloc(sizeof local);
    snprintf(local, sizeof local, "%p", unused);
    memcpy(block, local, sizeof local);
    free(block);
}

BOTH(reused_memory, use_own_memory, use_own_memory)

// --- Given functions --------------------------------------------------------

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

BOTH(long_copy, write_end_of_text, copy_text)
BOTH(printed, write_text, print_text)
BOTH(packed, pack_text, write_text)
BOTH(appended, append, append)

// --- Other kinds of synchronization -----------------------------------------

static atomic_bool is_ready;
static volatile bool is_flagged;
static pthread_rwlock_t rwlock = PTHREAD_RWLOCK_INITIALIZER;
static sem_t semaphore;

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

static void write_as_reader(void *unused)
{
    pthread_rwlock_rdlock(&rwlock);
    value++;
    pthread_rwlock_unlock(&rwlock);
}

BOTH(atomic_flag_, publish, read_if_ready)
BOTH(volatile_flag, publish, read_if_flagged)
BOTH(posted, publish, read_when_posted)
BOTH(reader_then_writer, write_as_reader, write_as_writer)
BOTH(two_readers, write_as_reader, write_as_reader)

// --- Lock orders ------------------------------------------------------------

static bool has_locked; // guarded by `outer`

static void lock_both(struct mutex *first, struct mutex *second)
{
    mutex_lock(first);
    mutex_lock(second);
    mutex_unlock(second);
    mutex_unlock(first);
}

static void forward(void *unused)
{
    lock_both(&one, &other);
    mutex_lock(&outer);
    has_locked = true;
    mutex_unlock(&outer);
}

static void backward(void *unused)
{
    lock_both(&other, &one);
}

static void backward_afterward(void *unused)
{
    mutex_lock(&outer);
    bool may = has_locked;
    mutex_unlock(&outer);
    if (may)
        backward(NULL);
}

static void forward_inside(void *unused)
{
    mutex_lock(&outer);
    lock_both(&one, &other);
    mutex_unlock(&outer);
}

static void backward_inside(void *unused)
{
    mutex_lock(&outer);
    backward(NULL);
    mutex_unlock(&outer);
}

BOTH(opposite_orders, forward, backward)
BOTH(orders_kept_apart, forward, backward_afterward)
BOTH(orders_below_a_lock, forward_inside, backward_inside)

static void orders_before_a_start(void)
{
    backward(NULL);
    run_both(forward, forward);
}

// --- Uninitialized memory ---------------------------------------------------

static void uninitialized(void)
{
    char *secret = xmalloc(64);
    memset(secret, 1, 64);
    free(secret);
    unsigned char *block = malloc(64);
    SHOW(block[40]); // NOLINT(clang-analyzer-core.CallAndMessage)
    free(block);
}

int node_main(int argc, char **argv)
{
    static const struct node_function all[] = {
        {"unlocked_read", unlocked_read},
        {"different_locks", different_locks},
        {"same_lock", same_lock},
        {"only_reads", only_reads},
        {"neighbors", neighbors},
        {"reused_memory", reused_memory},
        {"long_copy", long_copy},
        {"printed", printed},
        {"packed", packed},
        {"appended", appended},
        {"atomic_flag", atomic_flag_},
        {"volatile_flag", volatile_flag},
        {"posted", posted},
        {"reader_then_writer", reader_then_writer},
        {"two_readers", two_readers},
        {"opposite_orders", opposite_orders},
        {"orders_kept_apart", orders_kept_apart},
        {"orders_below_a_lock", orders_below_a_lock},
        {"orders_before_a_start", orders_before_a_start},
        {"uninitialized", uninitialized},
        {NULL, NULL},
    };
    mutex_init(&one);
    mutex_init(&other);
    mutex_init(&outer);
    sem_init(&semaphore, 0, 0);
    buf_init(&buffer, sizeof text);
    return run_named(all, argc, argv);
}
