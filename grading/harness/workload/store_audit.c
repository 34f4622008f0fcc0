// store_audit.c - looks for a lost or repeated write in a key/value store,
// after a test has failed for another reason.
//
// Suppose that a backup has missed a Put, and the test then fails by a timeout.
// "A Get returned an old value" would tell the student more. So before the test
// ends, the harness heals the network and runs an *audit* (grading/audit.h),
// for which it calls three functions of this file:
//
//     observe    adds each client operation to a history, during the whole test
//     read_back  has idle clients read the keys that were written last
//     judge      checks that the history of each key is linearizable
//
// The history consists of *accesses*. An access is what one operation did with
// one key, so a transaction has several. Passing tests keep the history too,
// and so its size is limited. A key is *left out* of the audit once one of its
// accesses cannot be kept, because a gap could make a correct read look wrong.
#define CLUSTER_NO_PLACES // failures name the test's line, not one of this file
#include "grading/store_audit.h"

#include <stdlib.h>
#include <string.h>

#include "common/rpc/faults.h"
#include "common/runtime/alloc.h"
#include "grading/harness/workload/violation.h"
#include "grading/linear/txns.h"
#include "grading/workload.h"

enum {
    // The limits of the history.
    KEYS_MAX = 256,
    KEY_BYTES = 64,
    VALUE_BYTES = 2048, // for all values of one access together
    ACCESSES_MAX = 20000,

    // The limits of reading back. Replicas may differ, so several clients read
    // each key.
    READ_KEYS = 16,
    READERS = 4,
    READ_TICKS = 80, // the timeout of one read
};

// The state is global, since a process runs one test at a time.
static struct {
    struct cluster *cluster;
    // A second kind of client, such as one that runs transactions, or NULL.
    const struct store_client *other_kind;
    struct linear_history history;
    bool is_left_out[KEYS_MAX]; // by the key's number in the history
} store;

// --- The history -------------------------------------------------------------

// Returns the key's number in the history, and adds the key if it is new.
// Returns TEXTS_NONE if the key is not a short C string, or there is no room
// for it.
static uint32_t key_number(struct slice key)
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
    uint32_t number = key_number(key);
    if (number != TEXTS_NONE)
        store.is_left_out[number] = true;
}

// Returns a copy of `text` that lives as long as the history.
static struct slice copy_text(struct slice text)
{
    return linear_history_keep(&store.history, text.data, text.size);
}

// Adds an access to the history, with the client and the times of `operation`.
// These times are values of one counter that orders the events of all clients.
// The access has up to three values: `argument` is the value written,
// `expected` the condition of a compare-and-set, and `result` the value found.
void store_audit_note(const struct observed *operation, struct slice key,
                      struct linear_op access)
{
    size_t bytes =
        access.argument.size + access.expected.size + access.result.size;
    if (bytes > VALUE_BYTES || store.history.count == ACCESSES_MAX)
        leave_out(key);
    access.key = key_number(key);
    if (access.key == TEXTS_NONE || store.is_left_out[access.key])
        return;
    access.client = linear_client(&store.history, operation->client);
    access.call = operation->begun;
    access.ret =
        access.outcome == LINEAR_MAYBE ? LINEAR_PENDING : operation->ended;
    access.wanted = access.version = LINEAR_NO_VERSION;
    access.argument = copy_text(access.argument);
    access.expected = copy_text(access.expected);
    access.result = copy_text(access.result);
    *linear_history_add(&store.history) = access;
}

// --- Clients of workload.h ---------------------------------------------------

// Returns whether an operation has run, has not run, or may have run. A reply
// without an answer is the clerk's claim that it has not run. A refusal proves
// nothing, since an earlier attempt may have succeeded.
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

// Adds a Get, Put or Append to the history.
static void note_kv_operation(const struct observed *operation)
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
    // A Get returns the key's value, and an Append its old value.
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

// Returns the kind of client that sends this type of request. A kind has one
// function that adds an operation to the history, and one that begins a read.
// Returns NULL if it is not a client of the store, such as an administrator.
static const struct store_client *
kind_of(const ProtobufCMessageDescriptor *request)
{
    static const struct store_client kv_client = {
        &kv__clerk_request__descriptor, note_kv_operation, begin_get};
    if (store.other_kind != NULL && request == store.other_kind->request)
        return store.other_kind;
    return request == kv_client.request ? &kv_client : NULL;
}

