// seed_jobs.h - assigns seeds to simulated tests and collects the results.
//
// How a seed has ended is a row, a line of JSON
// (grading/harness/seeds/seeds.h).
#ifndef GRADING_RUNNER_SEED_JOBS_H
#define GRADING_RUNNER_SEED_JOBS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/runtime/sim/plan.h"

struct run;
struct test;

// Which seeds are dealt, as main.c says.
struct deal {
    uint64_t seeds;   // 0: none, tests run as usual
    const char *kept; // NULL: nothing is
    bool twice;
    bool hunt;
    bool whole;
    unsigned long times;

    struct test **round; // owned: in the order in which they get seeds
    size_t round_size;
    size_t next;     // place in the current round
    uint64_t begin;  // the number of the round's first seed, from 0
    uint64_t most;   // seeds of a unit in this round
    uint64_t dealt;  // seeds so far
    bool is_weighed; // each test's seed_cost is known
};

struct tally {
    uint64_t seeds;
    uint64_t failed;
    uint64_t first; // seed that failed; valid if one has
    struct test *first_test;
    char *first_row;  // owned
    uint64_t replays; // of failures
    uint64_t same;    // of these
    uint64_t calls;
    uint64_t messages;
    uint64_t virtual_ms;
    uint64_t counts[PLAN_KINDS];
    int64_t begun_ms;
};

// Runs all seeds of run->deal, and tells run->tally of each.
void deal_run(struct run *run);

// A seed of a test has ended so.
void tally_add(struct run *run, struct test *test, uint64_t seed,
               const char *row);
// The first failure of a hunt, which ran once more, and was kept this time.
void tally_add_again(struct run *run, const char *row);

// The summary. Returns the exit status.
int tally_print(struct run *run);
void tally_append(const struct run *run, const char *path); // as JSON

#endif
