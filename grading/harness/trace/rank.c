// rank.c - ranks a run's calls by how likely they are to explain its failure,
// so that a short report can show the best few. timeline_init calls it.
//
// What gets a rank is a *series*: equal calls with the same outcome, such as
// 100 Pings (calls.h). Each series has a *cost*, and lower is better.
// rank_series takes three steps:
//
//  1. The cost starts as the series' relevance to the failed check. The levels
//     of `enum relevance` serve as numbers, and these are the ones used here:
//
//         FAILED    0  the failed operation's last attempt, or a stuck call
//         CHANGE    3  a write or a state transfer of the checked data
//         FOCUS     4  any other call that concerns the check
//         EVENTFUL  6  an ordinary call
//         ROUTINE   9  a call that only repeats the one before it
//         NONE         gets no rank
//
//  2. One series of each method between servers becomes cheap, as an example.
//  3. The cheapest series gets the next rank, again and again. Each time,
//     similar series become more costly, so that a busy method does not crowd
//     out a rare one. Of three Puts that cost 3 and a Get that costs 4, the Get
//     can thus overtake the last Put.
//
// The survey `s` holds what is known about the whole run (relevance.h). A call
// is *troubled* if it is lost, late, refused or unanswered.
#include "grading/harness/trace/rank.h"

#include "grading/harness/trace/accused.h"
#include "grading/harness/trace/relevance.h"

enum {
    // A server's series costs this much more for each similar one with a better
    // rank and the same reply. repeat_cost has the other cases.
    REPEAT_COST = 2,
};

// Gives each series the best relevance of its calls, and its initial cost.
static void set_initial_costs(const struct survey *s)
{
    const struct timeline *run = s->run;
    for (const struct call *call = run->calls;
         call < run->calls + run->call_count; call++) {
        if (call->send == NO_ITEM)
            continue;
        enum relevance relevance = relevance_of(s, call);
        if (call != call->series->first && relevance >= call->series->relevance)
            continue;
        // A reply was sent, but the call has no `end` at its caller. A caller
        // that has its quorum does not read the other replies.
        bool is_unread = call->end == NO_ITEM && call->reply != NO_ITEM &&
                         !relevance_is_troubled(s, call);
        call->series->relevance = relevance;
        call->series->cost = (int)relevance + (is_unread ? REPEAT_COST : 0);
    }
}

// Returns whether `a` should be ranked before `b`, which may be NULL. The lower
// cost wins. Of two FAILED series, the one with more calls wins. If nothing
// else decides, the series that took effect later wins.
static bool is_better(const struct series *a, const struct series *b)
{
    if (b == NULL)
        return true;
    if (a->cost != b->cost)
        return a->cost < b->cost;
    if (a->relevance == RELEVANCE_FAILED && b->relevance == RELEVANCE_FAILED)
        return a->count > b->count;
    if (a->cost == RELEVANCE_CHANGE && a->relevance != b->relevance)
        return a->relevance < b->relevance; // an example loses to a real change
    return call_effect(a->last) > call_effect(b->last);
}

// Returns whether the call belongs to the protocol under test. It must be
// between servers, and be sent before the failure. If the lab builds a service
// on a replicated log, such as Paxos, the log's own calls do not count.
static bool is_protocol(const struct survey *s, const struct call *call)
{
    // A service runs on the log if clients have sessions, or if servers also
    // make calls that are not the log's. `s->log` names a method of the log.
    bool has_service = s->is_log_beneath || s->run->sessions.count > 0;
    return !call_is_by_client(s->run, call) &&
           call_sent_ns(s->run, call) <= s->run->end_ns &&
           !(has_service && relevance_is_of_service(s->run, call, s->log));
}

// Returns how good an example of its method the series is; higher is better.
// The traits are the bits of the result, so each outweighs all later ones.
static int merit_of(const struct survey *s, const struct series *series)
{
    const struct timeline *run = s->run;
    const struct call *call = series->last;
    const char *caller =
        run->story->nodes[run->items[call->send].step->node].name;
    bool is_answered = call_is_answered(run, call);
    const bool traits[] = {
        series->relevance <= RELEVANCE_CHANGE, // it changes the checked data
        series->relevance <= RELEVANCE_FOCUS,  // it concerns the check at all
        is_answered,
        is_answered && streams_has_data(&s->streams, call), // not a heartbeat
        // It involves a checked node, or the failed operation's server.
        focus_find(&run->focus, FOCUS_NODE, caller) != NULL ||
            (run->failed != NULL && (run->failed->target == call->source ||
                                     run->failed->target == call->target)),
    };
    int merit = 0;
    for (size_t i = 0; i < sizeof traits / sizeof *traits; i++)
        merit = 2 * merit + traits[i];
    return merit;
}

