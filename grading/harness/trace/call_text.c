// call_text.c - formats recorded RPCs for the failure message of a test:
//
//     c1 to s1: Put("a", "x", sequence 1) -> OK; 3 times until 90 ms
//
// The three sections of this file build such a line: the contents of a message,
// the call's outcome, and the whole line for a *series*, which is the same call
// made once or repeatedly. Space is scarce, so fields that rarely explain a
// failure are hidden. To hide another, add it to one of the first two tables.
//
// run->items lists the nodes' events and the test's actions in order, and an
// `item` is an index into it. Only an event has a `step`, which is its record.
// These fields of a call are items. If the event did not happen, the field is
// NO_ITEM, which is greater than any index:
//
//     send     the caller sends the request, which may then be `lost`
//     arrived  the request reaches the server
//     ran      the handler starts
//     reply    the server replies; `lost_reply` if that reply is lost
//     end      the caller learns the outcome
#include "grading/harness/trace/call_text.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/rpc/rpc.h"
#include "common/runtime/alloc.h"
#include "common/runtime/symbols.h"
#include "grading/harness/trace/evidence.h"

enum {
    TEXT_BYTES = 100, // the usual limit on a printed message
    PEER_BYTES = 150, // the limit on a server's message, once it is shortened
    SIMILAR_MIN = 10, // the fewest similar calls that are worth counting
    WORD_BYTES = FOCUS_TEXT_BYTES + 16, // a key or name, with a short prefix
};

// These fields say nothing about a failure, and are always hidden. An entry
// with a value hides only that value. Each entry names its message type,
// because a student's message may have a field of the same name.
static const char *const always_hidden[] = {
    "mr.RequestTaskReply.job",
    "mr.ReportTaskRequest.job",
    "mr.HeartbeatRequest.job",
    "raft.AppendRequest.has_forgotten: false",
    "mr.RequestTaskReply.pieces",
    "kv.Batch.replica",
    "kv.Batch.number",
    "px.Vote.done",
    "px.Request.done: {needs: [0, 0, 0]}",
    "px.Request.done: {needs: [0, 0, 0, 0, 0]}",
    "kv.Answer.found: true",
    "txn.Found.found: true",
    "kv.Session.closed: false",
    "shard.MasterSession.closed: false",
    "shard.Config.groups",
    "shard.MasterOperation.checks_gids",
    "shard.MasterOperation.stopped_gid: 0",
    "txn.Operation.condition: NONE",
    "txn.Operation.writes: true",
    "txn.Transaction.groups",
    "txn.Transaction.wait_ms",
    "txn.Transaction.wait_until_ms",
    "txn.PrepareRequest.ticket",
    "txn.Answer.round_trip_ms",
    "causal.Reply.behind: false",
};
// These fields are hidden only if the message would be too long.
static const char *const hidden_if_long[] = {
    "px.Request.done",
    "txn.Transaction.timestamp",
    "pb.ViewStatusReply.servers",
    "shard.Group.servers",
    "kv.Session.answer",
    "kv.ClerkReply.answer",
    "shard.MasterSession.answer",
    "txn.Decide.answer",
};
// Several methods share these fields, but only one method uses each. A field is
// hidden in the calls of the other methods.
static const struct {
    const char *field;
    const char *method;
} method_fields[] = {
    {"shard.MasterOperation.shard", "Move"},
    {"shard.MasterOperation.number", "Query"},
};
enum {
    ALWAYS_HIDDEN = sizeof always_hidden / sizeof *always_hidden,
    HIDDEN_IF_LONG = sizeof hidden_if_long / sizeof *hidden_if_long,
    METHOD_FIELDS = sizeof method_fields / sizeof *method_fields,
};

// The lists that a `struct printing` borrows while it prints one message.
// `hidden` names the fields to omit, and `wanted` the list elements to keep.
struct style {
    char kind[WORD_BYTES];   // "kind: PUT", which is redundant in a call of Put
    char caller[WORD_BYTES]; // "client: c1", which is redundant in a call by c1
    // The 3 is for the entries that hide_fields adds first. NULL ends the list.
    const char *hidden[3 + ALWAYS_HIDDEN + HIDDEN_IF_LONG + METHOD_FIELDS + 1];
    char words[FOCUS_MAX][WORD_BYTES]; // the texts that `wanted` points to
    const char *wanted[FOCUS_MAX + 1];
};

