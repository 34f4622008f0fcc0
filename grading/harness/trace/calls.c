// calls.c - groups the recorded events of a run into RPC calls, so that a
// failure message can show each call as one line. timeline_init is the caller.
//
// The events are the *items* of a timeline (timeline.h). calls_find, at the
// end, makes two passes. make_calls collects the items of each request in a
// `struct call`, whose fields hold their indexes:
//
//     send      the caller sends the request
//     arrived   the request reaches the server
//     ran       the handler starts
//     reply     the server sends the reply
//     end       the caller learns the outcome
//
// group_calls then joins equal calls, such as 50 pings with the same reply,
// into one *series*. It also marks the calls that retry a failed one.
//
// A field is NO_ITEM if that step did not happen. NO_ITEM is the largest index,
// so `a < b` holds if `a` happened, and `b` happened later or not at all.
#include <stdlib.h>
#include <string.h>
#include <uthash.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/random.h"
#include "grading/harness/trace/streams.h"

static const int64_t SLOW_NS = 20000000; // 20 ms

// --- Questions about one call -----------------------------------------------

int64_t call_sent_ns(const struct timeline *run, const struct call *call)
{
    return run->items[call->send].time_ns;
}

bool call_is_answered(const struct timeline *run, const struct call *call)
{
    return call->end != NO_ITEM &&
           timeline_kind(&run->items[call->end]) == TRACE_ANSWER;
}

bool call_is_slow(const struct timeline *run, const struct call *call)
{
    return run->items[call->end].time_ns - call_sent_ns(run, call) > SLOW_NS;
}

// A late request was held back at its server before its handler ran.
bool call_is_late(const struct call *call)
{
    return call->ran != NO_ITEM && call->ran != call->arrived;
}

// Returns the item with the server's reply. A reply that is lost at its server
// has no item but `lost_reply`.
size_t call_reply(const struct call *call)
{
    return call->reply != NO_ITEM ? call->reply : call->lost_reply;
}

bool call_is_made_during(const struct call *call, const struct call *request)
{
    return call->source == request->target && call->send != NO_ITEM &&
           call->send > request->ran && call->send < call_reply(request);
}

bool call_has_fault(const struct timeline *run, const struct call *call)
{
    return timeline_is_injected(run, call->lost) ||
           timeline_is_injected(run, call->arrived) ||
           timeline_is_injected(run, call->lost_reply);
}

bool call_is_closed_at_once(const struct timeline *run, const struct call *call)
{
    return call->ran < call->end && call->end != NO_ITEM &&
           call_reply(call) == NO_ITEM && !call_is_slow(run, call) &&
           run->items[call->end].step->event->head.reason == RPC_REASON_CLOSED;
}

bool call_is_by_client(const struct timeline *run, const struct call *call)
{
    return run->is_client[run->items[call->send].step->node];
}

size_t call_effect(const struct call *call)
{
    return call_is_late(call) ? call->ran : call->send;
}

// --- Calls ------------------------------------------------------------------

// A hash table entry, which maps a key to the latest call with that key. Keys
// are 64-bit hashes, and the small chance of a collision is ignored.
struct entry {
    uint64_t key;
    struct call *call;
    UT_hash_handle hh;
};

struct call_table {
    struct entry *entries; // uthash's handle on the table
    struct entry *fresh;   // the next unused entry of a preallocated array
};

// Returns where the table stores the call with this key. That call is NULL if
// the key is new.
static struct call **lookup(struct call_table *table, uint64_t key)
{
    struct entry *entry = NULL;
    HASH_FIND(hh, table->entries, &key, sizeof key, entry);
    if (entry == NULL) {
        entry = table->fresh++;
        entry->key = key;
        HASH_ADD(hh, table->entries, key, sizeof key, entry);
    }
    return &entry->call;
}

// Packs the caller and the server into one number. Either may be -1.
static uint64_t ends_of(const struct trace_head *head)
{
    return ((uint64_t)(head->source + 1) << 32) | (uint64_t)(head->target + 1);
}

