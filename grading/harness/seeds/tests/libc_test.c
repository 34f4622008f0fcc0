// libc_test.c - the C library behaves in a simulated node as in a process. The
// programs are nodes/habits.c and nodes/pthreads.c.
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/process.h"
#include "common/runtime/sim/sim.h"
#include "common/runtime/sim/snapshot.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/tests/one_run.h"

enum {
    LIMIT_S = 60,
    SEEDS = 8, // enough for each strategy of the scheduler
    LIVES = 3, // in three_lives
    LINES_MAX = 1024,
};

// With these options, the headers call some functions by other names.
#define RENAMING "-O2 -D_FORTIFY_SOURCE=2 -D_FILE_OFFSET_BITS=64"

// --- Comparing nodes with a process -----------------------------------------

// Prepares nodes/NAME.c both as a node and as the program TMPDIR/bin/node.
static void use_program(const char *name, const char *options)
{
    static char text[TEXT_MAX];
    use_nodes(name, options);
    int status =
        shell(text, "exec 2>&1; cd $TMPDIR && mkdir -p bin && ${CC:-cc} "
                    "-pthread -o bin/node node.o -Wl,--defsym=main=node_main "
                    "&& cd - >/dev/null && grading/harness/seeds/check-names "
                    "node $TMPDIR/node.o");
    ck_assert_msg(status == 0, "%s", text);
}

static void print_end(struct process *p)
{
    struct process_end end;
    ck_assert_int_eq(process_wait(p, CLOCK_NEVER, &end), ERR_OK);
    printf("%s %d\n", end.exited ? "exit status" : "signal",
           end.exited ? end.code : end.signal);
}

static void alone(void *function)
{
    print_end(start_node(function));
}

// Two nodes at the same time, and one after them.
static void three_lives(void *function)
{
    struct process *other = start_node(function);
    alone(function);
    print_end(other);
    alone(function);
}

static int compare_lines(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

// Cuts `text` into lines, and returns how many there are.
static size_t sort_lines(char *text, char *lines[LINES_MAX])
{
    size_t count = 0;
    for (char *line; (line = strtok_r(text, "\n", &text)) != NULL;) {
        ck_assert_uint_lt(count, LINES_MAX);
        lines[count++] = line;
    }
    qsort(lines, count, sizeof *lines, compare_lines);
    return count;
}

// A node prints what a process prints, and ends as it does: alone, and also
// beside and after other nodes.
static void agrees(char *function)
{
    static char expected[TEXT_MAX];
    char *command =
        xasprintf("$TMPDIR/bin/node %s 2>&1; echo exit status $?", function);
    shell(expected, command);
    free(command);
    ck_assert_msg(strstr(expected, "exit status 2\n") == NULL, "no %s",
                  function);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        simulate(alone, function, seed);
        ck_assert_msg(strcmp(last_run.output, expected) == 0,
                      "%s, as a process:\n%ssimulated:\n%s%s", function,
                      expected, last_run.output, last_run.failure);
    }

    passes(three_lives, function);
    char *once[LINES_MAX];
    char *all[LINES_MAX];
    size_t count = sort_lines(last_run.output, all);
    ck_assert_uint_eq(count, LIVES * sort_lines(expected, once));
    for (size_t i = 0; i < count; i++)
        ck_assert_str_eq(all[i], once[i / LIVES]);
}

// The output of the last run has `count` lines, and no two are equal.
static void assert_lines_differ(size_t count)
{
    char *lines[LINES_MAX];
    ck_assert_uint_eq(sort_lines(last_run.output, lines), count);
    for (size_t i = 1; i < count; i++)
        ck_assert_str_ne(lines[i - 1], lines[i]);
}

// --- nodes/habits.c ---------------------------------------------------------

START_TEST(exit_ends_the_node)
{
    use_program("habits", "");
    agrees("returns");
    agrees("exits");
    agrees("exits_at_once");
    agrees("exits_as_in_c99");
    agrees("exits_quickly");
    agrees("calls_err");
    agrees("calls_errx");
    agrees("calls_error");
}
END_TEST

