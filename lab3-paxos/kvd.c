#define MUTEX_SHELL // turns on the headers' checks for a missing lock

#include "lab3-paxos/kvd.h"

#include <stdlib.h>

#include "common/kv/machine.h"
#include "common/kv/service.h"
#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "lab3-paxos/api.pb-c.h"
#include "lab3-paxos/engine.h"
// STAFF BEGIN raft
#include "lab3-paxos/raft/kv_snapshots.h"
// STAFF END
#include "lab3-paxos/replica.h"
#include "lab3-paxos/rsm.h"

struct inspect {
    Px__ServerInspect_Service service; // must be first: it is cast
    struct kvd *kvd;
};

struct kvd {
    struct kv_service clients;
    struct inspect inspect;
    struct kv *kv; // the replica's, until replica_free
    struct replica *replica;
    struct rsm *rsm; // the replica's
};

// --- Clients ---------------------------------------------------------------

// A client's request, packed: a Get, Put, Append or Close. Appends the packed
// answer to *reply. False: the client gets no answer, because the outcome is
// unknown, or the operation is an old duplicate or too large.
static bool serve_client(void *kvd, struct slice operation, int64_t deadline_ms,
                         struct buf *reply)
{
    // SOLUTION BEGIN 3b step 7; stub: not_implemented("3b serve_client");
    struct rsm *rsm = ((struct kvd *)kvd)->rsm;
    return rsm_submit(rsm, operation, deadline_ms, reply) == ERR_OK; // M3
    // SOLUTION END
}

// STAFF BEGIN raft
// The same on a Raft log, where a Get needs no slot.
static bool serve_on_raft(void *kvd, struct slice operation,
                          int64_t deadline_ms, struct buf *reply)
{
    struct rsm *rsm = ((struct kvd *)kvd)->rsm;
    if (kv_is_get(operation))
        return rsm_query(rsm, operation, deadline_ms, reply) == ERR_OK;
    return serve_client(kvd, operation, deadline_ms, reply);
}

static void post_on_raft(void *kvd, struct group_commit_post *operation)
{
    rsm_post(((struct kvd *)kvd)->rsm, operation);
}
// STAFF END

// --- Inspect ---------------------------------------------------------------

static void count_keys(void *kv, void *arg)
{
    Px__ServerStatusReply *answer = arg;
    answer->keys = kv_keys(kv);
    answer->bytes = kv_bytes(kv);
    answer->sessions = kv_sessions(kv);
}

static void inspect_status(Px__ServerInspect_Service *service,
                           const Px__ServerStatusRequest *request,
                           Px__ServerStatusReply_Closure reply, void *call)
{
    struct kvd *k = ((struct inspect *)service)->kvd;
    struct rsm *rsm = k->rsm;
    struct rsm_status status = rsm_status(rsm);
    Px__ServerStatusReply answer = PX__SERVER_STATUS_REPLY__INIT;
    answer.next = status.next;
    answer.applied = status.applied;
    answer.ours = status.ours;
    answer.no_ops = status.no_ops;
    answer.waiting = status.waiting;
    // STAFF BEGIN raft
    answer.on_raft = k->clients.submit == serve_on_raft;
    // STAFF END
    rsm_read_local(rsm, count_keys, &answer);
    reply(&answer, call);
}

// --- Start and stop --------------------------------------------------------

int kvd_start(struct node *n, const struct engine_spec *spec, struct kvd **out)
{
    static const Px__ServerInspect_Service inspect_init =
        PX__SERVER_INSPECT__INIT(inspect_);
    struct kvd *k = xcalloc(1, sizeof *k);
    kv_service_init_packed(&k->clients, serve_client, k);
    k->inspect = (struct inspect){inspect_init, k};
    k->kv = kv_new();
    const struct state_machine machine = {kv_run, k->kv};
    ProtobufCService *const services[] = {&k->clients.service.base,
                                          &k->inspect.service.base};
    // STAFF BEGIN raft
    struct engine_spec whole = *spec;
    whole.snapshots = kv_snapshots(k->kv);
    whole.is_final = kv_is_final;
    if (spec->disk != NULL) {
        k->clients.submit = serve_on_raft;
        k->clients.post = post_on_raft;
    }
    spec = &whole;
    // STAFF END
    int err = replica_new(n, spec, &machine, &k->replica);
    if (err == ERR_OK) {
        k->rsm = replica_rsm(k->replica);
        err = replica_serve(k->replica, services, 2, services[1]);
    }
    if (err != ERR_OK)
        kvd_stop(k);
    else
        *out = k;
    return err;
}

void kvd_stop(struct kvd *k)
{
    if (k == NULL)
        return;
    replica_stop(k->replica);
    replica_free(k->replica);
    kv_free(k->kv);
    free(k);
}
