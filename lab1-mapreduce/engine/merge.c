// merge.c - a heap of segments, the one with the smallest key on top.
//
// A group is all records with one key. Those of one file follow each other,
// and among equal keys the file with the smallest index is on top, so values
// come in the order of the files without being stored. Of each file only
// a buffer of fixed size is in memory. A longer record is read when it is on
// top; until then its key is compared in the file, piece by piece.
#include "lab1-mapreduce/engine/merge.h"

#include <assert.h>
#include <stdlib.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "lab1-mapreduce/engine/block.h"
#include "lab1-mapreduce/engine/input.h"
#include "lab1-mapreduce/engine/segment.h"

enum {
    STEP_MIN = 4 * 1024, // bytes read at a time from one file
    STEP_MAX = 256 * 1024,
    FIELD_MAX = 256 << 20,
};

struct source {
    struct segment_reader *reader;
    struct field key; // of its record that comes next
    struct field block;
};

struct merge {
    struct values values; // those of `key`
    struct source *sources;
    size_t count;
    size_t *heap; // indexes of the sources that are not at their end
    size_t heap_size;
    struct field key;   // the group's, all in memory: in key_room
    struct slice block; // values of the group, of the source on top
    bool in_group;      // the source on top stands at a record of the group
    struct buf key_room;
    struct buf block_room; // for a long block
    struct buf pieces[2];  // of two long keys that are compared
    int err;
    size_t wrong;
};

static void fail(struct merge *m, size_t wrong, int err)
{
    m->err = err;
    m->wrong = wrong;
    m->in_group = false;
}

// As field_read, for a field of source `i`. An error fails the merge.
static struct slice read_field(struct merge *m, size_t i, const struct field *f,
                               size_t from, size_t size, struct buf *room)
{
    struct slice bytes;
    int err = field_read(f, from, size, room, &bytes);
    if (err != ERR_OK)
        fail(m, i, err);
    return bytes;
}

// As slice_compare, for the key of source `a` and a key of source `b`.
static int compare_keys(struct merge *m, size_t a, size_t b,
                        const struct field *right)
{
    const struct field *left = &m->sources[a].key;
    if (left->head.size == left->size && right->head.size == right->size)
        return slice_compare(left->head, right->head);
    size_t common = left->size < right->size ? left->size : right->size;
    size_t step = STEP_MIN / 2; // most keys differ within their heads
    for (size_t at = 0; at < common && m->err == ERR_OK;) {
        size_t size = common - at < step ? common - at : step;
        struct slice one = read_field(m, a, left, at, size, &m->pieces[0]);
        struct slice other = read_field(m, b, right, at, size, &m->pieces[1]);
        int order = slice_compare(one, other);
        if (order != 0)
            return order;
        at += size;
        step = STEP_MAX;
    }
    return (left->size > right->size) - (left->size < right->size);
}

// Equal keys come in the order of the files.
static bool comes_first(struct merge *m, size_t a, size_t b)
{
    int order = compare_keys(m, a, b, &m->sources[b].key);
    return order < 0 || (order == 0 && a < b);
}

// Moves the source at heap place `at` down to where it belongs.
static void sift_down(struct merge *m, size_t at)
{
    for (;;) { // ends: `at` grows
        size_t least = at;
        for (size_t child = 2 * at + 1; child <= 2 * at + 2; child++)
            if (child < m->heap_size &&
                comes_first(m, m->heap[child], m->heap[least]))
                least = child;
        if (least == at)
            return;
        size_t moved = m->heap[at];
        m->heap[at] = m->heap[least];
        m->heap[least] = moved;
        at = least;
    }
}

static int read_record(struct merge *m, size_t i)
{
    struct source *source = &m->sources[i];
    int err = segment_next(source->reader, &source->key, &source->block);
    if (err != ERR_OK && err != READ_END)
        fail(m, i, err);
    return err;
}

