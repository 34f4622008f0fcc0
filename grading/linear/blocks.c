// blocks.c - can the blocks be put in an order?
//
// A block A must come before a block B if some operation of A returned before
// some operation of B was called: if A's earliest return is below B's latest
// call. If two blocks must each come before the other there is no order; if
// no two do there is one: take from a circle of "must come before" the block
// X with the earliest return, P that must come before it, and Q that must come
// before P. X returned no later than Q, so X must come before P, too.
//
// A block is *solid* from its earliest return to its latest call, if the one
// is below the other: then it must be in effect all that time. Two blocks
// conflict if both are solid and overlap, or if one is solid around the other,
// which is not.
#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"
#include "grading/linear/big.h"
#include "grading/linear/key.h"

// --- Inside a block --------------------------------------------------------

// `early` had returned before what comes before it in the chain, `latest`, was
// called. Who only reads is to blame: it saw too much, or too little.
static enum linear_why why_early(const struct values *v, uint32_t early,
                                 uint32_t latest)
{
    if (v->seen[latest] != NOBODY)
        return LINEAR_STALE;
    return v->seen[early] != NOBODY ? LINEAR_FROM_FUTURE : LINEAR_CHAIN_ORDER;
}

// What comes next in the chain, behind all that is in the block so far.
// `writer`: of what was read, if these are reads.
static enum decision add_next(struct values *v, struct span *block,
                              const struct span *next, uint32_t writer)
{
    if (next->first_ret < block->last_call)
        return REPORT(v, why_early(v, next->returned, block->called),
                      next->returned, block->called, writer);
    if (next->first_ret < block->first_ret) {
        block->first_ret = next->first_ret;
        block->returned = next->returned;
    }
    if (next->last_call > block->last_call) {
        block->last_call = next->last_call;
        block->called = next->called;
    }
    return DECIDED_YES;
}

static enum decision add_cluster(struct values *v, struct span *block,
                                 const struct cluster *c)
{
    struct span write = SPAN_EMPTY;
    if (c->writer != NOBODY)
        span_add(&write, c->writer, key_op(&v->ops, c->writer));
    enum decision d = add_next(v, block, &write, NOBODY);
    return d == DECIDED_YES ? add_next(v, block, &c->reads, c->writer) : d;
}

// One chain, from its head on: is it in order?
static enum decision walk(struct values *v, struct blocks *b, uint32_t head,
                          uint32_t *walked)
{
    struct block *block = &b->at[b->count++];
    *block = (struct block){SPAN_EMPTY, head};
    if (head == INITIAL)
        block->span.first_ret = -1;
    for (uint32_t c = head; c != NOBODY; c = v->clusters[c].after) {
        enum decision d = add_cluster(v, &block->span, &v->clusters[c]);
        if (d != DECIDED_YES)
            return d;
        ++*walked;
    }
    return DECIDED_YES;
}

// Chains that bite their own tail: the clusters of CAS in a circle.
static enum decision report_circle(struct values *v, const struct blocks *b)
{
    bool *walked = xcalloc(v->cluster_count, sizeof walked[0]);
    for (uint32_t i = 0; i < b->count; i++)
        for (uint32_t c = b->at[i].head; c != NOBODY; c = v->clusters[c].after)
            walked[c] = true;
    uint32_t c = 0;
    while (walked[c] || !v->clusters[c].marked)
        c++;
    free(walked);
    return REPORT(v, LINEAR_CHAIN_ORDER, v->clusters[c].writer,
                  v->clusters[v->clusters[c].before].writer);
}

static enum decision walk_all(struct values *v, struct blocks *b)
{
    uint32_t marked = 0;
    uint32_t walked = 0;
    for (uint32_t c = 0; c < v->cluster_count; c++) {
        if (c + FAR_AHEAD < v->cluster_count) {
            __builtin_prefetch(&v->clusters[c + FAR_AHEAD]);
            __builtin_prefetch(key_op(&v->ops, v->clusters[c + AHEAD].writer));
        }
        marked += v->clusters[c].marked;
        if (!v->clusters[c].marked || v->clusters[c].before != NOBODY)
            continue;
        enum decision d = walk(v, b, c, &walked);
        if (d != DECIDED_YES)
            return d;
    }
    return walked < marked ? report_circle(v, b) : DECIDED_YES;
}

// --- Between blocks --------------------------------------------------------

static bool is_solid(const struct block *b)
{
    return b->span.first_ret < b->span.last_call;
}

