// kvd.h - a server of the key/value service. Each server answers each client.
// STAFF BEGIN guided
//
// It is the state machine of common/kv/, replicated by the log of rsm.h. All
// that it knows of the other servers is the log, which holds packed
// Kv.Operations. The replies are packed Kv.Answers.
//
// Read next: kvd.c, then clerk.h.
// STAFF END
#ifndef LAB3_KVD_H
#define LAB3_KVD_H

// STAFF BEGIN guided
#include "common/kv/machine.h"
#include "common/runtime/mutex.h"

// These check that the caller holds the lock.
#ifdef MUTEX_SHELL
#define kv_apply(...) MUTEX_EXPECTED(kv_apply, __VA_ARGS__)
#define kv_run(...) MUTEX_EXPECTED(kv_run, __VA_ARGS__)
#endif

// STAFF END
struct engine_spec;
struct kvd;
struct node;

// Serves at `n` until kvd_stop. ERR_OK and *out, or the error of starting its
// log or its RPC servers.
int kvd_start(struct node *n, const struct engine_spec *spec, struct kvd **out);
// Call node_cancel first. NULL is fine.
void kvd_stop(struct kvd *k);

#endif
