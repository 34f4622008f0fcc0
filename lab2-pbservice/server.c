// server.c - pings, messages to the backup, status, start and stop of a server.
//
// Read next: forward.c.
#include "lab2-pbservice/server.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/kv/machine.h"
#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/rpc/server.h"
#include "common/rpc/transport.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/invariants.h"
#include "common/runtime/log.h"
#include "common/runtime/thread.h"
#include "lab2-pbservice/server_private.h"
#include "lab2-pbservice/views.h"

enum {
    PING_TICKS = 3, // for the view service's reply
    // The view service replaces a silent server in less time, if it can.
    REPLACE_TICKS = 3 * VIEWS_DEAD_TICKS,
};

static_assert(SERVER_STATE_BYTES_MAX + KV_SESSIONS_BYTES < RPC_FRAME_MAX - 1024,
              "a full store fits into a state transfer");

// --- A missing socket ------------------------------------------------------

// Is this a primary that the view service cannot replace yet, because its view
// is not acknowledged, or no backup has the data?
static bool is_irreplaceable(const struct replica *r)
{
    if (r->state != PRIMARY && r->state != PRIMARY_SYNCING)
        return false;
    return !replica_serves(r) || r->alone || node_name_is_none(&r->view.backup);
}

// Asks whether this server is in the current view; the lock is free during the
// call. Unlike a ping, a Get does not make the server count as alive.
static bool is_in_view_locked(struct server *s)
{
    mutex_assert_held(&s->lock);
    mutex_unlock(&s->lock);
    struct rpc_method get = {&pb__view_service__descriptor, "Get"};
    Pb__GetViewRequest request = PB__GET_VIEW_REQUEST__INIT;
    struct rpc_answer answer;
    rpc_call(s->node, s->viewd, &get, &request.base,
             clock_now_ms() + PING_TICKS * s->tick_ms, &answer);
    struct view view = view_from_message((const Pb__View *)answer.reply);
    rpc_answer_release(&answer);
    mutex_lock(&s->lock);
    return node_name_equal(&view.primary, &s->replica.me) ||
           node_name_equal(&view.backup, &s->replica.me);
}

// No node can call a server whose socket is missing. Its pings would keep it in
// the view, and so stop the service. It withholds them, so that the view
// service replaces it like a paused server. The lock may be free meanwhile.
static bool withholds_ping_locked(struct server *s)
{
    mutex_assert_held(&s->lock);
    if (node_has_socket(s->node) || is_irreplaceable(&s->replica)) {
        s->silent_until_ms = 0;
        return false;
    }
    int64_t now_ms = clock_now_ms();
    if (now_ms < s->silent_until_ms)
        return true;
    bool is_overdue = s->silent_until_ms != 0;
    if (!is_overdue)
        log_info("server", "withholds its pings: its socket is missing");
    s->silent_until_ms = now_ms + REPLACE_TICKS * s->tick_ms;
    // If this server is still in the view, the other member has failed too.
    // After one ping it is primary, and can transfer the data to a new backup.
    bool has_data = s->replica.state == PRIMARY || s->replica.state == BACKUP;
    return !(is_overdue && has_data && is_in_view_locked(s));
}

// --- Pings -----------------------------------------------------------------

void server_ping_now_locked(struct server *s)
{
    mutex_assert_held(&s->lock);
    s->ping_now = true;
    cond_broadcast(&s->changed);
}

// Logs a change of view or role, so that `make trace LOG=1` tells of them.
static void log_role_locked(struct server *s)
{
    mutex_assert_held(&s->lock);
    char text[sizeof s->logged];
    snprintf(text, sizeof text, "view %" PRIu64 ": %s%s",
             s->replica.view.number, replica_state_text(s->replica.state),
             replica_serves(&s->replica) ? ", serves clients" : "");
    if (strcmp(text, s->logged) == 0)
        return;
    memcpy(s->logged, text, sizeof text);
    log_info("server", "%s", text);
}

