// table.c - see table.h.
#include "grading/linear/txns/table.h"

#include <stdlib.h>
#include <string.h>

#include "grading/linear/big.h"

enum {
    SLOTS_LEAST = 16,
    FREE = UINT32_MAX,
};

void table_init(struct table *t, const struct linear_act *acts, size_t count)
{
    size_t slots = SLOTS_LEAST;
    while (slots < 2 * count)
        slots *= 2;
    t->acts = acts;
    t->mask = (uint32_t)(slots - 1);
    t->slots = big_alloc(slots, sizeof t->slots[0]);
    memset(t->slots, 0xff, slots * sizeof t->slots[0]); // marks all slots FREE
}

void table_release(struct table *t)
{
    free(t->slots);
    t->slots = NULL;
}

static uint32_t hash_of(uint32_t key, struct slice value)
{
    return texts_hash(value) ^ (key + 1) * UINT32_C(2654435761);
}

// The slot of a value, or the free one where it belongs.
static inline struct table_slot *slot_of(const struct table *t, uint32_t hash,
                                         uint32_t key, struct slice value)
{
    for (uint32_t i = hash & t->mask;; i = (i + 1) & t->mask) {
        struct table_slot *slot = &t->slots[i]; // ends: some are free
        if (slot->act == FREE ||
            (slot->hash == hash && t->acts[slot->act].key == key &&
             slice_equal(t->acts[slot->act].written, value)))
            return slot;
    }
}

uint32_t table_find(const struct table *t, uint32_t key, struct slice value)
{
    return slot_of(t, hash_of(key, value), key, value)->act;
}

uint32_t table_add_hashed(struct table *t, uint32_t act, uint32_t hash)
{
    const struct linear_act *a = &t->acts[act];
    struct table_slot *slot = slot_of(t, hash, a->key, a->written);
    uint32_t other = slot->act;
    if (other == FREE)
        *slot = (struct table_slot){hash, act};
    return other;
}

uint32_t table_add(struct table *t, uint32_t act)
{
    return table_add_hashed(t, act,
                            hash_of(t->acts[act].key, t->acts[act].written));
}

uint32_t table_prefetch(const struct table *t, uint32_t key, struct slice value)
{
    uint32_t hash = hash_of(key, value);
    __builtin_prefetch(&t->slots[hash & t->mask]);
    return hash;
}

uint32_t table_find_hashed(const struct table *t, uint32_t key,
                           struct slice value, uint32_t hash)
{
    return slot_of(t, hash, key, value)->act;
}
