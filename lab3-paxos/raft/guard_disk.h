// guard_disk.h - what the guard (../guard/guard.h) reads and writes on a Raft
// disk.
//
// A new disk gets labels with its group and options. A label is not data: a
// disk without a log is empty. Only guard_disk_label creates a directory. Each
// function with a `spec` returns NULL, or why the server is refused (owned).
#ifndef LAB3_RAFT_GUARD_DISK_H
#define LAB3_RAFT_GUARD_DISK_H

struct guard_spec;

// True also if the log is damaged, or if the disk is in use or unreadable.
bool guard_disk_has_log(const char *path);

// Whether a server may have voted with the disk `last`, whose log differs from
// that of `path`. So a disk may be moved or copied, but only while it is
// current.
bool guard_disk_supersedes(const char *last, const char *path);

// Refuses the disk of another server or group. Sets *has_log.
char *guard_disk_check_owner(const char *name, const struct guard_spec *spec,
                             bool *has_log);

// Refuses a log that was written with other options.
char *guard_disk_check_options(const struct guard_spec *spec);

// Writes the labels. An older log gets no label that it lacks: a mistyped
// option would then lock its owner out.
char *guard_disk_label(const struct guard_spec *spec);

#endif
