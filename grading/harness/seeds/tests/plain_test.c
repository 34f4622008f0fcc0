// plain_test.c - ordinary C behaves in a simulated node as it does in a
// process, or is rejected with a clear message.
//
// The simulator runs all nodes in one process, with its own stacks, malloc and
// streams. Students should not notice that. A typical test is:
//
//     fails(one_node, "double_free", "signal 6");
//
// This runs the function double_free of nodes/plain.c as a simulated node, and
// expects a failure message with "signal 6", which is abort(). The first
// argument is the *body* of the simulated run: one_node starts one node and
// waits for it. Afterward last_run has the run's output and its failure message
// (one_run.h).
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
#include "grading/harness/check/expect.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/tests/one_run.h"

// Runs body(function), which must pass.
static void passes(void (*body)(void *function), char *function)
{
    use_nodes("plain", "");
    expect_pass(body, function);
}

// Runs body(function), which must fail with a message that contains `part`.
static void fails(void (*body)(void *function), char *function,
                  const char *part)
{
    if (last_run.folder == NULL) // one compilation is enough for a test
        use_nodes("plain", "");
    simulate(body, function, 1);
    assert_said(last_run.failure, part);
}

// --- As in a process --------------------------------------------------------

// Three threads each fill 7 MB of their stack, and find it unchanged later.
START_TEST(stacks_are_large)
{
    passes(one_node, "large_arrays");
}
END_TEST

// Two threads set errno, sleep, and find their own values again.
START_TEST(each_thread_has_its_errno)
{
    passes(one_node, "own_errno");
}
END_TEST

// Two threads use pthread_once, pthread_self and sched_yield.
START_TEST(thread_functions_work)
{
    passes(one_node, "own_threads");
}
END_TEST

// Runs the function in a node that may crash, and then in a second node.
static void two_incarnations(void *function)
{
    process_wait(start_node(function), CLOCK_NEVER, NULL);
    one_node(function);
}

// Both nodes append to plain.log. The first writes its pid and a space, and
// loses its buffered text in a crash. The second node's buffered text must be
// flushed when it exits.
START_TEST(streams_end_with_their_node)
{
    passes(two_incarnations, "own_file");
    read_text(unit_text("%s/plain.log", last_run.folder), last_run.output);
    ck_assert_str_eq(last_run.output + strcspn(last_run.output, " "),
                     " written at the end");
}
END_TEST

// "allocations" tries impossible sizes, alignments and realloc. "foreign_free"
// frees a static array.
START_TEST(malloc_is_like_glibc)
{
    passes(one_node, "allocations");
    fails(one_node, "double_free", "signal 6");
    assert_said(last_run.output, "free(): double free");
    fails(one_node, "foreign_free", "signal 6");
    assert_said(last_run.output, "free(): invalid pointer");
}
END_TEST

// A body that needs no node. The message takes 3 bytes, so the first buffer
// fits and the second does not.
static void pack_into_a_small_buffer(void *)
{
    Kv__Operation operation = KV__OPERATION__INIT;
    operation.sequence = 1000;
    kv__operation__pack(&operation, xmalloc(3));
    kv__operation__pack(&operation, xmalloc(2));
}

START_TEST(a_small_buffer_is_named)
{
    fails(pack_into_a_small_buffer, NULL, "has 3 bytes, but its buffer only 2");
}
END_TEST

static __attribute__((noinline)) void unlock_early(struct mutex *mutex)
{
    mutex_unlock(mutex);
    clock_sleep_ms(1); // so that the call above is not a tail call
}

// A body that needs no node. The report of the second unlock must name the
// function that made the first.
static void unlock_twice(void *)
{
    struct mutex mutex;
    mutex_init(&mutex);
    mutex_lock(&mutex);
    unlock_early(&mutex);
    mutex_unlock(&mutex);
}

START_TEST(an_early_unlock_is_named)
{
    fails(unlock_twice, NULL, "it was last unlocked at ");
    assert_said(last_run.failure, "(unlock_early)");
}
END_TEST

// The node has allocated 64 MB, and has written to only 2 MB.
static void check_memory_use(void *function)
{
    struct process *node = start_node(function);
    clock_sleep_ms(1);
    ck_assert_int_ge(process_memory(node), 2 << 20);
    ck_assert_int_lt(process_memory(node), 64 << 20);
}

START_TEST(untouched_memory_is_free)
{
    passes(check_memory_use, "pool");
}
END_TEST

// The node reads the clock until a second has passed, and never sleeps.
START_TEST(polling_the_clock_advances_time)
{
    passes(one_node, "watch_clock");
}
END_TEST

// The node prints this text, and aborts without flushing it.
START_TEST(output_survives_a_crash)
{
    fails(one_node, "crash", "signal 6");
    assert_said(last_run.output, "a line\nand half a line");
}
END_TEST

// nodes.out has the run's output, and must stop growing at OUTPUT_KEPT_MIB.
START_TEST(much_output_is_dropped)
{
    passes(one_node, "print_300_mb");
    const char *path = unit_text("%s/nodes.out", last_run.folder);
    struct stat output;
    ck_assert_int_eq(stat(path, &output), 0);
    ck_assert_int_gt(output.st_size, (OUTPUT_KEPT_MIB - 1) << 20);
    ck_assert_int_lt(output.st_size, (OUTPUT_KEPT_MIB + 1) << 20);
}
END_TEST

