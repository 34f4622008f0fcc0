// incarnations.h - stops a server that has restarted without its log.
//
// Such servers would adopt the old configurations again, and serve their old
// shards without the data. They cannot know that they ran before, but the
// masters can. Each server announces a random number, its incarnation, to a
// majority of the masters, and each master remembers the first number of each
// server. Two majorities share a master, so this needs no log. A group that has
// never joined has no data to lose, so its servers are not remembered.
//
// This guards against an operator's mistake; the fault model has no such
// restart.
#ifndef LAB4_INCARNATIONS_H
#define LAB4_INCARNATIONS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "lab4-shardkv/api.pb-c.h"

struct node;
struct shardkvd_spec;

enum {
    INCARNATIONS_MAX = 1024, // servers; further ones are not checked
};

// A master's table. A zeroed one is empty, and it needs no release. Any thread
// may use it: each field is set only once.
struct incarnations {
    struct incarnation {
        _Atomic uint64_t server; // a hash of its gid and name
        _Atomic uint64_t first;
        atomic_bool is_gone; // that incarnation has ended
    } all[INCARNATIONS_MAX];
};

// Records an announcement. True: this server has announced another incarnation.
bool incarnations_record(struct incarnations *t, const char *server,
                         const Shard__Announcement *a);

// Are so many of the group's servers gone that the rest is no quorum?
bool incarnations_lack_quorum(const struct incarnations *t,
                              const Shard__Group *group);

// At a server: announces it, waits until the process is interrupted, and
// announces that too. Returns true early if this server has restarted.
bool incarnations_watch(struct node *n, const struct shardkvd_spec *spec);

#endif
