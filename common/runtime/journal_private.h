// journal_private.h - the format of a journal, for journal.c; see
// journal_format.c.
#ifndef COMMON_RUNTIME_JOURNAL_PRIVATE_H
#define COMMON_RUNTIME_JOURNAL_PRIVATE_H

#include <stdint.h>

#include "common/runtime/buf.h"

enum {
    JOURNAL_BEGIN = 8, // bytes before the first record
    JOURNAL_HEAD = 20, // bytes in a record's header, and in a seal
};

static const char journal_magic[JOURNAL_BEGIN + 1] = "journal2";

// Writes the header of a record whose flush begins at file offset `flushed`.
void journal_write_head(unsigned char *head, struct slice record,
                        uint64_t flushed);

// Writes the seal for file offset `at`, which marks all earlier bytes durable.
void journal_write_seal(unsigned char *seal, uint64_t at);

#endif