// Records item `i` in its call, and links it to the call's earlier items.
// item->from becomes the item that sent its message, where a diagram's arrow
// begins. If the item ends the call, item->call becomes the call's `send`.
static void add_to_call(struct timeline *run, size_t i, struct call *call)
{
    struct item *item = &run->items[i];
    bool at_server = item->step->node == item->step->event->head.target;
    const struct trace_row *traits = timeline_traits(item);
    switch (traits->phase) {
    case TRACE_PHASE_REQUEST_OUT:
        call->send = i;
        return;
    case TRACE_PHASE_REQUEST_IN:
        item->from = call->send;
        // The handler starts on receipt, or at TRACE_RUN if the request was
        // held.
        if (timeline_kind(item) == TRACE_RECEIVE ||
            timeline_kind(item) == TRACE_RUN)
            call->ran = i;
        if (traits->is_lost)
            call->lost = i;
        // A partition can lose a request at its caller, before it arrives.
        if (at_server && call->arrived == NO_ITEM)
            call->arrived = i;
        return;
    case TRACE_PHASE_REPLY_OUT:
        call->reply = i;
        return;
    case TRACE_PHASE_REPLY_IN:
        if (traits->is_lost)
            call->lost_reply = i;
        // A lost reply does not end the call. If it is lost at the server, no
        // earlier item has sent it, so its arrow begins at this item.
        if (traits->is_fault) {
            item->from = at_server ? NO_ITEM : call->reply;
            return;
        }
        item->from = call->reply;
        item->call = call->send;
        call->end = i;
        return;
    case TRACE_PHASE_NO_REPLY:
        item->call = call->send;
        call->end = i;
        return;
    case TRACE_PHASE_NONE:
        return;
    }
}

// Creates the calls, and then gives each item the `begin` and `end` of its
// call. One request may go to several servers under one id, so a call's key
// includes its caller and server.
static void make_calls(struct timeline *run)
{
    struct entry *all = xcalloc(run->item_count + 1, sizeof all[0]);
    struct call_table by_id = {.fresh = all};
    struct call **call_of = xcalloc(run->item_count + 1, sizeof(struct call *));
    for (size_t i = 0; i < run->item_count; i++) {
        if (!timeline_is_call(&run->items[i]))
            continue;
        const struct trace_head *head = &run->items[i].step->event->head;
        struct call **call =
            lookup(&by_id, random_mix(head->id, ends_of(head)));
        if (*call == NULL) {
            *call = &run->calls[run->call_count++];
            **call = (struct call){.source = head->source,
                                   .target = head->target,
                                   .method = head->method,
                                   .send = NO_ITEM,
                                   .arrived = NO_ITEM,
                                   .lost = NO_ITEM,
                                   .ran = NO_ITEM,
                                   .reply = NO_ITEM,
                                   .lost_reply = NO_ITEM,
                                   .end = NO_ITEM};
        }
        call_of[i] = *call;
        add_to_call(run, i, *call);
    }
    for (size_t i = 0; i < run->item_count; i++) {
        const struct call *call = call_of[i];
        if (call == NULL)
            continue;
        run->items[i].begin =
            call->send != NO_ITEM ? call->send : call->arrived;
        run->items[i].end = call->end;
    }
    HASH_CLEAR(hh, by_id.entries);
    free(call_of);
    free(all);
}

// --- Series -----------------------------------------------------------------

static uint64_t hash_message(const struct timeline *run, size_t item)
{
    if (item == NO_ITEM)
        return 0;
    const struct trace_event *e = run->items[item].step->event;
    return random_mix(random_hash(e->bytes, e->kept), e->head.length);
}

// Returns a hash that is equal for calls whose outcomes would be printed alike,
// except for their times.
static uint64_t hash_outcome(const struct timeline *run,
                             const struct call *call)
{
    if (call_is_answered(run, call))
        return random_mix(hash_message(run, call->end),
                          call_is_slow(run, call));
    // Without an answer, the text depends on how far the call got. The hash
    // has to separate all cases that call_text_outcome prints differently.
    const size_t items[] = {call->lost, call->arrived, call->ran,
                            call->lost_reply, call->end};
    uint64_t hash = hash_message(run, call_reply(call));
    for (size_t i = 0; i < sizeof items / sizeof *items; i++)
        if (items[i] != NO_ITEM)
            hash = random_mix(hash + i, timeline_kind(&run->items[items[i]]));
    // Each late request gets a series of its own, at the time when it ran.
    if (call_is_late(call))
        hash = random_mix(hash, call->ran);
    if (call->end == NO_ITEM || call->arrived != NO_ITEM)
        return hash + call_is_closed_at_once(run, call);
    // The call ended without reaching its server, so the reason is printed.
    hash += timeline_is_cut_at(run, call->send, call->source, call->target);
    return random_mix(hash, run->items[call->end].step->event->head.reason);
}

// Returns the client's operation that made the call, if the failed check is
// about it, and otherwise NULL. The *focus* (check/focus.h) lists each such
// operation by its client's name and its span of time.
static const struct subject *operation_of(const struct timeline *run,
                                          const struct call *call)
{
    const struct item *sent = &run->items[call->send];
    const struct focus *focus = &run->focus;
    for (const struct subject *op = focus->all; op < focus->all + focus->count;
         op++)
        if ((op->kind == FOCUS_OPERATION || op->kind == FOCUS_RERUN) &&
            sent->time_ns >= op->from_ns && sent->time_ns <= op->until_ns &&
            strcmp(run->story->nodes[sent->step->node].name, op->text) == 0)
            return op;
    return NULL;
}

