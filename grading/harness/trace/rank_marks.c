// rank_marks.c - chooses the few events that the short diagram of a failed run
// shows.
//
// A run's timeline (timeline.h) has thousands of *items*: the nodes' events and
// the test's actions. timeline_init calls rank_mark_items, which *marks* these
// items by setting their flag `matters`:
//
//   - the test's actions, crashes, and each node's last lines of output;
//   - the first and last call of each series that rank.c has given a rank. A
//     *series* is one call made repeatedly, such as 50 equal pings;
//   - what a node has printed right after a marked message.
//
// It also sets run->failure to the item at which the run's HTML page opens.
//
// Two earlier results say what went wrong. run->failed is the last call of the
// client operation that failed the test's check, or NULL. After a timeout,
// run->links holds the *chain* of stuck calls (chain.h), such as:
//
//     links[0], depth 0   c1 waits for its Append at s1
//     links[1], depth 1   meanwhile, s1's calls of Update to s2 keep failing
#include "grading/harness/trace/rank.h"

enum {
    LOG_LINES = 6,       // how many of each node's last lines are marked
    PRINTS_IN_A_ROW = 6, // how many prints after a marked message are marked
};

// Returns the item at which the caller learns the outcome. Without one, returns
// the request's arrival, or else its sending.
static size_t last_item(const struct call *call)
{
    if (call->end != NO_ITEM)
        return call->end;
    return call->arrived != NO_ITEM ? call->arrived : call->send;
}

// Marks every item of the call, from its request to its outcome.
static void mark_call(struct timeline *run, const struct call *call)
{
    const size_t items[] = {call->send, call->lost,  call->arrived,
                            call->ran,  call->reply, call->lost_reply,
                            call->end};
    for (size_t i = 0; i < sizeof items / sizeof items[0]; i++)
        if (items[i] != NO_ITEM)
            run->items[items[i]].matters = true;
}

// Marks a series' first and last call to one server. A series may go to several
// servers, and a diagram draws an arrow for each. The last call also gets the
// number of earlier calls, and the time of the first, for a label such as "(5
// times since 12 ms)".
static void mark_series(struct timeline *run, const struct series *series,
                        int server)
{
    const struct call *first = NULL;
    const struct call *last = NULL;
    size_t count = 0;
    for (const struct call *call = series->first; call <= series->last;
         call++) {
        if (call->series != series || call->target != server)
            continue;
        if (count++ == 0)
            first = call;
        last = call;
    }
    if (first == NULL)
        return;
    mark_call(run, first);
    mark_call(run, last);
    run->items[last_item(last)].repeats = count - 1;
    run->items[last_item(last)].since_ns = call_sent_ns(run, first);
}

// Marks the test's actions, crashes, and each node's last lines of output. Log
// lines and prints (what a node writes with printf and the like) have separate
// limits. The loop goes backward, so that it meets a node's last lines first.
// Items after `end_ns` have no part in the failure.
static void mark_actions_and_logs(struct timeline *run)
{
    int later_logs[FAULT_NODES_MAX] = {};
    int later_prints[FAULT_NODES_MAX] = {};
    for (size_t i = run->item_count; i-- > 0;) {
        struct item *item = &run->items[i];
        if (item->time_ns > run->end_ns || timeline_is_call(item))
            continue;
        if (timeline_kind(item) == TRACE_LOG)
            item->matters = later_logs[item->step->node]++ < LOG_LINES;
        else if (timeline_kind(item) == TRACE_PRINT)
            item->matters = later_prints[item->step->node]++ < LOG_LINES;
        else
            item->matters = timeline_kind(item) != TRACE_START;
    }
}

// Marks what a node has printed right after a message that matters.
static void mark_prints_after_calls(struct timeline *run)
{
    // This says how many more of each node's prints may be marked.
    int room[FAULT_NODES_MAX] = {};
    for (struct item *item = run->items; item < run->items + run->item_count;
         item++)
        if (timeline_is_call(item))
            room[item->step->node] = item->matters ? PRINTS_IN_A_ROW : 0;
        else if (timeline_kind(item) == TRACE_PRINT &&
                 room[item->step->node]-- > 0)
            item->matters = true;
}

// Returns the deepest stuck call of the chain, which is nearest to the cause of
// a timeout. A chain may branch, and this follows the first branch, in which
// link i has depth i. It stops before a call across a partition, since such a
// call is expected to fail.
//
// If the deepest call was made for the client operation that failed, returns
// that operation's last call instead.
static const struct call *end_of_chain(const struct timeline *run)
{
    const struct call *deepest = run->links[0].last;
    for (size_t i = 1; i < run->link_count && (size_t)run->links[i].depth == i;
         i++) {
        const struct call *call = run->links[i].last;
        if (timeline_is_cut_at(run, RUN_END, call->source, call->target))
            break;
        deepest = call;
    }
    return run->failed != NULL && deepest->op == run->failed->op ? run->failed
                                                                 : deepest;
}

// Returns the item that shows the failure best, or NO_ITEM. That is the first
// of these that the run has:
//
//   1. the crash that failed the test;
//   2. the deepest stuck call;
//   3. the last call of the operation that failed;
//   4. the last call of the best-ranked series, if it is related to what the
//      test checked (a lower `relevance` is more closely related);
//   5. the last marked event of a node, other than a print.
static size_t find_failure(const struct timeline *run)
{
    for (size_t i = run->item_count; run->crash != NULL && i-- > 0;)
        if (timeline_kind(&run->items[i]) == TRACE_CRASH &&
            run->items[i].step->node == run->crash->node)
            return i;
    if (run->link_count > 0)
        return last_item(end_of_chain(run));
    if (run->failed != NULL)
        return last_item(run->failed);
    for (size_t i = 0; i < run->series_count; i++)
        if (run->series[i].rank == 1 &&
            run->series[i].relevance <= RELEVANCE_FOCUS)
            return last_item(run->series[i].last);
    for (size_t i = run->item_count; i-- > 0;)
        if (run->items[i].matters && run->items[i].step != NULL &&
            timeline_kind(&run->items[i]) != TRACE_PRINT)
            return i;
    return NO_ITEM;
}

void rank_mark_items(struct timeline *run)
{
    mark_actions_and_logs(run);
    for (size_t i = 0; i < run->series_count; i++) {
        const struct series *series = &run->series[i];
        // Routine calls would only distract from a chain or a failed operation.
        bool has_cause = run->link_count > 0 || run->failed != NULL;
        bool is_routine = has_cause && series->relevance == RELEVANCE_ROUTINE;
        if (series->need == NEED_NONE && (series->rank == 0 || is_routine))
            continue;
        // The server -1 stands for a name that no node has.
        for (int server = -1; server < (int)run->story->node_count; server++)
            mark_series(run, series, server);
    }
    for (size_t i = 0; i < run->link_count; i++)
        mark_call(run, run->links[i].last); // the page links to its row
    mark_prints_after_calls(run);
    // `make show` also draws runs that pass, which have no failure to find.
    if (!timeline_has(run, FOCUS_PASSED))
        run->failure = find_failure(run);
    if (run->failure != NO_ITEM)
        run->items[run->failure].matters = true;
}
