// state.h - a group's replicated state, if you want it apart from the server.
#ifndef LAB4_OPEN_STATE_H
#define LAB4_OPEN_STATE_H

#include "lab4-shardkv/config.h"
#include "lab4-shardkv/open/peer.pb-c.h"

// SOLUTION BEGIN 4b
// In this design a group pushes shards to their new owners, pausing to do so.
//
//  O1  The state of a group follows from its log alone.
//  O2  A group adopts configurations in order. Until it has sent and received
//      all shards of the current one, it serves no client and adopts no other.
//  O3  A shard stays with its last owner until another group is assigned it.
//  O4  A parcel counts only in the configuration that moves it, and once.
//  O5  The sender deletes a shard when the receiver's log has it.
//
// There is no deadlock: the groups with the lowest configuration can always
// deliver their parcels, and by O2 the groups that send to them are waiting.

struct place {
    uint64_t holder; // O3: the shard's last owner; 0: it never had one
    struct kv *kv;   // NULL: its data is not here
};

struct group {
    uint64_t gid;
    Shard__Config *config;
    struct place places[CONFIG_SHARDS_MAX];
    uint64_t served;
};

bool state_is_arriving(const struct group *g, size_t shard);
bool state_is_leaving(const struct group *g, size_t shard);
bool state_is_paused(const struct group *g); // a shard is arriving or leaving
bool state_is_served(const struct group *g, size_t shard);
bool state_is_current(const struct group *g, const Shardopen__Parcel *p); // O4

// Applies a packed Entry to a struct group.
// The reply is a kv.Answer, which is empty unless the entry is a client's.
bool state_apply(void *group, struct slice bytes, struct buf *reply);
// SOLUTION END

#endif
