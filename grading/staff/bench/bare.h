// bare.h - an echo server on bare Unix sockets: a lower bound for an RPC.
// Any error ends the program.
#ifndef GRADING_BENCH_BARE_H
#define GRADING_BENCH_BARE_H

#include "grading/staff/bench/bench.h"

enum {
    BARE_CONNECTIONS_MAX = 16,
};

// Forks a server with a thread for each connection, and writes the caller's
// ends to `fds`. The server exits when the caller does.
void bare_start(enum bench_mode mode, int *fds, int count);

// Sends BENCH_BLOB bytes on each connection, then reads all replies.
void bare_gather(const int *fds, int count);

#endif
