// faulty.h - servers (servers.h) whose messages and disks misbehave.
//
// Requests and replies are lost, late and repeated; links fail, also in one
// direction alone; writes to disks take a while; and servers crash at any time,
// even during a write. All faults are drawn from one seed.
#ifndef LAB3_RAFT_TESTS_FAULTY_H
#define LAB3_RAFT_TESTS_FAULTY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/runtime/random.h"

extern struct random chance; // the test draws from it too

void faulty_begin(unsigned count, uint64_t seed);
void faulty_end(void);

// Advances all servers by 1 ms. With `faults`, new faults may occur; otherwise
// all links work, and crashed servers restart.
void faulty_step(bool faults);

bool happens(unsigned per_mille);

// The share of restarts, per mille, that lose the disk. At any time, fewer than
// half of the servers have lost a disk and not yet rejoined.
extern unsigned disk_losses;

// Called when a server has restarted.
extern void (*on_restart)(unsigned server);

#endif
