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
    EARLY_SCHEDULES = 2000, // of each part before R4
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

static void run_schedules(enum scope scope, unsigned count)
{
    for (unsigned number = 1; number <= count; number++)
        schedule_run(scope, number);
    expect_gt(had.leaders, count,
              "the number of elected leaders in %u schedules", count);
    if (scope >= SCOPE_LOGS)
        expect_gt(had.reads, count,
                  "the number of confirmed reads in %u schedules", count);
}

static void no_schedule_elects_a_wrong_leader(void *arg)
{
    run_schedules(SCOPE_ELECTIONS, EARLY_SCHEDULES);
}

static void no_schedule_commits_two_logs(void *arg)
{
    run_schedules(SCOPE_LOGS, EARLY_SCHEDULES);
}

static void no_crash_loses_a_vote_or_an_entry(void *arg)
{
    run_schedules(SCOPE_CRASHES, EARLY_SCHEDULES);
}

static void no_schedule_loses_a_committed_entry(void *arg)
{
    run_schedules(SCOPE_SNAPSHOTS, SCHEDULES);
}

// --- The registry ----------------------------------------------------------

static const struct graded_test tests[] = {
    CORE_TEST("R1", "1.3", 1, "no schedule elects a wrong leader",
              no_schedule_elects_a_wrong_leader,
              "However long a message waits, a term has at most one leader, "
              "which has all committed entries.",
              .limit_s = 60, .load = true),
    CORE_TEST("R2", "2.4", 1, "no schedule commits two different logs",
              no_schedule_commits_two_logs,
              "The five properties of Figure 3 hold however long a message "
              "waits, and whenever a server times out.",
              .limit_s = 60, .load = true),
    CORE_TEST("R3", "3.1", 1, "no crash loses a vote or an entry",
              no_crash_loses_a_vote_or_an_entry,
              "The five properties of Figure 3 hold whenever a server crashes.",
              .limit_s = 60, .load = true),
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
