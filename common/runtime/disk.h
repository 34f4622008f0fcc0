// disk.h - the durable store: a directory of small files that survives a crash.
//
// A put is atomic and durable (temporary file, fsync, rename, fsync of the
// directory). Once it has returned ERR_OK, the new value survives any crash, of
// the process or the machine. A crash during a put leaves the old value or the
// new one, never a mixture; and the one that was read after it stays.
// Temporary files that remain are removed by the next disk_open.
//
// Names are 1 to DISK_NAME_MAX bytes of [A-Za-z0-9._-], not beginning with a
// dot; others are ERR_PROTO. One process uses a directory at a time (ERR_BUSY);
// any thread, but only one at a time for each name. There is a crash point
// before and after each put and remove. A call that fails has changed nothing,
// except that after ERR_IO it may have. SIGXFSZ is ignored from the first open
// on, see outfile.h.
#ifndef COMMON_RUNTIME_DISK_H
#define COMMON_RUNTIME_DISK_H

#include <stddef.h>

#include "common/runtime/buf.h"

enum {
    DISK_NAME_MAX = 128,
};

struct disk;

// Opens the directory `path`, and creates it if it is missing (but not its
// parents). ERR_OK and *out, or an error. `path` is copied.
[[nodiscard]] int disk_open(const char *path, struct disk **out);
void disk_close(struct disk *d); // NULL is fine

// Removes the directory `path` with all that it has. No process may use it.
// ERR_OK also if there is none.
[[nodiscard]] int disk_erase(const char *path);

[[nodiscard]] int disk_put(struct disk *d, const char *name,
                           struct slice value);

// Appends the value to *out. ERR_NOT_FOUND if there is no such name; ERR_LIMIT
// if the value does not fit.
[[nodiscard]] int disk_get(struct disk *d, const char *name, struct buf *out);

// ERR_NOT_FOUND if there is no such name.
[[nodiscard]] int disk_remove(struct disk *d, const char *name);

// Calls each(arg, name) for every name, in bytewise order.
[[nodiscard]] int
disk_list(struct disk *d, void (*each)(void *arg, const char *name), void *arg);

#endif
