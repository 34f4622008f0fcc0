// disk_private.h - the files of a disk, for disk.c and journal.c.
//
// Two back ends: posix/files.c has real files in a directory, and sim/files.c
// keeps them in memory, where a power failure takes what was not synced.
#ifndef COMMON_RUNTIME_DISK_PRIVATE_H
#define COMMON_RUNTIME_DISK_PRIVATE_H

#include <stdbool.h>

#include "common/runtime/disk.h"

enum {
    DISK_DRAFT_MAX = DISK_NAME_MAX + 8, // with the final NUL
};

bool disk_is_name(const char *name);

// The value of NAME is in the file NAME. While it is written it is in the draft
// .NAME.tmp, which no name can collide with: none begins with a dot.
void disk_draft_of(char draft[DISK_DRAFT_MAX], const char *name);

// --- The directory: names ---------------------------------------------------

// Opens it for this process alone, or creates it. disk_close ends that.
int disk_open_folder(const char *path, struct disk **out);

// The names are durable as they were when this was called.
int disk_sync(struct disk *d);
int disk_rename(struct disk *d, const char *from, const char *to); // replaces
int disk_unlink(struct disk *d, const char *name);

// Calls each(arg, name) for every file that `wanted` says, in bytewise order.
// Names may change meanwhile.
int disk_each(struct disk *d, bool (*wanted)(const char *name),
              void (*each)(void *arg, const char *name), void *arg);

// --- Files: bytes -----------------------------------------------------------

struct disk_file;

// Creates an empty file, in the place of one that has the name.
int disk_file_create(struct disk *d, const char *name, struct disk_file **out);
int disk_file_open(struct disk *d, const char *name, struct disk_file **out);
void disk_file_close(struct disk_file *f); // NULL is fine

// Only what this process has created.
int disk_file_append(struct disk_file *f, const void *data, size_t size);

// The bytes are durable. After an error some are not, and the next call does
// not write them again: Linux takes their pages for clean, and still shows them
// to each reader of the file (Rebello et al., "Can Applications Recover from
// fsync Failures?", USENIX ATC 2020). So a file that has come to an error, or
// whose process has, must be written again under another name.
//
// From its second sync until it is closed, a file may end in additional zeros.
int disk_file_sync(struct disk_file *f);

// Appends all of it to *out. ERR_LIMIT if it does not fit.
int disk_file_read(struct disk_file *f, struct buf *out);

#endif
