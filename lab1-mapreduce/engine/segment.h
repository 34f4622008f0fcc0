// segment.h - the files in which map tasks leave their pairs for reduce tasks.
//
// One file for each map task holds all partitions, one after the other. In a
// partition the records are sorted by key, bytewise; a key may have several,
// which follow each other. Behind the last partition stand the offsets:
//
//     record      key size, block size (varints), key, block (block.h)
//     trailer     each partition's offset and checksum, and then the end of the
//                 last partition
//     last 16 bytes: reduces, SEGMENT_MAGIC
//
// Numbers in the trailer have eight bytes, the lowest first.
#ifndef LAB1_SEGMENT_H
#define LAB1_SEGMENT_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"

constexpr uint64_t SEGMENT_MAGIC = 0x32746773636d4231; // "1Bmcsgt2"

enum {
    SEGMENT_BLOCK_MAX = 4096, // bytes of a block with more than one value
};

// --- Writing ---------------------------------------------------------------

struct segment_writer;

// As outfile_begin: `draft` becomes `path` at the commit.
int segment_begin(const char *draft, const char *path, uint32_t reduces,
                  struct segment_writer **out);

// Adds values of a key; partitions and keys must come in order. A key without
// values leaves nothing.
int segment_add(struct segment_writer *w, uint32_t partition, struct slice key,
                struct slice block);

// As outfile_commit; frees `w`.
int segment_commit(struct segment_writer *w);
void segment_abandon(struct segment_writer *w); // NULL is fine

// --- Reading ---------------------------------------------------------------

struct segment_reader;

// Reads one partition of a file, `step` >= 20 bytes at a time. ERR_OK and
// *out, ERR_PROTO if it is no such file or the partition does not match its
// checksum, or why it cannot be read.
int segment_open(const char *path, uint32_t partition, size_t step,
                 struct segment_reader **out);
void segment_close(struct segment_reader *r); // NULL is fine

// The key or the block of a record. A reader holds at most `step` bytes, so of
// a longer record only the beginning is in memory.
struct field {
    struct slice head; // its first bytes; all of them if head.size == size
    size_t size;
    const char *path; // where it is
    uint64_t offset;
};

// The next record, borrowed until the next call. READ_END (input.h) behind the
// last, ERR_PROTO if the file is damaged.
int segment_next(struct segment_reader *r, struct field *key,
                 struct field *block);

// `size` bytes of a field from `from` on: borrowed from its head, or else read
// into *room, which is cleared first. ERR_OK and *out, or why they cannot be
// read.
int field_read(const struct field *f, size_t from, size_t size,
               struct buf *room, struct slice *out);

#endif
