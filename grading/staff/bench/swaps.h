// swaps.h - benchmark transactions that compare and replace two keys.
#ifndef GRADING_BENCH_SWAPS_H
#define GRADING_BENCH_SWAPS_H

#include "grading/staff/bench/groups.h"

// All values have BENCH_BLOB bytes.
struct swap {
    const char *keys[2];           // in bytewise order
    const unsigned char *expected; // for both keys; NULL: any value
    const unsigned char *value;
};

struct swapper {
    struct node *node;
    const char *server;
    uint64_t client; // its session
    uint64_t sequence;
};

// Returns a new client of group a's leader. The group runs on Raft and has all
// shards. Thread-safe.
struct swapper swapper_of(struct groups *g);

// Exits the program unless the transaction commits.
void swapper_swap(struct swapper *s, const struct swap *swap);

#endif
