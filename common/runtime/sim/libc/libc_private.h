// libc_private.h - what the wrappers share.
#ifndef COMMON_RUNTIME_SIM_LIBC_LIBC_PRIVATE_H
#define COMMON_RUNTIME_SIM_LIBC_LIBC_PRIVATE_H

#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include "common/runtime/sim/libc/libc.h"
#include "common/runtime/sim/sim.h"

// Only the linker refers to the wrappers, and it prescribes their names.
#pragma GCC diagnostic ignored "-Wmissing-prototypes"

// In a wrapper: the place in the node's code that has called it.
#define CALLER __builtin_return_address(0)

// After a declaration: this wrapper is another name of the one for `name`.
#define SAME_AS(name) __attribute__((alias("__wrap_" #name)))

// The running node's state. Abandons a peek (peek.h), which must not change it.
struct sim_libc *sim_libc(void);

// Whether a node's code has made the call that passes `callback`. After a tail
// call, `where` alone would not show that.
bool sim_libc_is_from_node(const void *where, const void *callback);

// Sets errno and returns -1; if `error` is 0, only returns 0.
int sim_libc_result(int error);

// Translates 0 or an error number to thrd_success, thrd_busy and so on.
int sim_libc_c11_result(int error);

// The thread with this id; NULL: it has been freed, or its node has ended.
struct thread *sim_libc_thread(int id);

[[noreturn]] void sim_libc_exit(int status); // as exit() does

// Bytes that depend only on the run's seed, the node's incarnation, and how
// many it has drawn.
void sim_libc_entropy(void *out, size_t size);

// Converts a point on `clock` to the simulation's time. Returns 0, or EINVAL.
int sim_libc_deadline(clockid_t clock, const struct timespec *point,
                      int64_t *deadline_ns);

// Resolves `path` in the node's working directory. Results alternate between
// two static buffers. A truncated path still exceeds PATH_MAX, and so fails.
const char *sim_libc_path(const char *path);

bool sim_libc_is_random_device(int fd); // /dev/random or /dev/urandom
void sim_libc_flush_streams(void);      // those that the node has opened

#endif
