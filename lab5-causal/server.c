// server.c - the shell around replica.h: handlers, threads and the disk.
#include "lab5-causal/server.h"

#include <stdlib.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/rpc/server.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "common/runtime/err.h"
#include "common/runtime/journal.h"
#include "common/runtime/log.h"
#include "common/runtime/mutex.h"
#include "common/runtime/random.h"
#include "common/runtime/ticker.h"
#include "lab5-causal/api.pb-c.h"
#include "lab5-causal/replica.h"

struct server {
    Causal__Store_Service service; // first: handlers find the server by it
    const struct server_spec *spec;
    struct rpc_server *rpc;
    // SOLUTION BEGIN 5b step 3
    Gossip__Peer_Service peer;
    Gossip__PeerInspect_Service inspect;
    struct rpc_server *control;
    struct puller {
        struct server *server;
        const char *peer;
        struct ticker *ticker;
        struct replica pages; // of a delta that is not complete yet
        uint32_t doublings;   // of the next page's size
    } pullers[SERVERS_MAX];

    // SOLUTION END
    // SOLUTION BEGIN 5b step 2
    struct mutex lock;      // guards the rest
    struct replica replica; // has only what is durable
    bool has_run;           // it has made a Put since it started
    // SOLUTION END
    // SOLUTION BEGIN 5b step 4
    struct journal *journal;
    // SOLUTION END
};

// The server that has `pointer` as its field `member`: for other services.
#define SERVER_OF(pointer, member)                                             \
    ((struct server *)((char *)(pointer)-offsetof(struct server, member)))

// SOLUTION BEGIN 5b step 3
enum {
    GOSSIP_TICKS = 2,
    GOSSIP_TIMEOUT_TICKS = 20,
    JOURNAL_SLACK_BYTES = 256 << 10,
};

// SOLUTION END
// SOLUTION BEGIN 5b step 4
// --- The disk --------------------------------------------------------------

static void journal_delta(struct journal *j, const Gossip__Delta *d)
{
    gossip__delta__pack(d, journal_add(j, gossip__delta__get_packed_size(d)));
}

// Rewrites the journal when most of it is replaced writes.
static void trim_journal(struct journal *j, struct replica *r)
{
    if (journal_size(j) < 2 * replica_weight(r) + JOURNAL_SLACK_BYTES)
        return;
    Gossip__Delta all = replica_delta(r, &(struct vector){}, SIZE_MAX);
    journal_restart(j);
    journal_delta(j, &all);
    delta_release(&all);
}

// SOLUTION END
// SOLUTION BEGIN 5b step 2
// A delta is one record, so a crash leaves all of it or none. False: the server
// is stopping, and the delta may or may not be on its disk.
static bool commit_delta_locked(struct server *s, const Gossip__Delta *d)
{
    mutex_assert_held(&s->lock);
    // SOLUTION END
    // SOLUTION BEGIN 5b step 4
    if (node_is_cancelled(s->spec->node))
        return false;
    trim_journal(s->journal, &s->replica);
    journal_delta(s->journal, d);
    int err = journal_flush(s->journal);
    if (err != ERR_OK) {
        log_error("store", "stopping after a disk error: %s", err_text(err));
        node_cancel(s->spec->node);
        return false;
    }
    // SOLUTION END
    // SOLUTION BEGIN 5b step 2
    replica_absorb(&s->replica, d);
    return true;
}

// SOLUTION END
// SOLUTION BEGIN 5b step 3
// --- Anti-entropy ----------------------------------------------------------

static void gossip_pull(Gossip__Peer_Service *service,
                        const Gossip__PullRequest *request,
                        Gossip__Delta_Closure reply, void *call)
{
    struct server *s = SERVER_OF(service, peer);
    struct vector theirs = vector_from(request->have, request->n_have);
    mutex_lock(&s->lock);
    if (replica_has_reused_dots(&s->replica, s->spec->me, request)) {
        log_error("store",
                  "stopping: this disk was deleted or restored from a copy, "
                  "and its new Puts reuse sequence numbers that a peer has "
                  "already seen; see docs/reference/causal-store.md");
        node_cancel(s->spec->node);
    } else {
        Gossip__Delta news = replica_delta(
            &s->replica, &theirs, RPC_TICK_BYTES * pull_growth(request));
        reply(&news, call);
        delta_release(&news);
    }
    mutex_unlock(&s->lock);
}

static void gossip_status(Gossip__PeerInspect_Service *service,
                          const Gossip__Summary *request,
                          Gossip__Summary_Closure reply, void *call)
{
    struct server *s = SERVER_OF(service, inspect);
    mutex_lock(&s->lock);
    struct vector have = s->replica.have;
    mutex_unlock(&s->lock);
    Gossip__Summary summary = GOSSIP__SUMMARY__INIT;
    summary.have = have.at;
    summary.n_have = s->spec->count;
    reply(&summary, call);
}

