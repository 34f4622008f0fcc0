// pair.h - calls and their returns, one event after another: which operation
// is whose, and at which position. Positions are 1, 2, 3, ..., in the order of
// the file or, if the marks of the events contradict it, in that of the marks.
#ifndef GRADING_LINEAR_READ_PAIR_H
#define GRADING_LINEAR_READ_PAIR_H

#include "grading/linear/history.h"

constexpr size_t PAIR_NONE = SIZE_MAX; // no operation

struct pairing {
    struct linear_history *h;
    size_t *open; // by client: its operation, or PAIR_NONE
    size_t room;
    int64_t position; // of the last event
    size_t op;        // of the last event

    // What orders the events, by position: a time or an index; -1: not told.
    int64_t *marks; // owned; none is kept before the first that is told
    size_t mark_room;
    int64_t last_mark;
    bool unmarked;                  // an event has none
    const unsigned char *unordered; // the first event, in the file, whose mark
                                    // is lower than an earlier one; or NULL
};

void pairing_init(struct pairing *p, struct linear_history *h);
void pairing_release(struct pairing *p);

// The operation that the client has open.
size_t pairing_open(const struct pairing *p, uint32_t client);
// It has this one open, which was called in another part of the file.
void pairing_set_open(struct pairing *p, uint32_t client, size_t op);
// Adds one for a client that has none open; MAYBE until it returns. `time` is
// kept if it is 0 or more; so below.
struct linear_op *pairing_call(struct pairing *p, uint32_t client,
                               int64_t time);
// It returns, with this outcome.
struct linear_op *pairing_return(struct pairing *p, uint32_t client,
                                 enum linear_outcome outcome, int64_t time);

// The mark of the last event, which is at `at` in the file.
void pairing_mark(struct pairing *p, int64_t mark, const unsigned char *at);
// Behind the last event: puts all in the order of their marks, if that is not
// the order of the file. Events with the same mark overlap. NULL, or why there
// is no such order: constant.
const char *pairing_sort(struct pairing *p);

#endif
