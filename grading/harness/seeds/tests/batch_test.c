// batch_test.c - a seed has the same result in a batch as it has alone.
//
// A *batch* (../batch.h) runs many seeds in one process, each from the same
// *snapshot*, a copy of the process's memory. SIM_APART=1 gives each seed its
// own process instead. Either way, each seed is reported in a *row* of JSON.
//
// The first half of this file defines the *victims*, sample tests on small
// clusters of lab 0. With VICTIMS set in the environment, this program runs
// them instead of its own tests. So a test in the second half can start the
// program again, once with batches and once without, and compare the rows:
//
//     expect_same_rows(own_program(), FAILS, "\"verdict\": \"fail\"", 1);
//
// This runs the victim FAILS with seeds 1 to 6, of which exactly one must fail.
// Two further tests are about how bin/sim divides seeds among tests.
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/sim/snapshot.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/cluster.h"
#include "grading/harness/check/expect.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/marks.h"
#include "grading/harness/seeds/tests/tools.h"

enum { SEEDS = 6, BAD_SEED = 4 };            // some victims fail with BAD_SEED
enum { FAILS, STUB, SOCKET, MARKED, GROWS }; // indexes in `clusters` below

// --- Victims ----------------------------------------------------------------

static void starts_a_server(struct cluster *c)
{
    cluster_start(c, "s1", "server");
}

static void fails_with_bad_seed(struct cluster *c)
{
    starts_a_server(c);
    ck_assert_uint_ne(cluster_seed(c), BAD_SEED);
}

// With BAD_SEED, it acts as if it had called an unimplemented function.
static void reaches_a_stub(struct cluster *c)
{
    starts_a_server(c);
    if (cluster_seed(c) == BAD_SEED)
        unit_unsolved("0 stub");
}

// With BAD_SEED, this victim fails only after its function has returned, when
// the harness checks that no node has left a stray socket. The socket file of
// the killed s2 serves as one.
static void leaves_a_socket(struct cluster *c)
{
    starts_a_server(c);
    cluster_start(c, "s2", "server");
    cluster_delete_socket(c, "s1");
    cluster_kill(c, "s2");
    if (cluster_seed(c) == BAD_SEED) // leaves a stray socket in s1's directory
        ck_assert_int_eq(link("sock/s2/s", "sock/s1/s"), 0);
}

// A mark is a label that appears in the seed's row. world_repeats says whether
// the run began at a snapshot.
static void marks_snapshots(struct cluster *c)
{
    starts_a_server(c);
    cluster_mark(c, world_repeats() ? "from a snapshot" : "alone");
}

// Each seed allocates blocks of different sizes, checks that they are zeroed,
// and dirties them. The result is a mark and not a failure, because a failing
// seed would run again alone, and pass there.
static void grows_its_heap(struct cluster *c)
{
    enum { BLOCKS = 12 };
    char *blocks[BLOCKS];
    bool is_zeroed = true;
    starts_a_server(c);
    for (size_t i = 0; i < BLOCKS; i++) {
        // From 100 KB to 6.4 MB, in an order that depends on the seed.
        size_t size = (size_t)100000 << (cluster_seed(c) * (i + 1) % 7);
        blocks[i] = xcalloc(1, size);
        is_zeroed = is_zeroed && memchr(blocks[i], 1, size) == NULL;
        memset(blocks[i], 1, size);
    }
    for (size_t i = 0; i < BLOCKS; i++)
        free(blocks[i]);
    cluster_mark(c, is_zeroed ? "zeroed" : "dirty");
}

// Makes far more calls of the runtime than the other victims.
static void is_heavy(struct cluster *c)
{
    starts_a_server(c);
    for (int i = 0; i < 20000; i++)
        thread_yield();
}

// Fails for every sixth seed.
static void fails_by_remainder(struct cluster *c)
{
    ck_assert_uint_ne(cluster_seed(c) % 6, 0);
}

// The arguments of CLUSTER_TEST are the part, the limit in seconds, the nodes,
// the section, the points, the kind, the name, the function, and the claim.
#define VICTIM(name, run)                                                      \
    CLUSTER_TEST("0", 30, "s1 s2", "1", 0, GRADED_SAFETY, name, run, "")

// Replaces the C library's, so that NO_CLOSE_RANGE imitates Linux before 5.9.
int close_range(unsigned first, unsigned last, int flags)
{
    if (getenv("NO_CLOSE_RANGE") == NULL)
        return (int)syscall(SYS_close_range, first, last, flags);
    errno = ENOSYS;
    return -1;
}

