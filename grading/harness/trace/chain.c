// chain.c - explains a timeout: finds the calls that the client was stuck with,
// then the calls that its server was stuck with, and so on. timeline_init calls
// chain_find, and chain_text.c prints the result. This *chain* has two *links*:
//
//     c1 asks s1: Append("a", "2", sequence 1)
//         since 1204 ms: arrived, no reply
//       meanwhile s1 asks s2: Update(view 2, number 7)
//           103 times since 1210 ms: done false, stale true
//
// The search looks at *streams* (streams.h). A stream is all calls of one
// method from one caller to one server, such as the Updates from s1 to s2. A
// call has failed if it got a refusal or no reply. A stream that ends in failed
// calls may become a link; is_stuck decides that.
//
// The search is depth-first, and begins at an *awaited* client, one that the
// test was waiting for. Each level passes down `since_ns`, the time when it
// began to wait. In the example that is 1204 ms for the streams of s1: calls
// that had ended before then cannot be the reason why c1 waits.
#include "grading/harness/trace/chain.h"

#include <string.h>

#include "grading/harness/trace/node_faults.h"
#include "grading/harness/trace/streams.h"

enum {
    BRANCHES_MAX = 3, // requests per node at depth 0; one fewer per level
    DEPTH_MAX = 3,    // levels in the chain
    ANY = -1,         // matches any node
    // A stream keeps failing once this many calls have failed. An awaited
    // client needs fewer, because it spreads its calls over the servers.
    FAILED_MIN = 3,
    AWAITED_FAILED_MIN = 2,
};

// Unless it is awaited, a stream must have been active this recently.
static const int64_t RECENT_NS = 1500000000;
// Failures that last for less time than this are ordinary contention.
static const int64_t LASTING_NS = 100000000;

// The state of the search. It adds its links to `run`.
struct search {
    struct timeline *run;
    struct streams streams;
    bool visited[FAULT_NODES_MAX]; // by node number
};

// Returns whether the node is dead or paused at the end of the run.
static bool is_down(const struct timeline *run, int node)
{
    return node >= 0 && (node_outage_at_end(run, BAND_DEAD, node) != NO_ITEM ||
                         node_outage_at_end(run, BAND_PAUSED, node) != NO_ITEM);
}

// Returns whether the test itself has made the stream fail, by a partition or
// by killing or pausing its server.
static bool is_expected(const struct timeline *run, const struct stream *stream)
{
    return timeline_is_cut_at(run, RUN_END, stream->source, stream->target) ||
           is_down(run, stream->target);
}

// Summarizes the failed calls at the end of a stream as a link, leaving out
// those sent before `since_ns`. The stream ends with `failed` such calls in a
// row, from `first` to `last`.
static struct chain_link link_of(const struct search *search,
                                 const struct stream *stream, int64_t since_ns)
{
    struct chain_link link = {.last = stream->last};
    // All calls of the run are in one array, so skip those of other streams.
    for (const struct call *call = stream->first;
         stream->failed > 0 && call <= stream->last; call++) {
        if (call->send == NO_ITEM || call->source != stream->source ||
            call->target != stream->target ||
            call->method != stream->last->method ||
            call_sent_ns(search->run, call) < since_ns ||
            streams_is_ok(&search->streams, call))
            continue;
        if (link.count++ == 0)
            link.first = call;
        link.changes |= !timeline_is_same_message(search->run, call->send,
                                                  stream->last->send);
        link.unanswered += !streams_is_answered(&search->streams, call);
    }
    return link;
}

// Returns whether two calls are one request that was sent to several servers.
// Such calls share an id. `send` is the index of the event that sent a call.
static bool is_same_request(const struct timeline *run, const struct call *a,
                            const struct call *b)
{
    return a->source == b->source && b->send != NO_ITEM &&
           run->items[a->send].step->event->head.id ==
               run->items[b->send].step->event->head.id;
}

// Returns whether at least half of the servers that were sent this request have
// accepted it. With the caller's own vote, that is a quorum.
static bool has_quorum(const struct search *search, const struct call *call)
{
    const struct timeline *run = search->run;
    size_t asked = 0;
    size_t accepted = 0;
    for (const struct call *other = run->calls;
         other < run->calls + run->call_count; other++) {
        if (!is_same_request(run, call, other))
            continue;
        asked++;
        accepted += streams_is_answered(&search->streams, other) &&
                    streams_is_ok(&search->streams, other);
    }
    return 2 * accepted >= asked;
}

// Returns the age of the stream's last call if its caller still waits for it,
// or else 0. The sender of a request to several servers may have moved on.
static int64_t waiting_ns(const struct search *search,
                          const struct stream *stream)
{
    const struct timeline *run = search->run;
    if (stream->active_ns != search->streams.end_ns ||
        !streams_is_outstanding(&search->streams, stream->last))
        return 0;
    for (const struct call *other = run->calls;
         other < run->calls + run->call_count; other++)
        if (other != stream->last && is_same_request(run, stream->last, other))
            return 0;
    return stream->active_ns - call_sent_ns(run, stream->last);
}

// Returns whether the stream's calls keep failing, or its last call is
// *outstanding*: it has had no reply for 100 ms or more.
//
// An awaited client's failures count only within its operation. Other callers
// may fail in the background without harm, so their failures must be recent
// and, unless a call is outstanding, lasting.
static bool is_failing(const struct search *search, const struct stream *stream,
                       int64_t since_ns, bool is_awaited)
{
    // `end_ns` is when the test failed. `active_ns` is when the stream's last
    // call ended, or `end_ns` if that call is still open.
    bool is_recent = search->streams.end_ns - stream->active_ns <= RECENT_NS;
    if (stream->failed == 0 || is_down(search->run, stream->source) ||
        stream->active_ns < since_ns || (!is_awaited && !is_recent))
        return false;
    struct chain_link link = link_of(search, stream, is_awaited ? since_ns : 0);
    if (link.count == 0)
        return false;
    if (is_recent && streams_is_outstanding(&search->streams, stream->last))
        return true;
    if (is_awaited)
        return link.count >= AWAITED_FAILED_MIN;
    return link.count >= FAILED_MIN &&
           stream->active_ns - call_sent_ns(search->run, link.first) >=
               LASTING_NS;
}