// Lowers the cost of one series of each method between servers. A mistake in a
// protocol often looks like a healthy call, which would otherwise not be shown.
// The example is the series with the most merit, and the latest in a tie.
static void promote_examples(const struct survey *s)
{
    struct series *end = s->run->series + s->run->series_count;
    for (struct series *series = s->run->series; series < end; series++) {
        if (!is_protocol(s, series->first))
            continue;
        struct method *m = relevance_method(s, series->first);
        int margin = m->example != NULL
                         ? merit_of(s, series) - merit_of(s, m->example)
                         : 1;
        if (margin > 0 || (margin == 0 && call_effect(series->last) >
                                              call_effect(m->example->last)))
            m->example = series;
    }
    // An example's relevance improves too, because RELEVANCE_NONE gets no rank,
    // and diagrams may omit RELEVANCE_ROUTINE.
    for (const struct method *m = s->methods; m->name != NULL; m++)
        if (m->example != NULL && m->example->relevance > RELEVANCE_CHANGE) {
            m->example->cost = RELEVANCE_CHANGE;
            if (m->example->relevance > RELEVANCE_EVENTFUL)
                m->example->relevance = RELEVANCE_EVENTFUL;
        }
}

// Returns how much the cost of the call's series rises once `picked` has a
// rank. The less the call would add to what `picked` shows, the more its cost
// rises.
static int repeat_cost(const struct survey *s, const struct call *call,
                       const struct call *picked)
{
    const struct timeline *run = s->run;
    // Calls are similar only if they have the same method and `op`, which is
    // the client operation that made the call, if the failed check cites that.
    if (call->op != picked->op ||
        relevance_method(s, call) != relevance_method(s, picked))
        return 0;
    bool is_same_request =
        timeline_is_same_message(run, call->send, picked->send);
    // The first request of a client or worker shows how the run began.
    if (call == relevance_method(s, call)->first &&
        call_is_by_client(run, call) && !relevance_is_write(run, call) &&
        !relevance_is_troubled(s, call))
        return 0;
    // Another reply is still informative, most of all if it shows how a
    // troubled request fared on another try.
    if (!timeline_is_same_message(run, call_reply(call), call_reply(picked)))
        return is_same_request && relevance_is_troubled(s, picked) ? 0 : 1;
    // Of equal failures, only the first is of interest: it causes the retries,
    // which are marked `again`. The others get RELEVANCE_ROUTINE as a large
    // penalty.
    bool is_first = call < picked && call->source == picked->source &&
                    call->target == picked->target &&
                    !run->items[call->send].again;
    if (is_same_request && relevance_is_troubled(s, call) &&
        relevance_is_troubled(s, picked))
        return is_first ? 0 : RELEVANCE_ROUTINE;
    return call_is_by_client(run, call) ? 1 : REPEAT_COST;
}

// A write has just got a rank. Finds the first call about the checked key that
// its server made while handling it, such as a forward to the backup. Lowers
// that call's cost, so that it is shown along with the write.
static void promote_forward(const struct survey *s, const struct series *write)
{
    const struct timeline *run = s->run;
    int cost = write->cost > RELEVANCE_FOCUS ? write->cost : RELEVANCE_FOCUS;
    for (struct series *series = run->series;
         series < run->series + run->series_count; series++)
        if (is_protocol(s, series->first) &&
            call_is_made_during(series->first, write->first) &&
            evidence_concerns(&s->keys, run, series->first)) {
            if (series->rank == 0 && series->cost > cost)
                series->cost = cost;
            return;
        }
}

// Gives `rank` to the best series that has none, and updates the others' costs.
static void pick(const struct survey *s, int rank)
{
    struct series *end = s->run->series + s->run->series_count;
    struct series *best = NULL;
    for (struct series *series = s->run->series; series < end; series++)
        if (series->rank == 0 && series->relevance != RELEVANCE_NONE &&
            is_better(series, best))
            best = series;
    if (best == NULL)
        return;
    best->rank = rank;
    for (struct series *series = s->run->series; series < end; series++)
        if (series->rank == 0 && series->relevance != RELEVANCE_NONE)
            series->cost += repeat_cost(s, series->first, best->first);
    if (relevance_is_write(s->run, best->first))
        promote_forward(s, best);
}

void rank_series(struct timeline *run)
{
    struct survey s;
    relevance_survey_init(&s, run);
    set_initial_costs(&s);
    promote_examples(&s);
    for (int rank = 1; rank <= RANK_MAX; rank++)
        pick(&s, rank);
    accused_mark(&s);
    relevance_survey_release(&s);
}
