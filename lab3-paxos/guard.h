// guard.h - keeps a server that has lost its state out of its group.
//
// A restarted Paxos server has forgotten its promises. Suppose that s1 and s2
// accept a write, and that s1 restarts: then s1 and s3 are a quorum that knows
// nothing of the write. No message can prevent this, since s3 may never have
// heard of s1. So each server records its start in the cluster's directory
// before it serves, and holds a lock there until its process ends.
//
//  - A server that has lost its state is refused while its group lives: while
//    one of its servers runs, even paused, or other groups rely on its data.
//  - A server is refused if its options differ from those of a running peer.
//  - When no server runs, all records are deleted: the cluster starts afresh.
// STAFF BEGIN raft
//    A server that brings a disk with data continues the old cluster instead.
//  - A new disk is labeled with its group, and refused in any other group.
// STAFF END
//
// This guards against an operator's mistakes. Under the test harness, which
// enforces the fault model itself, it is off (see node_shared_path). Given
// code; a student need not read it.
#ifndef LAB3_GUARD_H
#define LAB3_GUARD_H

#include <stdbool.h>

struct engine_spec;
struct guard;
struct node;
struct program;

struct guard_spec {
    const char *group;   // the command that names it: "shardkvd --gid 1"
    const char *options; // others that its servers must share; may be NULL
    const struct engine_spec *log;
    // Called if the whole group has stopped, but other servers run. Might they
    // rely on the group's data? NULL: they never do.
    bool (*is_relied_on)(struct node *n, const void *arg);
    const void *arg;
};

// Call this before the server at `n` starts; all arguments are borrowed for the
// call. Returns 0 and *out, or an exit status after a message that says why
// the server must not start.
int guard_enter(const struct program *p, struct node *n,
                const struct guard_spec *spec, struct guard **out);

// Call this after the server has stopped. NULL is fine.
void guard_leave(struct guard *g);

#endif