// Returns a hash of all that the calls of one series have in common, other than
// their caller and method.
static uint64_t series_key(const struct timeline *run, const struct call *call)
{
    uint64_t key =
        random_mix(hash_message(run, call->send), hash_outcome(run, call));
    // A call to an unknown server has no bit in `targets`, so it stays apart.
    key = random_mix(key, call->target < 0);
    // Calls after the failure stay apart from those before it, and so do calls
    // that the simulator delayed to cause the failure (chosen.h).
    key = random_mix(key, call_sent_ns(run, call) > run->end_ns);
    key = random_mix(key, chosen_delays(run, call));
    return random_mix(key, (uintptr_t)call->op);
}

// Makes `call` the latest one with this key, caller and method. Returns the
// call that was the latest before, or NULL.
static const struct call *swap_latest(struct call_table *table, uint64_t key,
                                      struct call *call)
{
    key = random_mix(random_mix(key, (uint64_t)call->source),
                     (uint64_t)call->method);
    struct call **latest = lookup(table, key);
    const struct call *before = *latest;
    *latest = call;
    return before;
}

// Adds the call to the series of `equal`, or to a new series if that is NULL.
static void join_series(struct timeline *run, struct call *call,
                        const struct call *equal)
{
    call->series =
        equal != NULL ? equal->series : &run->series[run->series_count++];
    if (call->series->count++ == 0)
        call->series->first = call;
    call->series->last = call;
    if ((unsigned)call->target < FAULT_NODES_MAX)
        call->series->targets |= UINT64_C(1) << call->target;
}

// Marks a call that repeats the previous request to its server. If both calls
// got the same reply, the call is a *poll*, whose items a diagram can omit. If
// either got no reply, the request is marked as sent `again`.
static void mark_repetition(struct timeline *run, const struct call *call)
{
    const struct call *before = call->previous;
    if (before == NULL ||
        !timeline_is_same_message(run, call->send, before->send))
        return;
    bool answered =
        call_is_answered(run, call) && call_is_answered(run, before);
    run->items[call->send].again = !answered;
    const size_t items[] = {call->send, call->arrived, call->reply, call->end};
    for (size_t k = 0; k < sizeof items / sizeof items[0]; k++)
        if (items[k] != NO_ITEM)
            run->items[items[k]].poll =
                answered && call->series == before->series;
}

// Links the call to the failed call that it retries, if there is one.
// `to_any_server` is the caller's previous call of this method.
//
// A client may retry at any server, but a server retries at the same peer. All
// calls to an unreachable peer fail, whether or not they are retries. So a
// server's call counts only if the earlier one arrived.
static void mark_retry(struct timeline *run, const struct call *call,
                       const struct call *to_any_server)
{
    // streams_is_ok is false for a call that got no reply, or a refusal. It
    // needs only these two fields, and INT64_MAX makes it see the whole run.
    const struct streams whole_run = {.run = run, .end_ns = INT64_MAX};
    bool is_client = call_is_by_client(run, call);
    const struct call *before = is_client ? to_any_server : call->previous;
    if (before != NULL && before->end < call->send &&
        !streams_is_ok(&whole_run, before) &&
        (is_client || before->arrived != NO_ITEM))
        run->items[call->send].retries = before->send;
}

// Puts each call into its series, and marks polls and retries. That takes three
// earlier calls with the same caller and method, which one table finds under
// three kinds of keys:
//
//     the server's number   the latest call to the same server
//     series_key            the latest equal call
//     ANY_SERVER            the latest call to any server
static void group_calls(struct timeline *run)
{
    enum { KEYS = 3, ANY_SERVER = FAULT_NODES_MAX };
    struct entry *all = xcalloc(KEYS * run->call_count + 1, sizeof all[0]);
    struct call_table latest = {.fresh = all};
    run->series = xcalloc(run->call_count + 1, sizeof run->series[0]);
    for (struct call *call = run->calls; call < run->calls + run->call_count;
         call++) {
        if (call->send == NO_ITEM)
            continue;
        call->op = operation_of(run, call);
        call->previous = swap_latest(&latest, (uint64_t)call->target, call);
        join_series(run, call,
                    swap_latest(&latest, series_key(run, call), call));
        mark_repetition(run, call);
        mark_retry(run, call, swap_latest(&latest, ANY_SERVER, call));
    }
    HASH_CLEAR(hh, latest.entries);
    free(all);
}

void calls_find(struct timeline *run)
{
    run->calls = xcalloc(run->item_count + 1, sizeof run->calls[0]);
    make_calls(run);
    group_calls(run);
}