START_TEST(state_is_the_nodes)
{
    use_program("habits", "");
    agrees("numbers");
    agrees("statics");
    agrees("settings");
}
END_TEST

static void two_at_once(void *function)
{
    struct process *other = start_node(function);
    one_life(function);
    await_success(other);
}

static void check_entropy(void)
{
    const size_t sources = 7;
    simulate(two_at_once, "entropy", 5);
    char *first = xstrdup(last_run.output);
    simulate(two_at_once, "entropy", 5);
    ck_assert_str_eq(last_run.output, first);
    simulate(two_at_once, "entropy", 6);
    size_t size = strlen(last_run.output);
    snprintf(last_run.output + size, TEXT_MAX - size, "%s", first);
    free(first);
    assert_lines_differ(sources * 2 * 2); // nodes, seeds
}

START_TEST(entropy_comes_from_the_seed)
{
    use_nodes("habits", "");
    check_entropy();
}
END_TEST

START_TEST(time_is_virtual)
{
    use_program("habits", "");
    agrees("clocks");
    passes(one_life, "long_waits");
    ck_assert_str_eq(last_run.output, "time(NULL) - start: 172800\n"
                                      "clock() / CLOCKS_PER_SEC: 172802\n");
    passes(two_at_once, "seeds_from_clocks");
    assert_lines_differ(4);
}
END_TEST

START_TEST(harmless_calls_change_no_run)
{
    use_nodes("habits", "");
    passes(two_at_once, "sleeps");
    uint64_t hash = last_run.hash;
    passes(two_at_once, "sleeps_and_logs");
    ck_assert_uint_eq(last_run.hash, hash);
}
END_TEST

static void terminate(void *function)
{
    struct process *p = start_node(function);
    clock_sleep_ms(1);
    process_terminate(p);
    print_end(p);
}

START_TEST(sigterm_reaches_its_handler)
{
    use_nodes("habits", "");
    passes(terminate, "sleeps");
    ck_assert_str_eq(last_run.output, "signal 15\n");
    passes(terminate, "handles_sigterm");
    ck_assert_str_eq(last_run.output, "caught 15\nexit status 10\n");
    passes(terminate, "ignores_sigterm");
    ck_assert_str_eq(last_run.output, "exit status 0\n");
}
END_TEST

START_TEST(other_names_work)
{
    use_program("habits", RENAMING);
    agrees("calls_error");
    agrees("numbers");
    agrees("statics");
    agrees("clocks");
    check_entropy();
    use_program("habits", "-DSTRICT_SIGNAL");
    agrees("settings");
}
END_TEST

// --- nodes/pthreads.c -------------------------------------------------------

START_TEST(threads_work)
{
    use_program("pthreads", "");
    agrees("threads");
    agrees("exit_in_a_thread");
}
END_TEST

static void count_threads(void *function)
{
    struct process *p = start_node(function);
    clock_sleep_ms(500);
    int count = 0;
    for (const struct thread *t = sim_threads(); t != NULL; t = t->next)
        count += t->node == p;
    ck_assert_int_eq(count, 1);
}

START_TEST(detached_threads_are_freed)
{
    use_nodes("pthreads", "");
    passes(count_threads, "detached");
}
END_TEST

static void *note_tid(void *tid)
{
    *(pid_t *)tid = gettid();
    return NULL;
}

START_TEST(a_test_gets_real_threads)
{
    pthread_t thread;
    pid_t tid = 0;
    ck_assert_int_eq(pthread_create(&thread, NULL, note_tid, &tid), 0);
    ck_assert_int_eq(pthread_join(thread, NULL), 0);
    ck_assert(tid != 0 && tid != gettid());
}
END_TEST

START_TEST(locks_work)
{
    use_program("pthreads", "");
    agrees("exclusion");
    agrees("held_locks");
    agrees("waiting");
}
END_TEST

START_TEST(threads_have_locals)
{
    use_program("pthreads", "");
    agrees("locals");
    use_program("pthreads", RENAMING);
    agrees("locals");
}
END_TEST

