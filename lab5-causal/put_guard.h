// put_guard.h - refuses Puts while a server's disk lacks Puts that it accepted.
//
// A server whose disk was deleted, or restored from an older copy, no longer
// knows its last writes. It would give their numbers to new writes, which the
// peers would then take for writes that they already have.
//
// So the guard raises a count on the server's disk and in its *record*, a
// directory of the cluster: before the first Put after a start, and within a
// tick after each later one, which thus waits for no further flush.
//
// If the disk's count is lower at a start, Puts are refused until the server
// has caught up with each peer that has ever run. It has caught up when it
// accepts a session of that peer. All other calls are served as usual.
//
// This guards against an operator's mistakes, and is off under the test
// harness. Provided code; a student need not read it.
#ifndef LAB5_PUT_GUARD_H
#define LAB5_PUT_GUARD_H

#include "lab5-causal/server.h"

struct put_guard;

struct put_guard_spec {
    const struct server_spec *server;
    struct disk *record;
    bool is_empty; // the server's disk has no data
    // By index in server->names: those that have run in this cluster before.
    bool has_run[SERVERS_MAX];
};

// The name of the count, on the disk and in the record.
#define PUT_GUARD_FILE "lab5-put-count"

// Call this before server_start. Copies `spec`, and borrows what it points to
// until put_guard_stop. Returns ERR_OK and *out, or an error.
int put_guard_start(const struct put_guard_spec *spec, struct put_guard **out);
// Call this after server_stop. NULL is fine.
void put_guard_stop(struct put_guard *g);

#endif
