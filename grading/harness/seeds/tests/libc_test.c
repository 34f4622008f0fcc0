// libc_test.c - the C library behaves in a simulated node as in a process.
//
// Simulated nodes share one process, so the simulator replaces each function
// that keeps state, blocks or exits with a *wrapper*
// (common/runtime/sim/libc/). Most tests here run a function of
// nodes/libc_calls.c or nodes/pthreads.c, named by a string, both in a real
// process and in a node, and compare the outputs.
//
// A *body* is what runs as the simulated test: it starts nodes and waits for
// them. From one_run.h come these helpers:
//
//     use_nodes(name, options)         compiles nodes/NAME.c for later runs
//     simulate(body, function, seed)   makes one run, and fills last_run
//     expect_pass(body, function)      makes a run with seed 1, which must pass
//     one_node                         a body whose one node must exit with 0
//
// Two runs with the same last_run.hash have made the same calls.
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/sim/sim.h"
#include "common/runtime/sim/snapshot.h"
#include "common/runtime/world.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/tests/one_run.h"

enum {
    LIMIT_S = 60,
    SEEDS = 8, // enough for each strategy of the scheduler
    NODES = 3, // in three_nodes
    LINES_MAX = 1024,
};

// With these options, the headers call some functions by other names.
#define RENAMING_OPTIONS "-O2 -D_FORTIFY_SOURCE=2 -D_FILE_OFFSET_BITS=64"

static char text[TEXT_MAX]; // the output of the last shell command

// --- Comparing nodes with a process -----------------------------------------

// Builds nodes/NAME.c both as a node and as the real program TMPDIR/bin/node,
// whose main is node_main. It must also pass check-names, the check for calls
// that cannot be simulated.
static void use_program(const char *name, const char *options)
{
    use_nodes(name, options);
    int status =
        shellf(text, "exec 2>&1; mkdir -p $TMPDIR/bin && " COMPILER
                     " -pthread -o $TMPDIR/bin/node $TMPDIR/node.o "
                     "-Wl,--defsym=main=node_main && "
                     "grading/harness/seeds/check-names node $TMPDIR/node.o");
    ck_assert_msg(status == 0, "%s", text);
}

// Waits for the node, and prints how it has ended.
static void print_exit(struct process *node)
{
    struct process_end end;
    ck_assert_int_eq(process_wait(node, CLOCK_NEVER, &end), ERR_OK);
    printf("%s %d\n", end.exited ? "exit status" : "signal",
           end.exited ? end.code : end.signal);
}

static void one_node_with_exit(void *function)
{
    print_exit(start_node(function));
}

// Runs two nodes at the same time, and a third after them.
static void three_nodes(void *function)
{
    struct process *other = start_node(function);
    one_node_with_exit(function);
    print_exit(other);
    one_node_with_exit(function);
}

static int compare_lines(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

// Cuts `output` into lines, sorts them, and returns how many there are.
static size_t sort_lines(char *output, char *lines[LINES_MAX])
{
    size_t count = 0;
    for (char *line; (line = strtok_r(output, "\n", &output)) != NULL;) {
        ck_assert_uint_lt(count, LINES_MAX);
        lines[count++] = line;
    }
    qsort(lines, count, sizeof *lines, compare_lines);
    return count;
}

// Checks that a node prints what a process prints, and exits as it does.
static void matches_process(char *function)
{
    static char expected[TEXT_MAX];
    shellf(expected, "$TMPDIR/bin/node %s 2>&1; echo exit status $?", function);
    ck_assert_msg(strstr(expected, "exit status 2\n") == NULL,
                  "the program has no function %s", function);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        simulate(one_node_with_exit, function, seed);
        ck_assert_msg(strcmp(last_run.output, expected) == 0,
                      "%s, as a process:\n%ssimulated:\n%s%s", function,
                      expected, last_run.output, last_run.failure);
    }

    // Nodes must not affect each other. Their output interleaves, so the sorted
    // lines are compared: each must appear once for each node.
    expect_pass(three_nodes, function);
    char *process_lines[LINES_MAX];
    char *node_lines[LINES_MAX];
    size_t count = sort_lines(last_run.output, node_lines);
    ck_assert_uint_eq(count, NODES * sort_lines(expected, process_lines));
    for (size_t i = 0; i < count; i++)
        ck_assert_str_eq(node_lines[i], process_lines[i / NODES]);
}

