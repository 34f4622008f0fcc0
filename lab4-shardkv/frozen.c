#include "lab4-shardkv/frozen.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/kv/machine.h"
#include "common/runtime/alloc.h"
#include "common/runtime/postmortem.h"

struct frozen_shard {
    struct frozen_id id;
    struct kv *kv;
    Kv__State state; // frozen_add: all of `kv`, borrowed from it
    struct frozen_shard *next;
};

[[noreturn]] static void fail(const char *function, struct frozen_id id,
                              const char *mistake)
{
    postmortem_abort("%s: shard %u of configuration %" PRIu64 " %s", function,
                     id.shard, id.number, mistake);
}

void frozen_add(struct frozen *f, struct frozen_id id, struct kv *kv)
{
    if (frozen_has(f, id))
        fail(__func__, id, "is frozen already");
    if (kv == NULL)
        fail(__func__, id, "has no data: `kv` is NULL");
    struct frozen_shard *shard = xcalloc(1, sizeof *shard);
    shard->id = id;
    shard->kv = kv;
    kv_fill(kv, &shard->state);
    shard->next = f->all;
    f->all = shard;
    f->count++;
    f->bytes += kv_bytes(kv);
}

static bool has_id(const struct frozen_shard *shard, struct frozen_id id)
{
    return shard->id.number == id.number && shard->id.shard == id.shard;
}

// The pointer to the shard with this id, or the NULL that ends the list.
static struct frozen_shard **find(struct frozen *f, struct frozen_id id)
{
    struct frozen_shard **at = &f->all;
    while (*at != NULL && !has_id(*at, id))
        at = &(*at)->next;
    return at;
}

bool frozen_has(const struct frozen *f, struct frozen_id id)
{
    const struct frozen_shard *shard = f->all;
    while (shard != NULL && !has_id(shard, id))
        shard = shard->next;
    return shard != NULL;
}

struct kv *frozen_remove(struct frozen *f, struct frozen_id id)
{
    struct frozen_shard **at = find(f, id);
    struct frozen_shard *shard = *at;
    if (shard == NULL)
        return NULL;
    *at = shard->next;
    struct kv *kv = shard->kv;
    f->count--;
    f->bytes -= kv_bytes(kv);
    kv_unfill(&shard->state);
    free(shard);
    return kv;
}

void frozen_release(struct frozen *f)
{
    while (f->all != NULL)
        kv_free(frozen_remove(f, f->all->id));
}

// STAFF BEGIN
void frozen_each(const struct frozen *f,
                 void (*each)(void *arg, struct frozen_id id,
                              const Kv__State *items),
                 void *arg)
{
    for (const struct frozen_shard *s = f->all; s != NULL; s = s->next)
        each(arg, s->id, &s->state);
}
// STAFF END

// --- Pieces ----------------------------------------------------------------

static size_t bytes_of(const Kv__State *s, size_t item)
{
    if (item < s->n_pairs)
        return s->pairs[item]->key.len + s->pairs[item]->value.len;
    const Kv__Answer *answer = s->sessions[item - s->n_pairs]->answer;
    return answer == NULL ? 0 : answer->value.len; // older answers were dropped
}

// The first item after a piece that begins with `from`.
static size_t end_of_piece(const Kv__State *s, size_t from)
{
    size_t items = s->n_pairs + s->n_sessions;
    size_t bytes = 0;
    size_t to = from;
    while (to < items && to - from < FROZEN_PIECE_ITEMS) {
        bytes += bytes_of(s, to);
        if (to > from && bytes > FROZEN_PIECE_BYTES)
            return to;
        to++;
    }
    return to;
}

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

void frozen_piece(const struct frozen *f, struct frozen_id id, uint64_t from,
                  Kv__State *piece, bool *last)
{
    const struct frozen_shard *shard = *find((struct frozen *)f, id);
    if (shard == NULL)
        fail(__func__, id, "is not frozen here; ask frozen_has first");
    const Kv__State *s = &shard->state;
    size_t items = s->n_pairs + s->n_sessions;
    size_t begin = from < items ? (size_t)from : items;
    size_t end = end_of_piece(s, begin);
    size_t pairs = smaller(begin, s->n_pairs);
    size_t pairs_end = smaller(end, s->n_pairs);
    kv__state__init(piece);
    piece->pairs = s->pairs + pairs;
    piece->n_pairs = pairs_end - pairs;
    piece->sessions = s->sessions + (begin - pairs);
    piece->n_sessions = (end - pairs_end) - (begin - pairs);
    *last = end == items;
}
