// replica.c - see replica.h.
#include "lab5-causal/replica.h"

#include <stdlib.h>
#include <string.h>
#include <uthash.h>
#include <utlist.h>

#include "common/runtime/alloc.h"
#include "common/runtime/err.h"
#include "common/runtime/random.h"

// SOLUTION BEGIN 5b step 2
struct key_entry {
    struct sibling *siblings;
    UT_hash_handle hh;
    char key[];
};

struct vector vector_from(const uint64_t *numbers, size_t count)
{
    struct vector v = {};
    for (size_t i = 0; i < count && i < SERVERS_MAX; i++)
        v.at[i] = numbers[i];
    return v;
}

static bool has_dot(const struct vector *v, const Gossip__Write *w)
{
    return w->number <= v->at[w->origin];
}

static size_t write_weight(const Gossip__Write *w)
{
    return strlen(w->key) + strlen(w->value) + WRITE_OVERHEAD;
}

static struct key_entry *key_entry_of(const struct replica *r, const char *key)
{
    struct key_entry *e;
    HASH_FIND_STR(r->entries, key, e);
    return e;
}

struct sibling *replica_siblings(const struct replica *r, const char *key)
{
    const struct key_entry *e = key_entry_of(r, key);
    return e != NULL ? e->siblings : NULL;
}

struct vector replica_context(const struct replica *r, const char *key)
{
    struct vector context = r->have;
    for (struct sibling *s = replica_siblings(r, key); s != NULL; s = s->rival)
        vector_merge(&context, &s->context);
    return context;
}

const char *replica_exceeds(const struct replica *r, const Gossip__Write *w)
{
    struct vector context = vector_from(w->context, w->n_context);
    size_t weight = r->weights[w->origin] + write_weight(w), rivals = 0;
    for (struct sibling *s = replica_siblings(r, w->key); s; s = s->rival) {
        if (s->write.origin != w->origin)
            continue;
        if (has_dot(&context, &s->write))
            weight -= write_weight(&s->write);
        else
            rivals++;
    }
    if (rivals >= OWN_SIBLINGS_MAX)
        return "the key has 128 siblings from this server; get it first";
    if (weight > OWN_BYTES_MAX)
        return "the values from this server would exceed 16 MiB";
    return NULL;
}

uint64_t replica_lineage(const struct replica *r, unsigned origin,
                         uint64_t number)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < r->run_count; i++)
        if (r->runs[i]->origin == origin && r->runs[i]->first <= number)
            hash = random_mix(hash + r->runs[i]->first, r->runs[i]->id);
    return hash;
}

// --- Merging ---------------------------------------------------------------

static void drop_replaced(struct replica *r, struct key_entry *e,
                          const struct vector *context)
{
    for (struct sibling **at = &e->siblings; *at != NULL;) {
        struct sibling *old = *at;
        if (!has_dot(context, &old->write)) {
            at = &old->rival;
            continue;
        }
        *at = old->rival;
        DL_DELETE(r->logs[old->write.origin], old);
        r->weights[old->write.origin] -= write_weight(&old->write);
        free(old);
    }
}

static void add_sibling(struct replica *r, const Gossip__Write *w)
{
    struct key_entry *e = key_entry_of(r, w->key);
    if (e == NULL) {
        e = xcalloc(1, sizeof *e + strlen(w->key) + 1);
        memcpy(e->key, w->key, strlen(w->key) + 1);
        HASH_ADD_STR(r->entries, key, e);
    }
    for (struct sibling *s = e->siblings; s != NULL; s = s->rival)
        if (has_dot(&s->context, w))
            return; // the write that replaces it has arrived first
    struct sibling *s = xcalloc(1, sizeof *s + strlen(w->value) + 1);
    s->context = vector_from(w->context, w->n_context);
    gossip__write__init(&s->write);
    s->write.origin = w->origin;
    s->write.number = w->number;
    s->write.key = e->key;
    s->write.value = memcpy(s->value, w->value, strlen(w->value) + 1);
    s->write.context = s->context.at;
    s->write.n_context = SERVERS_MAX;
    drop_replaced(r, e, &s->context);
    LL_PREPEND2(e->siblings, s, rival);
    DL_APPEND(r->logs[w->origin], s);
    r->weights[w->origin] += write_weight(w);
}

static void add_run(struct replica *r, const Gossip__Run *run)
{
    for (size_t i = r->run_count; i-- > 0;)
        if (r->runs[i]->origin == run->origin &&
            r->runs[i]->first >= run->first)
            return; // an earlier page already had this run
    r->runs = xrealloc(r->runs, (r->run_count + 1) * sizeof(Gossip__Run *));
    Gossip__Run *copy = r->runs[r->run_count++] = xmalloc(sizeof *copy);
    gossip__run__init(copy);
    copy->origin = run->origin;
    copy->first = run->first;
    copy->id = run->id;
}

