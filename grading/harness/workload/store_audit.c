// store_audit.c - see store_audit.h.
#define CLUSTER_NO_PLACES
#include "grading/store_audit.h"

#include <stdlib.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "common/runtime/alloc.h"
#include "grading/harness/workload/recorder_private.h"
#include "grading/linear/txns.h"
#include "grading/workload.h"

enum {
    // What is kept. Each passing test pays for it.
    KEYS_MAX = 256,
    KEY_BYTES = 64,
    VALUE_BYTES = 2048,
    ACCESSES_MAX = 20000,

    // What is read back. Replicas may differ, so several clients read each key.
    READ_KEYS = 16,
    READERS = 4,
    READ_TICKS = 80, // then a reader goes on to its next key
};

// A process runs one test.
static struct {
    struct cluster *cluster;
    const struct store_client *other_kind; // NULL: none
    struct linear_history history;
    bool is_left_out[KEYS_MAX];
} store;

// --- The history -------------------------------------------------------------

// Returns TEXTS_NONE for a key that is never kept.
static uint32_t number_of(struct slice key)
{
    char text[KEY_BYTES] = "";
    if (key.size == 0 || key.size >= sizeof text ||
        memchr(key.data, 0, key.size) != NULL)
        return TEXTS_NONE;
    if (store.history.keys.count == KEYS_MAX)
        return texts_find(&store.history.keys, key);
    return linear_key(&store.history, memcpy(text, key.data, key.size));
}

static void leave_out(struct slice key)
{
    uint32_t number = number_of(key);
    if (number != TEXTS_NONE)
        store.is_left_out[number] = true;
}

static struct slice keep(struct slice text)
{
    return linear_history_keep(&store.history, text.data, text.size);
}

void store_audit_note(const struct observed *operation, struct slice key,
                      struct linear_op access)
{
    size_t bytes =
        access.argument.size + access.expected.size + access.result.size;
    if (bytes > VALUE_BYTES || store.history.count == ACCESSES_MAX)
        leave_out(key);
    access.key = number_of(key);
    if (access.key == TEXTS_NONE || store.is_left_out[access.key])
        return;
    access.client = linear_client(&store.history, operation->client);
    access.call = operation->begun;
    access.ret =
        access.outcome == LINEAR_MAYBE ? LINEAR_PENDING : operation->ended;
    access.wanted = access.version = LINEAR_NO_VERSION;
    access.argument = keep(access.argument);
    access.expected = keep(access.expected);
    access.result = keep(access.result);
    *linear_history_add(&store.history) = access;
}

// --- Clients of workload.h ---------------------------------------------------

// A refusal may speak of the last attempt alone.
static enum linear_outcome outcome_of(const Kv__ClerkReply *reply)
{
    if (reply == NULL)
        return LINEAR_MAYBE;
    if (reply->answer == NULL)
        return LINEAR_FAILED;
    Kv__Status status = reply->answer->status;
    bool has_run = status == KV__STATUS__OK || status == KV__STATUS__NO_KEY;
    return has_run ? LINEAR_OK : LINEAR_MAYBE;
}

static void note_single(const struct observed *operation)
{
    const Kv__Operation *op =
        ((const Kv__ClerkRequest *)operation->request)->operation;
    const Kv__ClerkReply *reply = (const Kv__ClerkReply *)operation->reply;
    if (op == NULL || op->kind == KV__KIND__CLOSE)
        return;
    struct slice key = slice_of(op->key.data, op->key.len);
    if (op->client != 0) // the test chose the session, so it may be a duplicate
        leave_out(key);
    struct linear_op access = {.kind = LINEAR_GET,
                               .outcome = (uint8_t)outcome_of(reply)};
    if (op->kind != KV__KIND__GET) {
        access.kind = op->kind == KV__KIND__PUT ? LINEAR_PUT : LINEAR_APPEND;
        access.argument = slice_of(op->value.data, op->value.len);
    }
    if (reply != NULL && access.outcome == LINEAR_OK &&
        access.kind != LINEAR_PUT) {
        const Kv__Answer *answer = reply->answer;
        access.seen = answer->found ? LINEAR_SAW_VALUE : LINEAR_SAW_ABSENT;
        access.result = slice_of(answer->value.data, answer->value.len);
    }
    store_audit_note(operation, key, access);
}