// --- Messages ---------------------------------------------------------------

double call_text_ms(const struct printer *p, int64_t time_ns)
{
    // Round down, as the other parts of a failure message do.
    int64_t whole_ms = (time_ns - p->first_ns) / 1000000;
    return (double)whole_ms;
}

// Lists the fields to omit from the item's message.
static void hide_fields(struct style *style, const struct timeline *run,
                        size_t item, bool is_long)
{
    const char *method = timeline_short_method(run, item);
    snprintf(style->kind, WORD_BYTES, "kind: %s", method);
    for (char *at = strchr(style->kind, ' '); *at != '\0'; at++)
        *at = (char)toupper((unsigned char)*at);
    snprintf(style->caller, WORD_BYTES, "client: %s",
             run->story->nodes[run->items[item].step->node].name);
    const char **next = style->hidden;
    *next++ = style->kind;
    *next++ = style->caller;
    // If clients have sessions, the test is about a service and not about
    // Paxos itself, so Paxos's garbage collection is beside the point.
    if (run->sessions.count > 0)
        *next++ = "px.Request.done";
    for (size_t i = 0; i < ALWAYS_HIDDEN; i++)
        *next++ = always_hidden[i];
    for (size_t i = 0; i < HIDDEN_IF_LONG && is_long; i++)
        *next++ = hidden_if_long[i];
    for (size_t i = 0; i < METHOD_FIELDS; i++)
        if (strcmp(method, method_fields[i].method) != 0)
            *next++ = method_fields[i].field;
}

// Makes a shortened list keep the keys, values and clients that the failed
// check was about. run->focus lists them (check/focus.h).
static void prefer_focus(struct style *style, const struct timeline *run)
{
    size_t count = 0;
    for (size_t i = 0; i < run->focus.count; i++) {
        const struct subject *entry = &run->focus.all[i];
        char *word = style->words[count];
        if (entry->kind == FOCUS_KEY || entry->kind == FOCUS_VALUE)
            snprintf(word, WORD_BYTES, "\"%s\"", entry->text);
        else if (entry->kind == FOCUS_OPERATION || entry->kind == FOCUS_RERUN)
            snprintf(word, WORD_BYTES, "client %s", entry->text);
        else
            continue;
        style->wanted[count++] = word;
    }
}

// Returns a message with at most `items_max` elements of each list. With 0,
// lists keep their usual length, and the fields in hidden_if_long are shown
// too. The caller frees the text.
static char *print_tersely(const struct timeline *run, const struct printer *p,
                           size_t item, size_t items_max)
{
    struct style style = {.hidden = {NULL}};
    hide_fields(&style, run, item, items_max > 0);
    prefer_focus(&style, run);
    struct printing contents;
    // `begin` is the call's first item. If a server made the call, empty lists
    // and the request's zeros are shown. They can reveal a field that the
    // sender has not set.
    size_t begin = run->items[item].begin;
    bool is_by_server =
        begin != NO_ITEM && !run->is_client[run->items[begin].step->node];
    printing_init(&contents,
                  is_by_server && items_max == 1 ? PEER_BYTES : TEXT_BYTES);
    contents.shows_zeros = is_by_server && item == begin;
    contents.shows_empty_lists = is_by_server;
    contents.is_terse = contents.is_bare = true;
    contents.hidden = style.hidden;
    contents.items_max = items_max;
    contents.wanted = style.wanted;
    contents.sessions = &run->sessions;
    print_contents(&contents, p, run->items[item].step);
    struct slice text = buf_slice(&contents.text);
    char *owned = xasprintf("%.*s", (int)text.size, (const char *)text.data);
    printing_release(&contents);
    return owned;
}

// Shows ever fewer elements of each list, until the text is short enough.
char *call_text_message(const struct timeline *run, const struct printer *p,
                        size_t item)
{
    static const size_t items_max[] = {0, 3, 2};
    for (size_t i = 0; i < sizeof items_max / sizeof *items_max; i++) {
        char *text = print_tersely(run, p, item, items_max[i]);
        if (strlen(text) < TEXT_BYTES)
            return text;
        free(text);
    }
    return print_tersely(run, p, item, 1);
}

