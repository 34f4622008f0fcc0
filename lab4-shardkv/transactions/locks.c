#include "lab4-shardkv/transactions/locks.h"

#include <stdlib.h>

#include "common/runtime/buf.h"
#include "lab4-shardkv/shards.h"
#include "lab4-shardkv/transactions/moves.h"
#include "lab4-shardkv/transactions/ops.h"
#include "lab4-shardkv/transactions/txns_private.h"

// --- Conflicts -------------------------------------------------------------

// SOLUTION BEGIN T1
static bool is_older(const Txn__Part *a, const Txn__Part *b)
{
    const Txn__Timestamp *x = a->txn->age;
    const Txn__Timestamp *y = b->txn->age;
    if (x->clock != y->clock)
        return x->clock < y->clock;
    return x->gid != y->gid ? x->gid < y->gid : x->count < y->count;
}

// X3: whether `a` and `b` share a key of this group that one of them writes.
// Both have their operations sorted by key.
static bool conflicts(const struct txns *t, const Txn__Part *a,
                      const Txn__Part *b)
{
    size_t i = 0;
    size_t j = 0;
    while (i < a->txn->n_acts && j < b->txn->n_acts) {
        const Txn__Operation *x = a->txn->acts[i];
        const Txn__Operation *y = b->txn->acts[j];
        int order = ops_compare(x, y);
        if (order == 0 && x->gid == t->gid && y->gid == t->gid &&
            (x->writes || y->writes))
            return true;
        i += order <= 0;
        j += order >= 0;
    }
    return false;
}
// SOLUTION END

// X3. `part` may or may not be in t->state->parts. It has a timestamp and
// operations, but perhaps no number.
static bool is_blocked(const struct txns *t, const Txn__Part *part)
{
    // SOLUTION BEGIN T1; stub: return not_yet("T1 is_blocked"), false;
    for (size_t i = 0; i < t->state->n_parts; i++) {
        const Txn__Part *other = t->state->parts[i];
        if (other != part && (other->held || is_older(other, part)) &&
            conflicts(t, other, part))
            return true; // X3
    }
    return false;
    // SOLUTION END
}

