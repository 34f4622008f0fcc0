#include "lab4-shardkv/tests/names.h"

#include "grading/harness/check/expect.h"

const char *master_status_name(Shard__MasterStatus status)
{
    return unit_proto_enum(&shard__master_status__descriptor, (int)status);
}

const char *master_kind_name(Shard__MasterKind kind)
{
    return unit_proto_enum(&shard__master_kind__descriptor, (int)kind);
}

const char *kv_status_name(Kv__Status status)
{
    return unit_proto_enum(&kv__status__descriptor, (int)status);
}
