// plain_test.c - plain C behaves in a simulated node as it does in a process,
// or is rejected with a clear message. The nodes are in nodes/plain.c.
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/sim/heap.h"
#include "common/runtime/sim/snapshot.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/tests/tools.h"

static char *folder;           // the nodes' working directory
static char output[TEXT_MAX];  // of the last run
static char message[TEXT_MAX]; // the last run's failure; "" if it passed

static struct process *start_node(const char *function)
{
    char *program = xasprintf("%s/bin/plain", folder);
    const char *argv[] = {program, function, NULL};
    struct process_spec spec = {.argv = argv, .folder = folder};
    struct process *p = NULL;
    ck_assert_int_eq(process_spawn(&spec, &p), ERR_OK);
    free(program);
    return p;
}

static void await_success(struct process *p)
{
    struct process_end end;
    ck_assert_int_eq(process_wait(p, CLOCK_NEVER, &end), ERR_OK);
    ck_assert(end.exited && end.code == 0);
}

static void one_life(void *function)
{
    await_success(start_node(function));
}

// Runs body(function) as a simulated test.
static void simulate(void (*body)(void *function), char *function)
{
    if (folder == NULL) {
        folder = xstrdup(getenv("TMPDIR"));
        compile_node("plain",
                     "#include \"grading/harness/seeds/tests/nodes/plain.c\"");
    }
    setenv("TMPDIR", folder, 1);
    struct graded_test test = {.part = "plain",
                               .name = function,
                               .limit_s = 30,
                               .run = body,
                               .arg = function};
    char *nodes = xasprintf("%s/%s.out", folder, function);
    struct seeds s;
    struct trial t;
    victim_begin(&s, RIGHT);
    s.test = &test;
    s.nodes = nodes;
    seeds_run(&s, 1, &t, NULL, NULL);
    read_text(nodes, output);
    snprintf(message, sizeof message, "%s",
             t.verdict == VERDICT_PASS ? "" : t.message);
    trial_release(&t);
    victim_end(&s);
    free(nodes);
}

static void passes(void (*body)(void *function), char *function)
{
    simulate(body, function);
    ck_assert_msg(message[0] == '\0', "%s\n%s", message, output);
}

static void fails(char *function, const char *with)
{
    simulate(one_life, function);
    assert_said(message, with);
}

// --- As in a process --------------------------------------------------------

START_TEST(stacks_are_large)
{
    passes(one_life, "large_arrays");
}
END_TEST

START_TEST(errno_is_the_threads)
{
    passes(one_life, "own_errno");
}
END_TEST

START_TEST(threads_differ)
{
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
    passes(two_incarnations, "own_file");
    char *path = xasprintf("%s/plain.log", folder);
    read_text(path, output);
    ck_assert_str_eq(output + strcspn(output, " "), " written at the end");
    free(path);
}
END_TEST

START_TEST(malloc_is_like_glibc)
{
    passes(one_life, "allocations");
    fails("double_free", "signal 6");
    assert_said(output, "free(): double free");
    fails("foreign_free", "signal 6");
    assert_said(output, "free(): invalid pointer");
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
    passes(measure, "pool");
}
END_TEST

START_TEST(a_watched_clock_goes_on)
{
    passes(one_life, "watch_clock");
}
END_TEST

START_TEST(printf_arrives)
{
    fails("crash", "signal 6");
    assert_said(output, "a line\nand half a line");
}
END_TEST

START_TEST(an_overflow_is_named)
{
    fails("huge_array", ": stack overflow: a thread has 8192 KB");
}
END_TEST

// Occupies the addresses that the first node's heap would normally use.
static void without_its_addresses(void *function)
{
    // NOLINTNEXTLINE(performance-no-int-to-ptr)
    ck_assert(mmap((void *)0x100400000000, 1 << 20, PROT_NONE,
                   MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) != MAP_FAILED);
    one_life(function);
}

START_TEST(few_addresses_suffice)
{
    passes(without_its_addresses, "few_addresses");
}
END_TEST

