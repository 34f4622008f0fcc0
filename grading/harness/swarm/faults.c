// faults.c - keeps the list of active faults, and decides whether another one
// may begin.
//
// Other files draw faults at random, without regard to the state of the
// cluster. faults_begin drops a fault that would break the lab's fault model or
// conflict with an active one, and injects the others through their rows in
// kinds.c. A fault's *victims* are the nodes that it hits, as a bit mask. It
// may not hit the *healthy* servers, from which the test now demands answers.
//
// This file also records *excuses*: for each pair of servers, the latest fault
// that may have kept one from reaching the other. A test of a service that may
// stop uses them to distinguish a permitted stall from a bug.
//
// Some damage outlives its fault: the servers in s->dead have crashed and may
// not restart, and those in s->wiped have lost their disks.
#include <string.h>

#include "common/runtime/clock.h"
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    // No more nodes are stopped after this many starts in a run, since a
    // simulation has room for only 512.
    STARTS_MAX = 300,
};

// Returns whether an active fault already uses a part of a victim that `f`
// needs: its process or its socket. A paused node cannot also be killed, for
// example.
static bool is_in_conflict(const struct swarm *s, const struct fault *f)
{
    for (size_t i = 0; i < s->fault_count; i++) {
        const struct fault *other = &s->faults[i];
        if ((other->victims & f->victims) != 0 &&
            (kind_table[other->kind].uses & kind_table[f->kind].uses) != 0)
            return true;
    }
    return false;
}

// Returns the victims that the fault stops permanently, since they may not
// restart.
static uint64_t killed_by(const struct swarm *s, const struct fault *f)
{
    if (!kind_table[f->kind].stops)
        return 0;
    return f->victims & ~nodes_restartable(s, f->victims);
}

// Returns the victims that lose their disks.
static uint64_t wiped_by(const struct fault *f)
{
    return kind_table[f->kind].wipes ? f->victims : 0;
}

// Returns the number of the servers' starts and the clients' restarts so far.
static unsigned count_starts(const struct swarm *s)
{
    unsigned starts = 0;
    for (EACH_NODE(i, s->servers))
        starts += cluster_starts(s->c, name_of(s, i));
    for (EACH_NODE(i, s->clients)) // only their restarts
        starts += cluster_starts(s->c, name_of(s, i)) - 1;
    return starts;
}

// Returns whether an active fault has stopped a process, or is going to.
static bool has_active_crash(const struct swarm *s)
{
    for (size_t i = 0; i < s->fault_count; i++)
        if (kind_table[s->faults[i].kind].stops)
            return true;
    return false;
}

// Returns whether the fault is a crash that must wait. A service that can lose
// its data stops in most runs in which servers crash at arbitrary times, and
// such runs test little. So in most of its storms, servers crash one at a time,
// and only when the test says that the service would survive. A storm is the
// phase of overlapping faults, in which s->healthy is empty.
static bool is_premature_crash(struct swarm *s, const struct fault *f)
{
    if (!s->delays_crashes || !kind_table[f->kind].stops || s->healthy != 0)
        return false;
    return set_size(f->victims) > 1 || has_active_crash(s) ||
           !s->promise->can_crash(s->work.test);
}

// Returns whether `crash` ends with a restart, during which `other` would go on
// at a node that accepts calls.
static bool prolongs(struct swarm *s, const struct fault *crash,
                     const struct fault *other)
{
    return kind_table[crash->kind].stops &&
           nodes_restartable(s, crash->victims) != 0 &&
           nodes_serving(s, other->victims) != 0;
}

// Returns whether the fault could make a storm longer than the promise allows.
// The generator waits for a node that restarts, and no fault ends meanwhile. A
// real process may take seconds to start, as under valgrind.
static bool may_prolong_storm(struct swarm *s, const struct fault *f)
{
    if (world_is_simulated() || s->promise->storm_ticks == 0)
        return false;
    for (size_t i = 0; i < s->fault_count; i++)
        if (prolongs(s, f, &s->faults[i]) || prolongs(s, &s->faults[i], f))
            return true;
    return false;
}

