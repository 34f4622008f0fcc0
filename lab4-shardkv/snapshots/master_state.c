// master_state.c - snapshots of a master.
#include <assert.h>
#include <stdlib.h>

#include "common/kv/sessions.h"
#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "lab4-shardkv/config.h"
#include "lab4-shardkv/master.h"
#include "lab4-shardkv/snapshots/snapshots.h"
#include "lab4-shardkv/snapshots/snapshots.pb-c.h"

// --- Saving ----------------------------------------------------------------

static void fill_session(Shard__MasterSession *out, const Kv__Session *session,
                         const struct sessions *answers)
{
    struct slice answer;
    shard__master_session__init(out);
    out->client = session->client;
    out->last = session->last;
    out->closed = session->closed;
    if (sessions_find(answers, out->client, out->last, &answer) ==
        SESSIONS_RETRY)
        out->answer =
            shard__master_answer__unpack(NULL, answer.size, answer.data);
}

static void save_master(void *master, struct buf *out)
{
    const struct sessions *answers = master_answers(master);
    Kv__State list; // lists the sessions; ignore the answers in it
    kv__state__init(&list);
    sessions_fill(answers, &list);
    size_t count = list.n_sessions;
    Shard__MasterSession *sessions = xcalloc(count + 1, sizeof *sessions);
    Shard__MasterState state = SHARD__MASTER_STATE__INIT;
    state.sessions = xcalloc(count + 1, sizeof(Shard__MasterSession *));
    state.n_sessions = count;
    for (size_t i = 0; i < count; i++) {
        fill_session(&sessions[i], list.sessions[i], answers);
        state.sessions[i] = &sessions[i];
    }
    state.n_configs =
        (size_t)master_config(master, CONFIG_NEWEST)->number + 1; // C1
    state.configs = xcalloc(state.n_configs, sizeof(Shard__Config *));
    for (size_t i = 0; i < state.n_configs; i++)
        state.configs[i] = (Shard__Config *)master_config(master, i);

    size_t size = shard__master_state__get_packed_size(&state);
    unsigned char *to = buf_reserve(out, size);
    assert(to != NULL); // *out has no other limit than memory
    out->size += shard__master_state__pack(&state, to);
    for (size_t i = 0; i < count; i++)
        if (sessions[i].answer != NULL)
            shard__master_answer__free_unpacked(sessions[i].answer, NULL);
    free(sessions);
    free(state.sessions);
    free(state.configs);
    sessions_unfill(&list);
}

// --- Loading ---------------------------------------------------------------

static bool are_sound(const Shard__MasterState *state, size_t shards)
{
    for (size_t i = 0; i < state->n_configs; i++)
        if (!config_is_sound(state->configs[i]) ||
            state->configs[i]->number != i ||
            state->configs[i]->n_owners != shards)
            return false;
    return state->n_configs > 0;
}

// Like sessions_take, for one session whose answer is a MasterAnswer.
static int take_session(struct sessions *to, const Shard__MasterSession *from)
{
    bool answered = from->answer != NULL;
    if (from->last == 0 || (answered && from->closed))
        return ERR_PROTO;
    Kv__Session session = KV__SESSION__INIT;
    session.client = from->client;
    session.last = from->last - answered; // sessions_record adds the last one
    session.closed = from->closed;
    Kv__Session *list[] = {&session};
    Kv__State one = KV__STATE__INIT;
    one.sessions = list;
    one.n_sessions = 1;
    int err = sessions_take(to, &one);
    if (err != ERR_OK || !answered)
        return err;
    size_t size = shard__master_answer__get_packed_size(from->answer);
    unsigned char *packed = xmalloc(size + 1);
    shard__master_answer__pack(from->answer, packed);
    sessions_record(to, from->client, from->last, slice_of(packed, size));
    free(packed);
    return ERR_OK;
}

static int load_master(void *master, struct slice bytes)
{
    Shard__MasterState *state =
        shard__master_state__unpack(NULL, bytes.size, bytes.data);
    if (state == NULL)
        return ERR_PROTO;
    struct sessions *answers = sessions_new();
    int err = are_sound(state, master_config(master, 0)->n_owners) ? ERR_OK
                                                                   : ERR_PROTO;
    for (size_t i = 0; i < state->n_sessions && err == ERR_OK; i++)
        err = take_session(answers, state->sessions[i]);
    if (err == ERR_OK) {
        master_replace(master, state->configs, state->n_configs, answers);
        state->configs = NULL; // the master owns them now
        state->n_configs = 0;
    } else {
        sessions_free(answers);
    }
    shard__master_state__free_unpacked(state, NULL);
    return err;
}

struct snapshots master_snapshots(struct master *m)
{
    return (struct snapshots){save_master, load_master, m, NULL};
}
