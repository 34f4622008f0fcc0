// learner.h - the learner: what a peer knows of the instances, and when it may
// forget them.
//
// A peer keeps an instance until every peer is done with it; then all discard
// it. This is garbage collection: a value in use is never lost, and memory does
// not grow with the number of instances. The Done vector, the first instance
// that each peer needs, travels in all Paxos messages: so what one peer says
// reaches every other, even those to which it never sends anything.
//
//  F1  A peer's entry in the Done vector never falls, in whatever order
//      messages arrive.
//
//  F2  Only a peer itself knows which instances it is done with. It ignores its
//      own entry in the vectors of others.
//
//  F3  A peer of which nothing is known yet needs every instance.
//
//  F4  Min is the lowest instance that some peer needs. What is below Min is
//      forgotten, and nothing else is.
//
// A core, like the acceptor; the peer calls it with its lock held.
// learner_done, learner_merge and learner_min are yours, the rest is given.
//
// Read next: paxos_private.h.
#ifndef LAB3_LEARNER_H
#define LAB3_LEARNER_H

#include <stddef.h>
#include <stdint.h>
#include <uthash.h>

#include "common/runtime/buf.h"
#include "lab3-paxos/acceptor.h"
#include "lab3-paxos/backoff.h"
#include "lab3-paxos/paxos.h"

struct instance {
    int64_t number;
    struct acceptor acceptor; // has the decided value, once `decided`

    // This peer as a proposer. Each round (proposer.c) sets these.
    uint64_t seen;          // the highest ballot that its rounds have seen; its
                            // acceptor may have promised a higher one
    struct backoff backoff; // by backoff_failed
    bool send_decide;       // it has decided: a worker is to tell the others

    // start_locked (paxos.c) sets these.
    bool started;           // workers run rounds until it is decided
    struct buf start_value; // the value that they propose

    // Given code sets the rest.
    bool busy;      // a thread runs a round or sends Decide, without the lock
    bool forgotten; // out of the table; freed once `busy` is false
    bool queued;    // for the workers
    struct instance *prev, *next; // in that queue
    UT_hash_handle hh;            // in the table
    uint64_t checked_promise;     // what invariants.c has seen last
};

struct learner {
    size_t peers;                    // how many; learner_init sets it
    size_t me;                       // our place in their list; likewise
    uint64_t needs[PAXOS_PEERS_MAX]; // the Done vector: the first instance that
                                     // each peer needs. learner_done sets our
                                     // own, learner_merge those of others
    int64_t max;                     // paxos_max; learner_get sets it
    struct instance *table;          // by number (uthash)
    int64_t lowest;                  // those in the table are at or above it
};

void learner_init(struct learner *l, size_t peers, size_t me);
void learner_release(struct learner *l); // all are unused

// This peer needs no instance up to `instance` any more. True: Min has risen.
bool learner_done(struct learner *l, int64_t instance);

// Another peer's Done vector. It is ignored if it has another number of peers,
// and so is each entry above INT64_MAX, which no peer sends. True: Min has
// risen.
bool learner_merge(struct learner *l, const uint64_t *needs, size_t count);

int64_t learner_min(const struct learner *l);

// The instance; a new one if it was not known. NULL: it is forgotten.
struct instance *learner_get(struct learner *l, int64_t number);
// The instance, or NULL if it is unknown here, or forgotten.
struct instance *learner_find(const struct learner *l, int64_t number);

// Removes what is below Min from the table. Each instance is handed to `drop`,
// which frees it, at once or later.
void learner_forget(struct learner *l,
                    void (*drop)(void *arg, struct instance *in), void *arg);
void instance_free(struct instance *in);

size_t learner_bytes(const struct learner *l); // of all values in memory

#endif