START_TEST(seeds_find_a_race)
{
    enum { TRIES = 100 };
    use_nodes("pthreads", "");
    uint64_t seed = 0;
    do
        simulate(one_life, "race", ++seed);
    while (seed < TRIES && strcmp(last_run.output, "right\n") == 0);
    ck_assert_str_eq(last_run.output, "an update is lost\n");
    uint64_t hash = last_run.hash;
    simulate(one_life, "race", seed);
    ck_assert_uint_eq(last_run.hash, hash);
}
END_TEST

START_TEST(a_deadlock_is_explained)
{
    use_nodes("pthreads", "-g");
    simulate(one_life, "deadlock", 1);
    assert_said(last_run.output, "a circle: node1/main -> node1/main");
    assert_said(last_run.output, "(deadlock) by node1/main");
}
END_TEST

// --- Snapshots --------------------------------------------------------------

// Each run from the snapshot prints the rest of what a whole run prints.
static void repeats_from_a_snapshot(char *function, const char *first_line)
{
    passes(one_life, function);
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
    use_nodes("habits", "");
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

START_TEST(each_wrapper_is_listed)
{
    static char text[TEXT_MAX];
    char *own = variant_folder();
    char *command =
        xasprintf("export LC_ALL=C; nm -P --defined-only \"%s\"/%s/*.o | "
                  "sed -n 's/^__wrap_\\([^ ]*\\).*/--wrap=\\1/p' | sort | "
                  "diff - grading/harness/seeds/wrapped 2>&1",
                  own, "common/runtime/sim/libc");
    ck_assert_msg(shell(text, command) == 0, "%s", text);
    free(command);
    free(own);
}
END_TEST

// The program defines error() in one file, and calls it in another.
static int link_own_error(char text[TEXT_MAX], const char *wraps)
{
    compile_node("own", "int error(void) { return 0; }");
    compile_node("node", "int error(void), rand(void);\n"
                         "int node_main(void) { rand(); return error(); }");
    char *command = xasprintf(
        "exec 2>&1; s=grading/harness/seeds; o=$TMPDIR/sim/node.so; "
        "set -- $TMPDIR/node.o $TMPDIR/own.o; ${CC:-cc} -shared -o $o \"$@\" "
        "-Wl,--version-script=$s/names %s && $s/check-names node $o",
        wraps);
    int status = shell(text, command);
    free(command);
    return status;
}

START_TEST(own_functions_stay)
{
    static char text[TEXT_MAX];
    last_run.folder = xstrdup(getenv("TMPDIR"));
    ck_assert_int_eq(link_own_error(text, "$($s/wrap-options \"$@\")"), 0);
    passes(one_life, "");
    ck_assert_str_eq(last_run.output, "");
    ck_assert_int_eq(link_own_error(text, "-Wl,@$s/wrapped"), 1);
    assert_said(text, "node: error: the simulation needs this name");
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"libc", "exit and its relatives end a node as they end a process",
         exit_ends_the_node, LIMIT_S},
        {"libc", "each node has its own rand, strtok and signal handlers",
         state_is_the_nodes, LIMIT_S},
        {"libc", "entropy depends on the seed and the node",
         entropy_comes_from_the_seed, LIMIT_S},
        {"libc", "clocks and sleep use virtual time", time_is_virtual, LIMIT_S},
        {"libc", "calls for a log line do not change the run",
         harmless_calls_change_no_run, LIMIT_S},
        {"libc", "SIGTERM reaches a node's own handler",
         sigterm_reaches_its_handler, LIMIT_S},
        {"libc", "calls work under the names that headers give them",
         other_names_work, LIMIT_S},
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
        {"libc", "a program's own error() is not replaced", own_functions_stay,
         LIMIT_S},
        // The last one needs snapshots.
        {"libc", "a snapshot restores the C library's state",
         snapshots_restore_the_state, LIMIT_S},
    };
    size_t count = sizeof tests / sizeof *tests;
    free(xmalloc(1)); // shows whose malloc this is
    return unit_main(argc, argv, "libc", tests,
                     sim_snapshot_is_possible() ? count : count - 1);
}
