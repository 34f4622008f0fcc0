// paxos_private.h - a peer, for the files that it is made of.
//
// A peer is an acceptor, a proposer and a learner of each instance. These three
// are cores. The shell around them has a lock, messages and threads: paxos.c
// has the functions that the peer's owner calls, proposer.c runs a round,
// messages.c answers other peers, and workers.c has threads for the work that
// no caller waits for.
//
// Read next: paxos.c.
#ifndef LAB3_PAXOS_PRIVATE_H
#define LAB3_PAXOS_PRIVATE_H

#include "common/runtime/cond.h"
#include "common/runtime/mutex.h"
#include "common/runtime/random.h"
#include "lab3-paxos/api.pb-c.h"
#include "lab3-paxos/learner.h"
#include "lab3-paxos/paxos.h"
#include "lab3-paxos/peer.pb-c.h"

// These check that the caller holds the lock.
#ifdef MUTEX_SHELL
#define acceptor_prepare(...) MUTEX_EXPECTED(acceptor_prepare, __VA_ARGS__)
#define acceptor_accept(...) MUTEX_EXPECTED(acceptor_accept, __VA_ARGS__)
#define acceptor_decide(...) MUTEX_EXPECTED(acceptor_decide, __VA_ARGS__)
#define learner_done(...) MUTEX_EXPECTED(learner_done, __VA_ARGS__)
#define learner_merge(...) MUTEX_EXPECTED(learner_merge, __VA_ARGS__)
#define learner_min(...) MUTEX_EXPECTED(learner_min, __VA_ARGS__)
#define learner_get(...) MUTEX_EXPECTED(learner_get, __VA_ARGS__)
#define learner_find(...) MUTEX_EXPECTED(learner_find, __VA_ARGS__)
#endif

enum {
    WORKERS_MAX = 32,
};

struct thread;

struct paxos_inspect {
    Px__PaxosInspect_Service service;
    struct paxos *paxos;
};

struct paxos {
    Px__Paxos_Service service; // first: handlers find the peer by it
    struct paxos_inspect inspect;

    // Constant from paxos_new on.
    struct node *node;
    int64_t tick_ms;
    char *names;                         // the list, cut into:
    const char *peers[PAXOS_PEERS_MAX];  // all peers
    const char *others[PAXOS_PEERS_MAX]; // the same without this one: others[i]
                                         // is peers[i < me ? i : i + 1]
    unsigned count;                      // of all peers
    unsigned me;                         // our place among them

    // `lock` guards the rest. It is never held across a call to another peer.
    struct mutex lock;
    struct learner learner;
    struct random random;   // for backoff_failed
    struct cond changed;    // see paxos_sleep_locked
    int64_t lowest_awaited; // likewise
    bool stopping;          // paxos_stop sets it
    uint64_t ballot;        // the highest that a round of ours has used (for
                            // Status); proposer_round_locked raises it
    uint64_t decided;       // instances learned so far, for Status
    struct instance *queue; // with work for the workers (a utlist list)
    struct cond work;       // the queue has new work, or work due sooner
    struct thread *workers[WORKERS_MAX];
    unsigned worker_count;
    unsigned idle_workers;
};

// --- proposer.c: yours -----------------------------------------------------

// Runs one round for an undecided instance, with `value` as our own value. The
// round ends at the deadline at the latest. Unlocks while it waits for votes.
// `in` may have been freed when this returns.
void proposer_round_locked(struct paxos *p, struct instance *in,
                           struct slice value, int64_t deadline_ms);
// Sends the value of a decided instance to all other peers, by Decide. Unlocks
// meanwhile, too.
void proposer_decide_locked(struct paxos *p, struct instance *in);

// --- paxos.c ---------------------------------------------------------------

// The instance is decided: keeps the value and wakes the threads that wait.
void paxos_learn_locked(struct paxos *p, struct instance *in,
                        struct slice value);
// Min has risen: forgets what is below.
void paxos_forget_locked(struct paxos *p);
// Waits until this instance or a later one has changed, or until the time is
// over. Call it in a loop: the change may be one of another instance.
void paxos_sleep_locked(struct paxos *p, int64_t instance, int64_t until_ms);
// The thread that was busy with `in` has finished. `in` may be freed.
void paxos_finish_locked(struct paxos *p, struct instance *in);

// --- workers.c -------------------------------------------------------------

// Puts `in` into the queue if it has work now, else takes it out.
void workers_update_locked(struct paxos *p, struct instance *in);
// Are more than half of all workers busy? Takes the lock.
bool workers_are_scarce(struct paxos *p);
void workers_stop(struct paxos *p); // joins them; `stopping` is set

#endif
