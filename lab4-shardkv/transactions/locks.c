// locks.c - decides which subtransactions may run, and which have to wait.
//
// A *subtransaction* is this group's share of a transaction. There is no table
// of locks: a subtransaction holds all its keys here while its field `held` is
// set, and otherwise it is waiting. To *wound* a subtransaction is to have it
// aborted because it blocks an older one, which prevents deadlocks.
//
// txns.c passes each new subtransaction to locks_arrive, and calls locks_wake
// after it has freed locks. A Get or Put of a locked key waits in the same way;
// see the last section. locks.h has the contracts and rules.
#include "lab4-shardkv/transactions/locks.h"

#include <stdlib.h>

#include "common/runtime/buf.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/moves.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns_private.h"

// --- Conflicts -------------------------------------------------------------

// SOLUTION BEGIN T1 step 3
// X3: whether `a` and `b` share a key of this group that one of them writes.
// Both have their operations sorted by key.
static bool conflicts(const struct txns *t, const Txn__Subtransaction *a,
                      const Txn__Subtransaction *b)
{
    size_t i = 0;
    size_t j = 0;
    while (i < a->txn->n_ops && j < b->txn->n_ops) {
        const Txn__Operation *x = a->txn->ops[i];
        const Txn__Operation *y = b->txn->ops[j];
        int order = ops_compare(x, y);
        if (order == 0 && x->gid == t->gid && y->gid == t->gid &&
            (x->writes || y->writes))
            return true;
        i += order <= 0; // step past the lower key, or past both if equal
        j += order >= 0;
    }
    return false;
}
// SOLUTION END

// Whether `subtxn` has to wait. It may or may not be in t->state->subtxns. It
// has a timestamp and operations, but perhaps no number.
static bool is_blocked(const struct txns *t, const Txn__Subtransaction *subtxn)
{
    // SOLUTION BEGIN T1 step 3; stub: return not_yet("T1 is_blocked"), false;
    for (size_t i = 0; i < t->state->n_subtxns; i++) {
        const Txn__Subtransaction *other = t->state->subtxns[i];
        if (other != subtxn && (other->held || txns_is_older(other, subtxn)) &&
            conflicts(t, other, subtxn))
            return true; // X3
    }
    return false;
    // SOLUTION END
}

// Wounds the victims of `subtxn`, which is not in the state yet. Returns true
// if locks have been freed; the caller then wakes the waiting subtransactions.
static bool wound_younger(struct txns *t, const Txn__Subtransaction *subtxn)
{
    // SOLUTION BEGIN T2 step 8; stub: return not_yet("T2 wound_younger"), false;
    bool freed = false;
    for (size_t i = t->state->n_subtxns; i > 0; i--) { // txns_abort removes one
        Txn__Subtransaction *other = t->state->subtxns[i - 1];
        if (!other->held || !txns_is_older(subtxn, other) ||
            !conflicts(t, subtxn, other))
            continue;
        if (txns_is_coordinator(t, other)) {
            txns_abort(t, other);
            freed = true;
        } else {
            other->wounded = true;
        }
    }
    return freed;
    // SOLUTION END
}

// --- Getting the locks -----------------------------------------------------

// Whether `subtxn` has to hold its locks until other groups have voted.
static bool needs_votes(const struct txns *t, const Txn__Subtransaction *subtxn)
{
    return !txns_is_coordinator(t, subtxn) || subtxn->txn->n_groups > 1;
}

Txn__Answer *locks_vote(const struct txns *t, const Txn__Subtransaction *subtxn)
{
    Txn__Answer *vote =
        ops_read(subtxn->txn, t->gid, t->shards, TXN__STATUS__YES);
    if (txns_is_coordinator(t, subtxn) && vote->status == TXN__STATUS__YES) {
        vote->number = ops_copy(&subtxn->number->base);
        vote->txn = ops_copy(&subtxn->txn->base);
    }
    return vote;
}

// Runs a Get or Put whose key is unlocked, and deletes its subtransaction. The
// answer has the result in `single`, or is OVER for an old duplicate.
static Txn__Answer *run_single(struct txns *t, Txn__Subtransaction *subtxn)
{
    Kv__Answer answer;
    Txn__Answer *run = ops_answer(TXN__STATUS__OVER); // an old duplicate
    if (shards_client(t->shards, subtxn->single, &answer)) {
        run->status = TXN__STATUS__OK;
        run->single = ops_copy(&answer.base);
    }
    subtxn_remove(t, subtxn);
    subtxn_free(subtxn);
    return run;
}

// Lets a subtransaction proceed that is in the state and is not blocked, and
// returns its answer. Unless that is YES, `subtxn` is removed and freed.
static Txn__Answer *take(struct txns *t, Txn__Subtransaction *subtxn)
{
    if (subtxn->single != NULL)
        return run_single(t, subtxn);
    // SOLUTION BEGIN T1 step 1; stub: not_implemented("T1 take");
    Txn__Answer *answer =
        needs_votes(t, subtxn)
            ? locks_vote(t, subtxn) // X6
            : ops_read(subtxn->txn, t->gid, t->shards, TXN__STATUS__OK);
    if (answer->status == TXN__STATUS__YES) {
        subtxn->held = true;
        return answer;
    }
    subtxn_remove(t, subtxn);
    if (answer->status == TXN__STATUS__OK)
        ops_write(subtxn->txn, t->gid, t->shards);
    if (txns_is_coordinator(t, subtxn))
        txns_record(t, subtxn->txn, answer);
    subtxn_free(subtxn);
    return answer;
    // SOLUTION END
}