static void begin_get(struct cluster *c, const char *client, const char *key,
                      int ticks)
{
    kv_begin(c, client, KV__KIND__GET, key, slice_of(NULL, 0), ticks);
}

// Returns NULL for other clients, such as an administrator.
static const struct store_client *
kind_of(const ProtobufCMessageDescriptor *request)
{
    static const struct store_client single = {&kv__clerk_request__descriptor,
                                               note_single, begin_get};
    if (store.other_kind != NULL && request == store.other_kind->request)
        return store.other_kind;
    return request == single.request ? &single : NULL;
}

static void observe(const struct observed *operation)
{
    const struct store_client *kind = kind_of(operation->request->descriptor);
    if (kind != NULL)
        kind->note(operation);
}

// --- Reading back ------------------------------------------------------------

struct reading {
    char keys[READ_KEYS][KEY_BYTES];
    int key_count;
    int begun[FAULT_NODES_MAX]; // the reads of each client
    int readers;                // clients that have begun
};

// Only a write that is known to have run, or not to have run, can be refuted.
static void choose_keys(struct reading *r)
{
    const struct linear_history *h = &store.history;
    bool is_chosen[KEYS_MAX] = {false};
    for (size_t i = h->count; i-- > 0 && r->key_count < READ_KEYS;) {
        const struct linear_op *op = &h->ops[i];
        if (op->kind == LINEAR_GET || op->outcome == LINEAR_MAYBE ||
            is_chosen[op->key] || store.is_left_out[op->key])
            continue;
        is_chosen[op->key] = true;
        struct slice key = h->keys.at[op->key];
        memcpy(r->keys[r->key_count++], key.data, key.size);
    }
}

// Begins the next read of each idle reader. Returns whether all have finished.
static bool step_readers(struct reading *r)
{
    int finished = 0;
    for (int i = 0; i < FAULT_NODES_MAX; i++) {
        const char *client = NULL;
        const struct store_client *kind =
            kind_of(audit_idle_client(store.cluster, i, &client));
        if (kind == NULL || (r->begun[i] == 0 && r->readers == READERS))
            continue;
        if (r->begun[i] == r->key_count) {
            finished++;
            continue;
        }
        r->readers += r->begun[i] == 0;
        // Readers begin at different keys, since a key may stay locked.
        const char *key = r->keys[(i + r->begun[i]++) % r->key_count];
        kind->begin_read(store.cluster, client, key, READ_TICKS);
    }
    return finished > 0 && finished == r->readers;
}

static void read_back(void *arg)
{
    (void)arg;
    struct reading r = {.key_count = 0};
    choose_keys(&r);
    if (r.key_count > 0)
        eventually(store.cluster, step_readers(&r), KV_SOON);
}

// --- The verdict -------------------------------------------------------------

static int by_call(const void *a, const void *b)
{
    int64_t first = ((const struct linear_op *)a)->call;
    int64_t second = ((const struct linear_op *)b)->call;
    return (first > second) - (first < second);
}

// A transaction's accesses share their stamps, so each key is judged alone.
// Returns false if the checker has given up.
static bool judge_key(uint32_t key)
{
    struct linear_history one = store.history; // borrows all but `ops`
    one.ops = xcalloc(store.history.count + 1, sizeof *one.ops);
    one.count = 0;
    for (size_t i = 0; i < store.history.count; i++)
        if (store.history.ops[i].key == key)
            one.ops[one.count++] = store.history.ops[i];
    qsort(one.ops, one.count, sizeof *one.ops, by_call);
    bool is_decided = recorder_judge_briefly(store.cluster, &one);
    free(one.ops);
    return is_decided;
}

static void judge(void *arg)
{
    (void)arg;
    for (uint32_t key = 0; key < store.history.keys.count; key++)
        if (!store.is_left_out[key] && !judge_key(key))
            return;
}

void store_audit_begin(struct cluster *c)
{
    if (store.cluster != NULL)
        linear_history_release(&store.history);
    memset(store.is_left_out, 0, sizeof store.is_left_out);
    store.cluster = c;
    linear_history_init(&store.history);
    audit_observe(c, observe);
    audit_with(c, &(struct auditor){read_back, judge, NULL});
    audit_with_failover(c);
}

void store_audit_add(const struct store_client *kind)
{
    store.other_kind = kind;
}
