#include "lab3-paxos/raft/raft_engine.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/log.h"
#include "lab3-paxos/raft/api.pb-c.h"
#include "lab3-paxos/raft/peer.h"
#include "lab3-paxos/raft/peer_private.h"

struct raft_engine {
    Raft__RaftInspect_Service inspect; // must be first: it is cast
    struct raft_peer *peer;            // constant
    struct snapshots snapshots;        // constant
    size_t log_bytes;                  // constant
    struct raft_position proposed;     // the last proposal; index 0: none. Used
                                       // only by `propose`
    size_t saved_data_bytes; // in the last snapshot. Used by `read` and `done`
    _Atomic uint64_t doubts; // see struct engine
};

// --- The functions of struct engine ----------------------------------------

// If the proposal's term ends first, the next leader may have the entry or not.
// Then the caller proposes the batch again, unless it has been applied by then.
static int await_proposed(struct raft_engine *e, int64_t deadline_ms)
{
    int err = raft_peer_await(e->peer, e->proposed, deadline_ms);
    if (err == ERR_NOT_FOUND) {
        e->doubts++;
        e->proposed = (struct raft_position){0, 0};
    }
    return err;
}

static int propose(void *engine, int64_t slot, struct slice batch,
                   int64_t deadline_ms)
{
    struct raft_engine *e = engine;
    if (e->proposed.index > (uint64_t)slot)    // the last proposal is pending
        return await_proposed(e, deadline_ms); // N2
    e->proposed = (struct raft_position){0, 0};
    int err = raft_peer_propose(e->peer, batch, deadline_ms, &e->proposed);
    if (err != ERR_OK) // the leader may have appended it
        e->doubts++;
    return err == ERR_OK ? await_proposed(e, deadline_ms) : err;
}

static uint64_t doubts(void *engine)
{
    return ((struct raft_engine *)engine)->doubts;
}

static const char *leader(void *engine)
{
    return raft_peer_status(((struct raft_engine *)engine)->peer).leader;
}

static int wait_for(void *engine, int64_t slot, int64_t deadline_ms)
{
    struct raft_engine *e = engine;
    const struct raft_position entry = {(uint64_t)slot + 1, RAFT_ANY_TERM};
    return raft_peer_await(e->peer, entry, deadline_ms);
}

static size_t data_bytes(const struct raft_engine *e)
{
    const struct snapshots *s = &e->snapshots;
    return s->data_bytes != NULL ? s->data_bytes(s->state) : 0;
}

static bool read_slot(void *engine, int64_t *slot, struct buf *batch)
{
    struct raft_engine *e = engine;
    uint64_t index;
    bool is_snapshot;
    if (!raft_peer_read(e->peer, (uint64_t)*slot, batch, &index, &is_snapshot))
        return false;
    if (!is_snapshot)
        return true;
    // N1: the snapshot stands for the entries that it has replaced.
    if (e->snapshots.load(e->snapshots.state, buf_slice(batch)) != ERR_OK) {
        log_error("raft", "the snapshot up to entry %llu is malformed",
                  (unsigned long long)index);
        raft_peer_fail(e->peer);
        return false;
    }
    e->saved_data_bytes = data_bytes(e);
    e->doubts++;        // the snapshot may cover a pending batch
    buf_release(batch); // a snapshot may be much larger than a batch
    *slot = (int64_t)index - 1;
    return true;
}

// N3
static bool needs_snapshot(const struct raft_engine *e)
{
    struct raft_peer_status log = raft_peer_status(e->peer);
    if (log.compacts)
        return false;
    if (log.log_bytes >= e->log_bytes && log.log_bytes >= log.state_bytes)
        return true;
    return 2 * data_bytes(e) + e->log_bytes < e->saved_data_bytes;
}

static void done(void *engine, int64_t slot)
{
    struct raft_engine *e = engine;
    if (!needs_snapshot(e))
        return;
    e->saved_data_bytes = data_bytes(e);
    struct buf state;
    buf_init(&state, ENGINE_BATCH_MAX);
    e->snapshots.save(e->snapshots.state, &state);
    raft_peer_compact(e->peer, (uint64_t)slot + 1, buf_slice(&state));
    buf_release(&state);
}

static int64_t highest(void *engine)
{
    struct raft_engine *e = engine;
    return (int64_t)raft_peer_status(e->peer).commit_index - 1;
}

static int64_t lowest(void *engine)
{
    struct raft_engine *e = engine;
    return (int64_t)raft_peer_status(e->peer).snapshot_index;
}

static int confirm(void *engine, int64_t deadline_ms, int64_t *slot)
{
    struct raft_engine *e = engine;
    uint64_t index = 0;
    int err = raft_peer_confirm(e->peer, deadline_ms, &index);
    *slot = (int64_t)index - 1;
    return err;
}

