// segment.c - see segment.h.
//
// The reader believes nothing: sizes and offsets are checked against the file
// before they are used, for a file may be cut off or be something else.
#include "lab1-mapreduce/engine/segment.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "lab1-mapreduce/engine/batch.h"
#include "lab1-mapreduce/engine/block.h"
#include "lab1-mapreduce/engine/checksum.h"
#include "lab1-mapreduce/engine/input.h"

enum {
    NUMBER = 8,         // bytes of a number in the trailer
    TAIL = 2 * NUMBER,  // bytes of `reduces` and the magic number
    ENTRY = 2 * NUMBER, // bytes of a partition's offset and checksum
    RECORD_MAX = 256 << 20,
};

static void number_put(unsigned char *to, uint64_t number)
{
    for (int i = 0; i < NUMBER; i++)
        to[i] = (unsigned char)(number >> (8 * i));
}

static uint64_t number_at(const unsigned char *from)
{
    uint64_t number = 0;
    for (int i = 0; i < NUMBER; i++)
        number |= (uint64_t)from[i] << (8 * i);
    return number;
}

// --- Writing ---------------------------------------------------------------

struct partition {
    uint64_t start;
    uint64_t checksum;
};

struct segment_writer {
    struct batch *file;
    uint64_t offset; // where the next record begins
    uint32_t reduces;
    uint32_t begun;                // partitions [0, begun) have their start
    struct partition partitions[]; // `reduces` of them
};

int segment_begin(const char *draft, const char *path, uint32_t reduces,
                  struct segment_writer **out)
{
    assert(reduces > 0);
    struct batch *file;
    int err = batch_begin(draft, path, &file);
    if (err != ERR_OK)
        return err;
    struct segment_writer *w =
        xcalloc(1, sizeof *w + reduces * sizeof w->partitions[0]);
    w->file = file;
    w->reduces = reduces;
    *out = w;
    return ERR_OK;
}

static void begin_partitions(struct segment_writer *w, uint32_t count)
{
    while (w->begun < count)
        w->partitions[w->begun++] =
            (struct partition){w->offset, CHECKSUM_EMPTY};
}

static void append(struct segment_writer *w, struct slice bytes)
{
    struct partition *last = &w->partitions[w->begun - 1];
    last->checksum = checksum_add(last->checksum, bytes);
    w->offset += bytes.size;
    batch_append(w->file, bytes);
}

static void add_record(struct segment_writer *w, struct slice key,
                       struct slice block)
{
    unsigned char head[2 * VARINT_MAX];
    size_t size = varint_put(head, key.size);
    size += varint_put(head + size, block.size);
    append(w, slice_of(head, size));
    append(w, key);
    append(w, block);
}

// The values at the front of *rest that make one record: as many as fit, one
// at least.
static struct slice take_record(struct slice *rest)
{
    const unsigned char *begin = rest->data;
    if (rest->size <= SEGMENT_BLOCK_MAX) {
        *rest = slice_of(begin + rest->size, 0);
        return slice_of(begin, (size_t)(rest->data - begin));
    }
    struct slice after = *rest;
    struct slice value;
    while (block_take(&after, &value)) {
        bool fits = after.data - begin <= SEGMENT_BLOCK_MAX;
        if (fits || rest->data == begin)
            *rest = after;
        if (!fits)
            break;
    }
    return slice_of(begin, (size_t)(rest->data - begin));
}

int segment_add(struct segment_writer *w, uint32_t partition, struct slice key,
                struct slice block)
{
    assert(partition < w->reduces && partition + 1 >= w->begun);
    begin_partitions(w, partition + 1);
    while (block.size > 0)
        add_record(w, key, take_record(&block));
    return batch_error(w->file);
}

static void add_trailer(struct segment_writer *w)
{
    begin_partitions(w, w->reduces);
    size_t size = (size_t)w->reduces * ENTRY + NUMBER + TAIL;
    unsigned char *trailer = xmalloc(size);
    for (size_t i = 0; i < w->reduces; i++) {
        number_put(trailer + i * ENTRY, w->partitions[i].start);
        number_put(trailer + i * ENTRY + NUMBER, w->partitions[i].checksum);
    }
    number_put(trailer + size - TAIL - NUMBER, w->offset);
    number_put(trailer + size - TAIL, w->reduces);
    number_put(trailer + size - NUMBER, SEGMENT_MAGIC);
    batch_append(w->file, slice_of(trailer, size));
    free(trailer);
}

int segment_commit(struct segment_writer *w)
{
    add_trailer(w);
    int err = batch_commit(w->file);
    free(w);
    return err;
}

void segment_abandon(struct segment_writer *w)
{
    if (w == NULL)
        return;
    batch_abandon(w->file);
    free(w);
}

// --- Reading ---------------------------------------------------------------

struct segment_reader {
    char *path;
    uint64_t at;  // where the next read begins
    uint64_t end; // of the partition
    size_t step;
    struct buf bytes; // what was read; its untaken bytes end at `at`
    size_t taken;     // bytes at its front that have been handed out
};

// Reads `count` numbers in a row into *numbers[0], *numbers[1], and so on.
static int read_numbers(const char *path, uint64_t offset,
                        uint64_t *const *numbers, size_t count)
{
    struct buf bytes;
    buf_init(&bytes, count * NUMBER);
    int err = input_read(path, offset, count * NUMBER, &bytes);
    for (size_t i = 0; i < count && err == ERR_OK; i++)
        *numbers[i] = number_at(bytes.data + i * NUMBER);
    buf_release(&bytes);
    return err;
}

