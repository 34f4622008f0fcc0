// messages.h - builds a peer's requests, and answers those of other peers.
#ifndef LAB3_MESSAGES_H
#define LAB3_MESSAGES_H

#include <stddef.h>
#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab3-paxos/paxos.h"
#include "lab3-paxos/peer.pb-c.h"

struct rpc_answer;

// A request to other peers, with this peer's Done vector, copied because it is
// sent without the lock.
struct message {
    Px__Request request;
    Px__DoneVector done;
    uint64_t needs[PAXOS_PEERS_MAX];
};

// Fills in a request, which borrows `value`. Do not move or copy *m afterward.
void message_init_locked(struct message *m, struct paxos *p, int64_t instance,
                         uint64_t ballot, struct slice value);

// Returns how long to wait for votes after `failures` failed rounds, if the
// request and its votes carry values of `bytes` bytes.
int64_t message_timeout_ms(const struct paxos *p, unsigned failures,
                           size_t bytes);

// Sends a "Prepare" or an "Accept" to all other peers at once. Calls `each` in
// this thread when p->others[i] replies or times out, until `each` returns
// false. `bytes` is as for message_timeout_ms. Do not hold the lock.
void message_gather(struct paxos *p, const char *method,
                    const struct message *m, size_t bytes, int64_t deadline_ms,
                    bool (*each)(void *arg, size_t i,
                                 struct rpc_answer *answer),
                    void *arg);

// Sends a Decide to all other peers, and waits only as long as is useful. Do
// not hold the lock.
void message_send_decide(struct paxos *p, const struct message *m);

// Returns the vote in another peer's answer (borrowed), or NULL if it is
// missing or invalid. First takes the lock and merges that peer's Done vector.
const Px__Vote *message_read_vote(struct paxos *p,
                                  const struct rpc_answer *answer);

// For paxos_new: sets up the peer service and the inspection service.
void messages_init(struct paxos *p);

#endif
