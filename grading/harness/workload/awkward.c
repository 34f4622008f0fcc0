// awkward.c - keys and values that careless copying damages: see workload.h.
#define CLUSTER_NO_PLACES
#include <stdlib.h>
#include <string.h>

#include "common/kv/store.h"
#include "common/rpc/faults.h"
#include "common/runtime/alloc.h"
#include "grading/workload.h"

enum {
    LATE = 10, // ticks: less than a clerk waits for a server
};

#define BYTES(text)                                                            \
    {                                                                          \
        .data = (const unsigned char *)(text), sizeof(text) - 1                \
    }

struct pair {
    struct slice key;
    struct slice value; // NULL data: the key must be missing
};

static const struct pair pairs[] = {
    {BYTES("empty"), BYTES("")},
    {BYTES("binary"), BYTES("a\0\n\x80\xff\0")},
    {BYTES("zero\0a"), BYTES("\0")},
    {BYTES("zero\0b"), BYTES("b")},
    {BYTES("zero"), {NULL, 0}},
};
enum { PAIRS = sizeof pairs / sizeof *pairs };

// A key of `size` bytes that ends with `last`. Borrowed until the next call.
static struct slice long_key(size_t size, char last)
{
    static char key[STORE_KEY_MAX + 1];
    memset(key, 'k', size);
    key[size - 1] = last;
    return slice_of(key, size);
}

static void run(struct cluster *c, const char *client, Kv__Kind kind,
                struct pair pair, Kv__Status status)
{
    kv_begin_bytes(c, client, kind, pair.key, pair.value, KV_SOON);
    kv_expect_status(c, client, status);
}

// The client's operation must end with this value.
static void expect_bytes(struct cluster *c, const char *client,
                         struct slice value)
{
    const Kv__Answer *answer = kv_expect_status(c, client, KV__STATUS__OK);
    struct slice got = slice_of(answer->value.data, answer->value.len);
    if (!answer->found)
        cluster_fail_answer(
            c, "%s: expected a value of %zu bytes; `found` is false",
            client_operation(c, client), value.size);
    if (!slice_equal(got, value))
        cluster_fail_answer(
            c,
            "%s: expected the %zu bytes that were written; got %zu "
            "other bytes (a value is not a C string)",
            client_operation(c, client), value.size, got.size);
}

static void expect_pair(struct cluster *c, const char *client, struct pair pair)
{
    kv_begin_bytes(c, client, KV__KIND__GET, pair.key, slice_of(NULL, 0),
                   KV_SOON);
    if (pair.value.data == NULL)
        kv_expect_status(c, client, KV__STATUS__NO_KEY);
    else
        expect_bytes(c, client, pair.value);
}

void kv_put_awkward(struct cluster *c, const char *client)
{
    struct slice x = slice_text("x");
    for (size_t i = 0; i < PAIRS; i++)
        if (pairs[i].value.data != NULL)
            run(c, client, KV__KIND__PUT, pairs[i], KV__STATUS__OK);
    run(c, client, KV__KIND__PUT, (struct pair){slice_text(""), x},
        KV__STATUS__BAD_KEY);
    run(c, client, KV__KIND__APPEND,
        (struct pair){long_key(STORE_KEY_MAX + 1, 'k'), x},
        KV__STATUS__TOO_LARGE);
    run(c, client, KV__KIND__APPEND,
        (struct pair){long_key(STORE_KEY_MAX, 'x'), x}, KV__STATUS__OK);
}

void kv_expect_awkward(struct cluster *c, const char *client)
{
    for (size_t i = 0; i < PAIRS; i++)
        expect_pair(c, client, pairs[i]);
    expect_pair(c, client,
                (struct pair){long_key(STORE_KEY_MAX, 'x'), slice_text("x")});
    expect_pair(c, client, (struct pair){.key = long_key(STORE_KEY_MAX, 'k')});
}

// --- The largest value -----------------------------------------------------

static char largest[STORE_KEY_MAX + 1]; // its key

