// sandbox_mounts.h - assembles the file system that a sandboxed node sees.
//
// sandbox_entry.c mounts everything that the node may see below NEW_ROOT, and
// then makes that directory the root. The process must have its own mount
// namespace. A node must never run in an incomplete sandbox, so on any error
// these functions print a message and exit with the status SANDBOX_FAILED.
#ifndef GRADING_CLUSTER_SANDBOX_MOUNTS_H
#define GRADING_CLUSTER_SANDBOX_MOUNTS_H

// The new root is mounted over /proc. That directory always exists, and nothing
// in it has to be mounted into the sandbox.
#define NEW_ROOT "/proc"

enum access { READ_ONLY, WRITABLE };

// Prints "sandbox: cannot ACTION OBJECT: " and the text of errno, and exits.
[[noreturn]] void sandbox_fail(const char *action, const char *object);

// Checks a system call: must(chdir(path) == 0, "enter", path).
static inline void must(bool succeeded, const char *action, const char *object)
{
    if (!succeeded)
        sandbox_fail(action, object);
}

// Creates a directory and its parents, unless they exist.
void sandbox_mkdir(const char *path);

// Mounts a new file system, such as a "tmpfs", at `path`. `flags` is MS_NODEV,
// or 0 if device files must work there.
void sandbox_mount_new(const char *type, const char *path, unsigned long flags,
                       const char *options);

// Remounts `path` read-only, with further restrictions such as MS_NODEV.
void sandbox_make_read_only(const char *path, unsigned long flags);

// Bind-mounts the file or directory `from` at `to`, creating `to` if needed.
void sandbox_bind(const char *from, const char *to, enum access access);

// Creates NEW_ROOT, with the system's programs and libraries, read-only, and a
// few devices. Call it first.
void sandbox_mount_system(void);

// Adds the node's program, read-only and at its usual path. Call it after
// mounting /tmp, which would otherwise hide a program below it.
void sandbox_mount_program(const char *path);

#endif
