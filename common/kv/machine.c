#include "common/kv/machine.h"

#include <stdlib.h>
#include <string.h>

#include "common/kv/sessions.h"
#include "common/kv/store.h"
#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/self.h"

enum {
    ANSWER_MORE = 32,  // bytes of an answer besides the value
    SESSION_MORE = 40, // bytes of a packed session besides an answer's value
};

static_assert(SESSIONS_MAX * SESSION_MORE <= KV_SESSIONS_BYTES,
              "the promise of kv_limit");

struct kv {
    struct store *store;
    struct sessions *sessions;
    size_t limit;         // see kv_limit
    struct buf answer;    // to the last operation, a packed Kv.Answer
    Kv__Answer *unpacked; // the same, for kv_apply
};

struct kv *kv_new(void)
{
    struct kv *kv = xcalloc(1, sizeof *kv);
    kv->store = store_new();
    kv->sessions = sessions_new();
    kv->limit = SIZE_MAX;
    buf_init(&kv->answer, STORE_VALUE_MAX + ANSWER_MORE);
    return kv;
}

void kv_free(struct kv *kv)
{
    if (kv == NULL)
        return;
    store_free(kv->store);
    sessions_free(kv->sessions);
    buf_release(&kv->answer);
    if (kv->unpacked != NULL)
        kv__answer__free_unpacked(kv->unpacked, NULL);
    free(kv);
}

void kv_limit(struct kv *kv, size_t bytes)
{
    kv->limit = bytes;
}

static ProtobufCBinaryData data_from(struct slice s)
{
    return (ProtobufCBinaryData){.len = s.size, .data = (uint8_t *)s.data};
}

// --- Running ---------------------------------------------------------------

static void set_answer(struct kv *kv, Kv__Status status, bool found,
                       struct slice value)
{
    Kv__Answer answer = KV__ANSWER__INIT;
    answer.status = status;
    answer.found = found;
    answer.value.data = (uint8_t *)value.data;
    answer.value.len = value.size;
    buf_clear(&kv->answer);
    unsigned char *to =
        buf_reserve(&kv->answer, kv__answer__get_packed_size(&answer));
    kv->answer.size = kv__answer__pack(&answer, to);
}

// Would this operation make the state grow beyond its limit?
static bool overflows(const struct kv *kv, Kv__Kind kind, struct slice key,
                      struct slice value)
{
    if (kv->limit == SIZE_MAX ||
        (kind != KV__KIND__PUT && kind != KV__KIND__APPEND))
        return false;
    struct slice old = slice_of(NULL, 0);
    size_t added = value.size;
    if (!store_get(kv->store, key, &old))
        added += key.size + KV_PAIR_BYTES;
    if (kind == KV__KIND__APPEND)
        added += old.size; // its answer
    else if (added <= old.size)
        return false;
    else
        added -= old.size;
    size_t used = store_bytes(kv->store) +
                  store_count(kv->store) * KV_PAIR_BYTES +
                  sessions_bytes(kv->sessions);
    return used + added > kv->limit;
}

static void append(struct kv *kv, struct slice key, struct slice value)
{
    struct slice old = slice_of(NULL, 0);
    bool found = store_get(kv->store, key, &old);
    if (old.size + value.size > STORE_VALUE_MAX) {
        set_answer(kv, KV__STATUS__TOO_LARGE, false, slice_of(NULL, 0));
        return;
    }
    set_answer(kv, KV__STATUS__OK, found, old);
    struct buf whole;
    buf_init(&whole, STORE_VALUE_MAX);
    buf_append(&whole, old.data, old.size);
    buf_append(&whole, value.data, value.size);
    store_put(kv->store, key, buf_slice(&whole));
    buf_release(&whole);
}

// Runs a Get, Put or Append, and leaves its answer in kv->answer.
static void run(struct kv *kv, const Kv__Operation *op)
{
    struct slice key = slice_of(op->key.data, op->key.len);
    struct slice value = slice_of(op->value.data, op->value.len);
    struct slice none = slice_of(NULL, 0);
    if (key.size == 0) {
        set_answer(kv, KV__STATUS__BAD_KEY, false, none);
    } else if (key.size > STORE_KEY_MAX || value.size > STORE_VALUE_MAX ||
               overflows(kv, op->kind, key, value)) {
        set_answer(kv, KV__STATUS__TOO_LARGE, false, none);
    } else if (op->kind == KV__KIND__PUT) {
        store_put(kv->store, key, value);
        set_answer(kv, KV__STATUS__OK, false, none);
    } else if (op->kind == KV__KIND__APPEND) {
        append(kv, key, value);
    } else if (store_get(kv->store, key, &value)) {
        set_answer(kv, KV__STATUS__OK, true, value);
    } else {
        set_answer(kv, KV__STATUS__NO_KEY, false, none);
    }
}

