// scratch.h - folders for files that nobody needs afterwards.
//
// The outermost one is locked as long as it is in use, and the lock goes with
// the process that made it (and those that it forked), however that ends. So
// what a SIGKILL left can be told from what somebody uses, and swept away.
#ifndef COMMON_CHECK_SCRATCH_H
#define COMMON_CHECK_SCRATCH_H

enum {
    SCRATCH_MAX = 64, // bytes of a path, with the final NUL
};

struct scratch {
    char path[SCRATCH_MAX];
    int lock; // a descriptor; -1: it is not locked
};

// Makes a fresh folder in `parent`. If that is NULL or long: in the first of
// /dev/shm, /tmp and /var/tmp that has room and allows running programs. The
// paths of sockets in it must fit 107 bytes. False if that cannot be
// done; stderr gets the path and the reason.
bool scratch_make(const char *parent, struct scratch *s);

// Makes `folder` this process's working and home directory, so that the code
// under test can write there on any machine. False: it is NULL or not there.
bool scratch_enter(const char *folder);

// Can programs be run from it? Not if its file system is mounted noexec.
bool scratch_runs_programs(const struct scratch *s);

// The same, locked. Not for sockets: who binds one locks the folder it is in.
bool scratch_make_locked(const char *parent, struct scratch *s);

// Removes the folder with all in it, also what has been locked by chmod.
void scratch_remove(struct scratch *s);

// Removes from `parent` (NULL: as above) the folders that scratch_make_locked
// made for this user and nobody uses any more. Never others', never through a
// link.
void scratch_sweep(const char *parent);

// Whether the file system of `folder` has so little room that a write may have
// failed.
bool scratch_is_full(const char *folder);

#endif
