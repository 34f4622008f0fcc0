// lab4.h - what the tests of lab 4's clusters share: which nodes may fail, and
// how.
#ifndef LAB4_TESTS_LAB4_H
#define LAB4_TESTS_LAB4_H

#include "grading/cluster.h"

enum {
    SOON = 400, // ticks: for what must happen in the end
};

extern const struct cluster_lab lab4;

// For cluster_describe: the state of the masters; of those and of the groups'
// servers.
void describe_masters(struct cluster *c, FILE *out);
void describe_groups(struct cluster *c, FILE *out);

// There must be so many of `what` ("Queries of k1"): at least, and at most.
void expect_range(struct cluster *c, const char *what, uint64_t least,
                  uint64_t most, uint64_t got);
#ifndef CLUSTER_NO_PLACES
#define expect_range(...) CLUSTER_AT(expect_range(__VA_ARGS__))
#endif

#endif
