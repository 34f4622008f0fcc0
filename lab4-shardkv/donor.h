// donor.h - the mover's requests to one donor: which of its servers is asked,
// and for how long.
//
// A donor gets one request at a time. Each request runs in a thread of its own,
// so a donor that hangs delays neither the other donors nor the mover (no
// head-of-line blocking).
//
// The functions are for the mover's thread only.
#ifndef LAB4_DONOR_H
#define LAB4_DONOR_H

#include "lab4-shardkv/transfer.h"

struct donor;

// Borrows `t`. When a request has ended, its thread calls ended(arg).
struct donor *donor_new(const struct transfer *t, void (*ended)(void *arg),
                        void *arg);
void donor_free(struct donor *d); // waits for its request; NULL is fine

// Begins the request for `task`, which is copied, unless it is a Delete that
// has to pause. The donor must not be busy.
void donor_begin(struct donor *d, const struct shards_task *task);

// A donor is busy from the beginning of a request until donor_finish.
bool donor_is_busy(const struct donor *d);
bool donor_has_outcome(const struct donor *d); // busy, and the request ended

// Uses the outcome, which must be there, to choose the next request's server.
void donor_finish(struct donor *d);

#endif
