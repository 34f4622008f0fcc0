#include "lab3-paxos/raft/kv_snapshots.h"

#include <assert.h>

#include "common/kv/machine.h"
#include "common/kv/store.h"
#include "common/runtime/err.h"
#include "lab3-paxos/engine.h"

static void save_kv(void *kv, struct buf *out)
{
    Kv__State state;
    kv_fill(kv, &state);
    size_t size = kv__state__get_packed_size(&state);
    unsigned char *to = buf_reserve(out, size);
    assert(to != NULL); // *out has no other limit than memory
    out->size += kv__state__pack(&state, to);
    kv_unfill(&state);
}

static int load_kv(void *kv, struct slice bytes)
{
    Kv__State *state = kv__state__unpack(NULL, bytes.size, bytes.data);
    if (state == NULL)
        return ERR_PROTO;
    struct kv *loaded;
    int err = kv_from(state, &loaded);
    kv__state__free_unpacked(state, NULL);
    if (err != ERR_OK)
        return err;
    kv_swap(kv, loaded);
    kv_free(loaded);
    return ERR_OK;
}

static size_t bytes_of_kv(const void *kv)
{
    return kv_bytes(kv);
}

struct snapshots kv_snapshots(struct kv *kv)
{
    return (struct snapshots){save_kv, load_kv, kv, bytes_of_kv};
}

enum {
    GET_MAX = 2 * STORE_KEY_MAX, // bytes; a Get has a key but no value
};

bool kv_is_get(struct slice operation)
{
    if (operation.size > GET_MAX)
        return false;
    Kv__Operation *op =
        kv__operation__unpack(NULL, operation.size, operation.data);
    bool is_get = op != NULL && op->kind == KV__KIND__GET;
    if (op != NULL)
        kv__operation__free_unpacked(op, NULL);
    return is_get;
}

bool kv_is_final(struct slice reply)
{
    Kv__Answer *answer = kv__answer__unpack(NULL, reply.size, reply.data);
    bool is_final =
        answer != NULL && answer->status != KV__STATUS__SESSION_EXPIRED;
    kv__answer__free_unpacked(answer, NULL);
    return is_final;
}
