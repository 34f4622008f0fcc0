// acts.h - stores a history's accesses (struct linear_act); private.
#ifndef GRADING_LINEAR_TXNS_ACTS_H
#define GRADING_LINEAR_TXNS_ACTS_H

#include "grading/linear/txns.h"

// Makes `op`, the history's last operation, a transaction with no accesses.
void acts_begin(struct linear_history *h, struct linear_op *op);
// Adds a zeroed access to `op`, which must be the last transaction to have
// gained one. The pointer is valid until the next access is added.
struct linear_act *acts_add(struct linear_history *h, struct linear_op *op);
// Reserves room for `count` accesses in total.
void acts_expect(struct linear_history *h, size_t count);
// Appends the accesses of `from`, whose operations are in h->ops from index
// `first` on. Key k of `from` becomes keys[k], unless `keys` is NULL.
void acts_append(struct linear_history *h, const struct linear_history *from,
                 size_t first, const uint32_t *keys);

// elle.c: removes the first item from a list that was read. Returns false if
// the list is empty.
bool acts_take_item(struct slice *list, struct slice *item);

static inline bool is_txns(const struct linear_history *h)
{
    return h->count > 0 && h->ops[0].kind == LINEAR_TXN;
}

#endif