// Returns STORE_VALUE_MAX + 1 bytes that include every byte value. Owned.
static unsigned char *make_bytes(void)
{
    unsigned char *bytes = xmalloc(STORE_VALUE_MAX + 1);
    for (size_t i = 0; i < 256; i++)
        bytes[i] = (unsigned char)(i * 7);
    for (size_t size = 256; size < STORE_VALUE_MAX; size *= 2) {
        memcpy(bytes + size, bytes, size);
        bytes[size] = (unsigned char)(size % 251); // no two halves are equal
    }
    bytes[STORE_VALUE_MAX] = 0;
    return bytes;
}

// Leaves room for one byte.
static void put_almost_full(struct cluster *c, const char *client,
                            const unsigned char *bytes)
{
    struct slice key = slice_text(memset(largest, 'L', STORE_KEY_MAX));
    run(c, client, KV__KIND__PUT,
        (struct pair){key, slice_of(bytes, STORE_VALUE_MAX - 1)},
        KV__STATUS__OK);
    run(c, client, KV__KIND__PUT,
        (struct pair){key, slice_of(bytes, STORE_VALUE_MAX + 1)},
        KV__STATUS__TOO_LARGE);
}

void kv_put_largest(struct cluster *c, const char *client)
{
    unsigned char *bytes = make_bytes();
    put_almost_full(c, client, bytes);
    kv_begin(c, client, KV__KIND__APPEND, largest,
             slice_of(bytes + STORE_VALUE_MAX - 1, 1), KV_SOON);
    expect_bytes(c, client, slice_of(bytes, STORE_VALUE_MAX - 1));
    free(bytes);
}

void kv_expect_largest(struct cluster *c, const char *client)
{
    unsigned char *bytes = make_bytes();
    struct slice key = slice_text(largest);
    run(c, client, KV__KIND__APPEND, (struct pair){key, slice_text("x")},
        KV__STATUS__TOO_LARGE);
    expect_pair(c, client,
                (struct pair){key, slice_of(bytes, STORE_VALUE_MAX)});
    free(bytes);
}

static bool is_full(struct cluster *c, const char *reader)
{
    kv_begin_get(c, reader, largest);
    return kv_done(c, reader)->value.len == STORE_VALUE_MAX;
}

void kv_begin_largest(struct cluster *c, struct kv_largest *l)
{
    unsigned char *bytes = make_bytes();
    put_almost_full(c, l->reader, bytes);
    cluster_inject(c, &(struct cluster_rule){.at = l->servers,
                                             .from = l->writer,
                                             .lose_reply_percent = 100,
                                             .method = "KeyValue.Append"});
    l->fault = cluster_last_fault(c);
    kv_begin(c, l->writer, KV__KIND__APPEND, largest,
             slice_of(bytes + STORE_VALUE_MAX - 1, 1), 10 * KV_SOON);
    free(bytes);
    eventually(c, is_full(c, l->reader), KV_SOON,
               "%s succeeds and fills the value exactly to its limit",
               client_operation(c, l->writer));
}

// Delays a rejected Append's first copy until the value has room for it.
static void expect_refusal_to_be_final(struct cluster *c,
                                       const struct kv_largest *l)
{
    uint32_t flags = cluster_last_flags(c);
    cluster_flags(c, flags | FAULT_FAST_LOSS);
    cluster_inject(c, &(struct cluster_rule){.at = l->servers,
                                             .from = l->writer,
                                             .late_percent = 100,
                                             .late_ticks = LATE,
                                             .method = "KeyValue.Append"});
    unsigned late = cluster_last_fault(c);
    kv_begin_append(c, l->writer, largest, "x");
    cluster_wait_ticks(c, 2);
    cluster_undo(c, late);
    cluster_flags(c, flags);
    kv_expect_status(c, l->writer, KV__STATUS__TOO_LARGE);
    kv_put(c, l->reader, largest, "small");
    cluster_wait_ticks(c, LATE);
    kv_expect(c, l->reader, largest, "small");
}

void kv_end_largest(struct cluster *c, const struct kv_largest *l)
{
    unsigned char *bytes = make_bytes();
    cluster_undo(c, l->fault);
    expect_bytes(c, l->writer, slice_of(bytes, STORE_VALUE_MAX - 1));
    free(bytes);
    kv_expect_largest(c, l->reader);
    expect_refusal_to_be_final(c, l);
}