// Checks that the last output has `count` lines, of which no two are equal.
static void assert_lines_differ(size_t count)
{
    char *lines[LINES_MAX];
    ck_assert_uint_eq(sort_lines(last_run.output, lines), count);
    for (size_t i = 1; i < count; i++)
        ck_assert_str_ne(lines[i - 1], lines[i]);
}

// --- nodes/libc_calls.c -----------------------------------------------------

// With "returns", the program returns from main. With "call:NAME", it exits by
// calling NAME.
START_TEST(exit_ends_the_node)
{
    use_program("libc_calls", "");
    matches_process("returns");
    matches_process("call:exit");
    matches_process("call:_exit");
    matches_process("call:_Exit");
    matches_process("call:quick_exit");
    matches_process("call:err");
    matches_process("call:errx");
    matches_process("call:error");
}
END_TEST

START_TEST(each_node_has_its_own_state)
{
    use_program("libc_calls", "");
    matches_process("numbers");
    matches_process("statics");
    matches_process("settings");
}
END_TEST

static void two_nodes(void *function)
{
    struct process *other = start_node(function);
    one_node(function);
    await_success(other);
}

// Random bytes from the system must repeat with the seed, and must differ
// between sources, nodes and seeds. For the latter, the output of seed 5 is
// appended to that of seed 6.
static void check_entropy(void)
{
    const size_t sources = 7; // the lines that "entropy" prints
    simulate(two_nodes, "entropy", 5);
    char *first = xstrdup(last_run.output);
    simulate(two_nodes, "entropy", 5);
    ck_assert_str_eq(last_run.output, first);
    simulate(two_nodes, "entropy", 6);
    size_t size = strlen(last_run.output);
    snprintf(last_run.output + size, TEXT_MAX - size, "%s", first);
    free(first);
    assert_lines_differ(sources * 2 * 2); // two nodes, under two seeds
}

START_TEST(entropy_comes_from_the_seed)
{
    use_nodes("libc_calls", "");
    check_entropy();
}
END_TEST

START_TEST(time_is_virtual)
{
    use_program("libc_calls", "");
    matches_process("clocks");
    expect_pass(one_node, "long_waits"); // two days, and then 2 seconds
    ck_assert_str_eq(last_run.output, "time(NULL) - start: 172800\n"
                                      "clock() / CLOCKS_PER_SEC: 172802\n");
    expect_pass(two_nodes, "seeds_from_clocks");
    assert_lines_differ(4); // two clocks in each of two nodes
}
END_TEST

// Adding a log line while debugging must not make a failing seed pass.
START_TEST(harmless_calls_change_no_run)
{
    use_nodes("libc_calls", "");
    expect_pass(two_nodes, "sleeps");
    uint64_t hash = last_run.hash;
    expect_pass(two_nodes, "sleeps_and_logs");
    ck_assert_uint_eq(last_run.hash, hash);
}
END_TEST

static void send_sigterm(void *function)
{
    struct process *node = start_node(function);
    clock_sleep_ms(1);
    process_terminate(node);
    print_exit(node);
}

START_TEST(sigterm_reaches_its_handler)
{
    use_nodes("libc_calls", "");
    expect_pass(send_sigterm, "sleeps");
    ck_assert_str_eq(last_run.output, "signal 15\n");
    expect_pass(send_sigterm, "handles_sigterm");
    ck_assert_str_eq(last_run.output, "caught 15\nexit status 10\n");
    expect_pass(send_sigterm, "ignores_sigterm");
    ck_assert_str_eq(last_run.output, "exit status 0\n");
}
END_TEST

// The wrappers must also catch other names, such as __read_chk for read.
// STRICT_SIGNAL makes the program call signal() by its other name.
START_TEST(renamed_functions_work)
{
    use_program("libc_calls", RENAMING_OPTIONS);
    matches_process("call:error");
    matches_process("numbers");
    matches_process("statics");
    matches_process("clocks");
    check_entropy();
    use_program("libc_calls", "-DSTRICT_SIGNAL");
    matches_process("settings");
}
END_TEST

// --- nodes/pthreads.c -------------------------------------------------------

START_TEST(threads_work)
{
    use_program("pthreads", "");
    matches_process("threads");
    matches_process("exit_in_a_thread");
}
END_TEST

