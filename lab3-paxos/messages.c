// messages.c - see messages.h. A handler locks, merges what the sender knows of
// all peers, calls the acceptor or the learner, answers, and unlocks.
//
// Given code. Read next: engine.h, for part 3b.
#include "lab3-paxos/messages.h"

#include <inttypes.h>
#include <string.h>

#include "common/rpc/node.h"
#include "common/rpc/rpc.h"
#include "common/runtime/clock.h"
#include "common/runtime/hint.h"
#include "common/runtime/log.h"
#include "common/runtime/unlocked.h"
#include "lab3-paxos/paxos_private.h"

// --- The Done vector -------------------------------------------------------

static void merge_done_locked(struct paxos *p, const Px__DoneVector *done)
{
    mutex_assert_held(&p->lock);
    if (done == NULL || done->n_needs == 0)
        return;
    if (learner_merge(&p->learner, done->needs, done->n_needs))
        paxos_forget_locked(p);
}

// --- What this peer sends --------------------------------------------------

void message_init_locked(struct message *m, struct paxos *p, int64_t instance,
                         uint64_t ballot, struct slice value)
{
    mutex_assert_held(&p->lock);
    m->done = (Px__DoneVector)PX__DONE_VECTOR__INIT;
    for (size_t i = 0; i < p->count; i++)
        m->needs[i] = p->learner.needs[i];
    m->done.needs = m->needs;
    m->done.n_needs = p->count;
    m->request = (Px__Request)PX__REQUEST__INIT;
    m->request.instance = (uint64_t)instance;
    m->request.ballot = ballot;
    m->request.value.data = (uint8_t *)value.data;
    m->request.value.len = value.size;
    m->request.done = &m->done;
}

int64_t message_timeout_ms(const struct paxos *p, unsigned failures,
                           size_t bytes)
{
    // Without the lag, each instance would begin with rounds that time out.
    int64_t lag_ms = node_tick_ms(p->node, p->tick_ms) - p->tick_ms;
    return backoff_timeout_ms(failures, bytes, p->tick_ms) + 2 * lag_ms;
}

struct timed_gather {
    struct node *node;
    int64_t began_ms;
    int64_t deadline_ms;
    bool is_small; // its messages: a vote takes one round trip
    bool (*each)(void *arg, size_t i, struct rpc_answer *answer);
    void *arg;
};

static bool time_answer(void *gather, size_t i, struct rpc_answer *answer)
{
    const struct timed_gather *g = gather;
    if (answer->outcome == RPC_OK && g->is_small &&
        clock_now_ms() <= g->deadline_ms)
        node_note_round_trip(g->node, clock_now_ms() - g->began_ms);
    return g->each(g->arg, i, answer);
}

void message_gather(struct paxos *p, const char *method,
                    const struct message *m, size_t bytes, int64_t deadline_ms,
                    bool (*each)(void *arg, size_t i,
                                 struct rpc_answer *answer),
                    void *arg)
{
    unlocked_check("message_gather", NULL, __builtin_return_address(0));
    // A higher ballot that is invalid may follow from another peer's vote.
    if (ballot_round(m->request.ballot) == 0 && strcmp(method, "Decide") != 0)
        hint_note("message_gather: no peer answers a %s with the ballot "
                  "%" PRIu64 "; ballots come from ballot_above",
                  method, m->request.ballot);
    struct timed_gather g = {.node = p->node,
                             .began_ms = clock_now_ms(),
                             .deadline_ms = deadline_ms,
                             .is_small = bytes < RPC_TICK_BYTES,
                             .each = each,
                             .arg = arg};
    const struct rpc_method rpc = {&px__paxos__descriptor, method};
    rpc_gather(p->node, p->others, p->count - 1, &rpc, &m->request.base,
               deadline_ms, time_answer, &g);
}

// Could a peer have sent this vote?
static bool vote_is_valid(const Px__Vote *v)
{
    return v->verdict >= PX__VERDICT__OK &&
           v->verdict <= PX__VERDICT__FORGOTTEN &&
           (v->promised == BALLOT_NONE || ballot_is_valid(v->promised)) &&
           (v->accepted == BALLOT_NONE || ballot_is_valid(v->accepted)) &&
           v->value.len <= PAXOS_VALUE_MAX;
}

