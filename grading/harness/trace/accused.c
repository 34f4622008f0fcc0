// accused.c - finds the calls that a failure's message accuses. accused.h has
// the table of subjects, and this file has one function for each of its rows.
//
// A report has one line for each *series* of equal calls (calls.h), so marking
// a call marks its series.
#include "grading/harness/trace/accused.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    EXAMPLES_MAX = 6,    // calls that are marked for one slot or shard
    NODE_CALLS_MAX = 3,  // calls that are marked for one node
    STOPPED_MAX = 2,     // stopped clients whose last calls are marked
    STAGE_CALLS_MAX = 4, // calls that are marked around the last action
    COUNTED_MAX = 8,     // methods in the count of a slot's calls
};

// `call` may be NULL.
static void mark(const struct call *call, enum need need)
{
    if (call != NULL && call->series->need < need)
        call->series->need = need;
}

// Returns whether the call was sent in time to have a part in the failure.
static bool precedes_failure(const struct timeline *run,
                             const struct call *call)
{
    return call->send != NO_ITEM && call_sent_ns(run, call) <= run->end_ns;
}

// Returns whether the call is a server's, and may have a part in the failure.
// The log beneath a service is not under test.
static bool is_between_servers(const struct survey *s, const struct call *call)
{
    return precedes_failure(s->run, call) && !call_is_by_client(s->run, call) &&
           !(s->is_log_beneath &&
             relevance_is_of_service(s->run, call, s->log));
}

static bool has_succeeded(const struct survey *s, const struct call *call)
{
    return call_is_answered(s->run, call) && !relevance_is_troubled(s, call);
}

// --- Operations and keys ----------------------------------------------------

// Marks how a server has passed on a write while it handled that write. A call
// that has succeeded is preferred to the first one.
static void mark_replication(const struct survey *s, const struct call *write)
{
    const struct timeline *run = s->run;
    const struct call *chosen = NULL;
    for (const struct call *call = write + 1;
         call < run->calls + run->call_count; call++) {
        if (!is_between_servers(s, call) || !call_is_made_during(call, write) ||
            !evidence_has(&s->keys, run, call->send))
            continue;
        if (chosen == NULL || has_succeeded(s, call))
            chosen = call;
        if (has_succeeded(s, call))
            break;
    }
    mark(chosen, NEED_EXPLAINS);
}

// The message itself lists the further operations that it cites, but not how
// their writes were replicated.
static void mark_operations(const struct survey *s)
{
    const struct timeline *run = s->run;
    mark(run->failed, NEED_ACCUSED);
    for (size_t i = 0; i < run->focus.count && !run->has_waited; i++)
        if (s->cited[i] != NULL && relevance_is_write(run, s->cited[i]))
            mark_replication(s, s->cited[i]);
}

// Returns whether the missing part of the answer begins with the write's value.
static bool is_missing(const struct timeline *run, const struct call *write)
{
    const struct subject *missing =
        focus_find(&run->focus, FOCUS_MISSING, NULL);
    struct slice value = evidence_bytes(run, write->send, "value");
    return missing != NULL && value.size > 0 &&
           value.size <= strlen(missing->text) &&
           memcmp(missing->text, value.data, value.size) == 0;
}

// The record of a large write ends before its sequence number.
static bool may_write(const struct timeline *run, const struct call *call)
{
    return relevance_is_write(run, call) || !timeline_is_whole(run, call->send);
}

// Only a wrong answer accuses its key. If a history was not linearizable, the
// focus has labels, and names the writes as operations.
static void mark_key(const struct survey *s)
{
    const struct timeline *run = s->run;
    if (run->failed == NULL || run->has_waited ||
        timeline_has(run, FOCUS_LABEL))
        return;
    const struct call *last = NULL;
    const struct call *missing = NULL;
    for (const struct call *call = run->calls; call < run->failed; call++) {
        if (call->send == NO_ITEM || call->op == run->failed->op ||
            !call_is_by_client(run, call) || !has_succeeded(s, call) ||
            !evidence_has(&s->keys, run, call->send) || !may_write(run, call))
            continue;
        last = call;
        if (is_missing(run, call))
            missing = call;
    }
    const struct call *write = missing != NULL ? missing : last;
    if (write == NULL)
        return;
    mark(write, NEED_ACCUSED);
    mark_replication(s, write);
}

