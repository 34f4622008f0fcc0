// folder.h - directories: create, look into, remove with all that is in them.
//
// Paths are copied or borrowed for the call. Any thread.
#ifndef COMMON_RUNTIME_FOLDER_H
#define COMMON_RUNTIME_FOLDER_H

// Creates one directory. ERR_OK, ERR_EXISTS if the path exists, or another
// error.
int folder_make(const char *path);

// Creates a directory for this caller alone, for sockets and the like: below
// TMPDIR if that is set and short, else below /tmp. *path is owned.
int folder_make_fresh(const char *prefix, char **path);

// Where folder_make_fresh creates it, for an error message. Borrowed from the
// environment.
const char *folder_of_fresh(void);

// Whether `path` is an empty directory: ERR_OK and *empty, ERR_NOT_FOUND, ...
int folder_is_empty(const char *path, bool *empty);

// Removes a file, or a directory with all that is in it (links are not
// followed). ERR_OK also if the path does not exist.
int folder_remove(const char *path);

// Removes a directory if it is empty.
int folder_remove_empty(const char *path);

// The absolute form of `path`, which may be relative to `base` (NULL: the
// working directory). Links are not resolved. Owned.
char *folder_absolute(const char *base, const char *path);

#endif
