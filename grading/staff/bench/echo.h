// echo.h - a server that sends back what it gets: the round trip that others
// are measured against.
#ifndef GRADING_BENCH_ECHO_H
#define GRADING_BENCH_ECHO_H

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "grading/staff/bench/bench.pb-c.h"

enum {
    BENCH_BLOB = 64,          // bytes that are sent and come back
    BENCH_TIMEOUT_MS = 10000, // of whatever is waited for
};

extern const struct rpc_method bench_echo_method;

[[noreturn]] void bench_fail(const char *what);

// Ends the program if it is not good. Inline, so that clang-tidy knows that.
static inline void bench_check(bool good, const char *what)
{
    if (!good)
        bench_fail(what);
}

Bench__Blob bench_blob(void);

// Serves as node `name` of the cluster in `folder`, until it is killed.
[[noreturn]] void bench_serve_echo(const char *folder, const char *name);

// One call to such a server. False: it went wrong.
bool bench_echo(struct node *node, const char *to);

// Returns the path of the program in PATH, or NULL. Owned.
char *bench_find_program(const char *name);

// Removes a folder and all that is in it.
void bench_remove(const char *folder);

#endif
