// relevance.c - decides how closely each call is related to a run's failure, so
// that rank.c can choose the few calls that a report shows.
//
// A failed check leaves a *focus*: the client operations, keys and values that
// it was about (check/focus.h). Suppose that c1's Get of the key "k" has
// returned a wrong value. Calls then typically get these levels (calls.h):
//
//     RELEVANCE_FAILED          the Get's last attempt, which is run->failed
//     RELEVANCE_TROUBLED_FOCUS  a Put of "k" whose reply was lost
//     RELEVANCE_CHANGE          any other Put of "k"
//     RELEVANCE_ROUTINE         a heartbeat
//     RELEVANCE_NONE            a Put of another key
//
// The first half of the file *surveys* the whole run, for example to find the
// methods that behave like heartbeats. The second half classifies one call.
// Start reading at relevance_of, at the end, which applies the rules in order.
//
// A call's `send`, `arrived`, `ran` (the handler starts), `reply` and `end` are
// indexes into run->items, the run's events, or NO_ITEM for what did not
// happen. Its `op` is the operation of the focus that made it, or NULL.
#include "grading/harness/trace/relevance.h"

#include <stdlib.h>
#include <string.h>

#include "common/runtime/alloc.h"

enum {
    // A method with at most this many calls is rare.
    RARE_MAX = 3,
    // This many equal calls suggest a livelock.
    LIVELOCK_MIN = 5,
    // A livelock must have been going on this shortly before the failure.
    RECENT_NS = 1500000000,
    // A crash this soon after a reply is blamed on that reply's handler.
    MOMENT_NS = 100000,
};

struct method *relevance_method(const struct survey *s, const struct call *call)
{
    const char *name = timeline_method(s->run, call->send);
    struct method *m = s->methods;
    while (m->name != NULL && strcmp(m->name, name) != 0)
        m++; // ends: there are more entries than calls
    m->name = name;
    return m;
}

bool relevance_is_of_service(const struct timeline *run,
                             const struct call *call, const char *method)
{
    // Compare the prefix "Service.", with its dot.
    return method != NULL && strncmp(timeline_method(run, call->send), method,
                                     strcspn(method, ".") + 1) == 0;
}

// A call is *troubled* if it is lost, late, refused or unanswered.
bool relevance_is_troubled(const struct survey *s, const struct call *call)
{
    return call->lost != NO_ITEM || call->lost_reply != NO_ITEM ||
           call_is_late(call) || !streams_is_ok(&s->streams, call);
}

// Returns whether the call is a *poll*, or belongs to a method that mostly
// polls. A poll repeats the previous call and gets the same reply, as a
// heartbeat does. Of a series of equal calls, the last one decides, so that the
// first one counts as a poll too.
bool relevance_is_poll(const struct survey *s, const struct call *call)
{
    return relevance_method(s, call)->polls > 0 ||
           (s->run->items[call->series->last->send].poll &&
            !relevance_is_troubled(s, call));
}

// --- Surveying the run ------------------------------------------------------

// Returns an operation's last attempt, or NULL. An operation also makes other
// calls, such as those that look for its server. Its last call with a key of
// the focus is therefore preferred to its very last one.
static const struct call *last_attempt(const struct survey *s,
                                       const struct subject *op)
{
    const struct timeline *run = s->run;
    const struct call *last = NULL;
    for (size_t i = run->call_count; op != NULL && i-- > 0;) {
        const struct call *call = &run->calls[i];
        if (call->op != op)
            continue;
        bool has_key = evidence_has(&s->keys, run, call->send);
        if (last == NULL || has_key)
            last = call;
        if (has_key)
            break;
    }
    // If the test failed because a wait timed out (`has_waited`), an attempt
    // that succeeded explains nothing. It is kept only as a last resort: if the
    // operation never returned (INT64_MAX), and chain.c has found no failing
    // calls of a client that the test waited for (`is_awaited`).
    if (last != NULL && run->has_waited && streams_is_ok(&s->streams, last) &&
        (op->until_ns != INT64_MAX || run->is_awaited))
        return NULL;
    return last;
}

// Counts each method's calls and polls. Also finds the replicated log's
// service: the first one that servers call with a log slot. If servers also
// call each other for another service, the log lies *beneath* that service.
static void survey_methods(struct survey *s)
{
    const struct timeline *run = s->run;
    const struct call *end = run->calls + run->call_count;
    for (const struct call *call = run->calls; call < end; call++) {
        if (call->send == NO_ITEM)
            continue;
        struct method *method = relevance_method(s, call);
        if (method->calls++ == 0)
            method->first = call;
        method->polls += run->items[call->send].poll ? 1 : -1;
        method->is_in_focus |= evidence_concerns(&s->values, run, call);
        uint64_t slot = 0;
        if (s->log == NULL && !call_is_by_client(run, call) &&
            evidence_slot(run, call->send, &slot))
            s->log = method->name;
    }
    for (const struct call *call = run->calls; call < end; call++)
        if (call->send != NO_ITEM && !call_is_by_client(run, call))
            s->is_log_beneath |= !relevance_is_of_service(run, call, s->log);
}

