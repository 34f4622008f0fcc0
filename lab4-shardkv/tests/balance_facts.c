#include "lab4-shardkv/tests/balance_facts.h"

size_t config_count(const Shard__Config *config, uint64_t gid)
{
    size_t count = 0;
    for (size_t s = 0; s < config->n_owners; s++)
        count += config->owners[s] == gid;
    return count;
}

// B3: each group keeps as many of its shards as its share allows. The larger
// shares go to groups that can use them.
size_t balance_fewest_moves(const Shard__Config *before,
                            const Shard__Config *after)
{
    size_t share = after->n_owners / after->n_groups;
    size_t larger = after->n_owners % after->n_groups;
    size_t least = after->n_owners;
    for (size_t g = 0; g < after->n_groups; g++) {
        size_t had = config_count(before, after->groups[g]->gid);
        size_t extra = had > share && larger > 0;
        larger -= extra;
        least -= had > share ? share + extra : had;
    }
    return least;
}
