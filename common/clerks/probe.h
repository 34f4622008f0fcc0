// probe.h - distinguishes a hung server from a slow network.
//
// A timeout can mean either. A probe sends all servers a request that they
// answer at once. The replies show which servers are up and how long a round
// trip takes, so that timeouts can adapt (node_tick_ms).
#ifndef COMMON_CLERKS_PROBE_H
#define COMMON_CLERKS_PROBE_H

#include "common/clerks/calls.h"

struct probe { // all fields are borrowed
    const struct caller *caller;
    const char *const *servers;
    size_t count;             // 1 to RPC_GATHER_MAX
    struct rpc_method method; // must be read-only and must not block
    const ProtobufCMessage *request;
};

// Returns the index of the first server that answers, counting from `first` and
// wrapping around; `first` if none does. Choosing the quickest would spread
// clients over the servers, whose proposals would then compete.
size_t probe_first(const struct probe *p, size_t first, int64_t deadline_ms);

// A call to server `missed` has timed out, and caller_tick_ms was `tick_ms`
// when it began. Returns the server to call now: the same one if the network
// has become much slower and the server answers, else the next one that
// answers.
size_t probe_after_miss(const struct probe *p, size_t missed, int64_t tick_ms,
                        int64_t deadline_ms);

#endif
