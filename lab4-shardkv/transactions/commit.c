// commit.c - the coordinator's side of two-phase commit.
//
// The *coordinator* is the server that runs a transaction of several groups;
// the other groups are its *participants*. In phase one, commit_decide asks
// them for their votes (Prepare), and logs the decision (Decide). In phase two,
// commit_finish sends them the decision (Finish), and logs which of them have
// replied (Confirm).
//
// coordinator.c calls the first function, and the recovery thread calls the
// second. commit.h has their contracts and rules.
#include "lab4-shardkv/transactions/commit.h"

#include <stdlib.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/clock.h"
#include "lab4-shardkv/transactions/coordinator.h"
#include "lab4-shardkv/transactions/neighbors.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/peer.pb-c.h"
#include "lab4-shardkv/transactions/votes.h"

// --- Phase one: Prepare, then Decide ---------------------------------------

// SOLUTION BEGIN T2 step 6
// The votes of one attempt, while they are being collected.
struct collecting {
    const Txn__Transaction *txn;
    struct neighbors *neighbors;
    Txn__Answer **votes;   // one for each of txn->groups; NULL: missing
    Txn__Answer *decision; // NULL: none yet

    // For the current call of rpc_gather.
    size_t asked[RPC_GATHER_MAX]; // indexes into txn->groups
    struct neighbor called[RPC_GATHER_MAX];
    int64_t cut_short_ms; // from then on, a failure is not the server's fault
    bool must_pause; // a group waits for locks, or all its servers have failed
};

// The callback of rpc_gather for the end of call `i`. Keeps the reply if it is
// a vote. Returns false, which ends the gather, once there is a decision.
static bool take_vote(void *collecting, size_t i, struct rpc_answer *answer)
{
    struct collecting *v = collecting;
    Txn__Answer *vote = (Txn__Answer *)answer->reply;
    if (vote != NULL || clock_now_ms() < v->cut_short_ms)
        neighbors_note(v->neighbors, &v->called[i], vote != NULL);
    if (vote != NULL)
        neighbors_follow(v->neighbors, v->called[i].group, vote->leader);
    if (vote == NULL || vote->status == TXN__STATUS__WAIT) { // X18
        if (vote != NULL || v->called[i].is_silent)
            v->must_pause = true;
        return true;
    }
    v->votes[v->asked[i]] = vote;
    answer->reply = NULL;
    v->decision = votes_decide(v->txn, v->votes);
    return v->decision == NULL;
}

// Asks one server of each group whose vote is missing, all at once (X18).
static void ask_for_votes(const struct coordinator *c, struct collecting *v,
                          const Txn__PrepareRequest *request, int64_t votes_ms)
{
    static const struct rpc_method method = {&txn__groups__descriptor,
                                             "Prepare"};
    const char *servers[RPC_GATHER_MAX];
    size_t count = 0;
    int64_t tick_ms = 0;
    for (size_t i = 0; i < v->txn->n_groups && count < RPC_GATHER_MAX; i++) {
        if (v->votes[i] != NULL)
            continue;
        struct neighbor n = neighbors_find(c->neighbors, v->txn->groups[i]);
        if (n.tick_ms > tick_ms)
            tick_ms = n.tick_ms;
        servers[count] = n.server;
        v->called[count] = n;
        v->asked[count++] = i;
    }
    int64_t ask_ms = clock_now_ms() + COMMIT_ASK_TICKS * tick_ms;
    bool is_cut_short = ask_ms > votes_ms;
    v->cut_short_ms = is_cut_short ? votes_ms : CLOCK_NEVER;
    rpc_gather(c->node, servers, count, &method, &request->base,
               is_cut_short ? votes_ms : ask_ms, take_vote, v);
}

// Asks until v->decision is set, or the deadline `votes_ms` has passed.
static void collect_votes(const struct coordinator *c, struct collecting *v,
                          const Txn__Number *number, int64_t votes_ms)
{
    Txn__PrepareRequest request = TXN__PREPARE_REQUEST__INIT;
    request.number = (Txn__Number *)number;
    request.txn = (Txn__Transaction *)v->txn;
    // SOLUTION END
    // SOLUTION BEGIN T3 step 10
    request.low_water_mark = coordinator_low_water_mark(c); // X11
    // SOLUTION END
    // SOLUTION BEGIN T2 step 6
    while (v->decision == NULL && coordinator_has_time(c, votes_ms)) {
        v->must_pause = false;
        ask_for_votes(c, v, &request, votes_ms);
        if (v->must_pause && v->decision == NULL)
            coordinator_pause(c, votes_ms);
    }
}

// Logs the decision, and returns the log's answer (X9). NULL aborts (X12).
static Txn__Answer *log_decision(const struct coordinator *c,
                                 const Txn__Number *number,
                                 const Txn__Answer *decision)
{
    bool is_final = decision != NULL && ops_is_final(decision);
    return coordinator_submit_decide(c, number, is_final ? decision : NULL);
}
// SOLUTION END