// Sorts `solid` by the earliest return, eleven bits at a time.
static void sort_solid(struct blocks *b)
{
    enum { BITS = 11, SIZE = 1 << BITS };
    bool sorted = true;
    uint64_t highest = 0;
    for (uint32_t i = 0; i < b->solid_count; i++) {
        int64_t now = b->at[b->solid[i]].span.first_ret;
        sorted =
            sorted && (i == 0 || b->at[b->solid[i - 1]].span.first_ret <= now);
        if ((uint64_t)(now + 1) > highest)
            highest = (uint64_t)(now + 1);
    }
    uint32_t *to = sorted ? NULL : big_alloc(b->solid_count, sizeof to[0]);
    for (unsigned shift = 0; !sorted && shift < 64 && highest >> shift != 0;
         shift += BITS) {
        uint32_t begin[SIZE + 1] = {};
        for (uint32_t i = 0; i < b->solid_count; i++) {
            uint64_t at = (uint64_t)(b->at[b->solid[i]].span.first_ret + 1);
            begin[(at >> shift) % SIZE + 1]++;
        }
        for (unsigned i = 1; i <= SIZE; i++)
            begin[i] += begin[i - 1];
        for (uint32_t i = 0; i < b->solid_count; i++) {
            uint64_t at = (uint64_t)(b->at[b->solid[i]].span.first_ret + 1);
            to[begin[(at >> shift) % SIZE]++] = b->solid[i];
        }
        uint32_t *from = b->solid;
        b->solid = to;
        to = from;
    }
    free(to);
}

// Block x was still, or again, seen after y was; and y after x. The two who
// make y come after x first.
static enum decision conflict(struct values *v, const struct block *x,
                              const struct block *y)
{
    uint32_t wx = v->clusters[x->head].writer;
    uint32_t wy = v->clusters[y->head].writer;
    // No operation has read the one that is missing.
    bool lost = (y->span.returned == wy && y->span.called == wy) ||
                (x->span.returned == wx && x->span.called == wx);
    return REPORT(v, lost ? LINEAR_LOST_WRITE : LINEAR_STALE, wx,
                  x->span.returned, x->span.called, wy, y->span.returned,
                  y->span.called);
}

// How many of the solid ones begin before `call`. `hint`: near there.
static uint32_t begun(const struct blocks *b, int64_t call, uint32_t hint)
{
    uint32_t low = 0;
    uint32_t high = b->solid_count;
    for (uint32_t step = 1; low < high; step *= 2) { // from the hint, faster
        bool before =
            hint < high && b->at[b->solid[hint]].span.first_ret < call;
        if (before) {
            low = hint + 1;
            if (step >= high - low)
                break;
            hint = low + step;
        } else {
            high = hint < high ? hint : high;
            if (step >= high - low)
                break;
            hint = high - step;
        }
    }
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        if (b->at[b->solid[middle]].span.first_ret < call)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static enum decision check_order(struct values *v, const struct blocks *b)
{
    for (uint32_t i = 1; i < b->solid_count; i++) {
        const struct block *x = &b->at[b->solid[i - 1]];
        const struct block *y = &b->at[b->solid[i]];
        if (y->span.first_ret < x->span.last_call)
            return conflict(v, x, y);
    }
    uint32_t hint = 0;
    for (uint32_t i = 0; i < b->count; i++) {
        if (is_solid(&b->at[i]))
            continue;
        hint = begun(b, b->at[i].span.last_call, hint);
        const struct block *x = hint > 0 ? &b->at[b->solid[hint - 1]] : NULL;
        if (x != NULL && b->at[i].span.first_ret < x->span.last_call)
            return conflict(v, x, &b->at[i]);
    }
    return DECIDED_YES;
}

enum decision blocks_check(struct values *v, struct blocks *b)
{
    *b = (struct blocks){};
    b->at = big_alloc(v->cluster_count, sizeof b->at[0]);
    enum decision d = walk_all(v, b);
    if (d != DECIDED_YES)
        return d;
    b->solid = big_alloc(b->count + 1, sizeof b->solid[0]);
    for (uint32_t i = 0; i < b->count; i++)
        if (is_solid(&b->at[i]))
            b->solid[b->solid_count++] = i;
    sort_solid(b);
    return check_order(v, b);
}

void blocks_release(struct blocks *b)
{
    free(b->at);
    free(b->solid);
}