// --- Slots and shards -------------------------------------------------------

// Returns whether the call's request names the subject, a slot or a shard.
static bool is_about(const struct timeline *run, const struct call *call,
                     const struct subject *subject)
{
    if (!precedes_failure(run, call) || call_is_by_client(run, call))
        return false;
    uint64_t number = 0;
    bool has_number = subject->kind == FOCUS_SLOT
                          ? evidence_slot(run, call->send, &number)
                          : evidence_shard(run, call->send, &number);
    return has_number && number == strtoull(subject->text, NULL, 10);
}

// Returns the value that the call's reply reports, such as a decided one.
static struct slice replied_value(const struct timeline *run,
                                  const struct call *call)
{
    if (call->reply == NO_ITEM)
        return slice_of(NULL, 0);
    return evidence_bytes(run, call->reply, "value");
}

// Returns whether one of two calls about the subject can stand for the other.
// Proposers compete for a slot, so each of them has its own examples, unless
// they were all given the same value.
static bool is_alike(const struct survey *s, const struct subject *subject,
                     const struct call *a, const struct call *b)
{
    if (relevance_method(s, a) != relevance_method(s, b))
        return false;
    if (subject->kind == FOCUS_SHARD || a->source == b->source)
        return true;
    struct slice value = replied_value(s->run, a);
    return value.size > 0 && slice_equal(value, replied_value(s->run, b));
}

// Marks the last call of each kind that is about the subject, and returns the
// latest of these, or NULL. A wrong result stems from calls that succeeded, so
// these are preferred unless the test has timed out.
static const struct call *mark_examples(const struct survey *s,
                                        const struct subject *subject,
                                        enum need need)
{
    const struct timeline *run = s->run;
    const struct call *examples[EXAMPLES_MAX];
    size_t count = 0;
    for (size_t i = run->call_count; i-- > 0;) {
        const struct call *call = &run->calls[i];
        if (!is_about(run, call, subject))
            continue;
        size_t k = 0;
        while (k < count && !is_alike(s, subject, call, examples[k]))
            k++;
        if (k == count && count < EXAMPLES_MAX)
            examples[count++] = call;
        else if (k < count && !run->has_waited && has_succeeded(s, call) &&
                 !has_succeeded(s, examples[k]))
            examples[k] = call;
    }
    for (size_t k = 0; k < count; k++)
        mark(examples[k], need);
    return count > 0 ? examples[0] : NULL;
}

static void mark_slot(const struct survey *s)
{
    const struct subject *slot = focus_find(&s->run->focus, FOCUS_SLOT, NULL);
    if (slot != NULL)
        mark(mark_examples(s, slot, NEED_EXPLAINS), NEED_ACCUSED);
}

bool accused_is_other_slot(const struct timeline *run, const struct call *call)
{
    const struct subject *slot = focus_find(&run->focus, FOCUS_SLOT, NULL);
    uint64_t number = 0;
    return slot != NULL && evidence_slot(run, call->send, &number) &&
           number != strtoull(slot->text, NULL, 10);
}

static void mark_shard(const struct survey *s)
{
    const struct subject *shard = focus_find(&s->run->focus, FOCUS_SHARD, NULL);
    if (shard != NULL)
        mark_examples(s, shard, NEED_ACCUSED);
}

// --- Methods and nodes ------------------------------------------------------

static bool is_made_by(const struct timeline *run, const struct call *call,
                       const char *name)
{
    int caller = run->items[call->send].step->node;
    return strcmp(run->story->nodes[caller].name, name) == 0;
}

// The rank 0 means that a series has none.
static bool has_better_rank(const struct series *a, const struct series *b)
{
    return a->rank != 0 && (b->rank == 0 || a->rank < b->rank);
}

