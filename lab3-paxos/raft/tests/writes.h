// writes.h - disks whose writes take time, for the servers of servers.h.
//
// As in storage.c, a disk keeps the records of all writes since its last
// snapshot, and a restarting server loads them in their order.
#ifndef LAB3_RAFT_TESTS_WRITES_H
#define LAB3_RAFT_TESTS_WRITES_H

#include <stdint.h>

// Erases the records of server `i`. Call it for each server when a run ends.
void writes_clear(unsigned i);

// Puts the server's present state on its empty disk, as if it had been saved
// long ago. Calls no function that students write.
void writes_preset(unsigned i);

// Begins the next write, or completes the one in progress. Returns false if
// there is nothing to write. Unless `is_listed`, a write is recorded
// (scenario.h) only if it commits an entry.
bool writes_step(unsigned i, bool is_listed);

// Writes until this change is saved. Returns false if it never will be.
bool writes_flush(unsigned i, uint64_t change, bool is_listed);

// The server crashes. A write in progress is lost if `records` is 0. Otherwise
// the disk gets its vote and snapshot, and up to `records` - 1 of its entries.
void writes_crash(unsigned i, unsigned records);

// The crashed server loads its disk. It stays down if it refuses a record.
void writes_restart(unsigned i);

#endif
