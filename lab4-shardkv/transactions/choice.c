// choice.c - chooses the server to which a clerk sends a transaction.
//
// A transaction goes to the group that serves the lowest shard of its keys. The
// clerk remembers one server of each group, and clerk_server_of returns a
// pointer to that server's index. clerk.c and command.c call this file to
// update the choice.
//
// Suppose that a group has three servers, and the first two hang. A
// transaction's call has a long timeout, so trying them in turn would be slow.
// Instead the clerk sends all three a *probe* (common/clerks/probe.h), a cheap
// request that a running server answers at once, and so finds the third.
#include "lab4-shardkv/transactions/choice.h"

#include <string.h>

#include "common/clerks/probe.h"
#include "common/rpc/node.h"
#include "common/runtime/buf.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/clerk.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master_clerk.h"

// Timeouts spread clerks over the servers of a Paxos group. These servers'
// proposals then compete, which causes further timeouts. So in the first
// RETURN_TICKS of each period, clerks return to the first server that is up.
// That span is no longer than a call's timeout, so a server that answers probes
// but cannot commit costs a clerk one timeout in a period.
enum {
    PERIOD_TICKS = 400,
    RETURN_TICKS = 50,
};

// Returns the lowest shard that has a key of these operations.
size_t choice_shard(const Shard__Config *config, Txn__Operation *const *ops,
                    size_t count)
{
    size_t lowest = config->n_owners - 1;
    for (size_t i = 0; i < count; i++) {
        size_t shard = config_shard_of(
            slice_of(ops[i]->key.data, ops[i]->key.len), config->n_owners);
        if (shard < lowest)
            lowest = shard;
    }
    return lowest;
}

// Returns a probe of the group's servers. It asks for their status, which needs
// no log entry.
static struct probe probe_of(void *clerk, const Shard__Group *group)
{
    static const Shard__ShardsStatusRequest request =
        SHARD__SHARDS_STATUS_REQUEST__INIT;
    return (struct probe){
        .caller = clerk_parts(clerk).caller,
        .servers = (const char *const *)group->servers,
        .count = group->n_servers,
        .method = {&shard__shards_inspect__descriptor, "Status"},
        .request = &request.base,
    };
}

// Called after a call to `group` has timed out. Moves on to the next server
// that answers a probe, or stays if the network has merely become slower.
// `tick_ms` was the unit of timeouts when that call began.
void choice_after_miss(void *clerk, const Shard__Group *group, int64_t tick_ms,
                       int64_t deadline_ms)
{
    const struct probe probe = probe_of(clerk, group);
    size_t *server = clerk_server_of(clerk, group);
    *server = probe_after_miss(&probe, *server, tick_ms, deadline_ms);
}

static bool is_time_to_return(const struct caller *caller)
{
    return clock_now_ms() / caller_tick_ms(caller) % PERIOD_TICKS <
           RETURN_TICKS;
}

// Follows the two hints in a group's answer: its round trip and its leader.
void choice_follow(void *clerk, const Shard__Group *group,
                   const Txn__Answer *answer, int64_t deadline_ms)
{
    const struct probe probe = probe_of(clerk, group);
    size_t *server = clerk_server_of(clerk, group);
    // A slow group reports its round trip, and our timeouts grow to match.
    if (answer->round_trip_ms > 0)
        node_note_round_trip(probe.caller->node, answer->round_trip_ms);
    // Switch to the leader, unless it is silent and another server is not.
    // probe_first returns the first server from `i` on that answers, or else
    // `i`.
    for (size_t i = 0; i < group->n_servers; i++)
        if (i != *server && strcmp(group->servers[i], answer->leader) == 0 &&
            probe_first(&probe, i, deadline_ms) == i)
            *server = i;
    // Without a leader, return between two transactions, when it is time.
    if (answer->leader[0] == '\0' && answer->status != TXN__STATUS__WAIT &&
        *server != 0 && is_time_to_return(probe.caller))
        *server = probe_first(&probe, 0, deadline_ms);
}

// Finds a running server before the first call. This is for a clerk that runs a
// single transaction, and so cannot learn from earlier timeouts. Without a
// configuration or a group for the shard, it leaves the choice as it is.
void choice_in_advance(void *clerk, Txn__Operation *const *ops, size_t count,
                       int64_t deadline_ms)
{
    // Pick a master that is up, and get the configuration from it.
    master_clerk_probe(clerk_parts(clerk).masters, deadline_ms);
    clerk_ask_masters(clerk, deadline_ms);
    const Shard__Config *config = clerk_parts(clerk).config;
    if (config == NULL)
        return;
    const Shard__Group *group =
        config_group(config, config->owners[choice_shard(config, ops, count)]);
    if (group == NULL)
        return;
    const struct probe probe = probe_of(clerk, group);
    *clerk_server_of(clerk, group) = probe_first(&probe, 0, deadline_ms);
}
