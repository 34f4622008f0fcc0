// names.h - readable failure messages for lab 4's unit tests.
#ifndef LAB4_TESTS_NAMES_H
#define LAB4_TESTS_NAMES_H

#include "common/kv/api.pb-c.h"
#include "lab4-shardkv/api.pb-c.h"

// Statuses as text: "NO_GROUP", not 3.
const char *master_status_name(Shard__MasterStatus status);
const char *kv_status_name(Kv__Status status);
const char *master_kind_name(Shard__MasterKind kind); // "JOIN"

#endif