static void observe(const struct observed *operation)
{
    const struct store_client *kind = kind_of(operation->request->descriptor);
    if (kind != NULL)
        kind->note(operation);
}

// --- Reading back ------------------------------------------------------------

// The progress of read_back. Each reader reads all of the keys.
struct reading {
    char keys[READ_KEYS][KEY_BYTES];
    int key_count;
    int begun[FAULT_NODES_MAX]; // the reads that each client has begun
    int readers;                // the clients that have begun any
};

// Chooses the keys that were written last. It skips writes with an unknown
// outcome, since no read can contradict those.
static void choose_keys(struct reading *reading)
{
    const struct linear_history *h = &store.history;
    bool is_chosen[KEYS_MAX] = {false};
    for (size_t i = h->count; i-- > 0 && reading->key_count < READ_KEYS;) {
        const struct linear_op *op = &h->ops[i];
        if (op->kind == LINEAR_GET || op->outcome == LINEAR_MAYBE ||
            is_chosen[op->key] || store.is_left_out[op->key])
            continue;
        is_chosen[op->key] = true;
        struct slice key = h->keys.at[op->key];
        memcpy(reading->keys[reading->key_count++], key.data, key.size);
    }
}

// Begins the next read of each idle client, using at most READERS clients.
// Returns whether they have all finished. read_back calls it until they have.
static bool step_readers(struct reading *reading)
{
    int finished = 0;
    // A node that is busy, dead or not a client of the store has no kind.
    for (int node = 0; node < FAULT_NODES_MAX; node++) {
        const char *client = NULL;
        const struct store_client *kind =
            kind_of(audit_idle_client(store.cluster, node, &client));
        bool is_new = reading->begun[node] == 0;
        if (kind == NULL || (is_new && reading->readers == READERS))
            continue;
        if (reading->begun[node] >= reading->key_count) {
            finished++;
            continue;
        }
        reading->readers += is_new ? 1 : 0;
        // Readers begin at different keys, since a key may stay locked.
        int next = (node + reading->begun[node]++) % reading->key_count;
        kind->begin_read(store.cluster, client, reading->keys[next],
                         READ_TICKS);
    }
    return finished > 0 && finished == reading->readers;
}

// Reads the chosen keys. The results reach the history through `observe`, like
// those of any operation.
static void read_back(void *)
{
    struct reading reading = {.key_count = 0};
    choose_keys(&reading);
    if (reading.key_count > 0)
        eventually(store.cluster, step_readers(&reading), KV_SOON);
}

// --- The verdict -------------------------------------------------------------

static int compare_calls(const void *a, const void *b)
{
    int64_t first = ((const struct linear_op *)a)->call;
    int64_t second = ((const struct linear_op *)b)->call;
    return (first > second) - (first < second);
}

// Fails the test if the key's history is not linearizable. Returns false if the
// checker has run out of time. Each key is judged alone, since the accesses of
// one transaction have the same times, which a single history does not allow.
static bool judge_key(uint32_t key)
{
    struct linear_history of_key = store.history; // shares all but `ops`
    of_key.ops = xcalloc(store.history.count + 1, sizeof *of_key.ops);
    of_key.count = 0;
    for (size_t i = 0; i < store.history.count; i++)
        if (store.history.ops[i].key == key)
            of_key.ops[of_key.count++] = store.history.ops[i];
    // `observe` does not get the operations in the order of their calls.
    qsort(of_key.ops, of_key.count, sizeof *of_key.ops, compare_calls);
    bool is_decided = violation_check_briefly(store.cluster, &of_key);
    free(of_key.ops);
    return is_decided;
}

// Judges one key after the other, and gives up at the first that takes too
// long.
static void judge(void *)
{
    for (uint32_t key = 0; key < store.history.keys.count; key++)
        if (!store.is_left_out[key] && !judge_key(key))
            return;
}

// Starts an empty history, and registers this file as the test's auditor.
void store_audit_begin(struct cluster *c)
{
    if (store.cluster != NULL)
        linear_history_release(&store.history);
    memset(store.is_left_out, 0, sizeof store.is_left_out);
    store.cluster = c;
    linear_history_init(&store.history);
    audit_observe(c, observe);
    audit_with(c, &(struct auditor){read_back, judge, NULL});
    // A simulated audit reads a second time while the most-called server is
    // paused, which exposes a backup with wrong data.
    audit_with_failover(c);
}

void store_audit_add(const struct store_client *kind)
{
    store.other_kind = kind;
}
