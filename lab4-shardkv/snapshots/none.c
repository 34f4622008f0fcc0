// none.c - a master and a group without snapshots.
//
// A submission's master.c and shards.c come from a handout, which omits this
// directory. Those servers run on Paxos and need no snapshots, but the programs
// still link the directory. These weak definitions fill in the missing
// functions.
#include <stdlib.h>

#include "lab4-shardkv/master.h"
#include "lab4-shardkv/snapshots/snapshots.h"

__attribute__((weak)) struct sessions *master_answers(const struct master *m)
{
    abort();
}

__attribute__((weak)) void master_replace(struct master *m,
                                          Shard__Config **configs, size_t count,
                                          struct sessions *answers)
{
    abort();
}

__attribute__((weak)) struct snapshots group_snapshots(struct shards *s)
{
    return (struct snapshots){.state = s};
}