// Marks each node's first new call after a test action, as its reaction. A call
// is new if it begins a series of equal calls, and neither polls nor belongs to
// the log. Actions that start nodes, call the code under test or only note a
// detail provoke no reaction.
static void mark_reactions(const struct survey *s)
{
    const struct timeline *run = s->run;
    uint64_t yet_to_react = 0; // has a bit for each node
    size_t item = 0;
    for (size_t i = 0; i < run->series_count; i++) {
        const struct call *call = run->series[i].first;
        // Look for test actions, the items without a `step`, before this call.
        for (; item < call->send; item++)
            if (run->items[item].step == NULL &&
                timeline_effect(run, item, FACT_START) == NULL &&
                timeline_effect(run, item, FACT_CALL) == NULL &&
                timeline_effect(run, item, FACT_DETAIL) == NULL)
                yet_to_react = UINT64_MAX;
        uint64_t caller_bit = UINT64_C(1) << run->items[call->send].step->node;
        if ((yet_to_react & caller_bit) != 0 && !relevance_is_poll(s, call) &&
            !relevance_is_of_service(run, call, s->log)) {
            s->is_near_fault[call - run->calls] = true;
            yet_to_react &= ~caller_bit;
        }
    }
}

// If the outage is a node's death, marks the last call that the node made.
static void mark_last_before_death(const struct survey *s,
                                   const struct outage *outage)
{
    for (size_t i = s->run->call_count; outage->kind == BAND_DEAD && i-- > 0;)
        if (s->run->calls[i].source == outage->node &&
            s->run->calls[i].send < outage->first) {
            s->is_near_fault[i] = true;
            return;
        }
}

// Marks the calls to the same service that have overtaken a late request. Its
// caller sent them after that request, but before its handler started.
static void mark_overtakers(const struct survey *s, const struct call *late)
{
    const struct timeline *run = s->run;
    const struct call *end = run->calls + run->call_count;
    for (const struct call *call = late + 1;
         call < end && call->send < late->ran; call++)
        if (call->source == late->source &&
            relevance_is_of_service(run, call, timeline_method(run, late->ran)))
            s->is_near_fault[call - run->calls] = true;
}

void relevance_survey_init(struct survey *s, struct timeline *run)
{
    *s = (struct survey){
        .run = run,
        .methods = xcalloc(run->call_count + 1, sizeof *s->methods),
        .is_near_fault = xcalloc(run->call_count + 1, sizeof(bool))};
    streams_init(&s->streams, run);
    evidence_read_keys(&s->keys, &run->focus);
    evidence_find(&s->values, run);
    for (size_t i = 0; i < run->focus.count; i++)
        s->cited[i] = last_attempt(s, &run->focus.all[i]);
    run->failed =
        last_attempt(s, focus_find(&run->focus, FOCUS_OPERATION, NULL));
    survey_methods(s);
    // The calls near a fault show how the nodes have dealt with it.
    mark_reactions(s);
    for (size_t i = 0; i < run->outage_count; i++)
        mark_last_before_death(s, &run->outages[i]);
    for (size_t i = 0; i < run->call_count; i++)
        if (call_is_late(&run->calls[i]))
            mark_overtakers(s, &run->calls[i]);
}

void relevance_survey_release(struct survey *s)
{
    streams_release(&s->streams);
    free(s->is_near_fault);
    free(s->methods);
}

// --- Classifying a call -----------------------------------------------------

// Returns whether the call shows where the run got stuck. There are three
// cases:
//
//   - A wait timed out, and this is the last of some calls that kept failing
//     (run->links, chain.h). The failed operation's own calls do not count,
//     since run->failed represents them.
//   - The call's server crashed in the handler, or just after the reply.
//   - A wait timed out while a server kept repeating this call, which suggests
//     a livelock. Successful heartbeats, which carry no data, do not count.
static bool is_stuck(const struct survey *s, const struct call *call)
{
    const struct timeline *run = s->run;
    for (size_t i = 0; i < run->link_count; i++)
        if (run->links[i].last == call)
            return run->failed == NULL || call->op != run->failed->op;
    if (run->crash != NULL && call->target == run->crash->node)
        return call->ran != NO_ITEM &&
               (call_reply(call) == NO_ITEM ||
                run->crash->time_ns - run->items[call_reply(call)].time_ns <
                    MOMENT_NS);
    return run->has_waited && !call_is_by_client(run, call) &&
           run->items[call->send].poll && call->series->count >= LIVELOCK_MIN &&
           s->streams.end_ns - call_sent_ns(run, call) <= RECENT_NS &&
           (relevance_is_troubled(s, call) ||
            streams_has_data(&s->streams, call));
}

// Returns whether the failed check counts the calls of this method, as a check
// of a limit on messages does. The name "" stands for all methods.
static bool is_counted(const struct timeline *run, const struct call *call)
{
    return focus_find(&run->focus, FOCUS_METHOD,
                      timeline_method(run, call->send)) != NULL ||
           focus_find(&run->focus, FOCUS_METHOD, "") != NULL;
}

