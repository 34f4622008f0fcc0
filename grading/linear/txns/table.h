// table.h - written values by key: a table of acts; private.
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

// Room for `count` of these acts.
void table_init(struct table *t, const struct linear_act *acts, size_t count);
void table_release(struct table *t);

// The act that has written the value to the key; UINT32_MAX: none is known.
uint32_t table_find(const struct table *t, uint32_t key, struct slice value);
// Adds acts[act]. UINT32_MAX, or the one that has written the same, which
// stays.
uint32_t table_add(struct table *t, uint32_t act);
// The value will be asked for soon: its slot is fetched from memory. Returns
// the hash, for the next two.
uint32_t table_expect(const struct table *t, uint32_t key, struct slice value);
uint32_t table_add_hashed(struct table *t, uint32_t act, uint32_t hash);
uint32_t table_find_hashed(const struct table *t, uint32_t key,
                           struct slice value, uint32_t hash);

#endif
