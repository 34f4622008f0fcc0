#include "lab3-paxos/raft/read.h"

#include "lab3-paxos/raft/state.h"

bool read_begin(struct raft *r, struct raft_read *out)
{
    if (r->role != RAFT_LEADER || r->commit_index < r->first_of_term) // Q1
        return false;
    // Share the current round unless it has already been sent to a server.
    bool was_sent = false;
    for (unsigned i = 0; i < r->servers; i++)
        was_sent =
            was_sent || (i != r->me && r->progress[i].sent_round == r->round);
    if (was_sent)
        r->round++;
    *out = (struct raft_read){r->current_term, r->round, r->commit_index}; // Q2
    return true;
}

enum read_state read_check(const struct raft *r, const struct raft_read *read)
{
    if (r->role != RAFT_LEADER || r->current_term != read->term)
        return READ_FAILED;
    uint32_t confirmed = server_bit(r->me);
    for (unsigned i = 0; i < r->servers; i++)
        if (r->progress[i].acked_round >= read->round)
            confirmed |= server_bit(i);
    return is_quorum(r, confirmed) ? READ_CONFIRMED : READ_WAITS; // Q3
}
