// disk_private.h - the files of a disk, for disk.c and journal.c.
//
// There are two back ends: posix/files.c uses real files in a directory, and
// sim/files.c keeps them in memory, where a power failure loses unsynced data.
#ifndef COMMON_RUNTIME_DISK_PRIVATE_H
#define COMMON_RUNTIME_DISK_PRIVATE_H

#include "common/runtime/disk.h"

enum {
    DISK_DRAFT_MAX = DISK_NAME_MAX + 8, // with the final NUL
};

bool disk_is_name(const char *name);

// The value of NAME is stored in the file NAME. It is first written to the
// draft .NAME.tmp, which cannot collide with a name: none begins with a dot.
void disk_draft_of(char draft[DISK_DRAFT_MAX], const char *name);

// --- The directory: names ---------------------------------------------------

// Opens or creates the directory, and locks it until disk_close.
int disk_open_folder(const char *path, struct disk **out);

// Makes the directory's entries durable, as of the time of the call.
int disk_sync(struct disk *d);
int disk_rename(struct disk *d, const char *from, const char *to); // replaces
int disk_unlink(struct disk *d, const char *name);

// Calls each(arg, name) for every file that `wanted` accepts, in bytewise
// order. The directory may change during the iteration.
int disk_each(struct disk *d, bool (*wanted)(const char *name),
              void (*each)(void *arg, const char *name), void *arg);

// --- Files: bytes -----------------------------------------------------------

struct disk_file;

// Creates an empty file, replacing any file of that name.
int disk_file_create(struct disk *d, const char *name, struct disk_file **out);
int disk_file_open(struct disk *d, const char *name, struct disk_file **out);
void disk_file_close(struct disk_file *f); // NULL is fine

// `f` must come from disk_file_create.
int disk_file_append(struct disk_file *f, const void *data, size_t size);

// Makes the bytes durable. After an error some are not, and another call does
// not write them again: Linux marks their pages clean, and still shows them to
// readers of the file (Rebello et al., "Can Applications Recover from fsync
// Failures?", USENIX ATC 2020). So after an error, or a crash of the writer,
// the file must be written again under another name.
//
// From its second sync until it is closed, a file may end in additional zeros.
int disk_file_sync(struct disk_file *f);

// Appends the whole file to *out. Returns ERR_LIMIT if it does not fit.
int disk_file_read(struct disk_file *f, struct buf *out);

#endif