// --- Outcomes ---------------------------------------------------------------

// Returns the reply, or "{}" if it is empty, followed by `remark`.
static char *reply_text(const struct timeline *run, const struct printer *p,
                        size_t item, const char *remark)
{
    char *reply = call_text_message(run, p, item);
    char *text = xasprintf("%s%s", reply[0] != '\0' ? reply : "{}", remark);
    free(reply);
    return text;
}

static bool has_ended_by(const struct timeline *run, const struct call *call,
                         enum rpc_reason reason)
{
    return call->end != NO_ITEM &&
           run->items[call->end].step->event->head.reason == reason;
}

// The caller's timeout may be the mistake, so this appends its length to `text`
// if the call has timed out. Frees `text`.
static char *with_timeout(const struct timeline *run, const struct call *call,
                          char *text)
{
    if (!has_ended_by(run, call, RPC_REASON_TIMEOUT))
        return text;
    int64_t waited_ns = run->items[call->end].time_ns - call_sent_ns(run, call);
    char *longer =
        xasprintf("%s; timed out after %.0f ms", text, (double)waited_ns / 1e6);
    free(text);
    return longer;
}

// Returns whether the handler returned without replying, which closes the
// connection. A crash or stop also closes it, but only a running server
// receives further requests afterward.
static bool has_handler_returned(const struct timeline *run,
                                 const struct call *call)
{
    if (!call_is_closed_at_once(run, call) ||
        timeline_is_cut_at(run, call->end, call->source, call->target))
        return false;
    for (size_t i = call->ran; i < run->item_count; i++) {
        const struct item *item = &run->items[i];
        if (item->step == NULL || item->step->node != call->target)
            continue;
        if (timeline_kind(item) == TRACE_START ||
            timeline_kind(item) == TRACE_CRASH)
            return false;
        if (i > call->end && timeline_kind(item) == TRACE_RECEIVE)
            return true;
    }
    return false;
}

// Returns the reply, or else says how far the call got. The cases go roughly
// from the call that got furthest to the one that never left.
char *call_text_outcome(const struct timeline *run, const struct printer *p,
                        const struct call *call)
{
    if (call_is_answered(run, call))
        return reply_text(run, p, call->end, "");
    // Fault injection ends such a call at once, and delivers its request later.
    if (call->arrived != NO_ITEM &&
        timeline_kind(&run->items[call->arrived]) == TRACE_LATE)
        return xstrdup(call->ran == NO_ITEM ? "the request is held back"
                                            : "no reply");
    if (call->lost_reply != NO_ITEM)
        return reply_text(run, p, call->lost_reply, " (reply lost)");
    if (call->reply != NO_ITEM && has_ended_by(run, call, RPC_REASON_MALFORMED))
        return reply_text(run, p, call->reply,
                          " (the caller cannot decode this)");
    if (call->reply != NO_ITEM)
        return with_timeout(
            run, call,
            reply_text(run, p, call->reply, " (reply not received)"));
    if (call->lost != NO_ITEM)
        return xstrdup("request lost");
    if (has_handler_returned(run, call))
        return xstrdup("the handler returned without a reply");
    if (call->arrived != NO_ITEM)
        return with_timeout(run, call, xstrdup("arrived, no reply"));
    if (timeline_is_cut_at(run, call->send, call->source, call->target))
        return xstrdup("unreachable");
    if (call->end == NO_ITEM)
        return xstrdup("no reply");
    // The call has ended with an error, which its last event describes.
    return call_text_message(run, p, call->end);
}

// --- Series -----------------------------------------------------------------

// Returns whether the server made a call of its own while it handled `request`.
static bool has_calls_during(const struct timeline *run,
                             const struct call *request)
{
    const struct call *end = run->calls + run->call_count;
    for (const struct call *call = request + 1; call < end; call++) {
        if (call->send != NO_ITEM && call->send > call_reply(request))
            break;
        if (call_is_made_during(call, request))
            return true;
    }
    return false;
}