static int cluster_victims_main(int argc, char **argv)
{
    static const struct cluster_role roles[] = {
        {.name = "server", .allows = ALLOW_KILL | ALLOW_SOCKET, .serves = true},
        {.name = NULL}};
    static const struct cluster_lab lab = {"lab0", "lab0", roles, ""};
    static const struct cluster_test clusters[] = {
        VICTIM("fails", fails_with_bad_seed),
        VICTIM("stub", reaches_a_stub),
        VICTIM("socket", leaves_a_socket),
        VICTIM("marked", marks_snapshots),
        VICTIM("grows", grows_its_heap),
        VICTIM("weight 1", starts_a_server),
        VICTIM("weight 2", starts_a_server),
        VICTIM("weight 3", starts_a_server),
        VICTIM("weight 4", starts_a_server),
        VICTIM("weight 5", starts_a_server),
        VICTIM("weight 6", starts_a_server),
        VICTIM("weight 7", starts_a_server),
        VICTIM("weight 1000", is_heavy),
        VICTIM("remainder 1", fails_by_remainder),
        VICTIM("remainder 2", fails_by_remainder),
        VICTIM("remainder 3", fails_by_remainder),
    };
    return cluster_main(argc, argv, "victims", &lab, clusters,
                        sizeof clusters / sizeof *clusters);
}

// --- Tests ------------------------------------------------------------------

static char output[TEXT_MAX]; // of the last command

// Runs the program's test with the index `test` under seeds 1 to SEEDS, in a
// batch or `apart`, and puts their rows into `rows`. SIM_RUN is "INDEX FIRST
// STEP COUNT". sed removes the runs' directories from paths, since these always
// differ.
static void run_seeds(const char *program, int test, bool apart,
                      char rows[TEXT_MAX])
{
    int status = shellf(rows,
                        "VICTIMS=1 SIM_APART=%d SIM_RUN='%d 1 1 %d' \"%s\" | "
                        "sed 's| /.*/sock/| sock/|'",
                        apart, test, SEEDS, program);
    ck_assert_int_eq(status, 0);
}

// Checks that `part` occurs exactly so many times in `text`.
static void assert_count(const char *text, const char *part, int times)
{
    int count = 0;
    for (const char *at = text; (at = strstr(at, part)) != NULL; at++)
        count++;
    ck_assert_msg(count == times, "'%s' is %d times in:\n%.3000s", part, count,
                  text);
}

// Checks that a batch and single runs give the same rows, in which `part`
// occurs so many times.
static void expect_same_rows(const char *program, int test, const char *part,
                             int times)
{
    static char batched[TEXT_MAX], alone[TEXT_MAX];
    run_seeds(program, test, false, batched);
    run_seeds(program, test, true, alone);
    ck_assert_msg(strcmp(batched, alone) == 0, "%.1500s\n%.1500s", batched,
                  alone);
    assert_count(batched, part, times);
}

// Without this test, the others would also pass if batches were never used.
START_TEST(seeds_start_from_a_snapshot)
{
    // This call starts the simulator. sim_snapshot_is_possible requires that
    // the simulator's heap is in use.
    thread_yield();
    run_seeds(own_program(), MARKED, false, output);
    assert_count(output, "from a snapshot",
                 sim_snapshot_is_possible() ? SEEDS : 0);
}
END_TEST

// Published seeds are the fixed ones that grading runs, and SIM_PUBLISHED is
// "INDEX LAST_SEED". The seeds after BAD_SEED must run too, because one of them
// could show a wrong answer, which costs more points than a failed check.
START_TEST(published_seeds_go_on_after_a_failure)
{
    int status = shellf(output, "VICTIMS=1 SIM_PUBLISHED='%d %d' \"%s\"", FAILS,
                        SEEDS, own_program());
    ck_assert_int_eq(status, 0);
    assert_count(output, "\"finding\": \"failed_check\"", 1);
    assert_count(output, "\"finding\": \"passed\"", SEEDS - 1);
}
END_TEST

// Restoring a snapshot closes the last run's files with close_range. Without
// that call, no seed may start from a snapshot.
START_TEST(without_close_range_seeds_run_alone)
{
    setenv("NO_CLOSE_RANGE", "1", 1);
    expect_same_rows(own_program(), MARKED, "alone", SEEDS);
}
END_TEST

START_TEST(a_bad_seed_ends_as_it_does_alone)
{
    expect_same_rows(own_program(), FAILS, "\"verdict\": \"fail\"", 1);
    expect_same_rows(own_program(), STUB, "not implemented: 0 stub", 1);
    expect_same_rows(own_program(), SOCKET, "s1 has left", 1);
}
END_TEST