// The request for the next page; it borrows *have.
static Gossip__PullRequest next_pull(struct puller *p, struct vector *have)
{
    struct server *s = p->server;
    *have = p->pages.have;
    mutex_lock(&s->lock);
    Gossip__PullRequest request =
        replica_pull(&s->replica, (unsigned)(p - s->pullers), have);
    mutex_unlock(&s->lock);
    request.n_have = s->spec->count;
    request.doublings = p->doublings;
    return request;
}

static void commit_pages(struct server *s, struct replica *pages)
{
    mutex_lock(&s->lock);
    Gossip__Delta whole = replica_delta(pages, &s->replica.have, SIZE_MAX);
    if (!vector_covers(&s->replica.have, &pages->have))
        commit_delta_locked(s, &whole);
    mutex_unlock(&s->lock);
    delta_release(&whole);
    replica_forget_all(pages);
}

// After a failed call the pages stay, and the next round continues behind them.
// Each page is twice as large as the last, so the puller overtakes any writer.
static void gossip_round(void *puller)
{
    static const struct rpc_method pull = {&gossip__peer__descriptor, "Pull"};
    struct puller *p = puller;
    const struct server_spec *spec = p->server->spec;
    for (bool more = true; more;) { // ends: at the last page, or a failed call
        struct vector have;
        Gossip__PullRequest request = next_pull(p, &have);
        size_t ticks = GOSSIP_TIMEOUT_TICKS + pull_growth(&request);
        int64_t timeout_ms = (int64_t)ticks * spec->tick_ms;
        struct rpc_answer answer;
        rpc_call(spec->node, p->peer, &pull, &request.base,
                 clock_now_ms() + timeout_ms, &answer);
        const Gossip__Delta *page = (const Gossip__Delta *)answer.reply;
        bool arrived = page != NULL && delta_is_valid(page);
        more = arrived && page->n_have == 0;
        if (more)
            p->doublings++;
        else
            p->doublings = arrived ? 0 : p->doublings / 2;
        if (arrived)
            replica_absorb(&p->pages, page);
        if (arrived && !more)
            commit_pages(p->server, &p->pages);
        rpc_answer_release(&answer);
    }
}

// SOLUTION END
// SOLUTION BEGIN 5b step 2
// --- Clients ---------------------------------------------------------------

// False: `answer` says why the request does not run.
static bool admit_request(const struct server *s, const Causal__Request *q,
                          Causal__Reply *answer)
{
    const struct replica *r = &s->replica;
    struct vector past;
    if (!unseal_token(r, s->spec->me, q->session, "", &past))
        answer->refusal = (char *)"the session token is damaged, from another "
                                  "store, or newer than this server's disk";
    else if (strlen(q->key) > KEY_BYTES_MAX)
        answer->refusal = (char *)"the key is longer than 256 bytes";
    else if (strlen(q->value) > VALUE_BYTES_MAX)
        answer->refusal = (char *)"the value is longer than 65536 bytes";
    // SOLUTION END
    // SOLUTION BEGIN 5c step 6
    else
        answer->behind = !vector_covers(&r->have, &past);
    // SOLUTION END
    // SOLUTION BEGIN 5b step 2
    return !answer->behind && answer->refusal[0] == '\0';
}

// False: the outcome is unknown, and the client gets no reply.
static bool originate_locked(struct server *s, const Causal__Request *request,
                             Causal__Reply *answer)
{
    mutex_assert_held(&s->lock);
    struct replica *r = &s->replica;
    struct vector context;
    Gossip__Write w = GOSSIP__WRITE__INIT;
    w.origin = s->spec->me;
    // After a lost disk, a sibling may already cover the next numbers.
    w.number = replica_context(r, request->key).at[w.origin] + 1;
    w.key = request->key;
    w.value = request->value;
    w.context = context.at;
    w.n_context = SERVERS_MAX;
    const char *refusal = "the context is not from a Get of this key and store";
    if (unseal_token(r, w.origin, request->context, w.key, &context))
        refusal = replica_exceeds(r, &w);
    if (refusal != NULL) {
        answer->refusal = (char *)refusal;
        return true;
    }
    Gossip__Delta d = GOSSIP__DELTA__INIT;
    d.writes = (Gossip__Write *[]){&w};
    d.n_writes = 1;
    Gossip__Run run = GOSSIP__RUN__INIT;
    run.origin = w.origin;
    run.first = r->have.at[w.origin] + 1;
    run.id = s->has_run ? 0 : random_id();
    d.runs = (Gossip__Run *[]){&run};
    d.n_runs = !s->has_run;
    s->has_run = true;
    // SOLUTION END
    // SOLUTION BEGIN 5c step 5
    int64_t wall_ms = node_wall_ms(s->spec->node);
    struct hybrid stamp = hybrid_next(r->time, r->time, wall_ms);
    answer->stamp_ms = d.time_ms = stamp.ms;
    answer->stamp_count = d.time_count = stamp.count;
    // SOLUTION END
    // SOLUTION BEGIN 5b step 2
    return commit_delta_locked(s, &d);
}
// SOLUTION END