static bool is_handled(const struct call *call)
{
    return call->send != NO_ITEM && call->ran != NO_ITEM &&
           call->reply != NO_ITEM;
}

// Returns whether any node is dead or paused at this item.
static bool has_stopped_node(const struct timeline *run, size_t item)
{
    for (size_t i = 0; i < run->outage_count; i++) {
        const struct outage *outage = &run->outages[i];
        if (outage->kind != BAND_CUT && outage->first <= item &&
            item < outage->end)
            return true;
    }
    return false;
}

// Returns whether the server answered without making a call, although one was
// made for the service's previous request. This can reveal skipped replication.
static bool is_answered_alone(const struct timeline *run,
                              const struct call *call)
{
    if (!is_handled(call) || has_calls_during(run, call))
        return false;
    // Search backward for a request to the same service, which is the part of
    // "Service.Method" before the dot. A server that has taken over may have no
    // one left to call, so it is compared only with itself.
    const char *method = timeline_method(run, call->send);
    bool may_be_alone = has_stopped_node(run, call->ran);
    for (const struct call *other = call; other-- > run->calls;)
        if (is_handled(other) &&
            (other->target == call->target || !may_be_alone) &&
            strncmp(timeline_method(run, other->send), method,
                    strcspn(method, ".")) == 0)
            return has_calls_during(run, other);
    return false;
}

// Prints a remark such as "; 12 calls with this request since 1 ms", which
// reveals a server that makes no progress. Such a server may repeat its request
// and get varying replies, or the reverse, so its calls need not be one series.
//
// The count goes backward from `last`, over the calls with the same method,
// caller and server. It stops at the test's previous action.
static void put_similar(FILE *out, const struct timeline *run,
                        const struct printer *p, const struct call *last)
{
    // Find that action. Entries with FACT_DETAIL are too minor to count.
    size_t action = last->send;
    while (action > 0 && (run->items[action].step != NULL ||
                          timeline_effect(run, action, FACT_DETAIL) != NULL))
        action--;
    // If the last two requests are equal, requests are compared; else replies.
    bool by_request =
        last->previous != NULL && timeline_is_whole(run, last->send) &&
        timeline_is_same_message(run, last->previous->send, last->send);
    const struct call *first = last;
    size_t count = 0;
    for (const struct call *call = last;
         call != NULL && call->send >= action && call_is_answered(run, call);
         call = call->previous) {
        if (!(by_request ? timeline_is_same_message(run, call->send, last->send)
                         : timeline_is_same_message(run, call->end, last->end)))
            break;
        first = call;
        count++;
    }
    // Equal replies are normal, so they are reported only after a timeout.
    if (count >= SIMILAR_MIN &&
        (by_request || (run->has_waited && timeline_is_whole(run, last->end))))
        fprintf(out, "; %zu calls with this %s since %.0f ms", count,
                by_request ? "request" : "reply",
                call_text_ms(p, call_sent_ns(run, first)));
}

// Prints how often the call was repeated, if that is worth saying.
static void put_repetitions(FILE *out, const struct timeline *run,
                            const struct printer *p,
                            const struct series *series)
{
    // After a timeout, run->links lists the sequences of calls that kept
    // failing (chain.h). If the series is just the end of such a sequence,
    // whose requests differ, the whole sequence is counted instead.
    for (const struct chain_link *link = run->links;
         link < run->links + run->link_count; link++)
        if (link->last->series == series && link->changes &&
            link->count > series->count) {
            fprintf(out, "; %zu calls to %s failed since %.0f ms", link->count,
                    print_node(p, link->last->target),
                    call_text_ms(p, call_sent_ns(run, link->first)));
            return;
        }
    double last_ms = call_text_ms(p, call_sent_ns(run, series->last));
    // One call to each server within a millisecond is not a repetition.
    bool is_broadcast =
        series->count == (size_t)__builtin_popcountll(series->targets) &&
        last_ms == call_text_ms(p, call_sent_ns(run, series->first));
    // Requests that were recorded only in part may differ in the rest.
    const char *times =
        timeline_is_whole(run, series->first->send) ? "times" : "such calls";
    bool is_held =
        call_is_answered(run, series->last) && call_is_slow(run, series->last);
    if (series->count > 1 && !is_broadcast && is_held)
        fprintf(out, "; %zu %s, the last from %.0f to %.0f ms", series->count,
                times, last_ms,
                call_text_ms(p, run->items[series->last->end].time_ns));
    else if (series->count > 1 && !is_broadcast)
        fprintf(out, "; %zu %s until %.0f ms", series->count, times, last_ms);
    else if (!call_is_by_client(run, series->last))
        put_similar(out, run, p, series->last);
}

