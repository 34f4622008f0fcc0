// linear-history.h - checks whether a service's client history is linearizable.
//
// A program records operations as they run, and checks them at the end:
//
//     struct linear_recording *r = linear_recording_new();
//     size_t put = linear_recording_call(r, "c1", "put", "x", "1");
//     linear_recording_return(r, put, "ok", NULL);
//     size_t get = linear_recording_call(r, "c2", "get", "x", NULL);
//     linear_recording_return(r, get, "ok", NULL); // it found nothing
//     char *why;
//     int status = linear_recording_check(r, &why); // 1, and why: a lost write
//
//     cc test.c $(pkg-config --cflags --libs linear-history)
//
// The command `linear` explains the same histories with pictures; its manual
// page describes the operations. All strings are copied. The functions are
// thread-safe, and the order of their calls is the order of the history.
#ifndef LINEAR_HISTORY_H
#define LINEAR_HISTORY_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

struct linear_recording;

struct linear_recording *linear_recording_new(void);
void linear_recording_free(struct linear_recording *r); // NULL is fine

// `client` calls an operation: "get", "put", "append", "appendret"; "acquire"
// and "release" of a lock; "add", "remove" and "contains" of a set; "enqueue"
// and "dequeue". `value` is what it writes, adds or enqueues, or NULL. A client
// has one operation at a time. Returns a number for linear_recording_return().
size_t linear_recording_call(struct linear_recording *r, const char *client,
                             const char *operation, const char *key,
                             const char *value);
// Records a compare-and-swap from `expected` (NULL: no value) to `value`.
size_t linear_recording_cas(struct linear_recording *r, const char *client,
                            const char *key, const char *expected,
                            const char *value);

// Records an operation's outcome: "ok"; "no" if the service refused it because
// of its state; "fail" if it certainly did not happen; "maybe" if that is
// unknown, as after a timeout, or if this is never called. `value` is the value
// read, or NULL for none.
void linear_recording_return(struct linear_recording *r, size_t call,
                             const char *outcome, const char *value);

// Adds a raw line in the format `lines`, for features without a function here:
// multi-key transactions, or the initial value of keys.
void linear_recording_line(struct linear_recording *r, const char *line);

// Returns 0: linearizable, or strictly serializable; 1: a violation; 2: a
// malformed history; 3: unknown, as when a limit is reached. Unless `why` is
// NULL, sets *why to a message; free() it. Recording may continue afterward.
int linear_recording_check(struct linear_recording *r, char **why);

// Like linear_recording_check, for a file in any format that `linear` reads.
int linear_check_file(const char *path, char **why);

#ifdef __cplusplus
}
#endif

#endif