// --- Many sessions ---------------------------------------------------------

enum {
    SESSIONS = 96, // lab 2 allows 100 clients, with those of the test
    CLOSED = 2,    // the first ones
};

void kv_begin_as(struct cluster *c, const char *direct, const Kv__Operation *op,
                 int ticks)
{
    static const struct rpc_method method = {&kv__clerk__descriptor, "Run"};
    Kv__ClerkRequest request = KV__CLERK_REQUEST__INIT;
    request.operation = (Kv__Operation *)op;
    request.timeout_ms = (uint32_t)(cluster_tick_ms() * ticks);
    client_begin(c, direct, &method, &request.base);
}

// One try of the only operation of a session, or of its Close. True: it is
// answered OK. The ids differ in their high bits alone.
static bool try_as(struct cluster *c, const char *direct, size_t session,
                   Kv__Kind kind, const char *key)
{
    Kv__Operation op = KV__OPERATION__INIT;
    op.kind = kind;
    op.key = (ProtobufCBinaryData){strlen(key), (uint8_t *)key};
    op.value = (ProtobufCBinaryData){kind == KV__KIND__APPEND, (uint8_t *)"x"};
    op.client = (uint64_t)session << 57 | 1;
    op.sequence = kind == KV__KIND__APPEND;
    kv_begin_as(c, direct, &op, 4 * LATE);
    client_describe(c, direct, "%s of %s in session %zu of %d",
                    kind == KV__KIND__APPEND ? "Append" : "Close", key,
                    session + 1, SESSIONS);
    const Kv__Answer *answer = kv_end(c, direct);
    return answer != NULL && answer->status == KV__STATUS__OK;
}

// The Append of each session finds one byte of each session before it.
static void append_as(struct cluster *c, const char *direct, size_t session,
                      const char *key, const char *complaint)
{
    eventually(c, try_as(c, direct, session, KV__KIND__APPEND, key), KV_SOON,
               "the Append of %s in session %zu of %d is answered OK", direct,
               session + 1, SESSIONS);
    size_t found = kv_done(c, direct)->value.len;
    if (found != session)
        cluster_fail_answer(
            c, "%s: expected an old value of %zu bytes; got %zu (%s)",
            client_operation(c, direct), session, found, complaint);
}

void kv_fill_sessions(struct cluster *c, const char *direct, const char *key)
{
    for (size_t i = 0; i < SESSIONS - 1; i++) {
        append_as(c, direct, i, key, "each Append runs once");
        if (i < CLOSED)
            try_as(c, direct, i, KV__KIND__CLOSE, key);
    }
}

void kv_expect_sessions(struct cluster *c, const char *direct, const char *key)
{
    for (size_t i = CLOSED; i < SESSIONS - 1; i++)
        append_as(c, direct, i, key, "a retry gets the original answer");
    for (size_t i = 0; i < CLOSED; i++) // the answer does not matter
        try_as(c, direct, i, KV__KIND__APPEND, key);
    append_as(c, direct, SESSIONS - 1, key,
              "a duplicate must not run after the Close of its session");
}

void kv_retry_beyond(struct cluster *c, const char *direct, const char *key,
                     size_t bytes)
{
    const size_t size = STORE_VALUE_MAX - SESSIONS;
    unsigned char *value = make_bytes();
    run(c, direct, KV__KIND__PUT,
        (struct pair){slice_text(key), slice_of(value, size)}, KV__STATUS__OK);
    free(value);
    for (size_t i = 0; i <= bytes / size + 1; i++)
        eventually(c, try_as(c, direct, i, KV__KIND__APPEND, key), KV_SOON,
                   "the Append in session %zu is answered OK", i + 1);
    if (!try_as(c, direct, 0, KV__KIND__APPEND, key))
        return;
    size_t found = kv_done(c, direct)->value.len;
    if (found != size)
        cluster_fail_answer(c,
                            "a retry of the first Append, after more than %zu "
                            "MiB of later answers: expected SESSION_EXPIRED, "
                            "or an old value of %zu bytes; got %zu bytes",
                            bytes >> 20, size, found);
}