// Returns whether the call is *in focus*, which means one of these:
//
//   - It carries one of the check's values, or of its keys if the check has no
//     values. A call about a related log slot counts too (evidence.h).
//   - The check counts the calls of its method.
//   - A client made it for an operation of the focus.
//   - A server made it while it handled the failed attempt.
static bool is_in_focus(const struct survey *s, const struct call *call)
{
    const struct timeline *run = s->run;
    if (evidence_concerns(&s->values, run, call) || is_counted(run, call))
        return true;
    if (call->op != NULL)
        return !relevance_is_poll(s, call) ||
               evidence_concerns(&s->keys, run, call);
    // Of the server's calls during the failed operation, polls do not count,
    // because its other threads keep polling anyway.
    return run->failed != NULL && call_is_made_during(call, run->failed) &&
           !relevance_is_poll(s, call) &&
           (relevance_is_troubled(s, call) ||
            !relevance_is_of_service(run, call, s->log));
}

bool relevance_is_write(const struct timeline *run, const struct call *call)
{
    uint64_t sequence = 0;
    evidence_number(run, call->send, "sequence", &sequence);
    return sequence > 0;
}

// Classifies a call that is in focus.
static enum relevance relevance_in_focus(const struct survey *s,
                                         const struct call *call)
{
    const struct timeline *run = s->run;
    bool serves_failed =
        run->failed != NULL && call_is_made_during(call, run->failed);
    // A request that never reached its server cannot have changed any data.
    if (call->arrived == NO_ITEM && !call_is_answered(run, call) &&
        !serves_failed)
        return RELEVANCE_TROUBLED;
    // If a write was executed twice, each attempt with a reply shows the bug.
    bool ran_twice = call->op != NULL && call->op->kind == FOCUS_RERUN;
    if (ran_twice && relevance_is_write(run, call) && call->reply != NO_ITEM)
        return RELEVANCE_FAILED;
    if (relevance_is_troubled(s, call) ||
        run->items[call->send].retries != NO_ITEM ||
        (is_counted(run, call) && call->series->count >= LIVELOCK_MIN))
        return RELEVANCE_TROUBLED_FOCUS;
    // The focus has labels if a history was not linearizable. It then lists all
    // the operations that contradict each other, so the others matter less.
    if (call_is_by_client(run, call) && timeline_has(run, FOCUS_LABEL))
        return call->op != NULL ? RELEVANCE_FOCUS : RELEVANCE_EVENTFUL;
    // A state transfer differs from ordinary replication by being rare.
    bool is_transfer = !call_is_by_client(run, call) && !serves_failed &&
                       !relevance_is_of_service(run, call, s->log) &&
                       relevance_method(s, call)->calls <= RARE_MAX;
    bool changes = (relevance_is_write(run, call) || is_transfer) &&
                   evidence_concerns(&s->values, run, call);
    return changes ? RELEVANCE_CHANGE : RELEVANCE_FOCUS;
}

// Returns whether the call lacks the check's keys, although its method or
// service does carry them in other calls.
static bool is_about_other_keys(const struct survey *s, const struct call *call)
{
    if (evidence_concerns(&s->keys, s->run, call))
        return false;
    if (!call_is_by_client(s->run, call))
        return relevance_method(s, call)->is_in_focus;
    for (const struct method *m = s->methods; m->name != NULL; m++)
        if (m->is_in_focus && relevance_is_of_service(s->run, call, m->name))
            return true;
    return false;
}

enum relevance relevance_of(const struct survey *s, const struct call *call)
{
    const struct timeline *run = s->run;
    if (call == run->failed || is_stuck(s, call))
        return RELEVANCE_FAILED;
    // The check may cite further operations besides the failed one.
    if (call->op != NULL && call->op->kind == FOCUS_OPERATION &&
        call == s->cited[call->op - run->focus.all])
        return RELEVANCE_CITED;
    // A run that a search has found, or that was shrunk, has only a few faults
    // (run->chosen), and each is necessary for the failure.
    if (run->chosen.count > 0 &&
        (chosen_delays(run, call) || call_has_fault(run, call)))
        return RELEVANCE_TROUBLED_FOCUS;
    bool troubled = relevance_is_troubled(s, call);
    bool has_just_begun =
        call->end == NO_ITEM && call->reply == NO_ITEM && !troubled;
    if (has_just_begun || call_sent_ns(run, call) > run->end_ns)
        return RELEVANCE_NONE;
    // If a service is built on a replicated log, the log is not under test.
    if (s->is_log_beneath && relevance_is_of_service(run, call, s->log))
        return is_in_focus(s, call) ? RELEVANCE_ROUTINE : RELEVANCE_NONE;
    if (is_in_focus(s, call))
        return relevance_in_focus(s, call);
    bool is_notable = troubled || s->is_near_fault[call - run->calls];
    if (is_about_other_keys(s, call))
        return is_notable ? RELEVANCE_ROUTINE : RELEVANCE_NONE;
    if (relevance_is_poll(s, call) ||
        relevance_is_of_service(run, call, s->log))
        return is_notable ? RELEVANCE_EVENTFUL : RELEVANCE_ROUTINE;
    return is_notable ? RELEVANCE_TROUBLED : RELEVANCE_EVENTFUL;
}
