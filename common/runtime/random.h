// random.h - seeded random numbers, and the keyed hash behind the dice.
//
// Each user has a generator of its own. No two threads share one, and what one
// generator returns does not depend on the others.
#ifndef COMMON_RUNTIME_RANDOM_H
#define COMMON_RUNTIME_RANDOM_H

#include <stddef.h>
#include <stdint.h>

struct random {
    uint64_t state; // splitmix64 (Steele, Lea, Flood: OOPSLA 2014)
};

void random_init(struct random *r, uint64_t seed);
uint64_t random_next(struct random *r);
uint64_t random_below(struct random *r, uint64_t n); // 0 .. n-1, n >= 1

// A fresh seed for this node: under a harness the k-th call of a node gives the
// same value in each run with the same LAB_SEED (an unsigned number, decimal or
// 0x); without LAB_SEED, as when it is started by hand, the seed comes from the
// system. A restarted node counts from 1 again. If LAB_SEED is not a number,
// the program ends with a message and status 2.
uint64_t random_seed(void);

// A number that must differ from those of this node's earlier runs, such as a
// client's id. As random_seed, except that a program that was started by hand
// (program_join) always takes it from the system.
uint64_t random_id(void);

// Keyed hashes: equal input gives equal output, on every machine and in every
// release.
uint64_t random_mix(uint64_t a, uint64_t b);
uint64_t random_hash(const void *data, size_t size);

#endif
