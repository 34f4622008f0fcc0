// plain_test.c - plain C behaves in a simulated node as it does in a process,
// or is rejected with a clear message. The nodes are in nodes/plain.c.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "common/kv/api.pb-c.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/mutex.h"
#include "common/runtime/output.h"
#include "common/runtime/process.h"
#include "common/runtime/sim/heap.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/tests/one_run.h"

static void fails(char *function, const char *with)
{
    simulate(one_life, function, 1);
    assert_said(last_run.failure, with);
}

// --- As in a process --------------------------------------------------------

START_TEST(stacks_are_large)
{
    use_nodes("plain", "");
    passes(one_life, "large_arrays");
}
END_TEST

START_TEST(errno_is_the_threads)
{
    use_nodes("plain", "");
    passes(one_life, "own_errno");
}
END_TEST

START_TEST(threads_differ)
{
    use_nodes("plain", "");
    passes(one_life, "own_threads");
}
END_TEST

static void two_incarnations(void *function)
{
    process_wait(start_node(function), CLOCK_NEVER, NULL);
    one_life(function);
}

START_TEST(streams_end_with_their_node)
{
    use_nodes("plain", "");
    passes(two_incarnations, "own_file");
    char *path = xasprintf("%s/plain.log", last_run.folder);
    read_text(path, last_run.output);
    ck_assert_str_eq(last_run.output + strcspn(last_run.output, " "),
                     " written at the end");
    free(path);
}
END_TEST

START_TEST(malloc_is_like_glibc)
{
    use_nodes("plain", "");
    passes(one_life, "allocations");
    fails("double_free", "signal 6");
    assert_said(last_run.output, "free(): double free");
    fails("foreign_free", "signal 6");
    assert_said(last_run.output, "free(): invalid pointer");
}
END_TEST

static void pack_into_a_small_buffer(void *unused)
{
    (void)unused;
    Kv__Operation operation = KV__OPERATION__INIT;
    operation.sequence = 1000;
    kv__operation__pack(&operation, xmalloc(3));
    kv__operation__pack(&operation, xmalloc(2));
}

START_TEST(a_small_buffer_is_named)
{
    use_nodes("plain", "");
    simulate(pack_into_a_small_buffer, NULL, 1);
    assert_said(last_run.failure, "has 3 bytes, but its buffer only 2");
}
END_TEST

static __attribute__((noinline)) void unlock_early(struct mutex *m)
{
    mutex_unlock(m);
    clock_sleep_ms(1); // so that the call above is not a tail call
}

static void unlock_twice(void *unused)
{
    (void)unused;
    struct mutex m;
    mutex_init(&m);
    mutex_lock(&m);
    unlock_early(&m);
    mutex_unlock(&m);
}

START_TEST(an_early_unlock_is_named)
{
    use_nodes("plain", "");
    simulate(unlock_twice, NULL, 1);
    assert_said(last_run.failure, "it was last unlocked at ");
    assert_said(last_run.failure, "(unlock_early)");
}
END_TEST

static void measure(void *function)
{
    struct process *p = start_node(function);
    clock_sleep_ms(1);
    ck_assert_int_ge(process_memory(p), 2 << 20);
    ck_assert_int_lt(process_memory(p), 64 << 20);
}

START_TEST(untouched_memory_is_free)
{
    use_nodes("plain", "");
    passes(measure, "pool");
}
END_TEST

START_TEST(polling_the_clock_advances_time)
{
    use_nodes("plain", "");
    passes(one_life, "watch_clock");
}
END_TEST

START_TEST(printf_arrives)
{
    use_nodes("plain", "");
    fails("crash", "signal 6");
    assert_said(last_run.output, "a line\nand half a line");
}
END_TEST

START_TEST(much_output_is_dropped)
{
    use_nodes("plain", "");
    passes(one_life, "babble");
    char *path = xasprintf("%s/nodes.out", last_run.folder);
    struct stat output;
    ck_assert_int_eq(stat(path, &output), 0);
    ck_assert_int_gt(output.st_size, (OUTPUT_KEPT_MIB - 1) << 20);
    ck_assert_int_lt(output.st_size, (OUTPUT_KEPT_MIB + 1) << 20);
    free(path);
}
END_TEST

START_TEST(an_overflow_is_named)
{
    use_nodes("plain", "");
    fails("huge_array", ": stack overflow: a thread has 8192 KB");
}
END_TEST

// Occupies the addresses that the first node's heap would normally use.
START_TEST(endless_polling_is_cheap)
{
    use_nodes("plain", "");
    passes(one_life, "poll_lock");
    ck_assert_uint_lt(last_run.calls, 20000); // 30 in each millisecond: 60,000
}
END_TEST

