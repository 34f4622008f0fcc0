// probe.h - lets a test send single Paxos messages to a peer. The probe is not
// a peer itself.
#ifndef LAB3_NODES_PROBE_H
#define LAB3_NODES_PROBE_H

#include <protobuf-c/protobuf-c.h>

struct node;

// Returns a probe, whose first member is its Probe service (api.proto), as
// clerks.h requires. `arg` is not used.
ProtobufCService *probe_start(struct node *n, const void *arg);
void probe_stop(ProtobufCService *probe);

#endif