static void handle_put(Causal__Store_Service *service,
                       const Causal__Request *request,
                       Causal__Reply_Closure reply, void *call)
{
    // SOLUTION BEGIN 5b step 2; stub: not_implemented("5b handle_put");
    struct server *s = (struct server *)service;
    Causal__Reply answer = CAUSAL__REPLY__INIT;
    mutex_lock(&s->lock);
    bool known = !admit_request(s, request, &answer) ||
                 originate_locked(s, request, &answer);
    uint8_t session[SEALED_BYTES_MAX];
    answer.session = seal_token(&s->replica, s->replica.have, "", session);
    mutex_unlock(&s->lock);
    if (known)
        reply(&answer, call);
    // SOLUTION END
}

static void handle_get(Causal__Store_Service *service,
                       const Causal__Request *request,
                       Causal__Reply_Closure reply, void *call)
{
    // SOLUTION BEGIN 5b step 2; stub: not_implemented("5b handle_get");
    struct server *s = (struct server *)service;
    const struct replica *r = &s->replica;
    Causal__Reply answer = CAUSAL__REPLY__INIT;
    mutex_lock(&s->lock);
    struct sibling *v = NULL;
    if (admit_request(s, request, &answer))
        v = replica_siblings(r, request->key);
    for (; v != NULL; v = v->rival) {
        size_t size = (answer.n_values + 1) * sizeof(char *);
        answer.values = xrealloc(answer.values, size);
        answer.values[answer.n_values++] = v->value;
    }
    uint8_t context[SEALED_BYTES_MAX], session[SEALED_BYTES_MAX];
    answer.context =
        seal_token(r, replica_context(r, request->key), request->key, context);
    answer.session = seal_token(r, r->have, "", session);
    reply(&answer, call);
    mutex_unlock(&s->lock);
    free(answer.values);
    // SOLUTION END
}

int server_start(const struct server_spec *spec, struct server **out)
{
    struct server *s = xcalloc(1, sizeof *s);
    s->service = (Causal__Store_Service)CAUSAL__STORE__INIT(handle_);
    s->spec = spec;
    ProtobufCService *services[RPC_SERVICES_MAX] = {&s->service.base};
    size_t count = 1;
    int err = ERR_OK;
    // SOLUTION BEGIN 5b step 2
    mutex_init(&s->lock);
    // SOLUTION END
    // SOLUTION BEGIN 5b step 4
    err = journal_open(spec->disk, "deltas", replica_replay, &s->replica,
                       &s->journal);
    // SOLUTION END
    // SOLUTION BEGIN 5b step 3
    s->peer = (Gossip__Peer_Service)GOSSIP__PEER__INIT(gossip_);
    s->inspect =
        (Gossip__PeerInspect_Service)GOSSIP__PEER_INSPECT__INIT(gossip_);
    services[count++] = &s->peer.base;
    for (unsigned i = 0; i < spec->count && err == ERR_OK; i++) {
        struct puller *p = &s->pullers[i];
        *p = (struct puller){.server = s, .peer = spec->names[i]};
        if (i != spec->me)
            err = ticker_start("gossip", GOSSIP_TICKS * spec->tick_ms,
                               gossip_round, p, &p->ticker);
    }
    ProtobufCService *inspected = &s->inspect.base;
    if (err == ERR_OK)
        err = rpc_server_control(spec->node, &inspected, 1, &s->control);
    // SOLUTION END
    if (err == ERR_OK)
        err = rpc_server_start(spec->node, NULL, services, count, &s->rpc);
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
    rpc_server_stop(s->rpc);
    // SOLUTION BEGIN 5b step 3
    rpc_server_stop(s->control);
    for (struct puller *p = s->pullers; p < s->pullers + SERVERS_MAX; p++) {
        ticker_stop(p->ticker);
        replica_forget_all(&p->pages);
    }
    // SOLUTION END
    // SOLUTION BEGIN 5b step 4
    journal_close(s->journal);
    // SOLUTION END
    // SOLUTION BEGIN 5b step 2
    replica_forget_all(&s->replica);
    mutex_destroy(&s->lock);
    // SOLUTION END
    free(s);
}
