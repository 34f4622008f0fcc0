// operator.c - lets a test stop and restart a whole replica group, as the
// service's operator would. grading/swarm.h declares these functions.
//
// A test of a sharded service uses them while the fault generator, `struct
// swarm`, injects random faults:
//
//     swarm_hinder(s, "a1 a2 a3");         the group's handover will be hard
//     ... the group leaves, and hands over its shards ...
//     swarm_stop_group(s, "a1 a2 a3");     the service must work without it
//     swarm_restart_group(s, "a1 a2 a3");  before it joins again
//
// The generator keeps its sets of nodes as bit masks. A stopped group is
// removed from s->servers, so it gets no new faults and need not answer.
#include "grading/harness/swarm/swarm_private.h"

// Returns the index of the group that consists of these nodes. The test has
// declared its groups in s->promise->groups, and s->groups has their masks at
// the same indexes. Fails the test if there is no such group.
static size_t group_of(struct swarm *s, const char *nodes)
{
    uint64_t set = nodes_started(s->c, nodes);
    for (size_t index = 0; index < SWARM_GROUPS_MAX && set != 0; index++)
        if (nodes_started(s->c, s->promise->groups[index].nodes) == set)
            return index;
    cluster_fail(s->c, "%s is not a started group in swarm_promise.groups",
                 nodes);
}

// Picks one RPC method that these nodes call at other servers, and blocks
// either its requests or its replies. So the nodes leave the service with
// unfinished work. The fault lasts until the end of the *storm*, the phase in
// which random faults overlap.
void swarm_hinder(struct swarm *s, const char *nodes)
{
    struct random rng = draw_stream(s->c, "hinder", (uint64_t)s->round);
    // A source normally produces a series of faults (sources.c). This one
    // produces a single fault, and then is dropped. It serves to draw the
    // method.
    struct source source = {
        .name = "hinder",
        .pattern = {.direction = CALLS_OUT,
                    .percent = 100,
                    .key = random_next(&rng)},
        .aim = AIM_ALL,              // the fault hits all candidates
        .partners = PARTNERS_OTHERS, // in their calls to all other servers
        .method_choice = METHOD_CALLED,
        .candidates = nodes_started(s->c, nodes),
        .mean_ticks = FOREVER,
    };
    source.pattern.kind =
        draw_chance(&rng, 70) ? KIND_BLOCK_REQUESTS : KIND_BLOCK_REPLIES;
    faults_begin(s, source_next_fault(s, &source), source.name,
                 (uint64_t)s->round);
}

// Kills all nodes of the group, and makes the generator forget them.
void swarm_stop_group(struct swarm *s, const char *nodes)
{
    size_t index = group_of(s, nodes);
    uint64_t group = s->groups[index];
    cluster_log_fault(s->c, "the operator stops %s", nodes);
    // End only the faults of processes and sockets. Network faults stay active,
    // or a blocked message could get through just before the group stops.
    faults_end_using(s, group);
    // The harness lets a test kill the majority of a group only if the group is
    // retired.
    cluster_retire(s->c, nodes);
    uint64_t running = nodes_running(s, group);
    for (EACH_NODE(i, running))
        cluster_kill(s->c, name_of(s, i));
    s->groups[index] = 0;
    s->servers &= ~group;
    s->dead &= ~group;    // the servers that have failed permanently
    s->healthy &= ~group; // the servers that must answer now
    s->healthy_names = names_of(s->c, s->healthy);
}

// Restarts a stopped group with its disks. Returns false, and changes nothing,
// if the lab's servers do not have to survive restarts.
bool swarm_restart_group(struct swarm *s, const char *nodes)
{
    size_t index = group_of(s, nodes);
    uint64_t group = nodes_started(s->c, nodes);
    if (nodes_allowing(s, group, ALLOW_RESTART) != group)
        return false;
    // End the network faults that swarm_stop_group has left active.
    faults_end_at(s, group);
    for (EACH_NODE(i, group))
        cluster_restart(s->c, name_of(s, i), DISK_KEPT);
    s->groups[index] = group;
    s->servers |= group;
    if (s->healthy != 0) // during a storm, no server counts as healthy
        s->healthy |= group;
    s->healthy_names = names_of(s->c, s->healthy);
    return true;
}
