// none.c - groups and clerks without transactions.
//
// A submission's shards.c and clerk.c come from a handout, which omits this
// directory. Those servers have no transactions, but the program still links
// the directory. These weak definitions fill in the missing functions.
#include <stdlib.h>

#include "lab4-shardkv/clerk.h"
#include "lab4-shardkv/shards.h"

__attribute__((weak)) struct txns *shards_txns(const struct shards *s)
{
    abort();
}

__attribute__((weak)) struct kv *shards_kv(const struct shards *s,
                                           struct slice key)
{
    abort();
}

__attribute__((weak)) struct clerk_parts clerk_parts(void *clerk)
{
    abort();
}

__attribute__((weak)) size_t *clerk_server_of(void *clerk,
                                              const Shard__Group *group)
{
    abort();
}

__attribute__((weak)) void clerk_ask_masters(void *clerk, int64_t deadline_ms)
{
    abort();
}