// Returns whether the fault may begin now.
bool faults_allow(struct swarm *s, const struct fault *f)
{
    const struct kind *kind = &kind_table[f->kind];
    // kind_victims keeps the nodes at which the fault model allows this kind.
    bool may_hit = f->victims != 0 && (f->victims & s->healthy) == 0 &&
                   kind_victims(s, f->kind, f->victims) == f->victims;
    if (!may_hit || s->fault_count == FAULTS_MAX || is_in_conflict(s, f))
        return false;
    // A fault of a process or a socket needs victims that are alive.
    if (kind->uses != 0 && ((f->victims & s->dead) != 0 ||
                            nodes_running(s, f->victims) != f->victims))
        return false;
    if (kind->stops && count_starts(s) >= STARTS_MAX)
        return false;
    // Each group must keep enough servers that can come back with their data.
    uint64_t lost = s->dead | s->wiped | killed_by(s, f) | wiped_by(f);
    return nodes_are_enough(s, s->servers & ~lost) &&
           (kind->target->fits == NULL || kind->target->fits(s, f)) &&
           !is_premature_crash(s, f) && !may_prolong_storm(s, f);
}

// Injects the fault, unless it may not begin now or a replay leaves it out. A
// saved trace identifies it as the k-th fault of `origin`, such as a source.
void faults_begin(struct swarm *s, struct fault f, const char *origin,
                  uint64_t k)
{
    if (!faults_allow(s, &f))
        return;
    fault_describe(s, &f);
    if (!world_grants(PLAN_DEED, origin, k, f.description))
        return;
    s->dead |= killed_by(s, &f);
    s->wiped |= wiped_by(&f);
    f.end_tick = s->tick + f.ticks;
    // The cluster numbers the partitions, rules and crash points that `begin`
    // sets. The kind's `end` undoes this range of numbers.
    f.first_id = cluster_last_fault(s->c) + 1;
    kind_table[f.kind].begin(s, &f);
    f.last_id = cluster_last_fault(s->c);
    s->faults[s->fault_count++] = f;
}

// Records `f` as the latest excuse for each pair of nodes that it separates.
static void note_excuses(struct swarm *s, const struct fault *f)
{
    for (EACH_NODE(from, s->servers)) {
        uint64_t blocked = kind_table[f->kind].target->blocks(s, f, from);
        for (EACH_NODE(to, blocked)) {
            struct excuse *excuse = &s->excuses[from * s->c->count + to];
            excuse->tick = s->tick;
            memcpy(excuse->description, f->description, DESCRIPTION_BYTES);
        }
    }
}

// Returns a description of what may have kept `node` from reaching `other` in
// the last `ticks`, or NULL if nothing did.
const char *swarm_excuse(struct swarm *s, const char *node, const char *other,
                         int ticks)
{
    for (size_t i = 0; i < s->fault_count; i++)
        note_excuses(s, &s->faults[i]);
    int from = cluster_member(s->c, node)->number;
    int to = cluster_member(s->c, other)->number;
    const struct excuse *excuse = &s->excuses[from * s->c->count + to];
    if (excuse->description[0] != '\0' && excuse->tick >= s->tick - ticks)
        return excuse->description;
    // Apart from faults, the simulation may suspend a thread for a while. A
    // stall of a tick or more at either node is an excuse too.
    int64_t since_ms = clock_now_ms() - ticks * cluster_tick_ms();
    if (world_has_stalled(node, cluster_tick_ms(), since_ms) ||
        world_has_stalled(other, cluster_tick_ms(), since_ms))
        return "a thread has stalled";
    return NULL;
}

// Ends a fault and removes it from the list. The later faults move up, so
// callers walk the list backward.
static void end_fault(struct swarm *s, size_t index)
{
    struct fault f = s->faults[index];
    s->fault_count--;
    for (size_t i = index; i < s->fault_count; i++)
        s->faults[i] = s->faults[i + 1];
    note_excuses(s, &f);
    kind_table[f.kind].end(s, &f);
}

// Ends the faults whose time is up.
void faults_end_due(struct swarm *s)
{
    for (size_t i = s->fault_count; i > 0; i--)
        if (s->faults[i - 1].end_tick <= s->tick)
            end_fault(s, i - 1);
}

// Ends all faults that have a victim among `nodes`.
void faults_end_at(struct swarm *s, uint64_t nodes)
{
    for (size_t i = s->fault_count; i > 0; i--)
        if ((s->faults[i - 1].victims & nodes) != 0)
            end_fault(s, i - 1);
}

// Ends the faults that use the process or the socket of one of `nodes`. Network
// faults go on.
void faults_end_using(struct swarm *s, uint64_t nodes)
{
    for (size_t i = s->fault_count; i > 0; i--) {
        const struct fault *f = &s->faults[i - 1];
        if ((f->victims & nodes) != 0 && kind_table[f->kind].uses != 0)
            end_fault(s, i - 1);
    }
}
