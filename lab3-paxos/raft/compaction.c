#include "lab3-paxos/raft/compaction.h"

#include "lab3-paxos/raft/state.h"

enum {
    ENTRY_BYTES = 128, // an entry's memory overhead, beyond its command
    SILENT_TICKS = 2 * ELECTION_TICKS, // then a follower does not count
};

size_t compaction_log_bytes(const struct raft *r)
{
    return r->log.bytes + r->log.count * ENTRY_BYTES;
}

static bool is_needed_by(const struct raft *r, unsigned server, uint64_t index,
                         int64_t now_ms)
{
    const struct progress *p = &r->progress[server];
    uint64_t has = p->new_disk != 0 ? p->held_index : p->match_index; // J2
    int64_t silent_ms = SILENT_TICKS * r->tick_ms + 3 * r->lag_ms;
    bool answers = p->answered_ms != 0 && now_ms < p->answered_ms + silent_ms;
    // One lost piece must not waste a transfer that has begun.
    bool gets_snapshot = p->snapshot != NULL && p->offset > 0;
    return has < index && answers && (!p->has_failed || gets_snapshot);
}

static bool must_wait(const struct raft *r, uint64_t index, size_t state_bytes,
                      int64_t now_ms)
{
    size_t limit =
        KEPT_STATES * state_bytes + (size_t)APPENDS_IN_FLIGHT * APPEND_BYTES;
    if (r->role != RAFT_LEADER || compaction_log_bytes(r) > limit) // K2
        return false;
    for (unsigned i = 0; i < r->servers; i++)
        if (i != r->me && is_needed_by(r, i, index, now_ms))
            return true; // K1
    return false;
}

static void forget_waiting(struct raft *r)
{
    entry_drop(r->waiting_snapshot);
    r->waiting_snapshot = NULL;
}

void compaction_offer(struct raft *r, uint64_t index, struct slice state,
                      int64_t now_ms)
{
    forget_waiting(r);
    if (!must_wait(r, index, state.size, now_ms)) {
        snapshot_take(r, index, state);
        return;
    }
    r->waiting_snapshot = entry_new(0, state);
    r->waiting_index = index;
}

void compaction_poll(struct raft *r, int64_t now_ms)
{
    if (r->waiting_snapshot == NULL)
        return;
    struct slice state = entry_command(r->waiting_snapshot);
    if (must_wait(r, r->waiting_index, state.size, now_ms))
        return;
    snapshot_take(r, r->waiting_index, state);
    forget_waiting(r);
}
