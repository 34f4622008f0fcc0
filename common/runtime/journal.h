// journal.h - a file of records that survives a crash.
//
// Use it for state that changes often. disk_put writes a file and flushes twice
// for each value; a journal appends records to one file, and one flush makes
// all of them durable:
//
//     journal_add       any number of records
//     journal_flush     ERR_OK: they survive any crash
//
// A crash before the flush ends keeps a prefix of the new records, never a
// partial record. journal_open copies the records into a new file to make them
// durable, because the old file may exist only in the page cache. To discard
// obsolete records, rewrite the journal:
//
//     journal_restart
//     journal_add       the records that are still needed
//     journal_flush     now they replace all earlier ones; a crash before that
//                       leaves the earlier ones
//
// A state that no crash can produce is damage: journal_open fails, logs the
// file and the offset, and leaves the file unchanged. Two kinds of damage look
// like a crash, and silently truncate the journal: damage to the last flush if
// the machine stopped right after that flush, and a file cut off after the
// records of its last restart or opening.
//
// A journal is a file in the directory of disk.h, and shares its namespace. Not
// thread-safe: a change during another thread's flush aborts. There are crash
// points before and after each flush (CRASH_..._PUT), halfway through its write
// (CRASH_OUTFILE_APPEND), and between the write and the sync
// (CRASH_BEFORE_COMMIT).
#ifndef COMMON_RUNTIME_JOURNAL_H
#define COMMON_RUNTIME_JOURNAL_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"

struct disk;
struct journal;

enum {
    JOURNAL_RECORD_MAX = 1 << 30, // bytes
};

// Opens the journal `name`, and creates it if it is missing. Calls each(arg,
// record) for each record, in order; the record is borrowed. If `each` returns
// an error, this function logs the record's offset and returns it. ERR_PROTO:
// the file is damaged, or not a journal. The disk is borrowed until
// journal_close.
[[nodiscard]] int journal_open(struct disk *d, const char *name,
                               int (*each)(void *arg, struct slice record),
                               void *arg, struct journal **out);
void journal_close(struct journal *j); // does not flush. NULL is fine

// Adds a record of `size` bytes and returns its buffer. The caller fills the
// buffer before its next call on this journal.
[[nodiscard]] unsigned char *journal_add(struct journal *j, size_t size);

// Makes the added records durable. After an error the file's contents are
// unknown, and all later flushes fail until the journal is reopened.
[[nodiscard]] int journal_flush(struct journal *j);

// The records that are added until the next journal_flush replace all others.
void journal_restart(struct journal *j);

// Returns the file's size in bytes, including records not yet flushed.
uint64_t journal_size(const struct journal *j);

// --- The format ------------------------------------------------------------

// Parses a file's contents and calls `each` for every record; public so that
// tests need no file. With ERR_OK, any bytes after the first *end are debris
// from a crash. Otherwise the record at *end is damaged, or `each` has returned
// the error.
[[nodiscard]] int journal_read(struct slice file,
                               int (*each)(void *arg, struct slice record),
                               void *arg, size_t *end);

#endif