static void run_thrice(void *arg)
{
    (void)arg;
    for (int i = 0; i < 3; i++)
        sim_snapshot_run();
    _exit(42);
}

static void from_a_snapshot(void *function)
{
    struct process *p = start_node(function);
    clock_sleep_ms(1);
    prctl(PR_SET_DUMPABLE, 1);
    sim_snapshot_take(run_thrice, NULL);
    await_success(p);
    sim_snapshot_leave();
}

START_TEST(a_snapshot_has_deep_frames)
{
    simulate(from_a_snapshot, "deep_snapshot");
    assert_said(message, "return value 42");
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

// The grader deducts no points for a failure with these words.
START_TEST(limits_are_named)
{
    simulate(unscaled, "busy_wait");
    assert_said(message, ": cannot be simulated: an endless loop, or a busy");
    fails("no_memory", ": cannot be simulated: all nodes together need more");
}
END_TEST

static void check_names(const char *code, int expected, const char *said)
{
    compile_node("it", code);
    int status =
        shell(output, "grading/harness/seeds/check-names it $TMPDIR/it.o 2>&1");
    assert_said(output, said);
    ck_assert_int_eq(status, expected);
}

START_TEST(variables_are_refused)
{
    check_names("int f(void) { static _Thread_local int n; return n++; }", 1,
                "/it.c: _Thread_local ");
}
END_TEST

START_TEST(calls_are_refused)
{
    check_names("int __poll_chk(void); int f(void) { return __poll_chk(); }", 1,
                "it: it.c: poll(): ");
    check_names("int on_exit(void); int f(void) { return on_exit(); }", 1,
                "it: it.c: on_exit(): ");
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

START_TEST(names_of_libraries_are_noticed)
{
    check_names("int access;", 1, "it: access: ");
    check_names("void accept(void) {}", 0, "it: warning: accept is a name of");
}
END_TEST

int main(int argc, char **argv)
{
    enum { WITH_ANY_MALLOC = 7 }; // how many tests work with any malloc
    const struct unit_test tests[] = {
        {"plain", "each thread has its own errno", errno_is_the_threads, 0},
        {"plain", "pthread_self, pthread_once and sched_yield work",
         threads_differ, 0},
        {"plain", "a node has its own directory, pid and streams",
         streams_end_with_their_node, 0},
        {"plain", "a thread-local variable is refused", variables_are_refused,
         0},
        {"plain", "a call that cannot be simulated is refused by name",
         calls_are_refused, 0},
        {"plain", "constructors and destructors are refused",
         constructors_are_refused, 0},
        {"plain", "a name of the C library is refused or gets a warning",
         names_of_libraries_are_noticed, 0},
        {"plain", "a thread has room for 7 MB of local variables",
         stacks_are_large, 0},
        {"plain", "a stack overflow is reported", an_overflow_is_named, 0},
        {"plain", "malloc and free behave like glibc's", malloc_is_like_glibc,
         0},
        {"plain", "a node's printf arrives before a crash", printf_arrives, 0},
        {"plain", "memory that was never touched does not count",
         untouched_memory_is_free, 0},
        {"plain", "time passes for a loop that reads the clock",
         a_watched_clock_goes_on, 0},
        {"plain", "a small address space suffices", few_addresses_suffice, 0},
        {"plain", "a snapshot restores large frames",
         a_snapshot_has_deep_frames, 0},
        {"plain", "a snapshot does not grow with unused heaps",
         unused_heaps_stay_untouched, 0},
        {"plain", "a busy wait and a lack of memory are reported",
         limits_are_named, 60},
    };
    // Sanitizers and valgrind replace malloc and report crashes their own way.
    free(xmalloc(1));
    bool ours = sim_heap_used(HEAP_TEST) >= 0;
    return unit_main(argc, argv, "plain", tests,
                     ours ? sizeof tests / sizeof *tests : WITH_ANY_MALLOC);
}