// --- Inspect ---------------------------------------------------------------

// Adds the role and the last entries to the reply, for a run's HTML report.
static void reply_in_detail(struct raft_peer *p, Raft__RaftStatusReply answer,
                            Raft__RaftStatusReply_Closure reply, void *call)
{
    enum { SHOWN = 12, COMMAND_BYTES = 256 };
    static char *const roles[] = {[RAFT_FOLLOWER] = "follower",
                                  [RAFT_PRE_CANDIDATE] = "pre-candidate",
                                  [RAFT_CANDIDATE] = "candidate",
                                  [RAFT_LEADER] = "leader"};
    Raft__EntryStatus shown[SHOWN];
    Raft__EntryStatus *list[SHOWN];
    answer.log = list;
    mutex_lock(&p->lock);
    const struct raft_log *log = &p->raft.log;
    answer.role = roles[p->raft.role];
    for (size_t i = log->count > SHOWN ? log->count - SHOWN : 0; i < log->count;
         i++) {
        Raft__EntryStatus *s = &shown[answer.n_log];
        raft__entry_status__init(s);
        s->index = log->snapshot_index + 1 + i;
        s->term = log->entries[i]->message.term;
        s->committed = s->index <= p->raft.commit_index;
        s->command = log->entries[i]->message.command;
        if (s->command.len > COMMAND_BYTES)
            s->command.len = COMMAND_BYTES;
        list[answer.n_log++] = s;
    }
    reply(&answer, call); // under the lock: `answer` borrows the commands
    mutex_unlock(&p->lock);
}

static void inspect_status(Raft__RaftInspect_Service *service,
                           const Raft__RaftStatusRequest *request,
                           Raft__RaftStatusReply_Closure reply, void *call)
{
    struct raft_peer_status status =
        raft_peer_status(((struct raft_engine *)service)->peer);
    Raft__RaftStatusReply answer = RAFT__RAFT_STATUS_REPLY__INIT;
    answer.term = status.term;
    answer.leader = (char *)(status.leader != NULL ? status.leader : "");
    answer.snapshot_index = status.snapshot_index;
    answer.commit_index = status.commit_index;
    answer.last_index = status.last_index;
    answer.log_bytes = status.log_bytes;
    answer.snapshot_bytes = status.state_bytes;
    answer.disk_bytes = status.disk_bytes;
    answer.rejoins = status.rejoins;
    if (request->detail)
        reply_in_detail(((struct raft_engine *)service)->peer, answer, reply,
                        call);
    else
        reply(&answer, call);
}

// --- Start and stop --------------------------------------------------------

static void stop(void *engine)
{
    raft_peer_stop(((struct raft_engine *)engine)->peer);
}

static void free_engine(void *engine)
{
    raft_peer_free(((struct raft_engine *)engine)->peer);
    free(engine);
}

int raft_engine_new(struct node *n, const struct engine_spec *spec,
                    struct engine *out)
{
    static const Raft__RaftInspect_Service inspect_init =
        RAFT__RAFT_INSPECT__INIT(inspect_);
    const struct raft_peer_spec with = {spec->peers, spec->tick_ms, spec->disk,
                                        spec->ran_before};
    struct raft_engine *e = xcalloc(1, sizeof *e);
    e->inspect = inspect_init;
    e->snapshots = spec->snapshots;
    e->log_bytes = spec->log_bytes > 0 ? spec->log_bytes : LOG_BYTES_MIN;
    int err = raft_peer_new(n, &with, &e->peer);
    if (err != ERR_OK) {
        free(e);
        return err;
    }
    *out = (struct engine){
        .self = e,
        .propose = propose,
        .wait = wait_for,
        .read = read_slot,
        .done = done,
        .highest = highest,
        .lowest = lowest,
        .confirm = confirm,
        .service = raft_peer_service(e->peer),
        .inspect = &e->inspect.base,
        .stop = stop,
        .free = free_engine,
        .doubts = doubts,
        .is_final = spec->is_final,
        .leader = leader,
    };
    return ERR_OK;
}

char *raft_engine_options(const char *log, const char *disk, const char *start,
                          struct engine_spec *out)
{
    bool is_raft = strcmp(log, "raft") == 0;
    if (!is_raft && strcmp(log, "paxos") != 0)
        return xasprintf("--log is '%s': expected paxos or raft", log);
    if (is_raft && disk == NULL)
        return xstrdup("--log raft needs --disk DIR");
    if (!is_raft && disk != NULL)
        return xstrdup("--disk needs --log raft: Paxos keeps nothing on disk");
    out->ran_before = strcmp(start, "again") == 0;
    if (!out->ran_before && strcmp(start, "first") != 0)
        return xasprintf("--start is '%s': expected first or again", start);
    out->disk = is_raft ? disk : NULL;
    return NULL;
}
