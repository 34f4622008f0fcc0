// server.c - a server of the key/value service (kvd.h), of your own design.
//
// The given lines only connect a Paxos peer and the clients to the network.
// Change any of them.
#include "lab3-paxos/kvd.h"

#include <stdlib.h>

#include "common/kv/service.h"
#include "common/rpc/server.h"
#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "lab3-paxos/api.pb-c.h"
#include "lab3-paxos/engine.h"
#include "lab3-paxos/paxos.h"
// SOLUTION BEGIN 3b
#include "common/kv/machine.h"
#include "common/runtime/cond.h"
#include "common/runtime/mutex.h"
#include "common/runtime/random.h"

// Each instance decides one entry: a random tag, then a packed operation. The
// request handlers take turns, and each proposes its entry for successive
// instances until it is chosen. That also fills gaps and catches up, so the
// server needs no background thread.
enum {
    TAG_BYTES = sizeof(uint64_t),
    REQUESTED_MAX = 32, // missed instances that are fetched at the same time
};
// SOLUTION END

struct kvd {
    Px__ServerInspect_Service inspect; // must be first: it is cast
    struct kv_service clients;
    struct paxos *paxos;
    struct rpc_server *server;
    struct rpc_server *control; // NULL: not under a test harness
    // SOLUTION BEGIN 3b
    struct mutex lock; // guards the rest
    struct cond turn;  // `proposing` has become false
    bool proposing;
    uint64_t waiting;  // requests in progress
    int64_t next;      // the first instance not yet applied
    int64_t requested; // request_missed_locked has dealt with those below
    struct kv *kv;
    struct random tags;
    // SOLUTION END
};

// SOLUTION BEGIN 3b
// Applies the next instance's entry. `reply` and the result are as in kv_run.
static bool apply_locked(struct kvd *k, struct slice entry, struct buf *reply)
{
    mutex_assert_held(&k->lock);
    paxos_done(k->paxos, k->next++);
    if (entry.size < TAG_BYTES)
        return false;
    return kv_run(
        k->kv, slice_of(entry.data + TAG_BYTES, entry.size - TAG_BYTES), reply);
}

// Has Paxos fetch the next missed instances in the background: one round trip
// after the other is too slow after a long partition. Each is decided already,
// since a server proposes only for its first unapplied instance. So the empty
// value is never chosen.
static void request_missed_locked(struct kvd *k)
{
    mutex_assert_held(&k->lock);
    int64_t end = paxos_max(k->paxos);
    if (end > k->next + REQUESTED_MAX)
        end = k->next + REQUESTED_MAX;
    if (k->requested < k->next)
        k->requested = k->next;
    for (; k->requested < end; k->requested++)
        paxos_start(k->paxos, k->requested, slice_of(NULL, 0));
}

// Applies the log up to and including `entry`. After a timeout the entry may
// still be decided: a later request then applies it like another server's.
static bool commit_locked(struct kvd *k, struct slice entry,
                          int64_t deadline_ms, struct buf *reply)
{
    mutex_assert_held(&k->lock);
    struct buf decided;
    buf_init(&decided, PAXOS_VALUE_MAX);
    bool won = false;
    bool has_reply = false;
    while (!won) { // ends: at the deadline, or when the peer stops
        request_missed_locked(k);
        int64_t instance = k->next;
        mutex_unlock(&k->lock);
        int err =
            paxos_propose(k->paxos, instance, entry, deadline_ms, &decided);
        mutex_lock(&k->lock);
        if (err != ERR_OK)
            break;
        won = slice_equal(buf_slice(&decided), entry);
        has_reply = apply_locked(k, buf_slice(&decided), won ? reply : NULL);
    }
    buf_release(&decided);
    return won && has_reply;
}
// SOLUTION END

// Runs a client's packed Kv.Operation, and appends the packed Kv.Answer to
// *reply. False: the client gets no answer. Many threads call this at once.
static bool serve(void *kvd, struct slice operation, int64_t deadline_ms,
                  struct buf *reply)
{
    // SOLUTION BEGIN 3b; stub: not_implemented("3b serve");
    struct kvd *k = kvd;
    struct buf entry;
    buf_init(&entry, TAG_BYTES + operation.size);
    mutex_lock(&k->lock);
    // Without the tag, an old Get in the log would look like this one.
    uint64_t tag = random_next(&k->tags);
    buf_append(&entry, &tag, TAG_BYTES);
    buf_append(&entry, operation.data, operation.size);
    k->waiting++;
    while (k->proposing && cond_wait(&k->turn, &k->lock, deadline_ms))
        continue;
    bool answered = false;
    if (!k->proposing) {
        k->proposing = true;
        answered = commit_locked(k, buf_slice(&entry), deadline_ms, reply);
        k->proposing = false;
        cond_signal(&k->turn);
    }
    k->waiting--;
    mutex_unlock(&k->lock);
    buf_release(&entry);
    return answered;
    // SOLUTION END
}

// For `lab3 status` and the reports of failed tests. Each field is optional.
static void inspect_status(Px__ServerInspect_Service *service,
                           const Px__ServerStatusRequest *request,
                           Px__ServerStatusReply_Closure reply, void *call)
{
    Px__ServerStatusReply status = PX__SERVER_STATUS_REPLY__INIT;
    // SOLUTION BEGIN 3b
    struct kvd *k = (struct kvd *)service;
    mutex_lock(&k->lock);
    status.next = k->next;
    status.applied = (uint64_t)k->next;
    status.waiting = k->waiting;
    status.keys = kv_keys(k->kv);
    status.bytes = kv_bytes(k->kv);
    status.sessions = kv_sessions(k->kv);
    mutex_unlock(&k->lock);
    // SOLUTION END
    reply(&status, call);
}

// Handlers may run as soon as this function is called.
static int start_serving(struct kvd *k, struct node *n)
{
    ProtobufCService *const all[] = {
        &k->inspect.base, paxos_inspect_service(k->paxos), // for tests, too
        &k->clients.service.base, paxos_service(k->paxos)};
    size_t count = sizeof all / sizeof(ProtobufCService *);
    int err = rpc_server_start(n, NULL, all, count, &k->server);
    return err != ERR_OK ? err : rpc_server_control(n, all, 2, &k->control);
}

int kvd_start(struct node *n, const struct engine_spec *spec, struct kvd **out)
{
    struct kvd *k = xcalloc(1, sizeof *k);
    k->inspect = (Px__ServerInspect_Service)PX__SERVER_INSPECT__INIT(inspect_);
    kv_service_init_packed(&k->clients, serve, k);
    // SOLUTION BEGIN 3b
    mutex_init(&k->lock);
    cond_init(&k->turn);
    k->kv = kv_new();
    random_init(&k->tags, random_seed());
    // SOLUTION END
    const struct paxos_spec peers = {spec->peers, spec->tick_ms};
    int err = paxos_new(n, &peers, &k->paxos);
    if (err == ERR_OK)
        err = start_serving(k, n);
    if (err == ERR_OK)
        *out = k;
    else
        kvd_stop(k);
    return err;
}

void kvd_stop(struct kvd *k)
{
    if (k == NULL)
        return;
    paxos_stop(k->paxos);
    rpc_server_stop(k->server); // waits until all handlers have returned
    rpc_server_stop(k->control);
    // SOLUTION BEGIN 3b
    kv_free(k->kv);
    cond_destroy(&k->turn);
    mutex_destroy(&k->lock);
    // SOLUTION END
    paxos_free(k->paxos);
    free(k);
}
