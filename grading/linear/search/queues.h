// queues.h - numbers the possible contents of a queue; private to the search.
//
// A queue is stored as a pair: the queue without its last item, and that item.
// Equal queues get the same number.
#ifndef GRADING_LINEAR_SEARCH_QUEUES_H
#define GRADING_LINEAR_SEARCH_QUEUES_H

#include "grading/linear/search/records.h"

enum {
    QUEUE_EMPTY = 0,
    QUEUE_NO_FRONT = UINT32_MAX, // the front of an empty queue
};

struct queues {
    struct records all; // pairs of a shorter queue and a last item
    uint32_t *fronts;   // by record: the queue's first item; owned
    size_t room;
};

void queues_init(struct queues *q);
void queues_release(struct queues *q);

uint32_t queues_push(struct queues *q, uint32_t queue, uint32_t item);
// Returns the queue without its first item. An empty queue stays empty.
uint32_t queues_pop(struct queues *q, uint32_t queue);
uint32_t queues_front(const struct queues *q, uint32_t queue);

#endif
