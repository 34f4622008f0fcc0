// network.c - the conditions of the network that last for a whole run.
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    COPY_TICKS = 8, // in which a link that stays narrow carries all data
};

static void slow_down(struct swarm *s, uint64_t from, uint64_t to, int ticks)
{
    uint64_t at = nodes_serving(s, nodes_allowing(s, to, ALLOW_LOSS));
    if (ticks == 0 || from == 0 || at == 0)
        return;
    cluster_inject(s->c,
                   &(struct cluster_rule){.at = nodes_names(s, at).text,
                                          .from = nodes_names(s, from).text,
                                          .delay_percent = 100,
                                          .delay_min_ticks = ticks,
                                          .delay_max_ticks = ticks,
                                          .fallback = true});
}

void network_limit(int tick_bytes)
{
    world_limit_bandwidth((int64_t)tick_bytes * 1000 / cluster_tick_ms());
}

// Timeouts must allow for RPC_TICK_BYTES (rpc.h), so no link stays narrower.
static void draw_wide_area(struct swarm *s)
{
    struct cluster *c = s->c;
    if (s->promise->far_ticks > 0 && swarm_draws(c, "distant groups", 25))
        s->far_ticks = swarm_draw(c, "ticks of a call between groups", 1,
                                  s->promise->far_ticks);
    for (size_t g = 0; g < SWARM_GROUPS_MAX; g++)
        slow_down(s, s->servers & ~s->groups[g], s->groups[g], s->far_ticks);
    int least = (int)(s->work.data_bytes / COPY_TICKS);
    if (least < RPC_TICK_BYTES)
        least = RPC_TICK_BYTES;
    if (swarm_draws(c, "narrow links", 20))
        s->tick_bytes = swarm_draw(c, "bytes that a node receives in a tick",
                                   least, 2 * least);
    network_limit(s->tick_bytes);
}

void network_draw(struct swarm *s)
{
    struct cluster *c = s->c;
    uint32_t flags = cluster_last_flags(c);
    if (swarm_draws(c, "callers notice a loss at once", 40))
        flags |= FAULT_FAST_LOSS;
    if (swarm_draws(c, "no call is refused", 10))
        flags |= FAULT_NO_REFUSED;
    cluster_flags(c, flags);
    int most = s->promise->slow_ticks;
    s->call_ticks = s->work.call_ticks;
    // Copying much data takes time only on a slow network.
    int percent = s->work.data_bytes > MUCH_DATA ? 80 : 25;
    if (most > s->call_ticks && swarm_draws(c, "a slow network", percent))
        s->call_ticks = swarm_draw(c, "ticks of a call", 1, most);
    s->first_rule = cluster_last_fault(c) + 1;
    slow_down(s, s->servers, s->servers, s->call_ticks);
    if (swarm_plays_clients(s) && world_is_simulated())
        draw_wide_area(s);
    s->last_rule = cluster_last_fault(c);
}

void network_restore(struct swarm *s)
{
    for (unsigned rule = s->first_rule; rule <= s->last_rule; rule++)
        cluster_undo(s->c, rule);
    if (s->tick_bytes > 0)
        network_limit(0);
    cluster_flags(s->c, s->flags);
}
