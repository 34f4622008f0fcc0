// The state of the open form's reference. Students may assume small shards.
#include <stdlib.h>

#include "common/kv/group_commit.h"
#include "common/kv/machine.h"
#include "common/kv/store.h"
#include "common/runtime/alloc.h"
#include "grading/harness/check/unit.h"

// Only the open form links these two.
#include "lab4-shardkv/open/peer.pb-c.c" // NOLINT
#include "lab4-shardkv/open/state.c"     // NOLINT

// Applies a Put of the largest value, as a client's first operation.
static void put(struct group *g, uint64_t key)
{
    static uint8_t value[STORE_VALUE_MAX];
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = KV__KIND__PUT;
    op.key = (ProtobufCBinaryData){sizeof key, (uint8_t *)&key};
    op.value = (ProtobufCBinaryData){sizeof value, value};
    op.client = key;
    op.sequence = 1;
    Shardopen__Entry e = SHARDOPEN__ENTRY__INIT;
    e.what_case = SHARDOPEN__ENTRY__WHAT_CLIENT;
    e.client = &op;
    uint8_t *bytes = xmalloc(shardopen__entry__get_packed_size(&e));
    size_t size = shardopen__entry__pack(&e, bytes);
    ck_assert(state_apply(g, slice_of(bytes, size), NULL));
    free(bytes);
}

START_TEST(a_shard_fits_into_one_log_entry)
{
    enum { KEYS = GROUP_COMMIT_OPERATION_MAX / STORE_VALUE_MAX };
    struct group g = {.gid = 1, .config = config_new(1)};
    g.config->owners[0] = g.gid;
    g.places[0] = (struct state_place){g.gid, kv_new()};
    for (uint64_t key = 1; key <= KEYS; key++)
        put(&g, key);
    ck_assert_uint_eq(kv_keys(g.places[0].kv), KEYS - 2);
    kv_free(g.places[0].kv);
    config_free(g.config);
}
END_TEST

int main(int argc, char **argv)
{
    const struct unit_test tests[] = {
        {"4b", "a shard fits into one log entry",
         a_shard_fits_into_one_log_entry, 0},
    };
    return unit_main(argc, argv, "lab4 open state", tests,
                     sizeof tests / sizeof tests[0]);
}