START_TEST(no_seed_sees_an_earlier_heap)
{
    expect_same_rows(own_program(), GROWS, "zeroed", SEEDS);
}
END_TEST

// This runs the first test of five real programs. A row has the hash of all of
// its run's calls and messages, so equal rows mean identical runs.
START_TEST(each_lab_has_the_same_hashes)
{
    static const char *const programs[] = {
        "lab2-pbservice/search", "lab3-paxos/search", "lab3-paxos/raft_search",
        "lab4-shardkv/txn_search", "lab5-causal/search"};
    for (size_t i = 0; i < sizeof programs / sizeof *programs; i++) {
        const char *program = unit_text("%s/tests/%s_cluster_test-sim",
                                        build_folder(), programs[i]);
        expect_same_rows(program, 0, "\"verdict\": \"pass\"", SEEDS);
    }
}
END_TEST

// Runs bin/sim on the victims named "weight" (T selects tests by name), and
// returns the number before "calls of the runtime" in its summary.
static uint64_t count_calls(const char *options)
{
    ck_assert_int_eq(sim(output, "SEED=1 T=weight", options), 0);
    assert_said(output, "\n400 seeds, 0 failed\n");
    const char *number = strstr(output, " calls of the runtime");
    ck_assert_ptr_nonnull(number);
    while (number[-1] != ' ' && number[-1] != '\n')
        number--;
    return strtoull(number, NULL, 10);
}

// A hunt looks for a first failure as quickly as possible, so it should spend
// its 400 seeds on the seven cheap victims, and need less than half the calls.
// How it divides the seeds must not depend on the number of processes (-j).
START_TEST(a_hunt_gives_a_heavy_test_fewer_seeds)
{
    uint64_t hunted = count_calls("-n 400 --hunt");
    ck_assert_uint_lt(2 * hunted, count_calls("-n 400"));
    ck_assert_uint_eq(hunted, count_calls("-n 400 --hunt -j 1"));
}
END_TEST

// Tests choose their cases by remainders of the seed, so each test must get all
// remainders. If these three simply took turns, only one would get multiples of
// 6. Instead their seeds are 11 apart (runner/seed_jobs.c): 1, 12, 23, ... for
// the first, and 2, 13, 24, ... for the second. So each fails once in six
// seeds, and seed 12 is the fourth run, after 1, 2 and 3.
START_TEST(each_test_gets_each_remainder)
{
    ck_assert_int_eq(sim(output, "SEED=1 T=remainder", "-n 18"), 1);
    for (int i = 1; i <= 3; i++)
        assert_said(output, unit_text("remainder %d", i));
    assert_said(output, "\n18 seeds, 3 failed\n");
    assert_said(output, "the first failure is seed 12, run 4\n");
}
END_TEST

// Only the first mark_count entries of record.marks are the run's marks. Text
// that is left in a later entry must not count as a mark that it has reached.
START_TEST(an_old_mark_is_ignored)
{
    static struct sim_record record; // too large for the stack
    strcpy(record.marks[record.mark_count++], "reached");
    strcpy(record.marks[record.mark_count], "stale");
    char marks[MARKS_BYTES] = "";
    marks_of_run(marks, &record);
    ck_assert_str_eq(marks, ";reached;");
}
END_TEST

int main(int argc, char **argv)
{
    // Each entry has a part, a name, the test, and its time limit in seconds (0
    // for the default).
    const struct unit_test tests[] = {
        {"seeds", "seeds start from a snapshot", seeds_start_from_a_snapshot,
         30},
        {"seeds", "published seeds go on after a failure",
         published_seeds_go_on_after_a_failure, 30},
        {"seeds", "where a run's files cannot be closed, seeds run alone",
         without_close_range_seeds_run_alone, 30},
        {"seeds", "a seed fails the same way in a batch and alone",
         a_bad_seed_ends_as_it_does_alone, 60},
        {"seeds", "a seed does not see the memory of an earlier one",
         no_seed_sees_an_earlier_heap, 30},
        {"seeds", "a run ignores old marks", an_old_mark_is_ignored, 0},
        {"seeds", "each lab has the same hashes with and without snapshots",
         each_lab_has_the_same_hashes, 120},
        {"sim", "a hunt gives a heavy test fewer seeds",
         a_hunt_gives_a_heavy_test_fewer_seeds, 120},
        {"sim", "the seeds of each test cover all small remainders",
         each_test_gets_each_remainder, 60},
    };
    if (getenv("VICTIMS") != NULL)
        return cluster_victims_main(argc, argv);
    return unit_main(argc, argv, "batch", tests, sizeof tests / sizeof *tests);
}
