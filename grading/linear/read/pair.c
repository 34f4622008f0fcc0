// pair.c - see pair.h.
#include "grading/linear/read/pair.h"

#include <assert.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "grading/linear/big.h"

enum {
    ROOM_LEAST = 64,
};

void pairing_init(struct pairing *p, struct linear_history *h)
{
    *p = (struct pairing){.h = h};
}

void pairing_release(struct pairing *p)
{
    free(p->open);
    free(p->marks);
    pairing_init(p, p->h);
}

size_t pairing_open(const struct pairing *p, uint32_t client)
{
    return client < p->room ? p->open[client] : PAIR_NONE;
}

void pairing_set_open(struct pairing *p, uint32_t client, size_t op)
{
    if (client >= p->room) {
        size_t room = p->room > 0 ? 2 * p->room : ROOM_LEAST;
        while (room <= client)
            room *= 2;
        p->open = big_grow(p->open, p->room, room, sizeof p->open[0]);
        while (p->room < room)
            p->open[p->room++] = PAIR_NONE;
    }
    p->open[client] = op;
}

static void set_time(struct pairing *p, size_t op, int which, int64_t time)
{
    if (time < 0)
        return;
    linear_history_keep_times(p->h);
    p->h->times[op][which] = time;
}

struct linear_op *pairing_call(struct pairing *p, uint32_t client, int64_t time)
{
    assert(pairing_open(p, client) == PAIR_NONE);
    linear_history_add(p->h);
    size_t at = p->h->count - 1;
    pairing_set_open(p, client, at);
    p->op = at;
    set_time(p, at, 0, time);
    struct linear_op *op = &p->h->ops[at];
    op->call = ++p->position;
    op->client = client;
    op->outcome = LINEAR_MAYBE;
    return op;
}

struct linear_op *pairing_return(struct pairing *p, uint32_t client,
                                 enum linear_outcome outcome, int64_t time)
{
    size_t at = pairing_open(p, client);
    assert(at != PAIR_NONE);
    pairing_set_open(p, client, PAIR_NONE);
    p->op = at;
    set_time(p, at, 1, time);
    struct linear_op *op = &p->h->ops[at];
    p->position++;
    op->outcome = (uint8_t)outcome;
    if (outcome != LINEAR_MAYBE)
        op->ret = p->position;
    return op;
}

// --- The order of marks -----------------------------------------------------

void pairing_mark(struct pairing *p, int64_t mark, const unsigned char *at)
{
    p->unmarked = p->unmarked || mark < 0;
    if (p->unordered == NULL && mark >= 0 && mark < p->last_mark)
        p->unordered = at;
    p->last_mark = mark > p->last_mark ? mark : p->last_mark;
    if (p->unmarked)
        return; // there will be no other order
    size_t position = (size_t)p->position;
    if (position >= p->mark_room) {
        size_t room = 2 * position + ROOM_LEAST;
        p->marks = big_grow(p->marks, p->mark_room, room, sizeof p->marks[0]);
        p->mark_room = room;
    }
    p->marks[position] = mark;
}

struct marked {
    int64_t mark;
    int64_t position; // in the file
    bool calls;
};

static int by_mark(const void *a, const void *b)
{
    const struct marked *x = a;
    const struct marked *y = b;
    if (x->mark != y->mark)
        return x->mark < y->mark ? -1 : 1;
    if (x->calls != y->calls)
        return x->calls ? -1 : 1;
    return (x->position > y->position) - (x->position < y->position);
}

// The position behind all events up to the mark.
static int64_t position_of(const struct marked *events, size_t count,
                           int64_t mark)
{
    size_t low = 0;
    size_t high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (events[middle].mark <= mark)
            low = middle + 1;
        else
            high = middle;
    }
    return (int64_t)low;
}

// No client's event is before an earlier one of its own: ranks by position.
static bool keeps_clients(const struct pairing *p)
{
    int64_t *last = xcalloc(p->h->clients.count + 1, sizeof last[0]);
    bool fine = true;
    for (size_t i = 0; i < p->h->count && fine; i++) {
        const struct linear_op *op = &p->h->ops[i];
        int64_t called = p->marks[op->call];
        int64_t ended = op->ret == LINEAR_PENDING ? called : p->marks[op->ret];
        fine = last[op->client] <= called && called <= ended;
        last[op->client] = ended;
    }
    free(last);
    return fine;
}

const char *pairing_sort(struct pairing *p)
{
    struct linear_history *h = p->h;
    size_t count = (size_t)p->position;
    if (p->unordered == NULL)
        return NULL;
    if (p->unmarked)
        return "the times contradict the order of the events, and some events "
               "have none";
    if (!keeps_clients(p))
        return "the times of a client's events contradict their order";
    struct marked *events = xcalloc(count + 1, sizeof events[0]);
    for (size_t i = 0; i < count; i++)
        events[i] = (struct marked){p->marks[i + 1], (int64_t)i + 1, false};
    for (size_t i = 0; i < h->count; i++)
        events[h->ops[i].call - 1].calls = true;
    qsort(events, count, sizeof events[0], by_mark);
    h->in_file = xcalloc(count + 1, sizeof h->in_file[0]);
    h->in_file_count = count + 1;
    int64_t *ranks = p->marks; // not needed any more
    for (size_t i = 0; i < count; i++) {
        h->in_file[i + 1] = events[i].position;
        ranks[events[i].position] = (int64_t)i + 1;
    }
    for (size_t i = 0; i < h->count; i++) {
        struct linear_op *op = &h->ops[i];
        op->call = ranks[op->call];
        if (op->ret != LINEAR_PENDING)
            op->ret = ranks[op->ret];
    }
    for (size_t i = 0; i < h->note_count; i++)
        h->notes[i].at = position_of(events, count, h->notes[i].mark);
    free(events);
    return NULL;
}
