// catch_up.c - checks that servers catch up once their faults have ended.
//
// In a test with generated faults, s3 may be down for a time, while s1 and s2
// keep serving. When s3 returns, it has to learn what it has missed. Clients
// are content with any server that answers, so they would never notice if s3
// stayed behind. This file therefore *pins* a client to s3: it makes s1 and s2
// refuse that client's calls, and then expects the client to get answers.
//
// That is possible only in groups of servers that need a majority, such as a
// Paxos group, because there every server must serve clients. If a service has
// several groups, a client is pinned to one server in each at the same time.
//
// swarm_recover (phases.c) calls these checks. Each uint64_t here is a set of
// nodes, with one bit for each node's number.
#include <string.h>

#include "grading/harness/swarm/swarm_private.h"

// Pins the client to `targets`, by a partition from the other servers of their
// groups. The cluster numbers its faults, and this returns the partition's
// number, for unpin_all. s->pins is only for failure messages.
static unsigned pin(struct swarm *s, int client, uint64_t targets)
{
    uint64_t others = nodes_of_groups(s, targets) & ~targets;
    s->pins[client] = targets;
    cluster_cut(s->c, name_of(s, client), names_of(s->c, others).text,
                CUT_REFUSE);
    return cluster_last_fault(s->c);
}

// Removes all pins, given the number of the first one's partition. No other
// faults begin while clients are pinned, so all later numbers are pins too.
static void unpin_all(struct swarm *s, unsigned first_id)
{
    for (unsigned n = first_id; n <= cluster_last_fault(s->c); n++)
        cluster_undo(s->c, n);
    memset(s->pins, 0, sizeof s->pins);
}

// Returns whether each server of the group must serve clients, and the lab
// allows partitions there. s->promise describes what the lab guarantees.
static bool can_pin(const struct swarm *s, size_t group)
{
    return s->promise->groups[group].needs == SWARM_MAJORITY &&
           nodes_allowing(s, s->groups[group], ALLOW_CUT) == s->groups[group];
}

// Returns the n-th node of `set`, counted from 0, in each group that allows
// pins. A group with too few such nodes is skipped, unless `wraps` is set: then
// counting continues at its first node. For the groups {a1 a2 a3} and {b1 b2},
// n = 2 gives {a3}, or {a3 b1} with `wraps`.
static uint64_t nth_of_groups(const struct swarm *s, uint64_t set, int n,
                              bool wraps)
{
    uint64_t nodes = 0;
    for (size_t g = 0; g < SWARM_GROUPS_MAX; g++) {
        uint64_t group = s->groups[g] & set;
        if (group == 0 || !can_pin(s, g))
            continue;
        int skips = wraps ? n % set_size(group) : n;
        for (EACH_NODE(i, group))
            if (skips-- == 0)
                nodes |= set_of(i);
    }
    return nodes;
}

// Returns whether there is a client, and a server to which it can be pinned.
bool catch_up_can_be_checked(const struct swarm *s)
{
    return s->clients != 0 && nth_of_groups(s, s->servers, 0, false) != 0;
}

// Pins the first client to each server of `returned` in turn, and expects
// answers. These are the servers whose faults have just ended. The other
// clients keep writing meanwhile.
void catch_up_expect_answers(struct swarm *s, uint64_t returned)
{
    int client = set_next(s->clients, 0);
    // The other servers must really refuse the client, so suspend
    // FAULT_NO_REFUSED, which turns refusals into timeouts. Otherwise the
    // client would spend most of the promised time waiting for those servers.
    uint32_t flags = cluster_last_flags(s->c);
    bool enables_refusals = (flags & FAULT_NO_REFUSED) != 0 && returned != 0;
    if (enables_refusals)
        cluster_flags(s->c, flags & ~(uint32_t)FAULT_NO_REFUSED);
    for (int n = 0; nth_of_groups(s, returned, n, false) != 0; n++) {
        unsigned id = pin(s, client, nth_of_groups(s, returned, n, false));
        // Check twice, so that the server has to keep up for a while.
        swarm_expect_answers(s);
        swarm_expect_answers(s);
        unpin_all(s, id);
        swarm_has_checked(DEMAND_CATCH_UP); // this seed has reached the check
    }
    if (enables_refusals)
        cluster_flags(s->c, flags);
}

// Checks the limit on memory and disks for a service that frees space only when
// all servers take part. A server may need a client of its own for that, so
// each client is pinned to a different one. Checks nothing if there are too few
// clients, or if a server is dead.
void catch_up_expect_space(struct swarm *s)
{
    unsigned first_id = cluster_last_fault(s->c) + 1;
    // A group with more servers than there are clients leaves one without.
    bool has_idle_server =
        nth_of_groups(s, s->servers, set_size(s->clients), false) != 0;
    if (has_idle_server || s->dead != 0)
        return;
    int n = 0;
    for (EACH_NODE(client, s->clients))
        pin(s, client, nth_of_groups(s, s->servers, n++, true));
    bounds_expect_space(s);
    unpin_all(s, first_id);
}
