// txn_mix.h - transactions of any shape, with Gets and Puts on the same keys.
//
// A transaction reads some of its keys, writes others, and may expect a value
// that a client has seen. A Get or Put is recorded as a transaction of one key,
// and the whole history must be strictly serializable.
#ifndef LAB4_TESTS_TXN_MIX_H
#define LAB4_TESTS_TXN_MIX_H

#include "lab4-shardkv/tests/groups_swarm_operated.h"

// As operate_store (groups_swarm_operated.h), with such clients.
void operate_mix(struct cluster *c, struct swarm_bounds bounds);

#ifndef CLUSTER_NO_PLACES
#define operate_mix(...) CLUSTER_AT(operate_mix(__VA_ARGS__))
#endif

#endif