// The node has a local array of 12 MB.
START_TEST(an_overflow_is_named)
{
    fails(one_node, "huge_array", ": stack overflow: a thread has 8192 KB");
}
END_TEST

// The node locks and unlocks a mutex for 2 simulated seconds. At the usual 30
// calls in each millisecond, that would be 60,000 calls of the runtime. The
// simulator must notice the polling, and let time pass faster.
START_TEST(endless_polling_is_cheap)
{
    passes(one_node, "poll_lock");
    ck_assert_uint_lt(last_run.calls, 20000);
}
END_TEST

// Occupies the addresses that the first node's heap would normally use.
static void occupy_heap_addresses(void *function)
{
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    ck_assert(mmap((void *)0x100400000000, 1 << 20, PROT_NONE,
                   MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED);
    one_node(function);
}

// The node limits the address space to 1 GB, and then needs 500 threads and a
// block of 100 MB.
START_TEST(few_addresses_suffice)
{
    passes(occupy_heap_addresses, "few_addresses");
}
END_TEST

// A *snapshot* is a copy of the simulator's memory, from which a run can
// continue many times. This node has a stack frame of 1 MB, and checks each
// time that its far end was restored.
//
// The body from_a_snapshot always ends by exiting, which counts as a failure.
// SNAPSHOTS_PASSED in the message means that all of its runs have passed.
START_TEST(a_snapshot_has_deep_frames)
{
    fails(from_a_snapshot, "deep_snapshot", SNAPSHOTS_PASSED);
}
END_TEST

// Each run from a snapshot copies every page that was touched before it. So
// sim_heap_reuse, which prepares heaps for future nodes, must touch only a few
// pages. Each first touch is a minor page fault.
static void prepare_heaps(void *)
{
    enum { NODES = 4, PAGE_FAULTS_MAX = 50 };
    struct rusage before;
    struct rusage after;
    getrusage(RUSAGE_SELF, &before);
    sim_heap_reuse(NODES);
    getrusage(RUSAGE_SELF, &after);
    ck_assert_int_le(after.ru_minflt - before.ru_minflt, PAGE_FAULTS_MAX);
}

START_TEST(unused_heaps_stay_untouched)
{
    passes(prepare_heaps, NULL);
}
END_TEST

// --- Code that cannot be simulated ------------------------------------------

// LAB_TIME_SCALE stretches time limits for slow machines. This node loops
// forever, so a longer limit would only delay the test.
static void one_node_without_time_scale(void *function)
{
    unsetenv("LAB_TIME_SCALE");
    one_node(function);
}

// "busy_wait" loops without calling the runtime, so no other thread can run.
// "no_memory" asks for more memory than the process may have.
START_TEST(limits_are_named)
{
    fails(one_node_without_time_scale, "busy_wait",
          ": cannot be simulated: an endless loop, or a busy");
    ck_assert_int_eq(last_run.finding, FINDING_NOT_SIMULATED);
    fails(one_node, "no_memory",
          ": cannot be simulated: all nodes together need more");
    ck_assert_int_eq(last_run.finding, FINDING_EXHAUSTED);
}
END_TEST

// Compiles the code as it.c. The script check-names, which the Makefile runs on
// each node, must refuse it with a message that contains `part`.
static void expect_refused(const char *code, const char *part)
{
    compile_node("it", code);
    int status =
        shellf(last_run.output,
               "grading/harness/seeds/check-names it $TMPDIR/it.o 2>&1");
    assert_said(last_run.output, part);
    ck_assert_int_eq(status, 1);
}

// With this TLS model, the variable is reached without __tls_get_addr, so all
// simulated threads would share one copy of it.
START_TEST(variables_are_refused)
{
    expect_refused(
        "__attribute__((tls_model(\"initial-exec\"))) _Thread_local int n;"
        "int f(void) { return n++; }",
        "/it.c: _Thread_local ");
}
END_TEST

// With _FORTIFY_SOURCE, poll() becomes __poll_chk(). The message must use the
// name that the student wrote.
START_TEST(calls_are_refused)
{
    expect_refused("int __poll_chk(void); int f(void) { return __poll_chk(); }",
                   "it: it.c: poll(): ");
    expect_refused("int fork(void); int f(void) { return fork(); }",
                   "it: it.c: fork(): ");
}
END_TEST

START_TEST(constructors_are_refused)
{
    expect_refused("__attribute__((destructor)) void f(void) {}",
                   "or destructor");
    expect_refused("__attribute__((constructor(200))) void f(void) {}",
                   "a constructor");
}
END_TEST

int main(int argc, char **argv)
{
    enum { WITH_ANY_MALLOC = 6 }; // the first tests in the table
    // Each entry has a part, a name, the test, and its time limit in seconds (0
    // for the default).
    const struct unit_test tests[] = {
        {"plain", "each thread has its own errno", each_thread_has_its_errno,
         0},
        {"plain", "pthread_self, pthread_once and sched_yield work",
         thread_functions_work, 0},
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
        {"plain", "a node's printf arrives before a crash",
         output_survives_a_crash, 0},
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
    // Sanitizers and valgrind replace malloc, and report crashes in their own
    // way, so only the first tests can run under them. After an allocation,
    // sim_heap_used is -1 unless the simulator's malloc is in use.
    free(xmalloc(1));
    bool has_own_malloc = sim_heap_used(HEAP_TEST) >= 0;
    return unit_main(argc, argv, "plain", tests,
                     has_own_malloc ? sizeof tests / sizeof *tests
                                    : WITH_ANY_MALLOC);
}
