// plain.c - small programs that use ordinary C, or make its common mistakes.
//
// plain_test.c runs them as simulated nodes, and argv[1] names the function to
// run. All nodes share one process, in which the simulator provides their
// stacks, heaps and streams. A correct function here asserts that these behave
// as in a real process. For a function with a mistake, the test checks the
// error message.
#include <assert.h>
#include <errno.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/runtime/clock.h"
#include "common/runtime/mutex.h"
#include "common/runtime/process.h"
#include "common/runtime/thread.h"
#include "grading/harness/seeds/tests/nodes/node.h"

enum { THREADS_MAX = 500 };

// Calls `run` in so many threads, numbered from 1, and waits for them.
static void in_threads(int count, void (*run)(void *number))
{
    struct thread *threads[THREADS_MAX];
    int numbers[THREADS_MAX];
    for (int i = 0; i < count; i++) {
        numbers[i] = i + 1;
        int err = thread_start("plain", run, &numbers[i], &threads[i]);
        assert(err == 0);
    }
    for (int i = 0; i < count; i++)
        thread_join(threads[i]);
}

// --- Stacks -----------------------------------------------------------------

// Uses 7 of the stack's 8 MB. Other threads do the same during the sleep.
static void fill_array(void *number)
{
    char array[7 << 20];
    memset(array, *(int *)number, sizeof array);
    clock_sleep_ms(1);
    for (size_t i = 0; i < sizeof array; i += 1000)
        assert(array[i] == *(int *)number);
}

static void large_arrays(void)
{
    in_threads(3, fill_array);
}

// A mistake: the array is so large that its first byte would be in the next
// thread's stack.
static void use_huge_array(void *number)
{
    char array[12 << 20];
    snprintf(array, 16, "%d", *(int *)number);
}

static void huge_array(void)
{
    in_threads(3, use_huge_array);
}

// The test takes a snapshot, a copy of all memory, during the sleep, and
// continues from it several times. Each time, the far end of the stack must
// have been restored.
static void deep_snapshot(void)
{
    volatile char array[1 << 20];
    array[0] = 0;
    clock_sleep_ms(100);
    array[0]++;
    assert(array[0] == 1);
    in_threads(1, fill_array);
}

// --- Threads ----------------------------------------------------------------

static void keep_errno(void *number)
{
    errno = *(int *)number;
    clock_sleep_ms(1);
    assert(errno == *(int *)number);
}

static void own_errno(void)
{
    in_threads(2, keep_errno);
}

// Limits the address space to 1 GB.
static void limit_addresses(void)
{
    setrlimit(RLIMIT_AS, &(struct rlimit){1 << 30, 1 << 30});
}

// Many threads and a large block must fit into an address space of 1 GB.
static void few_addresses(void)
{
    limit_addresses();
    in_threads(THREADS_MAX, keep_errno);
    void *block = malloc(100 << 20);
    assert(block != NULL);
    free(block);
}

static pthread_t thread_ids[2];
static atomic_int arrived;
static int initialized;

static void initialize(void)
{
    clock_sleep_ms(1);
    initialized++;
}

// Two threads run this. Each yields until the other one has arrived.
static void meet_other_thread(void *number)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, initialize);
    assert(initialized == 1);
    thread_ids[*(int *)number - 1] = pthread_self();
    arrived++;
    while (arrived < 2)
        sched_yield();
}

static void own_threads(void)
{
    in_threads(2, meet_other_thread);
    assert(!pthread_equal(thread_ids[0], thread_ids[1]));
}

// A mistake: simulated threads switch only in calls of the course's runtime.
// This loop makes none, so no other thread can run.
static void busy_wait(void)
{
    while (arrived == 0)
        continue;
}

// This loop and the next end only if simulated time passes while a thread
// polls.
static void watch_clock(void)
{
    int64_t end_ms = clock_now_ms() + 1000;
    while (clock_now_ms() < end_ms)
        continue;
}