// Returns whether the stream should become a new link: it is failing, and is
// not `used` as a link yet. A caller with a quorum may have moved on without
// the failed calls, so it does not count as stuck.
static bool is_stuck(const struct search *search, const struct stream *stream,
                     int64_t since_ns, bool is_awaited)
{
    return !stream->used && is_failing(search, stream, since_ns, is_awaited) &&
           !has_quorum(search, stream->last);
}

// Returns whether `a` is a better link than `b`, which may be NULL. Streams
// that no fault explains come first, and then those with more failures.
static bool is_before(const struct timeline *run, const struct stream *a,
                      const struct stream *b)
{
    if (b == NULL)
        return true;
    if (is_expected(run, a) != is_expected(run, b))
        return is_expected(run, b);
    return a->failed > b->failed;
}

// Returns the best of the stuck streams whose caller is `node`, or NULL if none
// is left.
static struct stream *best_stuck_stream(struct search *search, int node,
                                        int64_t since_ns, bool is_awaited)
{
    struct stream *best = NULL;
    for (size_t i = 0; i < search->streams.count; i++) {
        struct stream *stream = &search->streams.all[i];
        if ((stream->source == node || node == ANY) &&
            is_before(search->run, stream, best) &&
            is_stuck(search, stream, since_ns, is_awaited))
            best = stream;
    }
    return best;
}

// Adds a link for the stream, and for each other stream that is stuck with the
// same request, as when a server asks all of its peers. An awaited client tries
// its servers in turn, so for it, equal messages count as the same request. All
// links but the first get the flag `beside`, so that the request is printed
// once.
static void add_links(struct search *search, struct stream *stream, int depth,
                      int64_t since_ns)
{
    struct timeline *run = search->run;
    bool is_awaited = depth == 0 && run->is_awaited;
    bool beside = false;
    const struct call *last = stream->last;
    for (size_t i = 0; i < search->streams.count; i++) {
        struct stream *other = &search->streams.all[i];
        if (run->link_count == CHAIN_LINKS_MAX ||
            !is_stuck(search, other, since_ns, is_awaited))
            continue;
        bool is_retry =
            is_awaited && other->source == last->source &&
            timeline_is_same_message(run, last->send, other->last->send);
        if (!is_retry && !is_same_request(run, last, other->last))
            continue;
        struct chain_link link =
            link_of(search, other, is_awaited ? since_ns : 0);
        link.depth = depth;
        link.beside = beside;
        link.waiting_ns = waiting_ns(search, other);
        run->links[run->link_count++] = link;
        other->used = beside = true;
    }
}

// Adds the node's stuck streams, and below each one those of its server. The
// recursion ends because each node is visited once.
static void follow(struct search *search, int node, int depth, int64_t since_ns)
{
    struct timeline *run = search->run;
    if (node >= FAULT_NODES_MAX || depth == DEPTH_MAX ||
        (node != ANY && search->visited[node]))
        return;
    if (node != ANY)
        search->visited[node] = true;
    for (int i = 0; i < BRANCHES_MAX - depth; i++) {
        struct stream *stream = best_stuck_stream(
            search, node, since_ns, depth == 0 && run->is_awaited);
        if (stream == NULL)
            return;
        // Descend only to the servers that the request has reached.
        size_t first = run->link_count;
        add_links(search, stream, depth, since_ns);
        for (size_t k = first, end = run->link_count; k < end; k++)
            if (run->links[k].last->arrived != NO_ITEM &&
                run->links[k].last->target >= 0)
                follow(search, run->links[k].last->target, depth + 1,
                       call_sent_ns(run, run->links[k].first));
    }
}

// Starts the search at the client that `entry` names, if it names one. The
// entry is part of the run's *focus*: the list of the operations, nodes and
// keys that the test was checking or waiting for (check/focus.h).
static void follow_awaited(struct search *search, const struct subject *entry)
{
    const struct story *story = search->run->story;
    if (entry->kind != FOCUS_OPERATION && entry->kind != FOCUS_NODE)
        return;
    for (size_t i = 0; i < story->node_count; i++)
        if (search->run->is_client[i] &&
            strcmp(story->nodes[i].name, entry->text) == 0)
            follow(search, (int)i, 0, entry->from_ns);
}

// Begins at the awaited clients. If none is stuck, begins at any node. If that
// finds no link either, any calls that keep failing must have a quorum
// elsewhere, and `has_stuck_minority` records whether there are such calls.
void chain_find(struct timeline *run)
{
    struct search search = {.run = run};
    streams_init(&search.streams, run);
    // follow reads `is_awaited`, so assume it until the result is known.
    run->is_awaited = true;
    for (size_t i = 0; i < run->focus.count; i++)
        follow_awaited(&search, &run->focus.all[i]);
    run->is_awaited = run->link_count > 0;
    if (!run->is_awaited)
        follow(&search, ANY, 0, 0);
    for (size_t i = 0; i < search.streams.count && run->link_count == 0; i++)
        run->has_stuck_minority |=
            is_failing(&search, &search.streams.all[i], 0, false);
    streams_release(&search.streams);
}
