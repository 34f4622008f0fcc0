// targets.c - what faults can hit: nodes, points in their code, links, or
// messages. The kinds of one target agree in where they are possible.
#include "grading/harness/swarm/swarm_private.h"

// --- Nodes -----------------------------------------------------------------

static uint64_t allowing_nodes(const struct swarm *s, unsigned needs,
                               uint64_t set)
{
    if ((needs & ALLOW_SOCKET) != 0)
        set = nodes_serving(s, set);
    return nodes_allowing(s, set & s->servers, needs);
}

static uint64_t serving_victims(const struct swarm *s, const struct fault *f)
{
    return nodes_serving(s, f->victims);
}

static bool always_fits(struct swarm *s, const struct fault *f)
{
    (void)s;
    (void)f;
    return true;
}

static uint64_t hides_victims(struct swarm *s, const struct fault *f, int from)
{
    return set_has(f->victims, from) ? s->servers : f->victims;
}

const struct target on_nodes = {
    .victims = allowing_nodes,
    .receivers = serving_victims,
    .fits = always_fits,
    .hides = hides_victims,
};

// --- Processes of clients ----------------------------------------------------

// The first client of a process stands for all of its clients.
static uint64_t client_processes(const struct swarm *s, unsigned needs,
                                 uint64_t set)
{
    uint64_t firsts = 0;
    for (EACH_NODE(i, set & s->clients))
        if (s->c->members[i].home == i)
            firsts |= set_of(i);
    return nodes_allowing(s, firsts, needs);
}

const struct target on_clients = {
    .victims = client_processes,
    .receivers = serving_victims,
    .fits = always_fits,
    .hides = hides_victims,
};

// --- Points in a node's code -----------------------------------------------

static bool has_room(const struct swarm *s, uint64_t set, int rules, int points)
{
    for (EACH_NODE(i, set)) {
        const struct member *m = &s->c->members[i];
        if (m->rule_count + rules > FAULT_RULES_MAX ||
            m->point_count + points > FAULT_CRASHES_MAX)
            return false;
    }
    return true;
}

static bool point_fits(struct swarm *s, const struct fault *f)
{
    return has_room(s, f->victims, 0, 1) &&
           nodes_with_method(s, f->victims, method_of(f)) == f->victims;
}

const struct target on_points = {
    .victims = allowing_nodes,
    .receivers = serving_victims,
    .fits = point_fits,
    .hides = hides_victims,
};

// --- Links -----------------------------------------------------------------

uint64_t links_far_side(const struct swarm *s, const struct fault *f)
{
    return nodes_allowing(s, f->partners & ~f->victims, ALLOW_CUT);
}

static bool has_far_side(struct swarm *s, const struct fault *f)
{
    return links_far_side(s, f) != 0;
}

static uint64_t hides_far_side(struct swarm *s, const struct fault *f, int from)
{
    uint64_t far_side = links_far_side(s, f);
    if (set_has(f->victims, from) && f->direction != CALLS_IN)
        return far_side;
    if (set_has(far_side, from) && f->direction != CALLS_OUT)
        return f->victims;
    return 0;
}

const struct target on_links = {
    .victims = allowing_nodes,
    .receivers = serving_victims,
    .fits = has_far_side,
    .hides = hides_far_side,
};

// --- Messages --------------------------------------------------------------

// Only a receiver has to allow the fault, and a victim may be the caller.
static uint64_t callers_or_receivers(const struct swarm *s, unsigned needs,
                                     uint64_t set)
{
    return nodes_allowing(s, s->servers, needs) != 0 ? set & s->servers : 0;
}

uint64_t messages_senders(const struct fault *f)
{
    return f->direction == CALLS_OUT ? f->victims : f->partners;
}

static uint64_t possible_receivers(const struct swarm *s, const struct fault *f)
{
    uint64_t at = f->direction == CALLS_OUT ? f->partners : f->victims;
    return nodes_serving(s, nodes_allowing(s, at & s->servers, ALLOW_LOSS));
}

static uint64_t receivers_of(struct swarm *s, const struct fault *f)
{
    return nodes_with_method(s, possible_receivers(s, f), method_of(f));
}

// Such a fault takes one rule in a page, not one for each sender. Clients do
// not call the methods that servers call.
static bool is_from_all(const struct swarm *s, const struct fault *f)
{
    return messages_senders(f) == (s->servers | s->clients) ||
           (messages_senders(f) == s->servers && method_of(f) != NULL);
}

static bool rule_fits(struct swarm *s, const struct fault *f)
{
    uint64_t at = receivers_of(s, f);
    int rules = is_from_all(s, f) ? 1 : set_size(messages_senders(f));
    return at != 0 && rules > 0 && has_room(s, at, rules, 0);
}

void messages_inject(struct swarm *s, const struct fault *f,
                     struct cluster_rule rule)
{
    struct names at = nodes_names(s, receivers_of(s, f));
    struct names from = nodes_names(s, messages_senders(f));
    rule.at = at.text;
    rule.from = is_from_all(s, f) ? NULL : from.text;
    rule.method = method_of(f);
    // Only one rule applies to a call, so this one repeats its usual delay.
    if (rule.delay_percent == 0 && s->call_ticks > 0)
        rule.delay_percent = 100;
    rule.delay_min_ticks += s->call_ticks;
    rule.delay_max_ticks += s->call_ticks;
    cluster_inject(s->c, &rule);
}

static uint64_t hides_receivers(struct swarm *s, const struct fault *f,
                                int from)
{
    return set_has(messages_senders(f), from) ? receivers_of(s, f) : 0;
}

const struct target on_messages = {
    .victims = callers_or_receivers,
    .receivers = possible_receivers,
    .fits = rule_fits,
    .hides = hides_receivers,
};