static void poll_lock(void)
{
    struct mutex lock;
    mutex_init(&lock);
    int64_t end_ms = clock_now_ms() + 2000;
    while (clock_now_ms() < end_ms) {
        mutex_lock(&lock);
        mutex_unlock(&lock);
    }
    mutex_destroy(&lock);
}

// --- Memory -----------------------------------------------------------------

// Checks the corner cases: impossible sizes, alignment, and realloc.
static void allocations(void)
{
    volatile size_t negative = SIZE_MAX;
    void *block = malloc(negative);
    assert(block == NULL && errno == ENOMEM);
    block = aligned_alloc(64, negative - 63);
    assert(block == NULL);
    int err = posix_memalign(&block, 24, 1);
    assert(err == EINVAL);
    block = aligned_alloc(256, 256);
    assert((uintptr_t)block % 256 == 0);
    memcpy(block, "text", 5);
    // NOLINTBEGIN(bugprone-suspicious-realloc-usage): a failure ends the node
    for (size_t size = 5; size < 1 << 20; size++) // slow if realloc copies
        block = realloc(block, size);
    assert(strcmp(block, "text") == 0);
    block = realloc(block, 0);
    // NOLINTEND(bugprone-suspicious-realloc-usage)
    assert(block == NULL);
}

// Allocates 64 MB, but uses only 2 MB. The test measures during the sleep.
static void pool(void)
{
    char *bytes = calloc(64, 1 << 20);
    memset(bytes, 1, 2 << 20);
    clock_sleep_ms(100);
    free(bytes);
}

static void double_free(void)
{
    void *volatile block = malloc(24);
    free(block);
    free(block); // NOLINT(clang-analyzer-unix.Malloc)
}

// A mistake: frees memory that did not come from malloc.
static void foreign_free(void)
{
    static alignas(16) char global[64];
    void *volatile block = global + 32;
    free(block); // NOLINT(clang-analyzer-unix.Malloc)
}

// Asks for more memory than the simulator can get.
static void no_memory(void)
{
    limit_addresses();
    void *block = malloc(1 << 30);
    assert(block != NULL);
    free(block);
}

// --- Files ------------------------------------------------------------------

// The test expects both lines, although the program never flushes them.
static void crash(void)
{
    printf("a line\nand half a line");
    abort();
}

// That is more than the simulator keeps, and more than a unit test may print.
static void print_300_mb(void)
{
    for (int i = 0; i < 300; i++)
        printf("%*d\n", 1 << 20, i);
}

// The test runs this twice. The first node finds the file empty, writes its
// pid, and crashes with unflushed text. The second finds that pid, and exits
// normally with unflushed text.
// NOLINTBEGIN(clang-analyzer-unix.Stream): it stays open on purpose
static void own_file(void)
{
    FILE *file = fopen("plain.log", "a+");
    assert(file != NULL);
    char first[64];
    if (fgets(first, sizeof first, file) != NULL) {
        assert(strtol(first, NULL, 10) != getpid());
        fputs("written at the end", file);
        return;
    }
    fprintf(file, "%d ", getpid());
    fflush(file);
    fputs("lost", file);
    process_die();
}
// NOLINTEND(clang-analyzer-unix.Stream)

int node_main(int argc, char **argv)
{
    static const struct node_function all[] = {
        {"large_arrays", large_arrays},
        {"huge_array", huge_array},
        {"deep_snapshot", deep_snapshot},
        {"own_errno", own_errno},
        {"few_addresses", few_addresses},
        {"own_threads", own_threads},
        {"busy_wait", busy_wait},
        {"allocations", allocations},
        {"double_free", double_free},
        {"foreign_free", foreign_free},
        {"no_memory", no_memory},
        {"watch_clock", watch_clock},
        {"poll_lock", poll_lock},
        {"pool", pool},
        {"crash", crash},
        {"print_300_mb", print_300_mb},
        {"own_file", own_file},
        {NULL, NULL},
    };
    return run_named(all, argc, argv);
}
