// split.h - groups operations by key, and a set's by element; private.
//
// Keys are checked one by one, and so are elements: linearizability is local.
#ifndef GRADING_LINEAR_SPLIT_H
#define GRADING_LINEAR_SPLIT_H

#include "grading/linear/key.h"

// The operations of each key, in their order.
struct keys {
    const struct linear_history *h;
    uint32_t *at;  // owned; key k has at[begin[k]] up to at[begin[k + 1]]; NULL
                   // if there is at most one key
    size_t *begin; // owned
};

void keys_init(struct keys *g, const struct linear_history *h);
void keys_release(struct keys *g);
struct key_ops keys_ops(const struct keys *g, uint32_t key);

// Returns a shallow copy of the history, with the key's initial value. Sets and
// queues start empty, whatever the initial value of registers.
struct linear_history key_history(const struct key_ops *k);

// The operations of each element of a set.
struct elements {
    size_t *begin; // element i has mine[begin[i]] up to mine[begin[i + 1]]
    uint32_t *mine;
    size_t count;
};

bool key_is_set(const struct key_ops *k);
void elements_init(struct elements *e, const struct key_ops *k);
void elements_release(struct elements *e);
struct key_ops elements_ops(const struct elements *e, const struct key_ops *k,
                            size_t i);

#endif