const Px__Vote *message_read_vote(struct paxos *p,
                                  const struct rpc_answer *answer)
{
    if (answer->outcome != RPC_OK)
        return NULL;
    const Px__Vote *vote = (const Px__Vote *)answer->reply;
    mutex_lock(&p->lock);
    merge_done_locked(p, vote->done);
    mutex_unlock(&p->lock);
    return vote_is_valid(vote) ? vote : NULL;
}

struct decide {
    struct paxos *paxos;
    bool is_large;     // the value
    unsigned answered; // by so many other peers
};

// Waits for all peers, because their replies carry their Done vectors. But hung
// peers must not tie up all worker threads, so a quorum is enough when these
// are scarce. A large value is the exception: a peer that is not waited for
// would receive only a part of it.
static bool on_decide_answer(void *decide, size_t i, struct rpc_answer *answer)
{
    struct decide *d = decide;
    if (message_read_vote(d->paxos, answer) != NULL)
        d->answered++;
    return d->is_large || d->answered < d->paxos->count / 2 ||
           !workers_are_scarce(d->paxos);
}

void message_send_decide(struct paxos *p, const struct message *m)
{
    unlocked_check("message_send_decide", NULL, __builtin_return_address(0));
    size_t bytes = m->request.value.len;
    struct decide d = {.paxos = p, .is_large = bytes > RPC_TICK_BYTES};
    int64_t timeout_ms = backoff_timeout_ms(0, bytes, p->tick_ms);
    const struct rpc_method rpc = {&px__paxos__descriptor, "Decide"};
    rpc_gather(p->node, p->others, p->count - 1, &rpc, &m->request.base,
               clock_now_ms() + timeout_ms, on_decide_answer, &d);
}

// --- What this peer answers ------------------------------------------------

// Could a peer have sent this request? If not, there is no answer.
static bool request_is_valid(const Px__Request *request, bool has_ballot)
{
    if (request->instance < INT64_MAX &&
        request->value.len <= PAXOS_VALUE_MAX &&
        (!has_ballot || ballot_is_valid(request->ballot)))
        return true;
    log_warn("paxos",
             "invalid request: instance %" PRIu64 ", ballot %" PRIu64
             ", %zu bytes",
             request->instance, request->ballot, request->value.len);
    return false;
}

// The instance of a request, after the sender's Done vector has been merged.
// NULL: it is forgotten.
static struct instance *instance_of_locked(struct paxos *p,
                                           const Px__Request *request)
{
    mutex_assert_held(&p->lock);
    merge_done_locked(p, request->done);
    return learner_get(&p->learner, (int64_t)request->instance);
}

static Px__Vote vote_of(Px__Verdict verdict)
{
    Px__Vote vote = PX__VOTE__INIT;
    vote.verdict = verdict;
    return vote;
}

// Sends a vote with this peer's Done vector. The lock is held until the vote
// has been packed, since it borrows from the acceptor.
static void answer_locked(struct paxos *p, Px__Vote vote,
                          Px__Vote_Closure reply, void *call)
{
    mutex_assert_held(&p->lock);
    Px__DoneVector done = PX__DONE_VECTOR__INIT;
    done.needs = p->learner.needs;
    done.n_needs = p->count;
    vote.done = &done;
    reply(&vote, call);
}

static void peer_prepare(Px__Paxos_Service *service, const Px__Request *request,
                         Px__Vote_Closure reply, void *call)
{
    struct paxos *p = (struct paxos *)service;
    if (!request_is_valid(request, true))
        return;
    mutex_lock(&p->lock);
    struct instance *in = instance_of_locked(p, request);
    Px__Vote vote = in == NULL
                        ? vote_of(PX__VERDICT__FORGOTTEN)
                        : acceptor_prepare(&in->acceptor, request->ballot);
    answer_locked(p, vote, reply, call);
    mutex_unlock(&p->lock);
}