void server_changed_locked(struct server *s)
{
    mutex_assert_held(&s->lock);
    log_role_locked(s);
    if (!replica_is_primary(&s->replica))
        group_commit_abort_locked(s->group);
    cond_broadcast(&s->changed);
}

static void adopt_locked(struct server *s, const Pb__PingReply *reply)
{
    mutex_assert_held(&s->lock);
    struct view view = view_from_message(reply->view);
    if (replica_adopt_view(&s->replica, &view, reply->acknowledged))
        server_changed_locked(s);
    log_role_locked(s); // a transfer may have changed it
}

// Pings once; the lock is free during the call. True: ping again at once,
// because the server accepts another view now.
static bool ping_locked(struct server *s)
{
    mutex_assert_held(&s->lock);
    Pb__PingRequest request = PB__PING_REQUEST__INIT;
    request.number = s->replica.ping;
    mutex_unlock(&s->lock);
    struct rpc_method ping = {&pb__view_service__descriptor, "Ping"};
    struct rpc_answer answer;
    rpc_call(s->node, s->viewd, &ping, &request.base,
             clock_now_ms() + PING_TICKS * s->tick_ms, &answer);
    mutex_lock(&s->lock);
    bool ok = answer.outcome == RPC_OK;
    if (ok && !s->stopping)
        adopt_locked(s, (const Pb__PingReply *)answer.reply);
    rpc_answer_release(&answer);
    return ok && s->replica.ping != request.number;
}

static void ping_views(void *server)
{
    struct server *s = server;
    mutex_lock(&s->lock);
    while (!s->stopping) {
        int64_t next_ms = clock_now_ms() + s->tick_ms;
        s->ping_now = false;
        if (!withholds_ping_locked(s) && ping_locked(s))
            continue;
        while (!s->stopping && !s->ping_now &&
               cond_wait(&s->changed, &s->lock, next_ms))
            continue;
    }
    mutex_unlock(&s->lock);
}

// --- Messages between primary and backup -----------------------------------

void server_pause_locked(struct server *s)
{
    mutex_assert_held(&s->lock);
    cond_wait(&s->changed, &s->lock, clock_now_ms() + s->tick_ms);
}

enum rpc_outcome server_send_locked(struct server *s, const char *method,
                                    const ProtobufCMessage *request, int ticks,
                                    Pb__BackupReply *reply)
{
    mutex_assert_held(&s->lock);
    struct node_name backup = s->replica.view.backup;
    size_t bytes = protobuf_c_message_get_packed_size(request);
    ticks += (int)(bytes / RPC_TICK_BYTES);
    mutex_unlock(&s->lock);
    struct rpc_method m = {&pb__replica__descriptor, method};
    struct rpc_answer answer;
    enum rpc_outcome outcome =
        rpc_call(s->node, backup.text, &m, request,
                 clock_now_ms() + ticks * s->tick_ms, &answer);
    const Pb__BackupReply none = PB__BACKUP_REPLY__INIT;
    *reply = outcome == RPC_OK ? *(const Pb__BackupReply *)answer.reply : none;
    reply->base = none.base; // unknown fields belong to the answer
    rpc_answer_release(&answer);
    mutex_lock(&s->lock);
    return outcome;
}

struct server *server_of_peer(Pb__Replica_Service *service)
{
    return ((struct peer_side *)service)->server;
}

ProtobufCBinaryData server_pack_state_locked(struct server *s)
{
    mutex_assert_held(&s->lock);
    Kv__State state = KV__STATE__INIT;
    kv_fill(s->kv, &state);
    uint8_t *bytes = xmalloc(kv__state__get_packed_size(&state) + 1);
    size_t size = kv__state__pack(&state, bytes);
    kv_unfill(&state);
    return (ProtobufCBinaryData){.len = size, .data = bytes};
}

struct kv *server_unpack_state(ProtobufCBinaryData packed)
{
    struct kv *kv = NULL;
    Kv__State *state = kv__state__unpack(NULL, packed.len, packed.data);
    if (state == NULL || kv_from(state, &kv) != ERR_OK)
        log_error("backup", "the state in a transfer is malformed");
    if (state != NULL)
        kv__state__free_unpacked(state, NULL);
    return kv;
}

