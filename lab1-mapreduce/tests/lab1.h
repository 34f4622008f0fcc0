// lab1.h - what the tests of lab 1's clusters share: nodes, and how they may
// fail.
#ifndef LAB1_TESTS_LAB1_H
#define LAB1_TESTS_LAB1_H

#include "grading/cluster.h"
#include "lab1-mapreduce/api.pb-c.h"

enum {
    SOON = 400, // ticks: for what must happen in the end
};

extern const struct cluster_lab lab1;

// Returns `ticks`, or as many as fit into `limit_ms`, which may be none. A tick
// grows on a slow machine and under valgrind, but the nodes' timeouts do not.
// So a fault that the nodes must outlast needs a limit in real time.
int ticks_within(int ticks, int limit_ms);

// Asks the master. The field `failure` is left empty.
Mr__StatusReply lab1_status(struct cluster *c);

// For cluster_describe: how far the master has got with its job.
void lab1_describe_master(struct cluster *c, FILE *out);

#endif
