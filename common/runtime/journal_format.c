// journal_format.c - the file format of a journal, and how a crash is
// distinguished from damage.
//
// The file begins with 8 bytes that name the format. Records follow, each with
// a 20-byte header, little-endian:
//
//     4  the record's size
//     8  flushed: where the records of its flush begin
//     8  a checksum of these two fields and the record
//
// A seal follows the records of each flush: a header without a record, whose
// `flushed` is its own offset and whose checksum is inverted. It is appended
// when the flush has ended, and becomes durable with the next flush.
//
// Flushes do not overlap, so a record or a seal proves that all bytes before
// its `flushed` were durable. An incomplete record is damage if a later
// header's `flushed` points past it. If there is no such header, a crash
// interrupted the flush.
//
// The first flush is durable, with its seal, before the file gets its name. So
// a file that ends before its first seal is damaged, too. Files of the format
// "journal1" have no seals; they are read, but not written.
#include <string.h>

#include "common/runtime/err.h"
#include "common/runtime/journal.h"
#include "common/runtime/journal_private.h"
#include "common/runtime/random.h"

static void put_number(unsigned char *to, uint64_t number, size_t bytes)
{
    for (size_t i = 0; i < bytes; i++)
        to[i] = (unsigned char)(number >> (8 * i));
}

static uint64_t get_number(const unsigned char *from, size_t bytes)
{
    uint64_t number = 0;
    for (size_t i = 0; i < bytes; i++)
        number |= (uint64_t)from[i] << (8 * i);
    return number;
}

static uint64_t checksum(struct slice record, uint64_t flushed)
{
    return random_mix(random_hash(record.data, record.size),
                      random_mix(record.size, flushed));
}

void journal_write_head(unsigned char *head, struct slice record,
                        uint64_t flushed)
{
    put_number(head, record.size, 4);
    put_number(head + 4, flushed, 8);
    put_number(head + 12, checksum(record, flushed), 8);
}

void journal_write_seal(unsigned char *seal, uint64_t at)
{
    put_number(seal, 0, 4);
    put_number(seal + 4, at, 8);
    put_number(seal + 12, ~checksum(slice_of(NULL, 0), at), 8);
}

static bool is_seal(struct slice file, size_t at)
{
    unsigned char seal[JOURNAL_HEAD];
    if (file.size - at < JOURNAL_HEAD ||
        get_number(file.data + at + 4, 8) != at)
        return false;
    journal_write_seal(seal, at);
    return memcmp(file.data + at, seal, JOURNAL_HEAD) == 0;
}

// Finds an intact record at `at` whose flush began at `least` or later.
static bool find_record(struct slice file, size_t at, size_t least,
                        struct slice *record)
{
    if (file.size - at < JOURNAL_HEAD)
        return false;
    const unsigned char *head = file.data + at;
    uint64_t size = get_number(head, 4);
    uint64_t flushed = get_number(head + 4, 8);
    if (flushed < least || flushed > at || size > file.size - at - JOURNAL_HEAD)
        return false;
    *record = slice_of(head + JOURNAL_HEAD, size);
    return get_number(head + 12, 8) == checksum(*record, flushed);
}

// Whether some flush began after offset `at`.
static bool was_flushed(struct slice file, size_t at)
{
    struct slice record;
    for (size_t next = at + 1; next < file.size; next++)
        if (is_seal(file, next) || find_record(file, next, at + 1, &record))
            return true;
    return false;
}

static bool has_format(struct slice file, const char *magic)
{
    return file.size >= JOURNAL_BEGIN &&
           memcmp(file.data, magic, JOURNAL_BEGIN) == 0;
}

int journal_read(struct slice file, int (*each)(void *arg, struct slice record),
                 void *arg, size_t *end)
{
    *end = 0;
    bool has_seals = has_format(file, journal_magic);
    if (!has_seals && !has_format(file, "journal1"))
        return ERR_PROTO;
    *end = JOURNAL_BEGIN;
    bool sealed = false;
    struct slice record;
    for (;;) { // ends: each iteration consumes bytes
        if (is_seal(file, *end)) {
            sealed = true;
            *end += JOURNAL_HEAD;
            continue;
        }
        if (!find_record(file, *end, 0, &record))
            break;
        int err = each(arg, record);
        if (err != ERR_OK)
            return err;
        *end += JOURNAL_HEAD + record.size;
    }
    return sealed != has_seals || was_flushed(file, *end) ? ERR_PROTO : ERR_OK;
}