Txn__Answer *locks_arrive(struct txns *t, Txn__Subtransaction *subtxn)
{
    uint64_t clock = subtxn->txn->timestamp->clock;
    if (clock > t->state->clock)
        t->state->clock = clock; // later timestamps are higher
    if (moves_touch(t, subtxn) &&
        (needs_votes(t, subtxn) || is_blocked(t, subtxn))) {
        subtxn_free(subtxn);
        return ops_answer(TXN__STATUS__WRONG_GROUP); // its shard is leaving
    }
    bool freed = wound_younger(t, subtxn);
    subtxn_add(t, subtxn);
    Txn__Answer *answer =
        is_blocked(t, subtxn) ? ops_answer(TXN__STATUS__WAIT) : take(t, subtxn);
    if (freed)
        locks_wake(t);
    return answer;
}

// SOLUTION BEGIN T1 step 3
// Returns the oldest waiting subtransaction that is not blocked, or NULL.
static Txn__Subtransaction *next_free(const struct txns *t)
{
    Txn__Subtransaction *next = NULL;
    for (size_t i = 0; i < t->state->n_subtxns; i++) {
        Txn__Subtransaction *subtxn = t->state->subtxns[i];
        if (!subtxn->held && (next == NULL || txns_is_older(subtxn, next)) &&
            !is_blocked(t, subtxn))
            next = subtxn;
    }
    return next;
}
// SOLUTION END

// Lets the waiting subtransactions proceed, and answers their tickets.
static void wake(struct txns *t)
{
    // SOLUTION BEGIN T1 step 3; stub: not_yet("T1 wake");
    Txn__Subtransaction *subtxn = next_free(t);
    while (subtxn != NULL) { // X14; ends: each round removes one waiter
        uint64_t ticket = subtxn->ticket;
        subtxn_answer(t, ticket, take(t, subtxn));
        subtxn = next_free(t);
    }
    // SOLUTION END
}

void locks_wake(struct txns *t)
{
    wake(t);
    moves_adopt(t);
}

// --- Single operations -----------------------------------------------------

// A Get or Put in the form of a transaction with one operation, so that the
// same code finds its conflicts. It borrows the key, and points into itself.
struct one {
    Txn__Operation op;
    Txn__Operation *ops[1];
    Txn__Timestamp timestamp;
    Txn__Transaction txn;
};

static void as_transaction(const struct txns *t, const Kv__Operation *operation,
                           struct one *out)
{
    txn__operation__init(&out->op);
    out->op.key = operation->key;
    out->op.writes = operation->kind != KV__KIND__GET;
    out->op.gid = t->gid;
    out->ops[0] = &out->op;
    txn__timestamp__init(&out->timestamp);
    out->timestamp.clock = UINT64_MAX; // younger than every subtransaction here
    txn__transaction__init(&out->txn);
    out->txn.ops = out->ops;
    out->txn.n_ops = 1;
    out->txn.timestamp = &out->timestamp;
}

bool locks_block(const struct txns *t, const Kv__Operation *operation)
{
    if (operation->kind == KV__KIND__CLOSE)
        return false; // it has no key
    struct one one;
    as_transaction(t, operation, &one);
    Txn__Subtransaction subtxn = TXN__SUBTRANSACTION__INIT;
    subtxn.txn = &one.txn;
    return is_blocked(t, &subtxn);
}

// Whether `a` and `b` are the same request of the same client.
static bool is_retry(const Kv__Operation *a, const Kv__Operation *b)
{
    return a->client != 0 && a->client == b->client &&
           a->sequence == b->sequence &&
           slice_equal(slice_of(a->key.data, a->key.len),
                       slice_of(b->key.data, b->key.len));
}

Txn__Answer *locks_queue(struct txns *t, const Txn__Queue *queue)
{
    for (size_t i = 0; i < t->state->n_subtxns; i++) {
        Txn__Subtransaction *subtxn = t->state->subtxns[i];
        if (subtxn->single != NULL &&
            is_retry(subtxn->single, queue->operation)) {
            subtxn->ticket = queue->ticket;
            return ops_answer(TXN__STATUS__WAIT);
        }
    }
    if (t->state->n_subtxns >= TXNS_SUBTXNS_MAX)
        return ops_answer(TXN__STATUS__AGAIN);
    struct one one;
    as_transaction(t, queue->operation, &one);
    one.txn.timestamp = NULL; // subtxn_new assigns the timestamp
    Txn__Subtransaction *subtxn = subtxn_new(t, NULL, &one.txn, queue->ticket);
    subtxn->single = ops_copy(&queue->operation->base);
    return locks_arrive(t, subtxn);
}
