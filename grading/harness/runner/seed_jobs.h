// seed_jobs.h - assigns seeds to simulated tests and collects the results.
//
// Each seed's result is a row: one line of JSON
// (grading/harness/seeds/seeds.h).
#ifndef GRADING_RUNNER_SEED_JOBS_H
#define GRADING_RUNNER_SEED_JOBS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/runtime/sim/plan.h"

struct run;
struct test;

// Which seeds to run, and how. main.c fills in the options.
struct deal {
    uint64_t seeds;   // 0: run the tests the usual way
    const char *kept; // directory for failures; NULL: do not save them
    bool twice;
    bool hunt;
    bool whole;
    unsigned long times;

    struct test **round; // owned; the tests in the order that they get seeds
    size_t round_size;
    size_t stride;   // between the seeds of a unit; at least round_size
    size_t next;     // position in the current round
    uint64_t begin;  // the number of the round's first seed, from 0
    uint64_t most;   // seeds per unit in this round
    uint64_t dealt;  // seeds assigned so far
    bool is_weighed; // each test's seed_cost is known
};

struct tally {
    uint64_t seeds;
    uint64_t failed;
    uint64_t first; // the first failing seed, if failed > 0
    struct test *first_test;
    char *first_row;  // owned
    uint64_t replays; // of failures
    uint64_t same;    // replays that gave the same failure
    uint64_t calls;
    uint64_t messages;
    uint64_t virtual_ms;
    uint64_t counts[PLAN_KINDS];
    int64_t begun_ms;
    int64_t counted_ms; // when `seeds` last grew
    bool has_estimated;
    bool has_named_first; // with the command that repeats it
};

// Runs all seeds of run->deal and adds their results to run->tally.
void deal_run(struct run *run);

// Adds the result of one seed of a test.
void tally_add(struct run *run, struct test *test, uint64_t seed,
               const char *row);
// Replaces the row of a hunt's first failure with that of its saved rerun.
void tally_add_again(struct run *run, const char *row);

// Writes the line of progress, with the time that is left.
void tally_status(const struct run *run, char *text, size_t size);
// Prints, once, how long all seeds will take, if that is known and minutes.
void tally_estimate(struct run *run);

// Before a hunt shrinks its failure: prints the seed, and how to repeat it.
void tally_print_shrinking(struct run *run);
// After Ctrl-C: prints the same of the first failure, unless that is done.
void tally_print_interrupted(struct run *run);

// Prints the summary. Returns the exit status.
int tally_print(struct run *run);
void tally_append(const struct run *run, const char *path); // as JSON

#endif
