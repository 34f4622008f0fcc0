// past.h - the state that forgotten operations have left; private.
//
// A *past* is a short sequential history that leads to the same state: one Put
// for a register, an Add for each element of a set, and so on. A custom model's
// state is stored as the key's initial value. A past owns all its strings.
#ifndef GRADING_LINEAR_WATCH_PAST_H
#define GRADING_LINEAR_WATCH_PAST_H

#include "grading/linear/linear.h"

// Creates an empty past with the keys of *h; linear_history_release frees it.
void past_init(struct linear_history *past, const struct linear_history *h);

// Adds the state that h->ops[order[0]], h->ops[order[1]], ... leave in `key`,
// or in all keys for transactions. Several VPuts collapse into one.
void past_add(struct linear_history *past, const struct linear_history *h,
              uint32_t key, const size_t *order, size_t count);

// Returns the index in `order` of the Enqueue of the front item that the
// operations leave in a queue, or `count` if they leave it empty.
size_t past_queue_front(const struct linear_history *h, const size_t *order,
                        size_t count);

// Sets *out to *past followed by *recent, borrowing from both. Keys keep their
// numbers from the past.
void past_join(const struct linear_history *past,
               const struct linear_history *recent, struct linear_history *out);

#endif
