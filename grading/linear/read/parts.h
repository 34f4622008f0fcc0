// parts.h - reads a large file in parallel, one chunk of lines per thread.
//
// Lines share only the numbering of clients and keys and, in an event log, each
// process's open operation. Parse errors and rare cases fall back to one
// thread, which reads the whole file.
#ifndef GRADING_LINEAR_READ_PARTS_H
#define GRADING_LINEAR_READ_PARTS_H

#include "grading/linear/read/input.h"

// Maps a chunk's operations, clients and keys into the whole history.
struct parts_place {
    size_t first_op;
    const uint32_t *clients; // indexed by the chunk's numbers; NULL: identity
    const uint32_t *keys;    // the same for keys
};

// The callbacks of a format that can be read in chunks.
struct parts_format {
    size_t reader_size;
    // Starts a reader that adds to in->h; `before` lines precede its chunk.
    void (*init)(void *reader, struct input *in, size_t before);
    void (*release)(void *reader);
    // Parses a line. Returning false falls back to one thread.
    bool (*take)(void *reader, struct slice line);
    // Whether the line adds an operation. If NULL, any line may.
    bool (*adds_op)(struct slice line);
    // Merges the reader `next` into `first`, which has read all earlier chunks.
    // Returns false if they are inconsistent.
    bool (*join)(void *first, void *next, const struct parts_place *place);
};

// Reads the file with several threads. Returns false, having read nothing, if
// that is impossible or not worthwhile.
bool parts_read(struct input *in, const struct parts_format *format);

// Translates a chunk's number for a client or key to the whole history's.
static inline uint32_t parts_number(const uint32_t *numbers, uint32_t number)
{
    return numbers != NULL ? numbers[number] : number;
}

#endif