// If the test has counted several methods, its check is about the last one.
static void mark_method(const struct survey *s)
{
    const struct timeline *run = s->run;
    const char *method = "";
    for (size_t i = 0; i < run->focus.count; i++)
        if (run->focus.all[i].kind == FOCUS_METHOD)
            method = run->focus.all[i].text;
    const struct call *best = NULL;
    for (size_t i = run->call_count; i-- > 0;) {
        const struct call *call = &run->calls[i];
        if (precedes_failure(run, call) &&
            strcmp(timeline_method(run, call->send), method) == 0 &&
            (best == NULL || has_better_rank(call->series, best->series)))
            best = call;
    }
    mark(best, NEED_ACCUSED);
}

// Returns whether the call may explain the state of its caller. A server's
// polls do so only after a timeout. Calls about another slot than the accused
// one never do.
static bool explains_caller(const struct survey *s, const struct call *call)
{
    const struct timeline *run = s->run;
    const struct subject *slot = focus_find(&run->focus, FOCUS_SLOT, NULL);
    if (!precedes_failure(run, call) || call->end == NO_ITEM)
        return false;
    if (call_is_by_client(run, call))
        return true;
    return is_between_servers(s, call) &&
           (run->has_waited || !relevance_is_poll(s, call)) &&
           (slot == NULL || is_about(run, call, slot));
}

// Marks the last calls of a node that the test has asked, or whose calls it has
// counted. They have different methods.
static void mark_node(const struct survey *s, const char *name)
{
    const struct timeline *run = s->run;
    const struct method *methods[NODE_CALLS_MAX];
    size_t count = 0;
    for (size_t i = run->call_count; i-- > 0 && count < NODE_CALLS_MAX;) {
        const struct call *call = &run->calls[i];
        if (!explains_caller(s, call) || !is_made_by(run, call, name))
            continue;
        const struct method *method = relevance_method(s, call);
        size_t k = 0;
        while (k < count && methods[k] != method)
            k++;
        if (k < count)
            continue;
        methods[count++] = method;
        mark(call, NEED_EXPLAINS);
    }
}

// A client that stays dead or paused, such as a worker, may hold what the test
// has waited for. Its last answered call shows what that is, or else a later
// one, whose reply it did not live to receive.
static void mark_stopped_clients(const struct survey *s)
{
    const struct timeline *run = s->run;
    int marked = 0;
    for (size_t k = run->outage_count; k-- > 0 && marked < STOPPED_MAX;) {
        const struct outage *outage = &run->outages[k];
        if (outage->kind == BAND_CUT || outage->end < run->item_count ||
            !run->is_client[outage->node])
            continue;
        for (size_t i = run->call_count; i-- > 0;) {
            const struct call *call = &run->calls[i];
            bool is_answered = call_is_answered(run, call);
            if (call->source != outage->node || !precedes_failure(run, call) ||
                (!is_answered && call->end != NO_ITEM))
                continue;
            mark(call, NEED_EXPLAINS);
            marked += is_answered;
            if (is_answered)
                break;
        }
    }
}

// --- The last stage ---------------------------------------------------------

// Returns the item of the last thing that the test has done, or NO_ITEM.
static size_t last_action(const struct timeline *run)
{
    for (size_t i = run->item_count; i-- > 0;)
        if (run->items[i].step == NULL &&
            run->items[i].time_ns <= run->end_ns &&
            timeline_effect(run, i, FACT_DETAIL) == NULL &&
            timeline_effect(run, i, FACT_FAILED) == NULL)
            return i;
    return NO_ITEM;
}

// A check that declares no subject compares what has followed the test's last
// action, such as the time until a worker has work. Marks the calls that were
// waiting for their replies then, and the first ones afterward.
static void mark_last_stage(const struct survey *s)
{
    const struct timeline *run = s->run;
    size_t action = last_action(run);
    const struct call *marked[STAGE_CALLS_MAX];
    size_t count = 0;
    for (size_t i = 0; i < run->call_count && count < STAGE_CALLS_MAX; i++) {
        const struct call *call = &run->calls[i];
        if (!precedes_failure(run, call) || call->end == NO_ITEM ||
            call->end < action ||
            (call->send > action && relevance_is_poll(s, call)))
            continue;
        bool is_new =
            call_is_by_client(run, call) || is_between_servers(s, call);
        for (size_t k = 0; k < count && is_new; k++)
            is_new =
                marked[k]->source != call->source ||
                relevance_method(s, marked[k]) != relevance_method(s, call);
        if (is_new) {
            marked[count++] = call;
            mark(call, NEED_EXPLAINS);
        }
    }
}

