// batch_test.c - starting from a snapshot does not change a seed's result.
//
// With VICTIMS set, this program is a test program of small clusters of lab 0.
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/runtime/alloc.h"
#include "common/runtime/process.h"
#include "common/runtime/sim/snapshot.h"
#include "common/runtime/thread.h"
#include "common/runtime/world.h"
#include "grading/cluster.h"
#include "grading/harness/check/unit.h"
#include "grading/harness/seeds/tests/tools.h"

enum { BAD_SEED = 4, HEAVY_YIELDS = 20000 };
enum { FAILS, STUB, SOCKET, MARKED, GROWS }; // positions in `clusters`

// --- Victims ----------------------------------------------------------------

static void passes(struct cluster *c)
{
    cluster_start(c, "s1", "server");
}

static void fails(struct cluster *c)
{
    passes(c);
    ck_assert_uint_ne(cluster_seed(c), BAD_SEED);
}

static void reaches_a_stub(struct cluster *c)
{
    passes(c);
    if (cluster_seed(c) == BAD_SEED)
        unit_unsolved("0 stub");
}

static void leaves_a_socket(struct cluster *c)
{
    passes(c);
    cluster_start(c, "s2", "server");
    cluster_delete_socket(c, "s1");
    cluster_kill(c, "s2");
    if (cluster_seed(c) == BAD_SEED) // leaves a stray socket in s1's directory
        ck_assert_int_eq(link("sock/s2/s", "sock/s1/s"), 0);
}

static void marks_snapshots(struct cluster *c)
{
    passes(c);
    cluster_mark(c, world_repeats() ? "from a snapshot" : "alone");
}

// Each seed's heap grows differently. The result is a mark, since a seed that
// failed would run again alone.
static void grows(struct cluster *c)
{
    enum { BLOCKS = 12 };
    char *blocks[BLOCKS];
    bool zero = true;
    passes(c);
    for (size_t i = 0; i < BLOCKS; i++) {
        size_t size = (size_t)100000 << (cluster_seed(c) * (i + 1) % 7);
        blocks[i] = xcalloc(1, size);
        zero = zero && memchr(blocks[i], 1, size) == NULL;
        memset(blocks[i], 1, size);
    }
    for (size_t i = 0; i < BLOCKS; i++)
        free(blocks[i]);
    cluster_mark(c, zero ? "zeroed" : "dirty");
}

static void is_heavy(struct cluster *c)
{
    passes(c);
    for (int i = 0; i < HEAVY_YIELDS; i++)
        thread_yield();
}

static void fails_by_remainder(struct cluster *c)
{
    ck_assert_uint_ne(cluster_seed(c) % 6, 0);
}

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

static int clusters_main(int argc, char **argv)
{
    static const struct cluster_role roles[] = {
        {.name = "server", .allows = ALLOW_KILL | ALLOW_SOCKET, .serves = true},
        {.name = NULL}};
    static const struct cluster_lab lab = {"lab0", "lab0", roles, ""};
    static const struct cluster_test clusters[] = {
        VICTIM("fails", fails),
        VICTIM("stub", reaches_a_stub),
        VICTIM("socket", leaves_a_socket),
        VICTIM("marked", marks_snapshots),
        VICTIM("grows", grows),
        VICTIM("weight 1", passes),
        VICTIM("weight 2", passes),
        VICTIM("weight 3", passes),
        VICTIM("weight 4", passes),
        VICTIM("weight 5", passes),
        VICTIM("weight 6", passes),
        VICTIM("weight 7", passes),
        VICTIM("weight 1000", is_heavy),
        VICTIM("remainder 1", fails_by_remainder),
        VICTIM("remainder 2", fails_by_remainder),
        VICTIM("remainder 3", fails_by_remainder),
    };
    return cluster_main(argc, argv, "victims", &lab, clusters,
                        sizeof clusters / sizeof *clusters);
}

// --- Tests ------------------------------------------------------------------

// Runs seeds 1 to 6 with and without snapshots, and compares the rows.
static void run_both_ways(const char *program, int test, char rows[TEXT_MAX])
{
    static char alone[TEXT_MAX];
    for (int apart = 0; apart <= 1; apart++) {
        char *command =
            xasprintf("VICTIMS=1 SIM_APART=%d SIM_RUN='%d 1 1 6' \"%s\" | "
                      "sed 's| /.*/sock/| sock/|'", // each run has its own path
                      apart, test, program);
        ck_assert_int_eq(shell(apart ? alone : rows, command), 0);
        free(command);
    }
    if (test != MARKED)
        ck_assert_msg(strcmp(rows, alone) == 0, "%.1500s\n%.1500s", rows,
                      alone);
}

