// group_ops.h - the messages that a group sends, and the entries of its log.
//
// Given code for shardkvd.c and transfer.c. Each function builds one message of
// log.proto or peer.proto, sends or logs it once, and waits. None of them
// decides anything. Any thread may call them, and all arguments are borrowed.
//
// Read next: mover.h.
#ifndef LAB4_GROUP_OPS_H
#define LAB4_GROUP_OPS_H

#include <stdint.h>

#include "common/rpc/rpc.h"
#include "lab4-shardkv/transfer.h"

// --- The group's log -------------------------------------------------------

// Logs an operation for shards_client, and returns its answer, owned. NULL: it
// is an old duplicate, or this server has not applied it by the deadline.
[[nodiscard]] Kv__Answer *group_ops_log_client(struct replica *r,
                                               const Kv__Operation *op,
                                               int64_t deadline_ms);

// These log an entry for shards_reconfigure, shards_install, shards_delete and
// shards_confirm_delete. True: this server has applied the entry. False: the
// time is up, and the entry may still get into the log.
bool group_ops_log_config(const struct transfer *t,
                          const Shard__Config *config);
bool group_ops_log_piece(const struct transfer *t,
                         const struct shards_task *task, const Kv__State *piece,
                         bool last);
bool group_ops_log_delete(struct replica *r, struct frozen_id id,
                          int64_t deadline_ms);
bool group_ops_log_confirmation(const struct transfer *t, struct frozen_id id);

// --- Calls -----------------------------------------------------------------

// As master_clerk_query, with a timeout that suits the mover.
Shard__Config *group_ops_query(const struct transfer *t, uint64_t number);

// Sends the task's Fetch to `server`. Returns the reply, which is borrowed from
// *answer, or NULL. In either case, call rpc_answer_release(answer) afterward.
const Shard__FetchReply *group_ops_fetch(const struct transfer *t,
                                         const char *server,
                                         const struct shards_task *task,
                                         int64_t deadline_ms,
                                         struct rpc_answer *answer);

// Sends a Delete to `server`. RPC_OK: the donor has confirmed it.
enum rpc_outcome group_ops_delete(const struct transfer *t, const char *server,
                                  struct frozen_id id, int64_t deadline_ms);

#endif
