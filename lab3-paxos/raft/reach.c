#include "lab3-paxos/raft/reach.h"

// What is known of an earlier leader does not count.
static struct reach *reach_of_term(struct raft *r)
{
    if (r->reach.term != r->current_term)
        r->reach = (struct reach){.term = r->current_term};
    return &r->reach;
}

void reach_on_call(struct raft *r, uint64_t term, bool is_answered,
                   int64_t began_ms)
{
    if (term != r->current_term)
        return;
    struct reach *reach = reach_of_term(r);
    if (!is_answered && !reach->fails)
        reach->failed_ms = began_ms;
    reach->fails = !is_answered;
    reach->is_asked = false;
}

void reach_on_request(struct raft *r, const Raft__AppendRequest *request,
                      Raft__AppendReply *reply, int64_t now_ms)
{
    if (request->term != r->current_term)
        return;
    struct reach *reach = reach_of_term(r);
    reach->is_asked = request->probe_me; // U3
    int64_t patience_ms = ELECTION_TICKS * r->tick_ms + 3 * r->lag_ms;
    reply->unreachable =
        reach->fails && now_ms >= reach->failed_ms + patience_ms; // U1
}

int64_t reach_probe_due_ms(const struct raft *r, unsigned to)
{
    const struct reach *reach = &r->reach;
    bool probes = r->role == RAFT_FOLLOWER && r->leader == (int)to &&
                  reach->term == r->current_term &&
                  (reach->fails || reach->is_asked);
    return probes ? reach->probe_ms : INT64_MAX;
}

bool reach_begin_probe(struct raft *r, unsigned to, int64_t now_ms)
{
    if (now_ms < reach_probe_due_ms(r, to))
        return false;
    r->reach.probe_ms = now_ms + HEARTBEAT_TICKS * r->tick_ms;
    return true;
}

bool reach_is_doubted(const struct raft *r)
{
    for (unsigned i = 0; i < r->servers; i++)
        if (r->progress[i].cannot_call)
            return true;
    return false;
}