// Prints the age of a server's call that is still open when a wait fails. The
// failure's message says how long a client has waited.
static void put_age(FILE *out, const struct timeline *run,
                    const struct printer *p, const struct series *series)
{
    if (!run->has_waited || call_is_by_client(run, series->last))
        return;
    for (const struct chain_link *link = run->links;
         link < run->links + run->link_count; link++)
        if (link->last == series->last && link->waiting_ns > 0)
            fprintf(out, "; %s still waits after %.0f ms",
                    print_node(p, link->last->source),
                    (double)link->waiting_ns / 1e6);
}

// Prints "WHAT by FUNCTION", if the function that sent the item's message is
// known.
static void put_function(FILE *out, const char *what,
                         const struct timeline *run, size_t item)
{
    uint32_t place = timeline_place(&run->items[item]);
    struct symbol at = {.line = 0};
    if (run->program != NULL && place != 0)
        symbols_find(run->program, &place, 1, &at);
    if (at.line != 0)
        fprintf(out, "%s%s by %s", ftell(out) > 0 ? "; " : "", what,
                at.function);
}

// Protobuf does not send an empty field. Returns whether the request is one
// that always has a value, and that value is empty.
static bool has_empty_value(const struct timeline *run, size_t item)
{
    const char *method = timeline_method(run, item);
    return (strcmp(method, "Paxos.Accept") == 0 ||
            strcmp(method, "Paxos.Decide") == 0) &&
           timeline_is_whole(run, item) &&
           evidence_bytes(run, item, "value").size == 0;
}

char *call_text_series(const struct timeline *run, const struct printer *p,
                       const struct series *series)
{
    const struct call *call = series->first;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    fprintf(out, "%s to", print_node(p, call->source));
    for (int node = 0; node < FAULT_NODES_MAX; node++)
        if ((series->targets >> node & 1) != 0)
            fprintf(out, " %s", print_node(p, node));
    if (series->targets == 0)
        fputs(" " CALL_TEXT_NO_NODE, out);
    char *request = call_text_message(run, p, call->send);
    char *outcome = call_text_outcome(run, p, call);
    fprintf(out, ": %s(%s%s) -> %s", timeline_short_method(run, call->send),
            request, has_empty_value(run, call->send) ? ", empty value" : "",
            outcome);
    free(outcome);
    free(request);
    // Add the remarks: a delay, an answer without replication, and repetitions.
    if (call_is_late(call))
        fprintf(out, "; sent at %.0f ms, but it runs only now",
                call_text_ms(p, call_sent_ns(run, call)));
    else if (series->count == 1 && call_is_answered(run, call) &&
             call_is_slow(run, call))
        fprintf(out, " at %.0f ms",
                call_text_ms(p, run->items[call->end].time_ns));
    // `op` is set if the call belongs to an operation of the failed check.
    bool is_checked = call->op != NULL || (series->need == NEED_ACCUSED &&
                                           call_is_by_client(run, call));
    if (is_checked && series->count == 1 && is_answered_alone(run, call))
        fprintf(out, "; %s made no call meanwhile",
                print_node(p, call->target));
    put_repetitions(out, run, p, series);
    put_age(out, run, p, series);
    fclose(out);
    return text;
}

char *call_text_functions(const struct timeline *run,
                          const struct series *series)
{
    const struct call *call = series->first;
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    // A server's series has this cost only if it was stuck at the failure.
    if (series->cost == RELEVANCE_FAILED && !call_is_by_client(run, call)) {
        put_function(out, "sent", run, call->send);
        if (series->last->reply != NO_ITEM)
            put_function(out, "answered", run, series->last->reply);
    }
    fclose(out);
    return text;
}
