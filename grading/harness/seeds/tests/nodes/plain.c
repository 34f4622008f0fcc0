// plain.c - nodes that use ordinary C, or make its common mistakes.
// plain_test.c compiles this file; argv[1] names the function to run.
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

static void in_threads(int count, void (*fn)(void *number))
{
    struct thread *threads[1000];
    int numbers[1000];
    for (int i = 0; i < count; i++) {
        numbers[i] = i + 1;
        int err = thread_start("plain", fn, &numbers[i], &threads[i]);
        assert(err == 0);
    }
    for (int i = 0; i < count; i++)
        thread_join(threads[i]);
}

// --- Stacks -----------------------------------------------------------------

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

// The array is so large that its first byte would be in the next stack.
static void use_huge_array(void *number)
{
    char array[12 << 20];
    snprintf(array, 16, "%d", *(int *)number);
}

static void huge_array(void)
{
    in_threads(3, use_huge_array);
}

// Each run of a search must find the array as the snapshot has it.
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

static void limit_addresses(void)
{
    setrlimit(RLIMIT_AS, &(struct rlimit){1 << 30, 1 << 30});
}

static void few_addresses(void)
{
    limit_addresses();
    in_threads(500, keep_errno);
    void *p = malloc(100 << 20);
    assert(p != NULL);
    free(p);
}

static pthread_t selves[2];
static atomic_int arrived;
static int initialized;

static void initialize(void)
{
    clock_sleep_ms(1);
    initialized++;
}

static void meet(void *number)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, initialize);
    assert(initialized == 1);
    selves[*(int *)number - 1] = pthread_self();
    arrived++;
    while (arrived < 2)
        sched_yield();
}

static void own_threads(void)
{
    in_threads(2, meet);
    assert(!pthread_equal(selves[0], selves[1]));
}

static void busy_wait(void)
{
    while (arrived == 0)
        continue;
}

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

static void allocations(void)
{
    volatile size_t negative = SIZE_MAX;
    void *p = malloc(negative);
    assert(p == NULL && errno == ENOMEM);
    p = aligned_alloc(64, negative - 63);
    assert(p == NULL);
    int err = posix_memalign(&p, 24, 1);
    assert(err == EINVAL);
    p = aligned_alloc(256, 256);
    assert((uintptr_t)p % 256 == 0);
    memcpy(p, "text", 5);
    // NOLINTBEGIN(bugprone-suspicious-realloc-usage): a failure ends the node
    for (size_t size = 5; size < 1 << 20; size++) // slow if realloc copies
        p = realloc(p, size);
    assert(strcmp(p, "text") == 0);
    p = realloc(p, 0);
    // NOLINTEND(bugprone-suspicious-realloc-usage)
    assert(p == NULL);
}

static void pool(void)
{
    char *bytes = calloc(64, 1 << 20);
    memset(bytes, 1, 2 << 20);
    clock_sleep_ms(100);
    free(bytes);
}

static void double_free(void)
{
    void *volatile p = malloc(24);
    free(p);
    free(p); // NOLINT(clang-analyzer-unix.Malloc)
}

static void foreign_free(void)
{
    static _Alignas(16) char global[64];
    void *volatile p = global + 32;
    free(p); // NOLINT(clang-analyzer-unix.Malloc)
}

static void no_memory(void)
{
    limit_addresses();
    void *p = malloc(1 << 30);
    assert(p != NULL);
    free(p);
}

// --- Files ------------------------------------------------------------------

static void crash(void)
{
    printf("a line\nand half a line");
    abort();
}

// More than a unit test may print.
static void babble(void)
{
    for (int i = 0; i < 300; i++)
        printf("%*d\n", 1 << 20, i);
}

// The first incarnation dies with an open stream; the second reads the file.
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
        {"babble", babble},
        {"own_file", own_file},
        {NULL, NULL},
    };
    return run_named(all, argc, argv);
}
