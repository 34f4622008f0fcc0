// nodes.c - sets of nodes, and what their roles and the promise say of them.
#include <string.h>

#include "grading/harness/swarm/swarm_private.h"

struct names names_of(const struct cluster *c, uint64_t set)
{
    struct names names;
    char *end = names.text;
    *end = '\0';
    for (EACH_NODE(i, set)) {
        if (end > names.text)
            *end++ = ' ';
        end = stpcpy(end, c->members[i].name);
    }
    return names;
}

struct names nodes_names(const struct swarm *s, uint64_t set)
{
    return names_of(s->c, set);
}

uint64_t nodes_started(struct cluster *c, const char *names)
{
    uint64_t all = names != NULL ? cluster_set_of(c, names) : 0;
    uint64_t started = 0;
    for (EACH_NODE(i, all))
        if (c->members[i].role != NULL)
            started |= set_of(i);
    return started;
}

uint64_t nodes_running(struct swarm *s, uint64_t set)
{
    uint64_t running = 0;
    cluster_watch(s->c);
    for (EACH_NODE(i, set))
        if (member_runs(s->c, &s->c->members[i]))
            running |= set_of(i);
    return running;
}

uint64_t nodes_allowing(const struct swarm *s, uint64_t set, unsigned allows)
{
    if ((allows & s->promise->spared) != 0)
        return 0;
    uint64_t allowing = 0;
    for (EACH_NODE(i, set))
        if ((cluster_allows(s->c, name_of(s, i)) & allows) == allows)
            allowing |= set_of(i);
    return allowing;
}

uint64_t nodes_serving(const struct swarm *s, uint64_t set)
{
    uint64_t serving = 0;
    for (EACH_NODE(i, set))
        if (s->c->members[i].role->serves)
            serving |= set_of(i);
    return serving;
}

uint64_t nodes_restartable(const struct swarm *s, uint64_t set)
{
    return nodes_allowing(s, set, ALLOW_RESTART) |
           nodes_allowing(s, set, ALLOW_RESTART_EMPTY);
}

uint64_t nodes_of_groups(const struct swarm *s, uint64_t set)
{
    uint64_t peers = 0;
    for (size_t g = 0; g < SWARM_GROUPS_MAX; g++)
        if ((s->groups[g] & set) != 0)
            peers |= s->groups[g];
    return peers;
}

static int needed_of(const struct swarm *s, size_t group)
{
    int all = set_size(s->groups[group]);
    switch (s->promise->groups[group].needs) {
    case SWARM_ALL:
        break;
    case SWARM_MAJORITY:
        return all / 2 + 1;
    case SWARM_ONE:
        return 1;
    }
    return all;
}

bool nodes_are_enough(const struct swarm *s, uint64_t set)
{
    for (size_t g = 0; g < SWARM_GROUPS_MAX; g++)
        if (s->groups[g] != 0 && set_size(s->groups[g] & set) < needed_of(s, g))
            return false;
    return true;
}

uint64_t nodes_with_method(struct swarm *s, uint64_t set, const char *method)
{
    uint64_t having = 0;
    for (EACH_NODE(i, set))
        if (method == NULL ||
            member_has_method(s->c, &s->c->members[i], method))
            having |= set_of(i);
    return having;
}

uint64_t nodes_calls(struct swarm *s, int from, uint64_t to)
{
    uint64_t sum = 0;
    struct count_page *page =
        member_counts(s->c, &s->c->members[from], s->c->count);
    for (int m = 0; m < COUNT_METHODS_MAX; m++)
        for (EACH_NODE(i, to)) {
            const struct count *cell = count_at(page, i, m);
            sum += cell->requests_sent + cell->refused;
        }
    member_counts_close(page);
    return sum;
}
