// faulty.h - for helpers that an instructor has copied from versions 7.0 to
// 10.0, which draw their own random numbers. New tests use safety_moves.h.
#ifndef LAB3_RAFT_TESTS_FAULTY_H
#define LAB3_RAFT_TESTS_FAULTY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/runtime/random.h"

extern struct random chance; // the test draws from it too

void faulty_begin(unsigned count, uint64_t seed);
void faulty_end(void);

// Advances the servers of network.h by 1 ms. With `faults`, servers may crash,
// and one may be cut off.
void faulty_step(bool faults);

bool happens(unsigned per_mille);

// The share of restarts, per mille, that lose the disk. At any time, fewer than
// half of the servers have lost a disk and not yet rejoined.
extern unsigned disk_losses;

// Called when a server has restarted.
extern void (*on_restart)(unsigned server);

#endif
