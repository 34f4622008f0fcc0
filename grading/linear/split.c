// split.c - see split.h.
#include "grading/linear/split.h"

#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/big.h"

void keys_init(struct keys *g, const struct linear_history *h)
{
    g->h = h;
    g->begin = xcalloc(h->keys.count + 2, sizeof g->begin[0]);
    g->at = NULL;
    if (h->keys.count <= 1) { // empty transactions have no key
        g->begin[1] = h->count;
        return;
    }
    g->at = big_alloc(h->count + 1, sizeof g->at[0]);
    for (size_t i = 0; i < h->count; i++)
        g->begin[h->ops[i].key + 2]++;
    for (size_t i = 2; i < h->keys.count + 2; i++)
        g->begin[i] += g->begin[i - 1];
    for (size_t i = 0; i < h->count; i++)
        g->at[g->begin[h->ops[i].key + 1]++] = (uint32_t)i;
}

void keys_release(struct keys *g)
{
    free(g->at);
    free(g->begin);
}

struct key_ops keys_ops(const struct keys *g, uint32_t key)
{
    return (struct key_ops){.h = g->h,
                            .mine =
                                g->at != NULL ? g->at + g->begin[key] : NULL,
                            .count = g->begin[key + 1] - g->begin[key],
                            .key = key};
}

struct linear_history key_history(const struct key_ops *k)
{
    struct linear_history h = linear_history_of(k->h, k->key);
    enum linear_type type =
        k->count > 0 ? linear_type_of(key_op(k, 0)->kind) : LINEAR_REGISTER;
    h.begins_absent =
        h.begins_absent || type == LINEAR_SET || type == LINEAR_QUEUE;
    return h;
}

// --- Sets ------------------------------------------------------------------

void elements_init(struct elements *e, const struct key_ops *k)
{
    struct texts texts;
    texts_init(&texts);
    uint32_t *element = xcalloc(k->count + 1, sizeof element[0]);
    for (uint32_t i = 0; i < k->count; i++)
        element[i] = texts_add(&texts, key_op(k, i)->argument, NULL);
    e->count = texts.count;
    e->begin = xcalloc(e->count + 2, sizeof e->begin[0]);
    e->mine = xcalloc(k->count + 1, sizeof e->mine[0]);
    for (size_t i = 0; i < k->count; i++)
        e->begin[element[i] + 2]++;
    for (size_t i = 2; i < e->count + 2; i++)
        e->begin[i] += e->begin[i - 1];
    for (size_t i = 0; i < k->count; i++)
        e->mine[e->begin[element[i] + 1]++] = key_index(k, (uint32_t)i);
    free(element);
    texts_release(&texts);
}

void elements_release(struct elements *e)
{
    free(e->begin);
    free(e->mine);
}

struct key_ops elements_ops(const struct elements *e, const struct key_ops *k,
                            size_t i)
{
    return (struct key_ops){.h = k->h,
                            .mine = e->mine + e->begin[i],
                            .count = e->begin[i + 1] - e->begin[i],
                            .key = k->key};
}

bool key_is_set(const struct key_ops *k)
{
    return k->count > 0 && linear_type_of(key_op(k, 0)->kind) == LINEAR_SET;
}
