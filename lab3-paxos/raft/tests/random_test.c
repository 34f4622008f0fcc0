// The five properties of the paper's Figure 3 under random faults.
#include "common/runtime/random.h"
#include "lab3-paxos/raft/tests/figure3.h"
#include "lab3-paxos/raft/tests/points.h"
#include "lab3-paxos/raft/tests/schedule.h"
#include "lab3-paxos/raft/tests/servers.h"

enum {
    RUNS = 12,
    LEADERS = 5 * RUNS, // the minimum over all runs
    READS = 20 * RUNS,
    SCHEDULES = 4000,
};

static void the_five_properties_hold(void *arg)
{
    uint64_t seed = random_seed();
    for (unsigned i = 0; i < RUNS; i++)
        figure3_run(seed + i);
    expect_gt(had.leaders, LEADERS,
              "the number of elected leaders in %d random runs", RUNS);
    expect_gt(had.conflicts, RUNS,
              "the number of entries that conflict with earlier ones in %d "
              "random runs",
              RUNS);
    expect_gt(had.installed, RUNS,
              "the number of installed snapshots in %d random runs", RUNS);
    expect_gt(had.reads, READS,
              "the number of confirmed reads in %d random runs", RUNS);
}

static void no_schedule_loses_a_committed_entry(void *arg)
{
    for (unsigned number = 1; number <= SCHEDULES; number++)
        schedule_run(number);
    expect_gt(had.leaders, SCHEDULES,
              "the number of elected leaders in %d schedules", SCHEDULES);
    expect_gt(had.reads, SCHEDULES,
              "the number of confirmed reads in %d schedules", SCHEDULES);
}

// --- The registry ----------------------------------------------------------

static const struct graded_test tests[] = {
    {.part = "R4",
     .name = "the five properties of figure 3 hold",
     .claim = "No schedule of faults breaks one of the paper's five "
              "properties.",
     .section = "4.4",
     WEIGHT(1),
     .kind = GRADED_SAFETY,
     .evidence = GRADED_SAME_PROCESS,
     .limit_s = 30,
     .run = the_five_properties_hold},
    CORE_TEST("R4", "4.4", 1, "no schedule loses a committed entry",
              no_schedule_loses_a_committed_entry,
              "The five properties hold however long a message waits, and "
              "whenever a server times out or crashes.",
              .limit_s = 60),
};

int main(int argc, char **argv)
{
    return graded_main(argc, argv, "raft random", tests,
                       sizeof tests / sizeof tests[0]);
}