static void peer_accept(Px__Paxos_Service *service, const Px__Request *request,
                        Px__Vote_Closure reply, void *call)
{
    struct paxos *p = (struct paxos *)service;
    if (!request_is_valid(request, true))
        return;
    struct slice value = slice_of(request->value.data, request->value.len);
    mutex_lock(&p->lock);
    struct instance *in = instance_of_locked(p, request);
    Px__Vote vote =
        in == NULL ? vote_of(PX__VERDICT__FORGOTTEN)
                   : acceptor_accept(&in->acceptor, request->ballot, value);
    answer_locked(p, vote, reply, call);
    mutex_unlock(&p->lock);
}

static void peer_decide(Px__Paxos_Service *service, const Px__Request *request,
                        Px__Vote_Closure reply, void *call)
{
    struct paxos *p = (struct paxos *)service;
    if (!request_is_valid(request, false))
        return;
    struct slice value = slice_of(request->value.data, request->value.len);
    mutex_lock(&p->lock);
    struct instance *in = instance_of_locked(p, request);
    if (in != NULL)
        paxos_learn_locked(p, in, value);
    answer_locked(
        p, vote_of(in == NULL ? PX__VERDICT__FORGOTTEN : PX__VERDICT__OK),
        reply, call);
    mutex_unlock(&p->lock);
}

// --- Status, for people and tests ------------------------------------------

// Replies with the last instances added, for the page of a run.
static void reply_in_detail(struct paxos *p, Px__PaxosStatusReply answer,
                            Px__PaxosStatusReply_Closure reply, void *call)
{
    enum { SHOWN = 12, VALUE_BYTES = 256 };
    Px__InstanceStatus shown[SHOWN];
    Px__InstanceStatus *log[SHOWN];
    answer.log = log;
    mutex_lock(&p->lock);
    for (int back = SHOWN - 1; back >= 0; back--) {
        const struct instance *in =
            learner_find(&p->learner, answer.max - back);
        if (in == NULL)
            continue;
        const struct acceptor *a = &in->acceptor;
        Px__InstanceStatus *s = &shown[back];
        px__instance_status__init(s);
        s->index = in->number;
        s->promised = a->promised;
        s->accepted = a->accepted;
        s->decided = a->decided;
        s->value.data = a->value.data;
        s->value.len =
            a->value.size < VALUE_BYTES ? a->value.size : VALUE_BYTES;
        log[answer.n_log++] = s;
    }
    reply(&answer, call); // it borrows the values
    mutex_unlock(&p->lock);
}

static void inspect_status(Px__PaxosInspect_Service *service,
                           const Px__PaxosStatusRequest *request,
                           Px__PaxosStatusReply_Closure reply, void *call)
{
    struct paxos *p = ((struct paxos_inspect *)service)->paxos;
    Px__PeerProgress peers[PAXOS_PEERS_MAX];
    Px__PeerProgress *list[PAXOS_PEERS_MAX];
    Px__PaxosStatusReply answer = PX__PAXOS_STATUS_REPLY__INIT;
    mutex_lock(&p->lock);
    answer.min = learner_min(&p->learner);
    answer.max = p->learner.max;
    answer.instances = HASH_COUNT(p->learner.table);
    answer.bytes = learner_bytes(&p->learner);
    answer.ballot = p->ballot;
    answer.decided = p->decided;
    for (size_t i = 0; i < p->count; i++) {
        peers[i] = (Px__PeerProgress)PX__PEER_PROGRESS__INIT;
        peers[i].name = (char *)p->peers[i];
        peers[i].min = (int64_t)p->learner.needs[i];
        list[i] = &peers[i];
    }
    mutex_unlock(&p->lock);
    answer.peers = list;
    answer.n_peers = p->count;
    if (request->detail)
        reply_in_detail(p, answer, reply, call);
    else
        reply(&answer, call);
}

void messages_init(struct paxos *p)
{
    static const Px__Paxos_Service peer_init = PX__PAXOS__INIT(peer_);
    static const Px__PaxosInspect_Service inspect_init =
        PX__PAXOS_INSPECT__INIT(inspect_);
    p->service = peer_init;
    p->inspect.service = inspect_init;
    p->inspect.paxos = p;
}
