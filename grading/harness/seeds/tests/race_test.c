// race_test.c - the simulator's race check finds data races and deadlocks, and
// reports nothing for correct code.
//
// Each test runs small programs from nodes/racing.c, which are named by
// strings. Most of them run one function in a thread called 'first', and then
// another in a thread called 'second'. For example, "unlocked_read" runs
// write_locked and then read_unlocked on the same variable. Only a sleep lies
// between the two, and that is not synchronization, so the check must report a
// data race.
//
// FINDING_PASSED means that the check has found nothing.
#include <stdlib.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/tests/one_run.h"

// Makes simulated nodes run racing.c. They load TMPDIR/sim/node.so, so this
// links TMPDIR/sim to the directory where the Makefile has built that program.
// In that build, each memory access calls the check.
static void use_racing_nodes(void)
{
    last_run.folder = xstrdup(getenv("TMPDIR"));
    const char *built = unit_text("%s/racing", build_folder());
    const char *link = unit_text("%s/sim", last_run.folder);
    ck_assert_int_eq(symlink(built, link), 0);
}

// Runs one case in a simulated node, and compares the check's result. The run
// itself must pass, whatever the check finds. Afterward, last_run (one_run.h)
// has the check's report, the node's output and the run's hash.
static void expect(char *function, enum finding finding)
{
    if (last_run.folder == NULL)
        use_racing_nodes();
    expect_pass(one_node, function);
    ck_assert_msg(last_run.race_finding == finding,
                  "%s: expected '%s'; got\n%s", function, finding_text(finding),
                  last_run.race_report);
}

START_TEST(a_race_names_both_accesses)
{
    expect("unlocked_read", FINDING_DATA_RACE);
    assert_said(last_run.race_report,
                "the thread 'first' writes, holding the lock");
    assert_said(last_run.race_report, "(write_locked)");
    assert_said(last_run.race_report,
                "the thread 'second' reads, holding no lock");
    assert_said(last_run.race_report, "(read_unlocked)");
    // Each thread writes under a lock of its own.
    expect("different_locks", FINDING_DATA_RACE);
    // Both threads write while they hold a read-write lock only for reading.
    expect("two_readers", FINDING_DATA_RACE);
}
END_TEST

// The function that should have locked is not the one that makes the access.
// The frames of a library lie between the two.
START_TEST(a_report_passes_a_callback)
{
    expect("callback", FINDING_DATA_RACE);
    assert_said(last_run.race_report, "(write_unlocked)");
    assert_said(last_run.race_report, "(load_unlocked)");
}
END_TEST

// The creator changes its local variable before the new thread first reads it.
START_TEST(a_threads_argument_is_shared)
{
    expect("changed_argument", FINDING_DATA_RACE);
    assert_said(last_run.race_report, "(changed_argument)");
    expect("changed_behind_argument", FINDING_DATA_RACE);
    expect("argument_changed_after_join", FINDING_PASSED);
}
END_TEST

// The C library and the course's libraries are compiled without calls of the
// check, but their accesses to a node's memory must count too. Here the racing
// access is inside xmemdup, printf, protobuf-c and buf_append, in that order.
START_TEST(given_functions_access_memory)
{
    expect("long_copy", FINDING_DATA_RACE);
    assert_said(last_run.race_report, "(copy_text)");
    expect("printed", FINDING_DATA_RACE);
    expect("packed", FINDING_DATA_RACE);
    assert_said(last_run.race_report, "(pack_text)");
    expect("appended", FINDING_DATA_RACE);
}
END_TEST

// The second thread calls the function that the case is named for.
START_TEST(string_functions_access_memory)
{
    char *functions[] = {
        "atof",    "atoi",       "dprintf",  "fgets",   "fputs",
        "fread",   "fwrite",     "memchr",   "printf",  "puts",
        "sscanf",  "strcasecmp", "strchr",   "strlcat", "strlcpy",
        "strncat", "strndup",    "strpbrk",  "strrchr", "strsep",
        "strstr",  "strtok",     "strtoull", "write",   "xasprintf"};
    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++)
        expect(functions[i], FINDING_DATA_RACE);
    expect("two_strtoks", FINDING_DATA_RACE);
    expect("beyond_the_match", FINDING_PASSED);
}
END_TEST

// The first thread writes one member, and the second passes the whole struct to
// a function, or assigns a function's result to it.
START_TEST(copies_for_a_call_count)
{
    expect("small_argument", FINDING_DATA_RACE);
    assert_said(last_run.race_report, "(pass_small)");
    expect("large_argument", FINDING_DATA_RACE);
    expect("small_result", FINDING_DATA_RACE);
    assert_said(last_run.race_report, "(return_small)");
    expect("large_result", FINDING_DATA_RACE);
    expect("literals", FINDING_DATA_RACE);

    expect("other_element", FINDING_PASSED);
    assert_said(last_run.output, "count: 1");
    expect("only_arguments", FINDING_PASSED);
    expect("result_with_lock", FINDING_PASSED);
    expect("atomic_result", FINDING_PASSED);
}
END_TEST

// In each case, the first thread writes a variable, and a lock, a flag or a
// semaphore orders that before the second thread's access.
START_TEST(synchronized_accesses_do_not_race)
{
    expect("same_lock", FINDING_PASSED);
    expect("atomic_flag", FINDING_PASSED);
    expect("atomic_pair", FINDING_PASSED);
    expect("atomic_triple", FINDING_PASSED);
    expect("volatile_flag", FINDING_PASSED);
    expect("posted", FINDING_PASSED);
    expect("reader_then_writer", FINDING_PASSED);
}
END_TEST

