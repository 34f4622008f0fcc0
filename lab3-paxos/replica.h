// replica.h - a server that replicates a state machine through a log.
//
// Lab 3's key/value servers and lab 4's masters and groups are all replicas. A
// replica has a log (engine.h), a state machine that applies it (rsm.h), and an
// RPC server that answers the other replicas, clients and tests. The caller
// supplies the state machine and the services for clients.
//
// Read next: kvd.h.
#ifndef LAB3_REPLICA_H
#define LAB3_REPLICA_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

struct buf;
struct engine;
struct engine_spec;
struct node;
struct replica;
struct rsm;
struct state_machine;

// Creates a replica of `machine` (copied) at node `n`. Borrows the node and the
// machine's state until replica_free. The replica joins in agreements once it
// serves. Returns ERR_OK and *out, or the error of engine_new or rsm_start.
int replica_new(struct node *n, const struct engine_spec *spec,
                const struct state_machine *machine, struct replica **out);

// Serves `services` and the engine's services. `inspect`, one of `services`, is
// also served to tests at the node's control server, as are others with
// "Inspect" in their names. Returns ERR_OK, or the
// error of rpc_server_start.
int replica_serve(struct replica *r, ProtobufCService *const *services,
                  size_t count, ProtobufCService *inspect);

// For rsm_submit, rsm_read_local and rsm_status.
struct rsm *replica_rsm(const struct replica *r);
const struct engine *replica_log(const struct replica *r);

// Returns the name of the leader that this replica knows of (borrowed), or NULL
// if it knows of none, as always with Paxos. Any thread.
const char *replica_leader(const struct replica *r);

// rsm_submit for messages: packs `operation`, and unpacks the state machine's
// reply, which is a message of type `reply_type`. The caller owns the reply
// (protobuf_c_message_free_unpacked). NULL: the operation was a duplicate, or
// its outcome is unknown. Any thread.
[[nodiscard]] ProtobufCMessage *
replica_submit(struct replica *r, const ProtobufCMessage *operation,
               const ProtobufCMessageDescriptor *reply_type,
               int64_t deadline_ms);

// For a state machine: packs `answer` and appends it to *reply. Appends nothing
// if that would exceed the limit of *reply.
void replica_append(const ProtobufCMessage *answer, struct buf *reply);

// To end a replica: node_cancel; replica_stop, after which no handler runs and
// no thread waits for an operation; replica_free. NULL is fine for both.
void replica_stop(struct replica *r);
void replica_free(struct replica *r);

#endif