void replica_absorb(struct replica *r, const Gossip__Delta *d)
{
    for (size_t i = 0; i < d->n_runs; i++)
        add_run(r, d->runs[i]);
    for (size_t i = 0; i < d->n_writes; i++) {
        const Gossip__Write *w = d->writes[i];
        if (has_dot(&r->have, w))
            continue; // another peer has already sent this write
        r->have.at[w->origin] = w->number;
        add_sibling(r, w);
    }
    struct vector have = vector_from(d->have, d->n_have);
    vector_merge(&r->have, &have);
    // SOLUTION END
    // SOLUTION BEGIN 5c step 5
    struct hybrid heard = {d->time_ms, d->time_count};
    r->time = hybrid_next(r->time, heard, 0);
    // SOLUTION END
    // SOLUTION BEGIN 5b step 2
}

void replica_forget_all(struct replica *r)
{
    for (size_t i = 0; i < r->run_count; i++)
        free(r->runs[i]);
    free(r->runs);
    struct key_entry *e = r->entries;
    HASH_CLEAR(hh, r->entries);
    while (e != NULL) {
        struct key_entry *next = e->hh.next;
        drop_replaced(r, e, &r->have);
        free(e);
        e = next;
    }
    *r = (struct replica){.entries = NULL};
}

// SOLUTION END
// SOLUTION BEGIN 5b step 3
// --- Sending ---------------------------------------------------------------

// Searches from the end, since a peer usually lacks few writes.
static struct sibling *oldest_news(struct sibling *log,
                                   const struct vector *theirs)
{
    if (log == NULL || !has_dot(theirs, &log->write))
        return log;
    struct sibling *s = log->prev;
    while (!has_dot(theirs, &s->write))
        s = s->prev;
    return s->next;
}

Gossip__Delta replica_delta(struct replica *r, const struct vector *theirs,
                            size_t page_bytes)
{
    Gossip__Delta d = GOSSIP__DELTA__INIT;
    // SOLUTION END
    // SOLUTION BEGIN 5c step 5
    d.time_ms = r->time.ms;
    d.time_count = r->time.count;
    // SOLUTION END
    // SOLUTION BEGIN 5b step 3
    d.runs = xcalloc(r->run_count + 1, sizeof(Gossip__Run *));
    for (size_t i = 0; i < r->run_count; i++)
        if (r->runs[i]->first > theirs->at[r->runs[i]->origin])
            d.runs[d.n_runs++] = r->runs[i];
    size_t weight = 0, room = 0;
    for (unsigned origin = 0; origin < SERVERS_MAX; origin++) {
        struct sibling *s = oldest_news(r->logs[origin], theirs);
        for (; s != NULL; s = s->next) {
            if (weight >= page_bytes)
                return d;
            if (d.n_writes == room) {
                room = 2 * room + 8;
                d.writes = xrealloc(d.writes, room * sizeof(Gossip__Write *));
            }
            d.writes[d.n_writes++] = &s->write;
            weight += write_weight(&s->write);
        }
    }
    d.have = r->have.at;
    d.n_have = SERVERS_MAX;
    return d;
}

void delta_release(Gossip__Delta *d)
{
    free(d->writes);
    free(d->runs);
}

bool delta_is_valid(const Gossip__Delta *d)
{
    for (size_t i = 0; i < d->n_writes; i++)
        if (d->writes[i]->origin >= SERVERS_MAX)
            return false;
    for (size_t i = 0; i < d->n_runs; i++)
        if (d->runs[i]->origin >= SERVERS_MAX)
            return false;
    return d->n_have > 0 || d->n_writes > 0;
}

Gossip__PullRequest replica_pull(const struct replica *r, unsigned peer,
                                 struct vector *have)
{
    Gossip__PullRequest request = GOSSIP__PULL_REQUEST__INIT;
    vector_merge(have, &r->have);
    request.have = have->at;
    request.yours = r->have.at[peer];
    request.lineage = replica_lineage(r, peer, request.yours);
    return request;
}

// SOLUTION END
// SOLUTION BEGIN 5b step 4
// --- The disk --------------------------------------------------------------

size_t replica_weight(const struct replica *r)
{
    size_t sum = 0;
    for (int i = 0; i < SERVERS_MAX; i++)
        sum += r->weights[i];
    return sum;
}

int replica_replay(void *replica, struct slice record)
{
    Gossip__Delta *d = gossip__delta__unpack(NULL, record.size, record.data);
    bool valid = d != NULL && delta_is_valid(d);
    if (valid)
        replica_absorb(replica, d);
    gossip__delta__free_unpacked(d, NULL);
    return valid ? ERR_OK : ERR_PROTO;
}
// SOLUTION END
