// network.c - the conditions of the network that last for a whole run.
#include "grading/harness/swarm/swarm_private.h"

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
    if (s->call_ticks == 0)
        return;
    uint64_t at = nodes_serving(s, nodes_allowing(s, s->servers, ALLOW_LOSS));
    cluster_inject(
        c, &(struct cluster_rule){.at = nodes_names(s, at).text,
                                  .from = nodes_names(s, s->servers).text,
                                  .delay_percent = 100,
                                  .delay_min_ticks = s->call_ticks,
                                  .delay_max_ticks = s->call_ticks,
                                  .fallback = true});
    s->slow_rule = cluster_last_fault(c);
}

void network_restore(struct swarm *s)
{
    cluster_undo(s->c, s->slow_rule);
    cluster_flags(s->c, s->flags);
}