static bool has_subject(const struct timeline *run)
{
    return run->failed != NULL || run->crash != NULL || run->has_waited ||
           timeline_has(run, FOCUS_SLOT) || timeline_has(run, FOCUS_SHARD) ||
           timeline_has(run, FOCUS_PASSED);
}

// --- Refusals ---------------------------------------------------------------

// Returns whether the call's handler has begun before the other call was sent.
static bool has_run_before(const struct call *call, const struct call *other)
{
    return call->send != NO_ITEM && call->ran != NO_ITEM &&
           call->ran < other->send;
}

// A server that keeps refusing a peer is in a wrong state. The last such call
// that it ran before may have caused that, above all if the call came late.
static void mark_before_refusals(const struct survey *s,
                                 const struct chain_link *link)
{
    const struct timeline *run = s->run;
    if (link->beside || link->unanswered == link->count ||
        !is_between_servers(s, link->first))
        return;
    const struct call *last = NULL;
    for (size_t i = 0; i < run->call_count; i++) {
        const struct call *call = &run->calls[i];
        if (call->target == link->first->target &&
            has_run_before(call, link->first) &&
            relevance_method(s, call) == relevance_method(s, link->first) &&
            (last == NULL || call->ran > last->ran))
            last = call;
    }
    mark(last, NEED_EXPLAINS);
}

// A server that keeps refusing a client may have been refused itself, even if
// only once.
static void mark_refusal_of_server(const struct survey *s)
{
    const struct timeline *run = s->run;
    if (!run->has_waited || run->failed == NULL)
        return;
    for (size_t i = run->call_count; i-- > 0;) {
        const struct call *call = &run->calls[i];
        if (call->source == run->failed->target &&
            is_between_servers(s, call) &&
            !relevance_is_of_service(run, call, s->log) &&
            call_is_answered(run, call) && !streams_is_ok(&s->streams, call)) {
            mark(call, NEED_EXPLAINS);
            return;
        }
    }
}

void accused_mark(const struct survey *s)
{
    mark_operations(s);
    mark_key(s);
    mark_slot(s);
    mark_shard(s);
    mark_method(s);
    mark_refusal_of_server(s);
    if (!has_subject(s->run))
        mark_last_stage(s);
    if (s->run->has_waited || !has_subject(s->run))
        mark_stopped_clients(s);
    for (size_t i = 0; i < s->run->link_count; i++)
        mark_before_refusals(s, &s->run->links[i]);
    const struct focus *focus = &s->run->focus;
    for (size_t i = 0; i < focus->count && s->run->crash == NULL; i++)
        if (focus->all[i].kind == FOCUS_NODE ||
            focus->all[i].kind == FOCUS_CALLER)
            mark_node(s, focus->all[i].text);
}

// --- Calls that are missing -------------------------------------------------

char *accused_count_calls(const struct timeline *run)
{
    const struct subject *slot = focus_find(&run->focus, FOCUS_SLOT, NULL);
    if (slot == NULL)
        return NULL;
    struct {
        const char *name;
        size_t calls;
    } methods[COUNTED_MAX] = {{NULL, 0}};
    size_t count = 0;
    for (size_t i = 0; i < run->call_count; i++) {
        if (!is_about(run, &run->calls[i], slot))
            continue;
        const char *name = timeline_short_method(run, run->calls[i].send);
        size_t k = 0;
        while (k < count && strcmp(methods[k].name, name) != 0)
            k++;
        if (k == count && count < COUNTED_MAX)
            methods[count++].name = name;
        if (k < count)
            methods[k].calls++;
    }
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    fprintf(out, "all recorded calls about instance %s:%s", slot->text,
            count == 0 ? " none" : "");
    for (size_t k = 0; k < count; k++)
        fprintf(out, "%s %zu %s", k > 0 ? "," : "", methods[k].calls,
                methods[k].name);
    fclose(out);
    return text;
}