// Runs an operation unless it has run before, and leaves its answer in
// kv->answer. False: a duplicate of an older operation.
static bool run_once(struct kv *kv, const Kv__Operation *op)
{
    struct slice answer = slice_of(NULL, 0);
    if (op->kind == KV__KIND__GET) {
        run(kv, op); // it changes nothing, so a retry may run again
        return true;
    }
    if (op->kind == KV__KIND__CLOSE) {
        sessions_close(kv->sessions, op->client, op->sequence);
        set_answer(kv, KV__STATUS__OK, false, answer);
        return true;
    }
    switch (sessions_find(kv->sessions, op->client, op->sequence, &answer)) {
    case SESSIONS_NEW:
        run(kv, op);
        sessions_record(kv->sessions, op->client, op->sequence,
                        buf_slice(&kv->answer));
        return true;
    case SESSIONS_RETRY:
        buf_clear(&kv->answer);
        buf_append(&kv->answer, answer.data, answer.size);
        return true;
    case SESSIONS_OLD:
        return false;
    case SESSIONS_EXPIRED:
        set_answer(kv, KV__STATUS__SESSION_EXPIRED, false, answer);
        return true;
    }
    abort();
}

bool kv_run(void *machine, struct slice operation, struct buf *reply)
{
    struct kv *kv = machine;
    Kv__Operation *op =
        kv__operation__unpack(NULL, operation.size, operation.data);
    bool answered = op != NULL && run_once(kv, op);
    if (op != NULL)
        kv__operation__free_unpacked(op, NULL);
    if (answered && reply != NULL)
        buf_append(reply, kv->answer.data, kv->answer.size);
    return answered;
}

bool kv_apply(struct kv *kv, const Kv__Operation *op, Kv__Answer *answer)
{
    kv__answer__init(answer);
    if (!run_once(kv, op))
        return false;
    if (kv->unpacked != NULL)
        kv__answer__free_unpacked(kv->unpacked, NULL);
    kv->unpacked = kv__answer__unpack(NULL, kv->answer.size, kv->answer.data);
    *answer = *kv->unpacked;
    return true;
}

// --- Transfer --------------------------------------------------------------

struct filling {
    Kv__State *state;
    Kv__Pair *pairs;
};

static void fill_pair(void *arg, struct slice key, struct slice value)
{
    struct filling *f = arg;
    size_t i = f->state->n_pairs++;
    kv__pair__init(&f->pairs[i]);
    f->pairs[i].key = data_from(key);
    f->pairs[i].value = data_from(value);
    f->state->pairs[i] = &f->pairs[i];
}

void kv_fill(const struct kv *kv, Kv__State *state)
{
    kv__state__init(state);
    size_t count = store_count(kv->store);
    state->pairs = xcalloc(count + 1, sizeof(Kv__Pair *));
    struct filling f = {state, xcalloc(count + 1, sizeof(Kv__Pair))};
    state->pairs[0] = f.pairs; // for kv_unfill, if there is none
    store_each(kv->store, fill_pair, &f);
    sessions_fill(kv->sessions, state);
}

void kv_unfill(Kv__State *state)
{
    sessions_unfill(state);
    free(state->pairs[0]);
    free(state->pairs);
    state->pairs = NULL;
    state->n_pairs = 0;
}

static int take_pairs(struct kv *kv, const Kv__State *state)
{
    for (size_t i = 0; i < state->n_pairs; i++) {
        struct slice key =
            slice_of(state->pairs[i]->key.data, state->pairs[i]->key.len);
        struct slice value =
            slice_of(state->pairs[i]->value.data, state->pairs[i]->value.len);
        struct slice twice;
        if (key.size < 1 || key.size > STORE_KEY_MAX ||
            value.size > STORE_VALUE_MAX || store_get(kv->store, key, &twice))
            return ERR_PROTO;
        store_put(kv->store, key, value);
    }
    return ERR_OK;
}

int kv_add(struct kv *kv, const Kv__State *piece)
{
    self_crash_point(CRASH_BEFORE_LOAD, "state");
    int err = take_pairs(kv, piece);
    return err == ERR_OK ? sessions_take(kv->sessions, piece) : err;
}

int kv_from(const Kv__State *state, struct kv **out)
{
    struct kv *kv = kv_new();
    int err = kv_add(kv, state);
    if (err != ERR_OK)
        kv_free(kv);
    else
        *out = kv;
    return err;
}

void kv_swap(struct kv *a, struct kv *b)
{
    struct kv c = *a;
    *a = *b;
    *b = c;
    b->limit = a->limit;
    a->limit = c.limit;
}

// STAFF BEGIN transactions
struct store *kv_store(const struct kv *kv)
{
    return kv->store;
}

struct sessions *kv_clients(const struct kv *kv)
{
    return kv->sessions;
}
// STAFF END

size_t kv_keys(const struct kv *kv)
{
    return store_count(kv->store);
}

size_t kv_bytes(const struct kv *kv)
{
    return store_bytes(kv->store);
}

uint32_t kv_sessions(const struct kv *kv)
{
    return sessions_count(kv->sessions);
}
