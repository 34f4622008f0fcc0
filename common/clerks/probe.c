#include "common/clerks/probe.h"

#include "common/rpc/node.h"
#include "common/runtime/clock.h"

struct round {
    const struct probe *probe;
    const char *servers[RPC_GATHER_MAX]; // in the order of preference
    int64_t began_ms;
    size_t needed; // replies still needed to end the round
    size_t best;   // lowest index in `servers` that replied, or the count
};

static bool on_reply(void *round, size_t i, struct rpc_answer *answer)
{
    struct round *r = round;
    if (answer->outcome != RPC_OK)
        return true;
    node_note_round_trip(r->probe->caller->node, clock_now_ms() - r->began_ms);
    if (i < r->best)
        r->best = i;
    return --r->needed > 0;
}

// Calls the servers that would be a better choice than the best one so far.
static void call_better(struct round *r, size_t needed, int64_t timeout_ms,
                        int64_t deadline_ms)
{
    const struct probe *p = r->probe;
    r->needed = needed;
    r->began_ms = clock_now_ms();
    if (r->began_ms + timeout_ms < deadline_ms)
        deadline_ms = r->began_ms + timeout_ms;
    if (r->began_ms < deadline_ms)
        rpc_gather(p->caller->node, r->servers, r->best, &p->method, p->request,
                   deadline_ms, on_reply, r);
}

size_t probe_first(const struct probe *p, size_t first, int64_t deadline_ms)
{
    struct round r = {.probe = p, .best = p->count};
    for (size_t i = 0; i < p->count; i++)
        r.servers[i] = p->servers[(first + i) % p->count];
    int64_t tick_ms = p->caller->tick_ms;
    call_better(&r, p->count / 2 + 1, NODE_STRETCH_MAX * tick_ms, deadline_ms);
    if (r.needed == 0 && r.best > 0) // a better one may be just behind
        call_better(&r, r.best, 2 * (clock_now_ms() - r.began_ms) + tick_ms / 2,
                    deadline_ms);
    return (first + r.best) % p->count;
}

size_t probe_after_miss(const struct probe *p, size_t missed, int64_t tick_ms,
                        int64_t deadline_ms)
{
    size_t next = probe_first(p, (missed + 1) % p->count, deadline_ms);
    return caller_tick_ms(p->caller) >= 2 * tick_ms
               ? probe_first(p, missed, deadline_ms)
               : next;
}