// After its detached threads have ended, the node has only its main thread.
// sim_threads lists the threads of all nodes.
static void count_threads(void *function)
{
    struct process *node = start_node(function);
    clock_sleep_ms(500);
    int count = 0;
    for (const struct thread *t = sim_threads(); t != NULL; t = t->next)
        count += t->node == node;
    ck_assert_int_eq(count, 1);
}

START_TEST(detached_threads_are_freed)
{
    use_nodes("pthreads", "");
    expect_pass(count_threads, "detached");
}
END_TEST

static void *store_tid(void *tid)
{
    *(pid_t *)tid = gettid();
    return NULL;
}

START_TEST(a_test_gets_real_threads)
{
    pthread_t thread;
    pid_t tid = 0;
    ck_assert_int_eq(pthread_create(&thread, NULL, store_tid, &tid), 0);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    ck_assert(tid != 0 && tid != gettid());
}
END_TEST

START_TEST(locks_work)
{
    use_program("pthreads", "");
    matches_process("exclusion");
    matches_process("held_locks");
    matches_process("waiting");
}
END_TEST

START_TEST(threads_have_locals)
{
    use_program("pthreads", "");
    matches_process("locals");
    use_program("pthreads", RENAMING_OPTIONS);
    matches_process("locals");
}
END_TEST

// Tries seeds until one loses an update, and then repeats that seed.
START_TEST(seeds_find_a_race)
{
    enum { TRIES = 100 };
    use_nodes("pthreads", "");
    uint64_t seed = 0;
    do
        simulate(one_node, "race", ++seed);
    while (seed < TRIES && strcmp(last_run.output, "right\n") == 0);
    ck_assert_str_eq(last_run.output, "an update is lost\n");
    uint64_t hash = last_run.hash;
    simulate(one_node, "race", seed);
    ck_assert_uint_eq(last_run.hash, hash);
}
END_TEST

START_TEST(a_deadlock_is_explained)
{
    use_nodes("pthreads", "-g");
    simulate(one_node, "deadlock", 1);
    assert_said(last_run.output, "a circle: node1/main -> node1/main");
    assert_said(last_run.output, "(deadlock) by node1/main");
}
END_TEST

// --- Snapshots --------------------------------------------------------------

// A snapshot is a copy of the simulator's memory. The body from_a_snapshot
// takes one during the function's first sleep, and continues from it three
// times. `first_line` begins the output after that sleep, and each of the three
// runs must print this rest of the output.
static void repeats_from_a_snapshot(char *function, const char *first_line)
{
    expect_pass(one_node, function);
    const char *rest = strstr(last_run.output, first_line);
    ck_assert_ptr_nonnull(rest);
    char *expected = xasprintf("%s%s%s", last_run.output, rest, rest);
    simulate(from_a_snapshot, function, 1);
    assert_said(last_run.failure, SNAPSHOTS_PASSED);
    ck_assert_str_eq(last_run.output, expected);
    free(expected);
}

START_TEST(snapshots_restore_the_state)
{
    use_nodes("libc_calls", "");
    repeats_from_a_snapshot("numbers", "rand_r");
    repeats_from_a_snapshot("entropy", "getrandom");
    repeats_from_a_snapshot("statics", "strtok(NULL");
    repeats_from_a_snapshot("returns", "status");
    use_nodes("pthreads", "");
    repeats_from_a_snapshot("exclusion", "counts");
    repeats_from_a_snapshot("locals", "destroyed");
}
END_TEST

// --- The list of wrapped names ----------------------------------------------

// The linker redirects only the functions that the file `wrapped` lists.
START_TEST(each_wrapper_is_listed)
{
    int status =
        shellf(text,
               "export LC_ALL=C; "
               "nm -gP --defined-only \"%s\"/common/runtime/sim/libc/*.o | "
               "sed -n 's/^__wrap_\\([^ ]*\\).*/--wrap=\\1/p' | sort | "
               "diff - grading/harness/seeds/wrapped 2>&1",
               build_folder());
    ck_assert_msg(status == 0, "%s", text);
}
END_TEST