// Two threads that update a volatile can lose an update. Its other uses work in
// practice, and pass.
START_TEST(volatile_updates_race)
{
    expect("volatile_counter", FINDING_DATA_RACE);
    assert_said(last_run.race_report, "'first' updates a volatile, holding no");
    assert_said(last_run.race_report, "(count_locked)");

    expect("locked_counter", FINDING_PASSED);
    expect("counter_with_reader", FINDING_PASSED);
    expect("stopped_twice", FINDING_PASSED);
    expect("turns", FINDING_PASSED);
    expect("reused_counter", FINDING_PASSED);
}
END_TEST

// Nothing orders the threads here, but they only read, or write adjacent bytes,
// or use a heap block, a stack or a page that the other thread has given up.
START_TEST(separate_memory_does_not_race)
{
    expect("only_reads", FINDING_PASSED);
    expect("neighbors", FINDING_PASSED);
    expect("reused_memory", FINDING_PASSED);
    expect("reused_page", FINDING_PASSED);
}
END_TEST

// In all four cases, the locks A and B are taken in both orders. After such a
// *lock cycle*, the harness reruns the case with threads held back, to provoke
// a deadlock. Only the first case can have one.
START_TEST(only_a_deadlock_proves_a_cycle)
{
    expect("opposite_orders", FINDING_DEADLOCK);
    assert_said(last_run.race_report, "(forward)");
    assert_said(last_run.race_report, "(backward)");
    // A flag keeps the two orders apart, so the cycle remains a warning.
    expect("orders_kept_apart", FINDING_LOCK_CYCLE);
    // No warning is needed if a third lock is held around both orders, or if
    // one order is over before the other threads start.
    expect("orders_below_a_lock", FINDING_PASSED);
    expect("orders_before_a_start", FINDING_PASSED);
}
END_TEST

// The first thread has the invariant watched that a value is even.
START_TEST(invariants_hold_when_the_lock_is_free)
{
    expect("odd_at_unlock", FINDING_BROKEN_INVARIANT);
    assert_said(last_run.race_report, "the value is odd");
    assert_said(last_run.race_report,
                "the check runs when the thread 'second' releases the lock");
    assert_said(last_run.race_report, "(write_locked)");
    expect("odd_at_wait", FINDING_BROKEN_INVARIANT);
    assert_said(last_run.race_report, "(wait_while_odd)");

    expect("odd_while_held", FINDING_PASSED);
    expect("odd_when_forgotten", FINDING_PASSED);
}
END_TEST

// SIM_RACES=0 turns the check off. Runs with the same hash have made the same
// calls at the same times.
START_TEST(the_check_changes_no_run)
{
    char *functions[] = {"unlocked_read", "opposite_orders", "odd_at_wait"};
    use_racing_nodes();
    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++) {
        unsetenv("SIM_RACES");
        expect_pass(one_node, functions[i]);
        ck_assert_int_ne(last_run.race_finding, FINDING_PASSED);
        uint64_t hash = last_run.hash;
        setenv("SIM_RACES", "0", 1);
        expect(functions[i], FINDING_PASSED);
        ck_assert_uint_eq(last_run.hash, hash);
    }
}
END_TEST

// The simulator fills new memory with the byte 254, to make a use of
// uninitialized memory visible. The case frees a block full of ones, allocates
// it again, and prints one of its bytes.
START_TEST(new_memory_has_a_pattern)
{
    expect("uninitialized", FINDING_PASSED);
    assert_said(last_run.output, "block[40]: 254");
}
END_TEST

int main(int argc, char **argv)
{
    // Each entry has a part, a name, the test, and its time limit in seconds (0
    // for the default).
    const struct unit_test tests[] = {
        {"races", "a race is reported with both accesses and their locks",
         a_race_names_both_accesses, 0},
        {"races", "a report names the callers behind a callback",
         a_report_passes_a_callback, 0},
        {"races", "a local variable that a new thread can reach is checked",
         a_threads_argument_is_shared, 0},
        {"races", "what a given function reads or writes counts",
         given_functions_access_memory, 0},
        {"races", "what a string or stream function touches counts, no more",
         string_functions_access_memory, 0},
        {"races", "a struct that is passed or returned by value is checked",
         copies_for_a_call_count, 0},
        {"races", "locks, atomics, volatile and semaphores order accesses",
         synchronized_accesses_do_not_race, 0},
        {"races", "updates of a volatile race, but a volatile flag does not",
         volatile_updates_race, 0},
        {"races", "reads, neighboring bytes and reused memory do not race",
         separate_memory_does_not_race, 0},
        {"races", "a lock cycle is a finding only if a rerun deadlocks",
         only_a_deadlock_proves_a_cycle, 0},
        {"races", "an invariant is checked whenever its lock is released",
         invariants_hold_when_the_lock_is_free, 0},
        {"races", "a seed gives the same run with and without the check",
         the_check_changes_no_run, 0},
        {"races", "a node's new memory has a pattern, not an old value",
         new_memory_has_a_pattern, 0},
    };
    return unit_main(argc, argv, "races", tests,
                     sizeof tests / sizeof tests[0]);
}
