// demand_counts.h - in how many seeds a test has checked each of its demands.
#ifndef GRADING_RUNNER_DEMAND_COUNTS_H
#define GRADING_RUNNER_DEMAND_COUNTS_H

#include <stdbool.h>
#include <stddef.h>

// Zero is the empty list.
struct demand_counts {
    struct demand_count {
        char *name; // owned
        int seeds;
    } * at; // owned
    size_t count;
};

// Counts the marks of one seed (check/demands.h), which semicolons separate.
void demand_counts_add(struct demand_counts *d, const char *marks);

// Prints the counts of a test that has run so many seeds. False if these were
// many, and none of them has checked some demand.
bool demand_counts_print(const struct demand_counts *d, const char *suite,
                         const char *test, int seeds);

void demand_counts_release(struct demand_counts *d);

#endif
