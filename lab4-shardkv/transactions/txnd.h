// txnd.h - adds the transaction services to a group's server.
//
// A struct txnd has the RPC handlers for clients and for other groups, and the
// recovery thread, which completes transactions after a decision or a crash.
// ../shardkvd.c sets it up in two steps. It calls txnd_new before the log
// applies its first entry, and txnd_start once the log exists.
//
// Read next: clerk.h.
#ifndef LAB4_TXN_TXND_H
#define LAB4_TXN_TXND_H

#include <protobuf-c/protobuf-c.h>
#include <stddef.h>
#include <stdint.h>

#include "lab4-shardkv/frozen.h"

struct node;
struct replica;
struct shards;
struct txnd;

// Creates the services for the state machine `shards`, before its log starts.
// Borrows the node until txnd_free.
struct txnd *txnd_new(struct node *n, struct shards *shards);

struct txnd_spec {
    uint64_t gid;        // of this server's group
    const char *masters; // comma-separated names
    size_t rank;         // of this server in its group: 0, 1, ...
    int64_t tick_ms;
};

// Starts the recovery thread, and borrows the replica until txnd_free. Returns
// ERR_OK, or ERR_LIMIT if no thread can be started.
int txnd_start(struct txnd *t, struct replica *r, const struct txnd_spec *spec);

// These return the services Transactions (api.proto) and Groups (peer.proto),
// which are valid until txnd_free.
ProtobufCService *txnd_for_clients(struct txnd *t);
ProtobufCService *txnd_for_groups(struct txnd *t);

// Whether the group may now delete this *frozen* shard, the snapshot of a shard
// that it has given away. It keeps the shard while it stores a decision with a
// key in it, so that the group is not shut down too early (departed_groups.h).
bool txnd_may_delete(const struct txnd *t, struct frozen_id id);

// To shut down, call in this order: node_cancel; txnd_stop, which ends all
// waits for locks; replica_stop; txnd_free. NULL is fine for both.
void txnd_stop(struct txnd *t);
void txnd_free(struct txnd *t);

#endif
