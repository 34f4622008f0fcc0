// table.h - a hash table of writes, indexed by key and value; private.
#ifndef GRADING_LINEAR_TXNS_TABLE_H
#define GRADING_LINEAR_TXNS_TABLE_H

#include "grading/linear/txns.h"

struct table_slot {
    uint32_t hash;
    uint32_t act; // UINT32_MAX: free
};

struct table {
    const struct linear_act *acts;
    struct table_slot *slots; // open addressing, at most half full; owned
    uint32_t mask;
};

// Makes room for `count` entries, which are indices into `acts`.
void table_init(struct table *t, const struct linear_act *acts, size_t count);
void table_release(struct table *t);

// Returns the access that wrote the value to the key, or UINT32_MAX.
uint32_t table_find(const struct table *t, uint32_t key, struct slice value);
// Adds acts[act] and returns UINT32_MAX. If the same write is already there,
// keeps that one and returns its index.
uint32_t table_add(struct table *t, uint32_t act);
// Prefetches the slot for a value that will soon be needed. Returns the hash,
// for the two functions below.
uint32_t table_prefetch(const struct table *t, uint32_t key,
                        struct slice value);
uint32_t table_add_hashed(struct table *t, uint32_t act, uint32_t hash);
uint32_t table_find_hashed(const struct table *t, uint32_t key,
                           struct slice value, uint32_t hash);

#endif
