// calls.c - groups a scene's events into calls, pairs each send with its
// receipt, and detects retries and polls.
#include <stdlib.h>
#include <uthash.h>

#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/trace/scene.h"

// A hash table entry. The key hashes either a call's caller, number and server,
// or a method and two nodes (to find their latest call).
struct entry {
    uint64_t key;
    struct scene_call *call;
    UT_hash_handle hh;
};

static struct entry *find(struct entry *table, uint64_t key)
{
    struct entry *found = NULL;
    HASH_FIND(hh, table, &key, sizeof key, found);
    return found;
}

static struct entry *add(struct entry **table, struct entry *fresh,
                         uint64_t key, struct scene_call *call)
{
    *fresh = (struct entry){.key = key, .call = call};
    HASH_ADD(hh, *table, key, sizeof key, fresh);
    return fresh;
}

static uint64_t ends_of(const struct trace_head *head)
{
    return ((uint64_t)(head->source + 1) << 32) | (uint64_t)(head->target + 1);
}

// Records item `i` in its call, and links it to the call's earlier items.
static void join(struct scene *s, size_t i, struct scene_call *c)
{
    struct scene_item *item = &s->items[i];
    bool at_server = item->step->node == item->step->event->head.target;
    const struct trace_row *row = scene_row(item);
    switch (row->phase) {
    case TRACE_PHASE_REQUEST_OUT:
        c->send = i;
        return;
    case TRACE_PHASE_REQUEST_IN:
        item->from = c->send;
        if (scene_kind(item) == TRACE_RECEIVE)
            c->ran = i;
        if (row->is_lost)
            c->lost = i;
        if (at_server && c->arrived == SCENE_NONE)
            c->arrived = i;
        return;
    case TRACE_PHASE_REPLY_OUT:
        c->reply = i;
        return;
    case TRACE_PHASE_REPLY_IN:
        if (row->is_lost)
            c->lost_reply = i;
        if (row->is_fault) { // the call goes on
            item->from = at_server ? SCENE_NONE : c->reply;
            return;
        }
        item->from = c->reply;
        item->call = c->send;
        c->end = i;
        return;
    case TRACE_PHASE_NO_REPLY:
        item->call = c->send;
        c->end = i;
        return;
    case TRACE_PHASE_NONE:
        return;
    }
}

// Creates the calls, and sets of[i] to the index of item i's call.
static void make_calls(struct scene *s, size_t *of)
{
    struct entry *table = NULL;
    struct entry *all = xcalloc(s->count + 1, sizeof all[0]);
    for (size_t i = 0; i < s->count; i++) {
        of[i] = SCENE_NONE;
        if (!scene_is_call(&s->items[i]))
            continue;
        const struct trace_head *head = &s->items[i].step->event->head;
        uint64_t key = random_mix(head->id, ends_of(head));
        struct entry *e = find(table, key);
        if (e == NULL) {
            struct scene_call *c = &s->calls[s->call_count];
            e = add(&table, &all[s->call_count++], key, c);
            *c = (struct scene_call){.source = head->source,
                                     .target = head->target,
                                     .method = head->method,
                                     .send = SCENE_NONE,
                                     .arrived = SCENE_NONE,
                                     .lost = SCENE_NONE,
                                     .ran = SCENE_NONE,
                                     .reply = SCENE_NONE,
                                     .lost_reply = SCENE_NONE,
                                     .end = SCENE_NONE,
                                     .first = c};
        }
        of[i] = (size_t)(e->call - s->calls);
        join(s, i, e->call);
    }
    HASH_CLEAR(hh, table);
    free(all);
}

// Marks `c` as a retry or a poll if it repeats `before`, the previous call of
// the same method between the same nodes.
static void compare(struct scene *s, struct scene_call *c,
                    const struct scene_call *before)
{
    if (!scene_is_same_message(s, c->send, before->send))
        return;
    bool answered = scene_is_answered(s, c) && scene_is_answered(s, before);
    s->items[c->send].again = !answered;
    if (!answered || !scene_is_same_message(s, c->end, before->end))
        return;
    c->same = before->same + 1;
    c->first = before->first;
    const size_t items[] = {c->send, c->arrived, c->reply, c->end};
    for (size_t k = 0; k < sizeof items / sizeof items[0]; k++)
        if (items[k] != SCENE_NONE)
            s->items[items[k]].poll = true;
}

static void find_repeated(struct scene *s)
{
    struct entry *lasts = NULL;
    struct entry *all = xcalloc(s->call_count + 1, sizeof all[0]);
    for (size_t i = 0; i < s->call_count; i++) {
        struct scene_call *c = &s->calls[i];
        if (c->send == SCENE_NONE)
            continue;
        const struct trace_head *head = &s->items[c->send].step->event->head;
        uint64_t key = random_mix((uint64_t)head->method + 1, ends_of(head));
        struct entry *last = find(lasts, key);
        if (last != NULL)
            compare(s, c, last->call);
        else
            last = add(&lasts, &all[i], key, c);
        last->call = c;
    }
    HASH_CLEAR(hh, lasts);
    free(all);
}

void scene_join_calls(struct scene *s)
{
    s->calls = xcalloc(s->count + 1, sizeof s->calls[0]);
    size_t *of = xcalloc(s->count + 1, sizeof of[0]);
    make_calls(s, of);
    find_repeated(s);
    for (size_t i = 0; i < s->count; i++) {
        struct scene_item *item = &s->items[i];
        if (of[i] == SCENE_NONE)
            continue;
        const struct scene_call *c = &s->calls[of[i]];
        item->number = item->step->number;
        item->begin = c->send != SCENE_NONE ? c->send : c->arrived;
        item->end = c->end;
    }
    free(of);
}
