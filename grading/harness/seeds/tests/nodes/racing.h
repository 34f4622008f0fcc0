// racing.h - what the files of the racing node share: see racing.c.
#ifndef GRADING_SEEDS_TESTS_NODES_RACING_H
#define GRADING_SEEDS_TESTS_NODES_RACING_H

#include "common/runtime/mutex.h"

// A case: two functions, each of which runs in its own thread.
struct racing_pair {
    const char *name; // NULL ends a table
    void (*first)(void *unused);
    void (*second)(void *unused);
};

extern const struct racing_pair library_pairs[]; // racing_library.c
extern const struct racing_pair value_pairs[];   // racing_values.c

extern struct mutex lock_a; // initialized before a case runs

#endif