// Finds where the partition begins and ends, and its checksum.
static int read_trailer(const char *path, uint32_t partition, uint64_t *start,
                        uint64_t *end, uint64_t *checksum)
{
    uint64_t size;
    int err = input_size(path, &size);
    if (err != ERR_OK)
        return err;
    if (size < TAIL + NUMBER)
        return ERR_PROTO;

    uint64_t reduces = 0;
    uint64_t magic = 0;
    err = read_numbers(path, size - TAIL, (uint64_t *[]){&reduces, &magic}, 2);
    if (err != ERR_OK)
        return err;
    if (magic != SEGMENT_MAGIC || partition >= reduces ||
        reduces > (size - TAIL - NUMBER) / ENTRY)
        return ERR_PROTO;

    uint64_t trailer = size - TAIL - NUMBER - reduces * ENTRY;
    err = read_numbers(path, trailer + partition * (uint64_t)ENTRY,
                       (uint64_t *[]){start, checksum, end}, 3);
    if (err == ERR_OK && (*start > *end || *end > trailer))
        err = ERR_PROTO;
    return err;
}

int segment_open(const char *path, uint32_t partition, size_t step,
                 struct segment_reader **out)
{
    assert(step >= 2 * (size_t)VARINT_MAX); // the sizes of a record
    uint64_t start;
    uint64_t end;
    uint64_t recorded;
    uint64_t checksum = CHECKSUM_EMPTY;
    int err = read_trailer(path, partition, &start, &end, &recorded);
    if (err == ERR_OK)
        err = input_checksum(path, start, end - start, &checksum);
    if (err != ERR_OK)
        return err;
    if (checksum != recorded)
        return ERR_PROTO;

    struct segment_reader *r = xcalloc(1, sizeof *r);
    r->path = xstrdup(path);
    r->at = start;
    r->end = end;
    r->step = step;
    buf_init(&r->bytes, step);
    *out = r;
    return ERR_OK;
}

void segment_close(struct segment_reader *r)
{
    if (r == NULL)
        return;
    buf_release(&r->bytes);
    free(r->path);
    free(r);
}

static struct slice untaken(const struct segment_reader *r)
{
    if (r->bytes.size == 0)
        return (struct slice){};
    return slice_of(r->bytes.data + r->taken, r->bytes.size - r->taken);
}

// Drops what was taken, and fills the buffer up to a step.
static int read_more(struct segment_reader *r)
{
    struct slice rest = untaken(r);
    if (rest.size > 0)
        memmove(r->bytes.data, rest.data, rest.size);
    r->bytes.size = rest.size;
    r->taken = 0;

    uint64_t left = r->end - r->at;
    size_t step = r->step - rest.size;
    step = left < step ? (size_t)left : step;
    if (step == 0)
        return ERR_OK;
    int err = input_read(r->path, r->at, step, &r->bytes);
    if (err == ERR_OK)
        r->at += step;
    return err;
}

// Takes a field of `size` bytes, which begins at `offset`, off the front of
// *rest: as much of it as is there.
static struct field take_field(const struct segment_reader *r,
                               struct slice *rest, uint64_t offset, size_t size)
{
    size_t here = size < rest->size ? size : rest->size;
    struct field f = {{rest->data, here}, size, r->path, offset};
    rest->data += here;
    rest->size -= here;
    return f;
}

// Finds the next record in the buffer, which has *rest behind it. False if its
// sizes are not there, or lead beyond the partition.
static bool find_record(const struct segment_reader *r, struct slice *rest,
                        struct field *key, struct field *block)
{
    uint64_t key_size;
    uint64_t block_bytes;
    *rest = untaken(r);
    if (!varint_take(rest, &key_size) || !varint_take(rest, &block_bytes))
        return false;
    uint64_t offset = r->at - rest->size;
    if (key_size > RECORD_MAX || block_bytes > RECORD_MAX - key_size ||
        key_size + block_bytes > r->end - offset)
        return false;
    *key = take_field(r, rest, offset, (size_t)key_size);
    *block = take_field(r, rest, offset + key_size, (size_t)block_bytes);
    return true;
}

int segment_next(struct segment_reader *r, struct field *key,
                 struct field *block)
{
    if (r->taken == r->bytes.size && r->at == r->end)
        return READ_END;
    struct slice rest;
    if (!find_record(r, &rest, key, block) ||
        block->offset + block->size > r->at) {
        int err = read_more(r);
        if (err != ERR_OK)
            return err;
        if (!find_record(r, &rest, key, block))
            return ERR_PROTO;
    }
    r->taken = r->bytes.size - rest.size;
    if (block->offset + block->size > r->at) // the rest stays in the file
        r->at = block->offset + block->size;
    return ERR_OK;
}

int field_read(const struct field *f, size_t from, size_t size,
               struct buf *room, struct slice *out)
{
    assert(from + size <= f->size);
    if (from + size <= f->head.size) {
        *out = (struct slice){f->head.data + from, size};
        return ERR_OK;
    }
    buf_clear(room);
    int err = input_read(f->path, f->offset + from, size, room);
    *out = buf_slice(room);
    return err;
}
