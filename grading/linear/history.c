// history.c - see history.h. Kept texts stand in big pieces, one behind the
// other.
#include "grading/linear/history.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "common/runtime/alloc.h"
#include "grading/linear/big.h"

enum {
    PIECE = 64 * 1024,
    ROOM_LEAST = 64,
    AHEAD = 8, // records: fetched from memory before they are filled
};

struct linear_memory {
    struct linear_memory *next;
    size_t used;
    size_t size;
    unsigned char bytes[];
};

void linear_history_init(struct linear_history *h)
{
    *h = (struct linear_history){.begins_absent = true};
    texts_init(&h->clients);
    texts_init(&h->keys);
}

void linear_history_init_like(struct linear_history *h,
                              const struct linear_history *other)
{
    linear_history_init(h);
    h->begins_absent = other->begins_absent;
    h->begins_any = other->begins_any;
    h->begins_with_state = other->begins_with_state;
    h->init = other->init;
    h->model = other->model;
    h->elle = other->elle;
    h->string_keys = other->string_keys;
    h->string_values = other->string_values;
}

void linear_history_release(struct linear_history *h)
{
    while (h->memory != NULL) {
        struct linear_memory *next = h->memory->next;
        free(h->memory);
        h->memory = next;
    }
    if (h->mapped != NULL)
        munmap(h->mapped, h->mapped_size);
    texts_release(&h->clients);
    texts_release(&h->keys);
    free(h->ops);
    free(h->times);
    free(h->acts);
    free(h->notes);
    free(h->places);
    free(h->in_file);
    free(h->begins);
    linear_history_init(h);
}

void linear_history_expect(struct linear_history *h, size_t count)
{
    if (count <= h->room)
        return;
    h->room = count;
    h->ops = big_grow(h->ops, h->count, h->room, sizeof h->ops[0]);
    if (h->times != NULL)
        h->times = big_grow(h->times, h->count, h->room, sizeof h->times[0]);
}

struct linear_op *linear_history_add(struct linear_history *h)
{
    if (h->count == h->room)
        linear_history_expect(h, h->room + h->room / 2 + ROOM_LEAST);
    struct linear_op *op = &h->ops[h->count];
    if (h->times != NULL)
        h->times[h->count][0] = h->times[h->count][1] = LINEAR_PENDING;
    h->count++;
    if (h->count + AHEAD < h->room)
        __builtin_prefetch(op + AHEAD, 1);
    *op = (struct linear_op){.ret = LINEAR_PENDING,
                             .wanted = LINEAR_NO_VERSION,
                             .version = LINEAR_NO_VERSION};
    return op;
}

void linear_history_keep_times(struct linear_history *h)
{
    if (h->times != NULL)
        return;
    linear_history_expect(h, ROOM_LEAST);
    h->times = big_alloc(h->room, sizeof h->times[0]);
    for (size_t i = 0; i < h->count; i++)
        h->times[i][0] = h->times[i][1] = LINEAR_PENDING;
}

struct linear_note *linear_history_note(struct linear_history *h, int64_t at,
                                        struct slice who, struct slice text)
{
    if (h->note_count == h->note_room) {
        h->note_room = h->note_room > 0 ? 2 * h->note_room : ROOM_LEAST;
        h->notes = xrealloc(h->notes, h->note_room * sizeof h->notes[0]);
    }
    struct linear_note *note = &h->notes[h->note_count++];
    *note = (struct linear_note){at, who, text, -1};
    return note;
}

unsigned char *linear_history_reserve(struct linear_history *h, size_t size)
{
    struct linear_memory *m = h->memory;
    if (m == NULL || m->size - m->used < size) {
        size_t room = size > PIECE ? size : PIECE;
        m = xmalloc(sizeof *m + room);
        m->next = h->memory;
        m->used = 0;
        m->size = room;
        h->memory = m;
    }
    unsigned char *at = m->bytes + m->used;
    m->used += size;
    return at;
}

struct slice linear_history_keep(struct linear_history *h, const void *data,
                                 size_t size)
{
    unsigned char *at = linear_history_reserve(h, size);
    if (size > 0)
        memcpy(at, data, size);
    return slice_of(at, size);
}

struct slice linear_history_join(struct linear_history *h, struct slice head,
                                 struct slice tail)
{
    unsigned char *at = linear_history_reserve(h, head.size + tail.size);
    if (head.size > 0)
        memcpy(at, head.data, head.size);
    if (tail.size > 0)
        memcpy(at + head.size, tail.data, tail.size);
    return slice_of(at, head.size + tail.size);
}

void linear_history_take_memory(struct linear_history *h,
                                struct linear_history *from)
{
    struct linear_memory **end = &h->memory;
    while (*end != NULL)
        end = &(*end)->next;
    *end = from->memory;
    from->memory = NULL;
}

struct linear_history linear_history_of(const struct linear_history *h,
                                        uint32_t key)
{
    struct linear_history its = *h;
    if (h->begins != NULL) {
        its.begins_absent = h->begins[key].absent;
        its.init = h->begins[key].value;
        its.begins = NULL;
    }
    return its;
}

const char *linear_place_name(const struct linear_history *h)
{
    return h->place_name != NULL ? h->place_name : "time";
}

int64_t linear_place_of(const struct linear_history *h, int64_t position)
{
    for (size_t i = 0; i < h->place_count; i++)
        if (h->places[i].position == position)
            return h->places[i].number;
    return position;
}
