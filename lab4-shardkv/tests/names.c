#include "lab4-shardkv/tests/names.h"

#include <inttypes.h>

#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"

static const char *name_of(const ProtobufCEnumDescriptor *type, int number)
{
    const ProtobufCEnumValue *value =
        protobuf_c_enum_descriptor_get_value(type, number);
    return value != NULL ? value->name : "unknown";
}

const char *master_status_name(Shard__MasterStatus status)
{
    return name_of(&shard__master_status__descriptor, (int)status);
}

const char *master_kind_name(Shard__MasterKind kind)
{
    return name_of(&shard__master_kind__descriptor, (int)kind);
}

const char *kv_status_name(Kv__Status status)
{
    return name_of(&kv__status__descriptor, (int)status);
}

void expect_count_at(const char *file, int line, const char *what,
                     uint64_t wanted, uint64_t got)
{
    if (got != wanted)
        unit_fail_at(file, line,
                     xasprintf("%s: expected %" PRIu64 "; got %" PRIu64, what,
                               wanted, got));
}
