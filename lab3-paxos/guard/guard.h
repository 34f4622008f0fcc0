// guard.h - keeps a server that has lost its state out of its group.
//
// A restarted Paxos server has forgotten its promises. Suppose that s1 and s2
// accept a write, and that s1 restarts: then s1 and s3 are a quorum that knows
// nothing of the write. No message can prevent this, since s3 may never have
// heard of s1. So each server records its start in the cluster's directory
// before it serves, and holds a lock there until its process ends.
//
// A group *lives* while one of its servers runs, even paused.
// STAFF BEGIN raft
// It also lives while one of its recorded disks has a log.
// STAFF END
// It *may have data* once a quorum of its servers has started.
//
//  - A server that has lost its state is refused while its group lives.
//  - A server is refused if its options differ from those of a running peer, or
//    from those of its group, if that lives and may have data.
//  - A group that does not live starts afresh, unless it may have data on which
//    a living group relies.
//  - A server is refused if its group has joined under other names than those
//    of its peers.
// STAFF BEGIN raft
//  - A disk is refused if it belongs to another server or group, or if its
//    server has moved on to another disk.
//  - Empty disks and logs from before the records never form a group, unless
//    the empty ones come with `--start again`.
// STAFF END
//
// This guards against an operator's mistakes. Under the test harness, which
// enforces the fault model itself, it is off (see node_shared_path). Given
// code; a student need not read it.
#ifndef LAB3_GUARD_H
#define LAB3_GUARD_H

struct engine_spec;
struct guard;
struct node;
struct program;

struct guard_spec {
    const char *group;   // the command that names it: "shardkvd --gid 1"
    const char *options; // others that its servers must share; may be NULL
    const struct engine_spec *log;
    // The group is one of several that form a service, and rely on each other.
    // It has no data before guard_use, and no other group has its `group`.
    bool is_part;
};

// Call this before the server at `n` starts; all arguments are borrowed for the
// call. Returns 0 and *out, or an exit status after a message that says why
// the server must not start.
int guard_enter(const struct program *p, struct node *n,
                const struct guard_spec *spec, struct guard **out);

// Call this after the server has stopped. NULL is fine.
void guard_leave(struct guard *g);

// --- For groups with `is_part`; any node and any thread may call these -------

// Call this before `group` can get data. Returns ERR_OK, or an error of disk.h.
int guard_use(struct node *n, const char *group);
// The same for a group that joins as `servers`: names with commas between.
int guard_use_as(struct node *n, const char *group, const char *servers);

// Returns why `group` must not join for the first time as `servers` (owned): it
// lives under other names; or one of these servers runs in another group, and
// the group `service` is used, so that there may be data to strand. Otherwise,
// and in doubt, returns NULL.
char *guard_check_names(struct node *n, const char *group, const char *servers,
                        const char *service);

// Whether `group` can never have a quorum again, because too many of its
// servers have lost their state, and it cannot start afresh. In doubt: false.
bool guard_has_lost_quorum(struct node *n, const char *group);

#endif