// Puts all sources that have a record into the heap.
static int fill_heap(struct merge *m)
{
    for (size_t i = 0; i < m->count; i++)
        if (read_record(m, i) == ERR_OK)
            m->heap[m->heap_size++] = i;
    for (size_t at = m->heap_size; at > 0; at--)
        sift_down(m, at - 1);
    return m->err;
}

static bool next_value(struct values *values, struct slice *value);

int merge_open(char *const *paths, size_t count, uint32_t partition,
               size_t memory, struct merge **out, size_t *wrong)
{
    struct merge *m = xcalloc(1, sizeof *m);
    m->values.next = next_value;
    m->sources = xcalloc(count + 1, sizeof m->sources[0]);
    m->heap = xcalloc(count + 1, sizeof m->heap[0]);
    buf_init(&m->key_room, FIELD_MAX);
    buf_init(&m->block_room, FIELD_MAX);
    buf_init(&m->pieces[0], STEP_MAX);
    buf_init(&m->pieces[1], STEP_MAX);

    size_t step = memory / (count + 1);
    step = step < STEP_MIN ? STEP_MIN : step > STEP_MAX ? STEP_MAX : step;
    int err = ERR_OK;
    while (err == ERR_OK && m->count < count) {
        struct source *source = &m->sources[m->count];
        err = segment_open(paths[m->count], partition, step, &source->reader);
        if (err != ERR_OK)
            m->wrong = m->count;
        else
            m->count++;
    }
    if (err == ERR_OK)
        err = fill_heap(m);
    if (err == ERR_OK) {
        *out = m;
        return ERR_OK;
    }
    *wrong = m->wrong;
    merge_close(m);
    return err;
}

void merge_close(struct merge *m)
{
    if (m == NULL)
        return;
    for (size_t i = 0; i < m->count; i++)
        segment_close(m->sources[i].reader);
    buf_release(&m->key_room);
    buf_release(&m->block_room);
    buf_release(&m->pieces[0]);
    buf_release(&m->pieces[1]);
    free(m->sources);
    free(m->heap);
    free(m);
}

// The record on top is of the group: its values come next.
static void enter_record(struct merge *m)
{
    size_t top = m->heap[0];
    const struct field *block = &m->sources[top].block;
    m->block = read_field(m, top, block, 0, block->size, &m->block_room);
    m->in_group = m->err == ERR_OK;
}

// Goes to the record that follows the one on top; is it of the group?
static void advance(struct merge *m)
{
    int err = read_record(m, m->heap[0]);
    if (err != ERR_OK)
        m->heap[0] = m->heap[--m->heap_size];
    sift_down(m, 0);
    m->in_group = false;
    size_t top = m->heap[0];
    if (m->err == ERR_OK && m->heap_size > 0 &&
        m->sources[top].key.size == m->key.size &&
        compare_keys(m, top, top, &m->key) == 0)
        enter_record(m);
}

static bool next_value(struct values *values, struct slice *value)
{
    struct merge *m = (struct merge *)values;
    while (m->in_group) { // ends: each turn takes a value or a record
        if (block_take(&m->block, value))
            return true;
        if (m->block.size > 0)
            fail(m, m->heap[0], ERR_PROTO);
        else
            advance(m);
    }
    return false;
}

int merge_next(struct merge *m, struct slice *key)
{
    while (m->in_group)
        advance(m);
    if (m->err != ERR_OK)
        return m->err;
    if (m->heap_size == 0)
        return READ_END;

    const struct field *next = &m->sources[m->heap[0]].key;
    if (next->head.size < next->size) {
        read_field(m, m->heap[0], next, 0, next->size, &m->key_room);
    } else { // the reader's buffer is reused while the group lasts
        buf_clear(&m->key_room);
        int err = buf_append(&m->key_room, next->head.data, next->size);
        assert(err == ERR_OK);
    }
    *key = buf_slice(&m->key_room);
    m->key = (struct field){.head = *key, .size = key->size};
    enter_record(m);
    return m->err;
}

struct values *merge_values(struct merge *m)
{
    return &m->values;
}

size_t merge_wrong(const struct merge *m)
{
    return m->wrong;
}
