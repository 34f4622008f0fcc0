// operator.c - stops and restarts whole groups, as their operator would.
#include "grading/harness/swarm/swarm_private.h"

static size_t group_of(struct swarm *s, const char *nodes)
{
    uint64_t set = nodes_started(s->c, nodes);
    for (size_t g = 0; g < SWARM_GROUPS_MAX && set != 0; g++)
        if (nodes_started(s->c, s->promise->groups[g].nodes) == set)
            return g;
    cluster_fail(s->c, "%s is not a started group in swarm_promise.groups",
                 nodes);
}

void swarm_hinder(struct swarm *s, const char *nodes)
{
    struct random dice = dice_for(s->c, "hinder", (uint64_t)s->round);
    struct source from = {
        .name = "hinder",
        .pattern = {.direction = CALLS_OUT,
                    .percent = 100,
                    .key = random_next(&dice)},
        .aim = AIM_ALL,
        .partners = PARTNERS_OTHERS,
        .focus = ON_CALLED_METHOD,
        .candidates = nodes_started(s->c, nodes),
        .mean_ticks = FOREVER,
    };
    from.pattern.kind =
        dice_percent(&dice, 70) ? KIND_BLOCK_REQUESTS : KIND_BLOCK_REPLIES;
    faults_begin(s, mix_next(s, &from), from.name, (uint64_t)s->round);
}

void swarm_stop_group(struct swarm *s, const char *nodes)
{
    size_t g = group_of(s, nodes);
    uint64_t group = s->groups[g];
    cluster_log_fault(s->c, "the operator stops %s", nodes);
    // The other faults go on, so that no message that they block gets through.
    faults_end_using(s, group);
    cluster_retire(s->c, nodes);
    uint64_t running = nodes_running(s, group);
    for (EACH_NODE(i, running))
        cluster_kill(s->c, name_of(s, i));
    s->groups[g] = 0;
    s->servers &= ~group;
    s->gone &= ~group;
    s->healthy &= ~group;
    s->healthy_names = nodes_names(s, s->healthy);
}

bool swarm_restart_group(struct swarm *s, const char *nodes)
{
    size_t g = group_of(s, nodes);
    uint64_t group = nodes_started(s->c, nodes);
    if (nodes_allowing(s, group, ALLOW_RESTART) != group)
        return false;
    faults_end_at(s, group);
    for (EACH_NODE(i, group))
        cluster_restart(s->c, name_of(s, i), DISK_KEPT);
    s->groups[g] = group;
    s->servers |= group;
    if (s->healthy != 0)
        s->healthy |= group;
    s->healthy_names = nodes_names(s, s->healthy);
    return true;
}
