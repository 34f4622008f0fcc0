// lab3.h - what the tests of lab 3's clusters share: which nodes may fail, how.
#ifndef LAB3_TESTS_LAB3_H
#define LAB3_TESTS_LAB3_H

#include "grading/cluster.h"

enum {
    SOON = 400, // ticks: for what must happen sooner or later
};

extern const struct cluster_lab lab3;

// For cluster_describe: the state of each replica.
void describe_replicas(struct cluster *c, FILE *out);

#endif
