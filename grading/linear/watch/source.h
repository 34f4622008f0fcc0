// source.h - the bytes of a history that is still being written; private.
//
// The history comes through a pipe, and ends when the pipe is closed. A regular
// file is refused: nothing shows whether it is complete, or which run wrote it.
// The input is copied to an unlinked temporary file, so that it can be read
// again.
#ifndef GRADING_LINEAR_WATCH_SOURCE_H
#define GRADING_LINEAR_WATCH_SOURCE_H

#include <stdint.h>

#include "common/runtime/buf.h"

struct source {
    const char *name;
    int pipe;          // -1: it could not be opened
    int file;          // the copy; -1: there is no copy
    int copy_error;    // errno of a failed copy; 0 if the history is too large
    uint64_t size;     // bytes received so far
    uint64_t size_max; // the largest history that can be read again
    uint64_t offset;   // the next byte to read; the caller may rewind it
    bool ended;        // no more bytes will come
    char *error;       // why the input ended early, or NULL; owned
};

// The path "-" means standard input. On failure, sets s->error.
void source_init(struct source *s, const char *path, uint64_t size_max);
void source_release(struct source *s);

// Appends up to `most` bytes to *to. Returns false if none arrived by the
// deadline, or if the history has ended.
bool source_read(struct source *s, struct buf *to, size_t most,
                 int64_t deadline_ms);
// Skips incoming bytes until the deadline or the end, or until the history can
// no longer be read again.
void source_skip(struct source *s, int64_t deadline_ms);
// Whether everything received so far can be read again from s->file.
bool source_is_whole(const struct source *s);

#endif
