// etcds.h - runs a three-server etcd cluster for benchmarks, and calls it.
#ifndef GRADING_BENCH_ETCDS_H
#define GRADING_BENCH_ETCDS_H

#include <stddef.h>
#include <stdint.h>

#include "grading/staff/bench/grpc.h"
#include "grading/staff/bench/swaps.h"

enum {
    ETCDS = 3,
};

struct etcds {
    char *disks;
    struct process *members[ETCDS];
    uint16_t ports[ETCDS]; // for clients
    int leader;
};

// Whether the package etcd-server is installed.
bool etcds_are_installed(void);

// Keeps the data in a new directory below `disks`. Returns once there is a
// leader.
void etcds_start(struct etcds *e, const char *disks);
void etcds_stop(struct etcds *e);

// etcds_connect connects to the leader; close the connection with grpc_close.
// All three functions exit the program on failure.
struct grpc *etcds_connect(const struct etcds *e);
void etcds_put(struct grpc *g, const char *key, const unsigned char *value);
void etcds_swap(struct grpc *g, const struct swap *swap);

#endif