static int count(const char *text, const char *what)
{
    int n = 0;
    for (; (text = strstr(text, what)) != NULL; text++)
        n++;
    return n;
}

static void expect_rows(int test, const char *what, int times)
{
    static char rows[TEXT_MAX];
    char *program = process_own_path();
    run_both_ways(program, test, rows);
    ck_assert_msg(count(rows, what) == times, "%.3000s", rows);
    free(program);
}

START_TEST(seeds_start_from_a_snapshot)
{
    thread_yield(); // the simulation's heap is in use from here on
    expect_rows(MARKED, "from a snapshot", sim_snapshot_is_possible() ? 6 : 0);
}
END_TEST

// A later seed could show a wrong answer, which costs more.
START_TEST(published_seeds_go_on_after_a_failure)
{
    static char rows[TEXT_MAX];
    char *program = process_own_path();
    char *command =
        xasprintf("VICTIMS=1 SIM_PUBLISHED='%d 6' \"%s\"", FAILS, program);
    ck_assert_int_eq(shell(rows, command), 0);
    ck_assert_int_eq(count(rows, "\"finding\": \"failed_check\""), 1);
    ck_assert_int_eq(count(rows, "\"finding\": \"passed\""), 5);
    free(command);
    free(program);
}
END_TEST

START_TEST(without_close_range_seeds_run_alone)
{
    setenv("NO_CLOSE_RANGE", "1", 1);
    expect_rows(MARKED, "alone", 6);
}
END_TEST

START_TEST(a_bad_seed_ends_as_it_does_alone)
{
    expect_rows(FAILS, "\"verdict\": \"fail\"", 1);
    expect_rows(STUB, "not implemented: 0 stub", 1);
    expect_rows(SOCKET, "s1 has left", 1);
}
END_TEST

START_TEST(no_seed_sees_an_earlier_heap)
{
    expect_rows(GROWS, "zeroed", 6);
}
END_TEST

START_TEST(each_lab_has_the_same_hashes)
{
    static const char *const programs[] = {
        "lab2-pbservice/search", "lab3-paxos/search", "lab3-paxos/raft_search",
        "lab4-shardkv/txn_search", "lab5-causal/search"};
    static char rows[TEXT_MAX];
    char *folder = variant_folder();
    for (size_t i = 0; i < sizeof programs / sizeof *programs; i++) {
        char *program =
            xasprintf("%s/tests/%s_cluster_test-sim", folder, programs[i]);
        run_both_ways(program, 0, rows);
        ck_assert_int_eq(count(rows, "\"verdict\": \"pass\""), 6);
        free(program);
    }
    free(folder);
}
END_TEST

static uint64_t count_calls(const char *options)
{
    static char text[TEXT_MAX];
    ck_assert_int_eq(sim(text, "SEED=1 T=weight", options), 0);
    assert_said(text, "\n400 seeds, 0 failed\n");
    const char *end = strstr(text, " calls of the runtime");
    ck_assert_ptr_nonnull(end);
    while (end[-1] != ' ' && end[-1] != '\n')
        end--;
    return strtoull(end, NULL, 10);
}

START_TEST(a_hunt_gives_a_heavy_test_fewer_seeds)
{
    uint64_t hunted = count_calls("-n 400 --hunt");
    ck_assert_uint_lt(2 * hunted, count_calls("-n 400"));
    ck_assert_uint_eq(hunted, count_calls("-n 400 --hunt -j 1"));
}
END_TEST

START_TEST(each_test_gets_each_remainder)
{
    static char text[TEXT_MAX];
    ck_assert_int_eq(sim(text, "SEED=1 T=remainder", "-n 18"), 1);
    for (int i = 1; i <= 3; i++) {
        char *name = xasprintf("remainder %d", i);
        assert_said(text, name);
        free(name);
    }
    assert_said(text, "\n18 seeds, 3 failed\n");
    assert_said(text, "the first failure is seed 12, run 4\n");
}
END_TEST

int main(int argc, char **argv)
{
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
        {"seeds", "each lab has the same hashes with and without snapshots",
         each_lab_has_the_same_hashes, 120},
        {"sim", "a hunt gives a heavy test fewer seeds",
         a_hunt_gives_a_heavy_test_fewer_seeds, 120},
        {"sim", "the seeds of each test cover all small remainders",
         each_test_gets_each_remainder, 60},
    };
    if (getenv("VICTIMS") != NULL)
        return clusters_main(argc, argv);
    return unit_main(argc, argv, "batch", tests, sizeof tests / sizeof *tests);
}
