// names.h - readable failure messages for lab 4's unit tests.
#ifndef LAB4_TESTS_NAMES_H
#define LAB4_TESTS_NAMES_H

#include <stdint.h>

#include "common/kv/api.pb-c.h"
#include "lab4-shardkv/api.pb-c.h"

// Statuses as text: "NO_GROUP", not 3.
const char *master_status_name(Shard__MasterStatus status);
const char *kv_status_name(Kv__Status status);
const char *master_kind_name(Shard__MasterKind kind); // "JOIN"

// Fails the test unless `got` is `wanted`. `what`: "keys of the shard".
void expect_count_at(const char *file, int line, const char *what,
                     uint64_t wanted, uint64_t got);
#define expect_count(what, wanted, got)                                        \
    expect_count_at(__FILE__, __LINE__, what, wanted, got)

#endif
