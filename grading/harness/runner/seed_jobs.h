// seed_jobs.h - runs simulated tests under many seeds, for `make sim` and
// `make hunt`.
//
// A seed determines a whole simulated run, with its faults and its schedule.
// `make sim N=1000` runs 1000 seeds in all, counting up from run->seed, and
// deals them out to the selected tests. A *hunt* does the same, but stops at
// the first failure. To save time, one process runs a whole *batch* of seeds of
// one test. tally.h adds up the results.
#ifndef GRADING_RUNNER_SEED_JOBS_H
#define GRADING_RUNNER_SEED_JOBS_H

#include <stddef.h>
#include <stdint.h>

struct run;
struct test;

// The options of the command `sim`, and how far its seeds have been assigned.
struct seed_jobs {
    // main.c sets these from the command line.
    uint64_t seeds;      // how many to run in all; 0 if this is not `sim`
    const char *kept;    // the directory for failures; NULL saves none
    bool twice;          // run each seed twice, and compare the runs
    bool hunt;           // stop at the first failure
    bool whole;          // save a failure as it is, without shrinking it
    unsigned long times; // replay each failure this often

    // The rest belongs to seed_jobs.c. The work goes in *rounds*, and each
    // *turn* of a round runs one batch. With three turns, a stride of 11 and a
    // batch_max of 4, the first round has these offsets from run->seed:
    //
    //     turn 0: 0 11 22 33    turn 1: 1 12 23 34    turn 2: 2 13 24 35
    //
    // The next round starts at 44. The offsets in the gaps are not run.
    struct test **turns; // each turn's test, which may repeat; owned
    size_t turn_count;
    size_t next_turn;
    size_t stride;        // between the seeds of a batch; at least turn_count
    uint64_t round_start; // the round's first seed, as an offset from run->seed
    uint64_t batch_max;   // the most seeds in a batch of this round
    uint64_t assigned;    // seeds so far, in all rounds
    bool knows_costs;     // a hunt has measured the work of each test's seed
};

// Runs the seeds that run->sim asks for, and adds their results to run->tally.
// Returns early after Ctrl-C.
void seed_jobs_run(struct run *run);

#endif
