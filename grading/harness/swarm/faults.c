// faults.c - the faults that last now, and whether one more may begin.
#include <string.h>

#include "common/runtime/clock.h"
#include "common/runtime/world.h"
#include "grading/harness/swarm/swarm_private.h"

enum {
    STARTS_MAX = 300, // of nodes in a run: a simulation has room for 512
};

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

// The victims that never serve again.
static uint64_t doomed_by(const struct swarm *s, const struct fault *f)
{
    if (!kind_table[f->kind].stops)
        return 0;
    return f->victims & ~nodes_restartable(s, f->victims);
}

static uint64_t wiped_by(const struct fault *f)
{
    return kind_table[f->kind].wipes ? f->victims : 0;
}

static unsigned count_starts(const struct swarm *s)
{
    unsigned starts = 0;
    for (EACH_NODE(i, s->servers))
        starts += cluster_starts(s->c, name_of(s, i));
    for (EACH_NODE(i, s->clients)) // only their restarts
        starts += cluster_starts(s->c, name_of(s, i)) - 1;
    return starts;
}

static bool any_stops(const struct swarm *s)
{
    for (size_t i = 0; i < s->fault_count; i++)
        if (kind_table[s->faults[i].kind].stops)
            return true;
    return false;
}

// A service that can lose its data stops in most runs in which servers crash at
// any time. Those runs would test little.
static bool is_reckless(struct swarm *s, const struct fault *f)
{
    if (!s->is_careful || !kind_table[f->kind].stops || s->healthy != 0)
        return false;
    return set_size(f->victims) > 1 || any_stops(s) ||
           !s->promise->can_crash(s->work.test);
}

bool faults_allow(struct swarm *s, const struct fault *f)
{
    const struct kind *kind = &kind_table[f->kind];
    if (f->victims == 0 || (f->victims & s->healthy) != 0 ||
        kind_victims(s, f->kind, f->victims) != f->victims ||
        s->fault_count == FAULTS_MAX || is_in_conflict(s, f))
        return false;
    if (kind->uses != 0 && ((f->victims & s->gone) != 0 ||
                            nodes_running(s, f->victims) != f->victims))
        return false;
    if (kind->stops && count_starts(s) >= STARTS_MAX)
        return false;
    uint64_t lost = s->gone | s->wiped | doomed_by(s, f) | wiped_by(f);
    return nodes_are_enough(s, s->servers & ~lost) &&
           kind->target->fits(s, f) && !is_reckless(s, f);
}

bool faults_begin(struct swarm *s, struct fault f, const char *who, uint64_t k)
{
    if (!faults_allow(s, &f))
        return false;
    fault_describe(s, &f);
    if (!world_grants(PLAN_DEED, who, k, f.words))
        return false;
    s->gone |= doomed_by(s, &f);
    s->wiped |= wiped_by(&f);
    f.end_tick = s->tick + f.ticks;
    f.first_number = cluster_last_fault(s->c) + 1;
    kind_table[f.kind].begin(s, &f);
    f.last_number = cluster_last_fault(s->c);
    s->faults[s->fault_count++] = f;
    return true;
}

static void note_excuses(struct swarm *s, const struct fault *f)
{
    for (EACH_NODE(from, s->servers)) {
        uint64_t hidden = kind_table[f->kind].target->hides(s, f, from);
        for (EACH_NODE(to, hidden)) {
            struct excuse *e = &s->excuses[from * s->c->count + to];
            e->tick = s->tick;
            memcpy(e->words, f->words, sizeof e->words);
        }
    }
}

const char *swarm_excuse(struct swarm *s, const char *node, const char *other,
                         int ticks)
{
    for (size_t i = 0; i < s->fault_count; i++)
        note_excuses(s, &s->faults[i]);
    int from = cluster_member(s->c, node)->number;
    int to = cluster_member(s->c, other)->number;
    const struct excuse *e = &s->excuses[from * s->c->count + to];
    if (e->words[0] != '\0' && e->tick >= s->tick - ticks)
        return e->words;
    int64_t since_ms = clock_now_ms() - ticks * cluster_tick_ms();
    if (world_has_stalled(node, cluster_tick_ms(), since_ms) ||
        world_has_stalled(other, cluster_tick_ms(), since_ms))
        return "a thread has stalled";
    return NULL;
}

static void end_fault(struct swarm *s, size_t index)
{
    struct fault f = s->faults[index];
    s->fault_count--;
    for (size_t i = index; i < s->fault_count; i++)
        s->faults[i] = s->faults[i + 1];
    note_excuses(s, &f);
    kind_table[f.kind].end(s, &f);
}

void faults_end_due(struct swarm *s)
{
    for (size_t i = s->fault_count; i > 0; i--)
        if (s->faults[i - 1].end_tick <= s->tick)
            end_fault(s, i - 1);
}

void faults_end_at(struct swarm *s, uint64_t nodes)
{
    for (size_t i = s->fault_count; i > 0; i--)
        if ((s->faults[i - 1].victims & nodes) != 0)
            end_fault(s, i - 1);
}

void faults_end_using(struct swarm *s, uint64_t nodes)
{
    for (size_t i = s->fault_count; i > 0; i--) {
        const struct fault *f = &s->faults[i - 1];
        if ((f->victims & nodes) != 0 && kind_table[f->kind].uses != 0)
            end_fault(s, i - 1);
    }
}