// X5, for a subtransaction that is not in the state yet. Returns true if locks
// have been freed; the caller then wakes the waiting subtransactions.
static bool wound_younger(struct txns *t, const Txn__Part *part)
{
    // SOLUTION BEGIN T2; stub: return not_yet("T2 wound_younger"), false;
    bool freed = false;
    for (size_t i = t->state->n_parts; i > 0; i--) { // txns_abort removes one
        Txn__Part *other = t->state->parts[i - 1];
        if (!other->held || !is_older(part, other) ||
            !conflicts(t, part, other))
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

// Whether `part` has to hold its locks until other groups have voted (X16).
static bool needs_votes(const struct txns *t, const Txn__Part *part)
{
    return !txns_is_coordinator(t, part) || part->txn->n_groups > 1;
}

Txn__Answer *locks_vote(const struct txns *t, const Txn__Part *part)
{
    Txn__Answer *vote =
        ops_read(part->txn, t->gid, t->shards, TXN__STATUS__YES);
    if (txns_is_coordinator(t, part) && vote->status == TXN__STATUS__YES) {
        vote->number = ops_copy(&part->number->base);
        vote->txn = ops_copy(&part->txn->base);
    }
    return vote;
}

// Runs a single operation whose key is unlocked.
static Txn__Answer *run_single(struct txns *t, Txn__Part *part)
{
    Kv__Answer answer;
    Txn__Answer *run = ops_answer(TXN__STATUS__OVER); // an old duplicate
    if (shards_client(t->shards, part->single, &answer)) {
        run->status = TXN__STATUS__OK;
        run->single = ops_copy(&answer.base);
    }
    part_remove(t, part);
    part_free(part);
    return run;
}

// Lets a subtransaction proceed that is in the state and is not blocked (X6,
// X16), and returns its answer. Unless that is YES, `part` is removed and
// freed.
static Txn__Answer *take(struct txns *t, Txn__Part *part)
{
    if (part->single != NULL)
        return run_single(t, part);
    // SOLUTION BEGIN T1; stub: not_implemented("T1 take");
    Txn__Answer *answer =
        needs_votes(t, part)
            ? locks_vote(t, part) // X6
            : ops_read(part->txn, t->gid, t->shards, TXN__STATUS__OK);
    if (answer->status == TXN__STATUS__YES) {
        part->held = true;
        return answer;
    }
    part_remove(t, part);
    if (answer->status == TXN__STATUS__OK)
        ops_write(part->txn, t->gid, t->shards);
    if (txns_is_coordinator(t, part))
        txns_record(t, part->txn, answer);
    part_free(part);
    return answer;
    // SOLUTION END
}

Txn__Answer *locks_arrive(struct txns *t, Txn__Part *part)
{
    uint64_t clock = part->txn->age->clock;
    if (clock > t->state->clock)
        t->state->clock = clock; // X4
    if (moves_touch(t, part) && (needs_votes(t, part) || is_blocked(t, part))) {
        part_free(part);
        return ops_answer(TXN__STATUS__WRONG_GROUP); // X15
    }
    bool freed = wound_younger(t, part);
    part_add(t, part);
    Txn__Answer *answer =
        is_blocked(t, part) ? ops_answer(TXN__STATUS__WAIT) : take(t, part);
    if (freed)
        locks_wake(t);
    return answer;
}

// SOLUTION BEGIN T1
// Returns the oldest waiting subtransaction that is not blocked, or NULL.
static Txn__Part *next_free(const struct txns *t)
{
    Txn__Part *next = NULL;
    for (size_t i = 0; i < t->state->n_parts; i++) {
        Txn__Part *part = t->state->parts[i];
        if (!part->held && (next == NULL || is_older(part, next)) &&
            !is_blocked(t, part))
            next = part;
    }
    return next;
}
// SOLUTION END

// X14: lets the waiting subtransactions proceed, and answers their tickets.
static void wake(struct txns *t)
{
    // SOLUTION BEGIN T1; stub: not_yet("T1 wake");
    Txn__Part *part = next_free(t);
    while (part != NULL) { // X14; ends: each round removes one waiter
        uint64_t ticket = part->ticket;
        part_answer(t, ticket, take(t, part));
        part = next_free(t);
    }
    // SOLUTION END
}

void locks_wake(struct txns *t)
{
    wake(t);
    moves_adopt(t);
}

// --- Single operations: X16 ------------------------------------------------

// A single operation as a transaction of one operation, which borrows its key.
struct one {
    Txn__Operation act;
    Txn__Operation *acts[1];
    Txn__Timestamp age;
    Txn__Transaction txn;
};

static void as_transaction(const struct txns *t, const Kv__Operation *operation,
                           struct one *out)
{
    txn__operation__init(&out->act);
    out->act.key = operation->key;
    out->act.writes = operation->kind != KV__KIND__GET;
    out->act.gid = t->gid;
    out->acts[0] = &out->act;
    txn__timestamp__init(&out->age);
    out->age.clock = UINT64_MAX; // younger than every subtransaction here
    txn__transaction__init(&out->txn);
    out->txn.acts = out->acts;
    out->txn.n_acts = 1;
    out->txn.age = &out->age;
}

bool locks_block(const struct txns *t, const Kv__Operation *operation)
{
    if (operation->kind == KV__KIND__CLOSE)
        return false; // it has no key
    struct one one;
    as_transaction(t, operation, &one);
    Txn__Part part = TXN__PART__INIT;
    part.txn = &one.txn;
    return is_blocked(t, &part);
}

static bool is_retry(const Kv__Operation *a, const Kv__Operation *b)
{
    return a->client != 0 && a->client == b->client &&
           a->sequence == b->sequence &&
           slice_equal(slice_of(a->key.data, a->key.len),
                       slice_of(b->key.data, b->key.len));
}

Txn__Answer *locks_queue(struct txns *t, const Txn__Queue *queue)
{
    for (size_t i = 0; i < t->state->n_parts; i++) {
        Txn__Part *part = t->state->parts[i];
        if (part->single != NULL && is_retry(part->single, queue->operation)) {
            part->ticket = queue->ticket;
            return ops_answer(TXN__STATUS__WAIT);
        }
    }
    if (t->state->n_parts >= TXNS_PARTS_MAX)
        return ops_answer(TXN__STATUS__AGAIN);
    struct one one;
    as_transaction(t, queue->operation, &one);
    one.txn.age = NULL; // part_new assigns the timestamp
    Txn__Part *part = part_new(t, NULL, &one.txn, queue->ticket);
    part->single = ops_copy(&queue->operation->base);
    return locks_arrive(t, part);
}