Txn__Answer *commit_decide(const struct coordinator *c,
                           const Txn__Answer *begun, int64_t votes_ms)
{
    // SOLUTION BEGIN T2 step 6; stub: not_implemented("T2 commit_decide");
    const Txn__Transaction *txn = begun->txn;
    struct collecting v = {
        .txn = txn,
        .votes = xcalloc(txn->n_groups, sizeof(Txn__Answer *)),
        .neighbors = c->neighbors,
    };
    for (size_t i = 0; i < txn->n_groups; i++)
        if (txn->groups[i]->gid == c->gid)
            v.votes[i] = ops_copy(&begun->base);
    collect_votes(c, &v, begun->number, votes_ms);
    for (size_t i = 0; i < txn->n_groups; i++)
        txn__answer__free_unpacked(v.votes[i], NULL);
    free(v.votes);
    Txn__Answer *outcome = log_decision(c, begun->number, v.decision);
    txn__answer__free_unpacked(v.decision, NULL);
    return outcome;
    // SOLUTION END
}

// --- Phase two: Finish, then Confirm ---------------------------------------

// SOLUTION BEGIN T2 step 7
// The *endings* of one request, each a decision for one participant. Each
// participant applies those with its gid.
struct finishing {
    const struct delivery *delivery;
    bool replied[RPC_GATHER_MAX]; // for each of delivery->to
    Txn__Ending **endings;        // owned
    size_t n_endings;
};

// Returns the index of group `gid` in d->to, or d->n_to.
static size_t find_receiver(const struct delivery *d, uint64_t gid)
{
    size_t at = 0;
    while (at < d->n_to && d->to[at].group->gid != gid)
        at++;
    return at;
}

static void add_ending(struct finishing *f, const Txn__Decision *decision,
                       uint64_t gid)
{
    Txn__Ending *ending = xmalloc(sizeof *ending);
    txn__ending__init(ending);
    ending->count = decision->number->count;
    ending->gid = gid;
    ending->commit = decision->commit;
    f->endings =
        xrealloc(f->endings, (f->n_endings + 1) * sizeof(Txn__Ending *));
    f->endings[f->n_endings++] = ending;
}

// Adds an ending for each pair of a decision and a receiver that needs it.
static void list_endings(struct finishing *f)
{
    const struct delivery *d = f->delivery;
    for (size_t i = 0; i < d->n_decisions; i++) {
        const Txn__Transaction *txn = d->decisions[i]->txn;
        for (size_t g = 0; g < txn->n_groups; g++)
            if (find_receiver(d, txn->groups[g]->gid) < d->n_to)
                add_ending(f, d->decisions[i], txn->groups[g]->gid);
    }
}

// The callback of rpc_gather. It waits for all calls, since each participant is
// confirmed separately.
static bool take_reply(void *finishing, size_t i, struct rpc_answer *answer)
{
    struct finishing *f = finishing;
    f->replied[i] = answer->outcome == RPC_OK;
    return true;
}

// Sends one Finish with all endings to each receiver, and sets f->replied.
static void send_endings(const struct coordinator *c, struct finishing *f)
{
    static const struct rpc_method method = {&txn__groups__descriptor,
                                             "Finish"};
    const struct delivery *d = f->delivery;
    Txn__FinishRequest request = TXN__FINISH_REQUEST__INIT;
    request.coordinator_gid = c->gid;
    // SOLUTION END
    // SOLUTION BEGIN T3 step 10
    request.low_water_mark = coordinator_low_water_mark(c); // X11
    // SOLUTION END
    // SOLUTION BEGIN T2 step 7
    request.endings = f->endings;
    request.n_endings = f->n_endings;
    const char *servers[RPC_GATHER_MAX];
    for (size_t i = 0; i < d->n_to; i++)
        servers[i] = d->to[i].server;
    rpc_gather(c->node, servers, d->n_to, &method, &request.base,
               d->deadline_ms, take_reply, f);
    for (size_t i = 0; i < d->n_to; i++)
        neighbors_note(c->neighbors, &d->to[i], f->replied[i]);
}

// Logs a Confirm with the endings of the participants that have replied.
static void log_confirmations(const struct coordinator *c,
                              const struct finishing *f)
{
    Txn__Ending **confirmed = xcalloc(f->n_endings + 1, sizeof(Txn__Ending *));
    size_t count = 0;
    for (size_t i = 0; i < f->n_endings; i++)
        if (f->replied[find_receiver(f->delivery, f->endings[i]->gid)]) // X19
            confirmed[count++] = f->endings[i];
    coordinator_submit_confirm(c, confirmed, count);
    free(confirmed);
}
// SOLUTION END

void commit_finish(const struct coordinator *c, const struct delivery *d)
{
    // SOLUTION BEGIN T2 step 7; stub: not_yet("T2 commit_finish");
    struct finishing f = {.delivery = d};
    list_endings(&f);
    send_endings(c, &f);
    log_confirmations(c, &f);
    for (size_t i = 0; i < f.n_endings; i++)
        free(f.endings[i]);
    free(f.endings);
    // SOLUTION END
}
