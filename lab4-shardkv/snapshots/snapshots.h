// snapshots.h - saves and loads masters and groups that run on a Raft log.
//
// A snapshot is a packed message of snapshots.proto. Loading validates it
// first: a state that no sequence of operations could produce is refused as a
// whole, and nothing changes.
#ifndef LAB4_SNAPSHOTS_H
#define LAB4_SNAPSHOTS_H

#include "lab3-paxos/engine.h"

struct master;
struct shards;

// Each returns the engine_spec.snapshots for its state (borrowed).
struct snapshots master_snapshots(struct master *m);
struct snapshots group_snapshots(struct shards *s);

#endif
