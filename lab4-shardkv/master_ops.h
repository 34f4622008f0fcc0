// master_ops.h - checks of the masters' operations, and their messages.
//
// Given code for master.c. Everything here is deterministic, and all arguments
// are borrowed.
#ifndef LAB4_MASTER_OPS_H
#define LAB4_MASTER_OPS_H

#include <stdint.h>

#include "common/runtime/buf.h"
#include "lab4-shardkv/api.pb-c.h"

struct sessions;

// Checks a Join, Leave or Move against the newest configuration. Returns OK, or
// one of these:
//
//   GROUP_EXISTS  a joining gid is in the newest configuration
//   BAD_GROUP     a Join names no group, or a gid or a server twice; or a group
//                 has gid 0, no servers, a server of another group, or a name
//                 that node_is_name rejects
//   TOO_MANY      there would be over CONFIG_GROUPS_MAX groups, or over
//                 CONFIG_SERVERS_MAX servers in one
//   NO_GROUP      a Leave or Move names no gid, an unknown one, or one twice;
//                 or a Move names several
//   NO_SHARD      a Move's shard number is too high
Shard__MasterStatus master_ops_check(const Shard__Config *newest,
                                     const Shard__MasterOperation *op);

// These change the list of groups, which stays in the order of the gids, and
// leave the owners as they are. The first adds a copy. The second returns false
// if there is no such group.
void master_ops_add_group(Shard__Config *config, const Shard__Group *group);
bool master_ops_remove_group(Shard__Config *config, uint64_t gid);

// Returns an answer, owned, with a copy of `config` unless that is NULL.
[[nodiscard]] Shard__MasterAnswer *
master_ops_answer(Shard__MasterStatus status, const Shard__Config *config);

// Packs the answer, and records it in the session of the operation's client.
void master_ops_record(struct sessions *s, const Shard__MasterOperation *op,
                       const Shard__MasterAnswer *answer);

// Unpacks what sessions_find returns for a retry. The answer is owned.
[[nodiscard]] Shard__MasterAnswer *master_ops_unpack(struct slice recorded);

#endif