static void without_its_addresses(void *function)
{
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    ck_assert(mmap((void *)0x100400000000, 1 << 20, PROT_NONE,
                   MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED);
    one_life(function);
}

START_TEST(few_addresses_suffice)
{
    use_nodes("plain", "");
    passes(without_its_addresses, "few_addresses");
}
END_TEST

START_TEST(a_snapshot_has_deep_frames)
{
    use_nodes("plain", "");
    simulate(from_a_snapshot, "deep_snapshot", 1);
    assert_said(last_run.failure, SNAPSHOTS_PASSED);
}
END_TEST

// Each run from a snapshot copies every page that was read before it.
static void prepares_heaps(void *function)
{
    enum { NODES = 4, FAULTS_MAX = 50 };
    (void)function;
    struct rusage before;
    struct rusage after;
    getrusage(RUSAGE_SELF, &before);
    sim_heap_reuse(NODES);
    getrusage(RUSAGE_SELF, &after);
    ck_assert_int_le(after.ru_minflt - before.ru_minflt, FAULTS_MAX);
}

START_TEST(unused_heaps_stay_untouched)
{
    use_nodes("plain", "");
    passes(prepares_heaps, "prepares_heaps");
}
END_TEST

// --- Refused ----------------------------------------------------------------

// The node loops forever, so a slow machine needs no longer time limit.
static void unscaled(void *function)
{
    unsetenv("LAB_TIME_SCALE");
    one_life(function);
}

START_TEST(limits_are_named)
{
    use_nodes("plain", "");
    simulate(unscaled, "busy_wait", 1);
    assert_said(last_run.failure,
                ": cannot be simulated: an endless loop, or a busy");
    ck_assert_int_eq(last_run.finding, FINDING_NOT_SIMULATED);
    fails("no_memory", ": cannot be simulated: all nodes together need more");
    ck_assert_int_eq(last_run.finding, FINDING_EXHAUSTED);
}
END_TEST

static void check_names(const char *code, int expected, const char *said)
{
    compile_node("it", code);
    int status =
        shell(last_run.output,
              "grading/harness/seeds/check-names it $TMPDIR/it.o 2>&1");
    assert_said(last_run.output, said);
    ck_assert_int_eq(status, expected);
}

START_TEST(variables_are_refused)
{
    check_names(
        "__attribute__((tls_model(\"initial-exec\"))) _Thread_local int n;"
        "int f(void) { return n++; }",
        1, "/it.c: _Thread_local ");
}
END_TEST

START_TEST(calls_are_refused)
{
    check_names("int __poll_chk(void); int f(void) { return __poll_chk(); }", 1,
                "it: it.c: poll(): ");
    check_names("int fork(void); int f(void) { return fork(); }", 1,
                "it: it.c: fork(): ");
}
END_TEST

START_TEST(constructors_are_refused)
{
    check_names("__attribute__((destructor)) void f(void) {}", 1,
                "or destructor");
    check_names("__attribute__((constructor(200))) void f(void) {}", 1,
                "a constructor");
}
END_TEST

int main(int argc, char **argv)
{
    enum { WITH_ANY_MALLOC = 6 }; // how many tests work with any malloc
    const struct unit_test tests[] = {
        {"plain", "each thread has its own errno", errno_is_the_threads, 0},
        {"plain", "pthread_self, pthread_once and sched_yield work",
         threads_differ, 0},
        {"plain", "a node has its own directory, pid and streams",
         streams_end_with_their_node, 0},
        {"plain", "a thread-local variable of another TLS model is refused",
         variables_are_refused, 0},
        {"plain", "a call that cannot be simulated is refused by name",
         calls_are_refused, 0},
        {"plain", "constructors and destructors are refused",
         constructors_are_refused, 0},
        {"plain", "a thread has room for 7 MB of local variables",
         stacks_are_large, 0},
        {"plain", "a stack overflow is reported", an_overflow_is_named, 0},
        {"plain", "malloc and free behave like glibc's", malloc_is_like_glibc,
         0},
        {"plain", "a node's printf arrives before a crash", printf_arrives, 0},
        {"plain", "a node may print more than is kept", much_output_is_dropped,
         0},
        {"plain", "memory that was never touched does not count",
         untouched_memory_is_free, 0},
        {"plain", "time passes for a loop that reads the clock",
         polling_the_clock_advances_time, 0},
        {"plain", "a thread that polls for long is slowed down",
         endless_polling_is_cheap, 0},
        {"plain", "a small address space suffices", few_addresses_suffice, 0},
        {"plain", "a snapshot restores large frames",
         a_snapshot_has_deep_frames, 0},
        {"plain", "a snapshot does not grow with unused heaps",
         unused_heaps_stay_untouched, 0},
        {"plain", "a message that overflows its buffer is reported",
         a_small_buffer_is_named, 0},
        {"plain", "a missing lock is reported with the last unlock",
         an_early_unlock_is_named, 0},
        {"plain", "a busy wait and a lack of memory are reported",
         limits_are_named, 60},
    };
    // Sanitizers and valgrind replace malloc and report crashes their own way.
    free(xmalloc(1));
    bool ours = sim_heap_used(HEAP_TEST) >= 0;
    return unit_main(argc, argv, "plain", tests,
                     ours ? sizeof tests / sizeof *tests : WITH_ANY_MALLOC);
}
