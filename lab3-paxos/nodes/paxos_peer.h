// paxos_peer.h - a server that runs only a Paxos peer, for tests.
//
// Tests call its functions of paxos.h through the PaxosControl service
// (api.proto) at its control server.
#ifndef LAB3_NODES_PAXOS_PEER_H
#define LAB3_NODES_PAXOS_PEER_H

#include "lab3-paxos/paxos.h"

struct paxos_peer;

// Serves at `n` until paxos_peer_stop. ERR_OK and *out, or an error.
int paxos_peer_start(struct node *n, const struct paxos_spec *spec,
                     struct paxos_peer **out);
// Call node_cancel first. NULL is fine.
void paxos_peer_stop(struct paxos_peer *peer);

#endif
