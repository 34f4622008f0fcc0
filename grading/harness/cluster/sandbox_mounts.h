// sandbox_mounts.h - assembles the file system that a sandboxed node sees.
//
// The caller must have its own mount namespace. On any error, these functions
// print a message to standard error and exit with INSIDE_FAILED.
#ifndef GRADING_CLUSTER_SANDBOX_MOUNTS_H
#define GRADING_CLUSTER_SANDBOX_MOUNTS_H

#include <stdbool.h>

// The new root is assembled over /proc, since no mount has its source there.
#define ROOT "/proc"

enum access { READ_ONLY, WRITABLE };

// Prints "sandbox: cannot DEED WHAT: " and errno's text, and exits.
_Noreturn void fail(const char *deed, const char *what);
static inline void must(bool done, const char *deed, const char *what)
{
    if (!done)
        fail(deed, what);
}

// Creates a directory and its parents.
void make_folder(const char *path);
// flags: MS_NODEV, or 0 for devices to work.
void mount_new(const char *type, const char *path, unsigned long flags,
               const char *options);

// Bind-mounts the file or directory `from` at `to`, creating `to` if needed.
void show(const char *from, const char *to, enum access access);

// Mount below ROOT, read-only: the system's programs, libraries and a few
// devices; and the node's program, at its usual path. Where the system allows
// it, each node gets its own inodes, so that nodes cannot communicate through
// file locks, for example.
void show_system(void);
void show_program(const char *path); // call it after mounting /tmp

#endif