// --- Status ----------------------------------------------------------------

static void inspect_status(Pb__ServerInspect_Service *service,
                           const Pb__ServerStatusRequest *request,
                           Pb__ServerStatusReply_Closure reply, void *call)
{
    struct server *s = ((struct inspect *)service)->server;
    Pb__ServerStatusReply answer = PB__SERVER_STATUS_REPLY__INIT;
    mutex_lock(&s->lock);
    struct view view = s->replica.view;
    answer.state = (Pb__ServerStatusReply__State)s->replica.state; // same order
    answer.keys = kv_keys(s->kv);
    answer.bytes = kv_bytes(s->kv);
    answer.sessions = kv_sessions(s->kv);
    answer.applied = s->replica.applied;
    answer.waiting = group_commit_status_locked(s->group).waiting;
    mutex_unlock(&s->lock);

    Pb__View message;
    view_to_message(&view, &message);
    answer.view = &message;
    reply(&answer, call);
}

// --- Start and stop --------------------------------------------------------

// The state machine of group commit. A state transfer may have replaced s->kv
// by a new one, which has no limit yet.
static bool run_operation_locked(void *server, struct slice operation,
                                 struct buf *reply)
{
    struct server *s = server;
    mutex_assert_held(&s->lock);
    kv_limit(s->kv, SERVER_STATE_BYTES_MAX);
    return kv_run(s->kv, operation, reply);
}

static struct server *server_new(struct node *n, const char *viewd,
                                 int64_t tick_ms)
{
    static const Kv__KeyValue_Service clients_init = {
        KV__KEY_VALUE__BASE_INIT, handle_operation, handle_operation,
        handle_operation, handle_operation};
    static const Pb__Replica_Service peer_init = PB__REPLICA__INIT(handle_);
    static const Pb__ServerInspect_Service inspect_init =
        PB__SERVER_INSPECT__INIT(inspect_);
    struct server *s = xcalloc(1, sizeof *s);
    s->clients = clients_init;
    s->peer = (struct peer_side){peer_init, s};
    s->inspect = (struct inspect){inspect_init, s};
    s->node = n;
    s->viewd = viewd;
    s->tick_ms = tick_ms;
    mutex_init(&s->lock);
    cond_init(&s->changed);
    replica_init(&s->replica, node_name(n));
    s->kv = kv_new();
    const struct group_commit_spec spec = {
        .lock = &s->lock,
        .machine = {run_operation_locked, s},
        .commit = commit_batch,
        .owner = s,
    };
    s->group = group_commit_new(&spec);
    invariants_watch(server_check_invariants, s);
    return s;
}

int server_start(struct node *n, const char *viewd, int64_t tick_ms,
                 struct server **out)
{
    struct server *s = server_new(n, viewd, tick_ms);
    ProtobufCService *const services[] = {
        &s->clients.base, &s->peer.service.base, &s->inspect.service.base};
    int err = rpc_server_start(n, NULL, services, 3, &s->server);
    if (err == ERR_OK)
        err = rpc_server_control(n, services + 2, 1, &s->control);
    if (err == ERR_OK)
        err = thread_start("ping", ping_views, s, &s->pinger);
    if (err == ERR_OK)
        err = thread_start("sync", sync_backups, s, &s->syncer);
    if (err != ERR_OK)
        server_stop(s);
    else
        *out = s;
    return err;
}

void server_stop(struct server *s)
{
    if (s == NULL)
        return;
    mutex_lock(&s->lock);
    s->stopping = true;
    group_commit_stop_locked(s->group);
    cond_broadcast(&s->changed);
    mutex_unlock(&s->lock);
    thread_join(s->pinger);
    thread_join(s->syncer);
    rpc_server_stop(s->server);
    rpc_server_stop(s->control);
    invariants_forget(s);
    group_commit_free(s->group);
    kv_free(s->kv);
    cond_destroy(&s->changed);
    mutex_destroy(&s->lock);
    free(s);
}
