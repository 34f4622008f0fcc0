// seed_targets.h - checks that the seeds of `make sim` exercise each test.
//
// A simulated test can pass without testing anything. For example, a test of
// retries is worthless if no seed ever loses a reply. So after all seeds have
// run, `make sim` checks three things for each test:
//
//   - Some seed has reached each *target*: a situation that the test lists,
//     such as "lose-reply KeyValue.Put".
//   - Some seed has checked each *demand*: a guarantee that a run can check
//     only if its random faults allow it, such as "the rate recovers".
//   - Not too many seeds were stuck in a state that allows no progress, as when
//     all replicas have crashed.
//
// tally.c passes in each seed's result, and asks for the verdict at the end.
#ifndef GRADING_RUNNER_SEED_TARGETS_H
#define GRADING_RUNNER_SEED_TARGETS_H

#include <stddef.h>

struct run;
struct test;

// How many seeds of one test have checked each demand. It starts zeroed.
struct demand_counts {
    struct demand_count {
        char *name; // owned
        int seeds;
    } * items; // owned
    size_t count;
};

void demand_counts_release(struct demand_counts *counts);

// Records what one seed of the test has reached. `row` is the seed's line of
// JSON (seeds/seeds.h).
void seed_targets_add(struct test *test, const char *row);

// Makes the three checks, prints what the tests have missed, and returns
// whether all is well. A test that has run only a few seeds may have been
// unlucky, and so fails none of the checks.
bool seed_targets_check(const struct run *run);

// Returns how many different situations the tests have reached together,
// whether they are targets or not.
size_t seed_targets_count(const struct run *run);

#endif