// Links a node that defines error() in one file and calls it in another, and
// runs check-names on it. Returns the exit status. `wrap_options` is shell
// text, in which $s is the scripts' directory and "$@" the two objects.
static int link_own_error(const char *wrap_options)
{
    compile_node("own", "int error(void) { return 0; }");
    compile_node("node", "int error(void), rand(void);\n"
                         "int node_main(void) { rand(); return error(); }");
    return shellf(text,
                  "exec 2>&1; s=grading/harness/seeds; o=$TMPDIR/sim/node.so; "
                  "set -- $TMPDIR/node.o $TMPDIR/own.o; " COMPILER
                  " -shared -o $o \"$@\" "
                  "-Wl,--version-script=$s/names %s && $s/check-names node $o",
                  wrap_options);
}

// The script wrap-options leaves out the wrappers of functions that the objects
// define themselves.
START_TEST(a_programs_own_function_is_not_wrapped)
{
    last_run.folder = xstrdup(getenv("TMPDIR"));
    ck_assert_int_eq(link_own_error("$($s/wrap-options \"$@\")"), 0);
    expect_pass(one_node, "");
    ck_assert_str_eq(last_run.output, "");

    // With all wrappers, the call would miss the program's own function.
    ck_assert_int_eq(link_own_error("-Wl,@$s/wrapped"), 1);
    assert_said(text, "node: error: the simulation needs this name");
}
END_TEST

static void print_refusal(void *)
{
    const char *argv[] = {unit_text("%s/bin/node", last_run.folder), NULL};
    struct process *node;
    ck_assert_int_ne(process_spawn(&(struct process_spec){.argv = argv}, &node),
                     ERR_OK);
    char *why = world_refuses(argv[0]);
    printf("%s\n", why);
    free(why);
}

START_TEST(the_loaders_message_is_kept)
{
    last_run.folder = xstrdup(getenv("TMPDIR"));
    compile_node("node", "int absent(void);\n"
                         "int node_main(void) { return absent(); }");
    expect_pass(print_refusal, "");
    assert_said(last_run.output,
                "/sim/node.so cannot be loaded: undefined symbol: absent");
}
END_TEST

int main(int argc, char **argv)
{
    // Each entry has a part, a name, the test, and its time limit in seconds.
    const struct unit_test tests[] = {
        {"libc", "exit and its relatives end a node as they end a process",
         exit_ends_the_node, LIMIT_S},
        {"libc", "each node has its own rand, strtok and signal handlers",
         each_node_has_its_own_state, LIMIT_S},
        {"libc", "entropy depends on the seed and the node",
         entropy_comes_from_the_seed, LIMIT_S},
        {"libc", "a node that cannot be loaded has the loader's message",
         the_loaders_message_is_kept, LIMIT_S},
        {"libc", "clocks and sleep use virtual time", time_is_virtual, LIMIT_S},
        {"libc", "calls for a log line do not change the run",
         harmless_calls_change_no_run, LIMIT_S},
        {"libc", "SIGTERM reaches a node's own handler",
         sigterm_reaches_its_handler, LIMIT_S},
        {"libc", "calls work under the names that headers give them",
         renamed_functions_work, LIMIT_S},
        {"libc", "POSIX and C11 threads start and end as in a process",
         threads_work, LIMIT_S},
        {"libc", "a detached thread is freed at its end",
         detached_threads_are_freed, LIMIT_S},
        {"libc", "the test itself still gets the system's threads",
         a_test_gets_real_threads, LIMIT_S},
        {"libc", "locks, conditions and semaphores work as in a process",
         locks_work, LIMIT_S},
        {"libc", "each thread has its own keys and _Thread_local variables",
         threads_have_locals, LIMIT_S},
        {"libc", "a seed finds and repeats a race around a pthread mutex",
         seeds_find_a_race, LIMIT_S},
        {"libc", "a deadlock shows where a pthread mutex was locked",
         a_deadlock_is_explained, LIMIT_S},
        {"libc", "the linker's list has exactly the wrappers",
         each_wrapper_is_listed, LIMIT_S},
        {"libc", "a program's own error() is not replaced",
         a_programs_own_function_is_not_wrapped, LIMIT_S},
        // The last one needs snapshots.
        {"libc", "a snapshot restores the C library's state",
         snapshots_restore_the_state, LIMIT_S},
    };
    size_t count = sizeof tests / sizeof *tests;
    free(xmalloc(1)); // reveals whether a sanitizer has replaced malloc
    return unit_main(argc, argv, "libc", tests,
                     sim_snapshot_is_possible() ? count : count - 1);
}
